package expression

import (
	"cmp"
	"encoding/json"
	"math"
	"reflect"
	"strings"

	"github.com/expr-lang/expr/ast"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Comparisons and calculations with fields and constants, which most conditions consist of, are functions that read the tuple's values where they
// are. They take a tenth of the time of the library's machine. Whatever they don't know, errors among it, they leave to the machine.

// quick computes a part of an expression for a tuple whose Values are decoded.
type quick func(t *gstorm.Tuple) scalar

// scalar is a value of a quick expression. It needs no memory on the heap.
type scalar struct {
	kind  kind
	whole int // also of truth: 1 is true
	real  float64
	text  string
}

type kind uint8

const (
	unsure kind = iota // only the machine knows the value
	null
	truth
	whole
	real
	text
)

func truthOf(b bool) scalar {
	if b {
		return scalar{kind: truth, whole: 1}
	}
	return scalar{kind: truth}
}

// scalarOf returns a value of a tuple as the machine would compute with it (Plain).
func scalarOf(value any) scalar {
	switch v := value.(type) {
	case nil:
		return scalar{kind: null}
	case string:
		return scalar{kind: text, text: v}
	case int:
		return scalar{kind: whole, whole: v}
	case int64:
		return scalar{kind: whole, whole: int(v)}
	case float64:
		return scalar{kind: real, real: v}
	case bool:
		return truthOf(v)
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return scalar{kind: whole, whole: int(n)}
		}
		if f, err := v.Float64(); err == nil && !isLarge(v) {
			return scalar{kind: real, real: f}
		}
	}
	return scalar{}
}

// value returns what the machine would return.
func (s scalar) value() any {
	switch s.kind {
	case truth:
		return s.whole == 1
	case whole:
		return s.whole
	case real:
		return s.real
	case text:
		return s.text
	}
	return nil
}

// float returns a number. ok is false for other values.
func (s scalar) float() (f float64, ok bool) {
	if s.kind == whole {
		return float64(s.whole), true
	}
	return s.real, s.kind == real
}

// quicker makes quick expressions.
type quicker struct {
	first gstorm.Fields // of the first input
	types gstorm.Types  // declared ones
}

// quickOf returns a function for an expression, or nil if only the machine can compute it.
func (q quicker) quickOf(node ast.Node) quick {
	if f, is := q.fieldOf(node); is {
		return f.scalar
	}
	switch n := node.(type) {
	case *ast.UnaryNode:
		if n.Operator == "not" || n.Operator == "!" {
			return negated(q.quickOf(n.Node))
		}
	case *ast.BinaryNode:
		return q.binaryOf(n)
	}
	if c := constantOf(node); c.kind != unsure {
		return func(*gstorm.Tuple) scalar { return c }
	}
	return nil
}

// constantOf returns the value of a constant.
func constantOf(node ast.Node) scalar {
	switch n := node.(type) {
	case *ast.NilNode:
		return scalar{kind: null}
	case *ast.BoolNode:
		return truthOf(n.Value)
	case *ast.StringNode:
		return scalar{kind: text, text: n.Value}
	case *ast.FloatNode:
		return scalar{kind: real, real: n.Value}
	case *ast.IntegerNode:
		if t := n.Type(); t == nil || t.Kind() == reflect.Int || t.Kind() == reflect.Interface {
			return scalar{kind: whole, whole: n.Value}
		}
	}
	return scalar{}
}

// field reads a field of tuples.
type field struct {
	name string
	at   int // where the tuples of the first input have it
}

// value returns the field's value. known is false if the tuple has none, which is null in an expression.
func (f *field) value(t *gstorm.Tuple) (value any, known bool) {
	i := f.at
	if i >= len(t.Source.Fields) || t.Source.Fields[i] != f.name {
		i = t.Source.Fields.Index(f.name)
	}
	if i < 0 || i >= len(t.Values) {
		return nil, false
	}
	return t.Values[i], true
}

