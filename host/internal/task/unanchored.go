package task

import (
	"log/slog"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/plan"
)

// unanchoredText tells how to anchor in the libraries that do not do so by themselves.
const unanchoredText = "Anchor them to their input tuple: on_receive(anchor: true) in RedStorm, emit(values, anchors=[tuple]) in storm.py"

// What tuples without an anchor lack, in a topology with windows and in one with functions.
const (
	withoutTime = "this component emits tuples without an anchor: they have the time of their emission, and the windows downstream do not wait for them. "
	withoutCall = "this component emits tuples without an anchor: they are missing in the answers of functions. "
)

// unanchoredBy returns a function to be called when a component emits a tuple without an anchor, for all of its tasks. The first call
// says so in the log. It returns nil if that does no harm.
func (w *Env) unanchoredBy(c *plan.Component) func() {
	what := ""
	switch {
	case c.Kind != gstorm.BoltKind:
		return nil
	case w.Plan.Called(c.ID):
		what = withoutCall
	case w.Watermarks != nil && w.Plan.LeadsToTimed(c.ID):
		what = withoutTime
	default:
		return nil
	}
	return sync.OnceFunc(func() { w.Log.Warn(what+unanchoredText, slog.String("component", c.ID)) })
}

// NoteUnanchored is called when the component has emitted a tuple without an anchor.
func (t *Task) NoteUnanchored() {
	if t.unanchored != nil {
		t.unanchored()
	}
}
