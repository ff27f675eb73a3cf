package planner

import (
	"slices"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// mostWindows limits into how many windows one row goes.
const mostWindows = 10_000

func isGroupWindow(name string) bool { return name == "TUMBLE" || name == "HOP" || name == "SESSION" }

// tableFunction plans TUMBLE, HOP, CUMULATE or SESSION in FROM.
func (p *planner) tableFunction(f *syntax.From) *relation {
	call := f.Function
	r := p.from(call.Table, nil, f.At)
	s := &scope{bindings: r.scope}
	if call.Partition != nil && call.Name != "SESSION" {
		syntax.Fail(f.At, "only SESSION takes PARTITION BY")
	}
	r, window := p.window(r, f.At, call.Name, p.bind(call.Time, s), p.bindAll(call.Partition, s), call.Args)
	// The windows of the input are replaced, as for windows of windows.
	r.scope = slices.DeleteFunc(slices.Clone(s.bindings), func(b binding) bool { return slices.Contains(windowNames, b.name) })
	for _, c := range window {
		r.scope = append(r.scope, binding{table: s.bindings[0].table, name: c.label, term: p.reference(f.At, c)})
	}
	return r
}

// groupWindow plans TUMBLE, HOP or SESSION in GROUP BY, if there is one, and notes its columns in s. It returns the other items.
func (p *planner) groupWindow(r *relation, group []*syntax.Expr, s *scope) (*relation, []*syntax.Expr) {
	i := slices.IndexFunc(group, func(e *syntax.Expr) bool { return isGroupWindow(e.Op) && len(e.Args) > 0 })
	if i < 0 {
		return r, group
	}
	call, others := group[i], slices.Delete(slices.Clone(group), i, i+1)
	p.refuseAggregation(call)
	s.groupCall = call
	var partition []*term
	if call.Op == "SESSION" {
		partition = p.bindAll(others, s)
	}
	r, s.group = p.window(r, call.At, call.Op, p.bind(call.Args[0], s), partition, call.Args[1:])
	return r, others
}

// checkSameWindow fails if a call such as TUMBLE_START has another kind or other lengths than the window of GROUP BY.
func (p *planner) checkSameWindow(e *syntax.Expr, kind string, window *syntax.Expr) {
	same := kind == window.Op && len(e.Args) <= len(window.Args)
	for i := 1; same && i < len(e.Args); i++ {
		same = p.duration(e.Args[i], e.Op) == p.duration(window.Args[i], window.Op)
	}
	if !same {
		p.refuseIgnored(e.At, "%s names another window than GROUP BY %s(...): give both the same kind and arguments", e.Op, window.Op)
	}
}

var windowNames = []string{"window_start", "window_end", "window_time"}

// window appends the columns windowNames, and returns them.
func (p *planner) window(r *relation, at int, kind string, time *term, partition []*term, args []*syntax.Expr) (*relation, []*column) {
	lengths := p.windowLengths(at, kind, args)
	r, columns := p.extend(r, append([]*term{p.converted(time, 't', kind)}, partition...)...)
	clock, timed := p.clock(r, columns[0])
	// Without a watermark, windows are plain columns, and their aggregates update.
	if !timed && kind == "SESSION" {
		needsWatermark(time, r, kind)
	}
	index := r.index(columns[0])
	var step operator.Operator
	switch kind {
	case "TUMBLE":
		step = &operator.Windows{Time: index, Size: lengths[0], Step: lengths[0], Offset: lengths[1], Timed: timed && !clock.Processing}
	case "HOP", "CUMULATE":
		step = &operator.Windows{Time: index, Size: lengths[1], Step: lengths[0], Offset: lengths[2], Cumulative: kind == "CUMULATE", Timed: timed && !clock.Processing}
	default:
		step = &operator.Sessions{
			Partition: r.indexes(columns[1:]), Time: index, Gap: lengths[0], Clock: clock,
			Rows: p.Store.NewTable(), Open: p.Store.NewTable(), Ends: p.Store.NewTable(),
		}
	}
	r = r.then(step, "%s by %s", kind, nameColumns(columns))
	notesOf(r.node).untimed = !timed
	noteClause(r.node, logical.WindowClause, windowFact(kind, p.reference(at, columns[0]), lengths))
	if r.key, r.version = nil, nil; kind == "SESSION" {
		r.times = nil                // rows have waited until the watermark has passed the end of their session
		r.delay += value.Millisecond // a session is still open at its end, and window_time is that much earlier
	}
	var window []*column
	for _, name := range windowNames {
		window = append(window, p.newColumn(at, name, value.TimestampKind.Type(), nil))
	}
	if r.layout = append(r.layout, window...); timed {
		if kind == "TUMBLE" || kind == "HOP" { // otherwise a start has several ends
			r.setRole(window[0], role{processing: clock.Processing, end: window[1], start: true})
		}
		r.setRole(window[1], role{processing: clock.Processing, end: window[1], inclusive: kind == "SESSION"})
		r.setRole(window[2], r.times[window[1]])
	}
	return r, window
}

// aggregateEarly lets the sessions or overlapping windows that a group reads keep its accumulators, where that gives the same result.
func aggregateEarly(r *relation, group *operator.Group, calls []*term) {
	window := len(r.layout) - len(windowNames)
	if window < 0 || !group.Windowed || !group.Mergeable() || slices.ContainsFunc(calls, func(t *term) bool { return !t.within(r.layout[:window]) }) {
		return
	}
	key := slices.DeleteFunc(slices.Clone(group.Key), func(column int) bool { return column >= window })
	switch step := r.node.Operator.(type) {
	case *operator.Sessions:
		if slices.ContainsFunc(key, func(column int) bool { return !slices.Contains(step.Partition, column) }) {
			return
		}
		if step.Into, step.KeepsRows = group, slices.ContainsFunc(calls, comparesAnything); !step.KeepsRows {
			r.node.About += ", aggregated as rows arrive"
		}
	case *operator.Windows:
		if step.Size == step.Step || group.Window != window+1 || slices.ContainsFunc(calls, comparesAnything) {
			return
		}
		r.node.Operator = &operator.Panes{Windows: step, Into: group, Key: key}
		r.node.About += ", aggregated by panes"
	}
}

// comparesAnything reports whether an aggregate may meet values that can't be compared. That has to fail one row, and not a pane or a session.
func comparesAnything(t *term) bool {
	_, compares := t.aggregate.function.(aggregate.Pick)
	return compares && t.shape.Type.Kind == value.Any
}

// windowLengths returns the lengths that a kind of window takes, and then its offset.
func (p *planner) windowLengths(at int, kind string, args []*syntax.Expr) (lengths []int64) {
	n, takes := 1, "its size"
	switch kind {
	case "HOP":
		n, takes = 2, "its slide and then its size"
	case "CUMULATE":
		n, takes = 2, "its step and then its size"
	case "SESSION":
		takes = "its gap"
	}
	if len(args) != n && (len(args) != n+1 || kind == "SESSION") {
		syntax.Fail(at, "after the time, %s takes %s, such as INTERVAL '10' MINUTE", kind, takes)
	}
	for i, arg := range args {
		if lengths = append(lengths, p.duration(arg, kind)); i < n && lengths[i] <= 0 {
			syntax.Fail(arg.At, "the length has to be above 0")
		}
	}
	switch {
	case n == 1:
	case lengths[0] > lengths[1] || kind == "CUMULATE" && lengths[1]%lengths[0] != 0:
		syntax.Fail(at, "after the time, %s takes %s, which is a multiple of that", kind, takes)
	case lengths[1]/lengths[0] > mostWindows:
		syntax.Fail(at, "each row would be in %d windows, and the limit is %d: use an aggregate with OVER (... RANGE ...)", lengths[1]/lengths[0], mostWindows)
	}
	return append(lengths, 0)
}

func needsWatermark(time *term, r *relation, what string) {
	if r.updating {
		syntax.Fail(time.at, "%s on a result that updates is not supported: it needs rows that are only added, in the order of a time", what)
	}
	syntax.Fail(time.at, "%s needs a time with a watermark, and %s is none: declare WATERMARK FOR in CREATE TABLE, and pass that column on unchanged. "+
		"Joins without bounds on time lose it", what, time.text)
}

// UTCTimes returns the columns of the result that have the event time, or the beginning of its window, day or other period in UTC.
func (p *Plan) UTCTimes() (names []string) {
	var starts []*column
	for _, stage := range p.Stages {
		walk(stage.Root, 0, func(n *operator.Node, _ int) {
			if windows := operator.WindowsBefore(n); windows != nil && windows.Timed && operator.BeforeSteps(n) == n {
				starts = append(starts, windowColumns(n)[0])
			}
		})
	}
	for i, c := range p.result {
		if isUTCTime(&term{column: c}, starts) {
			names = append(names, p.Columns[i].Name)
		}
	}
	return names
}

// isUTCTime reports whether a term is the event time or one of some starts of windows, after casts and truncations that take no zone.
func isUTCTime(t *term, starts []*column) bool {
	if c := t.column; c != nil {
		isEventTime := c.watermarked && c.table != nil
		return isEventTime || slices.Contains(starts, c) || c.definition != nil && isUTCTime(c.definition, starts)
	}
	truncates := t.op == "DATE_TRUNC" && len(t.args) == 2 || (isCast(t) || t.op == "DATE") && len(t.args) == 1
	return truncates && isUTCTime(t.args[len(t.args)-1], starts)
}
