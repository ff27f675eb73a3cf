package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// withinGroup returns an ordered-set aggregate as a plain call: of its value, its own arguments, and TRUE if the order is descending.
func withinGroup(e *syntax.Expr) *syntax.Expr {
	own, example := 1, "0.95"
	switch e.Op {
	case "MODE":
		own, example = 0, ""
	case "PERCENTILE_CONT", "PERCENTILE_DISC":
	default:
		return e
	}
	if e.Order == nil && len(e.Args) == own+1 {
		return e
	}
	if len(e.Order) != 1 || len(e.Args) != own {
		syntax.Fail(e.At, "write %s(%s) WITHIN GROUP (ORDER BY x), with one column", e.Op, example)
	}
	plain := *e
	plain.Args, plain.Order = slices.Concat([]*syntax.Expr{e.Order[0].Expr}, e.Args), nil
	if e.Order[0].Descending {
		plain.Args = append(plain.Args, syntax.NewLiteral(e.At, true))
	}
	return &plain
}

// checkWithinGroup refuses a WITHIN GROUP that names the values or their direction, for an aggregate that takes neither from it.
func (p *planner) checkWithinGroup(e *syntax.Expr, args []*term) {
	if !e.WithinGroup || e.Order == nil {
		return
	}
	_, isList := aggregate.Untyped(e.Op).(aggregate.List)
	namesValues := len(args) == 0 || args[0].shape.Constant && !isList
	if e.Op == "APPROX_PERCENTILE" && (namesValues || e.Order[0].Descending) {
		p.refuseIgnored(e.At, "APPROX_PERCENTILE takes no WITHIN GROUP: write APPROX_PERCENTILE(x, 0.95)")
	}
	if namesValues {
		p.refuseIgnored(e.At, "%s does not take its values from WITHIN GROUP: write %[1]s(x)", e.Op)
	}
}

// aggregatedValue returns what an aggregate's function gets of each row, given its checked arguments.
func (p *planner) aggregatedValue(name string, args []*term, letter byte) *term {
	first := p.converted(args[0], letter, name)
	if !aggregate.OfPairs(name) {
		return first
	}
	pair := p.newTerm(first.at, "pair", []*term{first, p.converted(args[1], 'n', name)}, pairOf)
	pair.text = first.text
	return pair
}

// pairOf is a list of two values, or null if one of them is.
func pairOf(args []eval.Expr) eval.Expr {
	return eval.Expr{Type: value.Array.Type(), Eval: func(row value.Row) any {
		y, x := args[0].Eval(row), args[1].Eval(row)
		if y == nil || x == nil {
			return nil
		}
		return []any{y, x}
	}}
}
