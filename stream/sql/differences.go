package sql

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Columns is what is known about the fields that a query reads.
type Columns struct {
	// Samples has a value of some fields. It stands for the type of all their values.
	Samples map[string]any
	// Times are the fields that standard SQL reads as timestamps.
	Times []string
}

// Differences returns the places at which standard SQL could give other rows for a query that is valid in both dialects, in the order of the text.
// Any field may be null. Numbers count as equal if they differ only in zeros at their end or in the rounding of a quotient, and
// integers are assumed not to overflow.
func (q *Query) Differences(known Columns) []*Error {
	c := comparer{Query: q, Columns: known}
	if q.items == nil {
		for _, field := range known.Times {
			c.selected(field, q.steps[0].choices[0].at)
		}
	}
	for _, i := range q.items {
		c.selected(c.field(i.value), i.value.at)
		c.walk(i.value, false)
	}
	if q.where != nil {
		c.walk(q.where, true)
	}
	return c.found
}

// comparer finds the Differences of a query.
type comparer struct {
	*Query
	Columns
	found []*Error
}

func (c *comparer) add(at int, message string) {
	e := errorAt(c.text, at, "%s", message).(*Error)
	if !slices.ContainsFunc(c.found, func(other *Error) bool { return *other == *e }) {
		c.found = append(c.found, e)
	}
}

// selected checks a field whose value is a result.
func (c *comparer) selected(field string, at int) {
	if !slices.Contains(c.Times, field) {
		return
	}
	text, _ := c.Samples[field].(string)
	if t, ok := value.ISOTime(text); !ok || value.Export(t) != text {
		c.add(at, "the time in "+field+" keeps its spelling, but standard SQL writes it in ISO 8601 and UTC")
	}
}

// walk checks an expression and its operands. inCondition says that it is a part of WHERE.
func (c *comparer) walk(n *node, inCondition bool) {
	if difference := c.difference(n, inCondition); difference != "" {
		c.add(n.at, difference)
	}
	for _, arg := range n.args {
		if !inCondition && (n.form == caseForm || n.form == callForm && n.op == "coalesce") {
			c.selected(c.field(arg), arg.at)
		}
		c.walk(arg, inCondition)
	}
}

// difference says how the two dialects differ in the outermost operator or function of an expression; "": they don't.
func (c *comparer) difference(n *node, inCondition bool) string {
	switch n.form {
	case likeForm:
		if n.not && keepsNull(n.args[0]) {
			return "NOT LIKE is true for null, but null in standard SQL"
		}
	case callForm:
		return c.ofCall(n)
	case binaryForm:
		return c.ofOperator(n, inCondition)
	}
	return ""
}

func (c *comparer) ofCall(n *node) string {
	switch n.op {
	case "concat", "greatest", "least":
		if slices.ContainsFunc(n.args, mayBeNull) {
			return n.op + " is null if an argument is null, but standard SQL skips such arguments"
		}
	case "trim":
		if len(n.args) == 1 {
			return "trim removes all white space, but only spaces in standard SQL"
		}
	case "length":
		switch c.sample(n.args[0]).(type) {
		case []any, map[string]any:
			return "length counts the elements of a list or an object, but the characters of its text in standard SQL"
		}
	}
	return ""
}

func (c *comparer) ofOperator(n *node, inCondition bool) string {
	left, right := n.args[0], n.args[1]
	switch n.op {
	case "!=":
		if !n.is && !n.flag && (keepsNull(left) || keepsNull(right)) {
			return "<> and NOT before = are true if one side is null, but null in standard SQL"
		}
	case "in":
		if n.not && (keepsNull(left) || slices.ContainsFunc(right.args, keepsNull)) {
			return "NOT IN is true for null, but null in standard SQL"
		}
	case "+":
		if c.isText(left) && c.isText(right) {
			return "+ can concatenate strings, but only adds in standard SQL"
		}
	case "/":
		if inCondition && mayBeNull(right) {
			return "a division by zero in a condition is infinite, but a dead letter in standard SQL"
		}
	}
	return ""
}

// mayBeNull reports whether an expression is null for some row.
func mayBeNull(n *node) bool {
	switch {
	case n.form == nameForm, n.form == valueForm && n.op == "nil":
		return true
	case n.form == presentForm, n.is:
		return false
	case n.form == callForm && n.op == "coalesce":
		return !slices.ContainsFunc(n.args, func(arg *node) bool { return !mayBeNull(arg) })
	case n.form == caseForm:
		for i, arg := range n.args {
			if isResult := i%2 == 1 || i == len(n.args)-1; isResult && mayBeNull(arg) {
				return true
			}
		}
		return false
	}
	return slices.ContainsFunc(n.args, mayBeNull)
}

// keepsNull reports whether an expression can give a null that is unequal to other values. That of a calculation is not.
func keepsNull(n *node) bool {
	isCalculation := n.form != nameForm && n.form != valueForm && n.form != caseForm && (n.form != callForm || n.op != "coalesce")
	return !isCalculation && mayBeNull(n)
}

// path returns the field and the members that a name stands for, without its source; nil for other expressions.
func (c *comparer) path(n *node) []string {
	if n.form != nameForm {
		return nil
	}
	from := c.steps[0].choices[0]
	if len(n.parts) > 1 && (n.parts[0] == from.alias || slices.Contains(from.names, n.parts[0])) {
		return n.parts[1:]
	}
	return n.parts
}

// field returns the field that an expression is; "": it is something else.
func (c *comparer) field(n *node) string {
	if path := c.path(n); len(path) == 1 {
		return path[0]
	}
	return ""
}

// sample returns a value that has the type of a field or a literal; nil: it is not known.
func (c *comparer) sample(n *node) any {
	switch {
	case n.form == textForm:
		return n.op
	case n.form == callForm && n.op == "coalesce":
		return c.sample(n.args[0])
	case n.form != nameForm:
		return nil
	}
	var found any = c.Samples
	for _, name := range c.path(n) {
		object, _ := found.(map[string]any)
		found = object[name]
	}
	return found
}

func (c *comparer) isText(n *node) bool {
	_, is := c.sample(n).(string)
	return is || n.form == callForm && slices.Contains([]string{"lower", "upper", "trim", "replace", "concat"}, n.op)
}
