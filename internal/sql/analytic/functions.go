package analytic

import (
	"cmp"
	"math"
	"sort"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// RankKind is the function of a Rank.
type RankKind int

// The functions of a row's place in the order. Those from PercentRank on read the size of the partition.
const (
	RowNumber RankKind = iota
	SparseRank
	DenseRank
	PercentRank
	CumeDist
	Ntile
)

// Rank is a function of a row's place in the order.
type Rank struct {
	Kind RankKind
	// Tiles is the argument of Ntile, which is above 0.
	Tiles int64
	// Highest replaces all higher numbers, so that changes do not concern those rows; 0: there is no such limit.
	Highest int64
}

func (Rank) carries() bool { return true }

// carry returns the row's number or dense rank, or its number and rank.
func (r Rank) carry(before any, _ value.Row, peer bool) any {
	next := func(number any) any {
		n, _ := number.(int64)
		return min(n+1, cmp.Or(r.Highest, math.MaxInt64))
	}
	switch {
	case r.Kind == DenseRank && peer:
		return before
	case r.Kind != SparseRank && r.Kind != PercentRank:
		return next(before)
	case before == nil:
		return value.Row{int64(1), int64(1)}
	}
	both := before.([]any)
	number := next(both[0])
	if peer {
		return value.Row{number, both[1]}
	}
	return value.Row{number, number}
}

func (r Rank) over(s *Span, number int) reader {
	if r.Kind == CumeDist {
		peers := &Frame{To: Bound{Unit: Groups}}
		return peers.lastReader(s, number, func(rows any) any { return float64(rows.(int64)) / float64(s.Size) })
	}
	return reader{result: func(i int) any {
		carried := s.carriedBy(i)[number]
		switch r.Kind {
		case SparseRank:
			return carried.([]any)[1]
		case PercentRank:
			return float64(carried.([]any)[1].(int64)-1) / float64(max(s.Size-1, 1))
		case Ntile:
			return tileOf(carried.(int64)-1, s.Size, r.Tiles) + 1
		}
		return carried
	}}
}

// tileOf counts from 0. The first tiles have one row more than the others.
func tileOf(row, rows, tiles int64) int64 {
	size, larger := rows/tiles, rows%tiles
	if row < larger*(size+1) {
		return row / (size + 1)
	}
	return (row - larger) / size
}

// Value is the column that a function returns from another row.
type Value struct {
	Column     int
	SkipsNulls bool
}

func (v Value) counts(row value.Row) bool { return !v.SkipsNulls || row[v.Column] != nil }

// stepper returns a function for the index of the row that is so many counted ones after the first counted one from an index on. It
// returns -1 or the number of rows if the span has no such row.
func (v Value) stepper(s *Span) func(from, steps int) int {
	if !v.SkipsNulls {
		return func(from, steps int) int { return min(max(from+steps, -1), len(s.Items)) }
	}
	counted := []int{-1}
	for i := range s.Items {
		if v.counts(s.Items[i].Row) {
			counted = append(counted, i)
		}
	}
	counted = append(counted, len(s.Items))
	return func(from, steps int) int {
		return counted[min(max(sort.SearchInts(counted, from)+steps, 0), len(counted)-1)]
	}
}

// Offset is LEAD, or LAG if Rows is negative.
type Offset struct {
	Value
	Rows int
	// Otherwise is the column with the default.
	Otherwise int
}

func (o Offset) over(s *Span, _ int) reader {
	step := o.stepper(s)
	other := func(i int) int {
		switch {
		case o.Rows < 0:
			return step(i, o.Rows)
		case o.Rows > 0:
			return step(i+1, o.Rows-1)
		}
		return i
	}
	return reader{
		reach: func(i int) (first, last int) { return other(i), other(i) },
		result: func(i int) any {
			if k := other(i); k >= 0 && k < len(s.Items) {
				return s.Items[k].Row[o.Column]
			}
			return s.Items[i].Row[o.Otherwise]
		},
	}
}

// Nth is the value of a frame with the number N, counted from 1, or the last one if N is 0.
type Nth struct {
	Value
	Frame
	N int
}

func (n *Nth) carries() bool { return n.Grows() }

// carry returns how many values there are until the wanted one has come, and then a list with that.
func (n *Nth) carry(before any, row value.Row, _ bool) any {
	_, found := before.([]any)
	seen, _ := before.(int64)
	switch {
	case !n.counts(row), found && n.N > 0:
		return before
	case int(seen)+1 < n.N:
		return seen + 1
	}
	return value.Row{row[n.Column]}
}

func (n *Nth) over(s *Span, number int) reader {
	if n.Grows() {
		return n.lastReader(s, number, func(carried any) any {
			if found, is := carried.([]any); is {
				return found[0]
			}
			return nil
		})
	}
	step := n.stepper(s)
	return n.reader(s, func(from, to int) any {
		k := step(to, -1)
		if n.N > 0 {
			k = step(from, n.N-1)
		}
		if k < from || k >= to {
			return nil
		}
		return s.Items[k].Row[n.Column]
	})
}

// Aggregate is an aggregate function. An accumulator is nil at first, and is no string. The methods may call value.Fail.
type Aggregate interface {
	// Add returns the accumulator with a row added, or with the sign -1 removed. place is above 0, and orders the rows.
	Add(accumulator any, row value.Row, sign int, place int64) any
	Result(accumulator any) any
	// Reset drops what it keeps besides the accumulator.
	Reset()
}

// add is Aggregate.Add. The message of a failure takes the place of the accumulator.
func add(a Aggregate, accumulator any, row value.Row, sign int, place int64) any {
	if _, failed := accumulator.(string); failed {
		return accumulator
	}
	if failure := Failure(func() { accumulator = a.Add(accumulator, row, sign, place) }); failure != "" {
		return failure
	}
	return accumulator
}

func resultOf(a Aggregate, accumulator any) any {
	if failure, failed := accumulator.(string); failed {
		value.Fail("%s", failure)
	}
	return a.Result(accumulator)
}

// Running is an aggregate over a frame that grows. It must keep all in a small accumulator, and never change that in place.
type Running struct {
	Aggregate
	Frame
}

func (*Running) carries() bool { return true }

func (r *Running) carry(before any, row value.Row, _ bool) any {
	return add(r.Aggregate, before, row, 1, 1)
}

func (r *Running) over(s *Span, number int) reader {
	return r.lastReader(s, number, func(accumulator any) any { return resultOf(r.Aggregate, accumulator) })
}

// Sliding is an aggregate over any frame. Rows are removed from it unless the frame grows.
type Sliding struct {
	Aggregate
	Frame
}

func (l *Sliding) over(s *Span, _ int) reader {
	var accumulator, result any
	var low, high int // enclose the rows of the accumulator
	known := false
	change := func(from, to, sign int) {
		for i := from; i < to; i++ {
			accumulator, known = add(l.Aggregate, accumulator, s.Items[i].Row, sign, int64(i+1)), false
		}
	}
	return l.reader(s, func(from, to int) any {
		_, failed := accumulator.(string)
		if from >= high || to <= low || failed && !l.Grows() {
			l.Reset()
			accumulator, low, high, known = nil, from, from, false
		}
		change(from, low, 1)
		change(high, to, 1)
		change(low, from, -1)
		change(to, high, -1)
		low, high = from, to
		if !known {
			result, known = resultOf(l.Aggregate, accumulator), true
		}
		return result
	})
}

// Total is an aggregate of the whole partition, by its place in Span.Totals.
type Total int

func (t Total) over(s *Span, _ int) reader {
	return reader{result: func(int) any { return s.Totals[t] }}
}
