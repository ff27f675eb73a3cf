// Package operator runs a query as a tree of operators over changelogs. It is pure: rows, watermarks and the clock come in, and changes
// of the result go out.
//
// All state is in tables of a Store, which can undo changes. So a row that can't be computed leaves no trace, however
// many operators it has passed. spec/sql.md has the stored form.
package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Store has the tables of a query. The zero value is ready to use.
type Store struct {
	tracked bool // changes has been called, so tables note their changes
	tables  []*Table
	undo    []replaced
	edits   []edit
	tallies []tallied
	copies  bool // values of rows have to be copied before they are kept
	buffer  []byte
	free    box.Slab[value.Tally]
	ints    box.Ints // of counts and sums

	disk         *spill.Disk // nil: tables do not spill
	looks        uint        // calls of Resident
	checkpointed bool        // changes will be called
	portion      int         // one more than the entries that the current Advance may still take; 0: no limit
	stopped      bool        // it has left some that are due
	due          string      // the key of the entry that it has taken last
	bounded      *Table      // it takes no entry of this table above horizon; nil: there is no such bound
	horizon      string
}

// replaced is the entry that a key of a table had; nil: none.
type replaced struct {
	table *Table
	key   string
	old   *entry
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
	t := &Table{store: s}
	s.tables = append(s.tables, t)
	return t
}

// Len returns the number of entries in all tables.
func (s *Store) Len() (n int) {
	for _, t := range s.tables {
		n += t.size()
	}
	return n
}

// Packed is an entry whose row is kept in its stored form.
type Packed struct {
	Table    int
	Key, Row string
}

// changes is Flow.Changes.
func (s *Store) changes(put func(table int, key string, stored []byte)) (rest []Packed) {
	for i, t := range s.tables {
		if !s.tracked { // nothing was stored or restored so far
			t.dirty = t.all()
		}
		for key := range t.deleted {
			put(i, key, nil)
		}
		if t.packs {
			rest = slices.Grow(rest, len(t.dirty))
		}
		for _, e := range t.dirty {
			if e.dirty, e.stored = 0, true; t.packs && e.packed != "" {
				rest = append(rest, Packed{i, e.key, e.packed})
			} else {
				put(i, e.key, s.encode(e))
			}
		}
		t.dirty, t.deleted = make([]*entry, 0, len(t.dirty)), nil
	}
	s.tracked = true
	return rest
}

// encode returns the stored form of an entry's row, which is valid until the next change.
func (s *Store) encode(e *entry) []byte {
	if e.row == nil {
		s.buffer = append(s.buffer[:0], e.packed...)
	} else {
		s.buffer = value.AppendRow(s.buffer[:0], e.row)
	}
	return s.buffer
}

// attempt calls f, and undoes its changes if it fails. Calls must not be nested.
func (s *Store) attempt(f func()) error {
	s.commit()
	err := value.Catch(f)
	if err != nil {
		s.revert(Position{}, s.position())
	}
	s.commit()
	return err
}

// Position is a place in the undo log.
type Position struct{ undo, edits, tallies int32 }

func (s *Store) position() Position {
	return Position{int32(len(s.undo)), int32(len(s.edits)), int32(len(s.tallies))}
}

// revert undoes a part of the log.
func (s *Store) revert(from, to Position) {
	for _, r := range slices.Backward(s.undo[from.undo:to.undo]) {
		r.table.set(r.key, r.old)
	}
	for _, e := range slices.Backward(s.edits[from.edits:to.edits]) {
		*e.place = e.old
	}
	for _, t := range slices.Backward(s.tallies[from.tallies:to.tallies]) {
		*t.place = t.old
	}
}

func (s *Store) commit() {
	s.tallies = s.tallies[:0]
	if len(s.undo)+len(s.edits) > few { // a few keep little alive, and the next attempt overwrites them
		clear(s.undo)
		clear(s.edits)
	}
	s.undo, s.edits = s.undo[:0], s.edits[:0]
}

// assign changes a place in a row that Table.edit has returned, or in a list in it.
func (s *Store) assign(place *any, v any) {
	s.edits = append(s.edits, edit{place, *place})
	*place = v
}

// own returns a value of a row as the state may keep it.
func (s *Store) own(v any) any {
	if s.copies {
		return value.Own(v)
	}
	return v
}

// ownColumns returns a row that only has some columns of another, as the state may keep them.
func (s *Store) ownColumns(row value.Row, columns []int) value.Row {
	values := make(value.Row, len(row))
	for _, column := range columns {
		values[column] = s.own(row[column])
	}
	return values
}

// In an entry that is edited, the accumulator of a count or of a sum of integers is a *value.Tally. A row then costs no allocation.

// largestTallied is the size below which integers can be added without an overflow.
const largestTallied = 1 << 62

// tally adds a count and a sum to the accumulator at a place. It returns false, and changes nothing that is stored, if that can't be a tally.
func (s *Store) tally(place *any, sums bool, count, sum int64) bool {
	t, is := (*place).(*value.Tally)
	if !is {
		if t = s.newTally(*place, sums); t == nil {
			return false
		}
		s.assign(place, t)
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

// rowOf returns an accumulator as a Function gets it.
func rowOf(accumulator any) value.Row {
	if t, is := accumulator.(*value.Tally); is {
		return t.Row()
	}
	row, _ := accumulator.([]any)
	return row
}
