package planner

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/frame"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// aggregateCall is the call of an aggregate or window function. The args of its term are its arguments, FILTER if it has one, its ORDER BY,
// and the PARTITION BY and ORDER BY of OVER.
type aggregateCall struct {
	*syntax.Expr
	function  aggregate.Function // nil for LAG and ranks
	arguments int
	over      *syntax.Window
}

// parts divides the args of an aggregate's term.
func (t *term) parts() (arguments, filter, order, partition, overOrder []*term) {
	a, rest := t.aggregate, t.args
	take := func(n int) (taken []*term) { taken, rest = rest[:n:n], rest[n:]; return taken }
	if arguments = take(a.arguments); a.Filter != nil {
		filter = take(1)
	}
	if order = take(len(a.Order)); a.over != nil {
		partition = take(len(a.over.Partition))
	}
	return arguments, filter, order, partition, rest
}

// byMeaning has MIN and MAX order untyped strings in the same way, whether or not their rows update. Released state has them as text.
func byMeaning(f aggregate.Function) aggregate.Function {
	pick, is := f.(aggregate.Pick)
	if !is {
		return f
	}
	pick.ByMeaning = pick.Untyped
	return pick
}

func (p *planner) bindAggregate(e *syntax.Expr, s *scope) *term {
	e = withinGroup(e)
	written := e.Args
	if e.Op == "COUNT" && (len(written) == 0 || len(written) == 1 && written[0].Kind == syntax.Star && !e.Distinct) {
		written = []*syntax.Expr{countedRows(e, s)}
	}
	a, args := &aggregateCall{Expr: e, arguments: len(written), over: frame.Resolve(e, s.windows)}, p.bindAll(written, s)
	if e.Op == "COUNT" && len(args) == 1 {
		p.noteNullTest(e.At, args[0])
	}
	if isOrdered := slices.Contains(orderingOperators, e.Op); isOrdered || e.Distinct {
		p.noteCompared(args, isOrdered)
	}
	var result value.Type
	if aggregate.Exists(e.Op) {
		p.checkWithinGroup(e, args)
		var shapes []eval.Expr
		for _, arg := range args {
			shapes = append(shapes, arg.shape)
		}
		var call aggregate.Call
		p.checked(e.At, e.Op, func() { call = aggregate.Bind(e.Op, shapes) })
		a.function, result = call.Function, call.Type
		if p.presented {
			a.function = byMeaning(a.function)
		}
		args[0] = p.aggregatedValue(e.Op, args, call.Takes)
	} else {
		result = p.windowFunctionType(e, args)
	}
	text := p.newTerm(e.At, e.Op, args, nil).text
	if e.Filter != nil {
		args = append(args, p.conjunction(p.condition(e.Filter, s, "FILTER")))
	}
	traits := value.Row{e.Distinct, e.Filter != nil, int64(len(written)), e.Nulls} // what tells it from a call with the same args
	order := func(list []syntax.Order) {
		for _, o := range list {
			args, traits = append(args, p.bind(o.Expr, s)), append(traits, o.Descending, o.NullsFirst)
		}
	}
	if order(e.Order); a.over != nil {
		args, traits = append(args, p.bindAll(a.over.Partition, s)...), append(traits, p.frameKey(a.over))
		order(a.over.Order)
	}
	t := p.newTerm(e.At, e.Op+value.JSON(traits), args, nil)
	t.op, t.text, t.aggregate, t.shape.Type = e.Op, text, a, result
	return t
}

// aggregated reports whether a SELECT has groups.
func aggregated(sel *syntax.Select) bool {
	return sel.Group != nil || sel.Sets != nil || sel.Having != nil || anyItem(sel, func(e *syntax.Expr) bool { return aggregate.Exists(e.Op) && e.Over == nil })
}

func hasOver(sel *syntax.Select) bool {
	return sel.DistinctOn != nil || anyItem(sel, func(e *syntax.Expr) bool { return e.Over != nil })
}

