package planner

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/aggregate"
	"github.com/gstorm/gstorm/internal/sql/logical"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/rowkind"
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

// revise decides whether a windowed group of a relation can be emitted again. next is its result.
func (p *planner) revise(step *operator.Group, r, next *relation) {
	sessions := soleSessions(r.node, next.key)
	step.Revisable = !step.Clock.Processing && (sessions != nil || operator.WindowsBefore(r.node) != nil)
	if !step.Revisable || p.catalog.Lateness == 0 {
		return
	}
	step.Replaces, p.Lateness = true, p.catalog.Lateness
	next.updating, next.times, next.delay = true, nil, 0
	if sessions != nil {
		sessions.Revises = true
	}
}

// soleSessions returns the sessions of a group's input, if no two of them can share a group with some key; otherwise nil.
func soleSessions(input *operator.Node, key []*column) *operator.Sessions {
	n := operator.SessionsBefore(input)
	if n == nil {
		return nil
	}
	sessions := n.Operator.(*operator.Sessions)
	if !containsAll(key, columnsAt(n.Inputs[0], sessions.Partition)) {
		return nil
	}
	return sessions
}

// reviseJoin gives an interval join the declared lateness. r is its result.
func (p *planner) reviseJoin(step *operator.Join, r *relation) {
	if p.catalog.Lateness == 0 || step.Bounds.Clock.Processing {
		return
	}
	step.Bounds.Revises, p.Lateness = true, p.catalog.Lateness
	if step.Outer != [2]bool{} {
		r.updating, r.times, r.delay = true, nil, 0
	}
}

// revises reports whether an operator of the stage has the declared lateness.
func (s *Stage) revises() (revises bool) {
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		switch o := n.Operator.(type) {
		case *operator.Group:
			revises = revises || o.Replaces
		case *operator.Join:
			revises = revises || o.Bounds != nil && o.Bounds.Revises
		}
	})
	return revises
}

// OffersLateness reports whether Catalog.Lateness is not set, and would apply to an operator of the stage.
func (s *Stage) OffersLateness() (offers bool) {
	sorts := false // then rows are late all the same
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		group, _ := n.Operator.(*operator.Group)
		join, _ := n.Operator.(*operator.Join)
		sorts = sorts || n.Kind() == logical.Sort
		offers = offers || group != nil && group.Revisable || join != nil && join.Bounds != nil
	})
	return offers && !sorts && s.plan.Lateness == 0
}

// withRevisedWindows is withWindows for sessions, and for casts of bounds.
func withRevisedWindows(columns []*column, n *operator.Node) []*column {
	walk(n, 0, func(n *operator.Node, _ int) {
		var step int64
		switch o := n.Operator.(type) {
		case *operator.Sessions:
			if !o.Revises { // its partition is in the key of its group otherwise
				return
			}
		case *operator.Windows, *operator.Panes:
			windows := operator.WindowsBefore(n)
			if step = windows.Step; windows.Cumulative {
				return
			}
		default:
			return
		}
		layout := notesOf(n).layout
		window := layout[len(layout)-len(windowNames):]
		if slices.ContainsFunc(columns, func(c *column) bool { return identifiesWindow(&term{column: c}, window, step) }) {
			columns = slices.Concat(columns, window)
		}
	})
	return columns
}

// windowedNodes returns the nodes that hold rows until their window of event time closes, the last one first.
func (s *Stage) windowedNodes() (nodes []*operator.Node) {
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		group, _ := n.Operator.(*operator.Group)
		top, _ := n.Operator.(*operator.Top)
		if group != nil && group.Windowed && !group.Clock.Processing || top != nil && top.Windowed && !top.Clock.Processing {
			nodes = append(nodes, n)
		}
	})
	return nodes
}

// Filters reports whether the steps after the stage's last operator with state can drop or multiply rows.
func (s *Stage) Filters() bool {
	for n := s.Root; stateless(n.Operator) && len(n.Inputs) > 0; n = n.Inputs[0] {
		switch n.Operator.(type) {
		case *operator.Filter, *operator.Expand, operator.Pass:
			return true
		}
	}
	return false
}

// OrdersByTime reports whether the stage has an operator besides windows that leaves out rows before the watermark.
func (s *Stage) OrdersByTime() (orders bool) {
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		switch o := n.Operator.(type) {
		case *operator.Sorter:
			orders = true
		case *operator.Sessions:
			orders = orders || !o.Revises
		case *operator.Join:
			orders = orders || o.Bounds != nil && !o.Bounds.Revises
		case *operator.Lookup:
			orders = orders || o.Versioned
		}
	})
	return orders
}

