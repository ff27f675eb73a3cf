package operator

import "slices"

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
	*entry
}

func newBucket(e *entry, size int) *bucket {
	b := new(bucket)
	b.list = append(b.first[:0], listed{wordOf(e.key, size), e})
	return b
}

// search returns the place of the first key in the list that is not below a key, and whether it is that one.
func (b *bucket) search(key string, size int) (at int, found bool) {
	word := wordOf(key, size)
	for end := len(b.list); at < end; {
		if middle := (at + end) / 2; b.list[middle].word < word || b.list[middle].word == word && b.list[middle].key < key {
			at = middle + 1
		} else {
			end = middle
		}
	}
	return at, at < len(b.list) && b.list[at].word == word && b.list[at].key == key
}

// set is hashed.set.
func (b *bucket) set(key string, size int, e *entry) (old *entry) {
	if b.tree == nil && len(b.list) == mostListed {
		b.tree = &index{skip: size}
		for _, l := range b.list {
			b.tree.set(l.entry)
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
		old = b.list[at].entry
		b.list = slices.Delete(b.list, at, at+1)
	case found:
		old, b.list[at].entry = b.list[at].entry, e
	case e != nil:
		full := len(b.list) == cap(b.list)
		if b.list = slices.Insert(b.list, at, listed{wordOf(key, size), e}); full {
			clear(b.first[:]) // do not keep the entries alive
		}
	}
	return old
}

// any returns one of the entries, or nil.
func (b *bucket) any() *entry {
	if b.tree != nil {
		return b.tree.first()
	} else if len(b.list) > 0 {
		return b.list[0].entry
	}
	return nil
}

// ascend is index.ascend.
func (b *bucket) ascend(from string, size int, visit func(*entry) bool) {
	if b.tree != nil {
		b.tree.ascend(from, visit)
		return
	}
	at := 0
	if len(from) > size {
		at, _ = b.search(from, size)
	}
	for at < len(b.list) && visit(b.list[at].entry) {
		at++
	}
}

// floor is index.floor.
func (b *bucket) floor(key string, size int) *entry {
	if b.tree != nil {
		return b.tree.floor(key)
	}
	if at, found := b.search(key, size); found {
		return b.list[at].entry
	} else if at > 0 {
		return b.list[at-1].entry
	}
	return nil
}
