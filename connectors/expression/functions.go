package expression

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"sort"
	"strings"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/builtin"
	"github.com/expr-lang/expr/vm/runtime"

	"github.com/gstorm/gstorm/internal/sql/dialect"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// numericFunctions give a decimal for decimals.
var numericFunctions = []string{"abs", "round", "floor", "ceil", "sum", "mean", "median", "min", "max"}

// function returns what replaces a function of the library that would round a decimal or wrap an integer, or nil. Its arguments and its
// result have numbers as SQL does.
func (l *lowering) function(n *ast.BuiltinNode) func(a []any) any {
	own := libraryFunction(n.Name)
	library := func(a []any) any {
		for i := range a {
			a[i] = rounded(a[i])
		}
		return toSQL(own(a))
	}
	switch n.Name {
	case "float", "len", "first", "last": // the last three would take a decimal for its text
		return library
	case "fromJSON":
		return fromJSON
	case "uniq":
		return uniq
	case "abs":
		return orOfTimes(n.Name, timeKind(l.types, n.Arguments...), ofNumber(n.Name, library))
	case "min", "max":
		return l.skippingNulls(orOfTimes(n.Name, timeKind(l.types, n.Arguments...), ofNumbers(n.Name, library)))
	case "round", "floor", "ceil", "int":
		if len(n.Arguments) == 2 {
			return roundTo
		}
		return ofNumber(n.Name, library)
	case "sum":
		plus := l.operation(n, "+")
		return func(a []any) any { return sum(plus, a[0]) }
	case "mean", "median":
		return ofNumbers(n.Name, library)
	case "sort":
		declared := typeOf(n, l.types)
		return func(a []any) any { return sorted(a, declared) }
	}
	return nil
}

// decimalOf converts a number. It fails for infinity and NaN.
func decimalOf(number any) *value.Decimal {
	if f, is := number.(float64); is {
		number = value.FromFloat(value.Finite(f))
	}
	return value.ToDecimal(number)
}

// ofNumber returns a function of one number. SQL computes it, except for the integers and floats that the library gets right.
func ofNumber(name string, library func(a []any) any) func(a []any) any {
	inSQL := map[string]string{"abs": "ABS", "round": "ROUND", "floor": "FLOOR", "ceil": "CEIL", "int": "TRUNC"}[name]
	standard := dialect.Standard(inSQL, eval.Column(0, value.Exact.Type())).Eval
	return func(a []any) any {
		number := a[0]
		switch n := number.(type) {
		case int64:
			if max(n, -n) <= 1<<53 && n != math.MinInt64 {
				return library(a)
			}
		case float64:
			if name != "int" || math.Abs(n) < 1<<63 {
				return library(a)
			}
		default:
			number = dialect.Exact(number)
		}
		if number == nil {
			return library(a)
		}
		wantsInteger := name == "int" || !dialect.IsExact(a[0])
		a[0] = decimalOf(number)
		result := standard(a).(*value.Decimal)
		if !wantsInteger {
			return result
		}
		if n, err := result.Int64(); err == nil {
			return n
		}
		return result
	}
}

// roundTo rounds a number to some decimals, half away from zero. A float is rounded by its shortest digits, and stays a float.
func roundTo(a []any) any {
	number := dialect.Exact(a[0])
	scale, isWhole := rounded(a[1]).(int)
	if number == nil || !isWhole {
		value.Fail("round needs a number and a whole number of decimals, not %v and %v", a[0], a[1])
	}
	result := value.Round(decimalOf(number), int64(scale), "half_up")
	if dialect.IsExact(a[0]) {
		return result
	}
	if n, is := a[0].(int64); is && max(n, -n) > 1<<53 { // a float would lose digits
		return toSQL(plain(fromSQL(value.Round(result, 0, "down")), true))
	}
	return toSQL(rounded(result))
}

// power is exact for a decimal and an integer exponent, up to the digits that a decimal can have. Other powers are floats.
func power(a []any) any {
	const mostExponent = 10_000
	n, isWhole := rounded(a[1]).(int)
	if !dialect.IsExact(a[0]) || dialect.Exact(a[0]) == nil || !isWhole || n < 0 || n > mostExponent {
		return runtime.Exponent(rounded(a[0]), rounded(a[1]))
	}
	base, result := dialect.Exact(a[0]), any(int64(1))
	for range n {
		product := value.Times(result, base)
		if product.Exponent < -value.MostDigits {
			product = value.Round(product, value.MostDigits, "half_up")
		}
		result = value.Cast(product, &value.Type{Kind: value.Exact})
	}
	return result
}

// exactNumbers returns the numbers in some values and their lists if one is a decimal or in a string, and otherwise nil.
func exactNumbers(values []any) []any {
	if !slices.ContainsFunc(values, hasExact) {
		return nil
	}
	numbers := appendNumbers(nil, values)
	if slices.Contains(numbers, nil) {
		return nil
	}
	return numbers
}

func hasExact(v any) bool {
	list, _ := v.([]any)
	return isDecimal(v) || dialect.IsExact(v) || slices.ContainsFunc(list, hasExact)
}

func isDecimal(v any) bool {
	_, is := v.(json.Number)
	return is
}

