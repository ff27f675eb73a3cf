package syntax

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// Parse reads a script. The error is an *Error.
func Parse(text string) (statements []*Statement, err error) {
	err = Catch(func() {
		p := &parser{tokens: Scan(text)}
		for p.peek().Kind != End {
			// All statements of a script run together anyway.
			if p.take(";") || p.take("BEGIN", "STATEMENT", "SET") || p.take("EXECUTE", "STATEMENT", "SET", "BEGIN") || p.take("END") {
				continue
			}
			s := p.statement()
			if s.End = p.tokens[p.at-1].End; !p.sees(";") && p.peek().Kind != End {
				p.unexpected()
			}
			s.Ignored, p.ignored = p.ignored, nil
			statements = append(statements, s)
		}
	})
	return statements, err
}

// unexpected fails at a token after the end of a statement.
func (p *parser) unexpected() {
	p.refuse(": write INSERT INTO name SELECT ...", "INTO")
	p.refuse(": a window emits when it closes, and a GROUP BY without one at each change", "EMIT")
	if t := p.peek(); t.Kind == Word && !t.Is("SELECT") && !t.Is("CREATE") && !t.Is("INSERT") {
		if hint := MeantWord(t.Text, []string{"FROM", "WHERE", "GROUP", "HAVING", "ORDER", "LIMIT", "JOIN", "UNION"}); strings.HasSuffix(hint, "?") {
			Fail(t.At, "%s has no meaning here%s", t.Text, hint)
		}
	}
	Fail(p.peek().At, "the statement has ended before this: a comma, keyword or semicolon is missing")
}

func (p *parser) statement() *Statement {
	s := &Statement{At: p.peek().At}
	p.chained = 0
	s.Analyze = p.take("EXPLAIN", "ANALYZE") || p.take("EXPLAIN", "(", "ANALYZE", ")")
	if s.Analyze {
		s.At = p.peek().At
	}
	s.Explain = !s.Analyze && p.take("EXPLAIN")
	if s.Explain {
		p.take("PLAN", "FOR")
	}
	switch t := p.peek(); {
	case p.take("CREATE"):
		p.create(s)
	case p.take("INSERT"):
		p.refuse("", "OVERWRITE")
		p.expect("INTO")
		s.Insert = &Insert{Table: p.name("the name of a table")}
		if p.sees("(") && !p.seesQuery() {
			s.Insert.Columns = p.names()
		}
		s.Insert.Query = p.query()
	case p.take("DESCRIBE"), p.take("DESC"):
		s.Describe = p.described()
	case p.sees("SET", "TIME", "ZONE"), p.sees("SET", "TIMEZONE"):
		Fail(t.At, "SET TIME ZONE is not supported, because all times are in UTC: write column AT TIME ZONE 'Europe/Berlin' for a local time")
	case p.take("SET"):
		option := p.option()
		s.Set = &option
	case p.seesQuery():
		s.Query = p.query()
	case slices.ContainsFunc(strings.Fields("ALTER DROP UPDATE DELETE MERGE USE SHOW LOAD ADD RESET TRUNCATE COPY BEGIN COMMIT GRANT CALL ANALYZE PIVOT UNPIVOT SUMMARIZE UPSERT"), t.Is):
		p.refuse(": a script is a whole job, with CREATE, INSERT, SELECT and SET", strings.ToUpper(t.Text))
	default:
		Fail(t.At, "a statement can't begin with %s%s", t.Text, MeantWord(t.Text, []string{"CREATE", "INSERT", "SELECT", "WITH", "SET", "EXPLAIN"}))
	}
	return s
}

func (p *parser) create(s *Statement) {
	p.take("OR", "REPLACE")
	p.takeOne("TEMPORARY", "TEMP")
	p.take("SYSTEM")
	materialized := p.take("MATERIALIZED")
	at := p.peek()
	kind := p.takeOne("TABLE", "SOURCE", "VIEW", "FUNCTION")
	if kind == "" {
		Fail(at.At, "CREATE %s is not supported%s", at.Text, MeantWord(at.Text, []string{"TABLE", "VIEW", "FUNCTION"}))
	}
	ifNew := p.take("IF", "NOT", "EXISTS")
	name := p.name("a name")
	switch {
	case kind == "VIEW" || materialized:
		s.View = p.view(name)
		s.View.Materialized = materialized
	case kind == "FUNCTION":
		s.Function = &Function{Name: name, IfNew: ifNew}
		if p.take("RETURNS") {
			s.Function.Returns = p.dataType()
		}
		p.expect("AS")
		s.Function.Source = p.text("the function's file and name, such as 'functions.py:score',")
		if source := &s.Function.Source.Text; p.take("LANGUAGE") && strings.EqualFold(p.name("a language").Text, "PYTHON") && !strings.Contains(*source, ":") {
			if dot := strings.LastIndexByte(*source, '.'); dot > 0 { // Flink's module.function
				*source = strings.ReplaceAll((*source)[:dot], ".", "/") + ".py:" + (*source)[dot+1:]
			}
		}
		if p.take("WITH") {
			s.Function.Options = enclosed(p, p.option)
		}
	default:
		s.Table = p.table(name)
	}
}