// Window describes the results of the stage's windows; nil: it has none of event time.
func (s *Stage) Window() *rowkind.Window {
	if s.revises() {
		return &rowkind.Window{Most: rowkind.Always, Ordered: s.OrdersByTime(), Appends: !s.plan.Updating}
	}
	nodes := s.windowedNodes()
	if nodes == nil {
		return nil
	}
	w := &rowkind.Window{Ordered: s.OrdersByTime()}
	last := s.Root
	for stateless(last.Operator) && len(last.Inputs) == 1 {
		last = last.Inputs[0]
	}
	group, _ := nodes[0].Operator.(*operator.Group)
	switch {
	case len(nodes) > 1 || last != nodes[0]:
		w.Obstacle = "a step with state or a UNION follows its windows"
	case group == nil || !group.Revisable:
		w.Obstacle = "it is no aggregate of TUMBLE, HOP or CUMULATE, or of SESSION by its partition"
	case operator.SessionsBefore(last.Inputs[0]) != nil:
		w.Obstacle = "it has sessions"
	case s.Call != nil:
		w.Filters = s.mayDropCorrection(last, group)
		w.Most, w.Obstacle = rowkind.AfterEnd, "a function follows its windows"
	case s.mayDropCorrection(last, group):
		w.Filters = true
		w.Most, w.Obstacle = rowkind.AfterEnd, "a further row could make a result fail the condition after its windows"
	case slices.ContainsFunc(notesOf(last).layout[len(group.Key):], keepsRows):
		w.Most, w.Obstacle = rowkind.AfterEnd, "it keeps the values of all rows"
	default:
		w.Most = rowkind.WhenLate
		w.Bounds, w.Fixed = s.plan.fixedColumns(last, group)
	}
	return w
}

func keepsRows(aggregate *column) bool {
	return slices.Contains([]string{"ARRAY_AGG", "STRING_AGG", "LISTAGG", "LIST", "GROUP_CONCAT", "JSON_ARRAYAGG"}, aggregate.definition.op)
}

// isFixed reports whether a term follows from the key of a group.
func isFixed(t *term, key []*column) bool {
	return !t.has(func(t *term) bool {
		if c := t.column; c != nil {
			return !slices.Contains(key, c) && (c.definition == nil || !isFixed(c.definition, key))
		}
		return t.aggregate != nil || t.volatile
	})
}

// mayDropCorrection reports whether the steps after the node of a group can drop a result that they have passed with fewer rows.
func (s *Stage) mayDropCorrection(grouped *operator.Node, group *operator.Group) bool {
	key := notesOf(grouped).layout[:len(group.Key)]
	mayFail := func(t *term) bool { return !staysTrue(t, key) }
	for n := s.Root; n != grouped; n = n.Inputs[0] {
		switch n.Operator.(type) {
		case *operator.Expand, operator.Pass:
			return true
		case *operator.Filter:
			if clauses := notesOf(n).clauses; len(clauses) != 1 || slices.ContainsFunc(clauses[0].terms, mayFail) {
				return true
			}
		}
	}
	return false
}

// staysTrue reports whether a condition that holds for a group is known to hold with more rows, as count(*) > 3 does.
func staysTrue(t *term, key []*column) bool {
	if isFixed(t, key) {
		return true
	}
	if len(t.args) != 2 || !isFixed(t.args[1], key) || t.args[0].column == nil {
		return false
	}
	call := t.args[0].column.definition
	if call == nil || call.aggregate == nil {
		return false
	}
	switch t.op {
	case ">", ">=":
		return call.op == "COUNT" || call.op == "MAX"
	case "<", "<=":
		return call.op == "MIN"
	}
	return false
}

// fixedColumns returns rowkind.Window.Bounds and Fixed for the node of a Revisable group.
func (p *Plan) fixedColumns(n *operator.Node, group *operator.Group) (bounds, fixed []string) {
	key, windows := notesOf(n).layout[:len(group.Key)], operator.WindowsBefore(n.Inputs[0])
	identifying := withWindows([]*column{notesOf(n.Inputs[0]).layout[group.Window]}, n)
	for i, c := range p.result {
		if !isFixed(&term{column: c}, key) {
			continue
		}
		fixed = append(fixed, p.Columns[i].Name)
		if identifiesWindow(&term{column: c}, identifying, windows.Step) {
			bounds = append(bounds, p.Columns[i].Name)
		}
	}
	return bounds, fixed
}

// identifiesWindow reports whether a term is one of some bounds, or casts of one that keep windows apart which are step microseconds apart.
func identifiesWindow(t *term, bounds []*column, step int64) bool {
	if c := t.column; c != nil {
		return slices.Contains(bounds, c) || c.definition != nil && identifiesWindow(c.definition, bounds, step)
	}
	if !strings.HasPrefix(t.text, "CAST(") || len(t.args) != 1 {
		return false
	}
	kind := t.shape.Type.Kind
	keepsApart := kind == value.Text || kind == value.TimestampKind && step >= value.Second || kind == value.DateKind && step >= value.Day
	return keepsApart && identifiesWindow(t.args[0], bounds, step)
}
