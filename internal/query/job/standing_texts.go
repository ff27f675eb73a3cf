package job

import (
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// SplitStanding returns the standing queries of a script. Each has before it the SET that applies to it, and the views that it reads. A view
// that a later statement reads is no query by itself. The error is a gstorm.Problems.
func SplitStanding(text string) (queries []string, err error) {
	type part struct {
		set, text string
		reads     map[int]bool // the views, also through other views
		read      bool
	}
	var parts []*part
	views, set := map[string]int{}, ""
	c := newStandingCompiler(text)
	if err := c.eachStatement(func(s *syntax.Statement, last bool) {
		if s.Set != nil {
			if c.set(*s.Set); last {
				syntax.Fail(s.At, "SET belongs before the query")
			}
			set = text[s.At:s.End] + ";\n"
			return
		}
		p := &part{set: set, text: text[s.At:s.End], reads: map[int]bool{}}
		note := func(f *syntax.From) {
			if i, is := views[strings.ToLower(planner.TableName(f))]; is {
				p.reads[i], parts[i].read = true, true
				maps.Copy(p.reads, parts[i].reads)
			}
		}
		eachSelect(headOf(s).Query, func(sel *syntax.Select) { eachFrom(sel.From, note) })
		if s.View != nil {
			views[strings.ToLower(s.View.Name.Text)] = len(parts)
		}
		parts = append(parts, p)
	}); err != nil {
		return nil, err
	}
	for _, p := range parts {
		query := p.set
		for _, i := range slices.Sorted(maps.Keys(p.reads)) {
			query += parts[i].text + ";\n"
		}
		if !p.read {
			queries = append(queries, query+p.text)
		}
	}
	return queries, nil
}

// StandingScript returns a script for Compile that prints the results of a text which CompileStanding accepts.
func StandingScript(text string) string {
	statements, _ := syntax.Parse(text) // it has been parsed before
	last := statements[len(statements)-1]
	head := headOf(last)
	tokens := syntax.Scan(text[head.Name.At:last.End])
	n := 1 // tokens of the name and the columns
	if head.Columns != nil {
		n = slices.IndexFunc(tokens, func(t syntax.Token) bool { return t.Is(")") }) + 1
	}
	columns := text[head.Name.At+tokens[0].End : head.Name.At+tokens[n-1].End]
	if last.View != nil {
		n++ // AS
	}
	return text[:last.At] + "SELECT * FROM (" + text[head.Name.At+tokens[n].At:last.End] + ") AS result" + columns
}

// eachSelect visits the SELECTs of a query and of its subqueries.
func eachSelect(q *syntax.Query, visit func(*syntax.Select)) {
	if q == nil {
		return
	}
	for _, v := range q.With {
		eachSelect(v.Query, visit)
	}
	for _, part := range q.Union {
		eachSelect(part, visit)
	}
	sel := q.Select
	if sel == nil {
		return
	}
	visit(sel)
	expressions := slices.Concat([]*syntax.Expr{sel.Where, sel.Having, sel.Qualify}, sel.Group)
	for _, item := range sel.Items {
		expressions = append(expressions, item.Expr)
	}
	eachFrom(sel.From, func(f *syntax.From) {
		if eachSelect(f.Query, visit); f.Join != nil {
			expressions = append(expressions, f.Join.On)
		}
	})
	for _, e := range expressions {
		e.Walk(func(e *syntax.Expr) bool { eachSelect(e.Query, visit); return true })
	}
}

// eachFrom visits a FROM and its parts, but not those of subqueries.
func eachFrom(f *syntax.From, visit func(*syntax.From)) {
	if f == nil {
		return
	}
	switch visit(f); {
	case f.Join != nil:
		eachFrom(f.Join.Left, visit)
		eachFrom(f.Join.Right, visit)
	case f.Function != nil:
		eachFrom(f.Function.Table, visit)
	case f.Match != nil:
		eachFrom(f.Match.Table, visit)
	}
}
