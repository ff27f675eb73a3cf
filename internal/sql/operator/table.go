package operator

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Table maps keys to rows, in the order of the keys. After Put, a row may only be changed by edit and Store.assign.
type Table struct {
	store *Store
	tree  index
	cache []*entry // see find
	// hashed replaces the tree if the operator needs order only within partitions, or needs none and calls only Get, Put, Count, find and edit.
	hashed *hashed
	// packs has Put encode rows, and not keep them. They take a third of the memory until they are read, and need no garbage collection.
	// They must not be edited.
	packs bool
	// version grows whenever an entry is added, replaced or deleted.
	version uint64

	dirty   []*entry        // changed since the last checkpoint
	deleted map[string]bool // keys that the last checkpoint has

	spilled *spilled // nil: all entries are in memory
	mean    float64  // bytes of an entry in memory, by so many samples
	sampled int
}

// entry is a key with its row.
type entry struct {
	key    string
	row    value.Row // nil: it is packed
	packed string
	dirty  int32 // its place in Table.dirty, from 1; 0: none
	stored bool  // the last checkpoint has the key
	views  uint8 // how often Context.counted has decoded it
}

// value returns the row of an entry, or nil for a nil one.
func (e *entry) value() value.Row {
	if e == nil {
		return nil
	}
	if e.row == nil {
		e.row, _ = value.RowOf(e.packed)  // Put has encoded it
		if len(e.packed) > box.ShortRow { // otherwise the row shares its memory
			e.packed = ""
		}
	}
	return e.row
}

func (t *Table) size() int {
	if t.spilled != nil {
		return t.tree.len() + t.hashed.len() + t.spilled.only
	}
	return t.tree.len() + t.hashed.len()
}

func (t *Table) all() []*entry {
	list := make([]*entry, 0, t.tree.len()+t.hashed.len())
	t.tree.ascend("", func(e *entry) bool { list = append(list, e); return true })
	return slices.AppendSeq(list, t.hashed.all())
}

func (t *Table) entry(key string) (e *entry) {
	if t.hashed != nil {
		e = t.hashed.get(key)
	} else {
		e = t.tree.get(key)
	}
	if e == nil && t.spilled != nil {
		return t.fetch(key)
	}
	return e
}

// Get returns the row of a key, or nil.
func (t *Table) Get(key string) value.Row { return t.entry(key).value() }

// Put sets the row of a key; nil deletes it.
func (t *Table) Put(key string, row value.Row) {
	var e *entry
	if s := t.store; row != nil && t.packs {
		s.buffer = value.AppendRow(s.buffer[:0], row)
		e = &entry{key: key, packed: string(s.buffer)}
	} else if row != nil {
		e = &entry{key: key, row: row}
	}
	t.put(key, e)
}

// replacePacked is Put for an encoded row. It copies both, and returns the key and the entry before; nil: none.
func (t *Table) replacePacked(key, packed []byte) (_ string, old *entry) {
	e := &entry{}
	if len(packed) > box.ShortRow {
		e.key, e.packed = string(key), string(packed)
	} else {
		t.store.buffer = append(append(t.store.buffer[:0], key...), packed...)
		both := string(t.store.buffer)
		e.key, e.packed = both[:len(key)], both[len(key):]
	}
	return e.key, t.put(e.key, e)
}

// put is Put for an entry, and returns the one before.
func (t *Table) put(key string, e *entry) (old *entry) {
	old = t.set(key, e)
	t.store.undo = append(t.store.undo, replaced{t, key, old})
	return old
}

// set is put without the undo log.
func (t *Table) set(key string, e *entry) (old *entry) {
	if old = t.swap(key, e); !t.store.tracked {
		return old
	}
	stored := old != nil && old.stored
	if old != nil && old.dirty > 0 {
		last := len(t.dirty) - 1
		t.dirty[last].dirty, t.dirty[old.dirty-1] = old.dirty, t.dirty[last]
		t.dirty[last], old.dirty = nil, 0
		t.dirty = t.dirty[:last]
	}
	if e != nil {
		if old == nil && t.deleted[key] {
			stored = true
			delete(t.deleted, key)
		}
		e.stored = stored
		t.note(e)
	} else if stored {
		if t.deleted == nil {
			t.deleted = map[string]bool{}
		}
		t.deleted[key] = true
	}
	return old
}

// swap is set without a note for checkpoints.
func (t *Table) swap(key string, e *entry) (old *entry) {
	if t.spilled != nil && t.entry(key) != nil && e == nil && key >= t.spilled.low { // the old entry is in memory now
		check(t.spilled.space.Delete([]byte(key)))
	}
	return t.place(key, e)
}

// place is swap for the entries in memory.
func (t *Table) place(key string, e *entry) (old *entry) {
	switch {
	case t.hashed != nil:
		old = t.hashed.set(key, e)
	case e == nil:
		old = t.tree.delete(key)
	default:
		old = t.tree.set(e)
	}
	t.uncache(old)
	t.version++
	return old
}

// note has the next checkpoint store an entry.
func (t *Table) note(e *entry) {
	if e.dirty == 0 && t.store.tracked {
		t.dirty = append(t.dirty, e)
		e.dirty = int32(len(t.dirty))
	}
}

