// Package dynamicfilter finds the rows of a join that a new threshold concerns. It is pure.
//
// In ts > (SELECT max(ts) FROM t) - INTERVAL '7 days', a join pairs each row with a value that keeps changing. Replacing that value
// in all pairs takes quadratic time, although only the rows between the old and the new threshold get another result. So the join
// keeps these rows in the order of ts, and replaces only the pairs in that range. RisingWave calls that a dynamic filter.
//
// The other pairs keep an outdated value, and are later retracted with the current one. The planner makes sure that nothing can
// tell: the value is only compared, and no later operator stores or emits it. The comparisons themselves still run for each
// pair, so a range may be too wide, but never too narrow.
//
// Rows whose value has no order, and those that version 0.4 has stored, have the keys of a plain join. Each replacement meets them.
package dynamicfilter

import (
	"math"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Filter says that the rows of one side of a join are only compared with thresholds from the other side, which is not an outer side.
type Filter struct {
	// Side has the rows that are kept in the order of their Value.
	Side  int
	Value eval.Func
	// Thresholds are what the query compares Value with.
	Thresholds []Threshold
	// Fixed has the columns of the other side that the query uses in another way. If one changes, all pairs are replaced.
	Fixed []int
	// Floor computes from the other side's row a value below which no row ever gets a partner again. Such rows are not kept. It may be nil.
	Floor eval.Func
}

// Threshold is a value that is computed from the other side's row.
type Threshold struct {
	Value eval.Func
	// Passes is 1 or -1 if the comparison only keeps the rows above or below it, so that null acts as the highest or lowest value. Otherwise it is 0.
	Passes int
}

// ordered follows the join key in the key of a row that is in order. The keys of a plain join have a lower or a higher byte there.
const ordered, afterOrdered = "\x01", "\x02"

// Range has the rows whose keys continue after the join key with From, up to but without To.
type Range struct{ From, To string }

// AllRows has every row with the join key. It must not be changed.
var AllRows = []Range{{"", keyed.AfterAll}}

func orderKey(v any) string { return string(value.AppendKey([]byte(ordered), v)) }

// IsNull reports whether what follows the join key in a key is that of a row whose value is null.
func IsNull(rest string) bool { return strings.HasPrefix(rest, orderKey(nil)) }

// AppendOrder appends what follows the join key in the key of a row of a side: nothing, unless the row is in order. d may be nil.
func (d *Filter) AppendOrder(dst []byte, side int, row value.Row) []byte {
	if d == nil || side != d.Side {
		return dst
	}
	v, computed := evaluated(d.Value, row)
	if _, _, hasOrder := value.KeyRange(v); computed && (hasOrder || v == nil) {
		return value.AppendKey(append(dst, ordered...), v)
	}
	return dst
}

// evaluated computes a value. Its error is left to the comparison, which gets it too.
func evaluated(f eval.Func, row value.Row) (v any, computed bool) {
	err := value.Catch(func() { v = f(row) })
	return v, err == nil
}

// Affected returns the rows whose comparisons can change if a row of the other side is replaced by one with the same Fixed values.
func (d *Filter) Affected(old, next value.Row) []Range {
	ranges := []Range{{"", ordered}, {afterOrdered, keyed.AfterAll}}
	for _, t := range d.Thresholds {
		var more []Range
		if value.Catch(func() { more = t.between(t.Value(old), t.Value(next)) }) != nil {
			return AllRows
		}
		ranges = append(ranges, more...)
	}
	return merged(ranges)
}

// between returns the rows from one value of the threshold to another, and those of other types. A null is never among them.
func (t Threshold) between(a, b any) []Range {
	if a == nil {
		a, b = b, a
	}
	if a == nil {
		return nil
	}
	first, end, hasOrder := value.KeyRange(a)
	if other, _, _ := value.KeyRange(b); !hasOrder || b != nil && other != first {
		return AllRows
	}
	first, end = ordered+first, ordered+end
	within := around(a)
	switch {
	case b != nil:
		other := around(b)
		within = Range{min(within.From, other.From), max(within.To, other.To)}
	case t.Passes > 0:
		within.To = end
	case t.Passes < 0:
		within.From = first
	default:
		return AllRows
	}
	return []Range{{ordered, first}, within, {end, orderKey(nil)}}
}

// around returns the rows whose values can equal v. Different numbers can, if they are compared as floats.
func around(v any) Range {
	low, high := v, v
	if value.KindOf(v).Numeric() {
		f := value.ToFloat(v)
		low, high = value.Finite(math.Nextafter(f, math.Inf(-1))), value.Finite(math.Nextafter(f, math.Inf(1)))
	}
	return Range{orderKey(low), orderKey(high) + keyed.AfterAll}
}

// merged returns ranges with the same rows that do not overlap.
func merged(ranges []Range) []Range {
	slices.SortFunc(ranges, func(a, b Range) int { return strings.Compare(a.From, b.From) })
	distinct := ranges[:1]
	for _, r := range ranges[1:] {
		if last := &distinct[len(distinct)-1]; r.From <= last.To {
			last.To = max(last.To, r.To)
		} else {
			distinct = append(distinct, r)
		}
	}
	return distinct
}

// BelowFloor returns the rows that never get a partner again, given the other side's row. The range may be empty.
func (d *Filter) BelowFloor(row value.Row) (below Range) {
	_ = value.Catch(func() { // nothing expires then
		floor := d.Floor(row)
		if first, _, hasOrder := value.KeyRange(floor); hasOrder {
			below = Range{ordered + first, around(floor).From}
		}
	})
	return below
}

// Reordered returns what follows the join key in the key of a stored row after an edit, which may have changed the order. d may be nil.
func (d *Filter) Reordered(rest string, side int, row value.Row) string {
	if after, wasOrdered := strings.CutPrefix(rest, ordered); wasOrdered {
		rest = after[value.KeysLength(after, 1):]
	}
	return string(d.AppendOrder(nil, side, row)) + rest
}
