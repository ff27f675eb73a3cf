package syntax

import (
	"cmp"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
	"unicode/utf8"
)

// This file has the forms of PostgreSQL that become other calls.

// quantifiable are the operators that ANY or ALL can follow.
var quantifiable = strings.Fields("= <> < <= > >= LIKE ILIKE ~ ~* !~ !~*")

// operation reads the right operand of an operator at a level, or ANY or ALL with theirs.
func (p *parser) operation(at int, op string, left *Expr, level int) *Expr {
	if !p.seesQuantifier() || !slices.Contains(quantifiable, op) {
		return NewCall(at, op, left, p.binary(level))
	}
	return p.anyOrAll(at, op, left, p.next().Is("ALL"))
}

func (p *parser) seesQuantifier() bool {
	return p.sees("ANY", "(") || p.sees("SOME", "(") || p.sees("ALL", "(")
}

func (p *parser) anyOrAll(at int, op string, left *Expr, all bool) *Expr {
	name := op + " ANY"
	if all {
		name = op + " ALL"
	}
	p.nest()
	right := p.primary()
	items := right.Args
	switch isIn := name == "= ANY" || name == "<> ALL"; {
	case right.Kind == Subquery && isIn:
		items = []*Expr{right}
	case !isIn || right.Op != "ARRAY" || len(items) == 0 || items[len(items)-1].Kind == Subquery:
		return NewCall(at, name, left, right)
	}
	in := NewCall(at, "IN", append([]*Expr{left}, items...)...)
	if all {
		return NewCall(at, "NOT", in)
	}
	return in
}

// subscript reads an index or a slice after its bracket.
func (p *parser) subscript(at int, of *Expr) *Expr {
	e := NewCall(at, "[]", of, NewLiteral(at, int64(1)))
	if !p.sees(":") {
		e.Args[1] = p.expr()
	}
	if p.take(":") {
		e.Op, e.Args = "ARRAY_SLICE", append(e.Args, NewLiteral(at, int64(math.MaxInt64)))
		if !p.sees("]") {
			e.Args[2] = p.expr()
		}
	}
	p.expect("]")
	return e
}

// insteadOfLength has the kinds whose length or precision a cast ignores, each with what to write instead.
var insteadOfLength = map[value.Kind]string{
	value.Text:         "left(x::text, n) truncates a string",
	value.Double:       "round(x, n) rounds a number",
	value.ClockKind:    "cast the timestamp to TIMESTAMP(n) first",
	value.IntervalKind: "cast the timestamps to TIMESTAMP(n) first",
}

// castTo reads the type of a cast.
func (p *parser) castTo(at int, op string, operand *Expr) *Expr {
	from := p.at
	e := cast(at, op, operand, p.dataType())
	e.TypeName = strings.ToUpper(p.tokens[from].Text)
	hasLength := slices.ContainsFunc(p.tokens[from:p.at], func(t Token) bool { return t.Kind == Number })
	if advice := insteadOfLength[e.Type.Kind]; advice != "" && hasLength {
		p.ignored = append(p.ignored, Name{At: p.tokens[from].At, Text: advice})
	}
	if e.TypeName == "TIMESTAMP" && slices.ContainsFunc(p.tokens[from:p.at], func(t Token) bool { return t.Is("WITH") }) {
		e.TypeName = "TIMESTAMPTZ"
	}
	return e
}

// seesTypedLiteral reports whether a type and a string come next, as in DATE '2026-03-02'.
func (p *parser) seesTypedLiteral() bool {
	return p.ahead(1).Kind == String && slices.ContainsFunc([]string{"DATE", "TIME", "TIMESTAMP", "TIMESTAMPTZ", "JSON", "JSONB"}, p.peek().Is) ||
		p.sees("TIMESTAMP", "WITH", "TIME", "ZONE") || p.sees("TIMESTAMP", "WITHOUT", "TIME", "ZONE")
}

// InZone returns operand AT TIME ZONE zone. PostgreSQL chooses the direction by the type. There is only one here, so it follows from the
// expression. A column is a moment, unless AT TIME ZONE follows it twice, which is the idiom for a local time.
func InZone(at int, operand, zone *Expr) *Expr {
	if operand.Op == "AT TIME ZONE" {
		if _, known := isLocal(operand.Args[0]); !known {
			operand = NewCall(operand.At, "FROM TIME ZONE", operand.Args...)
		}
	}
	if local, _ := isLocal(operand); local {
		return NewCall(at, "FROM TIME ZONE", operand, zone)
	}
	return NewCall(at, "AT TIME ZONE", operand, zone)
}

