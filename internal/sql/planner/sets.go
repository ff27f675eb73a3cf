package planner

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// setOperation plans UNION, EXCEPT and INTERSECT.
func (p *planner) setOperation(q *syntax.Query) *relation {
	left := p.query(q.Union[0], nil)
	if len(q.Union) == 1 {
		return left
	}
	right := p.query(q.Union[1], nil)
	if len(left.scope) != len(right.scope) {
		syntax.Fail(q.Union[1].At, "the queries of %s have %d and %d columns", q.Op, len(left.scope), len(right.scope))
	}
	if q.Op != "UNION" {
		return p.counted(q, left, right)
	}
	r := p.union(q.Op, left, right)
	if q.All {
		return r
	}
	distinct := p.group(r, q.At, p.references(r.layout), nil)
	distinct.scope = r.scope
	return distinct
}

// counted plans EXCEPT and INTERSECT, by how often each side has a row.
func (p *planner) counted(q *syntax.Query, left, right *relation) *relation {
	marked := func(r *relation, onLeft, onRight int64) *relation {
		return p.project(r, append(slices.Clip(r.scope), binding{name: "left", term: p.literal(q.At, onLeft)}, binding{name: "right", term: p.literal(q.At, onRight)}))
	}
	both, width := p.union(q.Op, marked(left, 1, 0), marked(right, 0, 1)), len(left.scope)
	var sums []*term
	for _, mark := range both.scope[width:] {
		sums = append(sums, p.bind(syntax.NewCall(q.At, "SUM", &syntax.Expr{Kind: syntax.Path, Names: []syntax.Name{{Text: mark.name}}}), &scope{bindings: both.scope[width:]}))
	}
	r := p.group(both, q.At, p.references(both.layout[:width]), sums)
	a, b := r.index(sums[0].column), r.index(sums[1].column)
	r = r.then(&operator.Expand{More: func(row value.Row) []value.Row {
		inLeft, inRight := row[a].(int64), row[b].(int64)
		if !q.All {
			inLeft, inRight = min(inLeft, 1), min(inRight, 1)
		}
		if q.Op == "INTERSECT" {
			return make([]value.Row, min(inLeft, inRight))
		}
		return make([]value.Row, max(inLeft-inRight, 0))
	}}, "%s", q.Op)
	noteClause(r.node, "the set operation", setting("%s %s", q.Op, map[bool]string{false: "DISTINCT", true: "ALL"}[q.All]))
	if q.All {
		r.key = nil
	}
	return p.project(r, both.scope[:width])
}

// withDates converts the strings that are dates, so that those of an undeclared file are the same rows as the dates of the other side.
func withDates(f eval.Func) eval.Func {
	return func(row value.Row) any {
		v := f(row)
		if text, _ := v.(string); len(text) == len(time.DateOnly) {
			if at, ok := value.ISOTime(text); ok {
				return value.Date(at / value.Day)
			}
		}
		return v
	}
}

// union returns the rows of two relations with the same number of names.
func (p *planner) union(op string, left, right *relation) *relation {
	steps := [2]*operator.Project{{Columns: make([]eval.Func, len(left.scope))}, {Columns: make([]eval.Func, len(left.scope))}}
	r := &relation{updating: left.updating || right.updating, delay: max(left.delay, right.delay), inferred: left.inferred || right.inferred}
	for i, b := range left.scope {
		a, z := b.term, right.scope[i].term
		var funcs []eval.Func
		var to value.Type
		p.checked(z.at, op, func() { funcs, to = eval.Unified([]eval.Expr{p.expression(a, left), p.expression(z, right)}) })
		if to.Kind == value.Any && (a.shape.Type.Kind == value.DateKind || z.shape.Type.Kind == value.DateKind) {
			funcs = []eval.Func{withDates(funcs[0]), withDates(funcs[1])}
		}
		c := p.newColumn(b.term.at, b.name, to, func() {
			steps[0].Columns[i], steps[1].Columns[i] = funcs[0], funcs[1]
			a.need()
			z.need()
		})
		c.definition = fact("UNION", b.name, a, z)
		r.layout, r.scope = append(r.layout, c), append(r.scope, binding{name: b.name, term: p.reference(b.term.at, c)})
		one, timed := left.times[a.column]
		if other, both := right.times[z.column]; timed && both && one.processing == other.processing && !one.start && !other.start {
			if one.end != a.column || other.end != z.column {
				r.setRole(c, role{processing: one.processing})
			} else {
				r.setRole(c, role{processing: one.processing, end: c})
			}
		}
	}
	r.node = &operator.Node{Operator: operator.Pass{}, About: "Union all", Inputs: []*operator.Node{
		left.then(steps[0], "Select %s", nameColumns(r.layout)).node, right.then(steps[1], "Select %s", nameColumns(r.layout)).node,
	}}
	notesOf(r.node.Inputs[0]).updating, notesOf(r.node.Inputs[1]).updating = left.updating, right.updating
	return r
}
