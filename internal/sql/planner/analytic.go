package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/analytic"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/frame"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// partitions plans an operator.Analytic. All that it reads are columns, so that it never fails itself.
type partitions struct {
	*planner
	rows             *relation
	at               int
	step             *operator.Analytic
	partition, order []*column
	directions       []syntax.Order
	results          []*column
	number           *column // of ROW_NUMBER; nil: there is none
	totals           []*term
	mayFail          bool
}

func (p *planner) newPartitions(r *relation, at int, partition, order []*term, directions []syntax.Order) *partitions {
	w := &partitions{planner: p, rows: r, at: at, step: &operator.Analytic{}, directions: directions}
	terms := slices.Clone(partition)
	for _, t := range order {
		if !p.presented {
			t = p.sortable(t)
		}
		terms = append(terms, t)
	}
	columns := w.columns(terms...)
	w.partition, w.order = columns[:len(partition)], columns[len(partition):]
	return w
}

// sortable returns a term that fails for the values that value.Sortable refuses.
func (p *planner) sortable(t *term) *term {
	if t.shape.Type.Kind != value.Any {
		return t
	}
	checked := p.newTerm(t.at, "sortable", []*term{t}, func(args []eval.Expr) eval.Expr {
		return eval.Expr{Type: args[0].Type, Eval: func(row value.Row) any { return value.Sortable(args[0].Eval(row)) }}
	})
	checked.text = t.text
	return checked
}

// columns has terms computed before the operator.
func (w *partitions) columns(terms ...*term) (columns []*column) {
	w.rows, columns = w.extend(w.rows, terms...)
	return columns
}

// place is columns for the index of one.
func (w *partitions) place(t *term) int {
	columns := w.columns(t)
	return w.rows.index(columns[0])
}

// add adds a function, and returns its column.
func (w *partitions) add(f analytic.Function, result value.Type, definition *term) *column {
	c := w.newColumn(w.at, definition.text, result, nil)
	c.definition = definition
	w.step.Functions, w.results = append(w.step.Functions, f), append(w.results, c)
	return c
}

// finish returns the rows with their results. what names the feature, for a warning.
func (w *partitions) finish(what string) *relation {
	r, step, store := w.rows, w.step, w.Store
	_, step.Totals = w.aggregates(r, w.totals, r.updating)
	step.Partition, step.Order, step.Retracts = r.indexes(w.partition), w.sorts(r, w.references(w.order), w.directions), r.updating
	step.Rows, step.Partitions, step.Stale, step.Deleted = store.NewTable(), store.NewTable(), store.NewTable(), store.NewTable()
	step.TTL = w.partitionTTL(w.at, w.partition, what+" keeps all rows of each partition")
	about := "Over all rows"
	if len(w.partition) == 0 {
		w.Unbounded = append(w.Unbounded, syntax.Name{At: w.at, Text: "all rows are kept for " + what})
	} else {
		about += " of each " + nameColumns(w.partition)
	}
	if len(w.order) > 0 {
		about += " by " + nameColumns(w.order)
	}
	next, failure := r.then(step, "%s: %s", about, nameColumns(w.results)), w.newColumn(w.at, operator.FailureColumn, value.Text.Type(), nil)
	noteClause(next.node, "ORDER BY", ordering(w.references(w.order), w.directions)...)
	noteClause(next.node, "the list of window functions", fact("list", nameColumns(w.results), w.references(w.results)...))
	next.layout = append(append(next.layout, w.results...), failure)
	next.updating, next.key, next.times, next.version = true, w.key(), nil, nil
	if !w.mayFail {
		return next
	}
	return w.filter(next, []*term{w.newTerm(w.at, "without", []*term{w.reference(w.at, failure)}, func(args []eval.Expr) eval.Expr {
		return eval.Expr{Type: value.Boolean.Type(), Eval: func(row value.Row) any {
			if message := args[0].Eval(row); message != nil {
				value.Fail("%s", message)
			}
			return true
		}}
	})})
}

// key returns that of the result.
func (w *partitions) key() []*column {
	if key := deferredKey(w.rows, w.partition); key != nil || w.number == nil {
		return key
	}
	return withColumns([]*column{w.number}, w.partition)
}

// deferredKey returns the key of rows whose partitions are emitted at different times. A row that moves can be in two of them meanwhile.
func deferredKey(r *relation, partition []*column) []*column {
	if r.key == nil || !r.updating {
		return r.key
	}
	return withColumns(r.key, slices.DeleteFunc(slices.Clone(partition), func(c *column) bool { return followsFrom(c, r.key) }))
}

// followsFrom reports whether a column is an expression of others.
func followsFrom(c *column, others []*column) bool {
	return c != nil && c.definition != nil && c.definition.build != nil && c.definition.within(others) && len(c.definition.args) > 0
}

