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
		"TO_NUMBER": function("ss", value.Exact, toNumber),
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
		"POWER,POW,^":    function("ff", value.Double, func(a []any) any { return value.Finite(math.Pow(a[0].(float64), a[1].(float64))) }),
		"ATAN2":          function("ff", value.Double, func(a []any) any { return value.Finite(math.Atan2(a[0].(float64), a[1].(float64))) }),
		"PI":             function("", value.Double, func([]any) any { return math.Pi }),
		"LOG":            overloaded(1, analytic(log10), function("ff", value.Double, logarithm)),
		"DIV":            function("nn", value.Exact, func(a []any) any { return wholeQuotient(a[0], a[1]) }),
		"WIDTH_BUCKET":   function("nnni", value.Integer, widthBucket),
		"&":              function("ii", value.Integer, func(a []any) any { return a[0].(int64) & a[1].(int64) }),
		"|":              function("ii", value.Integer, func(a []any) any { return a[0].(int64) | a[1].(int64) }),
		"CBRT":           analytic(math.Cbrt),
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

// log10 is exact for powers of ten, so that FLOOR(LOG(1000)) is 3.
func log10(x float64) float64 { return exactPower(10, x, math.Log10(x)) }

func logarithm(a []any) any {
	base, x := a[0].(float64), a[1].(float64)
	return value.Finite(exactPower(base, x, math.Log(x)/value.Finite(math.Log(base))))
}

// exactPower returns the integer near an exponent if that gives x, and otherwise the exponent.
func exactPower(base, x, exponent float64) float64 {
	if whole := math.Round(exponent); math.Pow(base, whole) == x {
		return whole
	}
	return exponent
}

// wholeQuotient divides exactly, and drops the fraction.
func wholeQuotient(a, b any) *value.Decimal {
	x, y := value.ToDecimal(a), value.ToDecimal(b)
	multiple := value.Compute('-', x, value.Compute('%', x, y))
	return value.Round(value.ToDecimal(value.Compute('/', multiple, y)), 0, apd.RoundDown)
}

func widthBucket(a []any) any {
	x, low, high, count := value.ToDecimal(a[0]), value.ToDecimal(a[1]), value.ToDecimal(a[2]), a[3].(int64)
	switch direction := high.Cmp(low); {
	case count < 1 || direction == 0:
		value.Fail("the bounds of the buckets must differ, and their number must be positive")
	case x.Cmp(low)*direction < 0:
		return int64(0)
	case x.Cmp(high)*direction >= 0:
		return value.Compute('+', count, int64(1))
	}
	before, _ := wholeQuotient(value.Times(value.Compute('-', x, low), count), value.Compute('-', high, low)).Int64() // it is below count
	return before + 1
}
