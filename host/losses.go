package host

import (
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/retry"
	"github.com/gstorm/gstorm/host/transfer"
)

// maxAwaitedRetries limits how many failed messages a spout's task remembers until they are emitted again. If there are more, the
// oldest count as lost.
const maxAwaitedRetries = 100_000

// lose counts tuples that nobody has handled and nobody will send again. why is the rest of a sentence that begins with the
// component's name; only a component's first reason is kept.
func (t *task) lose(n uint64, why string) {
	if n == 0 {
		return
	}
	t.count.lost.Add(n)
	t.worker.errors.addLoss(t.component.ID, why)
}

// cutWithThem is the reason for losing tuples that a task had taken from its queue when the run was cut.
const cutWithThem = "was cut before it had handled them"

// abortedResults is the reason for losing the results of windows and timers when the run is aborted.
const abortedResults = "had results that were not handled when the run was aborted at the drain limit"

// abortResults gives up results of windows or timers at the drain limit. No checkpoint follows, because it would lack them. If
// another run resumes from the last one, they are not lost.
func (t *task) abortResults(n int, why string) {
	if t.worker.commits != nil && n > 0 {
		t.worker.overdue.Store(true)
	}
	if !t.worker.continues() {
		t.lose(uint64(n), why)
	}
}

// lossReason returns the cause of a failure as the rest of a sentence that begins with the component's name.
func lossReason(c *acker.Cause) string {
	if c.Death != "" {
		return c.Death
	}
	return "failed: " + withPosition(c.Reason, c.File, c.Line)
}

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
func (o *awaitedRetries) emitted(m *message) {
	if !o.some.Load() {
		return
	}
	id := m.emissionKey()
	o.mu.Lock()
	defer o.mu.Unlock()
	_, m.again = o.pool.Take(id, uint64(m.content))
	o.some.Store(o.pool.Len() > 0)
}

// failed adds a failed message. ok reports whether the oldest one was dropped for it, which is forgotten.
func (o *awaitedRetries) failed(end *acker.Outcome[message]) (forgotten failureReason, ok bool) {
	id := end.Owner.emissionKey()
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.pool == nil {
		o.pool = retry.NewPool[failureReason](maxAwaitedRetries)
	}
	o.some.Store(true)
	return o.pool.Put(id, uint64(end.Owner.content), failureReason{end.Kind, end.Cause})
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

// awaitRetries records failed messages until the spout emits them again.
func (l *spoutLoop) awaitRetries(ends []acker.Outcome[message]) {
	if l.function != nil { // callers hear of failures
		return
	}
	for i := range ends {
		o := &ends[i]
		if o.Kind == acker.Acked || o.Owner.replay() || o.Owner.silent() || o.Cause != nil && o.Cause.Unanswered {
			continue
		}
		if given, ok := l.retries.awaited.failed(o); ok {
			l.loseMessage(given)
		}
	}
}

// loseMessage counts a failed message that the spout has not emitted again.
func (l *spoutLoop) loseMessage(o failureReason) {
	why := "it was not handled within the message timeout"
	switch c := o.cause; {
	case c == nil && o.kind != acker.TimedOut:
		why = "nobody knows why"
	case c == nil:
	case c.Component == "":
		why = c.Reason
	case c.Component == l.component.ID:
		l.lose(1, lossReason(c))
		return
	default:
		why = l.worker.describe(c.Component) + " " + lossReason(c)
	}
	l.lose(1, "did not emit again what had failed: "+why)
}

// dropped are the trees of tuples that were dropped because their task had ended.
type dropped struct {
	mu    sync.Mutex // guards trees
	trees map[acker.Root]failureReason
}

// drop gives up tuples that the task will never handle. Tuples of a tree only count as lost if the tree does not end otherwise.
func (t *task) drop(tuples []acker.Lineage, why string) {
	var cause *acker.Cause
	untracked := uint64(0)
	for i := range tuples {
		if !tuples[i].Tracked() {
			untracked++
			continue
		}
		if cause == nil {
			cause = t.cause("")
			cause.Death = why
		}
		t.worker.dropped.add(&tuples[i], cause)
	}
	t.lose(untracked, why)
}

// abandon gives up the tuples that a bolt's process, or its task, had begun with when it ended.
func (b *childBolt) abandon() {
	b.dropRest(&b.cursor)
	b.memory.timers.abandon()
	b.drop(b.repeats.lineages(), cutWithThem)
	b.drop(b.inFlight.Unhandled(!b.inputs.NeverAnswered()), cutWithThem)
}

func (d *dropped) add(l *acker.Lineage, cause *acker.Cause) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.trees == nil {
		d.trees = map[acker.Root]failureReason{}
	}
	for e := range l.Edges() {
		d.trees[e.Root] = failureReason{acker.Failed, cause}
	}
}

// undeliverable is called with tuples for a task that has ended.
func (w *Worker) undeliverable(task int, left *transfer.Batch) {
	if t := w.tasks[task]; t != nil { // the workers of other tasks count these themselves
		t.drop(left.Lineages(), "had ended before they came")
	}
}

// describe returns a component's name with its kind.
func (w *Worker) describe(component string) string {
	kind := "component"
	if c := w.plan.Component(component); c != nil {
		kind = string(c.Kind)
	}
	return fmt.Sprintf("%s %q", kind, component)
}

// countLost counts what is left when all tasks of a run have ended: tuples in queues, and failed messages that were not emitted
// again. An open tree alone does not count, because a bolt may handle tuples and never answer them.
func (w *Worker) countLost() {
	why := "ended with them in its queue"
	if w.overdue.Load() {
		why = "had them in its queue at the drain limit"
	}
	silent := false
	for _, t := range w.own {
		if t.queue != nil {
			t.queue.Each(func(left *transfer.Batch) { t.drop(left.Lineages(), why) })
			silent = silent || t.inputs.NeverAnswered()
		}
	}
	if w.share.leaving() {
		return // the spouts continue on another worker
	}
	for _, l := range w.loops {
		if l.function != nil {
			continue // its callers were told
		}
		l.collect()
		for root, o := range w.dropped.trees {
			if root.Task() == l.id && l.tracker.has(root) {
				l.loseMessage(o)
			}
		}
		for _, o := range l.retries.awaited.all() {
			if o.kind != acker.TimedOut || !silent { // else they may have been handled
				l.loseMessage(o)
			}
		}
	}
}
