package planner

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// This file decides whether late rows can revise the results of windows and interval joins, and describes that for package tables.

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

// inheritWindows gives the stage after a call the windows that the rows r had before the call. answers is the operator of its leaf n.
func inheritWindows(r *relation, answers *operator.Map, n *operator.Node) {
	windows := operator.WindowsBefore(r.node)
	if windows == nil || !windows.Timed || r.updating {
		return
	}
	maker, passed := operator.BeforeSteps(r.node), *windows
	columns, time := windowColumns(maker), notesOf(maker).layout[windows.Time]
	if !slices.Contains(r.layout, time) {
		time = columns[1]
	}
	if passed.Time = slices.Index(r.layout, time); passed.Time >= 0 {
		answers.Windows, answers.TimeIsEnd, notesOf(n).window = &passed, time == columns[1], columns
	}
}

// windowColumns returns the columns windowNames of a node that makes windows, or gets them from a call.
func windowColumns(n *operator.Node) []*column {
	if passed := notesOf(n).window; passed != nil {
		return passed
	}
	layout := notesOf(n).layout
	return layout[len(layout)-len(windowNames):]
}

// soleSessions returns the sessions of a group's input, if no two of them can share a group with some key; otherwise nil.
func soleSessions(input *operator.Node, key []*column) *operator.Sessions {
	n := operator.SessionsBefore(input)
	if n == nil {
		return nil
	}
	sessions := n.Operator.(*operator.Sessions)
	if !containsAll(key, tree.ColumnsAt(n.Inputs[0], sessions.Partition)) {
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

// admission returns when a deduplication takes late rows.
func (p *planner) admission() operator.Admission {
	switch {
	case p.catalog.Lateness > 0:
		p.Lateness = p.catalog.Lateness
		return operator.AdmitsAlways
	case p.catalog.TTL > 0:
		return operator.AdmitsIfDeclared
	}
	return operator.AdmitsUnread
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
		sorter, _ := n.Operator.(*operator.Sorter)
		deduplicates := sorter != nil && sorter.Late != operator.AdmitsNever
		sorts = sorts || sorter != nil && !deduplicates
		offers = offers || deduplicates && !sorter.Late.May() || group != nil && group.Revisable || join != nil && join.Bounds != nil
	})
	return offers && !sorts && s.plan.Lateness == 0
}

// withRevisedWindows is tree.WithWindows for sessions, and for casts of bounds.
func withRevisedWindows(columns []*column, n *operator.Node) []*column {
	walk(n, 0, func(n *operator.Node, _ int) {
		var step int64
		switch o := n.Operator.(type) {
		case *operator.Sessions:
			if !o.Revises { // its partition is in the key of its group otherwise
				return
			}
		case *operator.Windows, *operator.Panes, *operator.Map:
			windows := operator.WindowsBefore(n)
			if windows == nil || windows.Cumulative {
				return
			}
			step = windows.Step
		default:
			return
		}
		window := windowColumns(n)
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
	for n := s.Root; operator.Stateless(n.Operator) && len(n.Inputs) > 0; n = n.Inputs[0] {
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
			orders = orders || !o.Late.May()
		case *operator.Sessions:
			orders = orders || !o.Revises
		case *operator.Join:
			orders = orders || o.Bounds != nil && !o.Bounds.Revises
		case *operator.Lookup:
			orders = orders || o.Versioned && !o.KeepsVersions
		}
	})
	return orders
}

// JoinsByTime reports whether the stage has an interval join of event time.
func (s *Stage) JoinsByTime() (joins bool) {
	walk(s.Root, 0, func(n *operator.Node, _ int) {
		j, _ := n.Operator.(*operator.Join)
		joins = joins || j != nil && j.Bounds != nil && !j.Bounds.Clock.Processing
	})
	return joins
}

// replacesWindows reports whether the results of some windows from n down reach n without being added up. Sessions do not count.
func replacesWindows(n *operator.Node) bool {
	switch o := n.Operator.(type) {
	case *operator.Group:
		if !o.Windowed {
			return false
		}
		return isInWindows(n.Inputs[0]) || replacesWindows(n.Inputs[0])
	case *operator.Top:
		if o.Windowed && isInWindows(n.Inputs[0]) {
			return true
		}
	}
	return slices.ContainsFunc(n.Inputs, replacesWindows)
}

