package operator

import "github.com/gstorm/gstorm/internal/sql/value"

// CurrentTime is the table of now(). Its input has one row, and its result one with the processing time, which it replaces as time passes.
// A condition on the time is a join with this table.
type CurrentTime struct {
	// Last has the row that it has emitted.
	Last *Table

	revisited int64 // Context.revisited before the last replacement
	measures  bool  // the next Advance is the first after a replacement
	rest      int64 // after the last replacement, in microseconds
}

const (
	// shortestRest lets each tick of a second replace the time, but not each watermark.
	shortestRest = value.Second / 2
	// restPerRevisit is for how many microseconds each row that a replacement has met delays the next one.
	restPerRevisit = 10
)

// Apply implements Operator.
func (t *CurrentTime) Apply(c *Context, _ int, _ []Change) []Change {
	t.Last.Put("", value.Row{value.Timestamp(c.Now)})
	return added(value.Row{value.Timestamp(c.Now)})
}

// Advance implements Timed.
func (t *CurrentTime) Advance(c *Context, emit Emit) {
	last := t.Last.Get("")
	if last == nil { // another task has the row
		return
	}
	if t.measures {
		t.measures, t.rest = false, (c.revisited-t.revisited)*restPerRevisit
	}
	rest := max(t.rest, shortestRest)
	if c.Watermark >= End {
		rest = 1
	}
	if c.Now < int64(last[0].(value.Timestamp))+rest {
		return
	}
	t.measures, t.revisited = true, c.revisited
	emit(func() []Change { return append([]Change{{value.Row{last[0]}, -1}}, t.Apply(c, 0, nil)...) })
}

// FollowsClock reports whether the flow has a CurrentTime.
func (f *Flow) FollowsClock() bool { return f.hasClock }
