package sql

import (
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
)

// Query is a query that was read. Settle makes components of it.
type Query struct {
	Into string // the name of the component with the results

	text    string
	items   []item // of SELECT; nil: all fields
	steps   []step // of a pattern; of others, their sources
	pattern bool
	joins   []join // of all sources but the first
	where   *node
	group   []*node // of GROUP BY
	having  *node
	window  map[string]any // options of the built-in bolt window; nil: there is none
	within  clause
	by      []*node // of a pattern
	once    oncePer
	into    token
}

// oncePer says that of the results with equal values of some fields only one comes in a time.
type oncePer struct {
	fields  []*node
	seconds float64 // 0: all results come
}

// item is an expression of SELECT.
type item struct {
	value *node
	name  string
}

// clause is a time with its place in the query.
type clause struct {
	seconds float64 // 0: it is missing
	at      int
}

// join says how a source is joined with those before it.
type join struct {
	left, table bool
	using       []string
	on          *node
	at          int
}

// source is a stream in a query.
type source struct {
	names []string // as written: component, or component and stream
	file  string   // the path that was written instead; "": none
	alias string   // its name in expressions; "": none was given
	at    int

	aliasAt int
}

// step is a step of a pattern.
type step struct {
	choices     []choice // several: any of them
	not, next   bool
	least, most int
	ranged      bool // least and most were given
	seconds     float64
	at          int
}

// choice is a source, and the condition in brackets behind it.
type choice struct {
	source
	when *node
}

// parser reads a query. Its methods panic with an *Error at the first mistake; Parse returns it.
type parser struct {
	query  string
	tokens []token
	depth  int
	into   string // the name of the results if the query has no INTO; "": it needs one
}

// catch is deferred by functions whose callees panic with an *Error at the first mistake. It sets err to that.
func catch(err *error) {
	if mistake := recover(); mistake != nil {
		e, isMistake := mistake.(*Error)
		if !isMistake {
			panic(mistake)
		}
		*err = e
	}
}

// Parse reads a query. The error is an *Error.
func Parse(query string) (*Query, error) { return ParseInto(query, "") }

// ParseInto is Parse for a query that may have no INTO. Its results then have the given name.
func ParseInto(query, into string) (q *Query, err error) {
	tokens, err := scan(query)
	if err != nil {
		return nil, err
	}
	defer catch(&err)
	p := &parser{query: query, tokens: tokens, into: into}
	return p.parse(), nil
}

// Unnamed reports whether the query has no INTO.
func (q *Query) Unnamed() bool { return q.into.text == "" }

// IntoError returns an *Error about the name behind INTO.
func (q *Query) IntoError(format string, args ...any) error {
	return errorAt(q.text, q.into.at, format, args...)
}

func (p *parser) peek() token { return p.tokens[0] }

func (p *parser) next() token {
	t := p.tokens[0]
	if t.kind != end {
		p.tokens = p.tokens[1:]
	}
	return t
}

// take goes on if the next token is this word or symbol.
func (p *parser) take(what string) bool {
	if p.peek().is(what) {
		p.next()
		return true
	}
	return false
}

func (p *parser) expect(what, message string) {
	if t := p.peek(); !p.take(what) {
		p.fail(t, "%s", message)
	}
}

func (p *parser) fail(t token, format string, args ...any) { p.failAt(t.at, format, args...) }

func (p *parser) failAt(at int, format string, args ...any) {
	panic(errorAt(p.query, at, format, args...))
}

// clauses are the words that can follow the sources.
var clauses = []string{"where", "group", "window", "having", "within", "by", "once", "into"}

// elsewhere says what to write for clauses that queries over streams don't have.
var elsewhere = map[string]string{
	"order": "a stream has no end at which it could be sorted; top(field, 3) has the most frequent values of a window",
	"limit": "a stream has no end; top(field, 3) has the most frequent values of a window",
	"union": "write two queries, and subscribe to both",
}

// follow are the words that can't be the name of a source, because they follow it.
var follow = slices.Concat(clauses, []string{"join", "left", "inner", "right", "full", "outer", "cross", "on", "using", "for", "order", "limit", "union", "as", "slide"})

func (p *parser) parse() *Query {
	q := &Query{text: p.query}
	if t := p.next(); !t.is("select") {
		p.fail(t, "a query begins with SELECT")
	}
	p.refuseDistinct()
	if !p.take("*") {
		q.items = p.items()
	}
	if t := p.next(); !t.is("from") {
		if t.kind == word {
			p.fail(t, "a comma or FROM is missing here%s", meant(t.text, []string{"FROM", "AS"}))
		}
		p.fail(t, "a comma or FROM is missing here")
	}
	p.from(q)
	for p.peek().kind != end && !p.peek().is(";") {
		p.clause(q)
	}
	p.complete(q)
	if q.Into == "" {
		q.Into = p.into
	}
	if q.Into == "" { // checked last: in a file INTO is optional, so this must not hide another mistake
		p.fail(p.peek(), "INTO and a name are missing: others subscribe to the results by this name")
	}
	if p.take(";") && p.peek().kind != end {
		p.fail(p.peek(), "this is a second query: each is written on its own")
	}
	return q
}

