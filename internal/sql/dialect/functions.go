package dialect

import (
	"math"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// call compiles an operator or function other than a comparison.
func (p *Program) call(name string, args []eval.Expr) eval.Expr {
	switch name {
	case "+", "-", "*", "/", "%":
		return p.arithmetic(name[0], eval.Arguments(args, "xx"))
	case "SUM":
		return eval.Expr{Eval: func(row value.Row) any {
			if sum := args[0].Eval(row); sum != nil {
				return sum
			}
			p.warn("the sum of no values is 0 in this dialect, and null in standard SQL: count(x) tells whether there are any")
			return int64(0)
		}}
	case "CASE", "COALESCE":
		for i := range args {
			args[i].Type = value.Type{} // each result keeps its type
		}
	case "GREATEST", "LEAST":
		return extreme(args, map[string]int{"GREATEST": 1, "LEAST": -1}[name])
	case "CONCAT", "STRING":
		return strict(value.Text, args, func(a []any) any {
			var text strings.Builder
			for _, v := range a {
				text.WriteString(spelled(v))
			}
			return text.String()
		})
	case "LENGTH":
		return length(args)
	case "TRIM":
		if len(args) == 1 {
			return strict(value.Text, eval.Arguments(args, "s"), func(a []any) any { return strings.TrimSpace(a[0].(string)) })
		}
	case "INT":
		return eval.Cast(standard("TRUNC", args...), value.Integer.Type(), false)
	case "FLOAT":
		return strict(value.Any, eval.Arguments(args, "f"), func(a []any) any { return value.FromFloat(a[0].(float64)) })
	case "ROUND", "FLOOR", "CEIL": // components in Go get a float64
		return strict(value.Any, []eval.Expr{standard(name, args...)}, func(a []any) any {
			if n, is := a[0].(int64); is {
				return value.ToDecimal(n)
			}
			return a[0]
		})
	}
	return standard(name, args...)
}

func standard(name string, args ...eval.Expr) eval.Expr {
	e, ok := eval.Call(name, args)
	if !ok {
		value.Fail("there is no function %s", name)
	}
	return e
}

// strict compiles a function that is null if an argument is.
func strict(result value.Kind, args []eval.Expr, compute func(a []any) any) eval.Expr {
	values := make([]any, len(args))
	return eval.Expr{Type: result.Type(), Eval: func(row value.Row) any {
		for i := range args {
			if values[i] = args[i].Eval(row); values[i] == nil {
				return nil
			}
		}
		return compute(values)
	}}
}

// spelled returns a value as a string. Numbers have no zeros at the end of their fraction.
func spelled(v any) string {
	switch v := exported(v).(type) {
	case float64:
		return strconv.FormatFloat(v, 'f', -1, 64)
	default:
		return value.String(value.Import(v))
	}
}

func length(args []eval.Expr) eval.Expr {
	ofText := standard("LENGTH", eval.Column(0, value.Type{}))
	return strict(value.Integer, eval.Arguments(args, "x"), func(a []any) any {
		switch v := a[0].(type) {
		case []any:
			return int64(len(v))
		case map[string]any:
			return int64(len(v))
		}
		return ofText.Eval(a)
	})
}

func extreme(args []eval.Expr, better int) eval.Expr {
	var untyped operand
	return strict(value.Any, args, func(a []any) any {
		best := a[0]
		for _, v := range a[1:] {
			if order(&untyped, &untyped, v, best)*better > 0 {
				best = v
			}
		}
		return best
	})
}

func (p *Program) arithmetic(sign byte, args []eval.Expr) eval.Expr {
	if sign != '+' {
		args = eval.Arguments(args, "nn")
	}
	joins := args[0].Type.Kind == value.Text || args[1].Type.Kind == value.Text
	return strict(value.Any, args, func(a []any) any {
		s, isText := a[0].(string)
		if t, both := a[1].(string); isText && both && (joins || !isAmount(s) || !isAmount(t)) {
			return s + t
		}
		x, y := value.Number(a[0]), value.Number(a[1])
		if (sign == '/' || sign == '%') && value.Compare(y, int64(0)) == 0 {
			return p.byZero(sign, x)
		}
		return compute(sign, x, y)
	})
}

// isAmount reports whether a string is a number as libraries send decimals, and no code such as 030.
func isAmount(text string) bool {
	_, ok := value.Numeral(text)
	return ok && (len(text) < 2 || text[0] != '0' || text[1] < '0' || text[1] > '9')
}

func (p *Program) byZero(sign byte, x any) any {
	switch side := value.Compare(x, int64(0)); {
	case p.use == Formula, p.use == Condition && sign == '/' && side == 0:
	case p.use == Condition && sign == '/':
		return math.Inf(side)
	default:
		value.Fail("it divides by zero")
	}
	return nil
}

// compute is value.Compute for a dialect without CAST: where that would fail, it takes the next wider type.
func compute(sign byte, x, y any) any {
	m, isInt := x.(int64)
	n, both := y.(int64)
	switch {
	case isInt && both && max(m, n) < 1<<31 && min(m, n) > -1<<31:
		if sign == '/' {
			return float64(m) / float64(n)
		}
	case value.KindOf(x) == value.Double || value.KindOf(y) == value.Double:
		if f := value.ToFloat(x); math.IsInf(f, 0) && sign != '%' { // as in errors / total * 100 > 5
			if sign == '*' || sign == '/' {
				f *= value.ToFloat(y)
			}
			return f
		}
	case sign == '/':
		return value.Finite(value.Ratio(x, y))
	case isInt && both:
		wide := value.Compute(sign, value.ToDecimal(m), n).(*value.Decimal)
		if narrow, err := wide.Int64(); err == nil {
			return narrow
		}
		return wide
	case places(x)+places(y) >= value.MostDigits:
		x = value.ToFloat(x)
	}
	return value.Compute(sign, x, y)
}

// places returns at least how many digits an exact number has before or after its point.
func places(number any) int64 {
	if d, is := number.(*value.Decimal); is {
		return max(d.NumDigits()+int64(d.Exponent), -int64(d.Exponent))
	}
	return 19
}