func (f *field) scalar(t *gstorm.Tuple) scalar {
	value, _ := f.value(t)
	return scalarOf(value)
}

// fieldOf returns the field that an expression is, if it is one.
func (q quicker) fieldOf(node ast.Node) (*field, bool) {
	f, is := &field{}, false
	switch n := node.(type) {
	case *ast.IdentifierNode:
		f.name, is = n.Value, n.Value != "$env"
	case *ast.MemberNode:
		of, isName := n.Node.(*ast.IdentifierNode)
		name, isText := n.Property.(*ast.StringNode)
		if is = isName && isText && of.Value == "$env"; is {
			f.name = name.Value
		}
	}
	f.at = max(0, q.first.Index(f.name))
	return f, is
}

func negated(of quick) quick {
	if of == nil {
		return nil
	}
	return func(t *gstorm.Tuple) scalar {
		s := of(t)
		if s.kind != truth {
			return scalar{}
		}
		s.whole = 1 - s.whole
		return s
	}
}

func (q quicker) binaryOf(n *ast.BinaryNode) quick {
	if o := exactOperators(q.types); calculations[n.Operator] != nil && o.kindOf(n) == value.Exact || o.isAboutTimes(n) { // no scalar has such values
		return nil
	}
	if c := q.comparisonOf(n); c != nil {
		return c.test
	}
	left := q.quickOf(n.Left)
	if left == nil {
		return nil
	}
	if n.Operator == "in" {
		return among(left, n.Right)
	}
	right := q.quickOf(n.Right)
	if right == nil {
		return nil
	}
	switch n.Operator {
	case "and", "&&":
		if c := q.guarded(n); c != nil {
			return c.test
		}
		return func(t *gstorm.Tuple) scalar {
			if s := left(t); s.kind != truth || s.whole == 0 {
				return s.only(truth)
			}
			return right(t).only(truth)
		}
	case "or", "||":
		return func(t *gstorm.Tuple) scalar {
			if s := left(t); s.kind != truth || s.whole == 1 {
				return s.only(truth)
			}
			return right(t).only(truth)
		}
	}
	compute := q.operatorOf(n)
	if compute == nil {
		return nil
	}
	return func(t *gstorm.Tuple) scalar { return compute(left(t), right(t)) }
}

// operatorOf returns the function of an operator, or nil. It is unsure where exactOperators would convert an operand.
func (q quicker) operatorOf(n *ast.BinaryNode) func(a, b scalar) scalar {
	compute := operators[n.Operator]
	if compute == nil || n.Operator != "+" && comparisons[n.Operator] == nil || exactOperators(q.types).isTextual(n) {
		return compute
	}
	return func(a, b scalar) scalar {
		if a.kind == text && b.mayConvert(a) || b.kind == text && a.mayConvert(b) {
			return scalar{}
		}
		return compute(a, b)
	}
}

// mayConvert reports whether a scalar and a string may be taken for numbers or times.
func (s scalar) mayConvert(other scalar) bool {
	return other.mayHaveMeaning() && (s.kind == whole || s.kind == real || s.kind == text && s.mayHaveMeaning())
}

func (s scalar) mayHaveMeaning() bool {
	return s.text != "" && s.text[0] <= '9' && s.text[0] >= '+' || strings.HasPrefix(s.text, "PT")
}

// only returns the scalar if it has a kind. All others are unsure.
func (s scalar) only(k kind) scalar {
	if s.kind != k {
		return scalar{}
	}
	return s
}

// comparison compares a field with a constant, which is what most conditions do.
type comparison struct {
	*field
	constant scalar
	wanted   relation
	textual  bool                     // see isTextual
	compute  func(a, b scalar) scalar // for values of other types than the constant
	ofNull   scalar                   // the result if the field is null; unsure: that of compute
}

// wanted has the relations for which a comparison is true.
var wanted = map[string]relation{"==": same, "!=": less | more, "<": less, "<=": less | same, ">": more, ">=": more | same}