// isLocal reports whether PostgreSQL gives an expression the type TIMESTAMP WITHOUT TIME ZONE, and whether its text shows that.
func isLocal(e *Expr) (local, known bool) {
	switch cmp.Or(e.TypeName, e.Op) {
	case "TIMESTAMP", "AT TIME ZONE", "MAKE_TIMESTAMP", "LOCALTIMESTAMP":
		return true, true
	case "TIMESTAMPTZ", "TIMESTAMP_LTZ", "FROM TIME ZONE", "NOW", "CURRENT_TIMESTAMP", "TO_TIMESTAMP":
		return false, true
	case "DATE_TRUNC", "DATE_BIN":
		if len(e.Args) > 1 {
			return isLocal(e.Args[1])
		}
	case "+", "-", "MIN", "MAX", "COALESCE", "GREATEST", "LEAST":
		for _, arg := range e.Args {
			if arg.TypeName == "DATE" && len(e.Op) == 1 {
				return true, true
			}
			if local, known := isLocal(arg); known {
				return local, true
			}
		}
	}
	return false, false
}

var intervalParameters = strings.Fields("years months weeks days hours mins secs")

// namedLengths reads the named arguments of MAKE_INTERVAL, and returns all by position.
func (p *parser) namedLengths() []*Expr {
	args := slices.Repeat([]*Expr{NewLiteral(p.peek().At, int64(0))}, len(intervalParameters))
	for more := true; more; more = p.take(",") {
		place := slices.Index(intervalParameters, p.takeOne(intervalParameters...))
		if place < 0 {
			p.missing("one of " + strings.Join(intervalParameters, ", "))
		}
		p.expect("=>")
		args[place] = p.expr()
	}
	return args
}

// escapedString scans E'...', in which a backslash escapes.
func escapedString(text string, at int) Token {
	var content strings.Builder
	for rest := text[at+len("E'"):]; rest != ""; {
		switch {
		case strings.HasPrefix(rest, "''"), len(rest) > 1 && rest[0] == '\\' && !strings.Contains("bfnrtuUx01234567", rest[1:2]):
			content.WriteByte(rest[1])
			rest = rest[2:]
		case rest[0] == '\'':
			return Token{String, content.String(), at, len(text) - len(rest) + 1}
		case rest[0] == '\\':
			r, isRune, tail, err := strconv.UnquoteChar(rest, '\'')
			if err != nil || !isRune && r >= utf8.RuneSelf {
				Fail(len(text)-len(rest), `this escape is not supported: write \u and four digits`)
			}
			content.WriteRune(r)
			rest = tail
		default:
			content.WriteByte(rest[0])
			rest = rest[1:]
		}
	}
	Fail(at, "the closing ' is missing")
	return Token{}
}

// described reads what follows DESCRIBE, as a query.
func (p *parser) described() *Query {
	if p.seesQuery() {
		return p.query()
	}
	if kind := p.ahead(1).Kind; kind != End && kind != Symbol {
		p.take("TABLE")
	}
	from := &From{At: p.peek().At}
	if p.peek().Kind == String && p.peek().Text != "" {
		from.File = p.next().Text
	} else {
		from.Table = []Name{p.name("a table, a file or a query")}
	}
	return &Query{At: from.At, Select: &Select{Items: []Item{{Expr: &Expr{Kind: Star, At: from.At}}}, From: from}}
}

// seesNullTest reports whether the operator ISNULL or NOTNULL comes next. After a count or another test, the word is meant as an alias.
func (p *parser) seesNullTest(left *Expr) bool {
	return (p.sees("ISNULL") || p.sees("NOTNULL")) && !slices.Contains([]string{"COUNT", "SUM", "CASE", "IS NULL", "NOT", "-"}, left.Op)
}

var setFunction = regexp.MustCompile(`^(JSONB?_((ARRAY_ELEMENTS|EACH)(_TEXT)?|OBJECT_KEYS)|REGEXP_SPLIT_TO_TABLE|` + Series + `)$`)

// ReturnsSet reports whether a name in upper case is that of a set-returning function other than UNNEST.
func ReturnsSet(name string) bool { return setFunction.MatchString(name) }

// InsteadOfMatches ends the message that refuses REGEXP_MATCHES.
const InsteadOfMatches = ": regexp_match has the groups of the first match, unnest(regexp_extract_all(...)) a row for each match, and ~ tests for one"
