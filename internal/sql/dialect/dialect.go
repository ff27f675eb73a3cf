// Package dialect compiles the expressions of the first SQL dialect for the typed evaluator. It is pure.
//
// An expression is a tree that JSON can carry in the options of a built-in bolt: null, a boolean, a string, or a list of an operator and
// its operands. The operators are those of package eval, Field, Number, and the ones in which the dialect is its own:
//
//	compare.go    its streams have no declared types, so the values decide how they are compared; <> is true for null
//	functions.go  / does not truncate, integers don't overflow, functions of null are null, and the sum of nothing is 0
package dialect

import (
	"encoding/json"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Operators whose operands are strings, not expressions.
const (
	Field  = "field"  // the name of a field, then members of its value
	Number = "number" // its digits
)

// Use says what an expression is for.
type Use int

// The uses. They differ in what a division by zero gives.
const (
	Value     Use = iota // an error
	Condition            // infinity, or null for 0 / 0. The result is a boolean
	Formula              // null. It computes with aggregates, so there is no tuple to blame
)

// Program is a compiled expression. One goroutine at a time may use it.
type Program struct {
	// Fields are the fields that it reads, and Row is where the caller puts their values, as tuples have them.
	Fields []string
	Row    value.Row

	use  Use
	warn func(difference string)
	eval eval.Func
}

// Compile compiles a tree. The program calls warn whenever a result differs from that of standard SQL.
func Compile(tree any, use Use, warn func(difference string)) (*Program, error) {
	p := &Program{use: use, warn: warn}
	err := value.Catch(func() {
		e := p.compile(tree)
		if use == Condition {
			if kind := e.Type.Kind; kind > value.Boolean {
				value.Fail("a boolean is expected, not %s", kind)
			}
			e = eval.Argument(e, 'b')
		}
		p.eval = e.Eval
	})
	p.Row = make(value.Row, len(p.Fields))
	return p, err
}

// Run returns the value for Row, in a form that tuples can have.
func (p *Program) Run() (result any, err error) {
	err = value.Catch(func() { result = exported(p.eval(p.Row)) })
	return result, err
}

// split returns the operator and the operands of a tree; "": it is a constant.
func split(tree any) (operator string, operands []any) {
	if list, _ := tree.([]any); len(list) > 0 {
		operator, _ = list[0].(string)
		return operator, list[1:]
	}
	return "", nil
}

func (p *Program) compile(tree any) eval.Expr {
	switch tree.(type) {
	case nil, bool, string:
		return eval.Constant(tree)
	}
	operator, operands := split(tree)
	switch {
	case len(operands) == 0:
		value.Fail("%v is no expression", tree)
	case operator == Field:
		return p.field(operands)
	case operator == Number:
		return eval.Constant(imported(json.Number(value.String(operands[0]))))
	case comparisons[operator] != nil, operator == "IN", operator == "NOT IN":
		return p.comparison(operator, operands)
	}
	args := make([]eval.Expr, len(operands))
	for i, operand := range operands {
		args[i] = p.compile(operand)
	}
	if operator == "NOT LIKE" {
		return p.notLike(args[0], operands[0])
	}
	return p.call(operator, args)
}

// column returns the index of a field in Row.
func (p *Program) column(name any) int {
	if !slices.Contains(p.Fields, value.String(name)) {
		p.Fields = append(p.Fields, value.String(name))
	}
	return slices.Index(p.Fields, value.String(name))
}

func (p *Program) field(path []any) eval.Expr {
	column, members := p.column(path[0]), path[1:]
	return eval.Expr{Eval: func(row value.Row) any {
		v := row[column]
		for _, name := range members {
			object, is := v.(map[string]any)
			if !is && v != nil {
				if object, is = value.Import(v).(map[string]any); !is {
					value.Fail("%s has no member %s", value.Show(value.Import(v)), name)
				}
			}
			v = object[value.String(name)]
		}
		return imported(v)
	}}
}

// imported converts a value of a tuple. All numbers are exact, however they are spelled.
func imported(v any) any {
	if text, is := v.(json.Number); is {
		if n, ok := value.Numeral(string(text)); ok {
			v = n
		} else {
			v = value.Import(v)
		}
		if _, rounded := v.(float64); !rounded {
			return v
		}
	}
	if f, is := v.(float64); is {
		return value.FromFloat(f)
	}
	return value.Import(v)
}

// exported converts a result to the types that the other expressions of built-in bolts give.
func exported(v any) any {
	switch v := v.(type) {
	case int64:
		return int(v)
	case *value.Decimal:
		return value.Plain(v)
	case float64:
		return value.Finite(v)
	case []any:
		list := make([]any, len(v))
		for i, element := range v {
			list[i] = exported(element)
		}
		return list
	case map[string]any:
		object := make(map[string]any, len(v))
		for name, member := range v {
			object[name] = exported(member)
		}
		return object
	}
	return v
}
