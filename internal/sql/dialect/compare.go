package dialect

import (
	"cmp"
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

var boolean = value.Boolean.Type()

// comparisons say for which order of their operands they hold.
var comparisons = map[string]func(order int) bool{
	"=":  func(order int) bool { return order == 0 },
	"<>": func(order int) bool { return order != 0 },
	"<":  func(order int) bool { return order < 0 },
	"<=": func(order int) bool { return order <= 0 },
	">":  func(order int) bool { return order > 0 },
	">=": func(order int) bool { return order >= 0 },
}

// operand is a side of a comparison.
type operand struct {
	eval.Expr
	literal  bool // it is a string in the query
	time     any  // the time in the literal, or nil
	computed bool // see computed
}

func (p *Program) operand(tree any) *operand {
	o := &operand{Expr: p.compile(tree), computed: computed(tree)}
	text, literal := tree.(string)
	if t, ok := value.ISOTime(text); ok {
		o.time = t
	}
	o.literal = literal
	return o
}

// computed reports whether an expression is a calculation or a function. The null that such a one gives is that of standard SQL.
func computed(tree any) bool {
	switch operator, _ := split(tree); operator {
	case "", Field, "CASE", "COALESCE":
		return false
	}
	return true
}

func (p *Program) comparison(operator string, operands []any) eval.Expr {
	if len(operands) < 2 {
		value.Fail("%s needs two operands", operator)
	}
	a, b := p.operand(operands[0]), p.operand(operands[1])
	if comparisons[operator] == nil {
		items := []*operand{b}
		for _, item := range operands[2:] {
			items = append(items, p.operand(item))
		}
		return p.among(a, items, operator == "NOT IN")
	}
	holds, unequal, equality := comparisons[operator], operator == "<>", operator == "=" || operator == "<>"
	column, quick := p.quickOrder(operands[0], operands[1], b)
	return eval.Expr{Type: boolean, Eval: func(row value.Row) any {
		if quick != nil {
			if order, ok := quick(row[column]); ok {
				return holds(order)
			}
		}
		x, y := a.Eval(row), b.Eval(row)
		switch {
		case x == nil || y == nil:
			if unequal && differsFromNull(a, b, x, y) {
				p.warn("<> is true for null in this dialect, unlike in standard SQL: add IS NULL or IS NOT NULL to say what you mean")
				return true
			}
			return nil
		case isNaN(x) || isNaN(y):
			return unequal
		case equality && p.equal(a, b, x, y):
			return !unequal
		case equality:
			return unequal
		}
		return holds(order(a, b, x, y))
	}}
}

func isNaN(v any) bool {
	f, is := v.(float64)
	return is && math.IsNaN(f)
}

// differsFromNull reports whether <> is true for two values of which at least one is null.
func differsFromNull(a, b *operand, x, y any) bool {
	return x != nil && !b.computed || y != nil && !a.computed
}

// quickOrder returns a function that orders the value of a field and a constant where it is, which is what most conditions do. It is
// nil for other operands, and its ok is false for values that need a conversion.
func (p *Program) quickOrder(left, right any, b *operand) (column int, _ func(v any) (order int, ok bool)) {
	operator, path := split(left)
	if operator != Field || len(path) != 1 || !b.Constant {
		return 0, nil
	}
	column = p.column(path[0])
	if literal, is := right.(string); is && b.time == nil && !isDecimal(literal) {
		return column, func(v any) (int, bool) {
			text, is := v.(string)
			return strings.Compare(text, literal), is
		}
	}
	if operator, _ := split(right); operator != Number {
		return 0, nil
	}
	n := b.Eval(nil)
	digits, f := value.String(n), value.ToFloat(n)
	whole, isWhole := n.(int64)
	isFloat := value.Compare(value.FromFloat(f), n) == 0
	return column, func(v any) (int, bool) {
		switch v := v.(type) {
		case int:
			return cmp.Compare(int64(v), whole), isWhole
		case float64:
			return cmp.Compare(v, f), isFloat && !math.IsNaN(v)
		case json.Number:
			return value.CompareNumerals(string(v), digits)
		}
		return 0, false
	}
}

// among compiles IN, which is = with any item, and NOT IN, which is <> with all.
func (p *Program) among(a *operand, items []*operand, not bool) eval.Expr {
	texts := map[string]bool{} // nil: some items are no plain strings
	for _, item := range items {
		if !item.literal || item.time != nil {
			texts = nil
			break
		}
		texts[item.Eval(nil).(string)] = true
	}
	return eval.Expr{Type: boolean, Eval: func(row value.Row) any {
		x := a.Eval(row)
		if text, is := x.(string); is && texts != nil {
			return texts[text] != not
		}
		null, unknown := false, false
		var wrong error
		for _, b := range items {
			y, found := b.Eval(row), false
			if x == nil || y == nil {
				null, unknown = true, unknown || !differsFromNull(a, b, x, y)
			} else if err := value.Catch(func() { found = p.equal(a, b, x, y) }); err != nil {
				wrong = err // a later item may have the type of x
			} else if found {
				return !not
			}
		}
		switch {
		case wrong != nil:
			value.Fail("%v", wrong)
		case null && (unknown || !not):
			return nil
		case null:
			p.warn("NOT IN is true for null in this dialect, unlike in standard SQL: add IS NULL or IS NOT NULL to say what you mean")
		}
		return not
	}}
}

// notLike compiles the opposite of a LIKE.
func (p *Program) notLike(like eval.Expr, tree any) eval.Expr {
	_, operands := split(tree)
	lenient := len(operands) > 0 && !computed(operands[0])
	return eval.Expr{Type: boolean, Eval: func(row value.Row) any {
		if matches := like.Eval(row); matches != nil {
			return matches == false
		}
		if !lenient {
			return nil
		}
		p.warn("NOT LIKE is true for null in this dialect, unlike in standard SQL: add IS NULL or IS NOT NULL to say what you mean")
		return true
	}}
}

// equal reports whether two values that are not null are equal. Two strings are only converted if they are times: 1.10 and 1.1 may be ids.
func (p *Program) equal(a, b *operand, x, y any) bool {
	s, isText := x.(string)
	t, both := y.(string)
	switch {
	case isText && both && (s == t || !value.LooksLikeTime(s) || !value.LooksLikeTime(t)):
		return s == t
	case isText == both, !a.literal && !b.literal, a.time != nil, b.time != nil:
		return order(a, b, x, y) == 0
	}
	equal := false
	if err := value.Catch(func() { equal = order(a, b, x, y) == 0 }); err != nil {
		if isText && !a.literal || both && !b.literal {
			value.Fail("%v", err)
		}
		p.warn(err.Error() + ", so it is unequal to the value") // amount <> 'n/a' must not fail for the good rows
	}
	return equal
}

// order is value.Compare for values that are not null, after it has found the times and decimals among strings.
func order(a, b *operand, x, y any) int {
	s, isText := x.(string)
	t, both := y.(string)
	switch {
	case a.time != nil && b.time != nil:
		return value.Compare(a.time, b.time)
	case b.time != nil:
		return orderWithTime(x, t, b.time)
	case a.time != nil:
		return -orderWithTime(y, s, a.time)
	case !isText && !both:
		return value.Compare(x, y)
	}
	if value.LooksLikeTime(s) || value.LooksLikeTime(t) {
		if u, ok := timeOf(x); ok {
			if v, ok := timeOf(y); ok {
				return cmp.Compare(u, v)
			}
		}
	}
	if isText && both && (!a.literal || isDecimal(s)) && (!b.literal || isDecimal(t)) { // code < '200' is about text
		return value.CompareTexts(s, t)
	}
	return value.Compare(x, y)
}

func isDecimal(text string) bool {
	n, _ := value.Numeral(text)
	return value.KindOf(n) == value.Exact && strings.Contains(text, ".")
}

// timeOf returns the time in a string of ISO 8601, or in a number since 1970.
func timeOf(v any) (_ value.Timestamp, ok bool) {
	if text, is := v.(string); is {
		return value.ISOTime(text)
	}
	return value.ToTimestamp(v), true
}

// orderWithTime orders a value and a literal that is a time.
func orderWithTime(v any, literal string, moment any) int {
	if text, is := v.(string); is && value.LooksLikeTime(text) {
		t, ok := value.ISOTime(text)
		if !ok {
			return strings.Compare(text, literal) // an id that begins with a date
		}
		v = t
	}
	var t value.Timestamp
	if value.Catch(func() { t = value.ToTimestamp(v) }) != nil {
		value.Fail("%s is not a time, so it can't be compared with '%s'", value.Show(v), literal)
	}
	return value.Compare(t, moment)
}

// IsText reports whether a string is ordered as text with all other strings, and whether it is equal only to itself among them.
func IsText(text string) (ordered, equal bool) {
	if value.LooksLikeTime(text) {
		return false, false
	}
	return value.KindOf(value.Meaning(text)) == value.Text, true
}

// Spellings returns the values of other types that equal a boolean, or a string that is no time. Numbers are float64.
func Spellings(constant any) []any {
	switch c := constant.(type) {
	case bool:
		return []any{strconv.FormatBool(c)}
	case string:
		if n, ok := value.Numeral(c); ok && math.Abs(value.ToFloat(n)) < 1<<53 {
			return []any{value.ToFloat(n)}
		}
		if c == "true" || c == "false" {
			return []any{c == "true"}
		}
	}
	return nil
}