func withColumns(columns, more []*column) []*column {
	for _, c := range more {
		if !slices.Contains(columns, c) {
			columns = append(slices.Clip(columns), c)
		}
	}
	return columns
}

// updatingOver is over for rows in any order.
func (p *planner) updatingOver(r *relation, calls []*term, replaced map[string]*column) *relation {
	_, _, _, partition, order := calls[0].parts()
	for _, t := range calls {
		if offset := frame.RangeOffset(t.aggregate.over); offset != nil {
			order = []*term{p.rangeOrder(offset, order)}
		}
	}
	w := p.newPartitions(r, calls[0].at, partition, order, calls[0].aggregate.over.Order)
	for _, t := range calls {
		if t.has(external) { // a subquery makes the rows update, which the functions have to know
			w.rows, _ = p.prepare(w.rows, t.args)
		}
	}
	for _, t := range calls {
		written := frame.Text(t.aggregate.over, p.distance)
		replaced[t.key] = w.add(w.function(t), t.shape.Type, fact(written+t.aggregate.Nulls, strings.TrimSpace(t.text+" "+written), t))
		replaced[t.key].resultOf = t.aggregate.Op
		if t.op == "ROW_NUMBER" {
			w.number = replaced[t.key]
		}
	}
	return w.finish("a window function that updates")
}

func (w *partitions) function(t *term) analytic.Function {
	a := t.aggregate
	arguments, _, _, _, _ := t.parts()
	switch kind := slices.Index(ranks, t.op); {
	case t.op == "NTILE":
		return analytic.Rank{Kind: analytic.Ntile, Tiles: int64(w.positive(a.Args[0], t.op))}
	case kind >= 0:
		return analytic.Rank{Kind: analytic.RankKind(kind)}
	case isOffset(t.op):
		return w.offset(t, arguments)
	case !isNth(t.op) || a.Order != nil:
		return w.aggregate(t)
	case a.Filter != nil || a.Distinct:
		syntax.Fail(t.at, "%s with DISTINCT or FILTER is not supported over this window: pass it a CASE, whose nulls it skips", t.op)
	}
	nth := &analytic.Nth{Value: analytic.Value{Column: w.place(arguments[0]), SkipsNulls: a.Nulls != "RESPECT"}, Frame: w.frame(a.over)}
	switch t.op {
	case "FIRST_VALUE":
		nth.N = 1
	case "NTH_VALUE":
		nth.N, nth.SkipsNulls = w.positive(a.Args[1], t.op), a.Nulls == "IGNORE"
	}
	return nth
}

// count returns a constant number of rows.
func (p *planner) count(e *syntax.Expr, what string) int {
	return int(min(max(p.constant(e, 'i', what).(int64), -analytic.MostOffset), analytic.MostOffset))
}

func (p *planner) positive(e *syntax.Expr, what string) int {
	n := p.count(e, what)
	if n < 1 {
		syntax.Fail(e.At, "%s takes a number above 0", what)
	}
	return n
}

func (w *partitions) offset(t *term, arguments []*term) analytic.Function {
	f, values := analytic.Offset{Rows: 1}, []*term{arguments[0], w.literal(t.at, nil)}
	if len(arguments) > 1 {
		f.Rows = w.count(t.aggregate.Args[1], t.op)
	}
	if len(arguments) > 2 {
		values = []*term{w.unified(arguments[0], arguments[2]), w.unified(arguments[2], arguments[0])}
	}
	if t.op == "LAG" {
		f.Rows = -f.Rows
	}
	f.Column, f.Otherwise, f.SkipsNulls = w.place(values[0]), w.place(values[1]), t.aggregate.Nulls == "IGNORE"
	return f
}

// unified returns a term with the type that it has in common with another one.
func (p *planner) unified(t, other *term) *term {
	to, _ := value.Common(t.shape.Type, other.shape.Type)
	if to.Kind == value.Any || to.String() == t.shape.Type.Loose().String() {
		return t
	}
	return p.cast(t.at, t, to, false)
}

func (w *partitions) aggregate(t *term) analytic.Function {
	bounds, call := w.frame(t.aggregate.over), *t
	pick, _ := t.aggregate.function.(aggregate.Pick)
	_, lists := t.aggregate.function.(aggregate.List)
	whole := bounds.From.Unit == analytic.Unbounded && bounds.To.Unit == analytic.Unbounded && !lists && !pick.Positional
	arguments, filter, order, _, _ := t.parts()
	call.args, call.aggregate = slices.Clone(t.args), new(*t.aggregate)
	call.aggregate.function = byMeaning(t.aggregate.function)
	for i := range len(arguments) + len(filter) + len(order) {
		arg := t.args[i]
		if i == 0 && filter != nil && arg.column == nil && !arg.shape.Constant { // it may fail in the rows that FILTER drops
			arg = w.apply(t.at, "IF", filter[0], arg, w.literal(t.at, nil))
		}
		if !arg.shape.Constant {
			call.args[i] = w.reference(arg.at, w.columns(arg)[0])
		}
	}
	for i := len(arguments) + len(filter) + len(order); i < len(call.args); i++ {
		call.args[i] = w.literal(t.at, nil) // the operator has the partition and the order
	}
	w.mayFail = true
	if whole {
		w.totals = append(w.totals, &call)
		return analytic.Total(len(w.totals) - 1)
	}
	framed := w.framed(&call, !bounds.Grows())
	if stores, _ := aggregate.UsesTable(t.aggregate.function); bounds.Grows() && !stores && !t.aggregate.Distinct && !pick.Positional {
		return &analytic.Running{Aggregate: framed, Frame: bounds}
	}
	return &analytic.Sliding{Aggregate: framed, Frame: bounds}
}

