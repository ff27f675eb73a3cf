package operator

import "github.com/gstorm/gstorm/internal/sql/value"

// WindowValues is the number of values that windows append to a row.
const WindowValues = 3

// windowOf returns the values that windows append to a row: window_start, window_end and window_time.
func windowOf(start, end int64) value.Row {
	return value.Row{value.At(start), value.At(end), value.At(end - value.Millisecond)}
}

// Windows puts each row into its windows, by appending the values of each. One window ends at every Step after Offset.
type Windows struct {
	Time               int
	Size, Step, Offset int64
	// Cumulative is set for windows that begin together and grow to Size. Otherwise each has that size.
	Cumulative bool
	// Timed is set if Time has a watermark.
	Timed bool

	revised *Group // that aggregates the windows, if it is Revisable
	last    pane
	windows []value.Row // of last
	recent  struct {    // see paneAt
		pane     pane
		from, to int64
	}
}

// pane stands for the times that are in the same windows, by the ends of the first and the last one.
type pane struct{ first, last int64 }

func (w *Windows) paneOf(row value.Row) pane { return w.paneAt(timeAt(row, w.Time)) }

// paneAt returns the pane of a time. Most rows are in that of the row before, which saves two divisions.
func (w *Windows) paneAt(at int64) pane {
	if at < w.recent.from || at >= w.recent.to {
		w.recent.pane, w.recent.from, w.recent.to = w.computePane(at), 0, 0
		if w.Size%w.Step == 0 { // otherwise a step has two panes
			w.recent.from = value.Floor(at-w.Offset, w.Step) + w.Offset
			w.recent.to = w.recent.from + w.Step
		}
	}
	return w.recent.pane
}

func (w *Windows) computePane(at int64) pane {
	at -= w.Offset
	if w.Cumulative {
		return pane{value.Floor(at, w.Step) + w.Step + w.Offset, value.Floor(at, w.Size) + w.Size + w.Offset}
	}
	return pane{value.Floor(at-w.Size, w.Step) + w.Step + w.Size + w.Offset, value.Floor(at, w.Step) + w.Size + w.Offset}
}

// start returns the start of the window of p that ends at end.
func (w *Windows) start(p pane, end int64) int64 {
	if w.Cumulative {
		end = p.last
	}
	return end - w.Size
}

// windowsOf returns the values of all windows of a pane, which must not be changed.
func (w *Windows) windowsOf(p pane) []value.Row {
	if w.windows == nil || p != w.last {
		var windows []value.Row
		for end := p.first; end <= p.last; end += w.Step {
			windows = append(windows, windowOf(w.start(p, end), end))
		}
		w.last, w.windows = p, windows
	}
	return w.windows
}

// First returns the values of a row's first window. The caller must not change them. First does not check whether the row is late.
func (w *Windows) First(row value.Row) value.Row { return w.windowsOf(w.paneOf(row))[0] }

// Apply implements Operator.
func (w *Windows) Apply(c *Context, _ int, changes []Change) (result []Change) {
	for _, change := range changes {
		if in := w.paneOf(change.Row); w.admits(c, in) {
			result = expand(c, result, change, w.windowsOf(in))
		}
	}
	return result
}

// Panes is Windows before a Group. It aggregates each row once, in its pane, and merges the pane into its windows when the first of them closes.
// Rows that come after that are passed on.
type Panes struct {
	*Windows
	// Into is the next operator: a Group by these windows, whose aggregates are Mergeable, can't fail to merge, and do not read the windows.
	Into *Group
	// Key are the columns of Into.Key that are not those of the windows.
	Key []int

	// open has an entry for each pane and key: a row with the values of Key, and the accumulators.
	open *Table
	key  []byte
	row  value.Row
}

// tune makes the table. If the planner did, the numbers of stored tables would shift.
func (p *Panes) tune() {
	if p.open = p.Into.Groups.Store.NewTable(); p.Size%p.Step == 0 {
		p.open.SetGap(len(timeKey(0))) // the last window follows from the first
	}
}

// Apply implements Operator.
func (p *Panes) Apply(c *Context, _ int, changes []Change) (result []Change) {
	for _, change := range changes {
		switch in := p.paneOf(change.Row); {
		case !p.admits(c, in):
		case p.Into.isLate(c, in.first):
			result = expand(c, result, change, p.windowsOf(in))
		default:
			p.Into.change(p.accumulators(in, change.Row), "", change, 0, p.open.Store)
		}
	}
	return result
}

// accumulators returns the accumulators of a row's pane and key, to be edited.
func (p *Panes) accumulators(in pane, row value.Row) value.Row {
	p.key = appendKey(value.AppendInt(value.AppendInt(p.key[:0], in.first), in.last), row, p.Key)
	e := p.open.Edit(p.key).Value()
	if e == nil {
		windowOf(p.start(in, in.first), in.last) // a time out of range must fail this row, not the whole pane when it is merged
		e = value.Row{p.open.Store.OwnColumns(row, p.Key), make(value.Row, len(p.Into.List))}
		p.open.Put(string(p.key), e)
	}
	return e[1].([]any)
}

// Advance implements Timed.
func (p *Panes) Advance(c *Context, emit Emit) { p.mergeUpTo(p.Into.Clock.Reached(c), c, emit) }

// mergeUpTo merges the panes whose first windows end up to a time.
func (p *Panes) mergeUpTo(to int64, c *Context, emit Emit) {
	p.open.Due(to, func(first int64, rest string, e value.Row) {
		emit(func() []Change {
			for _, window := range p.windowsOf(pane{first, value.IntAt(rest)}) {
				p.row = append(append(p.row[:0], e[0].([]any)...), window...)
				p.Into.absorb(c, p.row, e[1].([]any))
			}
			return nil
		})
	})
}
