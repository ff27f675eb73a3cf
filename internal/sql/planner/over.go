package planner

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/frame"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// ranks are in the order of analytic.RankKind, and the first three also in that of operator.Ranking.
var ranks = []string{"ROW_NUMBER", "RANK", "DENSE_RANK", "PERCENT_RANK", "CUME_DIST", "NTILE"}

// windowFunctions are those that are no aggregates.
var windowFunctions = append([]string{"LAG", "LEAD", "NTH_VALUE"}, ranks...)

// longestOffset is the highest offset of operator.Lag.
const longestOffset = 10_000

func isOffset(op string) bool { return op == "LAG" || op == "LEAD" }

func isNth(op string) bool { return op == "FIRST_VALUE" || op == "LAST_VALUE" || op == "NTH_VALUE" }

func countsRows(w *syntax.Window) bool { return frame.Of(w).Unit == "ROWS" }

// checkNullTreatment refuses IGNORE NULLS and RESPECT NULLS where the call would not follow them.
func checkNullTreatment(e *syntax.Expr) {
	isAggregate := aggregate.Exists(e.Op)
	chooses := e.Over != nil && e.Order == nil && (isOffset(e.Op) || isNth(e.Op))
	if e.Nulls != "" && !chooses && (!isAggregate || e.Nulls != "IGNORE") {
		syntax.Fail(e.At, "%s NULLS is only supported for LAG, LEAD, FIRST_VALUE, LAST_VALUE and NTH_VALUE with OVER", e.Nulls)
	}
}

// windowFunctionType checks the call of a function of windowFunctions, and returns its type.
func (p *planner) windowFunctionType(e *syntax.Expr, args []*term) value.Type {
	switch {
	case !slices.Contains(windowFunctions, e.Op):
		syntax.Fail(e.At, "the window function %s is not supported%s", e.Op, syntax.MeantWord(e.Op, append(aggregate.Names(), windowFunctions...)))
	case e.Distinct || e.Filter != nil || e.Order != nil:
		syntax.Fail(e.At, "%s takes no DISTINCT, FILTER or ORDER BY of its own", e.Op)
	case e.Op == "NTILE" && len(args) != 1:
		syntax.Fail(e.At, "NTILE takes the number of buckets")
	case e.Op == "NTH_VALUE" && len(args) != 2:
		syntax.Fail(e.At, "NTH_VALUE takes a value and the number of a row")
	case e.Op == "NTH_VALUE":
	case !isOffset(e.Op) && e.Op != "NTILE" && len(args) > 0:
		syntax.Fail(e.At, "%s takes no arguments", e.Op)
	case e.Op == "PERCENT_RANK" || e.Op == "CUME_DIST":
		return value.Double.Type()
	case !isOffset(e.Op):
		return value.Integer.Type()
	case len(args) < 1 || len(args) > 3:
		syntax.Fail(e.At, "%s takes a value, and optionally an offset and a default", e.Op)
	case len(args) == 3:
		return p.apply(e.At, "COALESCE", args[0], args[2]).shape.Type
	}
	return args[0].shape.Type
}

// upperBound returns the term that a comparison with a constant limits, and its highest value.
func upperBound(t *term) (limited *term, highest int64, ok bool) {
	if len(t.args) != 2 {
		return nil, 0, false
	}
	limited, bound, op := t.args[0], t.args[1], t.op
	if limited.shape.Constant {
		limited, bound, op = bound, limited, mirrored[op]
	}
	if bound.shape.Constant && value.Catch(func() { highest, ok = bound.shape.Eval(nil).(int64) }) == nil && op == "<" {
		highest = max(highest, 1) - 1
	}
	return limited, highest, ok && (op == "<" || op == "<=" || op == "=")
}

// mirrored has the comparison that holds with the operands swapped.
var mirrored = map[string]string{"=": "=", "<": ">", "<=": ">=", ">": "<", ">=": "<="}

