package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// lateral plans the right side of a join, which is a subquery that names the left side in its WHERE. It returns the subquery without these
// conditions, and them. Its LIMIT holds for each value that they compare.
func (p *planner) lateral(join *source) (_ *source, on []*term) {
	f := join.Join.Right
	q, sel := f.Query, f.Query.Select
	if sel == nil || q.With != nil || aggregated(sel) || sel.Distinct || sel.Qualify != nil || hasOver(sel) || join.Join.Kind != "INNER" && join.Join.Kind != "LEFT" {
		syntax.Fail(f.At, "LATERAL is only supported for a query with WHERE, ORDER BY and LIMIT after a comma, JOIN or LEFT JOIN: join a GROUP BY instead")
	}
	r := p.from(sel.From, nil, q.At)
	s, inner := &scope{bindings: r.scope, outer: &scope{bindings: join.left.scope}}, r.layout
	own := func(t *term) bool { return t.within(inner) }
	items := p.items(sel, s)
	terms := p.orderTerms(q, items, s)
	for _, item := range items {
		terms = append(terms, item.term)
	}
	if _, others := divide(terms, own); others != nil {
		syntax.Fail(others[0].at, "LATERAL is only supported if the tables before it are named in its WHERE alone: compute this in the outer query")
	}
	filters, on := divide(p.condition(sel.Where, s, "WHERE"), own)
	if r = p.filter(r, filters); q.Limit != nil {
		var partition []*term
		for _, t := range on {
			i := slices.IndexFunc(t.args, own)
			if t.op != "=" || i < 0 || !t.args[1-i].within(join.left.columns) {
				syntax.Fail(t.at, "LATERAL with LIMIT is only supported if it compares its columns with those before it by =")
			}
			// A string can equal several values of another type, whose ranks are counted apart.
			if a, b := t.args[i].shape.Type.Kind, t.args[1-i].shape.Type.Kind; a != b && (!a.Numeric() || !b.Numeric()) {
				syntax.Fail(t.at, "LATERAL with LIMIT needs the same type on both sides of =: cast one")
			}
			partition = append(partition, t.args[i])
		}
		r = p.limit(r, q, partition, terms[:len(q.Order)])
	}
	r, columns := p.extend(r, terms[len(q.Order):]...)
	for i := range items {
		items[i].term = p.reference(items[i].term.at, columns[i])
	}
	r.scope = items
	r = rename(r, f.Alias, f.Columns)
	return &source{From: f, scope: r.scope, columns: r.layout, table: r}, on
}
