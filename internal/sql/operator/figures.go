package operator

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sql/eval"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Operand is an expression whose values explain why a filter or a join has no result.
type Operand struct {
	Name string
	// Value computes it from an input row; nil: it is a part of a join's key.
	Value eval.Func
}

// figures are the measurements of a node.
type figures struct {
	probe.Probe
	keys   probe.Keys
	right  uint64    // rows of the second input
	passed uint64    // results or pairs at the last report
	paired [2]uint64 // the rows of each side of a join at the last report with new pairs
}

// Observe has the flow measure its operators, for Operators. It is called before the first row.
func (f *Flow) Observe() {
	for _, n := range f.nodes {
		n.figures = &figures{Probe: probe.Probe{Export: value.Export}}
		if n.Columns != nil {
			n.figures.SetFields(n.Columns())
		}
		names := make([]string, len(n.Operands))
		for i, operand := range n.Operands {
			names[i] = operand.Name
		}
		n.figures.Watch(names...)
	}
}

// Probe returns the probe that measures the node. Flow.Observe must have been called.
func (n *Node) Probe() *probe.Probe { return &n.figures.Probe }

// sampleInput notes the key and the operands of a row that a node is about to get.
func (n *Node) sampleInput(input int, row value.Row) {
	if len(n.Inputs) > 0 && n.Inputs[input].Exchange != nil && !n.Inputs[input].Exchange.Broadcast {
		n.figures.keys.Add(probe.Text(eval.All(n.Inputs[input].Exchange.Values, row), value.Export))
	}
	n.sampleOperands(input, row)
}

func (n *Node) sampleOperands(input int, row value.Row) {
	for i, operand := range n.Operands {
		_ = value.Catch(func() { // the operator reports the error, unless its condition guards against it
			if operand.Value != nil {
				n.figures.See(i, operand.Value(row))
			} else if i%2 == input && i/2 < len(n.pairing().Keys[input]) {
				n.figures.See(i, n.pairing().Keys[input][i/2](row))
			}
		})
	}
}

// pairing returns that of a join or lookup, or nil.
func (n *Node) pairing() *Pairing {
	switch o := n.Operator.(type) {
	case *Join:
		return &o.Pairing
	case *Lookup:
		return &o.Pairing
	}
	return nil
}

// sameKey reports whether the rows of a pair have equal keys. Loose ones also bring '012' and '12' together.
func (p *Pairing) sameKey(pair value.Row) (same bool) {
	_ = value.Catch(func() { // the keys were computed before
		for i := range p.Keys[0] {
			left, isText := p.Keys[0][i](pair[:p.Widths[0]]).(string)
			right, bothText := p.Keys[1][i](pair[p.Widths[0]:]).(string)
			if isText && bothText && left != right {
				return
			}
		}
		same = true
	})
	return same
}

func (m *figures) results(changes []Change) {
	for _, c := range changes {
		if c.Sign > 0 {
			m.Result(c.Row)
		} else {
			m.Out++
		}
	}
}

// release returns the rows that a node emits without an input.
func (n *Node) release(compute func() []Change) (changes []Change) {
	m := n.figures
	if m == nil {
		return compute()
	}
	if m.Due() {
		defer m.Stop(probe.Now())
	}
	changes = compute()
	m.results(changes)
	if _, isSession := n.Operator.(*Sessions); isSession && changes == nil { // it has handed its accumulators over
		m.Out++
		n.parent.figures.In++
	}
	return changes
}

// FailureColumn names the column in which an Analytic has the error of a row. It is null in a healthy query.
const FailureColumn = "error of the row"

// Operators implements probe.Inspected for a flow after Observe.
func (f *Flow) Operators() []stats.Operator {
	all := make([]stats.Operator, len(f.nodes))
	for i, n := range f.nodes {
		all[i] = f.describe(n)
		if _, isPanes := n.Operator.(*Panes); isPanes { // it aggregates for the next node
			all[i].Out, all[i].Null = all[i].In, nil
		} else if n.panes() != nil {
			all[i].In = all[i-1].In
		} else if sessions, is := n.Operator.(*Sessions); is && sessions.Into != nil { // it hands accumulators over, and no values
			all[i].Null = nil
		}
		all[i].Null = slices.DeleteFunc(all[i].Null, func(name string) bool { return name == FailureColumn })
	}
	return all
}

// panes returns the operator before a node if that is Panes, or nil.
func (n *Node) panes() *Panes {
	if len(n.Inputs) != 1 {
		return nil
	}
	panes, _ := n.Inputs[0].Operator.(*Panes)
	return panes
}

