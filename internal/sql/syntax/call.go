package syntax

import (
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// call reads a call of a function. Those with keywords among their arguments become plain calls.
func (p *parser) call() *Expr {
	name := p.next()
	e := NewCall(name.At, strings.ToUpper(name.Text))
	p.expect("(")
	switch e.Op {
	case "CAST", "TRY_CAST":
		operand := p.expr()
		p.expect("AS")
		e = p.castTo(e.At, e.Op, operand)
	case "EXTRACT":
		unit := p.unit()
		p.expect("FROM")
		e.Op, e.Args = "DATE_PART", []*Expr{unit, p.expr()}
	case "TIMESTAMPADD", "TIMESTAMPDIFF":
		unit := p.unit()
		p.expect(",")
		e.Args = append([]*Expr{unit}, list(p, p.expr)...)
	case "POSITION":
		part := p.binary(concatenations)
		p.expect("IN")
		e.Op, e.Args = "STRPOS", []*Expr{p.expr(), part}
	case "TRIM":
		p.trim(e)
	case "JSON_OBJECT":
		for more := !p.sees(")"); more; more = p.take(",") {
			p.take("KEY")
			if e.Args = append(e.Args, p.expr()); p.take("VALUE") {
				e.Args = append(e.Args, p.expr())
			}
		}
	default:
		e = p.arguments(e)
	}
	if !p.take(")") {
		p.missing("a comma or )")
	}
	p.aggregation(e)
	return e
}

func (p *parser) unit() *Expr {
	if p.peek().Kind == String {
		return p.primary()
	}
	name := p.name("a unit of time, such as HOUR,")
	return NewLiteral(name.At, name.Text)
}

func (p *parser) arguments(e *Expr) *Expr {
	if p.sees(")") {
		return e
	}
	if e.Op == "MAKE_INTERVAL" && p.ahead(1).Is("=>") {
		e.Args = p.namedLengths()
		return e
	}
	e.Distinct = p.takeOne("DISTINCT", "ALL") == "DISTINCT"
	e.Args = list(p, p.expr)
	if e.Op == "OVERLAY" && p.take("PLACING") {
		e.Args = append(e.Args, p.expr())
	}
	switch {
	case e.Op == "SUBSTRING" && p.take("FOR"):
		e.Args = append(e.Args, NewLiteral(e.At, int64(1)), p.expr())
	case (e.Op == "SUBSTRING" || e.Op == "OVERLAY") && p.take("FROM"):
		if e.Args = append(e.Args, p.expr()); p.take("FOR") {
			e.Args = append(e.Args, p.expr())
		}
	case e.Op == "FLOOR" && p.take("TO"):
		e.Op, e.Args = "DATE_TRUNC", append([]*Expr{p.unit()}, e.Args...)
	case e.Op == "JSON_VALUE" && p.take("RETURNING"):
		return cast(e.At, "CAST", e, p.dataType())
	}
	e.Order = p.orderBy()
	p.nullTreatment(e)
	return e
}

func (p *parser) trim(e *Expr) {
	side := p.takeOne("BOTH", "LEADING", "TRAILING")
	e.Op = map[string]string{"": "TRIM", "BOTH": "TRIM", "LEADING": "LTRIM", "TRAILING": "RTRIM"}[side]
	if !p.sees("FROM") {
		e.Args = list(p, p.expr)
	}
	if p.take("FROM") {
		e.Args = append([]*Expr{p.expr()}, e.Args...)
	}
}

// aggregation reads the clauses that can follow the call of an aggregate.
func (p *parser) aggregation(e *Expr) {
	if at := p.peek().At; p.take("WITHIN", "GROUP", "(") {
		if e.Order != nil {
			Fail(at, "%s has both ORDER BY and WITHIN GROUP: remove one", e.Op)
		}
		e.Order, e.WithinGroup = p.orderBy(), true
		p.expect(")")
	}
	if p.take("FILTER", "(") {
		p.expect("WHERE")
		e.Filter = p.expr()
		p.expect(")")
	}
	p.nullTreatment(e)
	if p.take("OVER") {
		e.Over = p.window()
	}
}

// Constant returns the value of a literal, also of a time or interval; ok is false for other expressions. It calls Fail.
func (e *Expr) Constant() (v any, ok bool) {
	if e.Op == "CAST" && e.Args[0].Kind == Literal {
		if err := value.Catch(func() { v = value.Cast(e.Args[0].Value, e.Type) }); err != nil {
			Fail(e.At, "%v", err)
		}
		return v, true
	}
	return e.Value, e.Kind == Literal
}