func (p *parser) items() (items []item) {
	for {
		i := item{value: p.expression()}
		if p.take("as") {
			t := p.next()
			if t.kind != word && t.kind != quoted {
				p.fail(t, "the name after AS is missing")
			}
			i.name = t.text
		} else if i.value.form == nameForm {
			i.name = i.value.parts[len(i.value.parts)-1]
		} else {
			p.failAt(i.value.at, "this field needs a name: add AS and a name")
		}
		if slices.ContainsFunc(items, func(other item) bool { return other.name == i.name }) {
			p.failAt(i.value.at, "there is a field %s already: add AS and another name", i.name)
		}
		items = append(items, i)
		if !p.take(",") {
			return items
		}
	}
}

// clause parses what follows the sources.
func (p *parser) clause(q *Query) {
	t := p.next()
	once := func(given bool) {
		if given {
			p.fail(t, "there is a second %s", strings.ToUpper(t.text))
		}
	}
	switch {
	case t.is("where"):
		once(q.where != nil)
		q.where = p.expression()
	case t.is("having"):
		once(q.having != nil)
		q.having = p.expression()
	case t.is("group"):
		once(q.group != nil)
		p.expect("by", "GROUP is followed by BY")
		q.group = p.names()
	case t.is("by"):
		once(q.by != nil)
		q.by = p.names()
	case t.is("window"):
		once(q.window != nil)
		q.window = p.window()
	case t.is("within"):
		once(q.within.seconds != 0)
		q.within = clause{p.seconds(), t.at}
	case t.is("once"):
		once(q.once.seconds != 0)
		p.expect("per", "ONCE is followed by PER, as in ONCE PER user AND 1h")
		q.once = p.oncePer()
	case t.is("into"):
		once(q.Into != "")
		if q.into = p.next(); q.into.kind != word && q.into.kind != quoted || q.into.text == "" {
			p.fail(q.into, "INTO is followed by the name of the new component")
		}
		q.Into = q.into.text
	default:
		p.misread(q, t)
	}
}

// misread reports a token with which no clause begins. A misspelt clause before it was taken for the name of a source.
func (p *parser) misread(q *Query, t token) {
	if why := elsewhere[strings.ToLower(t.text)]; why != "" && t.kind == word {
		p.fail(t, "%s", why)
	}
	last := q.steps[len(q.steps)-1].choices[0]
	if near := gstorm.Nearest(strings.ToUpper(last.alias), upper(clauses)); last.alias != "" && near != "" {
		p.failAt(last.aliasAt, "no clause begins with %s, did you mean %s?", last.alias, near)
	}
	if t.kind == word {
		p.fail(t, "no clause begins with %s%s", t.text, meant(t.text, upper(clauses)))
	}
	p.fail(t, "this can't follow here; next is one of %s", strings.Join(upper(clauses), ", "))
}

func upper(words []string) []string {
	list := make([]string, len(words))
	for i, w := range words {
		list[i] = strings.ToUpper(w)
	}
	return list
}

// names parses fields.
func (p *parser) names() (fields []*node) {
	for {
		t := p.peek()
		n := p.operand()
		if n.form != nameForm {
			p.fail(t, "here are only names of fields; a query before this one can compute others")
		}
		fields = append(fields, n)
		if !p.take(",") {
			return fields
		}
	}
}

// oncePer parses what follows ONCE PER: fields, and a time at the end. An hour is 1h.
func (p *parser) oncePer() (o oncePer) {
	for {
		t := p.peek()
		if t.kind == number || t.kind == duration {
			o.seconds = p.seconds()
			return o
		}
		n := p.operand()
		if n.form != nameForm {
			p.fail(t, "ONCE PER is followed by fields and a time, such as ONCE PER user AND 1h")
		}
		if p.take(",") || p.take("and") {
			o.fields = append(o.fields, n)
			continue
		}
		if size := units[strings.ToLower(t.text)]; size >= 1 && t.kind == word && len(n.parts) == 1 && len(t.text) > 1 {
			o.seconds = size
			return o
		}
		p.fail(p.peek(), "the time is missing, as in ONCE PER %s AND 1h", strings.Join(n.parts, "."))
	}
}

// window parses what follows WINDOW, and returns options of the built-in bolt window.
func (p *parser) window() map[string]any {
	options := map[string]any{}
	switch {
	case p.take("gap"):
		options["gap"] = p.seconds()
	case p.peek().kind == number && p.tokens[1].is("tuples"):
		options["tuples"] = p.count()
		p.next()
	case p.peek().among([]string{"week", "month", "quarter", "year"}):
		options["calendar"] = strings.ToLower(p.next().text)
	default:
		options["length"] = p.seconds()
	}
	if p.take("slide") {
		if options["tuples"] == nil {
			options["slide"] = p.seconds()
		} else {
			options["slide"] = p.count()
			p.take("tuples")
		}
	}
	if p.take("offset") {
		options["offset"] = p.seconds()
	}
	if p.take("zone") {
		options["zone"] = p.text("ZONE is followed by a time zone, such as 'Europe/Berlin'")
	}
	return options
}

