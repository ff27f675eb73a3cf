package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// In general the outer rows pass through a correlated subquery: each distinct one is left joined with its FROM, and is the partition of its
// groups, ranks and limits. So the enclosing query is computed once, and nulls need no care.

// forEachRow evaluates a block for each row of r. finish gets the result, and leaves the rows that take the place of the outer one.
func (p *planner) forEachRow(r *relation, b *block, finish func(f *partitioned, items []*term)) *relation {
	f := &partitioned{relation: r, at: b.q.At}
	keyed := len(r.key) > 0 && containsAll(r.layout, r.key)
	if keyed {
		r.indexes(r.key)
	}
	defer carry(r.layout, b)()
	var copies *term
	if !keyed {
		copies = p.countCopies(f, r.layout)
	}
	f.relation = timeless(f.relation)
	f.partition = p.references(f.layout)
	f.present = p.literal(f.at, true)
	p.filterOwn(b)
	if b.rows != nil {
		b.from = &source{From: &syntax.From{At: f.at}, table: b.rows, columns: b.rows.layout}
	}
	p.keep(f, p.attach(f, b.from, b.where)...)
	finish(f, p.selectEach(f, b))
	next := *f.relation
	next.key = r.key
	if copies != nil {
		return p.repeat(&next, copies)
	}
	return &next
}

// carry has those columns computed that a block reads, and marks all as carried until release is called.
func carry(columns []*column, b *block) (release func()) {
	b.mapTerms(func(t *term) *term {
		for _, read := range collect([]*term{t}, func(t *term) bool { return slices.Contains(columns, t.column) }) {
			read.need()
		}
		return t
	})
	add := func(n int) {
		for _, c := range columns {
			c.carried += n
		}
	}
	add(1)
	return func() { add(-1) }
}

// timeless returns a relation without time attributes, because its rows are going to wait for ever.
func timeless(r *relation) *relation {
	next := *r
	next.times, next.version = nil, nil
	return &next
}

// countCopies merges the rows that are equal in some columns, and returns their number.
func (p *planner) countCopies(f *partitioned, columns []*column) *term {
	count := []*term{p.countRows(f.at)}
	f.relation = p.group(timeless(f.relation), f.at, p.references(columns), count)
	return count[0]
}

// repeat returns each row a number of times.
func (p *planner) repeat(r *relation, times *term) *relation {
	count := p.evaluate(times, r)
	r = r.then(&operator.Expand{More: func(row value.Row) []value.Row { return make([]value.Row, count(row).(int64)) }}, "Repeat %s times", times.text)
	noteClause(r.node, "the repetition of rows", times)
	return r
}

// attach joins the rows of a FROM clause. It returns the conditions that it has not applied.
func (p *planner) attach(f *partitioned, s *source, where []*term) (rest []*term) {
	known := slices.Concat(f.layout, s.columns)
	on, rest := divide(where, func(t *term) bool { return t.within(known) && !t.has(external) })
	switch {
	case s.unnest != nil:
		p.attachElements(f, s)
		p.keep(f, on...)
	case s.branches != nil:
		r, present := p.joinDependent(f.relation, s, append([]*term{f.present}, on...), true)
		f.relation = r
		p.setPresent(f, present)
	case s.closed():
		own, on := divide(on, func(t *term) bool { return t.within(s.columns) })
		if !f.present.shape.Constant {
			on = append([]*term{f.present}, on...)
		}
		r, present := p.leftJoin(f.relation, p.assemble(s, own), f.at, on)
		f.relation = r
		p.setPresent(f, present)
	case s.isInner():
		return p.attach(f, s.right, p.attach(f, s.left, slices.Concat(s.on, where)))
	case s.Join.Kind != "LEFT" || s.isTemporal() || s.right.Join != nil && !s.right.closed():
		syntax.Fail(s.At, "a join that reads columns of the enclosing query is only supported as JOIN or LEFT JOIN of a table: name them in WHERE")
	default:
		rest = p.attach(f, s.left, where)
		join := *s
		join.left = &source{From: s.left.From, table: f.relation, columns: f.layout}
		f.relation = p.assemble(&join, nil)
	}
	return rest
}

// attachElements joins the rows of UNNEST. Their ordinality tells whether there are any.
func (p *planner) attachElements(f *partitioned, s *source) {
	elements := *s
	elements.unnest = p.guarded(f.present, s.unnest)[0]
	if !s.Ordinality {
		elements.columns = append(slices.Clip(s.columns), p.newColumn(s.At, "ordinality", value.Integer.Type(), nil))
	}
	f.relation = p.unnest(f.relation, &source{From: &syntax.From{At: s.At, Join: &syntax.Join{Kind: "LEFT"}}, right: &elements}, nil)
	p.keep(f, p.apply(s.At, ">", p.reference(s.At, elements.columns[len(elements.columns)-1]), p.literal(s.At, int64(0))))
}

// leftJoin also returns a term that says whether a row has a partner.
func (p *planner) leftJoin(left, right *relation, at int, on []*term) (*relation, *term) {
	right, mark := p.materialized(right, p.literal(at, true))
	return p.join(left, right, at, on, [2]bool{true, false}, false), p.apply(at, "IS TRUE", mark)
}

// closed reports whether a FROM clause reads only its own columns.
func (s *source) closed() bool {
	closed := true
	s.mapTerms(func(t *term) *term {
		closed = closed && t.within(s.columns)
		return t
	})
	return closed
}

// mapTerms replaces each term of a FROM clause that is not yet planned.
func (s *source) mapTerms(f func(*term) *term) {
	s.on, s.branches = mapped(s.on, f), mapped(s.branches, f)
	if s.unnest != nil {
		s.unnest = f(s.unnest)
	}
	if s.left != nil {
		s.left.mapTerms(f)
		s.right.mapTerms(f)
	}
}

// takeConditions removes some conditions from ON and returns them, where they mean the same in WHERE.
func (s *source) takeConditions(wanted func(*term) bool) (taken []*term) {
	if !s.isInner() {
		return nil
	}
	taken, s.on = divide(s.on, wanted)
	return slices.Concat(s.left.takeConditions(wanted), s.right.takeConditions(wanted), taken)
}

func (s *source) isInner() bool { return s.left != nil && s.Join.Kind == "INNER" && !s.isTemporal() }

func (s *source) isTemporal() bool { return s.Join.AsOf || s.right.AsOf != nil }
