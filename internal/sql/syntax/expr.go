package syntax

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// The levels of operators, from the loosest.
const (
	disjunctions = iota
	conjunctions
	negations
	comparisons
	concatenations
	sums
	products
	powers
	zones
	signs
)

var operators = map[int][]string{
	disjunctions: {"OR"}, conjunctions: {"AND"}, sums: {"+", "-"}, products: {"*", "/", "%"}, powers: {"^"},
	concatenations: strings.Fields("|| -> ->> #> #>> ~ ~* !~ !~* @> <@ && ? & |"),
}

var operatorSynonyms = map[string]string{"!=": "<>", "==": "="}

// NewCall returns the call of a function or operator.
func NewCall(at int, op string, args ...*Expr) *Expr {
	return &Expr{Kind: Call, At: at, Op: op, Args: args}
}

// NewLiteral returns a literal.
func NewLiteral(at int, v any) *Expr { return &Expr{Kind: Literal, At: at, Value: v} }

func (p *parser) expr() *Expr { return p.binary(disjunctions) }

func (p *parser) binary(level int) *Expr {
	defer p.restore(p.depth)
	switch at := p.peek().At; {
	case level == negations && p.take("NOT"):
		p.nest()
		return NewCall(at, "NOT", p.binary(negations))
	case level == negations, level == comparisons:
		return p.comparison()
	case level == signs:
		return p.signed()
	}
	left := p.binary(level + 1)
	for at := p.peek().At; level == zones && p.take("AT", "TIME", "ZONE"); p.nest() {
		left = InZone(at, left, p.binary(signs))
	}
	for {
		at, op := p.peek().At, p.takeOne(operators[level]...)
		if op == "" {
			return left
		}
		if op == "?" { // ?| is two tokens, as in a PATTERN
			op += p.takeOne("|", "&")
		}
		p.chain()
		left = p.operation(at, op, left, level+1)
	}
}

func (p *parser) comparison() *Expr {
	left := p.binary(concatenations)
	for {
		at := p.peek().At
		if op := p.takeOne("=", "<>", "!=", "<=", ">=", "<", ">", "=="); op != "" {
			left = p.operation(at, cmp.Or(operatorSynonyms[op], op), left, concatenations)
		} else if predicate := p.predicate(left); predicate != nil {
			left = predicate
		} else {
			return left
		}
		p.nest()
	}
}

// predicate reads IS, IN, BETWEEN or LIKE after their operand; nil: there is none.
func (p *parser) predicate(left *Expr) (e *Expr) {
	at := p.peek().At
	is := p.take("IS")
	negated := (is || slices.ContainsFunc([]string{"IN", "BETWEEN", "LIKE", "ILIKE", "SIMILAR"}, p.ahead(1).Is)) && p.take("NOT")
	switch {
	case is && p.take("DISTINCT", "FROM"):
		e = NewCall(at, "IS DISTINCT FROM", left, p.binary(concatenations))
	case is && p.take("UNKNOWN"):
		e = NewCall(at, "IS NULL", left)
	case is:
		what := p.takeOne("NULL", "TRUE", "FALSE", "JSON")
		if what == "" {
			p.missing("NULL, TRUE, FALSE or DISTINCT FROM")
		}
		e = NewCall(at, "IS "+what, left)
	case p.seesNullTest(left):
		e = NewCall(at, "postfix "+p.takeOne("ISNULL", "NOTNULL"), left)
	case left.Op == "ROW" && p.sees("OVERLAPS", "("):
		p.next()
		right := enclosed(p, p.expr)
		if len(left.Args) != 2 || len(right) != 2 {
			Fail(at, "OVERLAPS compares two periods, each written as (start, end) or (start, length)")
		}
		e = NewCall(at, "OVERLAPS", slices.Concat(left.Args, right)...)
	case p.take("BETWEEN"):
		e = p.between(at, left)
	case p.sees("IN", "(") && p.take("IN"):
		if p.seesQuery() {
			e = NewCall(at, "IN", left, &Expr{Kind: Subquery, At: p.peek().At, Query: p.subquery()})
		} else {
			e = NewCall(at, "IN", append([]*Expr{left}, enclosed(p, p.expr)...)...)
		}
	case p.sees("LIKE"), p.sees("ILIKE"):
		op := p.takeOne("LIKE", "ILIKE")
		if p.seesQuantifier() { // NOT LIKE ALL is the negation of LIKE ANY
			e = p.anyOrAll(at, op, left, p.next().Is("ALL") != negated)
			break
		}
		e = NewCall(at, op, left, p.binary(concatenations))
		if p.take("ESCAPE") {
			e.Args = append(e.Args, p.binary(signs))
		}
	case p.take("SIMILAR", "TO"):
		e = NewCall(at, "SIMILAR TO", left, p.binary(concatenations))
		p.refuse(" after SIMILAR TO: a backslash escapes", "ESCAPE")
	default:
		return nil
	}
	if negated {
		return NewCall(at, "NOT", e)
	}
	return e
}

func (p *parser) between(at int, operand *Expr) *Expr {
	within := func(low, high *Expr) *Expr {
		return NewCall(at, "AND", NewCall(at, ">=", operand, low), NewCall(at, "<=", operand, high))
	}
	symmetric := p.take("SYMMETRIC")
	low := p.binary(concatenations)
	p.expect("AND")
	high := p.binary(concatenations)
	if symmetric {
		return NewCall(at, "OR", within(low, high), within(high, low))
	}
	return within(low, high)
}

