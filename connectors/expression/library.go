package expression

import (
	"math"
	"slices"
	"strconv"

	"github.com/expr-lang/expr"
	"github.com/expr-lang/expr/ast"
	"github.com/expr-lang/expr/builtin"
	"github.com/expr-lang/expr/checker"
	"github.com/expr-lang/expr/compiler"
	"github.com/expr-lang/expr/optimizer"
	"github.com/expr-lang/expr/parser"
	"github.com/expr-lang/expr/vm"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// unlimitedFunctions are exempt from the library's memory limit, which would refuse a field of a megabyte.
var unlimitedFunctions = []string{"string", "split", "splitAfter", "replace", "join", "toJSON", "toBase64"}

// noLimit is a memory limit that no call reaches.
const noLimit = math.MaxInt

// libraryFunction returns a function of the library, or nil if it needs the virtual machine for a closure or for its memory limit.
func libraryFunction(name string) func(a []any) any {
	switch f := builtin.Builtins[builtin.Index[name]]; {
	case f.Fast != nil:
		return func(a []any) any { return f.Fast(a[0]) }
	case f.Func != nil:
		return func(a []any) any {
			result, err := f.Func(a...)
			must(err)
			return result
		}
	case slices.Contains(unlimitedFunctions, name):
		return func(a []any) any {
			result, _, err := f.Safe(noLimit, a...)
			must(err)
			return result
		}
	}
	return nil
}

// delegate has the library's virtual machine compute a node that SQL has no counterpart of, such as a closure, a variable or a method.
// The machine calls back for each node inside it that has a rule, so it does no arithmetic itself.
func (l *lowering) delegate(node ast.Node) term {
	fields, readsAll := l.fieldsIn(node)
	l.readsAll = l.readsAll || readsAll
	tree := &parser.Tree{Node: node, Source: l.text}
	l.insertCallbacks(&tree.Node)
	_, err := checker.Check(tree, l.config)
	must(err)
	must(optimizer.Optimize(&tree.Node, l.config))
	compiled, err := compiler.Compile(tree, l.config)
	must(err)

	p, machine, scratch := l.program, new(vm.VM), map[string]any{}
	return nativeTerm(func(row value.Row) any {
		environment := scratch
		switch {
		case p.source == nil:
			environment = p.environment
		case readsAll:
			environment, _ = Environment(&gstorm.Tuple{Source: p.source, Values: row}) // it is decoded
		default:
			for _, f := range fields {
				scratch[f.Column.Name] = f.native(row)
			}
		}
		result, err := machine.Run(compiled, environment)
		clear(scratch) // do not keep the values alive
		if l.nullable && blamesNull(err) {
			return nil
		}
		if err != nil {
			panic(err)
		}
		return result
	})
}

// fieldsIn returns the fields that a node may read, and whether it uses $env other than to name one of them.
func (l *lowering) fieldsIn(node ast.Node) (fields []term, readsAll bool) {
	seen, uses := map[string]bool{}, 0
	ast.Walk(&node, visitor(func(node *ast.Node) {
		_, isName := (*node).(*ast.IdentifierNode)
		name, isField := fieldOf(*node)
		if isName && !isField { // $env
			uses++
		} else if isField && !isName { // $env["name"]
			uses--
		}
		if isField && !seen[name] {
			seen[name] = true
			fields = append(fields, l.field(name, nil))
		}
	}))
	return fields, uses > 0
}

// insertCallbacks replaces the nodes that have a rule by calls of it, and calls unlimitedFunctions outside of the machine.
func (l *lowering) insertCallbacks(root *ast.Node) {
	var edits []func() // made afterwards, because the types of operands follow from the original tree
	replace := func(node *ast.Node, compute eval.Func, operands ...*ast.Node) {
		name := " " + strconv.Itoa(len(l.config.Functions)) // it is no identifier, so no field has it
		expr.Function(name, func(a ...any) (any, error) { return compute(a), nil })(l.config)
		edits = append(edits, func() {
			var arguments []ast.Node
			for _, operand := range operands {
				arguments = append(arguments, *operand)
			}
			ast.Patch(node, callOf(name, arguments))
		})
	}
	ast.Walk(root, visitor(func(node *ast.Node) {
		if r := l.ruleOf(*node); r != nil {
			replace(node, r.function(), r.operands...)
		} else if n, isBuiltin := (*node).(*ast.BuiltinNode); isBuiltin && slices.Contains(unlimitedFunctions, n.Name) {
			var operands []*ast.Node
			for i := range n.Arguments {
				operands = append(operands, &n.Arguments[i])
			}
			replace(node, libraryFunction(n.Name), operands...)
		}
		switch n := (*node).(type) {
		case *ast.MemberNode:
			if kind := l.kindOf(n.Node); isTime(kind) && n.Method {
				replace(&n.Node, func(a []any) any { return nativeTime(kind, a[0]) }, &n.Node)
			}
		case *ast.CallNode:
			_, name := methodOf(n)
			if len(n.Arguments) != 1 || !slices.Contains([]string{"Add", "Sub", "Before", "After", "Equal", "Compare", "Round", "Truncate"}, name) {
				break
			}
			if kind := l.kindOf(n.Arguments[0]); isTime(kind) {
				replace(&n.Arguments[0], func(a []any) any { return timeArgument(kind, a[0]) }, &n.Arguments[0])
			}
		case *ast.BuiltinNode:
			if keyOf := map[string]func(any) any{"sortBy": orderKey, "groupBy": groupKey}[n.Name]; keyOf != nil {
				key := &n.Arguments[1].(*ast.PredicateNode).Node
				replace(key, func(a []any) any { return keyOf(a[0]) }, key)
			}
		}
	}))
	for _, edit := range edits {
		edit()
	}
}