// units are the units of times, in seconds.
var units = map[string]float64{
	"ms": 0.001, "s": 1, "m": 60, "h": 3600, "d": 86400,
	"sec": 1, "second": 1, "seconds": 1, "min": 60, "minute": 60, "minutes": 60, "hour": 3600, "hours": 3600, "day": 86400, "days": 86400,
}

// maxTime is the longest time that a query can name.
const maxTime = 10 * 365 * 24 * time.Hour

// seconds parses a time: 10m, 1h30m or 10 minutes.
func (p *parser) seconds() float64 {
	t := p.next()
	var seconds float64
	switch t.kind {
	case number:
		unit := p.peek()
		size, known := units[strings.ToLower(unit.text)]
		if !known || unit.kind != word {
			p.fail(t, "the unit is missing, such as %ss, %sm or %sh", t.text, t.text, t.text)
		}
		p.next()
		seconds = parseNumber(t.text) * size
	case duration:
		for _, part := range parts.FindAllStringSubmatch(t.text, -1) {
			size, known := units[strings.ToLower(part[2])]
			if !known {
				p.fail(t, "%q is not a duration: it has the units ms, s, m, h and d, such as 1h30m", t.text)
			}
			seconds += parseNumber(part[1]) * size
		}
	default:
		p.fail(t, "a time is missing here, such as 10m")
	}
	if seconds < 0.001 || seconds > maxTime.Seconds() {
		p.fail(t, "the time is from 1ms to 3650d")
	}
	return seconds
}

// complete checks that the clauses fit together.
func (p *parser) complete(q *Query) {
	last := p.peek()
	if q.pattern {
		p.completePattern(q)
		return
	}
	if q.by != nil {
		p.failAt(q.by[0].at, "BY is for patterns; windows have GROUP BY")
	}
	if len(q.joins) == 0 && q.within.seconds != 0 {
		p.failAt(q.within.at, "WITHIN is for joins and patterns; windows have a length, such as WINDOW 10m")
	}
	tables := 0
	for _, j := range q.joins {
		if j.table {
			tables++
		}
	}
	if len(q.joins) > 0 && (tables == 0) == (q.within.seconds == 0) {
		p.failAt(q.joins[0].at, "a join needs either WITHIN and a time, or JOIN TABLE for the latest tuple of each key")
	}
	if tables > 0 && tables < len(q.joins) {
		p.failAt(q.joins[0].at, "either all joined streams are tables, or none")
	}
	if q.window != nil {
		if q.items == nil {
			p.fail(last, "SELECT * has no meaning with WINDOW: name the aggregates, such as count(*) AS n")
		}
		if !slices.ContainsFunc(q.items, func(i item) bool { return i.value.aggregated() != nil }) {
			p.failAt(q.items[0].value.at, "a query with WINDOW has an aggregate, such as count(*) AS n")
		}
		return
	}
	if q.group != nil {
		p.failAt(q.group[0].at, "GROUP BY needs a window: add WINDOW and its length, such as WINDOW 10m")
	}
	if q.having != nil {
		p.failAt(q.having.at, "HAVING is for windows: conditions on tuples follow WHERE")
	}
	for _, i := range q.items {
		if a := i.value.aggregated(); a != nil {
			p.failAt(a.at, "%s needs a window: add WINDOW and its length, such as WINDOW 10m", a.op)
		}
	}
}

// completePattern checks the clauses of a pattern.
func (p *parser) completePattern(q *Query) {
	switch {
	case q.within.seconds == 0:
		p.fail(p.peek(), "a pattern needs WITHIN and a time for all of it, such as WITHIN 10m")
	case q.by == nil:
		p.fail(p.peek(), "a pattern needs BY and the fields that its events have in common, such as BY user")
	case q.where != nil:
		p.failAt(q.where.at, "a pattern has no WHERE: conditions follow the stream in brackets, such as logins l (ok = false)")
	case q.group != nil:
		p.failAt(q.group[0].at, "a pattern has no GROUP BY: write BY, and count its results with a second query")
	case q.having != nil:
		p.failAt(q.having.at, "a pattern has no HAVING: conditions follow the stream in brackets, such as logins l (ok = false)")
	case q.window != nil:
		p.fail(p.peek(), "a pattern has no WINDOW: write WITHIN, and count its results with a second query")
	case q.items == nil:
		p.failAt(0, "name the fields of a pattern's results, such as SELECT l.user, p.ip")
	}
	for _, i := range q.items {
		if a := i.value.aggregated(); a != nil {
			p.failAt(a.at, "a pattern has no aggregates: count its results with a second query")
		}
	}
}
