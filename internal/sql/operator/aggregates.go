package operator

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/box"
)

// Aggregate is the call of an aggregate function. It skips nulls.
type Aggregate struct {
	Argument eval.Func
	Filter   eval.Func // nil: all rows
	Repeats  int       // the number, from 1, of an earlier aggregate of the list with the same Filter; 0: none
	Distinct bool
	Order    []Sort // of the values of lists, and of first and last
	Function aggregate.Function
}

// Sort is a column of ORDER BY.
type Sort struct {
	Value                  eval.Func
	Descending, NullsFirst bool
}

func sortKey(order []Sort, row value.Row) []byte { return appendSortKey(nil, order, row) }

func appendSortKey(key []byte, order []Sort, row value.Row) []byte {
	for _, s := range order {
		key = value.AppendSortKey(key, s.Value(row), s.Descending, s.NullsFirst)
	}
	return key
}

func checkOrder(order []Sort, row value.Row) {
	for _, s := range order {
		s.Value(row)
	}
}

// Aggregates are the aggregates of an operator. A group's row has their accumulators.
type Aggregates struct {
	List []Aggregate // at most 255
	// Retracts is set if rows can be retracted.
	Retracts bool
	// Values has what does not fit into accumulators of constant size, under the key of the group.
	Values *Table

	seen        *Table       // see shareValues; nil: no calls share
	recent      *keyed.Entry // the entry of recentValue in seen; only valid during one call of change
	recentValue any
	bits        []int64 // of each call in seen; 0: it has none

	in      aggregate.Input
	tallied [2]any    // see shown
	skips   [255]bool // whether the filter of each call rejects the current row
	key     []byte
}

// add changes a list of accumulators that the caller owns. The accumulators themselves may be shared, and are replaced.
func (a *Aggregates) add(accumulators value.Row, group string, c Change, arrival int64) {
	a.change(accumulators, group, c, arrival, nil)
}

// change is add. With a store, the accumulators are part of an entry that is edited.
func (a *Aggregates) change(accumulators value.Row, group string, c Change, arrival int64, store *Store) {
	a.in = aggregate.Input{Sign: c.Sign, Retracts: a.Retracts, Edits: store, Table: a.Values, Group: group}
	in := &a.in
	a.recent = nil
	for i := range a.List {
		call := &a.List[i]
		if call.Repeats > 0 {
			a.skips[i] = a.skips[call.Repeats-1]
		} else {
			a.skips[i] = call.Filter != nil && !isTrue(call.Filter(c.Row))
		}
		if a.skips[i] {
			continue
		}
		if in.Value, in.Number = call.Argument(c.Row), byte(i); in.Value == nil {
			continue
		}
		if in.Arrival = arrival; call.Distinct {
			if !a.countsOnce(in) {
				continue
			}
			in.Arrival = 0 // another row may retract the value
		}
		if sums, is := call.Function.(aggregate.Sums); is && store != nil && sums.Powers < 2 {
			n, whole := in.Value.(int64)
			if sums.Powers == 0 {
				n, whole = 0, true
			}
			if whole && store.Tally(&accumulators[i], sums.Powers > 0, int64(c.Sign), int64(c.Sign)*n) {
				continue
			}
		}
		if pick, is := call.Function.(aggregate.Pick); is && !a.Retracts && call.Order == nil && pick.Keeps(accumulators[i], in.Value) {
			continue
		}
		if in.Order = nil; call.Order != nil {
			in.Order = sortKey(call.Order, c.Row)
		}
		_, tallied := accumulators[i].(*value.Tally)
		accumulator := rowOf(accumulators[i])
		next := call.Function.Add(accumulator, in)
		if !tallied && len(next) == len(accumulator) && (next == nil || &next[0] == &accumulator[0]) {
			continue
		}
		var v any // and not a nil slice, which would be stored as an empty one
		if next != nil {
			v = next
		}
		in.Assign(&accumulators[i], v)
	}
}

// Mergeable reports whether the accumulators of some rows and those of others tell the accumulators of all.
func (a *Aggregates) Mergeable() bool {
	return !a.Retracts && !slices.ContainsFunc(a.List, func(call Aggregate) bool {
		pick, isPick := call.Function.(aggregate.Pick)
		_, isSums := call.Function.(aggregate.Sums)
		return call.Distinct || !isSums && (!isPick || pick.Positional)
	})
}

// merge adds other accumulators to those of an entry that is edited. The aggregates must be Mergeable.
func (a *Aggregates) merge(accumulators, others value.Row, store *Store) {
	for i, call := range a.List {
		if t, is := others[i].(*value.Tally); is && store.Tally(&accumulators[i], t.Sums, t.Count, t.Sum) {
			continue
		}
		own, other := rowOf(accumulators[i]), rowOf(others[i])
		if other == nil {
			continue
		}
		store.Assign(&accumulators[i], call.Function.(aggregate.Merger).Merge(own, other))
	}
}

