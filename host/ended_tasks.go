package host

import (
	"context"
	"encoding/json"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/state"
)

// When a topology ends for good, its commits say which components have ended (state.Ended). If a worker dies meanwhile, all begin again with the
// last commit, but without these: they would emit again what they emit at their end.

// noteEnd calls add if the last commit does not know whether the component has ended. Writers end last, and emit nothing then.
func (t *task) noteEnd(now int64, add func(state.Change)) {
	ended := t.memory.outbox == nil && t.worker.ends.forgotten() && t.over()
	if ended == t.memory.ended || t.index > 0 { // a commit is made before all tasks of a component end, or behind that
		return
	}
	t.memory.ended = ended
	change := state.Change{State: state.Ended, Key: "[]", Written: now}
	if ended {
		change.Value = json.RawMessage("true")
	}
	add(change)
}

// over reports whether the task has ended.
func (t *task) over() bool { return closed(t.done) }

// lifeOf returns run, which runs a task, or a substitute if the task has ended before, in the same end of the topology.
func (w *env) lifeOf(t *task, run func(context.Context) error) func(context.Context) error {
	if !t.memory.ended || !w.ends.forgotten() || !w.ends.draining() {
		return run
	}
	return func(context.Context) error {
		t.enter(stopped)
		if t.component.Kind == gstorm.BoltKind {
			w.ready(t)
		}
		return nil
	}
}
