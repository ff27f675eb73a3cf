package syntax

import (
	"slices"
	"strings"
)

// seesQuery reports whether a query comes next, also in parentheses. A list or a join that only begins with one is none.
func (p *parser) seesQuery() bool {
	n := 0
	for n < deepest && p.ahead(n).Is("(") {
		n++
	}
	if !slices.ContainsFunc([]string{"SELECT", "WITH", "VALUES"}, p.ahead(n).Is) {
		return false
	}
	for open, leading := n, n; leading > 1 && p.ahead(n).Kind != End; n++ {
		if p.ahead(n).Is("(") {
			open++
		} else if p.ahead(n).Is(")") {
			open--
		}
		if open < leading && !slices.ContainsFunc(afterQuery, p.ahead(n+1).Is) {
			return false
		}
		leading = min(leading, open)
	}
	return true
}

// afterQuery has what can follow a query in parentheses within a larger one.
var afterQuery = strings.Fields(") UNION EXCEPT INTERSECT ORDER LIMIT OFFSET FETCH")

func (p *parser) query() *Query {
	defer p.restore(p.depth)
	p.nest()
	at := p.peek().At
	var with []*View
	if p.take("WITH") {
		p.refuse("", "RECURSIVE")
		with = list(p, func() *View {
			v := &View{Name: p.name("the name of a query")}
			if p.sees("(") {
				v.Columns = p.names()
			}
			p.expect("AS")
			v.Query = p.subquery()
			return v
		})
	}
	q := p.combined(func() *Query { return p.combined(p.simpleQuery, "INTERSECT") }, "UNION", "EXCEPT")
	if q.With != nil || q.Order != nil || q.Limit != nil { // it was in parentheses
		q = &Query{At: at, Union: []*Query{q}, All: true}
	}
	q.With, q.Order = with, p.orderBy()
	p.limit(q)
	return q
}

// longestUnion limits a chain of set operations, and so the stacks of all that walks it.
const longestUnion = 10_000

// combined reads operands with set operations between them.
func (p *parser) combined(operand func() *Query, ops ...string) *Query {
	at := p.peek().At
	q, length := operand(), 1
	for op := p.takeOne(ops...); op != ""; op = p.takeOne(ops...) {
		if op != "UNION" { // the planner balances those
			p.nest()
		}
		length++
		if length > longestUnion {
			Fail(p.peek().At, "a UNION has at most %d queries: write constant rows as VALUES", longestUnion)
		}
		all := p.takeOne("ALL", "DISTINCT") == "ALL"
		q = &Query{At: at, Union: []*Query{q, operand()}, Op: op, All: all}
	}
	return q
}

func (p *parser) subquery() *Query {
	p.expect("(")
	q := p.query()
	p.expect(")")
	return q
}

func (p *parser) simpleQuery() *Query {
	q := &Query{At: p.peek().At}
	switch {
	case p.sees("("):
		return p.subquery()
	case p.take("VALUES"):
		q.Values = list(p, func() []*Expr {
			p.take("ROW")
			return enclosed(p, p.expr)
		})
	default:
		p.expect("SELECT")
		q.Select = p.selection()
	}
	return q
}

func (p *parser) selection() *Select {
	s := &Select{Distinct: p.takeOne("DISTINCT", "ALL") == "DISTINCT"}
	if s.Distinct && p.take("ON", "(") {
		s.Distinct, s.DistinctOn = false, list(p, p.expr)
		p.expect(")")
	}
	if p.sees("FROM") && p.at >= 3 && p.ahead(-3).Is("EXISTS") {
		s.Items = []Item{{Expr: NewLiteral(p.peek().At, true)}}
	} else {
		s.Items = list(p, p.item)
	}
	if p.take("FROM") {
		s.From = p.from()
	}
	if p.take("WHERE") {
		s.Where = p.expr()
	}
	p.refuse(": list the columns, or their numbers", "GROUP", "BY", "ALL")
	if p.take("GROUP", "BY") {
		p.groupBy(s)
	}
	if p.take("HAVING") {
		s.Having = p.expr()
	}
	if p.take("WINDOW") {
		if !p.ahead(1).Is("AS") {
			Fail(p.peek().At, "WINDOW names a window for OVER. To aggregate by time, write FROM TUMBLE(name, time, INTERVAL '10' MINUTE) GROUP BY window_start, window_end")
		}
		s.Windows = map[string]*Window{}
		list(p, func() bool {
			name := p.name("the name of a window")
			if s.Windows[strings.ToLower(name.Text)] != nil {
				Fail(name.At, "the window %s is defined twice: rename one", name.Text)
			}
			p.expect("AS")
			s.Windows[strings.ToLower(name.Text)] = p.window()
			return true
		})
	}
	if p.take("QUALIFY") {
		s.Qualify = p.expr()
	}
	return s
}

func (p *parser) refuseSemiJoin() {
	if p.seesJoin("ANTI") || p.seesJoin("SEMI") {
		Fail(p.peek().At, "ANTI JOIN and SEMI JOIN are not supported: write WHERE NOT EXISTS (...) or WHERE EXISTS (...)")
	}
}

func (p *parser) item() Item {
	item := Item{p.expr(), p.alias()}
	if item.Name == "" && strings.HasPrefix(item.Expr.Op, "postfix ") && p.tokens[p.at-1].Kind == Word { // the column keeps its released name
		item.Name = p.tokens[p.at-1].Text
	}
	return item
}

func (p *parser) alias() string {
	p.refuseSemiJoin()
	if p.take("AS") || isName(p.peek()) && !p.seesJoin("ASOF") {
		if t := p.peek(); t.Kind == Word && strings.EqualFold(t.Text, "FORM") {
			Fail(t.At, "FORM has no meaning here, did you mean FROM?")
		}
		return p.name("a name").Text
	}
	return ""
}

