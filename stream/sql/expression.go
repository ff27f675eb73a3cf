package sql

import (
	"slices"
	"strings"
)

// maxDepth is how deep expressions may be nested.
const maxDepth = 100

// form says what an expression is.
type form int

const (
	nameForm    form = iota // parts: a field, perhaps after its source, and members of its value
	valueForm               // op: a number, true, false or nil, as in the language of filter
	textForm                // op: the text
	callForm                // op: the function in lower case; args
	starForm                // the * of count(*)
	minusForm               // args: the value
	binaryForm              // op: an operator of the language of filter
	likeForm                // args: the value; op: the pattern
	listForm                // args: the values
	caseForm                // args: conditions, each with its result, then that of ELSE
	presentForm             // args: what is not null
)

// node is an expression, or a part of one.
type node struct {
	form     form
	op       string
	args     []*node
	parts    []string
	distinct bool // of a call: count(DISTINCT x)
	not      bool // of likeForm, presentForm and the operator in
	is       bool // of a comparison: it is IS TRUE or the like, which is never null
	flag     bool // of a comparison with false: it stands for NOT, or with != for NOT NOT
	quoted   bool // the name was written in double quotes
	at       int
}

// reserved are the words that can't begin an expression. A field with such a name is written in double quotes.
var reserved = []string{"select", "from", "where", "group", "having", "into", "window", "within", "by", "and", "or", "in", "is", "like", "between", "when", "then", "else", "end", "as", "join", "on", "using"}

func (p *parser) expression() *node {
	if p.depth++; p.depth > maxDepth {
		p.fail(p.peek(), "the expression is nested more than %d deep", maxDepth)
	}
	defer func() { p.depth-- }()
	return p.binary(p.conjunction, map[string]string{"or": "or"})
}

func (p *parser) conjunction() *node {
	return p.binary(p.negation, map[string]string{"and": "and"})
}

// binary parses operands of an operator that is applied from left to right.
func (p *parser) binary(operand func() *node, operators map[string]string) *node {
	left := operand()
	for {
		t := p.peek()
		op, found := operators[strings.ToLower(t.text)]
		if !found || t.kind != word && t.kind != symbol {
			return left
		}
		p.next()
		left = compared(op, left, operand())
	}
}

// compared returns a binary expression.
func compared(op string, left, right *node) *node {
	return &node{form: binaryForm, op: op, args: []*node{left, right}, at: left.at}
}

func (p *parser) negation() *node {
	not := false
	for p.take("not") {
		not = !not
	}
	n := p.comparison()
	if not {
		return n.negated()
	}
	return n
}

// opposites are the operators that are true when others are false.
var opposites = map[string]string{"==": "!=", "!=": "==", "<": ">=", ">=": "<", ">": "<=", "<=": ">", "and": "or", "or": "and"}

// negated returns the condition that is true when this one is false. A condition that compares null with < or > is neither.
func (n *node) negated() *node {
	opposite := *n
	switch {
	case n.form == likeForm, n.form == presentForm, n.form == binaryForm && n.op == "in":
		opposite.not = !n.not
	case n.form == binaryForm && (n.op == "and" || n.op == "or"):
		opposite.op, opposite.args = opposites[n.op], []*node{n.args[0].negated(), n.args[1].negated()}
	case n.form == binaryForm && opposites[n.op] != "":
		opposite.op = opposites[n.op]
	default:
		test := compared("==", n, &node{form: valueForm, op: "false", at: n.at})
		test.flag = true
		return test
	}
	return &opposite
}

var comparisons = map[string]string{"=": "==", "==": "==", "!=": "!=", "<>": "!=", "<": "<", "<=": "<=", ">": ">", ">=": ">="}

func (p *parser) comparison() *node {
	left := p.sum()
	t := p.peek()
	if op, found := comparisons[t.text]; found && t.kind == symbol {
		p.next()
		right := p.sum()
		for _, side := range []*node{left, right} {
			if side.form == valueForm && side.op == "nil" {
				p.failAt(t.at, "nothing is equal to null: write IS NULL or IS NOT NULL")
			}
		}
		return compared(op, left, right)
	}
	if p.take("is") {
		not := p.take("not")
		if p.take("null") {
			return &node{form: presentForm, args: []*node{left}, not: !not, at: left.at}
		}
		value := p.peek()
		if !p.take("true") && !p.take("false") {
			p.fail(value, "IS is followed by NULL, NOT NULL, TRUE or FALSE")
		}
		op := "=="
		if not {
			op = "!="
		}
		test := compared(op, left, &node{form: valueForm, op: strings.ToLower(value.text), at: value.at})
		test.is = true
		return test
	}
	not := p.take("not")
	operator := p.peek()
	switch {
	case p.take("in"):
		p.expect("(", "IN is followed by values in brackets, such as IN ('a', 'b')")
		among := compared("in", left, &node{form: listForm, args: p.list(), at: operator.at})
		among.not = not
		return among
	case p.take("like"):
		pattern := p.next()
		if pattern.kind != text {
			p.fail(pattern, "LIKE is followed by a string, such as LIKE 'a%%'")
		}
		return &node{form: likeForm, op: pattern.text, args: []*node{left}, not: not, at: left.at}
	case p.take("between"):
		low := p.sum()
		p.expect("and", "BETWEEN has two values, such as BETWEEN 1 AND 5")
		between := compared("and", compared(">=", left, low), compared("<=", left, p.sum()))
		if not {
			return between.negated()
		}
		return between
	case not:
		p.fail(operator, "NOT is followed by IN, LIKE or BETWEEN here")
	}
	return left
}

