package expression

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/parser"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/typed"
)

// TypesOf is TypeOf for named expressions.
func TypesOf(expressions []catalog.Pair, fields gstorm.Types) gstorm.Types {
	results := gstorm.Types{}
	for _, e := range expressions {
		results[e.Name] = TypeOf(fmt.Sprint(e.Value), fields)
	}
	return results
}

// TypeOf returns the type of an expression's result, as far as it follows from the declared types of the fields; "": it does not.
func TypeOf(text string, fields gstorm.Types) string {
	tree, err := parser.Parse(text)
	if err != nil || len(fields) == 0 {
		return ""
	}
	if t := typeOf(tree.Node, fields); !typed.IsAny(t) {
		return typed.Text(t)
	}
	return ""
}

func typeOf(node ast.Node, fields gstorm.Types) value.Type {
	if len(fields) == 0 {
		return value.Type{}
	}
	if f, is := (quicker{}).fieldOf(node); is {
		return typed.Of(fields, f.name)
	}
	switch n := node.(type) {
	case *ast.ChainNode:
		return typeOf(n.Node, fields)
	case *ast.MemberNode:
		return memberType(typeOf(n.Node, fields), n.Property)
	case *ast.ArrayNode:
		return rowType(n.Nodes, fields)
	case *ast.UnaryNode:
		return decimalIfAny(fields, n.Node)
	case *ast.ConditionalNode:
		return eitherType(n.Exp1, n.Exp2, fields)
	case *ast.BinaryNode:
		if n.Operator == "??" {
			return eitherType(n.Left, n.Right, fields)
		} else if calculations[n.Operator] != nil {
			return decimalIfAny(fields, n.Left, n.Right)
		}
	case *ast.CallNode: // an operator that was replaced already
		if name, is := n.Callee.(*ast.IdentifierNode); is && (name.Value == " calculate" || name.Value == " call") {
			return decimalIfAny(fields, n.Arguments[1:]...)
		}
	case *ast.BuiltinNode:
		if exactFunctions[n.Name] != nil {
			return decimalIfAny(fields, n.Arguments...)
		} else if len(n.Arguments) > 0 && (n.Name == "take" || n.Name == "sortBy" || n.Name == "reverse" || n.Name == "filter") {
			return typeOf(n.Arguments[0], fields)
		}
	}
	return value.Type{}
}

func decimalIfAny(fields gstorm.Types, operands ...ast.Node) value.Type {
	for _, operand := range operands {
		if typeOf(operand, fields).Kind == value.Exact {
			return value.Exact.Type()
		}
	}
	return value.Type{}
}

// eitherType returns the type of a choice. The other side of a decimal may be a number in the text, and that of any type nil.
func eitherType(a, b ast.Node, fields gstorm.Types) value.Type {
	x, y := typeOf(a, fields), typeOf(b, fields)
	if typed.IsAny(x) {
		x, y, b = y, x, a
	}
	_, isNumber := constantOf(b).float()
	switch {
	case typed.Text(x) == typed.Text(y) || constantOf(b).kind == null:
		return x
	case x.Kind == value.Exact && (isNumber || y.Kind.Numeric()):
		return x.Loose()
	}
	return value.Type{}
}

func memberType(of value.Type, property ast.Node) value.Type {
	for _, f := range of.Fields {
		if name, is := property.(*ast.StringNode); is && name.Value == f.Name {
			return f.Type
		}
	}
	return of.Inner()
}

// rowType returns the type of a list in the text, whose elements differ.
func rowType(elements []ast.Node, fields gstorm.Types) value.Type {
	row, some := value.Type{Kind: value.Struct}, false
	for i, element := range elements {
		t := typeOf(element, fields)
		name := "_" + strconv.Itoa(i+1)
		if f, is := (quicker{}).fieldOf(element); is && !slices.ContainsFunc(row.Fields, func(other value.Field) bool { return other.Name == f.name }) {
			name = f.name
		}
		row.Fields, some = append(row.Fields, value.Field{Name: name, Type: t}), some || !typed.IsAny(t)
	}
	if !some {
		return value.Type{}
	}
	return row
}