func (p *parser) orderBy() []Order {
	if !p.take("ORDER", "BY") {
		return nil
	}
	return list(p, func() Order {
		o := Order{Expr: p.expr(), Descending: p.takeOne("ASC", "DESC") == "DESC"}
		if o.NullsFirst = p.take("NULLS", "FIRST"); !o.NullsFirst {
			p.take("NULLS", "LAST")
		}
		return o
	})
}

func (p *parser) from() *From {
	defer p.restore(p.depth)
	left := p.source()
	for {
		at, j := p.peek().At, &Join{Kind: "INNER", Left: left}
		crossed := p.take(",") || p.take("CROSS", "JOIN")
		if !crossed {
			j.Natural = p.take("NATURAL")
			j.AsOf = p.seesJoin("ASOF") && p.take("ASOF")
			kind := p.takeOne("INNER", "LEFT", "RIGHT", "FULL")
			p.refuseSemiJoin()
			if kind == "" && !j.Natural && !p.sees("JOIN") {
				return left
			}
			if kind != "" {
				j.Kind = kind
			}
			p.take("OUTER")
			p.expect("JOIN")
		}
		p.nest()
		switch j.Right = p.source(); {
		case crossed, j.Natural:
		case p.take("USING"):
			j.Using = p.names()
		case p.take("ON"):
			j.On = p.expr()
		default:
			p.missing("ON or USING")
		}
		p.refuse(": bound the times in ON, as in b.at BETWEEN a.at AND a.at + INTERVAL '10' MINUTE", "WITHIN")
		left = &From{At: at, Join: j}
	}
}

// source reads a table with its alias.
func (p *parser) source() *From {
	f := p.bareSource()
	if p.take("FOR", "SYSTEM_TIME", "AS", "OF") {
		f.AsOf = p.binary(sums)
	}
	if p.ahead(1).Is("MATCH_RECOGNIZE") || p.sees("AS") && p.ahead(2).Is("MATCH_RECOGNIZE") {
		f.Alias = p.alias()
	}
	if at := p.peek().At; p.take("MATCH_RECOGNIZE") {
		f = &From{At: at, Match: p.match(f)}
	}
	if alias := p.alias(); alias != "" {
		if f.Alias = alias; p.sees("(") {
			f.Columns = p.names()
		}
	}
	return f
}

func (p *parser) bareSource() *From {
	defer p.restore(p.depth)
	p.nest()
	p.refuse(": UNNEST the array that a function returns", "LATERAL", "TABLE")
	lateral := p.take("LATERAL")
	t := p.peek()
	f := &From{At: t.At}
	switch {
	case t.Kind == String && t.Text != "":
		f.File = p.next().Text
	case p.seesQuery() && p.sees("("):
		f.Query, f.Lateral = p.subquery(), lateral
	case p.take("TABLE", "("), p.take("("):
		f = p.from()
		p.expect(")")
	case p.take("UNNEST", "("):
		f.Unnest = p.expr()
		p.expect(")")
		f.Ordinality = p.take("WITH", "ORDINALITY")
	case t.Kind == Word && p.ahead(1).Is("(") && ReturnsSet(strings.ToUpper(t.Text)):
		f.Unnest, f.Alias = p.call(), strings.ToLower(t.Text)
		f.Ordinality = p.take("WITH", "ORDINALITY")
	case t.Kind == Word && p.ahead(1).Is("("):
		f.Function = p.tableFunction()
	case isName(t):
		for f.Table = []Name{p.name("")}; p.take("."); {
			f.Table = append(f.Table, p.name("a name"))
		}
	default:
		p.missing("a table")
	}
	return f
}

// tableFunction reads Flink's TUMBLE(TABLE t, DESCRIPTOR(at), ...) and RisingWave's TUMBLE(t, at, ...).
func (p *parser) tableFunction() *TableFunction {
	p.refuse(InsteadOfMatches, "REGEXP_MATCHES")
	name := p.next()
	f := &TableFunction{Name: strings.ToUpper(name.Text)}
	if known := []string{"TUMBLE", "HOP", "CUMULATE", "SESSION"}; !slices.Contains(known, f.Name) {
		Fail(name.At, "the table function %s is not supported%s", name.Text, MeantWord(name.Text, known))
	}
	p.expect("(")
	p.argumentName("DATA")
	p.take("TABLE")
	f.Table = p.bareSource()
	if p.take("PARTITION", "BY") {
		if p.sees("(") {
			f.Partition = enclosed(p, p.expr)
		} else {
			for f.Partition = []*Expr{p.expr()}; p.sees(",") && p.ahead(2).Is(",") && !p.ahead(3).Is("INTERVAL") && p.take(","); {
				f.Partition = append(f.Partition, p.expr())
			}
		}
	}
	p.expect(",")
	p.argumentName("TIMECOL")
	p.take("DESCRIPTOR")
	f.Time = p.expr()
	for names := map[string][]string{"TUMBLE": {"SIZE"}, "HOP": {"SLIDE", "SIZE"}, "CUMULATE": {"STEP", "SIZE"}, "SESSION": {"GAP"}}[f.Name]; p.take(","); {
		p.argumentName(append(names, "OFFSET")[min(len(f.Args), len(names))])
		f.Args = append(f.Args, p.expr())
	}
	p.expect(")")
	return f
}

// argumentName skips the name of an argument, which has to be at its usual place.
func (p *parser) argumentName(name string) {
	if p.ahead(1).Is("=>") {
		if !strings.EqualFold(p.peek().Text, name) {
			p.missing("the argument " + name)
		}
		p.at += 2
	}
}
