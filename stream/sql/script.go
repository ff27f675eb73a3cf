package sql

import (
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
)

// Script is what a file of queries has.
type Script struct {
	Streams []Stream
	Queries []gstorm.Query // their positions have the line where the text begins
	Sends   []Send
}

// Stream is a statement such as
//
//	STREAM payments (user, amount) FROM kafka (brokers = 'k1:9092', topic = 'payments') TIME at LAG 5s
type Stream struct {
	Name         string
	Fields       []string // nil: none were given
	From         Place
	Time         string  // the field with the event time, as for gstorm.TimeField; "": none was given
	Format, Zone string  // as for gstorm.TimeFormat and gstorm.TimeZone
	Lag          float64 // in seconds
}

// Send is a statement such as
//
//	SEND alerts TO http (url = 'https://example.org/hook')
type Send struct {
	From string
	To   Place
}

// Place is where tuples come from or go to: a file, or a built-in component.
type Place struct {
	File    string // "": a built-in component
	Builtin string
	Options map[string]any
	Line    int
}

// notInStreams matches what names of streams do not have.
var notInStreams = regexp.MustCompile(`[^\pL\pN_]+`)

// FileStream returns the name of the stream of a file, which is that of the file without its folder and ending: logins for data/logins.json.gz.
func FileStream(path string) string {
	name, _, _ := strings.Cut(filepath.Base(path), ".")
	return strings.Trim(notInStreams.ReplaceAllString(name, "_"), "_")
}

// Files returns the paths of the files that a query reads.
func (q *Query) Files() (paths []string) {
	for _, s := range q.steps {
		for _, c := range s.choices {
			if c.file != "" {
				paths = append(paths, c.file)
			}
		}
	}
	return paths
}

// Problem returns the mistake with its place in a file. at is the position where the text of the query begins.
func (e *Error) Problem(at gstorm.Position) gstorm.Problem {
	at.Line = max(at.Line, 1) + e.Line - 1
	where := "at the end"
	if e.Near != "" {
		where = "at `" + e.Near + "`"
	}
	return gstorm.Problem{Severity: gstorm.Error, Message: "column " + strconv.Itoa(e.Column) + ", " + where + ": " + e.Message, At: at}
}

// ParseScript reads a file of queries. Mistakes within queries are found when these are parsed. The error is an *Error.
func ParseScript(text string) (s *Script, err error) {
	tokens, err := scan(text)
	if err != nil {
		return nil, err
	}
	defer catch(&err)
	s = &Script{}
	for len(tokens) > 1 {
		if tokens[0].is(";") {
			tokens = tokens[1:]
			continue
		}
		n := 0
		for tokens[n].kind != end && !tokens[n].is(";") {
			n++
		}
		last := token{kind: end, at: tokens[n].at}
		s.statement(&parser{query: text, tokens: append(append([]token(nil), tokens[:n]...), last)})
		tokens = tokens[n:]
	}
	return s, nil
}

func (s *Script) statement(p *parser) {
	first := p.peek()
	if first.is("select") {
		begin := strings.LastIndexByte(p.query[:first.at], '\n') + 1 // so that columns are those of the file
		text := strings.Repeat(" ", len([]rune(p.query[begin:first.at]))) + p.query[first.at:p.tokens[len(p.tokens)-1].at]
		s.Queries = append(s.Queries, gstorm.Query{Text: text, At: gstorm.Position{Line: strings.Count(p.query[:begin], "\n") + 1}})
		return
	}
	p.take("create")
	switch t := p.next(); {
	case t.is("stream"):
		s.Streams = append(s.Streams, p.stream())
	case t.is("send"):
		send := Send{From: p.name("the name of the answers is missing")}
		p.expect("to", "SEND alerts is followed by TO and a file or a built-in bolt")
		send.To = p.place()
		s.Sends = append(s.Sends, send)
	default:
		p.fail(t, "a statement begins with SELECT, STREAM or SEND%s", meant(t.text, []string{"SELECT", "STREAM", "SEND"}))
	}
	if t := p.peek(); t.kind != end {
		p.fail(t, "a semicolon is missing before this")
	}
}

func (p *parser) name(missing string) string {
	t := p.next()
	if t.kind != word && t.kind != quoted || t.text == "" {
		p.fail(t, "%s", missing)
	}
	return t.text
}

// stream parses what follows STREAM.
func (p *parser) stream() (s Stream) {
	s.Name = p.name("the name of the stream is missing")
	if p.take("(") {
		for {
			s.Fields = append(s.Fields, p.name("the name of a field is missing"))
			if !p.take(",") {
				break
			}
		}
		p.expect(")", "the closing bracket is missing")
	}
	p.expect("from", "STREAM "+s.Name+" is followed by FROM and a file or a built-in spout")
	s.From = p.place()
	if p.take("time") {
		const missing = "TIME is followed by the event-time field"
		for s.Time = p.name(missing); p.peek().is(".") || p.peek().is(","); {
			s.Time += p.next().text + p.name(missing)
		}
	}
	for {
		switch {
		case p.take("format"):
			s.Format = p.text("FORMAT is followed by a string, such as '%d.%m.%Y %H:%M'")
		case p.take("zone"):
			s.Zone = p.text("ZONE is followed by a time zone, such as 'Europe/Berlin'")
		case p.take("lag"):
			s.Lag = p.seconds()
		default:
			return s
		}
	}
}

// text parses a string literal.
func (p *parser) text(missing string) string {
	t := p.next()
	if t.kind != text {
		p.fail(t, "%s", missing)
	}
	return t.text
}

// place parses a path in quotes, or a built-in component with its options.
func (p *parser) place() Place {
	t := p.next()
	at := Place{Line: strings.Count(p.query[:t.at], "\n") + 1}
	if t.kind == text && t.text != "" {
		at.File = t.text
		return at
	}
	if t.kind != word && t.kind != quoted {
		p.fail(t, "a file such as 'logins.json', or a built-in component such as kafka (topic = 'logins'), is missing here")
	}
	at.Builtin, at.Options = t.text, map[string]any{}
	if !p.take("(") {
		return at
	}
	for !p.take(")") {
		name := p.name("the name of an option is missing")
		p.expect("=", "the option "+name+" is followed by = and its value")
		at.Options[name] = p.option()
		if !p.take(",") && !p.peek().is(")") {
			p.fail(p.peek(), "a comma or the closing bracket is missing")
		}
	}
	return at
}

// option parses the value of an option: a text, a number, a time, a truth value, a name, or a list of these in brackets.
func (p *parser) option() any {
	t := p.peek()
	switch {
	case t.kind == duration:
		return p.seconds()
	case t.is("true"), t.is("false"):
		return p.next().is("true")
	case t.kind == number:
		p.next()
		if whole, err := strconv.Atoi(t.text); err == nil {
			return whole
		}
		return parseNumber(t.text)
	case t.is("("), t.is("["):
		closing := map[string]string{"(": ")", "[": "]"}[p.next().text]
		list := []any{}
		for !p.take(closing) {
			if list = append(list, p.option()); !p.take(",") && !p.peek().is(closing) {
				p.fail(p.peek(), "a comma or the closing bracket is missing")
			}
		}
		return list
	case t.kind == text, t.kind == word, t.kind == quoted:
		return p.next().text
	}
	p.fail(t, "a value is missing here, such as 'text', 5, 10s, true or (a, b)")
	return nil
}