// framed compiles an aggregate of columns, whose values are no part of the state.
func (w *partitions) framed(call *term, retracts bool) *operator.Framed {
	state, framed := w.Store, &operator.Framed{}
	w.Store = new(operator.Store)
	_, framed.Aggregates = w.aggregates(w.rows, []*term{call}, retracts)
	w.Store = state
	return framed
}

// orderedFact returns the fact of the columns that are computed, in their order, and with exact also in their places.
func orderedFact(layout []*column, exact bool) *term {
	var places []int
	for i, c := range layout {
		if c.compute == nil {
			places = append(places, i)
		}
	}
	terms := at(layout, places...)
	if !exact {
		places = nil
	}
	return fact(fmt.Sprint(places), nameTerms(terms), terms...)
}

// distance returns the offset of a bound: an integer, or for RANGE a number or an interval.
func (p *planner) distance(unit string, offset *syntax.Expr) any {
	letter := byte('i')
	if unit == "RANGE" {
		letter = 'v'
		if p.bind(offset, &scope{}).shape.Type.Kind.Numeric() {
			letter = 'n'
		}
	}
	v := p.constant(offset, letter, unit)
	interval, isInterval := v.(value.Interval)
	if min(interval.Months, interval.Micros) < 0 || !isInterval && value.Compare(v, int64(0)) < 0 {
		syntax.Fail(offset.At, "PRECEDING and FOLLOWING can't be negative")
	}
	return v
}

func (p *planner) frameKey(w *syntax.Window) string {
	return fmt.Sprint(len(w.Partition), " ", frame.Text(w, p.distance))
}

// rangeOrder returns the term of ORDER BY as the number or time to which an offset is added.
func (p *planner) rangeOrder(offset *syntax.Expr, order []*term) *term {
	if len(order) != 1 {
		syntax.Fail(offset.At, "RANGE with an offset takes one column in ORDER BY: ROWS counts rows in any order")
	}
	_, isInterval := p.distance("RANGE", offset).(value.Interval)
	switch kind := order[0].shape.Type.Kind; {
	case isInterval && (kind.Temporal() || kind == value.IntervalKind), !isInterval && kind.Numeric():
		return order[0]
	case kind != value.Any:
		syntax.Fail(offset.At, "the offset of RANGE is a number for a number, and an INTERVAL for a date or timestamp, but %s is %s", order[0].text, order[0].shape.Type)
	case isInterval:
		return p.converted(order[0], 't', "RANGE")
	}
	return p.converted(order[0], 'n', "RANGE")
}

func (w *partitions) frame(of *syntax.Window) (result analytic.Frame) {
	f := frame.Of(of)
	bound := func(b syntax.Bound) analytic.Bound {
		switch {
		case b.Offset == nil && (b.Side != 0 || f.Unit != "ROWS" && len(w.order) == 0):
			return analytic.Bound{}
		case b.Offset != nil && f.Unit == "RANGE":
			distance := w.distance(f.Unit, b.Offset)
			interval, _ := distance.(value.Interval)
			result.Uneven = result.Uneven || interval.Months != 0 && w.order[0].typ.Kind == value.TimestampKind
			return w.rangeBound(w.literal(b.Offset.At, distance), b.Side)
		}
		counted := analytic.Bound{Unit: analytic.Groups}
		if f.Unit == "ROWS" {
			counted.Unit = analytic.Rows
		}
		if b.Offset != nil {
			counted.Offset = b.Side * w.count(b.Offset, f.Unit)
		}
		return counted
	}
	result.From = bound(f.From)
	result.To = bound(f.To)
	return result
}

func (w *partitions) rangeBound(distance *term, side int) analytic.Bound {
	by, op := w.directions[0], "+"
	if side < 0 != by.Descending {
		op = "-"
	}
	column := w.place(w.apply(distance.at, op, w.reference(distance.at, w.order[0]), distance))
	return analytic.Bound{Unit: analytic.Range, Order: func(row value.Row) string {
		return string(value.AppendSortKey(make([]byte, 0, 32), row[column], by.Descending, by.NullsFirst))
	}}
}
