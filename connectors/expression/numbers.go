package expression

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/builtin"
	"github.com/expr-lang/expr/vm/runtime"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// The library computes with int and float64: it wraps integers, rounds decimals, and takes every string for text. These functions replace its
// operators (see exactOperators), and leave to it all operands that it gets right. An exact number that is neither an int nor a float is a
// json.Number. They panic, which the library's machine reports with the position of the operator.

// exactOf returns a number, or a string that has one, as package value computes with it.
func exactOf(v any) (_ any, ok bool) {
	switch v := v.(type) {
	case int:
		return int64(v), true
	case int64:
		return v, true
	case float64:
		return value.FromFloat(v), true
	case json.Number:
		return value.Cast(string(v), &value.Type{Kind: value.Exact}), true
	case string:
		return value.Numeral(v)
	}
	return nil, false
}

// bothExact is exactOf for two operands, if the library would get one of them wrong.
func bothExact(a, b any) (x, y any, ok bool) {
	if isNative(a) && isNative(b) {
		return nil, nil, false
	}
	x, ok = exactOf(a)
	if ok {
		y, ok = exactOf(b)
	}
	return x, y, ok
}

func isNative(v any) bool {
	switch v.(type) {
	case json.Number, string:
		return false
	}
	return true
}

func numberOf(n any) any {
	if d, is := n.(*value.Decimal); is {
		return json.Number(value.String(d))
	}
	return n
}

var calculations = map[string]func(a, b any) any{
	"+": runtime.Add, "-": runtime.Subtract, "*": runtime.Multiply,
	"/": func(a, b any) any { return runtime.Divide(a, b) },
	"%": func(a, b any) any { return runtime.Modulo(a, b) },
}

// calculate applies one of calculations. Two strings are only added if one of them has a point, since others are as often parts of an id.
func calculate(operator string, a, b any) any {
	x, y, exact := bothExact(a, b)
	if m, isWhole := wholeOf(a); isWhole {
		if n, both := wholeOf(b); both && overflows(operator, m, n) {
			x, y, exact = int64(m), int64(n), true
		}
	}
	s, isText := a.(string)
	t, both := b.(string)
	if !exact || operator == "+" && isText && both && !strings.Contains(s, ".") && !strings.Contains(t, ".") {
		return calculations[operator](a, b)
	}
	if value.KindOf(x) == value.Integer {
		x = value.ToDecimal(x) // so that nothing overflows, and / does not truncate
	}
	return numberOf(value.Compute(operator[0], x, y))
}

// asExact returns a number as a json.Number, and any other value as it is.
func asExact(v any) any {
	if n, ok := exactOf(v); ok && isNative(v) {
		return json.Number(value.String(n))
	}
	return v
}

// power is exact for a decimal and a whole exponent, up to the digits that a decimal can have.
func power(base, exponent any) any {
	const mostExponent = 10_000
	x, isNumber := exactOf(base)
	n, isWhole := wholeOf(Plain(exponent))
	if !isNumber || isNative(base) || !isWhole || n < 0 || n > mostExponent {
		return runtime.Exponent(Plain(base), Plain(exponent))
	}
	var result any = int64(1)
	for range n {
		product := value.Times(result, x)
		if product.Exponent < -value.MostDigits {
			product = value.Round(product, value.MostDigits, "half_up")
		}
		result = value.Cast(product, &value.Type{Kind: value.Exact})
	}
	return numberOf(result)
}

func wholeOf(v any) (_ int, ok bool) {
	if n, is := v.(int64); is {
		return int(n), true
	}
	n, is := v.(int)
	return n, is
}

// overflows reports whether the result of an operator for two integers is no int.
func overflows(operator string, a, b int) bool {
	const small = 1 << 31
	if max(a, b) < small && min(a, b) > -small || operator == "/" || operator == "%" {
		return false
	}
	return value.Catch(func() { value.Compute(operator[0], int64(a), int64(b)) }) != nil
}

var comparisons = map[string]func(a, b any) bool{
	"==": runtime.Equal, "!=": func(a, b any) bool { return !runtime.Equal(a, b) },
	"<": runtime.Less, "<=": runtime.LessOrEqual, ">": runtime.More, ">=": runtime.MoreOrEqual,
}