// edit returns the entry of a key for Store.assign; row is nil if there is none.
func (t *Table) edit(key []byte) (_ string, row value.Row) {
	e := t.find(key)
	if e == nil {
		return "", nil
	}
	t.note(e)
	return e.key, e.value()
}

// Scan visits the entries whose keys begin with prefix, from prefix+from on, while visit returns true. visit must not change the table.
func (t *Table) Scan(prefix, from string, visit func(key string, row value.Row) bool) {
	t.entries(prefix, from, func(e *entry) bool { return visit(e.key, e.value()) })
}

// entries is Scan without decoding the rows. Those of spilled entries are copies.
func (t *Table) entries(prefix, from string, visit func(*entry) bool) {
	switch {
	case t.partitioned():
		t.hashed.ascend(prefix+from, visit)
	case t.spilled != nil && t.hashed == nil:
		t.pullSpilled(prefix, from, visit)
	default:
		t.tree.ascend(prefix+from, func(e *entry) bool { return strings.HasPrefix(e.key, prefix) && visit(e) })
	}
}

// partition says, before the table has entries, that each prefix of a Scan is the key of so many values.
func (t *Table) partition(columns int) { t.hashed = newHashed(columns) }

func (t *Table) partitioned() bool { return t.hashed != nil && t.hashed.columns != wholeKeys }

// order moves the entries of partitions into the tree, so that they spill in the order in which the disk has them.
func (t *Table) order() {
	if t.partitioned() {
		for e := range t.hashed.all() {
			t.tree.set(e)
		}
		t.hashed = nil
	}
}

// First returns the first entry whose key begins with prefix; row is nil if there is none.
func (t *Table) First(prefix string) (key string, row value.Row) {
	if prefix == "" && t.spilled == nil && t.hashed == nil {
		if e := t.tree.first(); e != nil {
			return e.key, e.value()
		}
		return "", nil
	}
	t.Scan(prefix, "", func(k string, r value.Row) bool { key, row = k, r; return false })
	return key, row
}

// Last returns the last entry whose key begins with prefix and is not above prefix+upTo; row is nil if there is none.
func (t *Table) Last(prefix, upTo string) (key string, row value.Row) {
	var e *entry
	if t.partitioned() {
		t.store.buffer = append(append(t.store.buffer[:0], prefix...), upTo...)
		e = t.hashed.floor(box.View(t.store.buffer))
	} else {
		e = t.tree.floor(prefix + upTo)
	}
	if e != nil && strings.HasPrefix(e.key, prefix) {
		key, row = e.key, e.value()
	}
	if t.spilled != nil {
		return t.lastSpilled(prefix, upTo, key, row)
	}
	return key, row
}

// afterAll is above everything that follows a prefix in a key.
const afterAll = "\xff\xff\xff\xff\xff\xff\xff\xff\xff"

// Clear deletes the entries whose keys begin with prefix.
func (t *Table) Clear(prefix string) {
	if t.size() == 0 {
		return
	}
	for key, row := t.First(prefix); row != nil; key, row = t.next(prefix, key) {
		t.Put(key, nil)
	}
}

// next is First for a caller that has deleted the entries up to a key. It does not pass their tombstones on disk, which would take quadratic time.
func (t *Table) next(prefix, deleted string) (key string, row value.Row) {
	t.Scan(prefix, deleted[len(prefix):], func(k string, r value.Row) bool { key, row = k, r; return false })
	return key, row
}

// Count changes how often a row is in a table that is a multiset, and returns the new number. Such entries are the number and the row.
// A retraction of a row that is not there returns -1, and changes nothing.
func (t *Table) Count(key string, row value.Row, sign int) int64 {
	n := int64(sign)
	if old := t.Get(key); old != nil {
		n, row = n+old[0].(int64), old[1].([]any)
	}
	switch {
	case n > 0:
		t.Put(key, value.Row{n, row})
	case n == 0:
		t.Put(key, nil)
	}
	return n
}

// Due calls visit with each entry of a table whose keys begin with a time, up to the time to, and deletes it before. It is only for
// Timed.Advance, and returns early if stops says so.
func (t *Table) Due(to int64, visit func(at int64, rest string, row value.Row)) {
	for {
		t.fetchDue(to)
		key, row := t.First("")
		if row == nil || value.IntAt(key) > to || t.stops(key) {
			return
		}
		t.Put(key, nil)
		visit(value.IntAt(key), key[8:], row)
	}
}

// timeKey returns the part of a key for a time or a sequence number.
func timeKey(n int64) string { return string(value.AppendInt(make([]byte, 0, 8), n)) }

// keyOf returns the key of some values of a row.
func keyOf(row value.Row, columns []int) string {
	return string(appendKey(make([]byte, 0, 64), row, columns))
}

func appendKey(key []byte, row value.Row, columns []int) []byte {
	for _, column := range columns {
		key = value.AppendKey(key, row[column])
	}
	return key
}

// rowKey returns the key of a whole row.
func rowKey(row value.Row) string { return string(value.AppendRowKey(make([]byte, 0, 512), row)) }
