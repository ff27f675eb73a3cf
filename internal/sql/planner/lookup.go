package planner

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// lookup plans FOR SYSTEM_TIME AS OF.
func (p *planner) lookup(left, right *relation, s *source, on []*term) *relation {
	if s.Join.Kind != "INNER" && s.Join.Kind != "LEFT" {
		syntax.Fail(s.At, "FOR SYSTEM_TIME AS OF is joined by JOIN or LEFT JOIN")
	}
	time := p.bind(s.right.AsOf, &scope{bindings: s.left.scope, outer: &scope{bindings: s.right.scope}})
	if !time.within(s.left.columns) && time.within(s.right.columns) {
		if !right.times[time.column].processing {
			syntax.Fail(time.at, "FOR SYSTEM_TIME AS OF a column of the right table is not supported: name a time of the left one, or PROCTIME()")
		}
		time = p.now(time.at, "PROCTIME")
	}
	left, times := p.extend(left, time)
	clock, timed := p.clock(left, times[0])
	if !timed {
		needsWatermark(time, left, "FOR SYSTEM_TIME AS OF")
	}
	step := &operator.Lookup{Outer: s.Join.Kind == "LEFT", Rows: p.Store.NewTable(), Waiting: p.Store.NewTable(), Replaced: p.Store.NewTable()}
	keys, rest := on, []*term(nil)
	if step.Versioned = !clock.Processing; step.Versioned {
		keys, rest = versionKeys(left, right, s, on)
		step.Times, step.Clock.Delay = [2]int{left.index(times[0]), right.index(right.version.time)}, max(left.delay, right.delay)
		if upserts := right.version.upserts; upserts != nil {
			upserts.Raw, step.Latest = true, p.Store.NewTable()
		}
	} else {
		step.Source = p.rowSource(left, right, on)
		walk(right.node, 0, func(n *operator.Node, _ int) {
			if len(n.Inputs) > 0 || n.Source < 0 {
				return
			}
			if in := &p.inputs[n.Source]; in.Table != nil && in.Table.Bounded && !in.Table.HasEventTime() {
				in.Static, step.Static = true, true
			}
		})
	}
	var r *relation
	if step.Pairing, r = p.pairing(left, right, keys); rest != nil {
		step.Condition = p.evaluate(p.conjunction(on), r)
	}
	if r.updating, r.key, r.times = false, left.key, maps.Clone(left.times); step.Versioned {
		r.times = map[*column]role{times[0]: left.times[times[0]]}
	} else {
		r.key = nil
	}
	p.Unbounded = append(p.Unbounded, syntax.Name{At: s.right.At, Text: "the table of FOR SYSTEM_TIME AS OF is kept whole"})
	r.node = p.joinNode(step, "Temporal join", left, right, on)
	return r
}

// versionKeys divides the conditions of a join with a versioned table into those on its key, which have to be complete, and the others.
func versionKeys(left, right *relation, s *source, on []*term) (keys, rest []*term) {
	if right.version == nil || !containsAll(right.layout, append([]*column{right.version.time}, right.version.key...)) {
		syntax.Fail(s.right.At, "a join as of an event time needs versions: a table with PRIMARY KEY and WATERMARK, or a view with the latest row "+
			"of each key by ROW_NUMBER(). Other conditions than on the key belong in ON; AS OF PROCTIME() joins the current rows of any query")
	}
	var covered []*column
	keys, rest = divide(on, func(t *term) bool {
		_, b, op := oriented(t, left, right)
		is := op == "=" && slices.Contains(right.version.key, b.column)
		if is {
			covered = append(covered, b.column)
		}
		return is
	})
	if !containsAll(covered, right.version.key) {
		syntax.Fail(s.At, "the join has to compare the whole key of the versioned table: %s", nameColumns(right.version.key))
	}
	return keys, rest
}
