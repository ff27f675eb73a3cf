package join

import (
	"container/heap"
	"errors"
	"math"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// With allowed lateness, taken rows stay until the floor passes them. A row that comes after its time is taken at once.

// SetLateness implements late.Bolt.
func (b *bolt) SetLateness(p *late.Policy) {
	if b.policy = p; p.Corrects() {
		b.join.policy = p
	}
	if b.rules.Tables == nil {
		p.Explain(&b.late, late.Option)
	} else {
		b.late.Option = "--rebuild with --write, which adds such rows if the sink has a key (gstorm verify prints the command)"
	}
}

// floor returns the time before which no row is added any more, apart from what the watermark says.
func (j *Join) floor() int64 {
	if j.policy == nil {
		return math.MaxInt64
	}
	return j.policy.At
}

// addAllowed is AddMarked for a join with allowed lateness. It emits the results of a row whose time has passed.
func (j *Join) addAllowed(side int, key string, at, watermark int64, values []any, emit func(int64, []*Row)) (inTime bool) {
	switch j.policy.Note(at, watermark); {
	case at < j.policy.At, j.rules.Left && j.policy.Splits(at-j.rules.Within):
		return false
	case at >= j.reached:
		return j.Add(side, key, at, values)
	}
	j.settle()
	j.number++
	j.stored[side]++
	r := j.newRow(Name{Key: key, Side: side, At: at, Number: j.number}, values)
	if j.saving {
		j.change(r)
	}
	r.group.sides[side] = inserted(r.group.sides[side], r)
	heap.Push(&j.takenLate, r)
	if side == 0 && j.rules.Left && !j.wasDue(r) {
		j.due = inserted(j.due, r)
	}
	j.emitLate(r, emit)
	return true
}

// emitLate emits the results of a late row, with the times that they would have had without the delay.
func (j *Join) emitLate(r *Row, emit func(int64, []*Row)) {
	firsts := []*Row{r}
	if r.side > 0 {
		firsts = j.near(r.group, 0, r.At)
	}
	for _, first := range firsts {
		clear(j.result)
		j.result[0], j.result[r.side] = first, r
		j.combine(first.At, j.result, 1, j.rules.Left && j.wasDue(first), func(at int64, rows []*Row) {
			for _, row := range rows {
				if row == nil {
					at = first.At + j.rules.Within
				} else {
					at = max(at, row.At)
				}
			}
			j.policy.Corrected()
			emit(at, rows)
		})
	}
}

// wasDue reports whether the watermark has passed all partners of a row of the first side.
func (j *Join) wasDue(r *Row) bool { return r.At+j.rules.Within < j.reached }

func inserted(rows []*Row, r *Row) []*Row {
	i, _ := slices.BinarySearchFunc(rows, r, before)
	return slices.Insert(rows, i, r)
}

// oldest returns the first taken row in memory; nil: there is none.
func (j *Join) oldest() *Row {
	switch {
	case len(j.takenLate) > 0 && (len(j.taken) == 0 || before(j.takenLate[0], j.taken[0]) < 0):
		return j.takenLate[0]
	case len(j.taken) > 0:
		return j.taken[0]
	}
	return nil
}

// unlist takes the result of oldest from its lists.
func (j *Join) unlist(r *Row) {
	if len(j.taken) > 0 && j.taken[0] == r {
		j.taken = shorter(j.taken)
	} else {
		heap.Pop(&j.takenLate)
	}
	r.group.sides[r.side] = shorter(r.group.sides[r.side]) // it is the oldest one there, too
}

// declareLateness adds the option lateness to the outline of a bolt.
func (b *bolt) declareLateness(v catalog.Values, outline *gstorm.Outline) error {
	switch {
	case v.Duration("lateness") == 0:
		outline.Rows.DropsLate = b.rules.Tables == nil
		return nil
	case b.rules.Tables != nil:
		return errors.New("option lateness is only for joins with the option within")
	}
	outline.Config[gstorm.TimeLateness] = v.Duration("lateness").Seconds()
	outline.Rows.Window = &rowkind.Window{Most: rowkind.Always, Fixed: b.on, Appends: !b.rules.Left}
	return nil
}