func appendNumbers(numbers []any, v any) []any {
	if reflect.ValueOf(v).Kind() != reflect.Slice {
		return append(numbers, dialect.Exact(toSQL(v)))
	}
	for _, element := range elements(v) {
		numbers = appendNumbers(numbers, element)
	}
	return numbers
}

// elements converts a list of any type, such as a range.
func elements(list any) []any {
	converted, is := list.([]any)
	for i := 0; !is && i < runtime.Len(list); i++ {
		converted = append(converted, runtime.Fetch(list, i))
	}
	return converted
}

// sum adds the elements of a list as + does.
func sum(plus *dialect.Operation, list any) any {
	if dialect.IsExact(list) && list != "" { // the library would add the bytes of a string
		list = []any{list}
	}
	items, total := elements(list), any(int64(0))
	if slices.ContainsFunc(items, hasExact) {
		total = new(value.Decimal) // so that the floats before the first decimal are exact too
	}
	for _, item := range items {
		total = plus.Apply(total, toSQL(item))
	}
	return total
}

// ofNumbers returns min, max, mean or median.
func ofNumbers(name string, library func(a []any) any) func(a []any) any {
	return func(a []any) any {
		numbers := exactNumbers(a)
		switch {
		case numbers == nil:
			return library(a)
		case name == "min":
			return slices.MinFunc(numbers, value.Compare)
		case name == "max":
			return slices.MaxFunc(numbers, value.Compare)
		case name == "median":
			slices.SortFunc(numbers, value.Compare)
			numbers = numbers[(len(numbers)-1)/2 : len(numbers)/2+1]
			if len(numbers) == 1 {
				return numbers[0]
			}
		}
		var total any = new(value.Decimal)
		for _, n := range numbers {
			total = value.Compute('+', total, n)
		}
		return value.Compute('/', total, int64(len(numbers)))
	}
}

// sorted is the function sort. It orders a list as sortBy does if the list has a declared type or a decimal.
func sorted(a []any, declared value.Type) any {
	list, isList := a[0].([]any)
	byKeys := isList && (declared.Kind == value.Array || slices.ContainsFunc(list, isDecimal))
	if byKeys {
		a[0] = nil // the library only checks the direction
	}
	result, _, err := builtin.Builtins[builtin.Index["sort"]].Safe(noLimit, a...)
	must(err)
	if !byKeys {
		return result
	}
	sortable := &runtime.SortBy{Desc: len(a) > 1 && a[1] == "desc", Array: slices.Clone(list)}
	for _, v := range list {
		if v != nil && declared.Inner().Kind == value.IntervalKind {
			v = string(value.AppendKey(nil, value.Cast(fmt.Sprint(v), new(declared.Inner()))))
		} else {
			v = orderKey(v)
		}
		sortable.Values = append(sortable.Values, v)
	}
	sort.Sort(sortable)
	return sortable.Array
}

// orderKey returns what sortBy compares in place of a value. Numbers and times come in their order, also those in strings.
func orderKey(v any) any {
	if v == nil {
		return "" // below all others, so that it is last in a top
	}
	if text, is := v.(string); is {
		return string(value.AppendKey(nil, value.Meaning(text)))
	}
	if list, is := v.([]any); is {
		return listKey(list)
	}
	number := toSQL(v)
	if f, is := number.(float64); is && math.IsInf(f, 0) { // keys have no infinity
		number = math.Copysign(math.MaxFloat64, f)
	}
	if value.KindOf(number).Numeric() {
		return string(value.AppendKey(nil, dialect.Exact(number)))
	}
	return v
}

// listKey is orderKey for a list, whose later elements break ties.
func listKey(list []any) string {
	var key []byte
	for _, element := range list {
		text, isKey := orderKey(element).(string)
		if !isKey {
			text = string(value.AppendKey(nil, toSQL(element)))
		}
		key = value.AppendKey(key, text)
	}
	return string(key)
}

// groupKey returns what groupBy compares in place of a value: the same for all spellings of a decimal.
func groupKey(v any) any {
	if !isDecimal(v) {
		return v
	}
	digits := value.String(toSQL(v))
	if strings.Contains(digits, ".") {
		digits = strings.TrimSuffix(strings.TrimRight(digits, "0"), ".")
	}
	return plain(json.Number(digits), true)
}

// uniq returns the first of each group of elements that are equal by ==.
func uniq(a []any) any {
	if reflect.ValueOf(a[0]).Kind() != reflect.Slice {
		value.Fail("uniq needs a list, not %v", a[0])
	}
	distinct := []any{}
	for _, element := range elements(a[0]) {
		if !slices.ContainsFunc(distinct, func(kept any) bool { return areEqual(kept, element) }) {
			distinct = append(distinct, element)
		}
	}
	return distinct
}

// fromJSON parses a text. Its numbers become what those of a field do, so that large ones keep their digits.
func fromJSON(a []any) any {
	text, isText := a[0].(string)
	if !isText || !json.Valid([]byte(text)) {
		value.Fail("fromJSON needs a string of valid JSON, not %v", a[0])
	}
	var parsed any
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	must(decoder.Decode(&parsed))
	return toSQL(plain(parsed, true))
}
