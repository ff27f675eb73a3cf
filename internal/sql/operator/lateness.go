package operator

import (
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// A Group that is Revisable moves each group that it emits to its table of closed groups. A row for such a group moves it back, so the next
// Advance that finds it due emits it again, once for any number of rows. That also marks the groups that the end of the input has emitted.

// Lateness is late.Policy, which documents it, with times in microseconds.
type Lateness interface {
	Keeps() bool
	Corrects() bool
	Guards() bool
	Refusal() string
	Floor() int64
	Refreshes() (end int64, ok bool)
	NoteWritten(end int64)
	Limit() int
	Evict(end int64)
	Splits(start int64) bool
	WarnOfSplitWindow()
	WarnOfSplitJoin()
	WarnOfSplitOrder()
	WarnOfSplitLead()
	WarnOfSplitSession()
	WarnOfClosedWindows()
	Corrected()
}

// WindowsBefore returns the Windows that make the windows of an input, with only Filter, Project, Expand and calls between
// them; nil: there is none.
func WindowsBefore(input *Node) *Windows {
	switch o := BeforeSteps(input).Operator.(type) {
	case *Windows:
		return o
	case *Panes:
		return o.Windows
	case *Map:
		return o.Windows
	}
	return nil
}

// BeforeSteps returns the first node from n down that is no Filter, Project or Expand, or else the leaf.
func BeforeSteps(n *Node) *Node {
	for ; len(n.Inputs) == 1; n = n.Inputs[0] {
		switch n.Operator.(type) {
		case *Filter, *Project, *Expand:
		default:
			return n
		}
	}
	return n
}

// prepareRevisions makes the tables of closed groups. They come last, because format 1 numbers the tables.
func (f *Flow) prepareRevisions() {
	for _, n := range f.nodes {
		if g, is := n.Operator.(*Group); is && g.Revisable {
			g.closed = f.store.NewTable()
			g.closed.Packs = true
			g.closed.Ascending()
			g.closed.SetGap(g.gap())
			if windows := WindowsBefore(n.Inputs[0]); windows != nil {
				windows.revised = g
			}
			f.revisable = append(f.revisable, g)
		}
	}
}

// SetLateness is called before the first row. Without it, no closed group is kept.
func (f *Flow) SetLateness(l Lateness) {
	f.context.lateness, f.context.keeps, f.context.corrects = l, l.Keeps(), l.Corrects()
	for _, n := range f.nodes {
		if g, is := n.Operator.(*Group); is && g.Revisable && WindowsBefore(n.Inputs[0]) != nil {
			g.Clock.written, g.Clock.refreshes = l.Refreshes()
		}
	}
}

// SetReadsLate says that the job reads the query's late rows, so that a deduplication leaves them out.
func (f *Flow) SetReadsLate(reads bool) { f.context.readsLate = reads }

// admits reports whether the windows of a pane take a row. With allowed lateness all of them must, so that it is in all results or in none.
func (w *Windows) admits(c *Context, in pane) bool {
	if c.lateness == nil || !w.Timed {
		return true
	}
	g, splits := w.revised, c.lateness.Splits(w.start(in, in.first))
	if splits && c.lateness.Guards() {
		if c.node.statefulBefore > 0 { // the row may be a result, which no tuple stands for
			value.Fail("%s", c.lateness.Refusal())
		}
		return !c.judge(w, true)
	}
	if !splits && in.first <= c.Mark && in.last > c.Mark {
		c.lateness.WarnOfClosedWindows()
	}
	if g == nil || !c.keeps {
		if splits && in.last > c.Mark {
			c.lateness.WarnOfSplitWindow()
		}
		return true
	}
	if splits && c.node.statefulBefore > 0 {
		value.Fail("%s", c.lateness.Refusal())
	}
	if splits || c.corrects && in.first != in.last && in.first <= g.floor(c) {
		return !c.judge(g, true)
	}
	return true
}

// admits is Windows.admits for a row that is in one of its windows already.
func (m *Map) admits(c *Context, row value.Row) bool {
	at := timeAt(row, m.Windows.Time)
	if m.TimeIsEnd {
		at--
	}
	return m.Windows.admits(c, m.Windows.paneAt(at))
}

func (g *Group) floor(c *Context) int64 { return c.lateness.Floor() - g.Clock.Delay }

// isLate is Clock.Late for the window with an end.
func (g *Group) isLate(c *Context, end int64) bool {
	if c.keeps && g.Revisable {
		if expired := end <= g.floor(c); expired || c.corrects {
			return c.judge(g, expired)
		}
	}
	return g.Clock.Late(c, g, end-1)
}

// reopen moves the closed group with the current key back, and returns its entry, to be edited; nil: there is none.
func (g *Group) reopen(c *Context) *keyed.Entry {
	if !g.Revisable || g.closed.Len() == 0 || value.IntAt(string(g.key[:timeBytes])) > g.latestClosed() {
		return nil
	}
	key := string(g.key)
	e := g.closed.Get(key)
	if e == nil {
		return nil
	}
	g.closed.Put(key, nil)
	g.Groups.Put(key, e)
	if c.lateness != nil {
		c.lateness.Corrected()
	}
	return g.Groups.Edit(g.key)
}

// latestClosed returns a time after which no closed group ends. It spares the groups of new windows a lookup.
func (g *Group) latestClosed() int64 {
	if !g.knowsLatest {
		key, _ := g.closed.Last("", timeKey(End))
		g.latest, g.knowsLatest = value.IntAt(key), true
	}
	return g.latest
}

// retain keeps a group that was just emitted, and reports whether it has. rest follows its end in its key.
func (g *Group) retain(c *Context, end int64, rest string, e value.Row) bool {
	if !c.keeps || !g.Revisable || !c.corrects && c.Watermark < End {
		return false
	}
	if c.Watermark >= End {
		c.lateness.NoteWritten(end)
	}
	if g.closed.HasAtLeast(2 * c.lateness.Limit()) { // Expire only follows a whole Advance
		c.lateness.Evict(end + g.Clock.Delay)
	}
	if end <= g.floor(c) {
		return false
	}
	g.key, g.packed = append(value.AppendInt(g.key[:0], end), rest...), value.AppendRow(g.packed[:0], e)
	g.closed.ReplacePacked(g.key, g.packed)
	g.latest = max(g.latest, end)
	return true
}

// replacing returns the changes for the new result of a group with Replaces, whose entry then has that result.
func (g *Group) replacing(c *Context, e value.Row, changes []Change) []Change {
	old, existed := e[groupResult].([]any)
	if existed && sameIn(old, changes[0].Row, nil) {
		return nil
	}
	g.Groups.Store.Assign(&e[groupResult], value.Own(changes[0].Row))
	if !existed {
		return changes
	}
	return append(c.room(2), Change{c.copyOf(old), -1}, changes[0])
}

// Expire deletes the closed groups, sessions and rows of joins up to the floor, and raises the floor towards a watermark while there are too many. It is called after
// an Advance to that watermark, unless the flow is Behind.
func (f *Flow) Expire(watermark int64) {
	c := f.context
	floor := c.Watermark // the lateness was removed, so that decides which rows are late
	if c.keeps {
		floor = min(watermark, c.lateness.Floor())
	}
	for _, n := range f.nodes {
		if o, keeps := n.Operator.(interface{ expire(floor int64) }); keeps {
			o.expire(floor)
		}
	}
	for _, g := range f.revisable {
		for key := g.closed.NextKey(""); key != ""; key = g.closed.NextKey(key) {
			end := value.IntAt(key) + g.Clock.Delay
			if c.keeps && g.closed.HasAtLeast(c.lateness.Limit()+1) && end <= watermark {
				c.lateness.Evict(end)
			}
			if end > watermark || c.keeps && end > c.lateness.Floor() {
				break
			}
			g.closed.ExpireFirst(key)
			g.Values.Clear(key)
			f.store.Commit()
		}
	}
}

// hasCorrections reports whether late rows wait for the next Advance.
func (f *Flow) hasCorrections() bool {
	for _, n := range f.nodes {
		switch n.Operator.(type) {
		case *Group, *Panes, *Sessions, *Join:
			if t, clock, after := n.dueTable(); t != nil && !clock.Processing && firstTime(t) <= clock.Reached(f.context)-after {
				return true
			}
		}
	}
	return false
}
