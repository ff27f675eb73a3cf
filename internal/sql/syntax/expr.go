package syntax

import (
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
	signs
)

var operators = map[int][]string{
	disjunctions: {"OR"}, conjunctions: {"AND"}, concatenations: {"||"}, sums: {"+", "-"}, products: {"*", "/", "%"},
}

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
	for {
		at, op := p.peek().At, p.takeOne(operators[level]...)
		if op == "" {
			return left
		}
		p.nest()
		left = NewCall(at, op, left, p.binary(level+1))
	}
}

func (p *parser) comparison() *Expr {
	left := p.binary(concatenations)
	for {
		at := p.peek().At
		if op := p.takeOne("=", "<>", "!=", "<=", ">=", "<", ">", "=="); op != "" {
			left = NewCall(at, strings.NewReplacer("!=", "<>", "==", "=").Replace(op), left, p.binary(concatenations))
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
	case is:
		what := p.takeOne("NULL", "TRUE", "FALSE", "JSON")
		if what == "" {
			p.missing("NULL, TRUE, FALSE or DISTINCT FROM")
		}
		e = NewCall(at, "IS "+what, left)
	case p.take("BETWEEN"):
		p.refuse("", "SYMMETRIC")
		low := p.binary(concatenations)
		p.expect("AND")
		e = NewCall(at, "AND", NewCall(at, ">=", left, low), NewCall(at, "<=", left, p.binary(concatenations)))
	case p.sees("IN", "(") && p.take("IN"):
		if p.seesQuery() {
			e = NewCall(at, "IN", left, &Expr{Kind: Subquery, At: p.peek().At, Query: p.subquery()})
		} else {
			e = NewCall(at, "IN", append([]*Expr{left}, enclosed(p, p.expr)...)...)
		}
	case p.sees("LIKE"), p.sees("ILIKE"):
		if e = NewCall(at, p.takeOne("LIKE", "ILIKE"), left, p.binary(concatenations)); p.take("ESCAPE") {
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
			e = cast(at, "CAST", e, p.dataType())
		case p.take("["):
			e = NewCall(at, "[]", e, p.expr())
			p.expect("]")
		case p.take("."):
			e = NewCall(at, ".", e, NewLiteral(at, p.name("the name of a field").Text))
		case p.sees("->"), p.sees("->>"):
			Fail(at, "%s is not supported: write JSON_VALUE(text, '$.name'), or column.name for a nested object", p.peek().Text)
		default:
			p.refuse(": write CONVERT_TZ(time, 'UTC', 'Europe/Berlin')", "AT", "TIME", "ZONE")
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
	case p.take("ARRAY", "["), p.take("MAP", "["):
		e := NewCall(t.At, word)
		if !p.sees("]") {
			e.Args = list(p, p.expr)
		}
		p.expect("]")
		return e
	case t.Is("INTERVAL") && (p.ahead(1).Kind == String || p.ahead(1).Kind == Number):
		return p.interval()
	case t.Kind == Word && p.ahead(1).Kind == String && (word == "DATE" || word == "TIME" || word == "TIMESTAMP"):
		p.next()
		return cast(t.At, "CAST", NewLiteral(t.At, p.next().Text), typeNames[word])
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
