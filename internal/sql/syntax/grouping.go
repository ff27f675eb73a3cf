package syntax

import "slices"

// mostSets limits the grouping sets of a query, because each row is aggregated once for each.
const mostSets = 256

// groupBy reads the list after GROUP BY.
func (p *parser) groupBy(s *Select) {
	for more := true; more; more = p.take(",") {
		at := p.peek().At
		sets := p.groupingSets()
		if sets == nil {
			s.Group = append(s.Group, p.expr())
			continue
		}
		if s.Sets == nil {
			s.Sets = [][]*Expr{nil}
		}
		s.Sets = product(at, s.Sets, sets)
	}
}

// groupingSets reads ROLLUP, CUBE, GROUPING SETS or (), and returns its sets; nil: none of them comes next.
func (p *parser) groupingSets() (sets [][]*Expr) {
	defer p.restore(p.depth)
	p.nest()
	switch at := p.peek().At; {
	case p.take("(", ")"):
		return [][]*Expr{nil}
	case p.sees("ROLLUP", "(") && p.take("ROLLUP"):
		items := enclosed(p, p.expr)
		for n := range len(items) + 1 {
			sets = append(sets, items[:len(items)-n])
		}
	case p.sees("CUBE", "(") && p.take("CUBE"):
		sets = [][]*Expr{nil}
		for _, item := range enclosed(p, p.expr) {
			sets = product(at, sets, [][]*Expr{{item}, nil})
		}
	case p.take("GROUPING", "SETS"):
		p.expect("(")
		sets = slices.Concat(list(p, func() [][]*Expr {
			if inner := p.groupingSets(); inner != nil {
				return inner
			}
			return [][]*Expr{{p.expr()}}
		})...)
		p.expect(")")
	}
	return sets
}

// product joins each set of a with each of b.
func product(at int, a, b [][]*Expr) (sets [][]*Expr) {
	if len(a)*len(b) > mostSets {
		Fail(at, "a query has at most %d grouping sets", mostSets)
	}
	for _, x := range a {
		for _, y := range b {
			sets = append(sets, slices.Concat(x, y))
		}
	}
	return sets
}
