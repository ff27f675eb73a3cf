package operator

import (
	"hash/maphash"
	"math/bits"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// A table whose entries are looked up again and again has a direct-mapped cache before its tree. A hit costs a hash and no allocation.

// mostCached is the largest number of entries in the cache of a table.
const mostCached = 1 << 15

var seed = maphash.MakeSeed()

// cached is an entry of a table, unless row is nil.
type cached struct {
	key   string
	row   value.Row
	noted bool // the table has noted that it changes
}

// find returns the entry of a key, or nil. It is valid until the next call of a method of the table.
func (t *Table) find(key []byte) *cached {
	if n := t.rows.Len(); n == 0 {
		return nil
	} else if len(t.cache) < min(2*n, mostCached) {
		t.cache = make([]cached, min(4<<bits.Len(uint(n)), mostCached))
	}
	place := &t.cache[maphash.Bytes(seed, key)&uint64(len(t.cache)-1)]
	if place.row != nil && place.key == string(key) {
		return place
	}
	name := string(key)
	row := t.Get(name)
	if row == nil {
		return nil
	}
	*place = cached{key: name, row: row}
	return place
}

// edit returns the entry of a key for Store.assign, or nil.
func (t *Table) edit(key []byte) (string, value.Row) {
	e := t.find(key)
	if e == nil {
		return "", nil
	}
	if !e.noted && t.store.tracked {
		if _, noted := t.changed[e.key]; !noted {
			t.changed[e.key] = true
		}
		e.noted = true
	}
	return e.key, e.row
}

func (t *Table) uncache(key string) {
	if t.cache == nil {
		return
	}
	if place := &t.cache[maphash.String(seed, key)&uint64(len(t.cache)-1)]; place.key == key {
		*place = cached{}
	}
}
