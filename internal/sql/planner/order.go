package planner

import (
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// orderTerms binds ORDER BY, where the names of the result come first.
func (p *planner) orderTerms(q *syntax.Query, items []binding, s *scope) (terms []*term) {
	for _, o := range q.Order {
		t := byPosition(o.Expr, items)
		if t == nil && len(o.Expr.Names) == 1 {
			t = (&scope{bindings: items}).find("", o.Expr.Names[0])
		}
		if t == nil {
			within := *s
			within.outer = &scope{bindings: items, outer: s.outer}
			t = p.bind(o.Expr, &within)
		}
		terms = append(terms, t)
	}
	return terms
}

// order applies ORDER BY and LIMIT.
func (p *planner) order(r *relation, q *syntax.Query, terms []*term) *relation {
	if q.Limit != nil {
		return p.limit(r, q, nil, terms)
	}
	if len(terms) == 0 {
		return r
	}
	r, columns := p.extend(r, terms...)
	if _, timed := p.clock(r, columns[0]); !timed || q.Order[0].Descending {
		syntax.Fail(terms[0].at, "ORDER BY without LIMIT is only supported by a time with a watermark, ascending, because a stream has no last row")
	}
	return p.sorted(r, columns, q.Order, nil, false)
}

// limit applies LIMIT, OFFSET and WITH TIES to each partition. terms are those of ORDER BY.
func (p *planner) limit(r *relation, q *syntax.Query, partition, terms []*term) *relation {
	if q.Offset != nil || q.Ties {
		syntax.Fail(q.At, "OFFSET and WITH TIES are not supported")
	}
	r, _ = p.top(r, q.At, partition, terms, q.Order, operator.RowNumber, p.constant(q.Limit, 'i', "LIMIT").(int64))
	return r
}
