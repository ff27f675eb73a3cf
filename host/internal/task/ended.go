package task

import (
	"context"
	"encoding/json"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/state"
)

// When a topology ends for good, its checkpoints say which components have ended (state.Ended). If a worker dies meanwhile, all begin again with the
// last checkpoint, but without these: they would emit again what they emit at their end.

// noteEnd calls add if the last checkpoint does not know whether the component has ended. Writers end last, and emit nothing then.
func (t *Task) noteEnd(now int64, add func(state.Change)) {
	ended := t.Memory.Outbox == nil && t.Env.Drain.State().Final() && t.Over()
	if ended == t.Memory.ended || t.Index > 0 { // a checkpoint is made before all tasks of a component end, or behind that
		return
	}
	t.Memory.ended = ended
	change := state.Change{State: state.Ended, Key: "[]", Written: now}
	if ended {
		change.Value = json.RawMessage("true")
	}
	add(change)
}

// Over reports whether the task has ended.
func (t *Task) Over() bool { return notify.Closed(t.Done) }

// LifeOf returns run, which runs a task, or a substitute if the task has ended before, in the same end of the topology.
func (w *Env) LifeOf(t *Task, run func(context.Context) error) func(context.Context) error {
	if !t.Memory.ended || !w.Drain.State().Final() || !w.Drain.State().Requested() {
		return run
	}
	return func(context.Context) error {
		t.Enter(Stopped)
		if t.Component.Kind == gstorm.BoltKind {
			w.Ready(t)
		}
		return nil
	}
}

// CloseSomeWindows has a bolt with CloseSome advance towards the end of time, and reports whether it has more to do. It also returns false if ctx ends,
// or the task makes no progress within the drain limit.
func (t *Task) CloseSomeWindows(ctx context.Context) (more bool) {
	limit := t.EndLimit()
	defer limit.Stop()
	answer := make(chan bool, 1)
	for ask := t.CloseSome; ; ask = nil {
		select {
		case ask <- answer:
			continue
		case more = <-answer:
		case <-t.Done:
		case <-limit.Expired:
		case <-ctx.Done():
		}
		return more
	}
}
