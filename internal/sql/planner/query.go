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
		return p.valuesByClock(q, outer)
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

// refuseQuotedName fails at a string in GROUP BY or ORDER BY that was meant as a column. As a constant it would have no effect.
func (p *planner) refuseQuotedName(e *syntax.Expr, items []binding, s *scope) {
	name, isText := e.Value.(string)
	if !isText || slices.ContainsFunc(items, func(item binding) bool { return item.term.key == p.literal(e.At, name).key }) {
		return
	}
	if slices.ContainsFunc(slices.Concat(items, s.bindings), func(b binding) bool { return strings.EqualFold(b.name, name) }) {
		syntax.Fail(e.At, `'%s' is a string, and the column is written %[1]s or "%[1]s"`, name)
	}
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

// partitioned is the rows of a SELECT that is evaluated once for each partition. A query that is not correlated has one partition.
type partitioned struct {
	*relation
	at        int
	partition []*term
	// present is set if no partition may lose its last row. Rows then stay, and count only while it is true. It is never null.
	present *term
}

// by returns the terms within whose values rows are grouped or ranked, followed by more.
func (f *partitioned) by(more ...*term) []*term {
	if f.present == nil {
		return slices.Concat(f.partition, more)
	}
	return slices.Concat(f.partition, []*term{f.present}, more)
}

// keep filters the rows.
func (p *planner) keep(f *partitioned, conditions ...*term) {
	if f.present == nil {
		f.relation = p.filter(f.relation, conditions)
	} else if len(conditions) > 0 {
		p.setPresent(f, p.apply(f.at, "IS TRUE", p.conjunction(append([]*term{f.present}, conditions...))))
	}
}

func (p *planner) setPresent(f *partitioned, present *term) {
	f.relation, f.present = p.materialized(f.relation, present)
	if present.column == nil {
		f.present.text, f.present.column.label = "matched", "matched"
	}
}

// materialized returns a relation that has a term as a column, and that.
func (p *planner) materialized(r *relation, t *term) (*relation, *term) {
	r, columns := p.extend(r, t)
	return r, p.reference(t.at, columns[0])
}

// guarded returns terms that are null, and are not computed, unless a condition is true. A nil condition always is.
func (p *planner) guarded(condition *term, terms ...*term) []*term {
	if condition == nil {
		return terms
	}
	return mapped(terms, func(t *term) *term { return p.apply(t.at, "CASE", condition, t, p.literal(t.at, nil)) })
}

// selection plans the clauses between WHERE and ORDER BY, and changes the terms of the block so that they read the result.
func (p *planner) selection(f *partitioned, b *block, kept limits) {
	sel := b.q.Select
	step := func(plan func(terms []*term)) {
		terms := b.results()
		plan(terms)
		b.setResults(terms)
	}
	if aggregated(sel) {
		if columns := p.expandSets(f, slices.Concat(b.keys, slices.Concat(b.sets...))); columns != nil {
			b.mapTerms(func(t *term) *term { return p.replace(t, columns) })
		}
		step(func(terms []*term) { p.groupBlock(f, b, terms) })
		p.keep(f, b.having...)
	}
	step(func(terms []*term) {
		copy(terms, p.partitionWindows(f, terms))
		b.setResults(terms)
		highest := b.rankLimits(kept)
		if f.present != nil {
			clear(highest)
		}
		f.relation = p.windowFunctions(f.relation, terms, highest)
	})
	p.keep(f, b.qualify...)
	b.having, b.qualify = nil, nil
	if columns := p.expandSets(f, b.results()); columns != nil {
		b.mapTerms(func(t *term) *term { return p.replace(t, columns) })
	}
	if sel.DistinctOn != nil {
		f.relation = p.distinctOn(f.relation, b.q, f.by(p.guarded(f.present, b.distinctOn...)...), p.guarded(f.present, b.order...))
	}
	if sel.Distinct {
		step(func(terms []*term) { p.groupEach(f, b.values(), terms) })
	}
}

// rankLimits returns the highest values that are kept of terms, by their keys.
func (b *block) rankLimits(kept limits) map[string]int64 {
	highest := map[string]int64{}
	for _, item := range b.items {
		if n, ok := kept[strings.ToLower(item.name)]; ok {
			highest[item.term.key] = n
		}
	}
	for _, t := range b.qualify {
		if ranked, n, ok := upperBound(t); ok {
			highest[ranked.key] = n
		}
	}
	return highest
}

func (p *planner) groupBlock(f *partitioned, b *block, terms []*term) {
	switch {
	case b.sets == nil:
		p.groupEach(f, b.keys, terms)
	case f.partition != nil:
		syntax.Fail(f.at, "ROLLUP, CUBE and GROUPING SETS are not supported in a correlated subquery: join its result instead")
	default:
		f.relation = p.groupSets(f.relation, f.at, b.sets, terms)
	}
}

// groupEach is group within each partition.
func (p *planner) groupEach(f *partitioned, keys, terms []*term) {
	if f.present == nil {
		f.relation = p.group(f.relation, f.at, f.by(keys...), terms)
		return
	}
	r, columns := p.extend(f.relation, p.guarded(f.present, keys...)...)
	by := map[string]*term{}
	for i, key := range keys {
		by[key.key] = p.reference(key.at, columns[i])
	}
	for _, call := range collect(terms, isGrouped) {
		by[call.key] = p.filtered(call, f.present)
	}
	for i, t := range terms {
		terms[i] = p.substitute(t, by)
	}
	if len(keys) > 0 {
		f.relation = p.group(r, f.at, f.by(p.references(columns)...), terms)
		return
	}
	f.relation = p.group(r, f.at, f.partition, terms)
	p.setPresent(f, p.literal(f.at, true))
}

// isGrouped reports whether a term is an aggregate without OVER.
func isGrouped(t *term) bool { return t.aggregate != nil && t.aggregate.over == nil }

// filtered returns an aggregate with one more condition in its FILTER.
func (p *planner) filtered(t, condition *term) *term {
	arguments, filter, _, _, _ := t.parts()
	call, a, written := *t, *t.aggregate, *t.aggregate.Expr
	written.Filter = syntax.NewLiteral(t.at, true) // parts only asks whether there is one
	call.aggregate, a.Expr = &a, &written
	call.args = slices.Concat(arguments, []*term{p.conjunction(append([]*term{condition}, filter...))}, t.args[len(arguments)+len(filter):])
	return &call
}

// partitionWindows returns terms whose window functions stay within each partition.
func (p *planner) partitionWindows(f *partitioned, terms []*term) []*term {
	if f.partition == nil {
		return terms
	}
	by := map[string]*term{}
	for _, t := range collect(terms, func(t *term) bool { return isAggregate(t) && !isGrouped(t) }) {
		_, _, _, _, order := t.parts()
		call, a, over := *t, *t.aggregate, *t.aggregate.over
		over.Partition = slices.Concat(over.Partition, make([]*syntax.Expr, len(f.by()))) // parts only counts them
		call.aggregate, a.over = &a, &over
		call.args = mapped(t.args, func(arg *term) *term {
			if arg.column != nil || arg.shape.Constant {
				return arg
			}
			return p.guarded(f.present, arg)[0]
		})
		call.args = slices.Insert(call.args, len(t.args)-len(order), f.by()...)
		by[t.key] = &call
	}
	return mapped(terms, func(t *term) *term { return p.substitute(t, by) })
}

// selectEach plans all clauses after WHERE for each partition, and returns the items.
func (p *planner) selectEach(f *partitioned, b *block) []*term {
	if b.plain {
		return b.values()
	}
	p.selection(f, b, nil)
	switch q := b.q; {
	case q.Limit == nil:
	case f.present == nil:
		f.relation = p.limit(f.relation, q, f.partition, b.order)
	case p.constant(q.Limit, 'i', "LIMIT") == int64(0):
		p.keep(f, p.literal(q.At, false))
	case q.Offset == nil:
		f.relation = p.limit(f.relation, q, f.by(), p.guarded(f.present, b.order...))
	case q.Ties:
		syntax.Fail(q.At, "OFFSET together with WITH TIES is not supported in this subquery: filter by RANK()")
	default:
		limit, offset := p.constant(q.Limit, 'i', "LIMIT").(int64), p.constant(q.Offset, 'i', "OFFSET").(int64)
		var rank *column
		f.relation, rank = p.top(f.relation, q.At, f.by(), p.guarded(f.present, b.order...), q.Order, operator.RowNumber, max(limit, limit+offset))
		p.keep(f, p.apply(q.At, ">", p.reference(q.At, rank), p.literal(q.At, offset)))
	}
	return mapped(b.values(), p.rekeyed)
}
