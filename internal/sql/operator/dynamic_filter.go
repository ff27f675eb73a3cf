package operator

import (
	"math"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// In ts > (SELECT max(ts) FROM t) - INTERVAL '7 days', a join pairs each row with a value that keeps changing. Replacing that value
// in all pairs takes quadratic time, although only the rows between the old and the new threshold get another result. So the join
// keeps these rows in the order of ts, and replaces only the pairs in that range. RisingWave calls that a dynamic filter.
//
// The other pairs keep an outdated value, and are later retracted with the current one. The planner makes sure that nothing can
// tell: the value is only compared, and no later operator stores or emits it. The comparisons themselves still run for each
// pair, so a range may be too wide, but never too narrow.
//
// Rows whose value has no order, and those that version 0.4 has stored, have the keys of a plain join. Each replacement meets them.

// DynamicFilter says that the rows of one side of a Join are only compared with thresholds from the other side, which is not Outer.
type DynamicFilter struct {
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

// keyRange has the rows whose keys continue after the join key with from, up to but without to.
type keyRange struct{ from, to string }

var allRows = []keyRange{{"", keyed.AfterAll}}

func orderKey(v any) string { return string(value.AppendKey([]byte(ordered), v)) }

// appendOrder appends what follows the join key in the key of a row of a side: nothing, unless the row is in order. d may be nil.
func (d *DynamicFilter) appendOrder(dst []byte, side int, row value.Row) []byte {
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

// affected returns the rows whose comparisons can change if a row of the other side is replaced.
func (d *DynamicFilter) affected(old, next value.Row) []keyRange {
	if len(d.Fixed) > 0 && !sameIn(old, next, d.Fixed) {
		return allRows
	}
	ranges := []keyRange{{"", ordered}, {afterOrdered, keyed.AfterAll}}
	for _, t := range d.Thresholds {
		var more []keyRange
		if value.Catch(func() { more = t.between(t.Value(old), t.Value(next)) }) != nil {
			return allRows
		}
		ranges = append(ranges, more...)
	}
	return merged(ranges)
}

// between returns the rows from one value of the threshold to another, and those of other types. A null is never among them.
func (t Threshold) between(a, b any) []keyRange {
	if a == nil {
		a, b = b, a
	}
	if a == nil {
		return nil
	}
	first, end, hasOrder := value.KeyRange(a)
	if other, _, _ := value.KeyRange(b); !hasOrder || b != nil && other != first {
		return allRows
	}
	first, end = ordered+first, ordered+end
	within := around(a)
	switch {
	case b != nil:
		other := around(b)
		within = keyRange{min(within.from, other.from), max(within.to, other.to)}
	case t.Passes > 0:
		within.to = end
	case t.Passes < 0:
		within.from = first
	default:
		return allRows
	}
	return []keyRange{{ordered, first}, within, {end, orderKey(nil)}}
}

// around returns the rows whose values can equal v. Different numbers can, if they are compared as floats.
func around(v any) keyRange {
	low, high := v, v
	if value.KindOf(v).Numeric() {
		f := value.ToFloat(v)
		low, high = value.Finite(math.Nextafter(f, math.Inf(-1))), value.Finite(math.Nextafter(f, math.Inf(1)))
	}
	return keyRange{orderKey(low), orderKey(high) + keyed.AfterAll}
}

// merged returns ranges with the same rows that do not overlap.
func merged(ranges []keyRange) []keyRange {
	slices.SortFunc(ranges, func(a, b keyRange) int { return strings.Compare(a.from, b.from) })
	distinct := ranges[:1]
	for _, r := range ranges[1:] {
		if last := &distinct[len(distinct)-1]; r.from <= last.to {
			last.to = max(last.to, r.to)
		} else {
			distinct = append(distinct, r)
		}
	}
	return distinct
}

// replacedRows returns the rows that the first two of some changes have to meet, if these replace a row with thresholds; otherwise nil.
// j.shared is the join key of the first.
func (j *Join) replacedRows(side int, changes []Change) []keyRange {
	isReplacement := len(changes) > 1 && changes[0].Sign < 0 && changes[1].Sign > 0
	if j.Dynamic == nil || side == j.Dynamic.Side || !isReplacement {
		return nil
	}
	if key, ok := j.key(side, changes[1].Row); !ok || key != string(j.shared) {
		return nil
	}
	return j.Dynamic.affected(changes[0].Row, changes[1].Row)
}

// belowFloor returns the rows that never get a partner again, given the other side's row. The range may be empty.
func (d *DynamicFilter) belowFloor(row value.Row) (below keyRange) {
	_ = value.Catch(func() { // nothing expires then
		floor := d.Floor(row)
		if first, _, hasOrder := value.KeyRange(floor); hasOrder {
			below = keyRange{ordered + first, around(floor).from}
		}
	})
	return below
}

// hasExpired reports whether the current row, which has no partner, never gets one. j.own is its key.
func (j *Join) hasExpired(key string) bool {
	order := string(j.own[len(key):])
	if strings.HasPrefix(order, orderKey(nil)) {
		return true
	}
	_, other := j.Rows[1-j.Dynamic.Side].First(key)
	if other == nil {
		return false
	}
	below := j.Dynamic.belowFloor(other[joinRow].([]any))
	return order >= below.from && order < below.to
}

// dropExpired deletes the rows below the floor of the other side's new row.
func (j *Join) dropExpired(key string, row value.Row) {
	var expired []string
	rows, below := j.Rows[j.Dynamic.Side], j.Dynamic.belowFloor(row)
	rows.Entries(key, below.from, func(e *keyed.Entry) bool {
		if e.Key[len(key):] >= below.to {
			return false
		}
		expired = append(expired, e.Key)
		return true
	})
	for _, key := range expired {
		rows.Put(key, nil)
	}
}

// reordered returns what follows the join key in the key of a stored row after an edit, which may have changed the order. d may be nil.
func (d *DynamicFilter) reordered(rest string, side int, row value.Row) string {
	if after, wasOrdered := strings.CutPrefix(rest, ordered); wasOrdered {
		rest = after[value.KeysLength(after, 1):]
	}
	return string(d.appendOrder(nil, side, row)) + rest
}
