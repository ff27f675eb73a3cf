// Package keyed has the keyed state of queries and built-in bolts: tables that note their changes for checkpoints and spill to a disk.
// A [Table] has rows in the order of their keys, and its [Store] can undo changes. [Objects] has Go objects that can be due at a time.
// The package is pure. Only one goroutine may use a Store and its tables at a time.
package keyed

import (
	"slices"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Store has the tables of a query. The zero value is ready to use.
type Store struct {
	tracked bool // Changes has been called, so tables note their changes
	tables  []*Table
	undo    []replaced
	edits   []edit
	tallies []tallied
	marked  []*Entry // since the last Commit
	Copies  bool     // values of rows have to be copied before they are kept
	buffer  []byte
	free    box.Slab[value.Tally]
	Ints    box.Ints // of counts and sums

	disk         *spill.Disk // nil: tables do not spill
	looks        uint        // calls of Resident
	resident     int64       // its last result, and the bytes that were read in place since
	checkpointed bool        // Changes will be called
	portion      int         // one more than the entries that the current Advance may still take; 0: no limit
	Stopped      bool        // it has left some that are due
	due          string      // the key of the entry that it has taken last
	bounded      *Table      // it takes no entry of this table above horizon; nil: there is no such bound
	horizon      string
}

// replaced is the entry that a key of a table had; nil: none.
type replaced struct {
	table *Table
	key   string
	old   *Entry
}

// edit is what a place in a row had before it was assigned.
type edit struct {
	place *any
	old   any
}

// tallied is what a tally had before it was changed.
type tallied struct {
	place *value.Tally
	old   value.Tally
}

// NewTable adds a table. Checkpoints of format 1 know it by its number, so a query must always make its tables in the same order.
func (s *Store) NewTable() *Table {
	t := &Table{Store: s}
	s.tables = append(s.tables, t)
	return t
}

// Tables returns the tables by their numbers. The caller must not change the list.
func (s *Store) Tables() []*Table { return s.tables }

// Len returns the number of entries in all tables.
func (s *Store) Len() (n int) {
	for _, t := range s.tables {
		n += t.Len()
	}
	return n
}

// Packed is an entry whose row is kept in its stored form.
type Packed struct {
	Table    int
	Key, Row string
}

// Changes calls put with each entry that has changed since the last call, and with nil for a deleted one. stored is only valid during the call.
// It returns the packed entries instead, which any goroutine may read.
func (s *Store) Changes(put func(table int, key string, stored []byte)) (rest []Packed) {
	packed := 0
	for _, t := range s.tables {
		if !s.tracked { // nothing was stored or restored so far
			t.dirty = t.All()
		}
		if t.Packs {
			packed += len(t.dirty)
		}
	}
	rest = slices.Grow(rest, packed)
	for i, t := range s.tables {
		for key := range t.deleted {
			put(i, key, nil)
		}
		for _, key := range t.expired {
			put(i, key, nil)
		}
		for _, e := range t.dirty {
			if e.dirty, e.stored = 0, true; t.Packs && e.Packed != "" {
				rest = append(rest, Packed{i, e.Key, e.Packed})
			} else {
				put(i, e.Key, s.encode(e))
			}
		}
		t.emptyDirty()
		t.deleted, t.expired = nil, nil
	}
	s.tracked = true
	return rest
}

// emptyDirty forgets the changed entries. It keeps the memory of their list unless that was mostly unused.
func (t *Table) emptyDirty() {
	if len(t.dirty) < cap(t.dirty)/4 {
		t.dirty = make([]*Entry, 0, len(t.dirty))
		return
	}
	clear(t.dirty)
	t.dirty = t.dirty[:0]
}

// encode returns the stored form of an entry's row, which is valid until the next change.
func (s *Store) encode(e *Entry) []byte {
	if e.Row == nil {
		s.buffer = append(s.buffer[:0], e.Packed...)
	} else {
		s.buffer = value.AppendRow(s.buffer[:0], e.Row)
	}
	return s.buffer
}

// Attempt calls f, and undoes its changes if it fails. Calls must not be nested.
func (s *Store) Attempt(f func()) error {
	s.Commit()
	err := value.Catch(f)
	if err != nil {
		s.Revert(Position{}, s.Position())
	}
	s.Commit()
	return err
}

// Position is a place in the undo log.
type Position struct{ undo, edits, tallies int32 }

// Position returns the end of the undo log.
func (s *Store) Position() Position {
	return Position{int32(len(s.undo)), int32(len(s.edits)), int32(len(s.tallies))}
}

// Revert undoes a part of the log.
func (s *Store) Revert(from, to Position) {
	for _, r := range slices.Backward(s.undo[from.undo:to.undo]) {
		r.table.Set(r.key, r.old)
	}
	for _, e := range slices.Backward(s.edits[from.edits:to.edits]) {
		*e.place = e.old
	}
	for _, t := range slices.Backward(s.tallies[from.tallies:to.tallies]) {
		*t.place = t.old
	}
	for _, e := range s.marked {
		e.Marked = false
	}
}

// Commit empties the undo log.
func (s *Store) Commit() {
	const few = 24
	s.tallies, s.marked = s.tallies[:0], s.marked[:0]
	if len(s.undo)+len(s.edits) > few { // a few keep little alive, and the next attempt overwrites them
		clear(s.undo)
		clear(s.edits)
	}
	s.undo, s.edits = s.undo[:0], s.edits[:0]
}

// Assign changes a place in a row that Table.Edit has returned, or in a list in it.
func (s *Store) Assign(place *any, v any) {
	s.edits = append(s.edits, edit{place, *place})
	*place = v
}

// Mark sets Entry.Marked, as a hint that saves its owner a lookup in another table. A Revert or an eviction may clear it.
func (s *Store) Mark(e *Entry) {
	e.Marked, s.marked = true, append(s.marked, e)
}

// Own returns a value of a row as the state may keep it.
func (s *Store) Own(v any) any {
	if s.Copies {
		return value.Own(v)
	}
	return v
}

// OwnColumns returns a row that only has some columns of another, as the state may keep them.
func (s *Store) OwnColumns(row value.Row, columns []int) value.Row {
	values := make(value.Row, len(row))
	for _, column := range columns {
		values[column] = s.Own(row[column])
	}
	return values
}

// In an entry that is edited, the accumulator of a count or of a sum of integers is a *value.Tally. A row then costs no allocation.

// largestTallied is the size below which integers can be added without an overflow.
const largestTallied = 1 << 62

// Tally adds a count and a sum to the accumulator at a place. It returns false, and changes nothing that is stored, if that can't be a tally.
func (s *Store) Tally(place *any, sums bool, count, sum int64) bool {
	t, is := (*place).(*value.Tally)
	if !is {
		if t = s.newTally(*place, sums); t == nil {
			return false
		}
		s.Assign(place, t)
	}
	if max(t.Sum, sum) >= largestTallied || min(t.Sum, sum) <= -largestTallied {
		return false
	}
	s.tallies = append(s.tallies, tallied{t, *t})
	if t.Count, t.Sum = t.Count+count, t.Sum+sum; t.Count <= 0 {
		t.Count, t.Sum = 0, 0
	}
	return true
}

// newTally returns the tally for an accumulator of Sums, or nil if its sum is no integer.
func (s *Store) newTally(accumulator any, sums bool) *value.Tally {
	made := value.Tally{Sums: sums}
	if row, has := accumulator.([]any); has {
		if made.Count = row[0].(int64); sums {
			if made.Sum, has = row[1].(int64); !has {
				return nil
			}
		}
	}
	t := &s.free.Take(1, 8)[0]
	*t = made
	return t
}
