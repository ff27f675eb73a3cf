package sql

import (
	"strings"

	"github.com/gstorm/gstorm/internal/sql/dialect"
)

// reference is what a name or an aggregate stands for: as text, and as a tree of package dialect.
type reference struct {
	text string
	tree any
}

// fieldReference returns the reference of a field and members of its value.
func fieldReference(field string, members ...string) reference {
	tree := []any{dialect.Field, field}
	for _, m := range members {
		tree = append(tree, m)
	}
	return reference{fieldText(field, members), tree}
}

// treeNames are the names that trees have for operators and functions, unless that is their own in upper case.
var treeNames = map[string]string{
	"==": "=", "!=": "<>", "len": "LENGTH", "startsWith": "STARTS_WITH", "endsWith": "ENDS_WITH", "contains": "CONTAINS",
}

// tree returns an expression for package dialect. The renderer has checked it when it wrote the text.
func (r *renderer) tree(n *node) any {
	with := func(operator string, args ...*node) []any {
		tree := []any{operator}
		for _, arg := range args {
			tree = append(tree, r.tree(arg))
		}
		return tree
	}
	switch {
	case n.form == nameForm:
		return r.field(n).tree
	case n.aggregate() != "":
		return r.aggregate(n).tree
	case n.form == textForm:
		return n.op
	case n.form == valueForm && n.op == "nil":
		return nil
	case n.form == valueForm && (n.op == "true" || n.op == "false"):
		return n.op == "true"
	case n.form == valueForm:
		return []any{dialect.Number, n.op}
	case n.form == minusForm && n.args[0].form == valueForm && n.args[0].op[0] <= '9':
		return []any{dialect.Number, "-" + n.args[0].op}
	case n.form == minusForm:
		return []any{"-", []any{dialect.Number, "0"}, r.tree(n.args[0])}
	case n.form == presentForm:
		return wrapped("NOT", !n.not, with("IS NULL", n.args...))
	case n.flag:
		return wrapped("NOT", n.op == "!=", with("NOT", n.args[0]))
	case n.is:
		return wrapped("NOT", n.op == "!=", with("IS "+strings.ToUpper(n.args[1].op), n.args[0]))
	case n.form == likeForm:
		if operator, part := like(n.op); operator != "==" && operator != "matches" {
			return wrapped("NOT LIKE", n.not, append(with(treeNames[operator], n.args...), part))
		}
		return wrapped("NOT LIKE", n.not, append(with("LIKE", n.args...), n.op))
	case n.form == caseForm:
		return with("CASE", n.args...)
	case n.form == binaryForm && n.op == "in":
		return with(map[bool]string{false: "IN", true: "NOT IN"}[n.not], append(n.args[:1:1], n.args[1].args...)...)
	case treeNames[n.op] != "":
		return with(treeNames[n.op], n.args...)
	}
	return with(strings.ToUpper(n.op), n.args...)
}

// wrapped returns a tree, as the operand of an operator if that is needed.
func wrapped(operator string, needed bool, tree any) any {
	if needed {
		return []any{operator, tree}
	}
	return tree
}

// trees is the option sql of a built-in bolt (expression.SQL).
type trees []any

// add adds the tree of an expression, after it has compiled it, so that an error about types, as in 'a' - 1, has the place in the query.
func (t *trees) add(key string, r *renderer, n *node, use dialect.Use) {
	tree := r.tree(n)
	if _, err := dialect.Compile(tree, use, func(string) {}); err != nil && use == dialect.Condition {
		r.failAt(n.at, "the condition can't be computed: %v", err)
	} else if err != nil {
		r.failAt(n.at, "the value can't be computed: %v", err)
	}
	if list, _ := tree.([]any); len(list) != 2 || list[0] != dialect.Field || use == dialect.Condition { // the text of a field keeps its value exactly
		*t = append(*t, map[string]any{key: tree})
	}
}

// into adds the option to others, and returns them.
func (t trees) into(options map[string]any) map[string]any {
	if len(t) > 0 {
		options["sql"] = []any(t)
	}
	return options
}
