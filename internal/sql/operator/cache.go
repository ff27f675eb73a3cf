package operator

import (
	"hash/maphash"
	"math/bits"

	"github.com/gstorm/gstorm/internal/value/box"
)

// A table whose entries are looked up again and again has a direct-mapped cache before its tree. A hit costs a hash and no allocation.

// mostCached is the largest number of entries in the cache of a table.
const mostCached = 1 << 16

var seed = maphash.MakeSeed()

// find returns the entry of a key, or nil.
func (t *Table) find(key []byte) *entry {
	if t.hashed != nil {
		if e := t.hashed.get(box.View(key)); e != nil || t.spilled == nil {
			return e
		}
	}
	if n := t.tree.len(); n == 0 && t.spilled != nil {
		return t.entry(string(key))
	} else if n == 0 {
		return nil
	} else if len(t.cache) < min(2*n, mostCached) {
		t.cache = make([]*entry, min(4<<bits.Len(uint(n)), mostCached))
	}
	place := &t.cache[maphash.Bytes(seed, key)&uint64(len(t.cache)-1)]
	if *place == nil || (*place).key != string(key) {
		if *place = t.tree.get(box.View(key)); *place == nil && t.spilled != nil {
			*place = t.fetch(string(key))
		}
	}
	return *place
}

// uncache is called with an entry that has left the table, or nil.
func (t *Table) uncache(e *entry) {
	if e != nil && t.cache != nil {
		t.cache[maphash.String(seed, e.key)&uint64(len(t.cache)-1)] = nil
	}
}
