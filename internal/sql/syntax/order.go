package syntax

import (
	"math"
	"slices"
)

// NoLimit is the LIMIT of a query that only has an OFFSET.
const NoLimit int64 = math.MaxInt64

// Window is what follows OVER.
type Window struct {
	At        int
	Name      Name // of a window in the clause WINDOW that it stands for, or adds to
	Partition []*Expr
	Order     []Order
	Frame     *Frame // nil: none is written
}

// Frame says which rows of a partition an aggregate reads.
type Frame struct {
	Unit     string // ROWS, RANGE or GROUPS
	From, To Bound
}

// Bound is an end of a Frame.
type Bound struct {
	Side   int   // -1: PRECEDING; 0: CURRENT ROW; 1: FOLLOWING
	Offset *Expr // nil: UNBOUNDED or CURRENT ROW
}

var frameUnits = []string{"ROWS", "RANGE", "GROUPS"}

func (p *parser) window() *Window {
	w := &Window{At: p.peek().At}
	if !p.take("(") {
		w.Name = p.name("a window in parentheses")
		return w
	}
	if isName(p.peek()) && !p.sees("PARTITION") && !slices.ContainsFunc(frameUnits, p.peek().Is) {
		w.Name = p.name("")
	}
	if p.take("PARTITION", "BY") {
		w.Partition = list(p, p.expr)
	}
	w.Order = p.orderBy()
	if unit := p.takeOne(frameUnits...); unit != "" {
		w.Frame = p.frame(unit)
	}
	p.expect(")")
	return w
}

func (p *parser) frame(unit string) *Frame {
	at, between := p.peek().At, p.take("BETWEEN")
	f := &Frame{Unit: unit, From: p.bound()}
	if between {
		p.expect("AND")
		f.To = p.bound()
	}
	if f.From.Side > f.To.Side || f.From == (Bound{Side: 1}) || f.To == (Bound{Side: -1}) {
		Fail(at, "the frame starts after its end: write the earlier bound first, as in BETWEEN 1 PRECEDING AND 1 FOLLOWING")
	}
	p.take("EXCLUDE", "NO", "OTHERS")
	p.refuse(": combine a frame that ends at 1 PRECEDING with one that starts at 1 FOLLOWING", "EXCLUDE")
	return f
}

func (p *parser) bound() (b Bound) {
	if p.take("CURRENT", "ROW") {
		return b
	}
	if !p.take("UNBOUNDED") {
		b.Offset = p.binary(sums)
	}
	switch {
	case p.take("PRECEDING"):
		b.Side = -1
	case p.take("FOLLOWING"):
		b.Side = 1
	default:
		p.missing("PRECEDING or FOLLOWING")
	}
	return b
}

// nullTreatment reads IGNORE NULLS or RESPECT NULLS.
func (p *parser) nullTreatment(e *Expr) {
	for _, word := range []string{"IGNORE", "RESPECT"} {
		at := p.peek().At
		if !p.take(word, "NULLS") {
			continue
		}
		if e.Nulls != "" && e.Nulls != word {
			Fail(at, "%s has both IGNORE NULLS and RESPECT NULLS: remove one", e.Op)
		}
		e.Nulls = word
	}
}

// limit reads LIMIT or FETCH, with an OFFSET before or after it.
func (p *parser) limit(q *Query) {
	p.offset(q)
	switch {
	case p.take("LIMIT", "ALL"):
	case p.take("LIMIT"):
		q.Limit = p.binary(sums)
	case p.take("FETCH", "FIRST"), p.take("FETCH", "NEXT"):
		p.fetch(q)
	}
	p.offset(q)
	if q.Offset != nil && q.Limit == nil {
		q.Limit = NewLiteral(q.Offset.At, NoLimit)
	}
}

func (p *parser) offset(q *Query) {
	if q.Offset == nil && p.take("OFFSET") {
		q.Offset = p.binary(sums)
		p.takeOne("ROWS", "ROW")
	}
}

func (p *parser) fetch(q *Query) {
	q.Limit = NewLiteral(p.peek().At, int64(1))
	if p.takeOne("ROWS", "ROW") == "" {
		q.Limit = p.binary(sums)
		p.takeOne("ROWS", "ROW")
	}
	if q.Order == nil && p.sees("WITH", "TIES") {
		Fail(p.peek().At, "WITH TIES needs an ORDER BY")
	}
	q.Ties = p.take("WITH", "TIES")
	if !q.Ties {
		p.expect("ONLY")
	}
}

// seesJoin reports whether a word such as ASOF begins a join. It is not reserved, so it stays an alias in a script that names columns by it.
func (p *parser) seesJoin(word string) bool {
	if !p.sees(word) || !slices.ContainsFunc([]string{"JOIN", "INNER", "LEFT", "RIGHT", "FULL"}, p.ahead(1).Is) {
		return false
	}
	for i, t := range p.tokens[1:] {
		if t.Is(".") && p.tokens[i].Is(word) {
			return false
		}
	}
	return true
}