// windowFunctions computes the calls with OVER in terms, and changes terms so that they read the results. highest has the limits of
// ranks by their keys.
func (p *planner) windowFunctions(r *relation, terms []*term, highest map[string]int64) *relation {
	calls := collect(terms, func(t *term) bool { return t.aggregate != nil && t.aggregate.over != nil })
	replaced := map[string]*column{}
	var ranked *term // it comes last, because it drops rows
	if i := slices.IndexFunc(calls, func(t *term) bool {
		_, limited := highest[t.key]
		return limited && slices.Contains(ranks[:operator.DenseRank+1], t.op)
	}); i >= 0 {
		ranked = calls[i]
		calls = slices.Delete(calls, i, i+1)
	}
	// LEAD comes after the others, because its rows wait for the next of their partition, and leave the order of time.
	leads, calls := divide(calls, func(t *term) bool { return t.op == "LEAD" })
	if leads != nil {
		with, others := divide(calls, func(t *term) bool { return orderKey(t) == orderKey(leads[0]) })
		calls = slices.Concat(others, with, leads)
	}
	over := p.over
	if !p.followTime(r, calls) || slices.ContainsFunc(leads, func(t *term) bool { return orderKey(t) != orderKey(leads[0]) }) {
		// Only the first operator can have the order of arrival.
		arriving, others := divide(calls, func(t *term) bool {
			return t.aggregate.over.Order == nil && (t.aggregate.function == nil || countsRows(t.aggregate.over))
		})
		over, calls = p.updatingOver, slices.Concat(arriving, others)
	}
	for len(calls) > 0 {
		var same []*term
		first := calls[0]
		same, calls = divide(calls, func(t *term) bool { return orderKey(t) == orderKey(first) })
		r = over(r, same, replaced)
	}
	if ranked != nil {
		_, _, _, partition, order := ranked.parts()
		r, replaced[ranked.key] = p.top(r, ranked.at, partition, order, ranked.aggregate.over.Order,
			operator.Ranking(slices.Index(ranks, ranked.op)), highest[ranked.key])
	}
	for i, t := range terms {
		terms[i] = p.replace(t, replaced)
	}
	return r
}

// orderKey is equal for calls with the same PARTITION BY and ORDER BY.
func orderKey(t *term) (key string) {
	_, _, _, partition, order := t.parts()
	for _, part := range partition {
		key += part.key + ","
	}
	for i, part := range order {
		key += fmt.Sprint(";", part.key, t.aggregate.over.Order[i].Descending, t.aggregate.over.Order[i].NullsFirst)
	}
	return key
}

// followTime reports whether each row can get the results of all calls once, in the order of a time.
func (p *planner) followTime(r *relation, calls []*term) bool {
	var sorted *column // other times do not outlast a sort
	seen := map[string]bool{}
	for _, t := range calls {
		_, _, _, _, order := t.parts()
		if r.updating || len(order) == 0 || !p.streams(t) {
			return false
		}
		if seen[orderKey(t)] || order[0].op == "PROCTIME" {
			continue
		}
		seen[orderKey(t)] = true
		is, timed := r.times[order[0].column]
		if !timed || is.start || sorted != nil && sorted != order[0].column {
			return false
		}
		if !is.processing {
			sorted = order[0].column
		}
	}
	return true
}

// streams reports whether operator.Over, Lag or Lead can compute a call that is ordered by a time.
func (p *planner) streams(t *term) bool {
	a := t.aggregate
	switch {
	case a.over.Order[0].Descending || t.has(external):
		return false
	case isOffset(t.op):
		offset := 1
		if len(a.Args) > 1 {
			offset = p.count(a.Args[1], t.op)
		}
		return a.Nulls != "IGNORE" && offset >= 0 && offset <= longestOffset
	case a.function == nil:
		return t.op == "ROW_NUMBER"
	}
	_, ok := frame.Preceding(a.over, p.distance)
	return ok && a.Nulls != "RESPECT" && (countsRows(a.over) || len(a.over.Order) == 1)
}

