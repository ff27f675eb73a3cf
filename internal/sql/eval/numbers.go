package eval

import (
	"math"

	"github.com/cockroachdb/apd/v3"

	"github.com/gstorm/gstorm/internal/sql/value"
)

func arithmetic() map[string]compiler {
	return map[string]compiler{"+": operator('+'), "-": operator('-'), "*": operator('*'), "/": operator('/'), "%,MOD": operator('%')}
}

func operator(sign byte) compiler {
	return func(args []Expr) Expr {
		if sign == '-' && len(args) == 1 {
			return operator('*')([]Expr{args[0], Constant(int64(-1))})
		}
		if e, ok := timeArithmetic(sign, Arguments(args, "xx")); ok {
			return e
		}
		args = Arguments(args, "nn")
		to, _ := value.Common(args[0].Type, args[1].Type)
		left, right := args[0].Eval, args[1].Eval
		return Expr{Type: to, Eval: func(row value.Row) any {
			x, y := left(row), right(row)
			if x == nil || y == nil {
				return nil
			}
			if x, is := x.(int64); is && sign == '/' && to.Kind == value.Any {
				// JSON has 7 and 7.5 in one column, and their quotients must not differ in kind.
				return value.Compute(sign, value.ToDecimal(x), y)
			}
			return value.Compute(sign, x, y)
		}}
	}
}

func mathematics() map[string]compiler {
	return map[string]compiler{
		"ABS": sameKind("n", func(a []any) any {
			if value.Compare(a[0], int64(0)) < 0 {
				return value.Compute('*', a[0], int64(-1))
			}
			return a[0]
		}),
		"SIGN":           function("n", value.Integer, func(a []any) any { return int64(value.Compare(a[0], int64(0))) }),
		"ROUND":          rounding("n|i", apd.RoundHalfUp),
		"TRUNC,TRUNCATE": rounding("n|i", apd.RoundDown),
		"FLOOR":          rounding("n", apd.RoundFloor),
		"CEIL,CEILING":   rounding("n", apd.RoundCeiling),
		"POWER,POW":      function("ff", value.Double, func(a []any) any { return value.Finite(math.Pow(a[0].(float64), a[1].(float64))) }),
		"ATAN2":          function("ff", value.Double, func(a []any) any { return value.Finite(math.Atan2(a[0].(float64), a[1].(float64))) }),
		"PI":             function("", value.Double, func([]any) any { return math.Pi }),
		"SQRT":           analytic(math.Sqrt),
		"EXP":            analytic(math.Exp),
		"LN":             analytic(math.Log),
		"LOG10":          analytic(math.Log10),
		"LOG2":           analytic(math.Log2),
		"SIN":            analytic(math.Sin),
		"COS":            analytic(math.Cos),
		"TAN":            analytic(math.Tan),
		"ASIN":           analytic(math.Asin),
		"ACOS":           analytic(math.Acos),
		"ATAN":           analytic(math.Atan),
		"RADIANS":        analytic(func(x float64) float64 { return x * (math.Pi / 180) }),
		"DEGREES":        analytic(func(x float64) float64 { return x * (180 / math.Pi) }),
	}
}

func analytic(f func(float64) float64) compiler {
	return function("f", value.Double, func(a []any) any { return value.Finite(f(a[0].(float64))) })
}

// sameKind compiles a function whose result has the kind of its first argument.
func sameKind(signature string, compute func(a []any) any) compiler {
	return func(args []Expr) Expr {
		args = Arguments(args, signature)
		return strict(args[0].Type.Loose(), args, compute)
	}
}

func rounding(signature string, direction apd.Rounder) compiler {
	return sameKind(signature, func(a []any) any {
		kind, scale := value.KindOf(a[0]).Type(), or(a, 1, int64(0))
		exact := value.ToDecimal(a[0])
		if -int64(exact.Exponent) <= scale {
			return a[0]
		}
		return value.Cast(value.Round(exact, scale, direction), &kind)
	})
}
