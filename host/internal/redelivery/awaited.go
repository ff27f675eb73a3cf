package redelivery

import (
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/retry"
)

// maxAwaitedRetries limits how many failed messages a spout's task keeps until they are emitted again. If there are more, the
// oldest count as lost.
const maxAwaitedRetries = 100_000

// awaitedRetries are the failed messages of a spout's task that it has not emitted again yet.
type awaitedRetries struct {
	some atomic.Bool // the pool is not empty

	mu   sync.Mutex // guards pool
	pool *retry.Pool[failureReason]
}

// failureReason is why a message has failed.
type failureReason struct {
	kind  acker.Kind
	cause *acker.Cause
}

// emitted removes a message, because it was emitted again or has become a dead letter.
func (o *awaitedRetries) emitted(m *tree.Message) {
	if !o.some.Load() {
		return
	}
	id := m.EmissionKey()
	o.mu.Lock()
	defer o.mu.Unlock()
	_, m.Again = o.pool.Take(id, uint64(m.Content))
	o.some.Store(o.pool.Len() > 0)
}

// failed adds a failed message. ok reports whether the oldest one was dropped for it, which is forgotten.
func (o *awaitedRetries) failed(end *acker.Outcome[tree.Message]) (forgotten failureReason, ok bool) {
	id := end.Owner.EmissionKey()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.pool == nil {
		o.pool = retry.NewPool[failureReason](maxAwaitedRetries)
	}
	o.some.Store(true)
	return o.pool.Put(id, uint64(end.Owner.Content), failureReason{end.Kind, end.Cause})
}

// all removes and returns the remaining messages.
func (o *awaitedRetries) all() []failureReason {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.pool == nil {
		return nil
	}
	o.some.Store(false)
	return o.pool.Clear()
}

// AwaitRetries records failed messages until the spout emits them again.
func (r *Messages) AwaitRetries(ends []acker.Outcome[tree.Message]) {
	for i := range ends {
		o := &ends[i]
		if o.Kind == acker.Acked || o.Owner.Replay() || o.Owner.Silent() || o.Cause != nil && o.Cause.Unanswered {
			continue
		}
		if given, ok := r.awaited.failed(o); ok {
			r.LoseMessage(given.kind, given.cause)
		}
	}
}

// LoseMessage counts a failed message that the spout has not emitted again.
func (r *Messages) LoseMessage(kind acker.Kind, c *acker.Cause) {
	why := "it was not handled within the message timeout"
	switch {
	case c == nil && kind != acker.TimedOut:
		why = "the cause is unknown"
	case c == nil:
	case c.Component == "":
		why = c.Reason
	case c.Component == r.Component.ID:
		r.Lose(1, report.LossReason(c))
		return
	default:
		why = r.Reports.Describe(c.Component) + " " + report.LossReason(c)
	}
	r.Lose(1, "did not emit again what had failed: "+why)
}

// LoseAwaited counts the failed messages that were not emitted again by the end of the run. unacked says that a bolt never acks, so
// that messages which have timed out may have been handled.
func (r *Messages) LoseAwaited(unacked bool) {
	for _, o := range r.awaited.all() {
		if o.kind != acker.TimedOut || !unacked {
			r.LoseMessage(o.kind, o.cause)
		}
	}
}
