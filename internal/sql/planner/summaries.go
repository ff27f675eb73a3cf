package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/summary"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// ofPairs is the signature of the functions of summary.Regressions.
const ofPairs = "nn"

// withSummaries adds the aggregates of package summary.
func withSummaries(all map[string]aggregateFunction) map[string]aggregateFunction {
	continuous := percentiles(summary.Percentiles{Continuous: true})
	all["MEDIAN"] = aggregateFunction{"n", continuous}
	all["PERCENTILE_CONT"] = aggregateFunction{"nx|b", continuous}
	all["PERCENTILE_DISC"] = aggregateFunction{"xx|b", percentiles(summary.Percentiles{})}
	all["APPROX_PERCENTILE"] = aggregateFunction{"fx", percentiles(summary.Percentiles{Approximate: true})}
	all["APPROX_COUNT_DISTINCT"] = aggregateFunction{"x", fixed(operator.Summary{Function: summary.Cardinality{}}, value.Integer)}
	all["MODE"] = aggregateFunction{"x|b", func(args []eval.Expr) (operator.Function, value.Type) {
		return operator.Summary{Function: summary.Mode{Descending: len(args) > 1}}, args[0].Type
	}}
	for name, f := range summary.Regressions {
		result := value.Double
		if name == "REGR_COUNT" {
			result = value.Integer
		}
		all[name] = aggregateFunction{ofPairs, fixed(operator.Summary{Function: f}, result)}
	}
	return all
}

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

func percentiles(kind summary.Percentiles) func([]eval.Expr) (operator.Function, value.Type) {
	return func(args []eval.Expr) (operator.Function, value.Type) {
		f, result := kind, args[0].Type
		f.Fractions, f.Descending = []float64{0.5}, len(args) > 2
		f.Untyped = result.Kind == value.Any
		if len(args) > 1 {
			f.Fractions, f.AsArray = fractions(args[1])
		}
		if f.Continuous && result.Kind != value.IntervalKind && result.Kind != value.TimestampKind {
			result = value.Double.Type()
		} else if f.Continuous {
			result = result.Loose()
		}
		if f.AsArray {
			result = value.ArrayOf(result)
		}
		return operator.Summary{Function: f}, result
	}
}

// mostFractions limits the percentiles of one call, because each row moves all of them.
const mostFractions = 1001

func fractions(e eval.Expr) (all []float64, isArray bool) {
	if !e.Constant {
		value.Fail("its fraction has to be a constant, such as 0.95, or an array of constants")
	}
	list, isArray := e.Eval(nil).([]any)
	if !isArray {
		list = []any{e.Eval(nil)}
	}
	if len(list) > mostFractions {
		value.Fail("it takes at most %d fractions", mostFractions)
	}
	for _, v := range list {
		fraction, is := eval.Argument(eval.Constant(v), 'f').Eval(nil).(float64)
		if !is || fraction < 0 || fraction > 1 {
			value.Fail("its fraction is from 0 to 1, such as 0.95, and not %s", value.Show(v))
		}
		all = append(all, fraction)
	}
	return all, isArray
}

// overloaded returns the variant of an aggregate of numbers that takes intervals or times, if its value is one.
func overloaded(name string, args []*term, f aggregateFunction) aggregateFunction {
	if len(args) == 0 {
		return f
	}
	kind, interpolates := args[0].shape.Type.Kind, name == "MEDIAN" || name == "PERCENTILE_CONT"
	switch {
	case kind == value.IntervalKind && (name == "SUM" || name == "AVG"):
		return aggregateFunction{"v", fixed(operator.Summary{Function: summary.Intervals(name == "AVG")}, kind)}
	case kind == value.IntervalKind && interpolates:
		f.signature = "v" + f.signature[1:]
	case (kind == value.TimestampKind || kind == value.DateKind) && interpolates:
		f.signature = "t" + f.signature[1:]
	}
	return f
}

// aggregatedValue returns what an aggregate's function gets of each row, given its checked arguments.
func (p *planner) aggregatedValue(name string, args []*term, signature string) *term {
	first := p.converted(args[0], signature[0], name)
	if signature != ofPairs {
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
