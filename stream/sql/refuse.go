package sql

var (
	// standardCalls are words of standard SQL that a bracket follows.
	standardCalls = []string{"cast", "try_cast", "extract", "exists", "tumble", "hop", "unnest"}
	// typedLiterals are words of standard SQL that a string follows.
	typedLiterals = []string{"interval", "timestamp", "date"}
)

// refuseStandard reports a form of standard SQL that the dialect lacks.
func (p *parser) refuseStandard(t token, form string) {
	p.fail(t, "%s is standard SQL, which this dialect lacks: use the sql call of a topology, or gstorm sql", form)
}

// refuseSubquery is called after an opening bracket.
func (p *parser) refuseSubquery() {
	if t := p.peek(); t.is("select") {
		p.refuseStandard(t, "a subquery")
	}
}

// refuseDistinct is called after SELECT, where DISTINCT(x) would be taken for the aggregate that counts. A field may be called distinct.
func (p *parser) refuseDistinct() {
	t := p.peek()
	if !t.is("distinct") || p.namesCount() {
		return
	}
	if next := p.tokens[1]; next.is("(") || next.kind == quoted || next.kind == word && !next.among(reserved) && !next.is("not") {
		p.fail(t, "this dialect has no SELECT DISTINCT: count with count(DISTINCT x), or list the values with the sql call of a topology or gstorm sql")
	}
}

// namesCount reports whether distinct(x) AS n follows, in lower case and with a name of its own. That is how released queries ask for the count.
func (p *parser) namesCount() bool {
	if p.tokens[0].text != "distinct" || !p.tokens[1].is("(") {
		return false
	}
	end := closing(p.tokens[2:]) + 2
	return end > 2 && end+2 < len(p.tokens) && p.tokens[end+1].is("as") && p.tokens[end+2].text != p.tokens[end-1].text
}

// closing returns the index of the first closing bracket that has no opening one among the tokens, or -1.
func closing(tokens []token) int {
	open := 1
	for i, t := range tokens {
		if t.is("(") {
			open++
		} else if t.is(")") {
			open--
		}
		if open == 0 {
			return i
		}
	}
	return -1
}

// closeBracket takes a closing bracket. It calls it missing only if the rest of the query has none to spare.
func (p *parser) closeBracket() {
	if p.take(")") {
		return
	}
	if closing(p.tokens) >= 0 {
		p.fail(p.peek(), "this can't follow here; next is an operator or the closing bracket")
	}
	p.fail(p.peek(), "the closing bracket is missing")
}
