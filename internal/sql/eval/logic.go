package eval

import (
	"cmp"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

var boolean = value.Boolean.Type()

func logic() map[string]compiler {
	return map[string]compiler{
		"AND": connective(false),
		"OR":  connective(true),
		"NOT": function("b", value.Boolean, func(a []any) any { return !a[0].(bool) }),

		"=":  comparison(func(order int) bool { return order == 0 }),
		"<>": comparison(func(order int) bool { return order != 0 }),
		"<":  comparison(func(order int) bool { return order < 0 }),
		"<=": comparison(func(order int) bool { return order <= 0 }),
		">":  comparison(func(order int) bool { return order > 0 }),
		">=": comparison(func(order int) bool { return order >= 0 }),

		"IS NULL":          is("x", nil),
		"IS TRUE":          is("b", true),
		"IS FALSE":         is("b", false),
		"IS DISTINCT FROM": distinct,
		"IN":               in,

		"CASE":                choice,
		"IF":                  func(args []Expr) Expr { return choice(Arguments(args, "bxx")) },
		"COALESCE,IFNULL,NVL": coalesce,
		"NULLIF":              nullIf,
		"GREATEST":            extreme(1),
		"LEAST":               extreme(-1),
	}
}

// connective compiles AND and OR. The second operand is not computed if the first one decides.
func connective(decisive bool) compiler {
	return func(args []Expr) Expr {
		args = Arguments(args, "bb")
		left, right := args[0].Eval, args[1].Eval
		return Expr{Type: boolean, Eval: func(row value.Row) any {
			a := left(row)
			if a == decisive {
				return a
			}
			if b := right(row); b == decisive || a != nil {
				return b
			}
			return nil
		}}
	}
}

// Comparable converts two operands so that value.Compare can order them.
func Comparable(a, b Expr) (Expr, Expr) {
	to, ok := value.Common(a.Type, b.Type)
	if !ok {
		value.Fail("%s can't be compared with %s: cast one of them", a.Type, b.Type)
	}
	if to.Kind.Numeric() { // an integer is compared with an integer, which a string may turn out to be
		if a, b = Argument(a, 'n'), Argument(b, 'n'); to.Kind != value.Double {
			return a, b
		}
	}
	return As(a, to), As(b, to)
}

// orderOf returns how some operands are ordered. Strings of the type ANY are numbers or times if both look so, unless a STRING is among
// the operands. A literal that is a time or has a point does not count as one.
func orderOf(operands []Expr) func(a, b any) int {
	untyped := false
	for _, e := range operands {
		var literal any
		if e.Constant && e.Type.Kind == value.Text {
			_ = value.Catch(func() { literal = e.Eval(nil) }) // the error comes again with the first row
		}
		text, _ := literal.(string)
		if e.Type.Kind != value.Any && !value.IsDecimalText(text) && !value.LooksLikeTime(text) {
			return value.Compare
		}
		untyped = untyped || e.Type.Kind == value.Any
	}
	if untyped {
		return value.CompareUntyped
	}
	return value.Compare
}

// equalityOf returns a function that is 0 for equal values of two operands. An untyped number differs from a literal such as 'N/A', which its column may also have.
func equalityOf(a, b Expr) func(x, y any) int {
	if b.Type.Kind == value.Any {
		a, b = b, a
	}
	text, isLiteral := constantText(b)
	if a.Type.Kind != value.Any || !isLiteral || value.Catch(func() { value.Number(text) }) == nil {
		return value.Compare
	}
	return func(x, y any) int {
		if value.KindOf(x).Numeric() || value.KindOf(y).Numeric() {
			return 1
		}
		return value.Compare(x, y)
	}
}

func comparison(holds func(order int) bool) compiler {
	return func(args []Expr) Expr {
		a, b := Comparable(args[0], args[1])
		left, right, results := a.Eval, b.Eval, [3]any{holds(-1), holds(0), holds(1)}
		order := equalityOf(args[0], args[1])
		if holds(-1) != holds(1) { // equal strings have equal texts, as in keys
			order = orderOf(args)
		}
		compare := func(x, y any) any {
			if x == nil || y == nil {
				return nil
			}
			return results[1+order(x, y)]
		}
		var constant any
		if !b.Constant || value.Catch(func() { constant = right(nil) }) != nil {
			return Expr{Type: boolean, Eval: func(row value.Row) any { return compare(left(row), right(row)) }}
		}
		limit, whole := constant.(int64)
		return Expr{Type: boolean, Eval: func(row value.Row) any {
			x := left(row)
			if n, is := x.(int64); is && whole {
				return results[1+cmp.Compare(n, limit)]
			}
			return compare(x, constant)
		}}
	}
}

func is(signature string, wanted any) compiler {
	return func(args []Expr) Expr {
		operand := Arguments(args, signature)[0].Eval
		return Expr{Type: boolean, Eval: func(row value.Row) any { return operand(row) == wanted }}
	}
}

func distinct(args []Expr) Expr {
	a, b := Comparable(args[0], args[1])
	compare := equalityOf(args[0], args[1])
	return Expr{Type: boolean, Eval: func(row value.Row) any {
		x, y := a.Eval(row), b.Eval(row)
		if x == nil || y == nil {
			return x != nil || y != nil
		}
		return compare(x, y) != 0
	}}
}

func in(args []Expr) Expr {
	args = Arguments(args, "xx*")
	var items []Func
	var compare []func(x, y any) int
	for _, item := range args[1:] {
		compare = append(compare, equalityOf(args[0], item))
		_, item = Comparable(args[0], item)
		items = append(items, item.Eval)
	}
	set, kind := constantSet(args[1:], items)
	return Expr{Type: boolean, Eval: func(row value.Row) any {
		x := args[0].Eval(row)
		if x == nil {
			return nil
		}
		if set != nil && value.KindOf(x) == kind {
			return set[x]
		}
		var result any = false
		for i, item := range items {
			if y := item(row); y == nil {
				result = nil
			} else if compare[i](x, y) == 0 {
				return true
			}
		}
		return result
	}}
}

// constantSet returns the values of a long list of IN, if they are all integers or all strings; otherwise nil.
func constantSet(list []Expr, items []Func) (set map[any]bool, kind value.Kind) {
	if len(list) < 8 {
		return nil, kind
	}
	set = map[any]bool{}
	for i, item := range items {
		var v any
		if list[i].Constant && !list[i].unfolded {
			_ = value.Catch(func() { v = item(nil) }) // the error comes again with the first row
		}
		kind = cmp.Or(kind, value.KindOf(v))
		if kind != value.KindOf(v) || kind != value.Integer && kind != value.Text {
			return nil, kind
		}
		set[v] = true
	}
	return set, kind
}

// choice compiles conditions and their results in turn, and last the result if none holds.
func choice(args []Expr) Expr {
	var conditions []Func
	var results []Expr
	for ; len(args) > 1; args = args[2:] {
		conditions, results = append(conditions, Argument(args[0], 'b').Eval), append(results, args[1])
	}
	branches, to := Unified(append(results, args[0]))
	return Expr{Type: to, Eval: func(row value.Row) any {
		for i, condition := range conditions {
			if condition(row) == true {
				return branches[i](row)
			}
		}
		return branches[len(conditions)](row)
	}}
}

func coalesce(args []Expr) Expr {
	candidates, to := Unified(Arguments(args, "x*"))
	return Expr{Type: to, Eval: func(row value.Row) any {
		for _, candidate := range candidates {
			if v := candidate(row); v != nil {
				return v
			}
		}
		return nil
	}}
}

func nullIf(args []Expr) Expr {
	_, other := Comparable(Arguments(args, "xx")[0], args[1])
	compare := equalityOf(args[0], args[1])
	return Expr{Type: args[0].Type, Eval: func(row value.Row) any {
		x, y := args[0].Eval(row), other.Eval(row)
		if x != nil && y != nil && compare(x, y) == 0 {
			return nil
		}
		return x
	}}
}

// extreme compiles GREATEST and LEAST, which skip nulls as in PostgreSQL.
func extreme(sign int) compiler {
	return func(args []Expr) Expr {
		candidates, to := Unified(Arguments(args, "x*"))
		order := orderOf(args)
		return Expr{Type: to, Eval: func(row value.Row) (best any) {
			for candidate := range slices.Values(candidates) {
				if v := candidate(row); v != nil && (best == nil || order(v, best)*sign > 0) {
					best = v
				}
			}
			return best
		}}
	}
}
