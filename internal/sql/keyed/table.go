package keyed

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Table maps keys to rows, in the order of the keys. After Put, a row may only be changed by Edit and Store.Assign.
type Table struct {
	Store *Store
	tree  index
	cache []*Entry // see Find
	// hashed replaces the tree if the operator needs order only within partitions, or needs none and calls only Get, Put, Count, Find and Edit.
	hashed *hashed
	// Packs has Put encode rows, and not keep them. They take a third of the memory until they are read, and need no garbage collection.
	// They must not be edited.
	Packs   bool
	version uint64

	dirty   []*Entry        // changed since the last checkpoint
	deleted map[string]bool // keys that the last checkpoint has
	expired []string        // likewise; see ExpireFirst

	objects    objectCodec      // nil: its entries are rows
	spilled    *spilled         // nil: no entry has spilled
	inPlace    *inPlace         // nil: all entries of the last checkpoint are loaded
	partitions *partitionFilter // nil: it has none, or has not begun to spill
	mean       float64          // bytes of an entry in memory, by so many samples
	sampled    int
}

// Entry is a key with its row.
type Entry struct {
	Key    string
	Row    value.Row // nil: it is packed
	Packed string
	dirty  int32 // its place in Table.dirty, from 1; 0: none
	stored bool  // the last checkpoint has the key
	Views  uint8 // how often a reader has decoded it without setting Row
	Marked bool  // see Store.Mark; anybody may clear it
}

// NewEntry returns an entry with a copy of a key.
func NewEntry(key []byte, row value.Row) *Entry {
	e, text := box.WithTrailer[Entry](len(key))
	e.Key, e.Row = box.String(text, key), row
	return e
}

// NewPacked returns an entry with copies of a key and of an encoded row.
func NewPacked(key, packed []byte) *Entry {
	if len(key)+len(packed) > box.ShortRow { // Value drops a long packed row, which its key must not keep alive
		e := NewEntry(key, nil)
		e.Packed = string(packed)
		return e
	}
	e, text := box.WithTrailer[Entry](len(key) + len(packed))
	e.Key, e.Packed = box.String(text[:len(key)], key), box.String(text[len(key):], packed)
	return e
}

// Value returns the row of an entry, or nil for a nil one.
func (e *Entry) Value() value.Row {
	if e == nil {
		return nil
	}
	if e.Row == nil {
		e.Row, _ = value.RowOf(e.Packed)  // Put has encoded it
		if len(e.Packed) > box.ShortRow { // otherwise the row shares its memory
			e.Packed = ""
		}
	}
	return e.Row
}

// Version returns a number that grows whenever an entry is added, replaced or deleted.
func (t *Table) Version() uint64 { return t.version }

// InMemory returns the number of entries that are not only on disk.
func (t *Table) InMemory() int { return t.tree.len() + t.hashed.len() }

// HasSpilled reports whether entries may be on disk: one was evicted, or the table is read in place.
func (t *Table) HasSpilled() bool { return t.spilled != nil || t.inPlace != nil }

// Len returns the number of entries. While the table is read in place, that is an estimate, but 0 only for an empty table. See HasAtLeast.
func (t *Table) Len() int { return t.lenLoaded() + t.lenUnread() }

func (t *Table) lenLoaded() int {
	if t.spilled != nil {
		return t.tree.len() + t.hashed.len() + t.spilled.only
	}
	return t.tree.len() + t.hashed.len()
}

// All returns the entries in memory.
func (t *Table) All() []*Entry {
	list := make([]*Entry, 0, t.tree.len()+t.hashed.len())
	t.tree.ascend("", func(e *Entry) bool { list = append(list, e); return true })
	return slices.AppendSeq(list, t.hashed.all())
}

func (t *Table) entry(key string) *Entry {
	e := t.loadedEntry(key)
	if e == nil && t.inPlace != nil {
		t.loadKey(key)
		return t.loadedEntry(key)
	}
	return e
}

