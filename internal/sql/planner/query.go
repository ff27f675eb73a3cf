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
func (p *planner) query(q *syntax.Query, kept limits) (r *relation) {
	if p.depth++; p.depth > 200 {
		syntax.Fail(q.At, "queries and views are nested more than 200 levels deep: does a view name itself?")
	}
	defer func(with map[string]*view) { p.with, p.depth = with, p.depth-1 }(p.with)
	for _, v := range q.With {
		with := maps.Collect(maps.All(p.with))
		with[strings.ToLower(v.Name.Text)] = &view{v, p.with}
		p.with = with
	}
	if q.Limit != nil {
		kept = nil
	}
	switch {
	case q.Select != nil:
		return p.selection(q, kept)
	case q.Values != nil:
		r = p.values(q.At, q.Values)
	default:
		r = p.setOperation(q)
	}
	visible := r.scope
	return p.project(p.order(r, q, p.orderTerms(q, visible, &scope{})), visible)
}

func (p *planner) selection(q *syntax.Query, kept limits) *relation {
	sel := q.Select
	r := p.from(sel.From, sel.Where, q.At)
	s := &scope{bindings: r.scope, windows: sel.Windows}
	r, group := p.groupWindow(r, sel.Group, s)
	items := p.items(sel, s)
	s.outer = &scope{bindings: items}

	// All terms that the steps below compute parts of: the items, then ORDER BY, HAVING and QUALIFY.
	var terms []*term
	for _, item := range items {
		terms = append(terms, item.term)
	}
	order, having, qualify := p.orderTerms(q, items, s), p.condition(sel.Having, s, "HAVING"), p.condition(sel.Qualify, s, "QUALIFY")
	terms = slices.Concat(terms, order, having, qualify)
	order, having, qualify = terms[len(items):][:len(order)], terms[len(items)+len(order):][:len(having)], terms[len(terms)-len(qualify):]

	if aggregated(sel) {
		keys := append(p.groupKeys(group, items, s), p.references(s.group)...)
		if sel.Sets == nil {
			r = p.group(r, q.At, keys, terms)
		} else {
			var sets [][]*term
			for _, set := range sel.Sets {
				sets = append(sets, slices.Concat(keys, p.groupKeys(set, items, s)))
			}
			r = p.groupSets(r, q.At, sets, terms)
		}
		r = p.filter(r, having)
	}
	highest := map[string]int64{} // by the keys of terms
	for i, item := range items {
		if n, ok := kept[strings.ToLower(item.name)]; ok {
			highest[terms[i].key] = n
		}
	}
	for _, t := range qualify {
		if ranked, n, ok := upperBound(t); ok {
			highest[ranked.key] = n
		}
	}
	r = p.filter(p.windowFunctions(r, terms, highest), qualify)
	for i := range items {
		items[i].term = terms[i]
	}
	if sel.Distinct {
		keys := slices.Clone(terms[:len(items)])
		r = p.group(r, q.At, keys, terms[:len(items)+len(order)])
		for i := range items {
			items[i].term = terms[i]
		}
	}
	return p.project(p.order(r, q, order), items)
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