func (p *parser) sum() *node {
	left := p.binary(p.product, map[string]string{"+": "+", "-": "-"})
	if t := p.peek(); t.is("||") || t.is("&&") {
		p.fail(t, "write OR, AND, or concat(a, b) to concatenate strings")
	}
	return left
}

func (p *parser) product() *node {
	return p.binary(p.sign, map[string]string{"*": "*", "/": "/", "%": "%"})
}

func (p *parser) sign() *node {
	t := p.peek()
	if !p.take("-") {
		return p.operand()
	}
	return &node{form: minusForm, args: []*node{p.operand()}, at: t.at}
}

func (p *parser) operand() *node {
	t := p.next()
	switch {
	case t.kind == number:
		return &node{form: valueForm, op: t.text, at: t.at}
	case t.kind == duration:
		p.fail(t, "a time can't be used here; the times of tuples are numbers")
	case t.kind == text:
		return &node{form: textForm, op: t.text, at: t.at}
	case t.is("true"), t.is("false"):
		return &node{form: valueForm, op: strings.ToLower(t.text), at: t.at}
	case t.is("null"):
		return &node{form: valueForm, op: "nil", at: t.at}
	case t.is("case"):
		return p.cases(t)
	case t.is("("):
		p.refuseSubquery()
		inner := p.expression()
		p.closeBracket()
		return inner
	case t.kind != word && t.kind != quoted:
		p.fail(t, "a field, a value or a function is missing here")
	case t.among(reserved):
		p.fail(t, "a field, a value or a function is missing here; a field called %s is written \"%s\"", t.text, t.text)
	}
	if t.among(standardCalls) && p.peek().is("(") || t.among(typedLiterals) && p.peek().kind == text {
		p.refuseStandard(t, strings.ToUpper(t.text))
	}
	if t.kind == word && p.take("(") {
		return p.call(t)
	}
	n := &node{form: nameForm, parts: []string{t.text}, quoted: t.kind == quoted, at: t.at}
	for p.take(".") {
		member := p.next()
		if member.kind != word && member.kind != quoted {
			p.fail(member, "the name after the dot is missing")
		}
		n.parts = append(n.parts, member.text)
	}
	return n
}

// cases parses what follows CASE.
func (p *parser) cases(t token) *node {
	n := &node{form: caseForm, at: t.at}
	for p.take("when") {
		n.args = append(n.args, p.expression())
		p.expect("then", "the condition is followed by THEN and a value")
		n.args = append(n.args, p.expression())
	}
	if len(n.args) == 0 {
		p.fail(p.peek(), "CASE is followed by WHEN and a condition")
	}
	if otherwise := (&node{form: valueForm, op: "nil", at: t.at}); !p.take("else") {
		n.args = append(n.args, otherwise)
	} else {
		n.args = append(n.args, p.expression())
	}
	p.expect("end", "CASE needs an END")
	return n
}

// call parses the arguments of a function and the closing bracket.
func (p *parser) call(name token) *node {
	n := &node{form: callForm, op: strings.ToLower(name.text), at: name.at}
	if star := p.peek(); n.op == "count" && p.take("*") {
		n.args = []*node{{form: starForm, at: star.at}}
		p.closeBracket()
		return n
	}
	if n.distinct = p.take("distinct"); n.distinct && n.op != "count" {
		p.fail(name, "only count can have DISTINCT")
	}
	if !p.take(")") {
		n.args = p.list()
	}
	return n
}

// list parses expressions up to the closing bracket.
func (p *parser) list() []*node {
	p.refuseSubquery()
	args := []*node{p.expression()}
	for p.take(",") {
		args = append(args, p.expression())
	}
	p.closeBracket()
	return args
}

// aggregated returns the first aggregate in an expression, or nil.
func (n *node) aggregated() *node {
	if n.aggregate() != "" {
		return n
	}
	for _, arg := range n.args {
		if found := arg.aggregated(); found != nil {
			return found
		}
	}
	return nil
}

// aggregates are the aggregates of SQL and of the built-in bolt window, with their names there.
var aggregates = map[string]string{
	"count": "count", "sum": "sum", "min": "min", "max": "max", "avg": "mean", "mean": "mean", "first": "first", "last": "last", "list": "list",
	"distinct": "distinct", "top": "top",
}

// aggregate returns the name that the built-in bolt window has for an aggregate; "" if the node is none.
func (n *node) aggregate() string {
	if n.form != callForm {
		return ""
	}
	return aggregates[n.op]
}

// same reports whether two expressions are the same.
func (n *node) same(other *node) bool {
	return n.form == other.form && n.op == other.op && n.distinct == other.distinct && n.not == other.not && n.is == other.is && slices.Equal(n.parts, other.parts) &&
		slices.EqualFunc(n.args, other.args, (*node).same)
}
