package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/syntax"
)

// block is a SELECT whose names are resolved. What it lacks of its operators is planned when the rows of the enclosing query are known.
type block struct {
	q *syntax.Query
	// outerIDs is the highest id that a column of an enclosing query can have.
	outerIDs int

	from  *source
	rows  *relation // of from; nil while that reads outer columns
	where []*term   // the conditions that rows lacks
	items []binding

	keys, having, qualify, distinctOn, order []*term
	sets                                     [][]*term

	// plain is set if it has nothing but rows, where and items.
	plain bool
	// complete is set if rows is its result.
	complete bool
}

// usage is the place of a query. It decides the order in which its tables are made, on which stored state depends.
type usage int

const (
	asTable     usage = iota
	asCondition       // after IN, ANY or EXISTS
	asLateral
)

// completed returns the block of a query that is planned.
func completed(q *syntax.Query, r *relation) *block {
	return &block{q: q, rows: r, items: slices.Clone(r.scope), plain: true, complete: true}
}

// bindSelect resolves the names of a SELECT, and plans its FROM and WHERE as far as these read no columns of outer.
func (p *planner) bindSelect(q *syntax.Query, outer *scope, use usage) *block {
	sel := q.Select
	b := &block{q: q, outerIDs: p.serial, plain: p.filtersOnly(sel) && q.Limit == nil && (!sel.Distinct || use == asCondition)}
	limiting := sel.Where
	if use != asTable {
		limiting = nil
	}
	p.refuseAsOf(sel.From)
	p.noteCounted(q, sel.From, false)
	b.from = p.source(sel.From, limiting, q.At, outer)
	s := &scope{bindings: b.from.scope, outer: outer}
	if outer != nil {
		b.where = b.from.takeConditions(b.readsOuter)
	}
	closed := outer == nil || b.from.closed()
	// Stored state has the conditions of these subqueries after their joins.
	late := use != asTable && closed && (sel.Where == nil || !b.from.hasProduct() || !p.reorders())
	if late {
		b.rows = p.assemble(b.from, nil)
	}
	if !late || use != asLateral {
		b.where = append(b.where, p.condition(p.withoutClockSubqueries(sel.Where), s, "WHERE")...)
	}
	if closed && !late {
		var own []*term
		b.where, own = divide(b.where, b.readsOuter)
		b.rows = p.assemble(b.from, own)
	}
	p.bindClauses(b, &scope{bindings: s.bindings, outer: outer, windows: sel.Windows})
	if late && use == asLateral {
		b.where = append(b.where, p.condition(p.withoutClockSubqueries(sel.Where), s, "WHERE")...)
	}
	return b
}

// bindClauses binds all but FROM and WHERE.
func (p *planner) bindClauses(b *block, s *scope) {
	sel := b.q.Select
	if sel.Sets != nil {
		s.bindings = withNames(s.bindings)
	}
	group := sel.Group
	if b.rows != nil && len(b.where) == 0 {
		b.rows, group = p.groupWindow(b.rows, sel.Group, s)
	}
	b.items = p.items(sel, s)
	s.outer = &scope{bindings: slices.Clone(b.items), outer: s.outer}
	b.order = p.orderTerms(b.q, b.items, s)
	b.distinctOn = p.distinctTerms(sel, b.items, s)
	b.having = p.condition(sel.Having, s, "HAVING")
	b.qualify = p.condition(sel.Qualify, s, "QUALIFY")
	b.keys = append(p.groupKeys(group, b.items, s), p.references(s.group)...)
	for _, set := range sel.Sets {
		b.sets = append(b.sets, slices.Concat(b.keys, p.groupKeys(set, b.items, s)))
	}
	if sel.Sets != nil {
		p.separateKeys(b)
	}
}

// filtersOnly reports whether a SELECT computes one row from each that passes its WHERE, apart from DISTINCT.
func (p *planner) filtersOnly(sel *syntax.Select) bool {
	return !aggregated(sel) && sel.Qualify == nil && sel.DistinctOn == nil && !hasOver(sel) && !anyItem(sel, p.returnsSet)
}

// isTotal reports whether a block aggregates all of its rows into one.
func (b *block) isTotal() bool {
	return !b.plain && aggregated(b.q.Select) && len(b.keys) == 0 && b.sets == nil
}

func (b *block) readsOuter(t *term) bool {
	return t.has(func(t *term) bool { return t.column != nil && t.column.id <= b.outerIDs })
}

// values returns the terms of the items.
func (b *block) values() []*term {
	terms := make([]*term, len(b.items))
	for i, item := range b.items {
		terms[i] = item.term
	}
	return terms
}

// results returns the terms that are computed after GROUP BY.
func (b *block) results() []*term {
	return slices.Concat(b.values(), b.order, b.having, b.qualify, b.distinctOn)
}

// setResults replaces the terms that results has returned.
func (b *block) setResults(terms []*term) {
	for i := range b.items {
		b.items[i].term = terms[i]
	}
	terms = terms[len(b.items):]
	for _, list := range [][]*term{b.order, b.having, b.qualify, b.distinctOn} {
		terms = terms[copy(list, terms):]
	}
}

// mapTerms replaces each term that is not yet planned.
func (b *block) mapTerms(f func(*term) *term) {
	if b.rows == nil {
		b.from.mapTerms(f)
	}
	b.where, b.keys = mapped(b.where, f), mapped(b.keys, f)
	for i, set := range b.sets {
		b.sets[i] = mapped(set, f)
	}
	b.setResults(mapped(b.results(), f))
}

func mapped(terms []*term, f func(*term) *term) (result []*term) {
	for _, t := range terms {
		result = append(result, f(t))
	}
	return result
}

// parameters returns the largest terms of a block that the enclosing query computes.
func (b *block) parameters() []*term {
	if b.complete {
		return nil
	}
	var all []*term
	b.mapTerms(func(t *term) *term {
		all = append(all, t)
		return t
	})
	own := func(t *term) bool { return t.column != nil && t.column.id > b.outerIDs || external(t) || isSet(t) }
	return collect(all, func(t *term) bool {
		if isAggregate(t) && !b.plain && t.aggregate.over == nil && b.readsOuter(t) && !t.has(own) && !slices.Contains(collect(b.where, isAggregate), t) {
			syntax.Fail(t.at, "an aggregate of only outer columns is not supported here: compute %s outside the subquery", t.text)
		}
		switch {
		case t.has(own):
			return false
		case isAggregate(t):
			return b.plain || t.aggregate.over == nil && b.readsOuter(t)
		}
		return b.readsOuter(t) && !t.has(isAggregate)
	})
}

func isAggregate(t *term) bool { return t.aggregate != nil }

// substitute returns a term with others in place of some of its parts, by key.
func (p *planner) substitute(t *term, by map[string]*term) *term {
	if other := by[t.key]; other != nil {
		return other
	}
	return p.mapArgs(t, func(arg *term) *term { return p.substitute(arg, by) })
}

// rekeyed returns a term whose keys follow from its current arguments. Otherwise COUNT(*) + 1 of two queries would pass for the same value.
func (p *planner) rekeyed(t *term) *term {
	if len(t.args) == 0 {
		return t
	}
	return p.keyedByArgs(p.mapArgs(t, p.rekeyed))
}

// keyedByArgs adds the keys of its arguments to the key of a term that mapArgs has made.
func (p *planner) keyedByArgs(t *term) *term {
	key := "rekeyed " + t.key
	for _, arg := range t.args {
		key += "," + arg.key
	}
	t.key = p.intern(t.at, key)
	return t
}
