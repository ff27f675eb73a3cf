package planner

import (
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// longChain is the number of set operations in a row from which UNIONs make a balanced tree. Shorter chains have stored state of one for each.
const longChain = 200

// chainOf returns the first query of a set operation or of VALUES, and the operations that apply the others to it in turn.
func chainOf(q *syntax.Query) (first *syntax.Query, steps []*syntax.Query) {
	if q.Values != nil {
		for _, row := range q.Values {
			sel := &syntax.Select{}
			for i, cell := range row {
				sel.Items = append(sel.Items, syntax.Item{Expr: cell, Name: fmt.Sprint("column", i+1)})
			}
			steps = append(steps, &syntax.Query{At: q.At, Op: "UNION", All: true, Union: []*syntax.Query{nil, {At: q.At, Select: sel}}})
		}
		return steps[0].Union[1], steps[1:]
	}
	if len(q.Union) == 1 {
		return q.Union[0], nil
	}
	for ; steps == nil || len(q.Union) == 2 && q.With == nil && q.Order == nil && q.Limit == nil; q = q.Union[0] {
		steps = append(steps, q)
	}
	slices.Reverse(steps)
	return q, steps
}

// setOperation binds UNION, EXCEPT and INTERSECT, and VALUES that are not constant.
func (p *planner) setOperation(q *syntax.Query, outer *scope) *block {
	outerIDs := p.serial
	first, steps := chainOf(q)
	run := []*block{p.bindQuery(first, outer, asTable, nil)} // the operands of a UNION that is not yet planned
	together := len(steps) >= longChain || !run[0].complete
	for i, step := range steps {
		right := p.bindQuery(step.Union[1], outer, asTable, nil)
		if len(run[0].items) != len(right.items) {
			syntax.Fail(step.Union[1].At, "the queries of %s have %d and %d columns", step.Op, len(run[0].items), len(right.items))
		}
		run, together = append(run, right), together || !right.complete
		switch {
		case i == len(steps)-1:
			last := *q
			last.Op, last.All = step.Op, step.All
			return p.combine(&last, run, outerIDs)
		case !together || !mergesWithLater(step, steps[i+1:]):
			run = []*block{p.combine(step, run, outerIDs)}
		}
	}
	return p.combine(&syntax.Query{At: q.At, Op: "UNION", All: true, Order: q.Order, Limit: q.Limit, Offset: q.Offset, Ties: q.Ties}, run, outerIDs)
}

// mergesWithLater reports whether a UNION can be left to a later one.
func mergesWithLater(step *syntax.Query, later []*syntax.Query) bool {
	for _, next := range later {
		if step.Op != "UNION" || next.Op != "UNION" {
			break
		}
		if step.All || !next.All {
			return true
		}
	}
	return false
}

// combine applies the operation, ORDER BY and LIMIT of q to some blocks. Only a UNION has other numbers of them than two.
func (p *planner) combine(q *syntax.Query, run []*block, outerIDs int) *block {
	if slices.ContainsFunc(run, func(b *block) bool { return !b.complete }) {
		return p.correlatedUnion(q, run, outerIDs)
	}
	if q.Op != "UNION" {
		return p.ordered(q, p.counted(q, run[0].rows, run[1].rows))
	}
	r := p.unionAll(run)
	if q.All {
		return p.ordered(q, r)
	}
	distinct := p.group(r, q.At, p.references(r.layout), nil)
	distinct.scope = r.scope
	return p.ordered(q, distinct)
}

func (p *planner) unionAll(run []*block) *relation {
	if len(run) == 1 {
		return run[0].rows
	}
	return p.union("UNION", p.unionAll(run[:len(run)/2]), p.unionAll(run[len(run)/2:]))
}

// correlatedUnion returns a SELECT * of a source whose branches are some blocks.
func (p *planner) correlatedUnion(q *syntax.Query, run []*block, outerIDs int) *block {
	if q.Op != "UNION" {
		syntax.Fail(q.At, "%s is not supported in a correlated subquery: write EXISTS or NOT EXISTS", q.Op)
	}
	var branches []*term
	for _, b := range run {
		branches = append(branches, p.subqueryTerm(q.At, "SELECT", &subquery{unused: b}))
	}
	whole := *q
	whole.Select = &syntax.Select{Distinct: !q.All, From: &syntax.From{At: q.At}}
	b := &block{q: &whole, outerIDs: outerIDs, from: p.derived(whole.Select.From, branches...), plain: q.All && q.Limit == nil}
	b.items = slices.Clone(b.from.scope)
	b.order = p.orderTerms(q, b.items, &scope{})
	return b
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
	r := &relation{updating: left.updating || right.updating, delay: max(left.delay, right.delay)}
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
