package host

import (
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
)

// progressChecks is how often an endLimit samples progress within its limit. It expires at most one interval late.
const progressChecks = 8

// endLimit limits one wait at the end of a run. After a signal or a kill it is a fixed timeout. At the end of the input it
// expires only if the tasks that are waited for make no progress for that long.
type endLimit struct {
	expired chan struct{} // closed when the limit has expired
	worker  *Worker
	tasks   []*task
	limit   time.Duration

	mu       sync.Mutex // guards all below
	timer    *time.Timer
	stopped  bool
	deadline time.Time
	own, all uint64 // the last sample: progress of the tasks, and of the whole worker
}

// newEndLimit starts a limit for a wait on some tasks. The caller must call stop.
func (w *Worker) newEndLimit(limit time.Duration, tasks ...*task) *endLimit {
	l := &endLimit{expired: make(chan struct{}), worker: w, tasks: tasks, limit: limit, deadline: time.Now().Add(limit)}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.progressed()
	l.timer = time.AfterFunc(limit/progressChecks, l.check)
	return l
}

// endLimit starts the limit for the task to end by itself. The caller must call stop.
func (t *task) endLimit() *endLimit { return t.worker.newEndLimit(t.worker.leaveLimit(), t) }

func (l *endLimit) check() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stopped {
		return
	}
	now := time.Now()
	if l.worker.atEndOfInput() && l.progressed() {
		l.deadline = now.Add(l.limit)
		l.worker.setDeadline(l.worker.leaveLimit())
	}
	if left := l.deadline.Sub(now); left > 0 {
		l.timer.Reset(min(left, l.limit/progressChecks+1))
		return
	}
	close(l.expired)
}

// progressed reports whether the tasks have made progress since the last call. Progress of other tasks counts only while one
// of the tasks waits for its consumers: a bolt that emits on ticks must not keep the run alive for a task that hangs.
func (l *endLimit) progressed() bool {
	own, all := progressOf(l.tasks), progressOf(l.worker.own)
	progressed := own != l.own || all != l.all && slices.ContainsFunc(l.tasks, (*task).awaitsConsumers)
	l.own, l.all = own, all
	return progressed
}

func (l *endLimit) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = true
	l.timer.Stop()
}

// isExpired reports whether the limit has expired.
func (l *endLimit) isExpired() bool {
	select {
	case <-l.expired:
		return true
	default:
		return false
	}
}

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

// atEndOfInput reports whether the run ends, if it does, because all spouts have finished and not because it was told to.
func (w *Worker) atEndOfInput() bool { return !w.draining() || w.finished.Load() && !w.share.leaving() }