// results appends the values of the aggregates.
func (a *Aggregates) results(dst, accumulators value.Row, group string) value.Row {
	return a.resultsAfter(nil, dst, accumulators, group)
}

// resultsAfter is results for a caller that has the last ones, or nil. Counts that are as before then need no memory.
func (a *Aggregates) resultsAfter(last, dst, accumulators value.Row, group string) value.Row {
	a.in = aggregate.Input{Retracts: a.Retracts, Table: a.Values, Group: group}
	in := &a.in
	for i := range a.List {
		if t, is := accumulators[i].(*value.Tally); is && t.Count > 0 && a.List[i].Function.(aggregate.Sums).Finish == nil {
			if last != nil && last[i] == t.Count {
				dst = append(dst, last[i])
			} else {
				dst = append(dst, box.Boxed(&a.Values.Store.Ints, t.Count))
			}
			continue
		}
		in.Number = byte(i)
		dst = append(dst, a.List[i].Function.Result(a.shown(accumulators[i]), in))
	}
	return dst
}

// shown is rowOf with fewer allocations. The row is valid until the next call.
func (a *Aggregates) shown(accumulator any) value.Row {
	t, is := accumulator.(*value.Tally)
	if !is || t.Count == 0 {
		return rowOf(accumulator)
	}
	ints := &a.Values.Store.Ints
	if a.tallied[0] = box.Boxed(ints, t.Count); !t.Sums {
		return a.tallied[:1]
	}
	a.tallied[1] = box.Boxed(ints, t.Sum)
	return a.tallied[:]
}

// shareValues has several calls with DISTINCT keep a value once, with a bit for each call that has seen it. They often count the same
// column with different filters. It is only for values that are never retracted or deleted.
func (a *Aggregates) shareValues() {
	bits, sharing := make([]int64, len(a.List)), 0
	for i, call := range a.List {
		if call.Distinct && sharing < 63 {
			bits[i] = 1 << sharing
			sharing++
		}
	}
	if sharing > 1 {
		a.seen, a.bits = a.Values.Store.NewTable(), bits
		a.seen.Unordered()
	}
}

// countsOnce counts a value of DISTINCT, and reports whether it is the first one added or the last one retracted.
func (a *Aggregates) countsOnce(in *aggregate.Input) bool {
	switch {
	case a.Retracts && in.Sign < 0:
		return a.Values.Count(string(a.ownKey(in)), value.Row{}, in.Sign) == 0
	case a.Retracts: // most values are new, and then need one search
		e := keyed.NewEntry(a.ownKey(in), once)
		old := a.Values.PutEntry(e.Key, e)
		if old != nil {
			e.Row = value.Row{old.Value()[0].(int64) + 1, once[1]}
		}
		return old == nil
	case a.Values.Len() > 0 && a.Values.Find(a.ownKey(in)) != nil: // state of the older form also has the values of sharing calls there
		return false
	case a.seen != nil && a.bits[in.Number] != 0:
		return a.seesFirst(in, a.bits[in.Number])
	}
	e := keyed.NewEntry(a.ownKey(in), once)
	a.Values.PutEntry(e.Key, e)
	return true
}

// seesFirst notes that a call which shares has seen a value, and reports whether it had not before.
func (a *Aggregates) seesFirst(in *aggregate.Input, bit int64) bool {
	if a.recent == nil || !box.Same(a.recentValue, in.Value) {
		a.key = value.AppendKey(append(a.key[:0], in.Group...), in.Value)
		a.recent, a.recentValue = a.seen.Find(a.key), in.Value
	}
	e := a.recent
	if e == nil {
		a.recent = newSeen(a.key, bit)
		a.seen.PutEntry(a.recent.Key, a.recent)
		return true
	}
	bits := &e.Value()[0]
	if (*bits).(int64)&bit != 0 {
		return false
	}
	a.seen.Note(e)
	a.seen.Store.Assign(bits, (*bits).(int64)|bit)
	return true
}

// newSeen returns an entry of Aggregates.seen. With a short key it is one object, so that finding it is one cache miss.
func newSeen(key []byte, bits int64) *keyed.Entry {
	type seen struct {
		entry keyed.Entry
		row   [1]any
	}
	s, text := box.WithTrailer[seen](len(key))
	s.row[0] = bits
	s.entry = keyed.Entry{Key: box.String(text, key), Row: s.row[:]}
	return &s.entry
}

// ownKey returns the key of a value in Values. It is valid until the next one is made.
func (a *Aggregates) ownKey(in *aggregate.Input) []byte {
	a.key = value.AppendKey(append(append(a.key[:0], in.Group...), in.Number, 'd'), in.Value)
	return a.key
}

// once is the entry of a multiset for a value that is only in its key.
var once = value.Row{int64(1), value.Row{}}
