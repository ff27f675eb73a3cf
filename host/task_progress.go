package host

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm"
)

// newEndLimit starts a limit for a wait on some tasks, which the caller must stop. Progress of other tasks counts only while one
// of these waits for its consumers: a bolt that emits on ticks must not keep the run alive for a task that hangs.
func (w *env) newEndLimit(limit time.Duration, tasks ...*task) *endLimit {
	var lastOwn, lastAll uint64
	return w.ends.startLimit(limit, func() bool {
		own, all := progressOf(tasks), progressOf(w.own)
		progressed := own != lastOwn || all != lastAll && slices.ContainsFunc(tasks, (*task).awaitsConsumers)
		lastOwn, lastAll = own, all
		return progressed
	})
}

// endLimit starts the limit for the task to end by itself. The caller must call stop.
func (t *task) endLimit() *endLimit { return t.worker.newEndLimit(t.worker.ends.leaveLimit(), t) }

// progressOf returns a number that grows when one of the tasks makes progress. Ticks and retries of failed tuples are none.
func progressOf(tasks []*task) (n uint64) {
	for _, t := range tasks {
		n += t.slowCalls.Load()
		if t.inputs != nil {
			n += t.inputs.Acked()
		}
		if tracker := t.worker.trackers[t.id]; tracker != nil && t.component.Kind == gstorm.BoltKind {
			counts, _ := tracker.counts()
			n += counts.Acked // it emits failed results again
		} else if t.ending() {
			n += t.out.Emitted()
		}
	}
	return n
}

// awaitsConsumers reports whether the task is under backpressure, or waits for the acks of what it has emitted.
func (t *task) awaitsConsumers() bool {
	tracker := t.worker.trackers[t.id]
	return t.held.Running() || tracker != nil && tracker.pending() > 0
}

// idleTicks is how many ticks a bolt gets in which it can still answer tuples that it has kept.
const idleTicks = 3

// inactive reports whether a bolt works on nothing.
func (t *task) inactive() bool {
	switch {
	case t.status() == starting, t.queue.Len() > 0, t.repeats.len() > 0:
		return false
	case inProcess(t.component):
		return t.inFlight.Len() == 0 && !t.busy.Running() // a held tuple may be answered at any time
	}
	ticks := 0
	if t.settings.tick > 0 {
		ticks = idleTicks
	}
	if t.inFlight.Abandoned(ticks) {
		return true
	}
	if t.inFlight.NeedsHeartbeat() { // further heartbeats are sent after each second of silence
		t.heartbeatWanted.Store(true)
		t.wakeUp()
	}
	return false
}
