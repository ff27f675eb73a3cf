package route

import (
	"slices"

	"github.com/gstorm/gstorm/internal/value/packed"
)

// shuffleParts is into how many parts a shuffle grouping cuts a block at most. Parts let several tasks work on a short input, and
// smaller ones would cost more for each row.
const shuffleParts = 4

// Split says which tasks get the rows of a block. The zero value is ready for Stream.SplitRows.
type Split struct {
	// Whole are the tasks that get all rows.
	Whole []Target
	// Each has one list for each of the other consumers, with the task of each row.
	Each [][]Target
}

// SplitRows sets to to the tasks that get n packed rows, of which there is at least one. It returns false if the rows have to be routed
// one by one, because a grouping needs whole tuples or Route would refuse a row.
func (s *Stream) SplitRows(to *Split, rows packed.Rows, n int) bool {
	if len(s.direct) > 0 || !s.hasCanonicalKeys(rows) {
		return false
	}
	to.Whole, to.Each, s.byRow = to.Whole[:0], to.Each[:0], s.byRow[:0]
	for _, c := range s.customs {
		list, ok := to.addList(), false
		if to.Each[list], ok = c.(*typedKey).chooseEach(to.Each[list], rows); !ok {
			return false
		}
	}
	for _, c := range s.choosers {
		switch c := c.(type) {
		case always:
			to.Whole = append(to.Whole, c...)
		case *roundRobin:
			c.split(to, n)
		default:
			s.byRow = append(s.byRow, rowChooser{c, to.addList()})
		}
	}
	for (len(s.byRow) > 0 || len(s.keys.required) > 0) && rows.More() {
		if s.keys.hashPacked(rows.Next()) != nil {
			return false
		}
		for _, c := range s.byRow {
			to.Each[c.list] = c.choose(to.Each[c.list], s.keys.hashes)
		}
	}
	return true
}

// rowChooser is a grouping that chooses for each row, with the index of its list in Split.Each.
type rowChooser struct {
	chooser
	list int
}

// addList adds an empty list to Each, in the memory of an earlier one, and returns its index.
func (s *Split) addList() int {
	i := len(s.Each)
	s.Each = slices.Grow(s.Each, 1)[:i+1]
	s.Each[i] = s.Each[i][:0]
	return i
}

// split cuts n rows into even parts.
func (c *roundRobin) split(to *Split, n int) {
	parts := min(len(c.targets), shuffleParts, n)
	if parts == 1 {
		to.Whole = append(to.Whole, c.leastUsed(n))
		return
	}
	list := to.addList()
	for ; parts > 0; parts-- {
		size := n / parts
		target := c.leastUsed(size)
		for range size {
			to.Each[list] = append(to.Each[list], target)
		}
		n -= size
	}
}

// leastUsed returns the task for a part with so many rows. Plain turns would be uneven if large and small blocks alternate.
func (c *roundRobin) leastUsed(rows int) Target {
	if c.rows == nil {
		c.rows = make([]uint64, len(c.targets))
	}
	i := slices.Index(c.rows, slices.Min(c.rows))
	c.rows[i] += uint64(rows)
	return c.targets[i]
}