// over computes calls that follow time and have the same partitions and order, and notes their columns.
func (p *planner) over(r *relation, calls []*term, replaced map[string]*column) *relation {
	first := calls[0]
	_, _, _, partitionTerms, orderTerms := first.parts()
	r, partition := p.extend(r, partitionTerms...)
	r, order := p.extend(r, orderTerms...)
	clock, _ := p.clock(r, order[0])
	peers := slices.ContainsFunc(calls, func(t *term) bool { return t.aggregate.function != nil && !countsRows(t.aggregate.over) })
	r = p.sorted(r, order, first.aggregate.over.Order, partition, peers)
	for len(calls) > 0 {
		t, same := calls[0], calls[:1]
		if calls = calls[1:]; t.aggregate.function != nil {
			more, rest := divide(calls, func(other *term) bool {
				return other.aggregate.function != nil && p.frameKey(other.aggregate.over) == p.frameKey(t.aggregate.over)
			})
			same, calls = slices.Concat(same, more), rest
		}
		if isOffset(t.op) {
			r = p.lag(r, t, partition)
		} else {
			r = p.frames(r, same, partition, order[0], clock)
		}
		for _, t := range same {
			replaced[t.key] = p.columnOf(t)
			r.layout = append(r.layout, replaced[t.key])
		}
	}
	return r
}

// sorted returns the rows in the order of a time attribute, which is the first of columns.
func (p *planner) sorted(r *relation, columns []*column, order []syntax.Order, partition []*column, peers bool) *relation {
	clock, _ := p.clock(r, columns[0])
	if clock.Processing {
		return r
	}
	next := r.then(&operator.Sorter{
		Time: r.index(columns[0]), Then: p.sorts(r, p.references(columns[1:]), order[1:]), Clock: clock,
		Peers: peers, Partition: r.indexes(partition), Rows: p.Store.NewTable(),
	}, "Sort by %s, when the watermark has passed", nameColumns(columns))
	noteClause(next.node, "ORDER BY", ordering(p.references(columns), order)...)
	next.times = map[*column]role{columns[0]: r.times[columns[0]]} // other times may have passed meanwhile
	return next
}

func (p *planner) lag(r *relation, t *term, partition []*column) *relation {
	arguments, _, _, _, _ := t.parts()
	values, offset := []eval.Expr{p.expression(arguments[0], r), eval.Constant(nil)}, int64(1)
	if len(arguments) > 1 {
		offset = p.constant(t.aggregate.Args[1], 'i', t.op).(int64)
	}
	if len(arguments) > 2 {
		values[1] = p.expression(arguments[2], r)
	}
	t.need()
	funcs, _ := eval.Unified(values)
	step := operator.Lag{
		Partition: r.indexes(partition), Value: funcs[0], Otherwise: funcs[1], Offset: int(offset),
		Values: p.Store.NewTable(), TTL: p.partitionTTL(t.at, partition, t.op+" keeps values for each partition"),
	}
	if t.op == "LAG" {
		return r.then(&step, "%s by %s", t.text, nameColumns(partition))
	}
	r = r.then((*operator.Lead)(&step), "%s by %s", t.text, nameColumns(partition))
	r.times, r.version = nil, nil
	return r
}

func (p *planner) partitionTTL(at int, partition []*column, keeps string) *operator.TTL {
	if len(partition) == 0 {
		return nil
	}
	return p.ttl(at, keeps)
}