func anyItem(sel *syntax.Select, is func(*syntax.Expr) bool) (found bool) {
	seen := map[*syntax.Expr]bool{} // BETWEEN and CASE share their operands
	for _, item := range sel.Items {
		item.Expr.Walk(func(e *syntax.Expr) bool {
			first := !seen[e]
			found, seen[e] = found || is(e), true
			return first
		})
	}
	return found
}

// groupKeys binds GROUP BY.
func (p *planner) groupKeys(group []*syntax.Expr, items []binding, s *scope) (keys []*term) {
	for _, e := range group {
		p.refuseQuotedName(e, items, s)
		if t := byPosition(e, items); t != nil {
			keys = append(keys, t)
		} else if e.Op == "ROW" {
			p.refuseAggregation(e)
			keys = append(keys, p.bindAll(e.Args, s)...)
		} else {
			keys = append(keys, p.bind(e, s))
		}
	}
	return keys
}

// collect returns the different terms of a kind in terms, without those in them.
func collect(terms []*term, is func(*term) bool) (found []*term) {
	seen := map[string]bool{}
	var visit func(t *term)
	visit = func(t *term) {
		if !is(t) {
			for _, arg := range t.args {
				visit(arg)
			}
		} else if !seen[t.key] {
			seen[t.key], found = true, append(found, t)
		}
	}
	for _, t := range terms {
		visit(t)
	}
	return found
}

// group aggregates by keys, and changes terms so that they read the result.
// totals are the values of the keys of groups that also exist without rows.
func (p *planner) group(r *relation, at int, keys, terms []*term, totals ...value.Row) *relation {
	p.noteCompared(keys, false)
	if r, by := p.clockColumns(r, slices.Concat(keys, collect(terms, isGrouped))); by != nil {
		decided := func(t *term) *term { return p.substitute(t, by) }
		copy(terms, mapped(terms, decided))
		return p.group(r, at, mapped(keys, decided), terms, totals...)
	}
	calls := collect(terms, isGrouped)
	r, columns := p.extend(r, keys...)
	replaced, next := map[string]*column{}, &relation{delay: r.delay, key: []*column{}}
	for i, c := range columns {
		if replaced[keys[i].key] = c; !slices.Contains(next.key, c) {
			next.key = append(next.key, c)
		}
	}
	next.layout = slices.Clone(next.key)
	step := &operator.Group{Groups: p.Store.NewTable(), Totals: totals, KeyHasTime: hasTime(columns)}
	about := "Group by " + nameColumns(next.key)
	if end := r.windowEnd(columns); end != nil {
		if !slices.Contains(next.layout, end) {
			next.layout = append(next.layout, end)
		}
		step.Clock, step.Windowed = p.clock(r, end)
		step.Window, about = r.index(end), about+", when the window closes"
		for _, c := range next.layout {
			if is := r.times[c]; is.end == end {
				next.setRole(c, is)
			}
		}
	} else if next.updating = r.updating || len(calls) > 0; len(keys) > 0 {
		if p.catalog.TTL > 0 || !allRowsExpire(r.node) {
			step.TTL = p.ttl(at, "GROUP BY or DISTINCT without a window keeps a row for each key")
		}
	} else if about = "Aggregate"; slices.ContainsFunc(calls, func(t *term) bool {
		_, grows := aggregate.UsesTable(t.aggregate.function)
		return grows || t.aggregate.Distinct
	}) {
		p.Unbounded = append(p.Unbounded, syntax.Name{At: at, Text: "an aggregate without a window keeps each of its values"})
	}
	r, step.Aggregates = p.aggregates(r, calls, r.updating)
	step.Key = r.indexes(next.layout)
	if step.Windowed {
		p.revise(step, r, next)
	}
	for _, c := range next.layout {
		if is := r.times[c]; !step.Windowed || is.end != r.layout[step.Window] || c != is.end && !is.start {
			break
		}
		step.Determined++
	}
	aggregateEarly(r, step, calls)
	for _, t := range calls {
		replaced[t.key] = p.columnOf(t)
		next.layout = append(next.layout, replaced[t.key])
	}
	if len(calls) > 0 {
		about += ": " + nameColumns(next.layout[len(step.Key):])
	}
	next.node = r.then(step, "%s", about).node
	notesOf(next.node).passes, notesOf(next.node).reads = []*column{}, slices.Concat(p.references(next.layout[:len(step.Key)]), calls)
	for i, t := range terms {
		terms[i] = p.replace(t, replaced)
	}
	return next
}