func (f *Flow) describe(n *Node) stats.Operator {
	m, passed := n.figures, n.figures.Out
	join := f.joinFigures(n)
	if join != nil {
		passed = join.Matched
	}
	o := m.Report(n.observedKind(), n.About)
	if passed > m.passed {
		m.passed = passed
		m.Forget()
	}
	o.Join, o.Windows = join, n.openWindows(f.restored)
	o.Sample.Key, o.Sample.Hits, o.Sample.Keys = m.keys.Top()
	for _, input := range n.Inputs {
		o.Inputs = append(o.Inputs, input.Number)
	}
	for r, stored := range n.roles() {
		if stored.table != nil && role(r) != indexRole && role(r) < ttlRole {
			o.Entries += uint64(stored.table.Len())
		}
	}
	return o
}

func (n *Node) observedKind() string {
	switch n.Operator.(type) {
	case *Filter:
		return stats.FilterOperator
	case *Join:
		return stats.JoinOperator
	case *Lookup:
		return stats.LookupOperator
	case *Project:
		if len(n.Inputs) == 0 {
			return stats.ScanOperator
		}
	case *Group, *Top, *Sessions, *Sorter:
		if table, _, _ := n.dueTable(); table != nil {
			return stats.WindowOperator
		}
	}
	return ""
}

// joinFigures returns nil if the node is no join or lookup.
func (f *Flow) joinFigures(n *Node) *stats.JoinFigures {
	p, m := n.pairing(), n.figures
	if p == nil {
		return nil
	}
	j := &stats.JoinFigures{In: [2]uint64{m.In - m.right, m.right}, Met: p.matched, Matched: p.matched, Converts: true}
	if p.met {
		j.Met++
	}
	var sides [2]*Table
	switch o := n.Operator.(type) {
	case *Join:
		sides, j.Bounded, j.Anti = o.Rows, o.Bounds != nil, o.Semi && o.Outer[0] || n.Optional
	case *Lookup:
		sides[1], j.Bounded = o.Rows, o.Versioned
		j.Waiting = uint64(o.Waiting.Len())
		j.Loading = o.waits(f.context) && (j.Waiting > 0 || j.In[0] == 0)
	}
	if p.matched > m.passed {
		m.paired = j.In
	}
	for side, t := range sides {
		if t == nil {
			continue
		}
		j.Stored[side] = uint64(t.Len())
		isIdle := j.In[side] == m.paired[side] && j.In[1-side] > m.paired[1-side]
		if isIdle || p.matched == 0 && !f.restored {
			n.sampleStored(side, t)
		}
	}
	return j
}

// sampleStored notes some keys of a side of a join, whose rows may be old, or too few for the samples of the input.
func (n *Node) sampleStored(side int, t *Table) {
	for range min(t.InMemory(), 4) {
		copied := *t.Sample() // the entry stays packed
		if row := copied.Value()[joinRow].([]any); len(row) > 0 {
			n.sampleOperands(side, row)
		}
	}
}

// mostCounted is up to how many open windows their entries are read for a report.
const mostCounted = 1000

// openWindows returns nil if the node holds no rows until a time.
func (n *Node) openWindows(restored bool) *stats.OpenWindows {
	if kind := n.observedKind(); kind != stats.WindowOperator && kind != stats.LookupOperator {
		return nil
	}
	table, clock, _ := n.dueTable()
	first, rows := firstTime(table), n.figures.In
	w := &stats.OpenWindows{Processing: clock.Processing}
	switch o := n.Operator.(type) {
	case *Group:
		w.Count = uint64(table.Len())
		if panes := n.panes(); panes != nil {
			first, rows = min(first, firstTime(panes.open)), n.Inputs[0].figures.In
			w.Count = 0 // a pane is in several windows
		} else {
			visitIfFew(table, func(e value.Row) { w.Rows += uint64(e[groupRows].(int64)) })
		}
	case *Sessions:
		w.Count = uint64(o.Open.Len())
		earliest, open := int64(End), uint64(0)
		visitIfFew(o.Open, func(e value.Row) {
			if !isClosed(e) {
				earliest, open = min(earliest, e[sessionEnd].(int64)), open+1
			}
		})
		if o.Revises { // the table has closed ones too, so the number is unknown if there are many
			w.Count = open
		}
		if earliest < End {
			first = earliest
		}
	default:
		w.Rows = uint64(table.Len())
	}
	if first == End || first < loaded {
		return nil
	}
	if w.Rows == 0 && n.figures.Out == 0 && !restored {
		w.Rows = rows
	}
	w.Closes = time.UnixMicro(first + clock.Delay).UTC()
	return w
}

// firstTime returns the time of the first key of a table, or End.
func firstTime(t *Table) int64 {
	if key, row := t.First(""); row != nil {
		return min(End, value.IntAt(key))
	}
	return End
}

func visitIfFew(t *Table, visit func(value.Row)) {
	if !t.HasSpilled() && t.Len() <= mostCounted {
		for _, e := range t.All() {
			visit(e.Value())
		}
	}
}