// frames computes aggregates with the same frame, or ROW_NUMBER.
func (p *planner) frames(r *relation, calls []*term, partition []*column, time *column, clock operator.Clock) *relation {
	w := calls[0].aggregate.over
	preceding, _ := frame.Preceding(w, p.distance)
	step := &operator.Over{Rows: countsRows(w), Preceding: preceding, Clock: clock, Partitions: p.Store.NewTable(), Frames: p.Store.NewTable(), Ends: p.Store.NewTable()}
	if calls[0].op == "ROW_NUMBER" {
		count := aggregate.Untyped("COUNT")
		step.Rows, step.Preceding = true, -1
		step.Aggregates = operator.Aggregates{List: []operator.Aggregate{{Argument: eval.Constant(true).Eval, Function: count}}, Values: p.Store.NewTable()}
	} else {
		r, step.Aggregates = p.aggregates(r, calls, step.Preceding >= 0)
	}
	if step.Partition, step.Time = r.indexes(partition), r.index(time); step.Rows || step.Preceding < 0 {
		step.TTL = p.partitionTTL(calls[0].at, partition, "OVER without a RANGE of time keeps a frame for each partition")
	}
	var texts []string
	for _, t := range calls {
		texts = append(texts, t.text)
	}
	return r.then(step, "Over partitions by %s: %s", nameColumns(partition), strings.Join(texts, ", "))
}

// top keeps the first rows of each partition, and returns the column of their rank.
func (p *planner) top(r *relation, at int, partitionTerms, orderTerms []*term, order []syntax.Order, ranking operator.Ranking, limit int64) (*relation, *column) {
	r, partition := p.extend(r, partitionTerms...)
	r, columns := p.extend(r, orderTerms...)
	step := &operator.Top{Ranking: ranking, Limit: limit, KeyHasTime: hasTime(partition), Retracts: r.updating, Rows: p.Store.NewTable()}
	end, updating, timed := r.windowEnd(partition), r.updating || len(columns) > 0, false
	var clock operator.Clock
	if len(columns) > 0 {
		clock, timed = p.clock(r, columns[0])
		step.OrdersByTime = hasTime(columns[:1])
	}
	switch {
	case end != nil:
		step.Clock, step.Windowed = p.clock(r, end)
		step.Window, updating = r.index(end), false
	case timed && !order[0].Descending && (!clock.Processing || len(columns) == 1):
		// The first rows in time are never displaced once the watermark has passed them.
		r, updating = p.sorted(r, columns, order, nil, false), false
		if sorter, sorts := r.node.Operator.(*operator.Sorter); sorts && !clock.Processing && ranking == operator.RowNumber && limit == 1 {
			step.Late = p.admission()
			sorter.Late = step.Late
		}
		fallthrough
	default:
		step.TTL = p.partitionTTL(at, partition, "a rank without a window keeps rows for each partition")
		if r.updating && len(partition) == 0 {
			p.Unbounded = append(p.Unbounded, syntax.Name{At: at, Text: "a rank or LIMIT of rows that update keeps all of them"})
		}
	}
	step.Partition, step.Order, step.LatestFirst = r.indexes(partition), p.sorts(r, p.references(columns), order), timed && order[0].Descending
	next, rank := r.then(step, "Top %d by %s", limit, nameColumns(columns)), p.newColumn(at, "rank", value.Integer.Type(), nil)
	noteClause(next.node, "ORDER BY", ordering(p.references(columns), order)...)
	notesOf(next.node).order = columns
	if len(partition) > 0 {
		next.node.About += " of each " + nameColumns(partition)
	}
	next.layout, next.updating, next.key, next.version = append(next.layout, rank), updating, nil, nil
	if ranking != operator.RowNumber {
		rank.resultOf = "RANK"
	}
	if ranking == operator.RowNumber {
		if next.key = append([]*column{}, partition...); limit > 1 {
			next.key = append(next.key, rank)
		} else if step.LatestFirst && !clock.Processing && end == nil {
			next.version = &version{time: columns[0], key: partition, rank: rank}
		}
	}
	for c, is := range next.times {
		if end != nil && is.end != end {
			delete(next.times, c)
		}
	}
	return next, rank
}
