package syntax

import "strings"

// Match is MATCH_RECOGNIZE.
type Match struct {
	Table     *From
	Partition []*Expr
	Order     []Order
	Measures  []Item
	Skip      string // PAST, NEXT, FIRST or LAST
	SkipTo    Name   // the variable of FIRST and LAST
	Pattern   *Pattern
	Within    *Expr
	Define    []Definition
}

// Definition is an item of DEFINE.
type Definition struct {
	Variable  Name
	Condition *Expr
}

// Pattern is a regular expression over rows. One of Variable, Sequence, Choice and Repeated is set.
type Pattern struct {
	At               int
	Variable         string
	Sequence, Choice []*Pattern
	Repeated         *Pattern
	Least, Most      int64 // of Repeated; Most is -1 if there is no limit
	Reluctant        bool
}

func (p *parser) match(table *From) *Match {
	m := &Match{Table: table, Skip: "PAST"}
	if p.expect("("); p.take("PARTITION", "BY") {
		m.Partition = list(p, p.expr)
	}
	if m.Order = p.orderBy(); m.Order == nil {
		p.missing("ORDER BY with a time")
	}
	if p.take("MEASURES") {
		m.Measures = list(p, func() Item {
			e := p.expr()
			p.expect("AS")
			return Item{e, p.name("a name").Text}
		})
	}
	p.refuse(": ARRAY_AGG in MEASURES collects the values of a match", "ALL", "ROWS", "PER", "MATCH")
	if p.take("ONE", "ROW", "PER", "MATCH"); p.take("AFTER") {
		switch p.expect("MATCH", "SKIP"); {
		case p.take("PAST", "LAST", "ROW"):
		case p.take("TO", "NEXT", "ROW"):
			m.Skip = "NEXT"
		case p.take("TO", "FIRST"):
			m.Skip, m.SkipTo = "FIRST", p.name("a pattern variable")
		case p.take("TO", "LAST"), p.take("TO"):
			m.Skip, m.SkipTo = "LAST", p.name("a pattern variable")
		default:
			p.missing("PAST LAST ROW, TO NEXT ROW, TO FIRST or TO LAST")
		}
	}
	p.expect("PATTERN", "(")
	m.Pattern = p.pattern()
	if p.expect(")"); p.take("WITHIN") {
		m.Within = p.binary(sums)
	}
	p.refuse("", "SUBSET")
	if p.take("DEFINE") {
		m.Define = list(p, func() Definition {
			variable := p.name("a pattern variable")
			p.expect("AS")
			return Definition{variable, p.expr()}
		})
	}
	p.expect(")")
	return m
}

func (p *parser) pattern() *Pattern {
	defer p.restore(p.depth)
	p.nest()
	choice := &Pattern{At: p.peek().At}
	for more := true; more; more = p.take("|") {
		sequence := &Pattern{At: p.peek().At}
		for sequence.Sequence == nil || !p.sees(")") && !p.sees("|") {
			sequence.Sequence = append(sequence.Sequence, p.quantified(p.patternPrimary()))
		}
		choice.Choice = append(choice.Choice, sequence)
	}
	return choice
}

func (p *parser) patternPrimary() *Pattern {
	p.refuse(": write the orders as alternatives, as in (A B | B A)", "PERMUTE", "(")
	switch {
	case p.sees("^"), p.sees("$"):
		Fail(p.peek().At, "the anchors ^ and $ are not supported in a pattern")
	case p.sees("{", "-"):
		Fail(p.peek().At, "the exclusion {- -} is not supported in a pattern")
	case p.take("("):
		inner := p.pattern()
		p.expect(")")
		return inner
	}
	name := p.name("a pattern variable")
	return &Pattern{At: name.At, Variable: strings.ToUpper(name.Text)}
}

func (p *parser) quantified(inner *Pattern) *Pattern {
	r := &Pattern{At: p.peek().At, Repeated: inner, Most: -1}
	count := func(otherwise int64) int64 {
		if p.sees(",") || p.sees("}") {
			return otherwise
		}
		n, whole := p.number().Value.(int64)
		if !whole {
			Fail(r.At, "a quantifier has whole numbers")
		}
		return n
	}
	switch {
	case p.take("*"):
	case p.take("+"):
		r.Least = 1
	case p.take("?"):
		r.Most = 1
	case !p.sees("{", "-") && p.take("{"):
		if r.Least = count(0); p.take(",") {
			r.Most = count(-1)
		} else {
			r.Most = r.Least
		}
		if p.expect("}"); r.Most == 0 || r.Most > 0 && r.Most < r.Least {
			Fail(r.At, "the maximum of a quantifier is at least 1, and not below its minimum")
		}
	default:
		return inner
	}
	r.Reluctant = p.take("?")
	return r
}
