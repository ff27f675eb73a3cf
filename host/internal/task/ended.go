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

// OwesLastTicks reports whether a bolt of Storm's API may have results in its memory that it only writes at a tick.
func (t *Task) OwesLastTicks() bool {
	if habits := t.Habits(); !habits.StormAPI || !habits.Heartbeats || t.Settings.Tick <= 0 || t.Over() {
		return false
	}
	return t.LastTick.Load() < t.InFlight.LastTuple() || t.AwaitsLastTicks()
}

// AwaitsLastTicks reports whether the process has got its last ticks, and is expected to answer a heartbeat after them.
func (t *Task) AwaitsLastTicks() bool {
	_, handled, _ := t.InFlight.Marks()
	return t.Habits().Heartbeats && handled < t.LastTick.Load()
}

// repeats is what becomes of a bolt for which a stop does not wait.
const repeats = "it gets the tuples again that it has not acked, and may repeat their effects"

// delaysStop reports whether the last checkpoint of a run that resumes waits for a bolt of Storm's API. Such a bolt has side effects, and
// results in its memory, and nothing counts after a checkpoint that carries tuples.
func (t *Task) delaysStop() bool {
	if !t.Habits().StormAPI || !t.Env.Drain.State().Resumes() || !t.Env.Checkpoints.IsEnding() || t.Env.Checkpoints.AwaitsAllTuples() {
		return false
	}
	if t.OwesLastTicks() {
		return t.stopMayWait("it gets no last ticks, and loses what it holds in memory for acked tuples; " + repeats)
	}
	answersSoon := t.InFlight.Waiting() && (t.Flushing.Possible.Load() || !t.onlyKeeps() && !t.FeedsEventTime())
	return (t.Queue.Len() > 0 || !t.InFlight.Handled() || answersSoon) && t.stopMayWait(repeats)
}

// onlyKeeps reports whether nothing waits for any of the bolt's tuples in flight.
func (t *Task) onlyKeeps() bool { return t.DetachedBefore.Load() > t.InFlight.LastTuple() }

// stopMayWait reports whether a checkpoint may still wait for a bolt of Storm's API, and otherwise warns of the consequence. That of a stop
// has to be taken within the drain limit, or all that spouts without offsets have emitted since the one before is lost or repeated.
func (t *Task) stopMayWait(consequence string) bool {
	if !t.Habits().StormAPI || !t.Env.Drain.State().LastChance(t.Env.Drain.Elapsed()) {
		return true
	}
	t.WarnOnce(consequence+t.Component.ID, 0, "the run stops before this bolt has handled its backlog, so "+consequence+": a longer drain limit avoids that")
	return false
}