func (t *Table) loadedEntry(key string) (e *Entry) {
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
func (t *Table) Get(key string) value.Row { return t.entry(key).Value() }

// Put sets the row of a key; nil deletes it.
func (t *Table) Put(key string, row value.Row) {
	var e *Entry
	if s := t.Store; row != nil && t.Packs {
		s.buffer = value.AppendRow(s.buffer[:0], row)
		e = &Entry{Key: key, Packed: string(s.buffer)}
	} else if row != nil {
		e = &Entry{Key: key, Row: row}
	}
	t.PutEntry(key, e)
}

// ReplacePacked is Put for an encoded row. It copies both, and returns the key and the entry before; nil: none.
func (t *Table) ReplacePacked(key, packed []byte) (_ string, old *Entry) {
	e := NewPacked(key, packed)
	return e.Key, t.PutEntry(e.Key, e)
}

// PutEntry is Put for an entry, and returns the one before.
func (t *Table) PutEntry(key string, e *Entry) (old *Entry) {
	old = t.Set(key, e)
	t.Store.undo = append(t.Store.undo, replaced{t, key, old})
	return old
}

// Set is PutEntry without the undo log.
func (t *Table) Set(key string, e *Entry) (old *Entry) {
	old = t.swap(key, e)
	if t.Store.tracked {
		t.track(key, old, e)
	}
	return old
}

// track notes for the next checkpoint that an entry has replaced another. Either may be nil.
func (t *Table) track(key string, old, e *Entry) {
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
		t.Note(e)
	} else if stored {
		if t.deleted == nil {
			t.deleted = map[string]bool{}
		}
		t.deleted[key] = true
	}
}

// swap is Set without a note for checkpoints.
func (t *Table) swap(key string, e *Entry) (old *Entry) {
	if !t.HasSpilled() {
		return t.place(key, e)
	}
	isDeleted := t.entry(key) != nil && e == nil // the old entry is in memory now
	if isDeleted && t.spilled != nil && key >= t.spilled.low {
		spill.Check(t.spilled.space.Delete([]byte(key)))
	}
	return t.place(key, e)
}