// comparisonOf returns the comparison that an expression is, or nil.
func (q quicker) comparisonOf(n *ast.BinaryNode) *comparison {
	f, isField := q.fieldOf(n.Left)
	c := comparison{field: f, constant: constantOf(n.Right), wanted: wanted[n.Operator], compute: q.operatorOf(n)}
	c.textual = exactOperators(q.types).isTextual(n)
	if !isField || c.constant.kind == unsure || c.wanted == 0 {
		return nil
	}
	return &c
}

// guarded returns a comparison for `a != nil and a > 5`, as queries have it.
func (q quicker) guarded(n *ast.BinaryNode) *comparison {
	left, isLeft := n.Left.(*ast.BinaryNode)
	right, isRight := n.Right.(*ast.BinaryNode)
	if !isLeft || !isRight {
		return nil
	}
	guard, c := q.comparisonOf(left), q.comparisonOf(right)
	if guard == nil || c == nil || left.Operator != "!=" || guard.constant.kind != null || guard.name != c.name {
		return nil
	}
	c.ofNull = truthOf(false)
	return c
}

func (c *comparison) test(t *gstorm.Tuple) scalar {
	value, _ := c.value(t)
	switch v := value.(type) {
	case nil:
		if c.ofNull.kind != unsure {
			return c.ofNull
		}
	case int:
		if c.constant.kind == whole {
			return truthOf(c.wanted&related(v, c.constant.whole) != 0)
		}
	case string:
		switch {
		case c.constant.kind != text || !c.textual:
		case c.wanted == same:
			return truthOf(v == c.constant.text)
		default:
			return truthOf(c.wanted&related(v, c.constant.text) != 0)
		}
	}
	return c.compute(scalarOf(value), c.constant)
}

// operators compute with two values. They are unsure about operands that the operator does not have.
var operators = map[string]func(a, b scalar) scalar{
	"==": equal,
	"!=": func(a, b scalar) scalar {
		s := equal(a, b)
		s.whole = 1 - s.whole
		return s
	},
	"<":  func(a, b scalar) scalar { return ordered(a, b, less) },
	"<=": func(a, b scalar) scalar { return ordered(a, b, less|same) },
	">":  func(a, b scalar) scalar { return ordered(a, b, more) },
	">=": func(a, b scalar) scalar { return ordered(a, b, more|same) },
	"+": func(a, b scalar) scalar {
		if a.kind == text && b.kind == text {
			return scalar{kind: text, text: a.text + b.text}
		}
		return calculated(a, b, "+", a.whole+b.whole, func(x, y float64) float64 { return x + y })
	},
	"-": func(a, b scalar) scalar {
		return calculated(a, b, "-", a.whole-b.whole, func(x, y float64) float64 { return x - y })
	},
	"*": func(a, b scalar) scalar {
		return calculated(a, b, "*", a.whole*b.whole, func(x, y float64) float64 { return x * y })
	},
	"/": func(a, b scalar) scalar {
		x, isNumber := a.float()
		y, both := b.float()
		if !isNumber || !both {
			return scalar{}
		}
		return scalar{kind: real, real: x / y}
	},
	"%": func(a, b scalar) scalar {
		if a.kind != whole || b.kind != whole || b.whole == 0 {
			return scalar{}
		}
		return scalar{kind: whole, whole: a.whole % b.whole}
	},
	"startsWith": func(a, b scalar) scalar { return searched(a, b, strings.HasPrefix) },
	"endsWith":   func(a, b scalar) scalar { return searched(a, b, strings.HasSuffix) },
	"contains":   func(a, b scalar) scalar { return searched(a, b, strings.Contains) },
}

func equal(a, b scalar) scalar {
	switch {
	case a.kind == unsure || b.kind == unsure:
		return scalar{}
	case a.kind == text && b.kind == text:
		return truthOf(a.text == b.text)
	case a.kind == real && b.kind == whole:
		return truthOf(a.real == float64(b.whole))
	case a.kind == whole && b.kind == real:
		return truthOf(float64(a.whole) == b.real)
	case a.kind == real && b.kind == real:
		return truthOf(a.real == b.real)
	}
	return truthOf(a.kind == b.kind && a.whole == b.whole)
}

