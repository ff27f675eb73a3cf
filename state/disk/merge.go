package disk

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/cockroachdb/pebble/v2"
	"github.com/cockroachdb/pebble/v2/sstable"

	"github.com/gstorm/gstorm/state"
)

// cursor passes sorted entries. Each is valid until the next call; nil: there are no more.
type cursor interface {
	// seek returns the first entry from a key on.
	seek(key []byte) (*entry, error)
	next() (*entry, error)
	close() error
}

// compare orders entries as an sstable does: by key, and then by falling hash.
func compare(a, b *entry) int {
	if order := bytes.Compare(a.key, b.key); order != 0 {
		return order
	}
	return cmp.Compare(b.hash, a.hash)
}

// tableCursor is the cursor of a table. It reads nothing before the first seek.
type tableCursor struct {
	table   *table
	in      sstable.Iterator
	current entry
}

func (c *tableCursor) seek(key []byte) (_ *entry, err error) {
	if c.in == nil {
		if c.in, err = c.table.sst.NewIter(sstable.NoTransforms, nil, nil, sstable.AssertNoBlobHandles); err != nil {
			c.in = nil
			return nil, c.table.damaged(err)
		}
	}
	if found := c.in.SeekGE(key, 0); found != nil {
		return c.set(found.K, found.InPlaceValue()), nil
	}
	return nil, c.table.damaged(c.in.Error())
}

func (c *tableCursor) next() (*entry, error) {
	if found := c.in.Next(); found != nil {
		return c.set(found.K, found.InPlaceValue()), nil
	}
	return nil, c.table.damaged(c.in.Error())
}

func (c *tableCursor) set(key sstable.InternalKey, value []byte) *entry {
	sequence := uint64(key.SeqNum())
	c.current = entry{
		key: key.UserKey, value: value, isDelete: key.Kind() == pebble.InternalKeyKindDelete,
		hash: uint16(sequence >> numberBits), number: int(sequence & (1<<numberBits - 1)),
	}
	return &c.current
}

func (c *tableCursor) close() error {
	if c.in == nil {
		return nil
	}
	return c.table.damaged(c.in.Close())
}

// merged has the newest entry of each key in some cursors, of which the oldest is the first.
type merged struct {
	cursors []cursor
	heads   []head // in their order; of equal entries the newest is the first
}

// head is the current entry of a cursor.
type head struct {
	*entry
	cursor int
}

func mergeTables(tables []*table) *merged {
	m := &merged{}
	for _, t := range tables {
		m.cursors = append(m.cursors, &tableCursor{table: t})
	}
	return m
}

func compareHeads(a, b head) int {
	if order := compare(a.entry, b.entry); order != 0 {
		return order
	}
	return b.cursor - a.cursor
}

// each visits the entries from a key on, also those that delete, while visit returns true. visit also gets the number of the entry's cursor.
func (m *merged) each(from []byte, visit func(e *entry, cursor int) bool) error {
	m.heads = m.heads[:0]
	for i, c := range m.cursors {
		e, err := c.seek(from)
		if err != nil {
			return err
		}
		if e != nil {
			m.heads = append(m.heads, head{e, i})
		}
	}
	slices.SortFunc(m.heads, compareHeads)
	for len(m.heads) > 0 && visit(m.heads[0].entry, m.heads[0].cursor) {
		for len(m.heads) > 1 && compare(m.heads[0].entry, m.heads[1].entry) == 0 {
			if err := m.advance(1); err != nil {
				return err
			}
		}
		if err := m.advance(0); err != nil {
			return err
		}
	}
	return nil
}

// advance moves a head to its next entry, and to its place among the later ones.
func (m *merged) advance(i int) (err error) {
	moved := m.heads[i]
	if moved.entry, err = m.cursors[moved.cursor].next(); moved.entry == nil {
		m.heads = slices.Delete(m.heads, i, i+1)
		return err
	}
	later := m.heads[i+1:]
	passed, _ := slices.BinarySearchFunc(later, moved, compareHeads)
	copy(m.heads[i:], later[:passed])
	m.heads[i+passed] = moved
	return nil
}

func (m *merged) close() (all error) {
	for _, c := range m.cursors {
		all = errors.Join(all, c.close())
	}
	return all
}

// scanTables calls f for each value in some tables, as state.Unpack does. After the first value of each section it calls leaves, unless that is nil.
// If that returns true, the other values of the section are left out.
func scanTables(tables []*table, d *decoder, f func(*state.Change, []byte) error, leaves func(first *entry) (bool, error)) (err error) {
	m := mergeTables(tables)
	defer func() { err = cmp.Or(err, m.close()) }()
	for from := []byte{valueSpace}; from != nil; {
		var failed error
		start := from
		from = nil
		err := m.each(start, func(e *entry, cursor int) bool {
			if e.isDelete {
				return e.key[0] == valueSpace
			}
			var isFirst, isLeft bool
			if isFirst, failed = d.enter(e.key); failed != nil || d.section.space != valueSpace {
				failed = tables[cursor].damaged(failed)
				return false
			}
			c, key, err := d.decode(e)
			if failed = tables[cursor].damaged(err); failed == nil {
				failed = f(c, key)
			}
			if isFirst && leaves != nil && failed == nil {
				if isLeft, failed = leaves(e); isLeft {
					from = after(d.prefix)
				}
			}
			return failed == nil && !isLeft
		})
		if err := cmp.Or(err, failed); err != nil {
			return err
		}
	}
	return nil
}

// after returns the lowest key above all of a section. The last byte of its prefix is plainFormat or ends a uvarint, and so is not the highest.
func after(prefix []byte) []byte {
	end := slices.Clone(prefix)
	end[len(end)-1]++
	return end
}
