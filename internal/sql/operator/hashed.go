package operator

import (
	"hash/maphash"
	"iter"
)

// hashed has entries without an order. A map with their keys would read each key again whenever it grows, which is a cache miss, so this one
// has their hashes. len and all also work on nil.
type hashed struct {
	byHash   map[uint64]*entry
	collided map[string]*entry // those whose hash was taken
}

func newHashed() *hashed { return &hashed{map[uint64]*entry{}, map[string]*entry{}} }

func hashOf(key string) uint64 { return maphash.String(seed, key) }

func (h *hashed) len() int {
	if h == nil {
		return 0
	}
	return len(h.byHash) + len(h.collided)
}

// findHashed returns the entry of a key, or nil.
func findHashed[K string | []byte](h *hashed, hash uint64, key K) *entry {
	if e := h.byHash[hash]; e != nil && e.key == string(key) {
		return e
	}
	if len(h.collided) == 0 {
		return nil
	}
	return h.collided[string(key)]
}

// set sets the entry of a key, or deletes it if e is nil. It returns the one before, or nil.
func (h *hashed) set(hash uint64, key string, e *entry) (old *entry) {
	there := h.byHash[hash]
	if old = h.collided[key]; old != nil || there != nil && there.key != key {
		if delete(h.collided, key); e != nil {
			h.collided[key] = e
		}
		return old
	}
	if e == nil {
		delete(h.byHash, hash)
	} else {
		h.byHash[hash] = e
	}
	return there
}

// all visits the entries from a random place on.
func (h *hashed) all() iter.Seq[*entry] {
	return func(visit func(*entry) bool) {
		if h == nil {
			return
		}
		for _, e := range h.byHash {
			if !visit(e) {
				return
			}
		}
		for _, e := range h.collided {
			if !visit(e) {
				return
			}
		}
	}
}
