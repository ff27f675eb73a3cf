package planner

import (
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// subquery is a query within a term, whose op is SELECT, EXISTS or IN. The args of the term are the operands of IN, then the parameters
// of the block. So the enclosing query moves and rewrites the term as any other.
type subquery struct {
	unused *block        // nil once it is planned
	again  func() *block // binds it again, because an operator has only one reader
	// operands is the number of values that IN compares with each row, by comparison.
	operands   int
	comparison string
	// values has the term of its result for each time that it was planned.
	values []*term
}

// bindSubquery returns the term of a query that can name the columns of a scope.
func (p *planner) bindSubquery(at int, op string, q *syntax.Query, s *scope, use usage, kept limits) *term {
	enclosing := *s // it gets the aliases of SELECT later
	outer := &scope{outer: &enclosing, hidesAggregates: q.Select == nil || !p.filtersOnly(q.Select)}
	with := p.with
	sub := &subquery{again: func() *block {
		defer func(current map[string]*view) { p.with = current }(p.with)
		p.with = with
		return p.bindQuery(q, outer, use, kept)
	}}
	sub.unused = sub.again()
	return p.subqueryTerm(at, op, sub)
}

func (p *planner) subqueryTerm(at int, op string, sub *subquery) *term {
	t := p.newTerm(at, op, sub.unused.parameters(), nil)
	t.key, t.subquery = p.intern(at, "subquery "+strconv.Itoa(p.next(at))), sub
	return t
}

func (p *planner) bindScalar(e *syntax.Expr, s *scope) *term {
	t := p.bindSubquery(e.At, "SELECT", e.Query, s, asTable, nil)
	items := t.subquery.unused.items
	if len(items) != 1 {
		syntax.Fail(e.At, "a subquery as a value has %d columns instead of one", len(items))
	}
	t.shape.Type, t.text = items[0].term.shape.Type, "("+items[0].name+")"
	return t
}

// negations has the comparison that is true where another one is false.
var negations = map[string]string{"=": "<>", "<>": "=", "<": ">=", "<=": ">", ">": "<=", ">=": "<"}

// testsSubquery reports whether a call is EXISTS, or IN, ANY or ALL with a subquery.
func testsSubquery(e *syntax.Expr) bool {
	compares := e.Op == "IN" || strings.HasSuffix(e.Op, " ANY") || strings.HasSuffix(e.Op, " ALL")
	return (e.Op == "EXISTS" && len(e.Args) == 1 || compares && len(e.Args) == 2) && e.Args[len(e.Args)-1].Kind == syntax.Subquery
}

// bindTest binds a call for which testsSubquery is true.
func (p *planner) bindTest(e *syntax.Expr, s *scope) *term {
	comparison, quantifier, _ := strings.Cut(e.Op, " ")
	switch {
	case quantifier == "ALL" && negations[comparison] == "":
		syntax.Fail(e.At, "%s with a subquery is not supported: write NOT EXISTS", e.Op)
	case quantifier == "ALL":
		return p.apply(e.At, "NOT", p.bindTest(syntax.NewCall(e.At, negations[comparison]+" ANY", e.Args...), s))
	case e.Op == "IN":
		comparison = "="
	}
	q, compares := e.Args[len(e.Args)-1].Query, e.Op != "EXISTS"
	t := p.bindSubquery(e.At, map[bool]string{false: "EXISTS", true: "IN"}[compares], q, s, asCondition, nil)
	t.shape.Type = value.Boolean.Type()
	if !compares {
		return t
	}
	sub, written := t.subquery, e.Args[:1]
	items := sub.unused.values()
	if written[0].Op == "ROW" && len(items) > 1 {
		written = written[0].Args
	}
	if len(items) != len(written) {
		syntax.Fail(q.At, "the subquery has %d columns instead of %d", len(items), len(written))
	}
	if len(items) > 1 && comparison != "=" {
		syntax.Fail(e.At, "several columns are only compared with a subquery by IN and NOT IN")
	}
	sub.operands, sub.comparison = len(written), comparison
	t.args = append(p.bindAll(written, s), t.args...)
	t.text = "ANY(" + nameTerms(p.comparisons(t, items)) + ")"
	return t
}

// comparisons returns those of the operands of IN with a row.
func (p *planner) comparisons(t *term, items []*term) (all []*term) {
	for i, operand := range t.args[:t.subquery.operands] {
		all = append(all, p.apply(t.at, t.subquery.comparison, operand, items[i]))
	}
	return all
}

// instance returns the block of a subquery for the caller to plan, with the term's arguments in place of its parameters.
func (p *planner) instance(t *term) *block {
	b := t.subquery.unused
	if b == nil {
		b = t.subquery.again()
	}
	t.subquery.unused = nil
	given := map[string]*term{}
	for i, parameter := range b.parameters() {
		given[parameter.key] = t.args[t.subquery.operands+i]
	}
	b.mapTerms(func(t *term) *term { return p.substitute(t, given) })
	return b
}

// isSemiJoin reports whether a condition is IN or EXISTS, and one join decides it.
func isSemiJoin(t *term) bool {
	if t.subquery == nil || t.op == "SELECT" {
		return false
	}
	b := t.subquery.unused
	if b == nil || !b.plain || b.rows == nil || comparesWithExtremes(t, b) {
		return false
	}
	return !slices.ContainsFunc(slices.Concat(b.where, b.values()[:t.subquery.operands]), func(t *term) bool {
		return t.has(func(t *term) bool { return external(t) && b.readsOuter(t) })
	})
}

// looksUpNotIn reports whether a NOT IN is planned as a value, because its anti join would have no key. A time to live would make keys expire.
func (p *planner) looksUpNotIn(t *term) bool {
	sub := t.subquery
	if len(t.args) != 1 || sub.comparison != "=" || t.within(nil) || p.catalog.TTL > 0 {
		return false
	}
	item, operand := sub.unused.items[0].term.shape.Type.Kind, t.args[0].shape.Type.Kind
	isKey := func(k value.Kind) bool { return k == value.Any || k == value.Integer || k == value.Exact }
	return (item == operand || isKey(item) && isKey(operand)) && p.reorders()
}

// semiJoin keeps the rows for which IN or EXISTS is true, or with anti false.
func (p *planner) semiJoin(r *relation, t *term, anti bool) *relation {
	b := p.instance(t)
	on := p.comparisons(t, b.values())
	if anti { // NOT IN is not true either if a null is among the values
		on = mapped(on, func(equal *term) *term { return p.apply(t.at, "NOT", p.apply(t.at, "IS FALSE", equal)) })
	}
	b.where = append(on, b.where...)
	p.filterOwn(b)
	next := p.join(r, b.rows, t.at, b.where, [2]bool{anti, false}, true)
	next.scope = r.scope
	return next
}

// joinSubquery returns a relation with more columns, and the term that computes a subquery from these.
func (p *planner) joinSubquery(r *relation, t *term) (_ *relation, result *term) {
	for _, arg := range t.args {
		p.compile(arg, r) // fails unless r has all that it reads
	}
	b := p.instance(t)
	var next *relation
	switch {
	case t.op == "SELECT" && b.complete && b.rows.key != nil && len(b.rows.key) == 0:
		only := p.project(b.rows, b.items)
		next, result = p.join(r, only, t.at, nil, [2]bool{true, false}, false), only.scope[0].term
	case p.hasOneRow(r, b):
		var items []*term
		var present *term
		next, items, present = p.joinOneRow(r, b)
		result = p.ofOneRow(t, items, present)
	case t.op == "SELECT":
		next, result = p.summarize(r, p.flattened(r, b, true), func(items []*term) *term { return p.onlyValue(t.at, items[0]) })
	case t.op == "EXISTS":
		next, result = p.exists(r, p.flattened(r, b, false))
	default:
		next, result = p.compareWithRows(r, t, p.flattened(r, b, false))
	}
	next.scope, next.computed = r.scope, r.computed
	next, terms := p.prepare(next, []*term{result})
	result = p.rekeyed(terms[0])
	t.subquery.values = append(t.subquery.values, result)
	return next, result
}

// valueIn returns the result of a subquery if a relation has its columns, otherwise nil. s may be nil.
func (s *subquery) valueIn(r *relation) *term {
	if s == nil {
		return nil
	}
	for _, t := range s.values {
		if t.within(r.layout) {
			return t
		}
	}
	return nil
}

// ofOneRow returns the value of a subquery that has one row if present is true or nil, and otherwise none.
func (p *planner) ofOneRow(t *term, items []*term, present *term) *term {
	if t.op == "SELECT" {
		return p.guarded(present, items[0])[0]
	}
	if present == nil {
		present = p.literal(t.at, true)
	}
	return p.conjunction(append([]*term{present}, p.comparisons(t, items)...))
}

// aggregateOf returns the call of an aggregate. With order it has an ORDER BY of these terms.
func (p *planner) aggregateOf(at int, op string, argument *term, order ...*term) *term {
	e := syntax.NewCall(at, op, syntax.NewLiteral(at, nil))
	given := map[*syntax.Expr]*term{e.Args[0]: argument}
	for _, t := range order {
		by := syntax.NewLiteral(at, nil)
		e.Order, given[by] = append(e.Order, syntax.Order{Expr: by}), t
	}
	return p.bindAggregate(e, &scope{special: func(e *syntax.Expr) *term { return given[e] }})
}

func (p *planner) countRows(at int) *term { return p.aggregateOf(at, "COUNT", p.literal(at, int64(1))) }

// anyRow returns an aggregate that is true, or null without rows. Unlike a count, it seldom changes.
func (p *planner) anyRow(at int) *term { return p.aggregateOf(at, "BOOL_OR", p.literal(at, true)) }

// onlyValue returns a term of aggregates that has the value of the only row. It fails where it is read, so that a CASE can prevent that.
func (p *planner) onlyValue(at int, item *term) *term {
	first := p.aggregateOf(at, "FIRST_VALUE", item, item)
	if item.shape.Type.Kind == value.Any { // such values may have no order
		first = p.aggregateOf(at, "FIRST_VALUE", item, p.literal(at, true))
	}
	t := p.newTerm(at, "only value", []*term{p.countRows(at), first}, func(args []eval.Expr) eval.Expr {
		return eval.Expr{Type: args[1].Type, Eval: func(row value.Row) any {
			if n, _ := args[0].Eval(row).(int64); n > 1 {
				value.Fail("a subquery that is used as a value has more than one row: give it an aggregate, or ORDER BY and LIMIT 1")
			}
			return args[1].Eval(row)
		}}
	})
	t.text = "(" + item.text + ")"
	return t
}

func (p *planner) exists(r *relation, b *block) (*relation, *term) {
	return p.summarize(r, b, func([]*term) *term { return p.apply(b.q.At, "IS TRUE", p.anyRow(b.q.At)) })
}

// comparesWithExtremes reports whether the least and the greatest value of a subquery decide its ANY.
func comparesWithExtremes(t *term, b *block) bool {
	if t.op != "IN" || t.subquery.comparison == "=" || negations[t.subquery.comparison] == "" {
		return false
	}
	item, operand := b.items[0].term.shape.Type.Kind, t.args[0].shape.Type.Kind
	return item.Numeric() || item == operand && item < value.Array || item == value.Any && operand.Numeric()
}

// compareWithRows plans IN or ANY as a value: true if a comparison is, otherwise null if one is, otherwise false.
func (p *planner) compareWithRows(r *relation, t *term, b *block) (*relation, *term) {
	at, operand, op := t.at, t.args[0], t.subquery.comparison
	decide := func(holds, unknown *term) *term {
		return p.apply(at, "CASE", holds, p.literal(at, true), unknown, p.literal(at, nil), p.literal(at, false))
	}
	meetsNull := func(items []*term) *term {
		either := p.apply(at, "OR", p.apply(at, "IS NULL", operand), p.aggregateOf(at, "BOOL_OR", p.apply(at, "IS NULL", items[0])))
		return p.apply(at, "AND", p.anyRow(at), either)
	}
	if comparesWithExtremes(t, b) {
		return p.summarize(r, b, func(items []*term) *term {
			least, greatest := p.apply(at, op, operand, p.aggregateOf(at, "MIN", items[0])), p.apply(at, op, operand, p.aggregateOf(at, "MAX", items[0]))
			holds := map[string]*term{"<": greatest, "<=": greatest, ">": least, ">=": least, "<>": p.apply(at, "OR", least, greatest)}[op]
			return decide(holds, meetsNull(items))
		})
	}
	if _, keyed := p.correlationOf(r, b); keyed && b.plain && op == "=" && len(b.items) == 1 {
		b.where = append(b.where, p.comparisons(t, b.values())...)
		r, found := p.exists(r, b)
		r, unknown := p.summarize(r, p.flattened(r, p.instance(t), false), meetsNull)
		return r, decide(found, unknown)
	}
	return p.summarize(r, b, func(items []*term) *term {
		holds := p.conjunction(p.comparisons(t, items))
		return decide(p.aggregateOf(at, "BOOL_OR", holds), p.aggregateOf(at, "BOOL_OR", p.apply(at, "IS NULL", holds)))
	})
}