func (p *parser) view(name Name) *View {
	v := &View{Name: name}
	if p.sees("(") {
		v.Columns = p.names()
	}
	p.expect("AS")
	v.Query = p.query()
	return v
}

func (p *parser) table(name Name) *Table {
	t := &Table{Name: name}
	if p.sees("(") {
		enclosed(p, func() bool { p.element(t); return true })
	}
	p.comment()
	if p.take("PARTITIONED", "BY") {
		t.Partitioned = p.names()
	}
	if t.OptionsAt = p.tokens[p.at-1].End; p.take("WITH") {
		t.Options = enclosed(p, p.option)
	}
	if at := p.peek().At; p.take("LIKE") {
		t.Like = p.like(at)
	}
	p.refuse(" in CREATE TABLE: write CREATE VIEW, or CREATE TABLE and INSERT INTO", "AS")
	return t
}

func (p *parser) like(at int) *Like {
	l := &Like{At: at, Table: p.name("the name of a table"), Without: map[string]bool{}}
	for more := p.take("("); more && !p.take(")"); p.take(",") {
		how := p.takeOne("INCLUDING", "EXCLUDING", "OVERWRITING")
		if how == "" {
			p.missing("INCLUDING, EXCLUDING or OVERWRITING")
		}
		parts := LikeParts
		if !p.take("ALL") {
			if parts = []string{p.takeOne(LikeParts...)}; parts[0] == "" {
				p.missing("ALL or one of " + strings.Join(LikeParts, ", "))
			}
		}
		for _, part := range parts {
			l.Without[part] = how == "EXCLUDING"
		}
	}
	return l
}

func (p *parser) comment() {
	if p.take("COMMENT") {
		p.text("a comment")
	}
}

// element reads a column or constraint.
func (p *parser) element(t *Table) {
	if p.sees("CONSTRAINT") && p.ahead(2).Is("PRIMARY") {
		p.at += 2
	}
	switch at := p.peek().At; {
	case p.take("PRIMARY", "KEY"):
		t.setKey(p.names())
		p.take("NOT", "ENFORCED")
	case p.take("WATERMARK", "FOR"):
		if t.Watermark != nil {
			Fail(at, "a table has one watermark")
		}
		t.Watermark = &Watermark{Column: p.name("the name of a column")}
		p.expect("AS")
		t.Watermark.Expr = p.expr()
	default:
		t.Columns = append(t.Columns, p.column(t))
	}
}

// setKey sets the primary key. It fails if the key lacks a column of an earlier PRIMARY KEY.
func (t *Table) setKey(key []Name) {
	for _, earlier := range t.Key {
		if !slices.ContainsFunc(key, func(name Name) bool { return strings.EqualFold(name.Text, earlier.Text) }) {
			Fail(key[0].At, "a table has one primary key: for several columns, write PRIMARY KEY (%s, %s)", earlier.Text, key[0].Text)
		}
	}
	t.Key = key
}

func (p *parser) column(t *Table) Column {
	c := Column{Name: p.name("the name of a column")}
	if p.take("AS") {
		c.Computed = p.expr()
	} else {
		c.Type = p.dataType()
	}
	for {
		switch {
		case p.take("NOT", "NULL"):
			c.NotNull = true
		case p.take("PRIMARY", "KEY"):
			t.setKey([]Name{c.Name})
		case p.take("METADATA"):
			if c.Metadata = c.Name.Text; p.take("FROM") {
				c.Metadata = p.text("the name of the metadata").Text
			}
		case p.sees("COMMENT"):
			p.comment()
		case !p.take("NULL") && !p.take("NOT", "ENFORCED") && !p.take("VIRTUAL"):
			return c
		}
	}
}

func (p *parser) option() (o Option) {
	if p.peek().Kind == String {
		o.Name = p.text("")
	} else {
		for o.Name = p.name("the name of an option"); p.take("."); {
			o.Name.Text += "." + p.name("the name of an option").Text
		}
	}
	p.expect("=")
	o.Value = p.optionValue()
	return o
}

func (p *parser) optionValue() any {
	defer p.restore(p.depth)
	p.nest()
	switch t := p.peek(); {
	case p.sees("("):
		return enclosed(p, p.optionValue)
	case t.Is("TRUE"), t.Is("FALSE"):
		return p.next().Is("TRUE")
	case t.Kind == Number:
		return value.Export(p.number().Value)
	}
	return p.text("a value").Text
}