// compare applies one of comparisons. Two strings are equal if their texts or their times are: 1.10 and 1.1 may be ids.
func compare(operator string, a, b any) bool {
	s, isText := a.(string)
	t, both := b.(string)
	if isText && both && (isOrdering(operator) || value.LooksLikeTime(s)) {
		return wanted[operator]&related(value.CompareTexts(s, t), 0) != 0
	}
	if x, y, ok := bothExact(a, b); ok && (!isText || !both) {
		return wanted[operator]&related(value.Compare(x, y), 0) != 0
	}
	return comparisons[operator](a, b)
}

func isOrdering(operator string) bool { return operator != "==" && operator != "!=" }

// isIn is the operator in.
func isIn(a, b any) bool {
	if list, is := b.([]any); is {
		return slices.ContainsFunc(list, func(element any) bool { return compare("==", a, element) })
	}
	return runtime.In(a, b)
}

// orderKey returns what sortBy compares in place of a value. Numbers and times come in their order, also those in strings.
func orderKey(v any) any {
	if v == nil {
		return "" // below all others, so that it is last in a top
	}
	if text, is := v.(string); is {
		return string(value.AppendKey(nil, value.Meaning(text)))
	}
	if n, ok := exactOf(v); ok {
		return string(value.AppendKey(nil, n))
	}
	return v
}

// exactFunctions are the library's functions that have an exact result for decimals.
var exactFunctions = map[string]func(numbers []any) any{
	"abs":   func(n []any) any { return new(value.Decimal).Abs(value.ToDecimal(n[0])) },
	"round": func(n []any) any { return value.Round(value.ToDecimal(n[0]), 0, "half_up") },
	"floor": func(n []any) any { return value.Round(value.ToDecimal(n[0]), 0, "floor") },
	"ceil":  func(n []any) any { return value.Round(value.ToDecimal(n[0]), 0, "ceiling") },
	"int":   func(n []any) any { return wholeIfSmall(value.Round(value.ToDecimal(n[0]), 0, "down")) },
	"sum":   sumOf,
	"mean":  func(n []any) any { return value.Compute('/', sumOf(n), int64(len(n))) },
	"min":   func(n []any) any { return slices.MinFunc(n, value.Compare) },
	"max":   func(n []any) any { return slices.MaxFunc(n, value.Compare) },
	"median": func(n []any) any {
		slices.SortFunc(n, value.Compare)
		if len(n)%2 == 1 {
			return n[len(n)/2]
		}
		return value.Compute('/', sumOf(n[len(n)/2-1:len(n)/2+1]), int64(2))
	},
}

// roundTo rounds a number to some decimals, half away from zero. A float is rounded by its shortest digits, and stays a float.
func roundTo(number, decimals any) any {
	n, isNumber := exactOf(number)
	scale, isWhole := wholeOf(Plain(decimals))
	if !isNumber || !isWhole {
		value.Fail("round needs a number and a whole number of decimals, not %v and %v", number, decimals)
	}
	rounded := numberOf(value.Round(value.ToDecimal(n), int64(scale), "half_up"))
	if isNative(number) {
		return Plain(rounded)
	}
	return rounded
}

func sumOf(numbers []any) any {
	var sum any = new(value.Decimal)
	for _, n := range numbers {
		sum = value.Compute('+', sum, n)
	}
	return sum
}

func wholeIfSmall(d *value.Decimal) any {
	if n, err := d.Int64(); err == nil {
		return int(n)
	}
	return d
}

// callExact calls one of exactFunctions, or the library's own function if that gets the arguments right.
func callExact(name string, arguments []any) (any, error) {
	operands := arguments
	if list, isList := arguments[0].([]any); isList && len(arguments) == 1 && slices.Contains([]string{"sum", "mean", "median", "min", "max"}, name) {
		operands = list
	}
	var numbers []any
	for _, operand := range operands {
		if n, ok := exactOf(operand); ok {
			numbers = append(numbers, n)
		}
	}
	if len(numbers) == len(operands) && slices.ContainsFunc(operands, func(v any) bool { return !isNative(v) }) {
		return numberOf(exactFunctions[name](numbers)), nil
	}
	if name == "sum" { // the library has only instructions for it
		return expr.Run(plainSum, map[string]any{"list": arguments[0]})
	}
	own := builtin.Builtins[builtin.Index[name]]
	if own.Fast != nil {
		return own.Fast(arguments[0]), nil
	}
	return own.Func(arguments...)
}

var plainSum, _ = expr.Compile("sum(list)") // it is valid