// isInWindows reports whether the rows of a node are in windows other than sessions, also through joins and unions.
func isInWindows(n *operator.Node) bool {
	n = operator.BeforeSteps(n)
	switch n.Operator.(type) {
	case *operator.Join, operator.Pass:
		return slices.ContainsFunc(n.Inputs, isInWindows)
	}
	return operator.WindowsBefore(n) != nil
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
	w := &rowkind.Window{Ordered: s.OrdersByTime(), Replaces: replacesWindows(s.Root)}
	last := s.Root
	for operator.Stateless(last.Operator) && len(last.Inputs) == 1 {
		last = last.Inputs[0]
	}
	group, _ := nodes[0].Operator.(*operator.Group)
	switch {
	case len(nodes) > 1 || last != nodes[0]:
		w.Obstacle = "a step with state or a UNION follows its windows"
	case group == nil || !group.Revisable:
		w.Obstacle = "it is no aggregate of TUMBLE, HOP or CUMULATE, or of SESSION by its partition"
	case operator.SessionsBefore(last.Inputs[0]) != nil:
		w.Obstacle = rowkind.HasSessions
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
	identifying := tree.WithWindows([]*column{notesOf(n.Inputs[0]).layout[group.Window]}, n)
	if !windows.Cumulative { // a call hides them from the tree
		identifying = append(identifying, notesOf(operator.BeforeSteps(n.Inputs[0])).window...)
	}
	for i, c := range p.result {
		if !isFixed(&term{column: c}, key) {
			continue
		}
		fixed = append(fixed, p.Columns[i].Name)
		if t := (&term{column: c}); identifiesWindow(t, identifying, windows.Step) || keepsWindowsApart(t, identifying, windows.Step) {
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

// keepsWindowsApart is identifiesWindow for any function of a bound, such as to_char. It tries neighbouring windows, and those that
// a format without some part of the time would confuse.
func keepsWindowsApart(t *term, bounds []*column, step int64) bool {
	distances := []int64{0, step, 2 * step, 3 * step}
	for _, d := range []int64{hour / 60, hour, 12 * hour, value.Day, 7 * value.Day, 31 * value.Day, 365 * value.Day} {
		if d > 3*step {
			distances = append(distances, d)
		}
	}
	return differsAt(t, bounds, distances)
}

const hour = value.Day / 24

// differsAt reports whether a function of a bound has another value at each of some distances from a fixed time.
func differsAt(t *term, bounds []*column, distances []int64) (differs bool) {
	_ = value.Catch(func() { // it identifies nothing then
		f, first, keys := ofBound(t, bounds), value.ToTimestamp("2026-01-05"), map[string]bool{}
		for _, d := range distances {
			keys[string(value.AppendKey(nil, f.Eval(value.Row{first + value.Timestamp(d)})))] = true
		}
		differs = len(keys) == len(distances)
	})
	return differs
}

// repeatsLocalHour reports whether a key tells the windows from n down apart, except when the clocks go back.
func repeatsLocalHour(key []*column, n *operator.Node) (repeats bool) {
	walk(n, 0, func(n *operator.Node, _ int) {
		windows := operator.WindowsBefore(n)
		makesWindows := windows != nil && operator.BeforeSteps(n) == n
		if !makesWindows || windows.Step > hour {
			return
		}
		bounds := windowColumns(n)
		if slices.ContainsFunc(key, func(c *column) bool { return slices.Contains(bounds, c) }) {
			return
		}
		mostly := func(c *column) bool { return keepsWindowsApart(&term{column: c}, bounds, windows.Step) }
		always := func(c *column) bool { return mostly(c) && differsAt(&term{column: c}, bounds, hoursOfAYear()) }
		repeats = repeats || slices.ContainsFunc(key, mostly) && !slices.ContainsFunc(key, always)
	})
	return repeats
}

func hoursOfAYear() (distances []int64) {
	for d := int64(0); d < 365*value.Day; d += hour {
		distances = append(distances, d)
	}
	return distances
}

// ofBound compiles a term for a row that has only a bound. It fails if the term reads anything else.
func ofBound(t *term, bounds []*column) eval.Expr {
	switch c := t.column; {
	case c != nil && slices.Contains(bounds, c):
		return eval.Column(0, c.typ)
	case c != nil && c.definition != nil:
		return ofBound(c.definition, bounds)
	case t.build == nil || t.volatile:
		value.Fail("%s is no function of a window", t.text)
	}
	args := make([]eval.Expr, len(t.args))
	for i, arg := range t.args {
		args[i] = ofBound(arg, bounds)
	}
	return t.build(args)
}
