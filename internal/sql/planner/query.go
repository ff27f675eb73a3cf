package planner

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// view is an item of WITH, with those that it can name.
type view struct {
	*syntax.View
	with map[string]*view
}

// limits are the highest values that an enclosing query keeps of some columns, by their names in lower case. They make a rank a top-N.
type limits map[string]int64

// query plans a query. Each name in the result's scope stands for a column.
func (p *planner) query(q *syntax.Query, kept limits) *relation {
	return p.bindQuery(q, nil, asTable, kept).rows
}

// bindQuery binds a query that can name the columns of outer, which may be nil. A table that names none is planned at once.
func (p *planner) bindQuery(q *syntax.Query, outer *scope, use usage, kept limits) *block {
	if p.depth++; p.depth > 200 {
		syntax.Fail(q.At, "queries and views are nested more than 200 levels deep: does a view name itself?")
	}
	defer func(with map[string]*view) { p.with, p.depth = with, p.depth-1 }(p.with)
	for _, v := range q.With {
		with := maps.Collect(maps.All(p.with))
		with[strings.ToLower(v.Name.Text)] = &view{v, p.with}
		p.with = with
	}
	if q.Limit != nil || q.Select != nil && q.Select.DistinctOn != nil {
		kept = nil
	}
	switch {
	case q.Values != nil && !slices.ContainsFunc(slices.Concat(q.Values...), readsRows):
		return p.ordered(q, p.values(q.At, q.Values))
	case q.Select == nil:
		return p.setOperation(q, outer)
	case q.With != nil, !p.filtersOnly(q.Select), use == asCondition && q.Limit != nil, use == asLateral && q.Select.Distinct:
		use = asTable
	}
	b := p.bindSelect(q, outer, use)
	if use != asTable || outer != nil && b.parameters() != nil {
		return b
	}
	f := &partitioned{relation: b.rows, at: q.At}
	p.selection(f, b, kept)
	return completed(q, p.orderedItems(f.relation, q, b.order, b.items))
}

// ordered applies the ORDER BY and LIMIT of a query that is no SELECT.
func (p *planner) ordered(q *syntax.Query, r *relation) *block {
	return completed(q, p.orderedItems(r, q, p.orderTerms(q, r.scope, &scope{}), r.scope))
}

// readsRows reports whether an expression has a column or a subquery.
func readsRows(e *syntax.Expr) bool {
	return anyItem(&syntax.Select{Items: []syntax.Item{{Expr: e}}}, func(e *syntax.Expr) bool { return e.Kind == syntax.Path || e.Kind == syntax.Subquery })
}

// items binds the list after SELECT.
func (p *planner) items(sel *syntax.Select, s *scope) (items []binding) {
	for _, item := range sel.Items {
		e, before := item.Expr, len(items)
		if e.Kind != syntax.Star {
			items = append(items, binding{name: nameOf(item, before), term: p.bind(e, s)})
			continue
		}
		for _, b := range s.bindings {
			if e.Names == nil && !b.hidden || len(e.Names) == 1 && strings.EqualFold(b.table, e.Names[0].Text) {
				t := *b.term
				t.at = e.At
				items = append(items, binding{name: b.name, term: &t})
			}
		}
		if len(items) == before && e.Names != nil {
			of := p.resolve(s, e.Names)
			for _, f := range of.shape.Type.Fields {
				items = append(items, binding{name: f.Name, term: p.apply(e.At, ".", of, p.literal(e.At, f.Name))})
			}
		}
		if len(items) == before || item.Name != "" {
			syntax.Fail(e.At, "* stands for the columns of a table or ROW, and takes no name")
		}
	}
	return items
}

// nameOf returns the name of an item at an index. As in PostgreSQL, a call has that of its function.
func nameOf(item syntax.Item, index int) string {
	switch e := item.Expr; {
	case item.Name != "":
		return item.Name
	case e.Kind == syntax.Path:
		return e.Names[len(e.Names)-1].Text
	case e.Type != nil:
		return nameOf(syntax.Item{Expr: e.Args[0]}, index)
	case e.Kind == syntax.Call && e.Op[0] >= 'A' && e.Op[0] <= 'Z' && !strings.Contains(e.Op, " "):
		return strings.ToLower(e.Op)
	}
	return fmt.Sprintf("column%d", index+1)
}

// byPosition returns the item that a number in GROUP BY or ORDER BY stands for, or nil.
func byPosition(e *syntax.Expr, items []binding) *term {
	n, is := e.Value.(int64)
	if !is {
		return nil
	}
	if n < 1 || n > int64(len(items)) {
		syntax.Fail(e.At, "there is no column number %d in SELECT", n)
	}
	return items[n-1].term
}

func (p *planner) values(at int, rows [][]*syntax.Expr) *relation {
	step := &operator.Values{Rows: make([][]eval.Func, len(rows))}
	r := &relation{node: &operator.Node{Operator: step, Source: -1, About: "Values"}}
	if len(rows) == 1 {
		r.key = []*column{}
	}
	constants := []*term{setting("%d rows", len(rows))}
	for k := range rows[0] {
		var terms []*term
		var cells []eval.Expr
		for _, row := range rows {
			if len(row) != len(rows[0]) {
				syntax.Fail(at, "the rows of VALUES have %d and %d columns", len(rows[0]), len(row))
			}
			t := p.bind(row[k], &scope{})
			terms, cells = append(terms, t), append(cells, p.expression(t, r))
		}
		p.checked(rows[0][k].At, "VALUES", func() {
			funcs, to := eval.Unified(cells)
			for i, f := range funcs {
				step.Rows[i] = append(step.Rows[i], f)
			}
			c := p.newColumn(at, fmt.Sprintf("column%d", k+1), to, nil)
			c.definition = fact("VALUES", fmt.Sprintf("(%.200s)", nameTerms(terms)), terms...)
			constants = append(constants, c.definition)
			r.layout, r.scope = append(r.layout, c), append(r.scope, binding{name: c.label, term: p.reference(at, c)})
		})
	}
	noteClause(r.node, "VALUES", constants...)
	return r
}