// aggregates compiles calls for the rows of the relation that it returns.
func (p *planner) aggregates(r *relation, calls []*term, retracts bool) (*relation, operator.Aggregates) {
	if len(calls) > 255 {
		syntax.Fail(calls[255].at, "a query has at most 255 aggregates")
	}
	prepared := make([]term, len(calls))
	for i, t := range calls {
		prepared[i] = *t
		if r, prepared[i].args = p.prepare(r, t.args); retracts && t.has(func(t *term) bool { return t.volatile }) {
			var columns []*column // so that a retraction has the same values
			r, columns = p.extend(r, prepared[i].args...)
			prepared[i].args = p.references(columns)
		}
	}
	all := operator.Aggregates{Retracts: retracts, Values: p.Store.NewTable()}
	filters := map[string]int{} // see Aggregate.Repeats
	for _, t := range prepared {
		arguments, filter, order, _, _ := t.parts()
		if pick, _ := t.aggregate.function.(aggregate.Pick); pick.Positional && r.updating && len(order) == 0 {
			syntax.Fail(t.at, "rows that update have no order of arrival: write %s(x ORDER BY ...)", t.op)
		}
		call := operator.Aggregate{
			Argument: p.evaluate(arguments[0], r), Distinct: t.aggregate.Distinct, Order: p.sorts(r, order, t.aggregate.Order), Function: t.aggregate.function,
		}
		if filter != nil {
			call.Filter, call.Repeats = p.evaluate(filter[0], r), filters[filter[0].key]
			filters[filter[0].key] = len(all.List) + 1
		}
		all.List = append(all.List, call)
	}
	return r, all
}

func (p *planner) sorts(r *relation, terms []*term, order []syntax.Order) (sorts []operator.Sort) {
	p.noteCompared(terms, true)
	for i, t := range terms {
		key := p.evaluate(t, r)
		if t.shape.Type.Kind == value.Any {
			untyped := key
			key = func(row value.Row) any { return value.Sortable(untyped(row)) }
			if p.presented { // as its result is sorted
				key = func(row value.Row) any { return untypedKey(untyped(row), true) }
			}
		}
		sorts = append(sorts, operator.Sort{Value: key, Descending: order[i].Descending, NullsFirst: order[i].NullsFirst})
	}
	return sorts
}

// withNames returns bindings whose terms know their names, for separateKeys.
func withNames(bindings []binding) []binding {
	bindings = slices.Clone(bindings)
	for i, b := range bindings {
		named := *b.term
		named.name = b.name
		bindings[i].term = &named
	}
	return bindings
}

// separateKeys gives each further name of one column in the grouping sets a term of its own. Equal expressions of a subquery share
// a column, but a subtotal of ROLLUP (a, b) has a null only for b.
func (p *planner) separateKeys(b *block) {
	names := map[*column][]string{}
	for _, key := range slices.Concat(b.sets...) {
		inAllSets := slices.Contains(b.keys, key)
		key.has(func(t *term) bool {
			isNew := t.column != nil && !slices.Contains(names[t.column], t.name)
			if isNew && (names[t.column] == nil || !inAllSets) {
				names[t.column] = append(names[t.column], t.name)
			}
			return false
		})
	}
	place := func(t *term) int { return slices.Index(names[t.column], t.name) }
	var separate func(t *term) *term
	separate = func(t *term) *term {
		hasFurtherName := t.has(func(t *term) bool { return place(t) > 0 })
		if isGrouped(t) || !hasFurtherName || !p.corrects("grouping sets of equal columns") {
			return t
		}
		if t.column == nil {
			return p.keyedByArgs(p.mapArgs(t, separate))
		}
		own := p.newTerm(t.at, fmt.Sprint("copy ", place(t)), []*term{t}, func(args []eval.Expr) eval.Expr { return args[0] })
		own.text = t.name
		return own
	}
	b.mapTerms(separate)
}