var typeNames = map[string]value.Type{
	"BYTES": {Binary: true}, "BYTEA": {Binary: true}, "ANY": {}, "VARIANT": {}, "JSON": {}, "JSONB": {}, "BOOLEAN": {Kind: value.Boolean}, "BOOL": {Kind: value.Boolean},
	"TINYINT": {Kind: value.Integer, Precision: 8}, "SMALLINT": {Kind: value.Integer, Precision: 16}, "INT": {Kind: value.Integer, Precision: 32},
	"INTEGER": {Kind: value.Integer, Precision: 32}, "BIGINT": {Kind: value.Integer},
	"INT2": {Kind: value.Integer, Precision: 16}, "INT4": {Kind: value.Integer, Precision: 32}, "INT8": {Kind: value.Integer},
	"FLOAT4": {Kind: value.Double}, "FLOAT8": {Kind: value.Double}, "CHARACTER": {Kind: value.Text},
	"DECIMAL": {Kind: value.Exact}, "DEC": {Kind: value.Exact}, "NUMERIC": {Kind: value.Exact},
	"DOUBLE": {Kind: value.Double}, "FLOAT": {Kind: value.Double}, "REAL": {Kind: value.Double},
	"STRING": {Kind: value.Text}, "VARCHAR": {Kind: value.Text}, "CHAR": {Kind: value.Text}, "TEXT": {Kind: value.Text},
	"DATE": {Kind: value.DateKind}, "TIME": {Kind: value.ClockKind}, "INTERVAL": {Kind: value.IntervalKind},
	"TIMESTAMP": {Kind: value.TimestampKind}, "TIMESTAMP_LTZ": {Kind: value.TimestampKind}, "TIMESTAMPTZ": {Kind: value.TimestampKind},
	"ARRAY": {Kind: value.Array}, "MAP": {Kind: value.Map}, "ROW": {Kind: value.Struct}, "STRUCT": {Kind: value.Struct},
}

// ParseType reads a type. The error is an *Error.
func ParseType(text string) (t value.Type, err error) {
	err = Catch(func() {
		p := &parser{tokens: Scan(text)}
		parsed := p.dataType()
		if p.peek().Kind != End {
			Fail(p.peek().At, "%s follows the type", p.peek().Text)
		}
		t = parsed
	})
	return t, err
}

func (p *parser) dataType() value.Type {
	defer p.restore(p.depth)
	p.nest()
	name := p.name("a type")
	t, known := typeNames[strings.ToUpper(name.Text)]
	if strings.EqualFold(name.Text, "CHARACTER") {
		p.take("VARYING")
	}
	switch {
	case !known:
		Fail(name.At, "the type %s is not supported%s", name.Text,
			MeantWord(name.Text, strings.Fields("BOOLEAN INT BIGINT DECIMAL DOUBLE STRING VARCHAR DATE TIME TIMESTAMP INTERVAL ARRAY MAP ROW ANY")))
	case t.Kind >= value.Array:
		p.members(&t)
	case p.sees("("):
		limit(&t, enclosed(p, p.small), name.At)
	}
	_ = p.take("PRECISION") || p.take("WITH", "LOCAL", "TIME", "ZONE") || p.take("WITH", "TIME", "ZONE") || p.take("WITHOUT", "TIME", "ZONE")
	for p.take("ARRAY") || p.take("[", "]") {
		p.nest()
		t = value.ArrayOf(t)
	}
	return t
}

func (p *parser) small() int {
	at := p.peek().At
	n, is := p.number().Value.(int64)
	if !is || n > 1<<31 {
		Fail(at, "a whole number is expected here")
	}
	return int(n)
}

// limit applies the numbers after the name of a type. The length of a string is not enforced, as in Flink.
func limit(t *value.Type, numbers []int, at int) {
	numbers = append(numbers, 0, 0)
	switch t.Kind {
	case value.Exact:
		if t.Precision, t.Scale = numbers[0], numbers[1]; t.Precision < max(t.Scale, 1) || t.Precision > value.MostDigits {
			Fail(at, "a DECIMAL has 1 to %d digits, and at most as many after its point", value.MostDigits)
		}
	case value.TimestampKind:
		for digits := numbers[0]; digits < 6; digits++ {
			t.Precision = max(t.Precision, 1) * 10
		}
	}
}

// members reads what follows ARRAY, MAP or ROW.
func (p *parser) members(t *value.Type) {
	closing := ")"
	if !p.take("(") {
		p.expect("<")
		closing = ">"
	}
	inner := func() value.Type {
		t := p.dataType()
		_ = p.take("NOT", "NULL") || p.take("NULL")
		return t
	}
	switch t.Kind {
	case value.Struct:
		t.Fields = list(p, func() value.Field { return value.Field{Name: p.name("the name of a field").Text, Type: inner()} })
	case value.Map:
		if at := p.peek().At; inner().Kind != value.Text {
			Fail(at, "the keys of a MAP are strings, as in JSON")
		}
		p.expect(",")
		fallthrough
	default:
		element := inner()
		t.Element = &element
	}
	p.expect(closing)
}
