package host

import (
	"fmt"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/transfer"
)

// cutWithThem is the reason for losing tuples that a task had taken from its queue when the run was cut.
const cutWithThem = "was cut before it had handled them"

// abortedResults is the reason for losing the results of windows and timers when the run is aborted.
const abortedResults = "had results that were not handled when the run was aborted at the drain limit"

// abortResults gives up results of windows or timers at the drain limit. No checkpoint follows, because it would lack them. If
// another run resumes from the last one, they are not lost.
func (t *task) abortResults(n int, why string) {
	if t.worker.commits != nil && n > 0 {
		t.worker.ends.overdue.Store(true)
	}
	if !t.worker.ends.continues() {
		t.lose(uint64(n), why)
	}
}

// dropped are the trees of tuples that were dropped because their task had ended.
type dropped struct {
	mu    sync.Mutex // guards trees
	trees map[acker.Root]*acker.Cause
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

func (d *dropped) add(l *acker.Lineage, cause *acker.Cause) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.trees == nil {
		d.trees = map[acker.Root]*acker.Cause{}
	}
	for e := range l.Edges() {
		d.trees[e.Root] = cause
	}
}

// undeliverable is called with tuples for a task that has ended.
func (w *env) undeliverable(task int, left *transfer.Batch) {
	if t := w.tasks[task]; t != nil { // the workers of other tasks count these themselves
		t.drop(left.Lineages(), "had ended before they came")
	}
}

// countLost counts what is left when all tasks of a run have ended: tuples in queues, and failed messages that were not emitted
// again. An open tree alone does not count, because a bolt may handle tuples and never answer them.
func (w *env) countLost() {
	why := "ended with them in its queue"
	if w.ends.overdue.Load() {
		why = "had them in its queue at the drain limit"
	}
	silent := false
	for _, t := range w.own {
		if t.queue != nil {
			t.queue.Each(func(left *transfer.Batch) { t.drop(left.Lineages(), why) })
			silent = silent || t.inputs.NeverAnswered()
		}
	}
	if w.ends.leaving() {
		return // the spouts continue on another worker
	}
	for _, l := range w.loops {
		if l.calls != nil {
			continue // its callers were told
		}
		l.collect()
		for root, cause := range w.dropped.trees {
			if root.Task() == l.id && l.tracker.has(root) {
				l.retries.loseMessage(acker.Failed, cause)
			}
		}
		l.retries.loseAwaited(silent)
	}
}

// positionOf returns where the first tuple of a tree is in its source; "": unknown. Only the spout's worker knows more than the task.
func (w *env) positionOf(lineage *acker.Lineage) string {
	for e := range lineage.Edges() {
		id := e.Root.Task()
		if t := w.trackers[id]; t != nil {
			return t.position(e.Root)
		}
		if c := w.plan.Component(w.plan.Tasks[id-1].Component); c.Kind == gstorm.SpoutKind {
			return fmt.Sprintf("spout %s, task %d", c.ID, id)
		}
	}
	return ""
}
