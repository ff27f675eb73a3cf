// Package analytic computes window functions over a part of a sorted partition. It is pure.
//
// A function reads a row's neighbours, and what they carry: a value such as a running total, which follows from the row and from what
// the row before it carries. So a change only concerns the rows up to the first one that carries the same as before, and those that read them.
package analytic

import (
	"cmp"
	"slices"
	"sort"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Function is a window function: Rank, Offset, Nth, Running, Sliding or Total. One goroutine at a time uses it.
type Function interface {
	// over prepares it for a span. It is the function with that number.
	over(s *Span, number int) reader
}

// reader computes a function for the rows of a span.
type reader struct {
	// reach returns the first and last index that decide the result of a row, which may be outside of the span. Neither decreases from
	// row to row. It is nil if only the row itself does.
	reach  func(i int) (first, last int)
	result func(i int) any
}

// carrier is a Function whose rows may carry a value.
type carrier interface {
	carries() bool
	// carry gets nil for the first row. peer says that the row is equal to the one before in ORDER BY.
	carry(before any, row value.Row, peer bool) any
}

// Item is a row of a partition.
type Item struct {
	Key   string // belongs to the caller
	Order string // its sort key
	Row   value.Row
	// Carried and Results are those of the last Update. They are empty for a new row.
	Carried, Results value.Row
}

// Span is some consecutive rows of a partition.
type Span struct {
	Items []Item
	// From and To enclose the new rows, and the places of deleted ones.
	From, To int
	// Starts and Ends are set if the partition has no row before or after the items. Otherwise there must be an item before From, or at To.
	Starts, Ends bool
	// Size is the number of rows of the partition, and Totals has the values of Total.
	Size   int64
	Totals value.Row
	// Failure says why Totals can't be computed; "": they can.
	Failure string

	carried      []value.Row // the new values, from From on
	group, peers []int       // see groups
}

// Window has functions with the same partitions and order.
type Window struct {
	Functions []Function
	// Same reports whether two rows have equal values.
	Same func(a, b value.Row) bool
}

// Carries reports whether rows carry values. Otherwise changes at different places can be updated one by one.
func (w *Window) Carries() bool {
	return slices.ContainsFunc(w.Functions, func(f Function) bool {
		c, can := f.(carrier)
		return can && c.carries()
	})
}

// ReadsSize reports whether a result depends on Span.Size.
func (w *Window) ReadsSize() bool {
	return slices.ContainsFunc(w.Functions, func(f Function) bool {
		rank, is := f.(Rank)
		return is && rank.Kind >= PercentRank
	})
}

// Update calls changed with each item that gets other values. Its results end with why they can't be computed, or with null. If the
// span lacks rows, Update only reports at which ends.
func (w *Window) Update(s Span, changed func(item *Item, carried, results value.Row)) (before, after bool) {
	if w.Carries() {
		w.carry(&s)
	}
	if s.To == len(s.Items) && !s.Ends {
		return false, true
	}
	readers, n := w.readers(&s), len(s.Items)
	from := sort.Search(n, func(i int) bool { return reachOf(readers, i).last >= s.From })
	to := sort.Search(n, func(i int) bool { return reachOf(readers, i).first >= s.To })
	if from >= to {
		return false, false
	}
	before = !s.Starts && (from == 0 || reachOf(readers, from).first < 0)
	after = !s.Ends && (to == n || reachOf(readers, to-1).last >= n)
	if before || after {
		return before, after
	}
	for i := from; i < to; i++ {
		item, carried, results := &s.Items[i], s.carriedBy(i), s.results(readers, i)
		if !w.Same(item.Results, results) || !w.Same(item.Carried, carried) {
			changed(item, carried, results)
		}
	}
	return false, false
}

// Extend is Update for a partition whose rows are all new from From on, and whose earlier results are final. To is the end of the span.
// It computes the new rows as far as the span decides them, which has to be half of the span.
func (w *Window) Extend(s Span, changed func(item *Item, carried, results value.Row)) (before, after bool) {
	if w.Carries() {
		w.carry(&s)
	}
	readers, n := w.readers(&s), len(s.Items)
	to := sort.Search(n, func(i int) bool { return !s.Ends && reachOf(readers, i).last >= n })
	before = !s.Starts && s.From < n && reachOf(readers, s.From).first < 0
	after = !s.Ends && 2*(to-s.From) < n
	for i := s.From; i < to && !before && !after; i++ {
		changed(&s.Items[i], s.carriedBy(i), s.results(readers, i))
	}
	return before, after
}

func (w *Window) readers(s *Span) []reader {
	readers := make([]reader, len(w.Functions))
	for number, f := range w.Functions {
		readers[number] = f.over(s, number)
	}
	return readers
}

// carry computes what the changed rows carry, and moves To to the first later row that carries the same as before.
func (w *Window) carry(s *Span) {
	s.carried = make([]value.Row, 0, s.To-s.From)
	for i := s.From; i < len(s.Items); i++ {
		item, carried := &s.Items[i], make(value.Row, len(w.Functions))
		if i > 0 {
			copy(carried, s.carriedBy(i-1))
		}
		for number, f := range w.Functions {
			if c, can := f.(carrier); can && c.carries() {
				carried[number] = c.carry(carried[number], item.Row, i > 0 && item.Order == s.Items[i-1].Order)
			}
		}
		if i >= s.To && w.Same(item.Carried, carried) {
			break
		}
		s.carried = append(s.carried, carried)
	}
	s.To = s.From + len(s.carried)
}

// carriedBy returns what a row carries after the change.
func (s *Span) carriedBy(i int) value.Row {
	if i >= s.From && i-s.From < len(s.carried) {
		return s.carried[i-s.From]
	}
	return s.Items[i].Carried
}

type reach struct{ first, last int }

func reachOf(readers []reader, i int) reach {
	all := reach{i, i}
	for _, r := range readers {
		if r.reach != nil {
			first, last := r.reach(i)
			all = reach{min(all.first, first), max(all.last, last)}
		}
	}
	return all
}

func (s *Span) results(readers []reader, i int) value.Row {
	results := make(value.Row, len(readers)+1)
	failure := cmp.Or(s.Failure, Failure(func() {
		for number, r := range readers {
			results[number] = r.result(i)
		}
	}))
	if failure != "" {
		results[len(readers)] = failure
	}
	return results
}

// Failure is value.Catch for the message; "": f has not failed.
func Failure(f func()) string {
	if err := value.Catch(f); err != nil {
		return err.Error()
	}
	return ""
}
