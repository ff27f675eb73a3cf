package analytic

import (
	"sort"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Unit is how a Bound is measured.
type Unit int

// The units. CURRENT ROW of a RANGE is 0 Groups.
const (
	Unbounded Unit = iota
	Rows
	Groups
	Range
)

// Bound is an end of a Frame.
type Bound struct {
	Unit Unit
	// Offset counts Rows or Groups, and is negative for PRECEDING. Its size is at most MostOffset.
	Offset int
	// Order returns the Item.Order at which a Range of a row ends.
	Order func(row value.Row) string
}

// MostOffset is more than any partition has rows.
const MostOffset = 1 << 48

// Frame has the rows that a function reads for a row.
type Frame struct {
	From, To Bound
	// Uneven is set if a later row can have an earlier bound, as one month before March 30 at noon and before March 31 at midnight.
	Uneven bool
}

// groups returns for each row the number of its group of peers, and the first index of each group, followed by the number of rows.
func (s *Span) groups() (group, peers []int) {
	if s.peers == nil {
		s.group = make([]int, len(s.Items))
		for i := range s.Items {
			if i == 0 || s.Items[i].Order != s.Items[i-1].Order {
				s.peers = append(s.peers, i)
			}
			s.group[i] = len(s.peers) - 1
		}
		s.peers = append(s.peers, len(s.Items))
	}
	return s.group, s.peers
}

// index returns the first row at the bound of a row, or if past is 1 the first one after it. It is from 0 to the number of rows.
func (b *Bound) index(s *Span, i, past int) int {
	switch b.Unit {
	case Rows:
		return min(max(i+b.Offset+past, 0), len(s.Items))
	case Groups:
		group, peers := s.groups()
		return peers[min(max(group[i]+b.Offset+past, 0), len(peers)-1)]
	case Range:
		order := b.Order(s.Items[i].Row)
		return sort.Search(len(s.Items), func(k int) bool { return s.Items[k].Order > order || past == 0 && s.Items[k].Order == order })
	}
	return past * len(s.Items)
}

// rows returns the indexes that enclose the frame of a row.
func (f *Frame) rows(s *Span, i int) (from, to int) {
	from = f.From.index(s, i, 0)
	return from, max(f.To.index(s, i, 1), from)
}

// reader returns that of a function of all rows of the frame. The rows next to a frame decide where it ends.
func (f *Frame) reader(s *Span, result func(from, to int) any) reader {
	return reader{
		reach: func(i int) (first, last int) {
			if f.Uneven {
				return -1, len(s.Items)
			}
			from, to := f.From.index(s, i, 0), f.To.index(s, i, 1)
			return min(from, to) - 1, max(from, to)
		},
		result: func(i int) any { return result(f.rows(s, i)) },
	}
}

// Grows reports whether the frame of each row has that of the row before.
func (f *Frame) Grows() bool { return f.From.Unit == Unbounded && !f.Uneven }

// lastReader returns the reader of a function of what the frame's last row carries, or of nil if it has none. The frame must grow.
func (f *Frame) lastReader(s *Span, number int, result func(carried any) any) reader {
	return reader{
		reach: func(i int) (first, last int) {
			if f.To.Unit == Rows {
				return i + f.To.Offset, i + f.To.Offset
			}
			to := f.To.index(s, i, 1)
			return to - 1, to
		},
		result: func(i int) any {
			if to := f.To.index(s, i, 1); to > 0 {
				return result(s.carriedBy(to - 1)[number])
			}
			return result(nil)
		},
	}
}
