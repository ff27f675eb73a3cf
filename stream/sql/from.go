package sql

import (
	"regexp"
	"strconv"
	"strings"
)

// parts matches a number and its unit in a time.
var parts = regexp.MustCompile(`([0-9.eE]*[0-9])([^0-9.]*)`)

// parseNumber returns the value of a number, which has the form of one; one that is too large is infinite.
func parseNumber(text string) float64 {
	f, _ := strconv.ParseFloat(text, 64)
	return f
}

// maxCount is the largest number of events or tuples that a query can name.
const maxCount = 1_000_000

// count parses a whole number.
func (p *parser) count() int {
	t := p.next()
	n, err := strconv.Atoi(t.text)
	if err != nil || t.kind != number || n > maxCount {
		p.fail(t, "an integer up to %d is missing here", maxCount)
	}
	return n
}

// from parses the sources: one stream, joined streams, or a pattern.
func (p *parser) from(q *Query) {
	q.steps = []step{p.step()}
	for {
		t := p.peek()
		switch {
		case p.take("->"):
			q.steps = append(q.steps, p.step())
		case p.take(","):
			s := p.step()
			s.next = true
			q.steps = append(q.steps, s)
		case t.is("join"), t.is("left"), t.is("inner"):
			p.join(q)
			continue
		case t.is("right"), t.is("full"), t.is("cross"), t.is("outer"):
			p.fail(t, "there are JOIN and LEFT JOIN")
		default:
			p.classify(q)
			return
		}
		if len(q.joins) > 0 {
			p.fail(t, "a pattern can't have a join: join in a query of its own, and use its results")
		}
	}
}

// classify decides whether the sources are a pattern. A condition behind a single stream is the same as WHERE.
func (p *parser) classify(q *Query) {
	first := q.steps[0]
	q.pattern = len(q.joins) == 0 && (len(q.steps) > 1 || len(first.choices) > 1 || first.not || first.ranged || first.seconds != 0)
	if q.pattern {
		p.checkSteps(q)
		return
	}
	for _, s := range q.steps {
		if when := s.choices[0].when; when != nil && len(q.joins) > 0 {
			p.failAt(when.at, "conditions of a join follow WHERE")
		}
		q.where = s.choices[0].when
	}
}

func (p *parser) checkSteps(q *Query) {
	for i, s := range q.steps {
		switch {
		case s.not && i == 0:
			p.failAt(s.at, "a pattern can't begin with NOT: begin with the event after which there is none")
		case s.not && q.steps[i-1].not:
			p.failAt(s.at, "two NOT follow each other: write NOT (a | b)")
		case s.not && s.ranged:
			p.failAt(s.at, "NOT can't have a number of events")
		case s.not && s.next:
			p.failAt(s.at, "NOT follows ->, not a comma")
		case s.not && i == len(q.steps)-1 && s.seconds == 0:
			p.failAt(s.at, "NOT at the end needs FOR and a time, such as NOT confirms FOR 5m")
		case s.seconds != 0 && (!s.not || i < len(q.steps)-1):
			p.failAt(s.at, "FOR is only for NOT at the end of a pattern")
		}
	}
}

// step parses a step of a pattern, or a single source.
func (p *parser) step() step {
	s := step{at: p.peek().at, least: 1, most: 1}
	s.not = p.take("not")
	if p.take("(") {
		s.choices = append(s.choices, p.choice())
		for p.take("|") {
			s.choices = append(s.choices, p.choice())
		}
		p.expect(")", "the closing bracket is missing; between alternatives is a |")
	} else {
		s.choices = []choice{p.choice()}
	}
	if p.take("{") {
		p.repeated(&s)
	}
	if p.take("for") {
		s.seconds = p.seconds()
	}
	return s
}

// repeated parses a number of events: {3}, {3,} or {3,5}.
func (p *parser) repeated(s *step) {
	t := p.peek()
	s.ranged = true
	s.least = p.count()
	s.most = s.least
	if p.take(",") {
		if s.most = 0; !p.peek().is("}") {
			s.most = p.count()
		}
	}
	p.expect("}", "the number of events has the form {3}, {3,} or {3,5}")
	if s.least < 1 || s.most != 0 && s.most < s.least {
		p.fail(t, "a step takes at least one event, and the second number is not below the first")
	}
}

func (p *parser) choice() choice {
	c := choice{source: p.source()}
	if p.take("(") {
		c.when = p.expression()
		p.expect(")", "the closing bracket is missing")
	}
	return c
}

// source parses a stream and its name.
func (p *parser) source() source {
	t := p.next()
	if t.kind == text && FileStream(t.text) != "" {
		s := source{names: []string{FileStream(t.text)}, file: t.text, at: t.at}
		p.named(&s)
		return s
	}
	if t.kind != word && t.kind != quoted || t.among(follow) || t.text == "" {
		p.fail(t, "the name of a component is missing here")
	}
	s := source{names: []string{t.text}, at: t.at}
	for p.take(".") {
		part := p.next()
		if part.kind != word && part.kind != quoted {
			p.fail(part, "the name after the dot is missing")
		}
		s.names = append(s.names, part.text)
	}
	p.named(&s)
	return s
}

// named parses the name of a source in expressions, if it has one.
func (p *parser) named(s *source) {
	named := p.take("as")
	if alias := p.peek(); alias.kind == word && !alias.among(follow) {
		s.alias, s.aliasAt = p.next().text, alias.at
	} else if named {
		p.fail(alias, "the name after AS is missing")
	}
}

// join parses a joined stream.
func (p *parser) join(q *Query) {
	j := join{at: p.peek().at}
	if len(q.steps) > 1 && len(q.joins) == 0 {
		p.failAt(j.at, "a pattern can't have a join: join in a query of its own, and use its results")
	}
	if j.left = p.take("left"); j.left {
		p.take("outer")
	} else {
		p.take("inner")
	}
	p.expect("join", "JOIN is missing here")
	if len(q.joins) > 0 && q.joins[0].left != j.left {
		p.failAt(j.at, "either all joins are LEFT JOIN, or none")
	}
	j.table = p.peek().is("table") && !p.tokens[1].is("on") && !p.tokens[1].is("using") && p.take("table")
	q.steps = append(q.steps, step{choices: []choice{{source: p.source()}}, at: j.at})
	switch t := p.peek(); {
	case p.take("using"):
		p.expect("(", "USING is followed by fields in brackets, such as USING (user)")
		for _, n := range p.names() {
			j.using = append(j.using, strings.Join(n.parts, "."))
		}
		p.expect(")", "the closing bracket is missing")
	case p.take("on"):
		j.on = p.expression()
	default:
		p.fail(t, "a join needs USING and the fields that both have, such as USING (user), or ON a.user = b.user")
	}
	q.joins = append(q.joins, j)
}
