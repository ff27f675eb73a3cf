package sql

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// level says how strongly an expression in the language of filter holds together. An operand of a lower level gets brackets.
type level int

const (
	choosing    level = iota // a ? b : c
	either                   // or
	both                     // and
	comparing                // ==, in
	adding                   // +
	multiplying              // *
	signed                   // -a
	single                   // a name, a value, a call
)

// operators are the levels of operators.
var operators = map[string]level{
	"or": either, "and": both, "==": comparing, "!=": comparing, "<": comparing, "<=": comparing, ">": comparing, ">=": comparing, "in": comparing,
	"+": adding, "-": adding, "*": multiplying, "/": multiplying, "%": multiplying,
}

// functions are the functions of queries, with their names in the language of filter and how many arguments they have.
var functions = map[string]struct {
	name        string
	least, most int
}{
	"lower": {"lower", 1, 1}, "upper": {"upper", 1, 1}, "trim": {"trim", 1, 2}, "length": {"len", 1, 1}, "len": {"len", 1, 1}, "replace": {"replace", 3, 3},
	"split": {"split", 2, 2}, "abs": {"abs", 1, 1}, "round": {"round", 1, 1}, "floor": {"floor", 1, 1}, "ceil": {"ceil", 1, 1}, "int": {"int", 1, 1},
	"float": {"float", 1, 1}, "string": {"string", 1, 1}, "greatest": {"max", 2, 99}, "least": {"min", 2, 99}, "coalesce": {"", 2, 99}, "concat": {"", 2, 99},
}