// groupSets is group for several sets of keys. It repeats each row for each set, with the number of the set and with copies of the
// keys that are null unless they are in it. Keys of all sets need no copy, so a window stays one.
func (p *planner) groupSets(r *relation, at int, sets [][]*term, terms []*term) *relation {
	in := func(set []*term, key *term) bool {
		return slices.ContainsFunc(set, func(t *term) bool { return t.key == key.key })
	}
	all := collect(slices.Concat(sets...), func(*term) bool { return true })
	varying, common := divide(all, func(key *term) bool {
		return slices.ContainsFunc(sets, func(set []*term) bool { return !in(set, key) })
	})
	r, columns := p.extend(r, varying...)
	sources, members := r.indexes(columns), make([][]bool, len(sets))
	var totals []value.Row
	for n, set := range sets {
		for _, key := range varying {
			members[n] = append(members[n], in(set, key))
		}
		if len(set) == 0 {
			totals = append(totals, append(make(value.Row, len(varying)), int64(n)))
		}
	}
	r = r.then(&operator.Expand{More: func(row value.Row) []value.Row {
		copies := make([]value.Row, len(sets))
		for n := range copies {
			copies[n] = append(make(value.Row, len(sources), len(sources)+1), int64(n))
			for i, source := range sources {
				if members[n][i] {
					copies[n][i] = row[source]
				}
			}
		}
		return copies
	}}, "Repeat for %d grouping sets", len(sets))
	var facts []*term
	for _, set := range sets {
		facts = append(facts, fact("set", "("+nameTerms(set)+")", set...))
	}
	noteClause(r.node, "GROUP BY", facts...)

	width, copies := len(r.layout), map[string]*column{}
	for _, key := range varying {
		copies[key.key] = p.columnOf(key)
		r.layout = append(r.layout, copies[key.key])
	}
	number := p.newColumn(at, "grouping set", value.Integer.Type(), nil)
	r.layout = append(r.layout, number)

	var substitute func(t *term) *term
	substitute = func(t *term) *term {
		switch {
		case copies[t.key] != nil:
			return p.reference(t.at, copies[t.key])
		case in(common, t), t.aggregate != nil && t.aggregate.over == nil:
			return t
		case t.op != "GROUPING":
			return p.mapArgs(t, substitute)
		}
		bits := make([]int64, len(sets))
		for _, arg := range t.args {
			if !in(all, arg) {
				syntax.Fail(arg.at, "GROUPING takes columns of GROUP BY, and %s is none", arg.text)
			}
			for n, set := range sets {
				if bits[n] <<= 1; !in(set, arg) {
					bits[n]++
				}
			}
		}
		return p.newTerm(t.at, fmt.Sprint("grouping ", bits), []*term{p.reference(t.at, number)}, func(args []eval.Expr) eval.Expr {
			return eval.Expr{Type: t.shape.Type, Eval: func(row value.Row) any { return bits[args[0].Eval(row).(int64)] }}
		})
	}
	for i, t := range terms {
		terms[i] = substitute(t)
	}
	return p.group(r, at, slices.Concat(common, p.references(r.layout[width:])), terms, totals...)
}

func hasTime(columns []*column) bool {
	return slices.ContainsFunc(columns, func(c *column) bool { return c.typ.Kind == value.TimestampKind || c.typ.Kind == value.DateKind })
}
