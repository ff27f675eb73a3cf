package operator

import (
	"math"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// RowSource is the table from which a Lookup's right input derives row by row, without state.
type RowSource struct {
	// Leaf reads the table. Its operator is a Project.
	Leaf *Node
	// Unique says that the key of the join includes the primary key, so a right row replaces those with its key.
	Unique bool
	// Primary has the leaf's columns of the primary key, if there is one and Unique does not find all replaced rows. Lookup.Replaced then
	// has, by primary key, the keys of the right rows that derive from each row.
	Primary []int

	current string // the key in Lookup.Replaced of the row that is being pushed; "": it has none
}

// neverDue begins the entries of Lookup.Replaced that are about primary keys.
var neverDue = timeKey(math.MaxInt64)

// supersede removes the right rows that derive from the former row with the primary key of a new one. It precedes the new row, because a
// filter may drop that. A table with a primary key is pushed row by row. valueOf reads the new row as the leaf emits it.
func (l *Lookup) supersede(valueOf func(column int) any) {
	s := l.Source
	s.current = ""
	key := []byte(neverDue)
	for _, column := range s.Primary {
		v := valueOf(column)
		if v == nil {
			return
		}
		key = value.AppendKey(key, v)
	}
	s.current = string(key)
	l.Replaced.Scan(s.current, "", func(entry string, counted value.Row) bool {
		l.Rows.Count(entry[len(s.current):], nil, -int(counted[0].(int64)))
		return true
	})
	l.Replaced.Clear(s.current)
}

// keepCurrent applies a change of a right input without versions.
func (l *Lookup) keepCurrent(key string, change Change) {
	entry := key + rowKey(change.Row)
	if l.Source != nil && l.Source.Unique {
		l.Rows.Clear(key)
	}
	if l.Source != nil && l.Source.current != "" {
		l.Replaced.Count(l.Source.current+entry, value.Row{}, 1)
	}
	l.Rows.Count(entry, change.Row, change.Sign)
}

// AwaitTables has all lookups keep their left rows while loading reports true. The next Advance after that joins them.
func (f *Flow) AwaitTables(loading func() bool) {
	for _, n := range f.nodes {
		if l, is := n.Operator.(*Lookup); is {
			l.loading = loading
		}
	}
}

// EmptyTable deletes the right rows of the lookups whose RowSource reads an input.
func (f *Flow) EmptyTable(source int) error {
	return value.Catch(func() {
		for _, n := range f.nodes {
			if l, is := n.Operator.(*Lookup); is && l.Source != nil && l.Source.Leaf.Source == source {
				l.Rows.empty()
				l.Replaced.empty()
			}
		}
	})
}

// empty is Clear for all entries, without the undo log, which would keep spilled ones in memory.
func (t *Table) empty() {
	for key, row := t.First(""); row != nil; key, row = t.next("", key) {
		t.set(key, nil)
	}
}
