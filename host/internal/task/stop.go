package task

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// A bolt of Storm's API has side effects, and results in its memory. This file has how the checkpoints of a stop wait for such a bolt,
// and for a spout that polls.

// Closing has a bolt's process end before its task does, so that the last checkpoint has what it emits and acks at its end.
type Closing struct {
	Requested chan struct{} // closed when the process has to end; it gets no more tuples, and has no successor
	Done      atomic.Bool   // it has ended

	deadline time.Time // only the coordinator uses it
}

// IsRequested reports whether Requested is closed.
func (c *Closing) IsRequested() bool { return notify.Closed(c.Requested) }

// UnclosedStage implements checkpoint.Tasks.
func (w *Env) UnclosedStage() int {
	return 1 + slices.IndexFunc(w.Plan.Stages(), func(stage []*plan.Component) bool { return len(w.unclosed(stage)) > 0 })
}

// CloseStage implements checkpoint.Tasks.
func (w *Env) CloseStage(stage int) {
	limit := w.Drain.State().CloseLimit(w.Drain.Elapsed())
	for _, t := range w.unclosed(w.Plan.Stages()[stage-1]) {
		t.Closing.deadline = time.Now().Add(limit)
		close(t.Closing.Requested)
	}
}

func (w *Env) unclosed(stage []*plan.Component) (tasks []*Task) {
	for _, t := range w.Own {
		mustClose := t.Habits().StormAPI && !t.writesGroups && !t.Closing.IsRequested()
		if mustClose && slices.Contains(stage, t.Component) {
			tasks = append(tasks, t)
		}
	}
	return tasks
}

// awaitsClose reports whether a checkpoint has to wait for the bolt's process to close. It warns when the time for that is over.
func (t *Task) awaitsClose() bool {
	if !t.Closing.IsRequested() || t.Closing.Done.Load() {
		return false
	}
	if time.Now().Before(t.Closing.deadline) {
		return true
	}
	t.WarnOnce("not closed "+t.Component.ID, 0, "the run stops before this bolt has handled its backlog and closed, so it loses what it holds in memory for acked "+
		"tuples; it gets the tuples again that it has not acked, and may repeat their effects: a longer drain limit avoids that")
	return false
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

// OwesResults reports whether the bolt will emit more for the input that it has acked, at the current watermark.
func (t *Task) OwesResults() bool { return t.Defers.Load() || t.Memory.Timers.Left() }

// Defers implements checkpoint.Tasks.
func (w *Env) Defers() bool {
	return slices.ContainsFunc(w.Own, func(t *Task) bool { return t.Defers.Load() && !t.Over() })
}

// DelaysStop implements checkpoint.Tasks.
func (w *Env) DelaysStop() bool { return slices.ContainsFunc(w.Own, (*Task).delaysStop) }

// delaysStop reports whether a checkpoint of a stop waits for the bolt's backlog and last ticks, so that it mostly has to carry nothing.
func (t *Task) delaysStop() bool {
	stops := t.Env.Drain.State().Resumes() && t.Env.Checkpoints.IsEnding() && !t.Env.Checkpoints.AwaitsAllTuples()
	if !stops || !t.Habits().StormAPI || !t.stopMayWait() {
		return false
	}
	hasBacklog := t.Queue.Len() > 0 || !t.InFlight.Handled()
	answersSoon := t.InFlight.Waiting() && (t.Flushing.Possible.Load() || !t.onlyKeeps() && !t.FeedsEventTime())
	return t.OwesLastTicks() || hasBacklog || answersSoon
}

// onlyKeeps reports whether nothing waits for any of the bolt's tuples in flight.
func (t *Task) onlyKeeps() bool { return t.DetachedBefore.Load() > t.InFlight.LastTuple() }

// stopMayWait reports whether a checkpoint may still wait for the bolt's tuples. The first one of a stop is taken soon, because a kill may
// follow the signal. That would lose or repeat all that spouts without offsets have emitted since the checkpoint before.
func (t *Task) stopMayWait() bool {
	isOver := t.Closing.IsRequested() || t.Env.Drain.State().LastChance(t.Env.Drain.Elapsed())
	return !t.Habits().StormAPI || !isOver
}

// mayEmit reports whether a spout that has to stop is still in a call for tuples.
func (l *SpoutLoop) mayEmit() bool {
	return l.Called.Load() != 0 && l.Calls == nil && l.Component.Implementation.Type != gstorm.BuiltinImplementation
}

// AwaitsPoll reports whether a stop has to wait for a spout without offsets that is in a call for tuples, such as a long poll. What it emits
// after the last checkpoint would not count, and it gets no acks before the call returns.
func (w *Env) AwaitsPoll() bool {
	return slices.ContainsFunc(w.Loops, func(l *SpoutLoop) bool {
		hasOffsets := l.Component.Config[gstorm.Positions] == true
		return l.mayEmit() && !hasOffsets && w.Drain.Elapsed() < w.Drain.State().PollLimit(l.HasReliableMessages())
	})
}

// CatchesUp reports whether the task is a spout that ends when it has emitted what its source had at the start.
func (t *Task) CatchesUp() bool {
	return t.Env.CatchUp && t.Component.Kind == gstorm.SpoutKind && t.Component.Hidden == nil
}

// TakesAcks reports whether the spout is busy with the outcomes of its trees, or is closing. Any goroutine may call it.
func (l *SpoutLoop) TakesAcks() bool {
	return l.HasReliableMessages() && l.Called.Load() == 0 && (l.Busy.Running() || l.Status() == Draining)
}