// functionNames returns the names of all functions, sorted.
func functionNames() []string {
	var names []string
	for name := range functions {
		names = append(names, name)
	}
	for name := range aggregates {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
}

// renderer writes an expression twice: as a tree, which is computed (tree.go), and as a text in the language of the built-in bolt filter,
// with conditions that keep nil out of calculations. People read the text, and stored state is matched by it, so it must not change. The
// methods panic with an *Error at an error.
type renderer struct {
	*parser
	field     func(n *node) reference // returns what stands for a name
	aggregate func(n *node) reference // returns what stands for an aggregate
	formula   bool                    // the expression is one of aggregates, whose text has no conditions
	present   []string                // what is not nil where the next part of the expression is computed
}

// operand returns an expression, in brackets if it is of a lower level.
func (r *renderer) operand(n *node, least level) string {
	text, own := r.render(n)
	if own < least {
		return "(" + text + ")"
	}
	return text
}

// truth returns an operand of AND, OR or WHEN, where a flag that is null does not hold.
func (r *renderer) truth(n *node, least level) string {
	if n.whole() {
		return "(" + r.operand(n, single) + " ?? false)"
	}
	return r.operand(n, least)
}

func (r *renderer) operands(args []*node, least level, between string) string {
	texts := make([]string, len(args))
	for i, arg := range args {
		texts[i] = r.operand(arg, least)
	}
	return strings.Join(texts, between)
}

// alone calls render, and then forgets what it has made sure of.
func (r *renderer) alone(render func() string) string {
	before := len(r.present)
	defer func() { r.present = r.present[:before] }()
	return render()
}

// value returns an expression that is nil if it computes with nil.
func (r *renderer) value(n *node) string { return r.valued(n, choosing) }

func (r *renderer) valued(n *node, least level) string {
	return r.alone(func() string {
		var missing []string
		if !n.whole() && n.form != caseForm {
			missing = r.missing(n)
		}
		if len(missing) == 0 {
			return r.operand(n, least)
		}
		text := strings.Join(missing, " == nil or ") + " == nil ? nil : " + r.operand(n, either)
		if least > choosing {
			return "(" + text + ")"
		}
		return text
	})
}

// whole reports whether the expression is something that can be nil, and no calculation: a field, an aggregate, or one of several fields.
func (n *node) whole() bool {
	return n.form == nameForm || n.aggregate() != "" ||
		n.form == callForm && n.op == "coalesce" && !slices.ContainsFunc(n.args, func(arg *node) bool { return arg.form != nameForm })
}

// missing returns what an expression computes with and what can be nil. These are present from then on.
func (r *renderer) missing(nodes ...*node) (texts []string) {
	for _, n := range nodes {
		switch {
		case r.formula:
		case n.whole():
			if text := r.operand(n, single); !slices.Contains(r.present, text) {
				texts, r.present = append(texts, text), append(r.present, text)
			}
		case n.form == minusForm, n.form == callForm && n.op != "coalesce", n.form == binaryForm && operators[n.op] > comparing:
			texts = append(texts, r.missing(n.args...)...)
		}
	}
	return texts
}

// computed returns the operands that are more than a field. Operators such as == can have nil on either side, but not a calculation with it.
func computed(nodes []*node) (found []*node) {
	for _, n := range nodes {
		if n.form == listForm {
			found = append(found, computed(n.args)...)
		} else if !n.whole() && n.form != caseForm {
			found = append(found, n)
		}
	}
	return found
}

// condition returns a comparison behind the conditions that its operands are not nil.
func (r *renderer) condition(operands []*node, compare func() string) (string, level) {
	missing := r.missing(operands...)
	if len(missing) == 0 {
		return compare(), comparing
	}
	return strings.Join(missing, " != nil and ") + " != nil and " + compare(), both
}

func (r *renderer) render(n *node) (string, level) {
	switch n.form {
	case nameForm:
		return r.field(n).text, single
	case valueForm:
		return n.op, single
	case textForm:
		return strconv.Quote(n.op), single
	case minusForm:
		return "-" + r.operand(n.args[0], single), signed
	case binaryForm:
		return r.binary(n)
	case likeForm:
		operator, pattern := like(n.op)
		if n.not && operator == "==" {
			operator = "!="
		} else if n.not {
			operator = "not " + operator
		}
		return r.condition(computed(n.args), func() string { return r.operand(n.args[0], adding) + " " + operator + " " + strconv.Quote(pattern) })
	case listForm:
		return "[" + r.operands(n.args, choosing, ", ") + "]", single
	case presentForm:
		value := r.valued(n.args[0], adding)
		if n.not {
			return value + " == nil", comparing
		}
		r.present = append(r.present, value)
		return value + " != nil", comparing
	case caseForm:
		last := len(n.args) - 1
		text := r.valued(n.args[last], either)
		for i := last - 2; i >= 0; i -= 2 {
			when := r.alone(func() string { return r.truth(n.args[i], either) })
			text = when + " ? " + r.valued(n.args[i+1], either) + " : " + text
		}
		return text, choosing
	}
	return r.call(n), single
}

func (r *renderer) binary(n *node) (string, level) {
	own := operators[n.op]
	left, right := n.args[0], n.args[1]
	switch {
	case own == either:
		return r.alone(func() string { return r.truth(left, own) }) + " or " + r.alone(func() string { return r.truth(right, own) }), own
	case own == both:
		return r.truth(left, own) + " and " + r.truth(right, own), own
	case own > comparing:
		return r.operand(left, own) + " " + n.op + " " + r.operand(right, own+1), own
	}
	op, operands := n.op, n.args
	if n.not {
		op = "not " + op
	}
	if op == "==" || op == "!=" || n.op == "in" {
		operands = computed(operands)
	}
	if op == "==" && left.whole() && right.whole() { // null is not equal to null
		operands = []*node{left}
	}
	return r.condition(operands, func() string { return r.operand(left, adding) + " " + op + " " + r.operand(right, adding) })
}

func (r *renderer) call(n *node) string {
	if n.aggregate() != "" {
		return r.aggregate(n).text
	}
	f, known := functions[n.op]
	switch {
	case !known:
		r.failAt(n.at, "there is no function %s%s", n.op, meant(n.op, functionNames()))
	case len(n.args) < f.least || len(n.args) > f.most:
		r.failAt(n.at, "%s has %s, not %d", n.op, argumentCount(f.least, f.most), len(n.args))
	case n.op == "coalesce":
		texts := make([]string, len(n.args))
		for i, arg := range n.args {
			texts[i] = r.valued(arg, single)
		}
		return "(" + strings.Join(texts, " ?? ") + ")"
	case r.formula && aggregates[f.name] != "": // the bolt window would take max for the aggregate
		f.name = n.op
	case n.op == "concat":
		texts := make([]string, len(n.args))
		for i, arg := range n.args {
			if texts[i] = r.operand(arg, choosing); arg.form != textForm {
				texts[i] = "string(" + texts[i] + ")"
			}
		}
		return "(" + strings.Join(texts, " + ") + ")"
	}
	return f.name + "(" + r.operands(n.args, choosing, ", ") + ")"
}

func argumentCount(least, most int) string {
	switch {
	case most == 1:
		return "1 argument"
	case least == most:
		return fmt.Sprintf("%d arguments", least)
	case most == 99:
		return fmt.Sprintf("%d or more arguments", least)
	}
	return fmt.Sprintf("%d to %d arguments", least, most)
}

// like returns the operator and the text that compare in the same way as a pattern of LIKE.
func like(pattern string) (operator, text string) {
	inner := strings.TrimSuffix(strings.TrimPrefix(pattern, "%"), "%")
	if strings.ContainsAny(inner, "%_") || pattern == "%" {
		expression := regexp.QuoteMeta(pattern)
		return "matches", "(?s)^" + strings.NewReplacer("%", ".*", "_", ".").Replace(expression) + "$"
	}
	switch {
	case inner == pattern:
		return "==", inner
	case strings.HasPrefix(pattern, "%") && strings.HasSuffix(pattern, "%"):
		return "contains", inner
	case strings.HasPrefix(pattern, "%"):
		return "endsWith", inner
	}
	return "startsWith", inner
}

// plainName matches names that the language of filter takes as they are, unless they are words of that language.
var plainName = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)

// expressionWords are the words of the language of filter.
var expressionWords = []string{"not", "in", "or", "and", "matches", "contains", "startsWith", "endsWith", "let", "if", "else", "true", "false", "nil"}

// isPlain reports whether a name can stand in an expression as it is.
func isPlain(name string) bool {
	return plainName.MatchString(name) && !slices.Contains(expressionWords, name)
}

// fieldText returns an expression for a field and members of its value.
func fieldText(field string, members []string) string {
	if !isPlain(field) {
		field = "$env[" + strconv.Quote(field) + "]"
	}
	return field + memberText(members)
}

// memberText returns what follows a value to take a member of it; nil has only nil members.
func memberText(members []string) string {
	var b strings.Builder
	for _, m := range members {
		if isPlain(m) {
			b.WriteString("?." + m)
		} else {
			b.WriteString("?.[" + strconv.Quote(m) + "]")
		}
	}
	return b.String()
}
