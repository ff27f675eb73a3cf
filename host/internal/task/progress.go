package task

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/drain"
)

// NewEndLimit starts a limit for a wait on some tasks, which the caller must stop. Progress of other tasks counts only while one
// of these waits for its consumers: a bolt that emits on ticks must not keep the run alive for a task that hangs.
func (w *Env) NewEndLimit(limit time.Duration, tasks ...*Task) *drain.Limit {
	var lastOwn, lastAll uint64
	return w.Drain.StartLimit(limit, func() bool {
		own, all := progressOf(tasks), progressOf(w.Own)
		progressed := own != lastOwn || slices.ContainsFunc(tasks, (*Task).computes)
		if slices.ContainsFunc(tasks, (*Task).awaitsConsumers) {
			progressed = progressed || all != lastAll || slices.ContainsFunc(w.Own, (*Task).computes)
		}
		lastOwn, lastAll = own, all
		return progressed
	})
}

// EndLimit starts the limit for the task to end by itself. The caller must call stop.
func (t *Task) EndLimit() *drain.Limit { return t.Env.NewEndLimit(t.Env.Drain.State().EndLimit(), t) }

// progressOf returns a number that grows when one of the tasks makes progress. Ticks and retries of failed tuples are none.
func progressOf(tasks []*Task) (n uint64) {
	for _, t := range tasks {
		n += t.SlowCalls.Load()
		if t.Inputs != nil {
			n += t.Inputs.Acked()
		}
		if tracker := t.Env.Trackers[t.ID]; tracker != nil && t.Component.Kind == gstorm.BoltKind {
			counts, _ := tracker.Counts()
			n += counts.Acked // it emits failed results again
		}
		if t.Ending() && (t.Queue == nil || !t.Component.ToldTime() && t.Memory.Outbox == nil) {
			n += t.Out.Emitted()
		}
	}
	return n
}

// computes reports whether the task makes progress that has no result yet.
func (t *Task) computes() bool { return t.Computing != nil && t.Computing() && !t.held.Running() }

// awaitsConsumers reports whether the task is under backpressure, or waits for the acks of what it has emitted.
func (t *Task) awaitsConsumers() bool {
	tracker := t.Env.Trackers[t.ID]
	return t.held.Running() || tracker != nil && tracker.Pending() > 0
}

// idleTicks is how many ticks a bolt gets in which it can still answer tuples that it has kept.
const idleTicks = 3

// Inactive reports whether a bolt works on nothing.
func (t *Task) Inactive() bool {
	switch {
	case t.Status() == Starting, t.Queue.Len() > 0, t.Redeliveries.Len() > 0, t.releasing.Load():
		return false
	case InProcess(t.Component):
		return t.InFlight.Len() == 0 && !t.Busy.Running() // a held tuple may be answered at any time
	}
	ticks := 0
	if t.Settings.Tick > 0 {
		ticks = idleTicks
	}
	if t.InFlight.Abandoned(ticks) {
		return true
	}
	if t.InFlight.NeedsHeartbeat() { // further heartbeats are sent after each second of silence
		t.ProbeWanted.Store(true)
		t.WakeUp()
	}
	return false
}
