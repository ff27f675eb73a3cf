// Package eval compiles the operators and scalar functions of SQL into closures. It is pure.
//
// Types are checked when an expression is compiled; values of the kind Any when it runs. Both report errors by value.Fail.
package eval

import (
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Func computes a value from a row.
type Func = func(value.Row) any

// Expr is a compiled expression.
type Expr struct {
	Type value.Type
	Eval Func
	// Constant is set if Eval does not read its row.
	Constant bool

	unfolded bool // of a constant: it fails or is large, so Eval computes it each time
}

// Constant returns the expression of a value.
func Constant(v any) Expr {
	return Expr{Type: value.KindOf(v).Type(), Eval: func(value.Row) any { return v }, Constant: true}
}

// Column returns the expression of a row's value.
func Column(index int, t value.Type) Expr {
	return Expr{Type: t, Eval: func(row value.Row) any { return row[index] }}
}

// compiler compiles a call from its arguments.
type compiler func(args []Expr) Expr

// functions are the operators and scalar functions by name.
var functions = func() map[string]compiler {
	all := map[string]compiler{}
	for _, group := range []map[string]compiler{
		logic(), arithmetic(), mathematics(), texts(), patterns(), times(), collections(), documents(),
		arrays(), jsonOperators(), regexpFunctions(), calendar(), corrections(),
	} {
		for names, compile := range group {
			for name := range strings.SplitSeq(names, ",") {
				all[name] = compile
			}
		}
	}
	return all
}()

// Names returns the names of all operators and scalar functions, in upper case and sorted.
func Names() []string { return slices.Sorted(maps.Keys(functions)) }

// Call compiles the call of an operator or function; ok is false if there is none of the name.
func Call(name string, args []Expr) (_ Expr, ok bool) {
	compile, ok := functions[name]
	if !ok {
		return Expr{}, false
	}
	e := compile(args)
	e.Constant = !slices.ContainsFunc(args, func(arg Expr) bool { return !arg.Constant })
	e.unfolded = slices.ContainsFunc(args, func(arg Expr) bool { return arg.unfolded })
	return folded(e), true
}

// folded computes a constant once. One that fails is left, because it may be in a branch that no row takes.
func folded(e Expr) Expr {
	if !e.Constant || e.unfolded {
		return e
	}
	var v any
	e.unfolded = value.Catch(func() { v = e.Eval(nil) }) != nil || sizeOf(v) > longestFolded
	if !e.unfolded {
		e.Eval = func(value.Row) any { return v }
	}
	return e
}

// derived returns an expression that only reads another one.
func derived(from Expr, t value.Type, compute Func) Expr {
	from.Type, from.Eval = t, compute
	return folded(from)
}

// Cast compiles CAST, or with try TRY_CAST, which gives null for a value that does not fit.
func Cast(e Expr, to value.Type, try bool) Expr {
	if !value.Castable(e.Type.Kind, to.Kind) {
		value.Fail("%s can't be cast to %s", e.Type, to)
	}
	convert := func(v any) any { return value.Cast(v, &to) }
	if to.Kind == value.Text || to.Kind >= value.Array {
		convert = func(v any) any { return castWithin(v, &to) }
	}
	if from := e.Type; from.Kind == value.Struct && to.Kind == value.Struct {
		if len(from.Fields) != len(to.Fields) {
			value.Fail("%s can't be cast to %s", from, to)
		}
		convert = func(v any) any { return castWithin(renamed(v, from.Fields, to.Fields), &to) }
	}
	if try {
		return derived(e, to, func(row value.Row) (cast any) {
			v := e.Eval(row)
			_ = value.Catch(func() { cast = convert(v) }) // null stands for the error
			return cast
		})
	}
	cast := derived(e, to, func(row value.Row) any { return convert(e.Eval(row)) })
	if e.Constant && e.Type.Kind == value.Text {
		cast.Eval(nil) // a wrong literal is an error in the query, not in each row
	}
	return cast
}

// renamed gives the fields of a ROW other names, by position.
func renamed(v any, from, to []value.Field) any {
	members, is := v.(map[string]any)
	if !is {
		return nil
	}
	result := make(map[string]any, len(to))
	for i := range to {
		result[to[i].Name] = members[from[i].Name]
	}
	return result
}

// As converts an expression to a type that value.Common has returned for it.
func As(e Expr, to value.Type) Expr {
	if e.Type.Kind == value.Null || to.Kind <= value.Null || e.Type.Kind == to.Kind && to.Kind < value.Array {
		return e
	}
	return Cast(e, to, false)
}

// Unified converts expressions to their common type, and returns it.
func Unified(list []Expr) ([]Func, value.Type) {
	to := value.Null.Type()
	for _, e := range list {
		common, ok := value.Common(to, e.Type)
		if !ok {
			value.Fail("%s and %s don't go together: cast one of them", to, e.Type)
		}
		to = common
	}
	converted := make([]Func, len(list))
	for i, e := range list {
		converted[i] = As(e, to).Eval
	}
	return converted, to
}

// parameter is what a function takes at one place, by a letter of its signature.
type parameter struct {
	name    string
	kinds   []value.Kind // those that can be converted, besides Any and Null
	to      value.Kind   // what convert returns; Any: several kinds
	convert func(any) any
}

func castTo(kind value.Kind) func(any) any {
	to := kind.Type()
	if kind == value.Text || kind >= value.Array {
		return func(v any) any { return castWithin(v, &to) }
	}
	return func(v any) any { return value.Cast(v, &to) }
}

func toTime(v any) any { return value.ToTimestamp(value.DateOrEpoch(v)) }

var (
	numbers = []value.Kind{value.Integer, value.Exact, value.Double, value.Text}

	parameters = map[byte]parameter{
		's': {"a string", []value.Kind{value.Text, value.DateKind, value.ClockKind}, value.Text, castTo(value.Text)},
		'i': {"an integer", []value.Kind{value.Integer, value.Exact, value.Text}, value.Integer, castTo(value.Integer)},
		'f': {"a number", numbers, value.Double, castTo(value.Double)},
		'n': {"a number", numbers, value.Any, value.Number},
		'b': {"a boolean", []value.Kind{value.Boolean, value.Text}, value.Boolean, castTo(value.Boolean)},
		't': {"a time", []value.Kind{value.TimestampKind, value.DateKind, value.Text}, value.TimestampKind, toTime},
		'v': {"an interval", []value.Kind{value.IntervalKind, value.Text}, value.IntervalKind, castTo(value.IntervalKind)},
		'a': {"an array", []value.Kind{value.Array}, value.Array, castTo(value.Array)},
		'm': {"a map", []value.Kind{value.Map, value.Struct}, value.Map, castTo(value.Map)},
	}
)

// Argument checks an argument against a letter of a signature, and returns it converted. The letters are s (string), i (integer),
// f (DOUBLE), n (any number), b (boolean), t (timestamp), v (interval), a (array), m (map) and x (anything).
func Argument(e Expr, letter byte) Expr {
	p, typed := parameters[letter]
	kind := e.Type.Kind
	switch {
	case !typed, kind == value.Null, kind == p.to && kind != value.Any, letter == 'n' && kind.Numeric():
		return e
	case kind != value.Any && !slices.Contains(p.kinds, kind):
		value.Fail("%s is expected, not %s", p.name, e.Type)
	}
	converted := derived(e, p.to.Type(), func(row value.Row) any {
		if v := e.Eval(row); v != nil {
			return p.convert(v)
		}
		return nil
	})
	if e.Constant && kind == value.Text {
		converted.Type = value.KindOf(converted.Eval(nil)).Type()
	}
	return converted
}

// Arguments is Argument for each letter of a signature. Letters after | are optional, and * repeats the last one.
func Arguments(args []Expr, signature string) []Expr {
	letters, repeats := strings.CutSuffix(signature, "*")
	required, optional, _ := strings.Cut(letters, "|")
	letters = required + optional
	switch least, most := len(required), len(letters); {
	case len(args) >= least && (repeats || len(args) <= most):
	case repeats:
		value.Fail("it takes %d or more arguments, not %d", least, len(args))
	case least < most:
		value.Fail("it takes %d to %d arguments, not %d", least, most, len(args))
	case least == 1:
		value.Fail("it takes one argument, not %d", len(args))
	default:
		value.Fail("it takes %d arguments, not %d", least, len(args))
	}
	converted := make([]Expr, len(args))
	for i, arg := range args {
		converted[i] = Argument(arg, letters[min(i, len(letters)-1)])
	}
	return converted
}

// strict compiles a function that is null if an argument is. compute must not keep its slice.
func strict(result value.Type, args []Expr, compute func(a []any) any) Expr {
	values := make([]any, len(args)) // a plan has one goroutine, and is no cycle
	return Expr{Type: result, Eval: func(row value.Row) any {
		for i := range args {
			if values[i] = args[i].Eval(row); values[i] == nil {
				return nil
			}
		}
		result := compute(values)
		for i := 0; i < len(values); i++ { // a chain of calls must not keep each of its large operands
			values[i] = nil
		}
		return result
	}}
}

// function returns the compiler of a strict function with a fixed type.
func function(signature string, result value.Kind, compute func(a []any) any) compiler {
	return func(args []Expr) Expr { return strict(result.Type(), Arguments(args, signature), compute) }
}

// prepared returns a function that prepares an argument such as a pattern, and caches the last one. A constant is checked at once.
func prepared[T any](arg Expr, prepare func(string) T) func(any) T {
	var last any
	var result T
	get := func(text any) T {
		if text != last && text != nil {
			if len(text.(string)) > longestPattern {
				value.Fail("a pattern, path or format is longer than %d MB", longestPattern>>20)
			}
			own := value.Own(text) // the next row may overwrite it
			result, last = prepare(own.(string)), own
		}
		return result
	}
	if arg.Constant {
		get(arg.Eval(nil))
	}
	return get
}

// or returns the optional argument at an index, or its default.
func or[T any](a []any, index int, otherwise T) T {
	if index < len(a) {
		return a[index].(T)
	}
	return otherwise
}