// place is swap for the entries in memory.
func (t *Table) place(key string, e *Entry) (old *Entry) {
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

// Note has the next checkpoint store an entry.
func (t *Table) Note(e *Entry) {
	if e.dirty == 0 && t.Store.tracked {
		t.dirty = append(t.dirty, e)
		e.dirty = int32(len(t.dirty))
	}
}

// Edit returns the entry of a key, whose Value is ready for Store.Assign; nil: there is none.
func (t *Table) Edit(key []byte) *Entry {
	e := t.Find(key)
	if e != nil {
		t.Note(e)
	}
	return e
}

// Scan visits the entries whose keys begin with prefix, from prefix+from on, while visit returns true. visit must not change the table.
func (t *Table) Scan(prefix, from string, visit func(key string, row value.Row) bool) {
	t.Entries(prefix, from, func(e *Entry) bool { return visit(e.Key, e.Value()) })
}

// Entries is Scan without decoding the rows. Those of spilled entries are copies.
func (t *Table) Entries(prefix, from string, visit func(*Entry) bool) {
	if t.inPlace != nil {
		t.entriesInPlace(prefix, from, visit)
	} else {
		t.loadedEntries(prefix, from, visit)
	}
}

func (t *Table) loadedEntries(prefix, from string, visit func(*Entry) bool) {
	switch {
	case t.partitioned():
		t.hashed.ascend(prefix+from, visit)
	case t.spilled != nil && t.hashed == nil && t.mayHaveSpilled(prefix):
		t.pullSpilled(prefix, from, visit)
	case t.spilled != nil && t.hashed == nil:
		e := t.firstInTree(prefix, prefix+from)
		for e != nil && visit(e) {
			e = t.firstInTree(prefix, e.Key+"\x00")
		}
	default:
		t.tree.ascend(prefix+from, func(e *Entry) bool { return strings.HasPrefix(e.Key, prefix) && visit(e) })
	}
}

// Partition says, before the table has entries, that each prefix of a Scan is the key of so many values.
func (t *Table) Partition(columns int) { t.hashed = newHashed(columns) }

// Unordered says, before the table has entries, that they are only looked up by their whole keys.
func (t *Table) Unordered() { t.Partition(wholeKeys) }

// SetGap says, before the table has entries, how many bytes after the first eight of a key follow from these. Comparisons skip them.
func (t *Table) SetGap(bytes int) { t.tree.gap = bytes }

// Ascending says that most new keys are above all others.
func (t *Table) Ascending() { t.tree.ascending = true }

func (t *Table) partitioned() bool { return t.hashed != nil && t.hashed.columns != wholeKeys }

// isWholeTree reports whether the tree has all entries.
func (t *Table) isWholeTree() bool { return t.hashed == nil && !t.HasSpilled() }

// order moves the entries of partitions into the tree, so that they spill in the order in which the disk has them.
func (t *Table) order() {
	if t.partitioned() {
		for e := range t.hashed.all() {
			t.tree.set(e)
		}
		t.hashed, t.partitions = nil, newPartitionFilter(t.hashed.columns)
	}
}

// First returns the first entry whose key begins with prefix; row is nil if there is none.
func (t *Table) First(prefix string) (key string, row value.Row) {
	if prefix == "" && t.isWholeTree() {
		if e := t.tree.first(); e != nil {
			return e.Key, e.Value()
		}
		return "", nil
	}
	t.Scan(prefix, "", func(k string, r value.Row) bool { key, row = k, r; return false })
	return key, row
}

// Last returns the last entry whose key begins with prefix and is not above prefix+upTo; row is nil if there is none.
func (t *Table) Last(prefix, upTo string) (key string, row value.Row) {
	if t.inPlace != nil {
		t.loadUpTo(prefix, upTo)
	}
	var e *Entry
	if t.partitioned() {
		t.Store.buffer = append(append(t.Store.buffer[:0], prefix...), upTo...)
		e = t.hashed.floor(box.View(t.Store.buffer))
	} else {
		e = t.tree.floor(prefix + upTo)
	}
	if e != nil && strings.HasPrefix(e.Key, prefix) {
		key, row = e.Key, e.Value()
	}
	if t.spilled != nil && t.mayHaveSpilled(prefix) {
		return t.lastSpilled(prefix, upTo, key, row)
	}
	return key, row
}

// AfterAll is above everything that follows a prefix in a key.
const AfterAll = "\xff\xff\xff\xff\xff\xff\xff\xff\xff"

// Clear deletes the entries whose keys begin with prefix.
func (t *Table) Clear(prefix string) {
	if t.Len() == 0 {
		return
	}
	for key, row := t.First(prefix); row != nil; key, row = t.Next(prefix, key) {
		t.Put(key, nil)
	}
}

// Next is First for a caller that has deleted the entries up to a key. It does not pass their tombstones on disk, which would take quadratic time.
func (t *Table) Next(prefix, deleted string) (key string, row value.Row) {
	if prefix == "" && t.isWholeTree() { // a scan costs several times as much
		if e := t.tree.first(); e != nil && e.Key >= deleted {
			return e.Key, e.Value()
		}
	}
	t.Scan(prefix, deleted[len(prefix):], func(k string, r value.Row) bool { key, row = k, r; return false })
	return key, row
}

// NextKey is Next for the whole table, without decoding the row. It returns "" if there is none.
func (t *Table) NextKey(deleted string) (key string) {
	if t.isWholeTree() {
		if e := t.tree.first(); e != nil && e.Key >= deleted {
			return e.Key
		}
	}
	t.Entries("", deleted, func(e *Entry) bool { key = e.Key; return false })
	return key
}

// ExpireFirst deletes the first entry, given its key, which is never put again. It is faster than Put, and can't be undone.
func (t *Table) ExpireFirst(key string) {
	if !t.isWholeTree() {
		t.Set(key, nil)
		return
	}
	old := t.tree.popFirst()
	t.uncache(old)
	if t.version++; !t.Store.tracked {
		return
	}
	if old.stored {
		old.stored, t.expired = false, append(t.expired, key)
	}
	t.track(key, old, nil)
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

// Empty is Clear for all entries, without the undo log, which would keep spilled ones in memory.
func (t *Table) Empty() {
	for key, row := t.First(""); row != nil; key, row = t.Next("", key) {
		t.Set(key, nil)
	}
}

// Discard is Empty for an ordered table that checkpoints do not store. Its time does not depend on the number of entries.
func (t *Table) Discard() {
	if t.spilled != nil {
		spill.Check(t.spilled.space.Clear())
	}
	t.tree, t.cache, t.spilled = index{gap: t.tree.gap, ascending: t.tree.ascending}, nil, nil
	t.version++
}

// Each visits the entries of a table that has not spilled, in the order of their keys. t may be nil.
func (t *Table) Each(visit func(key string, row value.Row)) {
	if t == nil {
		return
	}
	all := t.All()
	slices.SortFunc(all, func(a, b *Entry) int { return strings.Compare(a.Key, b.Key) })
	for _, e := range all {
		visit(e.Key, e.Value())
	}
}

// Restore adds an entry that the last checkpoint has.
func (t *Table) Restore(e *Entry) {
	e.stored, t.Store.tracked = true, true
	t.swap(e.Key, e)
}
