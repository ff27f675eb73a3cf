package task

import (
	"fmt"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/ending"
	"github.com/gstorm/gstorm/host/transfer"
)

// AbortedInput is the reason for losing tuples that a task had taken from its queue when the run was cut.
const AbortedInput = "was aborted before it had handled them"

// AbortedResults is the reason for losing the results of windows and timers when the run is aborted.
const AbortedResults = "had results that were not handled when the run was aborted at the drain limit"

// AbortResults gives up results of windows or timers at the drain limit. No checkpoint follows, because it would lack them. If
// another run resumes from the last one, they are not lost.
func (t *Task) AbortResults(n int, why string) {
	if t.Env.Checkpoints != nil && n > 0 && !t.Env.Drain.State().Carried() {
		t.Env.Drain.Apply(ending.Expire)
	}
	if !t.Env.Drain.State().Resumes() {
		t.Lose(uint64(n), why)
	}
}

// GiveUpResults gives up results of windows or timers that the task would have tried again if it were not ending. They are only lost if
// no other run can repeat them.
func (t *Task) GiveUpResults(n int, why string) {
	if n > 0 && !t.Env.Drain.GiveUp(t.Reports.Describe(t.Component.ID)+" "+why) {
		t.Lose(uint64(n), why)
	}
}

// dropped are the trees of tuples that were dropped because their task had ended.
type dropped struct {
	mu    sync.Mutex // guards trees
	trees map[acker.Root]*acker.Cause
}

// Drop gives up tuples that the task will never handle. Tuples of a tree only count as lost if the tree does not end otherwise.
func (t *Task) Drop(tuples []acker.Lineage, why string) {
	if t.Env.Drain.State().Carried() {
		return
	}
	var cause *acker.Cause
	untracked := uint64(0)
	for i := range tuples {
		if !tuples[i].Tracked() {
			untracked++
			continue
		}
		if cause == nil {
			cause = t.Cause("")
			cause.Death = why
		}
		t.Env.dropped.add(&tuples[i], cause)
	}
	t.Lose(untracked, why)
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
func (w *Env) undeliverable(task int, left *transfer.Batch) {
	if t := w.Tasks[task]; t != nil { // the workers of other tasks count these themselves
		t.Drop(left.Lineages(), "had ended before they came")
	}
}

// CountLost counts what is left when all tasks of a run have ended: tuples in queues, and failed messages that were not emitted
// again. An open tree alone does not count, because a bolt may handle tuples and never answer them.
func (w *Env) CountLost() {
	why := "ended with them in its queue"
	if w.Drain.State().Overdue() {
		why = "had them in its queue at the drain limit"
	}
	silent := false
	for _, t := range w.Own {
		if t.Queue != nil {
			t.Queue.Each(func(left *transfer.Batch) { t.Drop(left.Lineages(), why) })
			silent = silent || t.Inputs.NeverAnswered()
		}
	}
	if w.Drain.State().Leaving() || w.Drain.State().Carried() {
		return // the spouts continue on another worker, or in the next run
	}
	for _, l := range w.Loops {
		if l.Calls != nil {
			continue // its callers were told
		}
		l.Collect()
		for root, cause := range w.dropped.trees {
			if root.Task() == l.ID && l.Tracker.Has(root) {
				l.Messages.LoseMessage(acker.Failed, cause)
			}
		}
		l.Messages.LoseAwaited(silent)
	}
}

// PositionOf returns where the first tuple of a tree is in its source; "": unknown. Only the spout's worker knows more than the task.
func (w *Env) PositionOf(lineage *acker.Lineage) string {
	for e := range lineage.Edges() {
		id := e.Root.Task()
		if t := w.Tasks[id]; t != nil && t.restored != nil && t.restored.root == e.Root {
			return t.restored.origin(lineage).Position
		}
		if t := w.Trackers[id]; t != nil {
			return t.Position(e.Root, lineage.Place())
		}
		if c := w.Plan.Component(w.Plan.Tasks[id-1].Component); c.Kind == gstorm.SpoutKind {
			return fmt.Sprintf("spout %s, task %d", c.ID, id)
		}
	}
	return ""
}
