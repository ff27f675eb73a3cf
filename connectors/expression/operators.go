package expression

import (
	"slices"
	"strings"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// exactOperators replaces operators and functions of an expression by those of numbers.go. It has the declared types of the fields.
type exactOperators gstorm.Types

// options returns what compiles an expression with these operators. Their names are no identifiers, so no field has them.
func (o exactOperators) options() []expr.Option {
	return []expr.Option{
		expr.Patch(o),
		expr.Function(" calculate", func(a ...any) (any, error) { return calculate(a[0].(string), a[1], a[2]), nil }),
		expr.Function(" compare", func(a ...any) (any, error) { return compare(a[0].(string), a[1], a[2]), nil }, new(func(string, any, any) bool)),
		expr.Function(" in", func(a ...any) (any, error) { return isIn(a[0], a[1]), nil }, new(func(any, any) bool)),
		expr.Function(" order", func(a ...any) (any, error) { return orderKey(a[0]), nil }),
		expr.Function(" time", func(a ...any) (any, error) { return nativeTime(value.Kind(a[0].(int)), a[1]), nil }),
		expr.Function(" float", func(a ...any) (any, error) { return Plain(a[0]), nil }),
		expr.Function(" exact", func(a ...any) (any, error) { return asExact(a[0]), nil }),
		expr.Function(" power", func(a ...any) (any, error) { return power(a[0], a[1]), nil }),
		expr.Function(" call", func(a ...any) (any, error) { return callExact(a[0].(string), a[1:]) }),
	}
}

// roundsToDecimals gives the function round a second argument, the number of decimals.
type roundsToDecimals struct{}

func (r roundsToDecimals) options() []expr.Option {
	return []expr.Option{expr.Patch(r), expr.Function(" round", func(a ...any) (any, error) { return roundTo(a[0], a[1]), nil })}
}

// Visit implements ast.Visitor.
func (roundsToDecimals) Visit(node *ast.Node) {
	if n, is := (*node).(*ast.BuiltinNode); is && n.Name == "round" && len(n.Arguments) == 2 {
		ast.Patch(node, callOf(" round", n.Arguments...))
	}
}

// Visit implements ast.Visitor.
func (o exactOperators) Visit(node *ast.Node) {
	switch n := (*node).(type) {
	case *ast.BinaryNode:
		if replacement := o.binary(n); replacement != nil {
			ast.Patch(node, replacement)
		}
	case *ast.UnaryNode:
		if n.Operator == "-" && o.kindOf(n.Node) == value.Exact {
			ast.Patch(node, callOf(" calculate", &ast.StringNode{Value: "*"}, o.exact(n.Node), &ast.IntegerNode{Value: -1}))
		}
	case *ast.MemberNode:
		if kind := o.kindOf(n.Node); isTime(kind) && n.Method {
			n.Node = asTime(kind, n.Node)
		}
	case *ast.BuiltinNode:
		if n.Name == "sum" && len(n.Arguments) == 2 {
			n.Arguments = []ast.Node{&ast.BuiltinNode{Name: "map", Arguments: n.Arguments}}
		}
		if exactFunctions[n.Name] != nil {
			for i, argument := range n.Arguments {
				n.Arguments[i] = o.exact(argument)
			}
			ast.Patch(node, callOf(" call", append([]ast.Node{&ast.StringNode{Value: n.Name}}, n.Arguments...)...))
		} else if n.Name == "float" {
			n.Arguments[0] = callOf(" float", n.Arguments[0])
		} else if n.Name == "sort" && o.kindOf(n) == value.Array {
			key := &ast.PredicateNode{Node: callOf(" order", &ast.PointerNode{})}
			n.Name, n.Arguments = "sortBy", slices.Insert(n.Arguments, 1, ast.Node(key))
		} else if n.Name == "sortBy" && len(n.Arguments) > 1 {
			if key, is := n.Arguments[1].(*ast.PredicateNode); is {
				key.Node = callOf(" order", key.Node)
			}
		}
	}
}

func callOf(function string, arguments ...ast.Node) ast.Node {
	return &ast.CallNode{Callee: &ast.IdentifierNode{Value: function}, Arguments: arguments}
}

// binary returns what replaces an operator; nil: the library's own is right.
func (o exactOperators) binary(n *ast.BinaryNode) ast.Node {
	_, isRange := n.Right.(*ast.BinaryNode)
	left, right := o.kindOf(n.Left), o.kindOf(n.Right)
	switch {
	case constantOf(n.Left).kind == null || constantOf(n.Right).kind == null:
	case n.Operator == "==" && constantOf(n.Left).kind == whole && constantOf(n.Right).kind == whole: // folded, as for quick expressions
	case o.isAboutTimes(n):
		if comparisons[n.Operator] != nil { // a string on the other side is of the same kind
			left, right = timeKind(left, right), timeKind(right, left)
		}
		return &ast.BinaryNode{Operator: n.Operator, Left: asTime(left, n.Left), Right: asTime(right, n.Right)}
	case o.isTextual(n):
	case n.Operator == "**" || n.Operator == "^":
		return callOf(" power", o.exact(n.Left), n.Right)
	case calculations[n.Operator] != nil:
		return callOf(" calculate", &ast.StringNode{Value: n.Operator}, o.exact(n.Left), o.exact(n.Right))
	case comparisons[n.Operator] != nil:
		return callOf(" compare", &ast.StringNode{Value: n.Operator}, n.Left, n.Right)
	case n.Operator == "in" && !isRange && !o.listsOnlyText(n.Right):
		return callOf(" in", n.Left, n.Right)
	}
	return nil
}

// isAboutTimes reports whether an operator computes with or compares a declared time or interval. Appending text to one is neither.
func (o exactOperators) isAboutTimes(n *ast.BinaryNode) bool {
	left, right := o.kindOf(n.Left), o.kindOf(n.Right)
	if comparisons[n.Operator] != nil {
		return isTime(left) || isTime(right)
	}
	return timeResult(n.Operator, left, right) != value.Any
}

// timeKind returns the kind of an operand if it is a time or an interval, and otherwise that of the other one.
func timeKind(own, other value.Kind) value.Kind {
	if isTime(own) {
		return own
	}
	return other
}

func asTime(kind value.Kind, operand ast.Node) ast.Node {
	return callOf(" time", &ast.IntegerNode{Value: int(kind)}, operand)
}

// exact returns an operand as a decimal if that is its type. Aggregates and stored tuples have a float or an int for a short one.
func (o exactOperators) exact(operand ast.Node) ast.Node {
	if o.kindOf(operand) != value.Exact {
		return operand
	}
	return callOf(" exact", operand)
}

func (o exactOperators) listsOnlyText(node ast.Node) bool {
	list, is := node.(*ast.ArrayNode)
	for i := 0; is && i < len(list.Nodes); i++ {
		is = o.isText(list.Nodes[i], "==")
	}
	return is
}

// isTextual reports whether an operator is about text, whatever the strings look like.
func (o exactOperators) isTextual(n *ast.BinaryNode) bool {
	if o.kindOf(n.Left).Numeric() || o.kindOf(n.Right).Numeric() {
		return false
	}
	return o.isText(n.Left, n.Operator) || o.isText(n.Right, n.Operator)
}

// isText reports whether an operand is a STRING field or a literal that means text. As in SQL, a literal that is a time or has a point
// is compared as a time or number, but code < "200" is about text.
func (o exactOperators) isText(node ast.Node, operator string) bool {
	literal, isLiteral := node.(*ast.StringNode)
	if !isLiteral {
		return o.kindOf(node) == value.Text
	}
	_, isNumber := value.Numeral(literal.Value)
	return operator == "+" || !value.LooksLikeTime(literal.Value) && (!isNumber || !strings.Contains(literal.Value, "."))
}

func (o exactOperators) kindOf(node ast.Node) value.Kind { return typeOf(node, gstorm.Types(o)).Kind }