func (p *parser) signed() *Expr {
	p.nest()
	switch at := p.peek().At; {
	case p.sees("-") && p.ahead(1).Kind == Number && !p.ahead(2).Is("::"):
		p.next()
		return numberAt(at, "-"+p.next().Text)
	case p.take("-"):
		return NewCall(at, "-", p.binary(signs))
	case p.take("+"):
		return p.binary(signs)
	}
	for e := p.primary(); ; p.nest() {
		switch at := p.peek().At; {
		case p.take("::"):
			e = p.castTo(at, "CAST", e)
		case p.take("["):
			e = p.subscript(at, e)
		case p.take("."):
			e = NewCall(at, ".", e, NewLiteral(at, p.name("the name of a field").Text))
		default:
			return e
		}
	}
}

func cast(at int, op string, e *Expr, to value.Type) *Expr {
	return &Expr{Kind: Call, At: at, Op: op, Args: []*Expr{e}, Type: &to}
}

func (p *parser) number() *Expr {
	if p.peek().Kind != Number {
		p.missing("a number")
	}
	t := p.next()
	return numberAt(t.At, t.Text)
}

func numberAt(at int, text string) *Expr {
	n, ok := value.ParseNumber(text)
	if !ok {
		Fail(at, "the number %.40s is too large", text)
	}
	return NewLiteral(at, n)
}

func (p *parser) primary() *Expr {
	t := p.peek()
	word := strings.ToUpper(t.Text)
	switch {
	case t.Kind == Number:
		return p.number()
	case t.Kind == String:
		return NewLiteral(t.At, p.next().Text)
	case t.Kind == Duration:
		Fail(t.At, "%s is neither a number nor a name: a length of time is written as INTERVAL '10' MINUTE", t.Text)
	case p.take("NULL"):
		return NewLiteral(t.At, nil)
	case p.take("TRUE"), p.take("FALSE"):
		return NewLiteral(t.At, word == "TRUE")
	case p.take("*"):
		return &Expr{Kind: Star, At: t.At}
	case p.sees("(", "SELECT"), p.sees("(", "WITH"):
		return &Expr{Kind: Subquery, At: t.At, Query: p.subquery()}
	case p.sees("("):
		items := enclosed(p, p.expr)
		if len(items) == 1 {
			return items[0]
		}
		return NewCall(t.At, "ROW", items...)
	case p.take("CASE"):
		return p.choice(t.At)
	case p.sees("EXISTS", "(") && p.take("EXISTS"):
		return NewCall(t.At, "EXISTS", &Expr{Kind: Subquery, At: t.At, Query: p.subquery()})
	case p.sees("ARRAY", "(", "SELECT"):
		Fail(t.At, "ARRAY(SELECT ...) is not supported: write (SELECT array_agg(x ORDER BY x) FROM ...)")
	case p.take("ARRAY", "["), p.take("MAP", "["):
		e := NewCall(t.At, word)
		if !p.sees("]") {
			e.Args = list(p, p.expr)
		}
		p.expect("]")
		return e
	case t.Is("INTERVAL") && (p.ahead(1).Kind == String || p.ahead(1).Kind == Number):
		return p.interval()
	case p.seesTypedLiteral():
		e := p.castTo(t.At, "CAST", nil)
		e.Args[0] = NewLiteral(t.At, p.text("a value").Text)
		return e
	case t.Kind == Word && p.ahead(1).Is("(") && (isName(t) || word == "LEFT" || word == "RIGHT"):
		return p.call()
	case p.takeOne("CURRENT_TIMESTAMP", "LOCALTIMESTAMP", "CURRENT_DATE") != "":
		return NewCall(t.At, word)
	case isName(t):
		return p.path()
	case t.Kind == Word:
		Fail(t.At, "an expression is expected here; a column of the name %s needs backticks", t.Text)
	}
	p.missing("an expression")
	return nil
}

func (p *parser) path() *Expr {
	e := &Expr{Kind: Path, At: p.peek().At, Names: []Name{p.name("")}}
	for p.take(".") {
		if p.take("*") {
			e.Kind = Star
			break
		}
		p.nest()
		e.Names = append(e.Names, p.name("the name of a column"))
	}
	return e
}

func (p *parser) interval() *Expr {
	at, text := p.next().At, p.next().Text
	if _, isUnit := value.Unit(p.peek().Text); isUnit && p.peek().Kind == Word && !strings.Contains(strings.TrimSpace(text), " ") {
		if text += " " + p.next().Text; p.sees("(") {
			enclosed(p, p.small)
		}
	}
	p.refuse(" in an interval: write INTERVAL '1 day 2 hours'", "TO")
	return cast(at, "CAST", NewLiteral(at, text), value.IntervalKind.Type())
}

// choice reads a CASE. Its arguments are conditions and results in turn, and what ELSE gives.
func (p *parser) choice(at int) *Expr {
	e := NewCall(at, "CASE")
	var subject *Expr
	if !p.sees("WHEN") {
		subject = p.expr()
	}
	for p.expect("WHEN"); ; {
		var condition *Expr
		if subject == nil {
			condition = p.expr()
		} else {
			condition = NewCall(p.peek().At, "IN", append([]*Expr{subject}, list(p, p.expr)...)...)
		}
		p.expect("THEN")
		if e.Args = append(e.Args, condition, p.expr()); !p.take("WHEN") {
			break
		}
	}
	otherwise := NewLiteral(at, nil)
	if p.take("ELSE") {
		otherwise = p.expr()
	}
	p.expect("END")
	e.Args = append(e.Args, otherwise)
	return e
}