// relation is how the first of two values may be to the second.
type relation uint8

const (
	less relation = 1 << iota
	same
	more
)

// ordered compares two numbers or two texts.
func ordered(a, b scalar, wanted relation) scalar {
	if a.kind == whole && b.kind == whole {
		return truthOf(wanted&related(a.whole, b.whole) != 0)
	}
	if a.kind == text && b.kind == text {
		return truthOf(wanted&related(a.text, b.text) != 0)
	}
	x, isNumber := a.float()
	y, both := b.float()
	if !isNumber || !both || math.IsNaN(x) || math.IsNaN(y) {
		return scalar{}
	}
	return truthOf(wanted&related(x, y) != 0)
}

func related[T cmp.Ordered](a, b T) relation {
	switch {
	case a < b:
		return less
	case a > b:
		return more
	}
	return same
}

// calculated returns the result for two whole numbers, or that of compute if one of the numbers is not whole.
func calculated(a, b scalar, operator string, ofWhole int, compute func(x, y float64) float64) scalar {
	if a.kind == whole && b.kind == whole {
		if overflows(operator, a.whole, b.whole) {
			return scalar{}
		}
		return scalar{kind: whole, whole: ofWhole}
	}
	x, isNumber := a.float()
	y, both := b.float()
	if !isNumber || !both {
		return scalar{}
	}
	return scalar{kind: real, real: compute(x, y)}
}

func searched(a, b scalar, find func(s, part string) bool) scalar {
	if a.kind != text || b.kind != text {
		return scalar{}
	}
	return truthOf(find(a.text, b.text))
}

// among returns a function for `a in [1, 2]`. The library has made a map of a list of texts.
func among(of quick, list ast.Node) quick {
	switch n := list.(type) {
	case *ast.ConstantNode:
		if texts, are := n.Value.(map[string]struct{}); are {
			return func(t *gstorm.Tuple) scalar {
				s := of(t)
				if s.kind != text {
					return scalar{}
				}
				_, found := texts[s.text]
				if !found && value.LooksLikeTime(s.text) {
					return scalar{}
				}
				return truthOf(found)
			}
		}
	case *ast.ArrayNode:
		constants := make([]scalar, len(n.Nodes))
		for i, item := range n.Nodes {
			if constants[i] = constantOf(item); constants[i].kind == unsure {
				return nil
			}
		}
		return func(t *gstorm.Tuple) scalar {
			s := of(t)
			if s.kind == unsure {
				return s
			}
			for _, c := range constants {
				if c.mayConvert(s) || s.mayConvert(c) {
					return scalar{}
				}
				if equal(c, s).whole == 1 {
					return truthOf(true)
				}
			}
			return truthOf(false)
		}
	}
	return nil
}

// output computes the value of an expression for a tuple whose Values are decoded. ok is false if only the machine knows it.
type output func(t *gstorm.Tuple) (value any, ok bool)

// outputOf returns a function for an expression, or nil if only the machine can compute it.
func (q quicker) outputOf(node ast.Node) output {
	if n, isChoice := node.(*ast.ConditionalNode); isChoice {
		when, then, otherwise := q.quickOf(n.Cond), q.outputOf(n.Exp1), q.outputOf(n.Exp2)
		if when == nil || then == nil || otherwise == nil {
			return nil
		}
		return func(t *gstorm.Tuple) (any, bool) {
			switch s := when(t); {
			case s.kind != truth:
				return nil, false
			case s.whole == 1:
				return then(t)
			}
			return otherwise(t)
		}
	}
	if _, is := q.fieldOf(node); is {
		return nil // a scalar does not keep the type of its value
	}
	of := q.quickOf(node)
	if of == nil {
		return nil
	}
	return func(t *gstorm.Tuple) (any, bool) {
		s := of(t)
		return s.value(), s.kind != unsure
	}
}
