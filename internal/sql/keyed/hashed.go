package keyed

import (
	"hash/maphash"
	"iter"
	"math"
	"math/rand/v2"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// hashed finds entries by the hash of their partition, which is the beginning of their keys, and orders only those of one partition. That
// takes one or two cache misses, and a tree of all entries several times as many. It probes linearly. len and all also work on nil.
type hashed struct {
	columns int // values of a key that are its partition; wholeKeys: each key is one
	seed    maphash.Seed
	slots   []slot // their number is a power of two
	used    int    // slots
	entries int
	recent  int // the slot that was found last, because an operator mostly visits one partition several times for a row
}

const (
	wholeKeys   = -1
	fewestSlots = 8
)

// slot is a partition.
type slot struct {
	hash, size uint32  // of its part of the keys
	one        *Entry  // any of its entries; nil: the slot is free
	many       *bucket // all its entries; nil: it has never had a second one
}

func newHashed(columns int) *hashed {
	return &hashed{columns: columns, seed: maphash.MakeSeed(), slots: make([]slot, fewestSlots)}
}

func (h *hashed) len() int {
	if h == nil {
		return 0
	}
	return h.entries
}

// locate returns the slot of a key's partition, or the free one that it would get, with the hash and size set.
func (h *hashed) locate(key string) *slot {
	partition := key
	if h.columns != wholeKeys {
		if s := &h.slots[h.recent]; s.one != nil && len(key) >= int(s.size) && key[:s.size] == s.one.Key[:s.size] {
			return s
		}
		partition = key[:value.KeysLength(key, h.columns)]
	}
	hash, mask := uint32(maphash.String(h.seed, partition)), len(h.slots)-1
	for h.recent = int(hash) & mask; ; h.recent = (h.recent + 1) & mask {
		switch s := &h.slots[h.recent]; {
		case s.one == nil:
			s.hash, s.size = hash, uint32(len(partition))
			return s
		case s.hash == hash && s.one.Key[:s.size] == partition:
			return s
		}
	}
}

// get returns the entry of a key, or nil.
func (h *hashed) get(key string) (found *Entry) {
	if h.columns == wholeKeys {
		return h.locate(key).one
	}
	h.ascend(key, func(e *Entry) bool {
		if e.Key == key {
			found = e
		}
		return false
	})
	return found
}

// MostAtOnce is how many keys can be looked up together.
const MostAtOnce = 32

// getAll is get for several whole keys. Each loop reads one link of the chain from a slot to its key's bytes, for all keys. These loads
// do not depend on each other, so the CPU waits for many cache misses at the same time.
func (h *hashed) getAll(found *[MostAtOnce]*Entry, keys []string) {
	var hashes [MostAtOnce]uint32
	for i, key := range keys {
		hashes[i] = uint32(maphash.String(h.seed, key))
	}
	mask := len(h.slots) - 1
	for i := range keys {
		at := int(hashes[i]) & mask
		for h.slots[at].hash != hashes[i] && h.slots[at].one != nil {
			at = (at + 1) & mask
		}
		found[i] = h.slots[at].one
	}
	var candidates [MostAtOnce]string
	for i, e := range found[:len(keys)] {
		if e != nil {
			candidates[i] = e.Key
		}
	}
	for i, key := range keys {
		if found[i] != nil && candidates[i] != key { // another key has the same hash
			found[i] = h.get(key)
		}
	}
}

// set sets the entry of a key, or deletes it if e is nil. It returns the one before, or nil.
func (h *hashed) set(key string, e *Entry) (old *Entry) {
	s := h.locate(key)
	switch {
	case s.many != nil:
		if old = s.many.set(key, int(s.size), e); old == s.one {
			s.one = s.many.any()
		}
	case s.one == nil && e == nil:
		return nil
	case s.one == nil:
		s.one, h.used = e, h.used+1
	case s.one.Key == key:
		old, s.one = s.one, e
	case e != nil:
		s.many = newBucket(s.one, int(s.size))
		s.many.set(key, int(s.size), e)
	}
	if old == nil && e != nil {
		h.entries++
	} else if old != nil && e == nil {
		h.entries--
	}
	if s.one == nil {
		h.free(h.recent)
	}
	if n := len(h.slots); h.used > n/4*3 {
		h.resize(2 * n)
	} else if h.used < n/8 && n > fewestSlots {
		h.resize(n / 2)
	}
	return old
}

// free empties a slot, and moves back those that were only behind it because it was taken.
func (h *hashed) free(at int) {
	mask := len(h.slots) - 1
	for next := (at + 1) & mask; h.slots[next].one != nil; next = (next + 1) & mask {
		if (next-int(h.slots[next].hash))&mask >= (next-at)&mask {
			h.slots[at], at = h.slots[next], next
		}
	}
	h.slots[at], h.used = slot{}, h.used-1
}

func (h *hashed) resize(n int) {
	slots := make([]slot, n)
	for _, s := range h.slots {
		if s.one == nil {
			continue
		}
		at := int(s.hash) & (n - 1)
		for slots[at].one != nil {
			at = (at + 1) & (n - 1)
		}
		slots[at] = s
	}
	h.slots, h.recent = slots, 0
}

// ascend is index.ascend within the partition of from.
func (h *hashed) ascend(from string, visit func(*Entry) bool) {
	if s := h.locate(from); s.many != nil {
		s.many.ascend(from, int(s.size), visit)
	} else if s.one != nil && (len(from) == int(s.size) || s.one.Key >= from) {
		visit(s.one)
	}
}

// floor is index.floor within the partition of the key.
func (h *hashed) floor(key string) *Entry {
	if s := h.locate(key); s.many != nil {
		return s.many.floor(key, int(s.size))
	} else if s.one != nil && s.one.Key <= key {
		return s.one
	}
	return nil
}

// all visits the entries from a random partition on.
func (h *hashed) all() iter.Seq[*Entry] { return h.every(1) }

// scattered is all for eviction. If that emptied neighbouring slots, the others would fill up to long runs, which each search has to pass.
func (h *hashed) scattered() iter.Seq[*Entry] {
	if h == nil {
		return h.all()
	}
	return h.every(int(float64(len(h.slots))/math.Phi) | 1)
}

// every visits all entries, with an odd distance between one slot and the next.
func (h *hashed) every(step int) iter.Seq[*Entry] {
	return func(visit func(*Entry) bool) {
		if h == nil {
			return
		}
		more := true
		for i, first := 0, rand.IntN(len(h.slots)); i < len(h.slots) && more; i++ {
			if s := &h.slots[(first+i*step)&(len(h.slots)-1)]; s.many != nil {
				s.many.ascend(s.one.Key[:s.size], int(s.size), func(e *Entry) bool { more = visit(e); return more })
			} else if s.one != nil {
				more = visit(s.one)
			}
		}
	}
}

// mostListed is the number of entries from which on a bucket is a tree.
const mostListed = 512

// bucket has the entries of a partition in order. size, in its methods, is the length of the beginning that their keys share.
type bucket struct {
	list  []listed
	tree  *index // nil: list has them
	first [4]listed
}

// listed is an entry with the first bytes in which its key can differ from the others.
type listed struct {
	word uint64
	*Entry
}

func newBucket(e *Entry, size int) *bucket {
	b := new(bucket)
	b.list = append(b.first[:0], listed{wordOf(e.Key, size), e})
	return b
}

// search returns the place of the first key in the list that is not below a key, and whether it is that one.
func (b *bucket) search(key string, size int) (at int, found bool) {
	word := wordOf(key, size)
	for end := len(b.list); at < end; {
		if middle := (at + end) / 2; b.list[middle].word < word || b.list[middle].word == word && b.list[middle].Key < key {
			at = middle + 1
		} else {
			end = middle
		}
	}
	return at, at < len(b.list) && b.list[at].word == word && b.list[at].Key == key
}

// set is hashed.set.
func (b *bucket) set(key string, size int, e *Entry) (old *Entry) {
	if b.tree == nil && len(b.list) == mostListed {
		b.tree = &index{skip: size}
		for _, l := range b.list {
			b.tree.set(l.Entry)
		}
		b.list = nil
	}
	if b.tree != nil && e == nil {
		return b.tree.delete(key)
	} else if b.tree != nil {
		return b.tree.set(e)
	}
	switch at, found := b.search(key, size); {
	case found && e == nil:
		old = b.list[at].Entry
		b.list = slices.Delete(b.list, at, at+1)
	case found:
		old, b.list[at].Entry = b.list[at].Entry, e
	case e != nil:
		full := len(b.list) == cap(b.list)
		if b.list = slices.Insert(b.list, at, listed{wordOf(key, size), e}); full {
			clear(b.first[:]) // do not keep the entries alive
		}
	}
	return old
}

// any returns one of the entries, or nil.
func (b *bucket) any() *Entry {
	if b.tree != nil {
		return b.tree.first()
	} else if len(b.list) > 0 {
		return b.list[0].Entry
	}
	return nil
}

// ascend is index.ascend.
func (b *bucket) ascend(from string, size int, visit func(*Entry) bool) {
	if b.tree != nil {
		b.tree.ascend(from, visit)
		return
	}
	at := 0
	if len(from) > size {
		at, _ = b.search(from, size)
	}
	for at < len(b.list) && visit(b.list[at].Entry) {
		at++
	}
}

// floor is index.floor.
func (b *bucket) floor(key string, size int) *Entry {
	if b.tree != nil {
		return b.tree.floor(key)
	}
	if at, found := b.search(key, size); found {
		return b.list[at].Entry
	} else if at > 0 {
		return b.list[at-1].Entry
	}
	return nil
}
