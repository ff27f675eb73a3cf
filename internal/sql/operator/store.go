// Package operator runs a query as a tree of operators over changelogs. It is pure: rows, watermarks and the clock come in, and changes
// of the result go out.
//
// All state is in ordered tables of a Store, which can undo changes. So a row that can't be computed leaves no trace, however
// many operators it has passed. spec/sql.md has the stored form.
package operator

import (
	"maps"
	"slices"
	"strings"

	"github.com/tidwall/btree"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Store has the tables of a query. The zero value is ready to use.
type Store struct {
	tracked bool // changes has been called, so tables note their changes
	tables  []*Table
	undo    []entry
	edits   []edit
}

// edit is what a place in a row had before it was assigned.
type edit struct {
	place *any
	old   any
}

// entry is a key of a table with a row; nil: it has none.
type entry struct {
	table *Table
	key   string
	row   value.Row
}

// Table maps keys to rows, in the order of the keys. After Put, a row may only be changed by edit and Store.assign.
type Table struct {
	store   *Store
	rows    btree.Map[string, value.Row]
	changed map[string]bool // since the last call of changes: whether the key had a row then
	cache   []cached        // by the hash of the key; see find
}

// NewTable adds a table. Checkpoints know it by its number, so a query must always make its tables in the same order.
func (s *Store) NewTable() *Table {
	t := &Table{store: s, changed: map[string]bool{}}
	s.tables = append(s.tables, t)
	return t
}

// Len returns the number of entries in all tables.
func (s *Store) Len() (n int) {
	for _, t := range s.tables {
		n += t.rows.Len()
	}
	return n
}

// changes is Flow.Changes.
func (s *Store) changes(put func(table int, key string, row value.Row)) {
	defer func() { s.tracked = true }()
	for i, t := range s.tables {
		if !s.tracked { // nothing was stored or restored so far
			t.rows.Scan(func(key string, row value.Row) bool { put(i, key, row); return true })
		}
		for _, key := range slices.Sorted(maps.Keys(t.changed)) {
			put(i, key, t.Get(key))
		}
		if len(t.changed) > 0 {
			t.changed = map[string]bool{}
		}
		clear(t.cache)
	}
}

// attempt calls f, and undoes its changes if it fails. Calls must not be nested.
func (s *Store) attempt(f func()) error {
	s.commit()
	err := value.Catch(f)
	if err != nil {
		for _, e := range slices.Backward(s.undo) {
			e.table.set(e.key, e.row)
		}
		for _, e := range slices.Backward(s.edits) {
			*e.place = e.old
		}
	}
	s.commit()
	return err
}

func (s *Store) commit() {
	clear(s.undo)
	clear(s.edits)
	s.undo, s.edits = s.undo[:0], s.edits[:0]
}

// assign changes a place in a row that Table.edit has returned, or in a list in it.
func (s *Store) assign(place *any, v any) {
	s.edits = append(s.edits, edit{place, *place})
	*place = v
}

// Get returns the row of a key, or nil.
func (t *Table) Get(key string) value.Row {
	row, _ := t.rows.Get(key)
	return row
}

// Put sets the row of a key; nil deletes it.
func (t *Table) Put(key string, row value.Row) {
	t.store.undo = append(t.store.undo, entry{t, key, t.set(key, row)})
}

func (t *Table) set(key string, row value.Row) (old value.Row) {
	if row == nil {
		old, _ = t.rows.Delete(key)
	} else {
		old, _ = t.rows.Set(key, row)
	}
	if t.uncache(key); !t.store.tracked {
		return old
	}
	stored, noted := t.changed[key]
	if !noted {
		stored = old != nil
	}
	if row == nil && !stored {
		delete(t.changed, key)
	} else if !noted {
		t.changed[key] = stored
	}
	return old
}

// Scan visits the entries whose keys begin with prefix, from prefix+from on, while visit returns true. visit must not change the table.
func (t *Table) Scan(prefix, from string, visit func(key string, row value.Row) bool) {
	t.rows.Ascend(prefix+from, func(key string, row value.Row) bool { return strings.HasPrefix(key, prefix) && visit(key, row) })
}

// First returns the first entry whose key begins with prefix; row is nil if there is none.
func (t *Table) First(prefix string) (key string, row value.Row) {
	t.Scan(prefix, "", func(k string, r value.Row) bool { key, row = k, r; return false })
	return key, row
}

// Last returns the last entry whose key begins with prefix and is not above prefix+upTo; row is nil if there is none.
func (t *Table) Last(prefix, upTo string) (key string, row value.Row) {
	t.rows.Descend(prefix+upTo, func(k string, r value.Row) bool {
		if strings.HasPrefix(k, prefix) {
			key, row = k, r
		}
		return false
	})
	return key, row
}

// afterAll is above everything that follows a prefix in a key.
const afterAll = "\xff\xff\xff\xff\xff\xff\xff\xff\xff"

// Clear deletes the entries whose keys begin with prefix.
func (t *Table) Clear(prefix string) {
	for key, row := t.First(prefix); row != nil; key, row = t.First(prefix) {
		t.Put(key, nil)
	}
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

// Due calls visit with each entry of a table whose keys begin with a time, up to the time to, and deletes it before.
func (t *Table) Due(to int64, visit func(at int64, rest string, row value.Row)) {
	for {
		key, row := t.First("")
		if row == nil || value.IntAt(key) > to {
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
