package keyed

import (
	"encoding/binary"
	"hash/maphash"
	"math/bits"

	"github.com/tidwall/btree"

	"github.com/gstorm/gstorm/internal/value/box"
)

// index has entries in the order of their keys. The zero value is empty.
//
// Following the pointer to a key is a cache miss, so the tree has the first bytes of each key itself. An operator mostly visits several
// neighbouring keys for a row, so each search begins where the last one has ended.
type index struct {
	tree  *btree.BTreeG[indexed]
	hint  btree.PathHint
	skip  int   // bytes at the beginning that all keys share
	gap   int   // bytes behind the next eight that follow from these, as the start of a window does from its end
	probe Entry // has the key that is looked for

	ascending bool // see Table.Ascending
}

type indexed struct {
	high, low uint64
	*Entry
}

func (x *index) indexed(e *Entry) indexed {
	return indexed{wordOf(e.Key, x.skip), wordOf(e.Key, x.skip+8+x.gap), e}
}

// wordOf returns the eight bytes of a key at a position as a number that sorts as they do. Those behind its end are zeros.
func wordOf(key string, at int) (word uint64) {
	if at+8 <= len(key) {
		return binary.BigEndian.Uint64(box.Bytes(key[at:]))
	}
	if at < len(key) && len(key) >= 8 {
		return binary.BigEndian.Uint64(box.Bytes(key[len(key)-8:])) << (8 * (at + 8 - len(key)))
	}
	for shift := 56; at < len(key); at, shift = at+1, shift-8 {
		word |= uint64(key[at]) << shift
	}
	return word
}

func (a indexed) less(b indexed) bool {
	if a.high != b.high {
		return a.high < b.high
	}
	if a.low != b.low {
		return a.low < b.low
	}
	return a.Key < b.Key
}

func (x *index) at(key string) indexed {
	x.probe.Key = key
	return x.indexed(&x.probe)
}

func (x *index) len() int {
	if x.tree == nil {
		return 0
	}
	return x.tree.Len()
}

// get returns the entry of a key, or nil.
func (x *index) get(key string) *Entry {
	if x.tree == nil {
		return nil
	}
	found, _ := x.tree.GetHint(x.at(key), &x.hint)
	return found.Entry
}

// nth returns the entry at a position below len.
func (x *index) nth(n int) *Entry {
	found, _ := x.tree.GetAt(n)
	return found.Entry
}

// first returns the entry with the lowest key, or nil.
func (x *index) first() *Entry {
	if x.tree == nil {
		return nil
	}
	found, _ := x.tree.Min()
	return found.Entry
}

// set adds an entry, and returns the one that it replaces, or nil.
func (x *index) set(e *Entry) *Entry {
	if x.tree == nil {
		x.tree = btree.NewBTreeGOptions(indexed.less, btree.Options{NoLocks: true})
	}
	if x.ascending {
		old, _ := x.tree.Load(x.indexed(e))
		return old.Entry
	}
	old, _ := x.tree.SetHint(x.indexed(e), &x.hint)
	return old.Entry
}

// delete removes the entry of a key and returns it, or nil.
func (x *index) delete(key string) *Entry {
	if x.tree == nil {
		return nil
	}
	old, _ := x.tree.DeleteHint(x.at(key), &x.hint)
	return old.Entry
}

// popFirst removes the entry with the lowest key and returns it. There must be one.
func (x *index) popFirst() *Entry {
	old, _ := x.tree.PopMin()
	return old.Entry
}

// ascend visits the entries from a key on, while visit returns true. visit may read the index.
func (x *index) ascend(from string, visit func(*Entry) bool) {
	if x.tree != nil {
		x.tree.AscendHint(x.at(from), func(found indexed) bool { return visit(found.Entry) }, &x.hint)
	}
}

// floor returns the last entry whose key is not above a key, or nil.
func (x *index) floor(key string) (e *Entry) {
	if x.tree != nil {
		x.tree.DescendHint(x.at(key), func(found indexed) bool { e = found.Entry; return false }, &x.hint)
	}
	return e
}

// A table whose entries are looked up again and again has a direct-mapped cache before its tree. A hit costs a hash and no allocation.

// mostCached is the largest number of entries in the cache of a table.
const mostCached = 1 << 16

var seed = maphash.MakeSeed()

// Find returns the entry of a key, or nil.
func (t *Table) Find(key []byte) *Entry {
	e := t.findLoaded(key)
	if e == nil && t.inPlace != nil {
		t.loadKey(box.View(key))
		return t.findLoaded(key)
	}
	return e
}

func (t *Table) findLoaded(key []byte) *Entry {
	if t.hashed != nil {
		if e := t.hashed.get(box.View(key)); e != nil || t.spilled == nil {
			return e
		}
	}
	if n := t.tree.len(); n == 0 && t.spilled != nil {
		return t.loadedEntry(string(key))
	} else if n == 0 {
		return nil
	} else if len(t.cache) < min(2*n, mostCached) {
		t.cache = make([]*Entry, min(4<<bits.Len(uint(n)), mostCached))
	}
	place := &t.cache[maphash.Bytes(seed, key)&uint64(len(t.cache)-1)]
	if *place == nil || (*place).Key != string(key) {
		if *place = t.tree.get(box.View(key)); *place == nil && t.spilled != nil {
			*place = t.fetch(string(key))
		}
	}
	return *place
}

// uncache is called with an entry that has left the table, or nil.
func (t *Table) uncache(e *Entry) {
	if e != nil && t.cache != nil {
		t.cache[maphash.String(seed, e.Key)&uint64(len(t.cache)-1)] = nil
	}
}
