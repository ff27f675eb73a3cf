package host

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// Freeze implements commitTasks.
func (w *env) Freeze() (release func(), busy *reporter, work func() string) {
	locked := 0
	w.time.lock()
	release = func() {
		for _, t := range w.own[:locked] {
			t.acting.Unlock()
		}
		w.time.unlock()
	}
	for _, t := range w.own {
		if !t.acting.TryLock() {
			release()
			return nil, t.reporter, t.underWay
		}
		locked++
	}
	for _, t := range w.own {
		if t.hasWork() {
			release()
			return nil, t.reporter, t.underWay
		}
	}
	return release, nil, nil
}

// hasWork reports whether a task has tuples that are not handled, or trees that are not complete.
func (t *task) hasWork() bool {
	if t.queue != nil && (t.queue.Len() > 0 || t.repeats.len() > 0 || t.inFlight.Waiting() && !t.inputs.NeverAnswered()) {
		return true
	}
	tracker := t.worker.trackers[t.id]
	return tracker != nil && (tracker.pending() > 0 || t.unfinished != nil && t.unfinished())
}

// underWay describes what hasWork has found.
func (t *task) underWay() string {
	switch {
	case t.queue == nil:
		return fmt.Sprintf("it has emitted %d tuples that are not handled yet", t.worker.trackers[t.id].pending())
	case t.repeats.len() > 0:
		return fmt.Sprintf("it has failed %d tuples, which it gets again until it handles them; %s gives them up", t.repeats.len(), gstorm.RetryMax)
	}
	return fmt.Sprintf("it has %d tuples to handle", t.queue.Len()+t.inFlight.Len())
}

// AskToFlush implements commitTasks.
func (w *env) AskToFlush() {
	for _, t := range w.own {
		t.askToFlush()
	}
}

// Moved implements commitTasks.
func (w *env) Moved() (n uint64) {
	for _, t := range w.own {
		n += t.out.Emitted()
		if t.inputs != nil {
			n += t.inputs.Progress()
		}
	}
	return n
}

// StartLimit implements commitTasks.
func (w *env) StartLimit() *endLimit { return w.newEndLimit(w.ends.leaveLimit(), w.own...) }

// Seal implements commitTasks.
func (w *env) Seal(now int64, changed func(state.Change)) error {
	for _, t := range w.own {
		add := func(change state.Change) {
			change.Component = t.component.ID
			changed(change)
		}
		if err := t.memory.changes(now, add); err != nil {
			cause := fmt.Errorf("%s task %d: a checkpoint can't be taken, so the next run resumes from the one before: %w", w.errors.describe(t.component.ID), t.id, err)
			return &FailedError{Component: t.component.ID, Task: t.id, Cause: cause}
		}
		t.noteEnd(now, add)
	}
	return nil
}

// LimitPending implements commitTasks.
func (w *env) LimitPending(since, interval time.Duration) {
	for _, l := range w.loops {
		l.setRate(since, interval)
	}
}

// Completed implements commitTasks.
func (w *env) Completed() {
	for _, l := range w.loops {
		l.tracker.signal()
	}
}

// outboxFor returns the outbox that gets a stored value; nil: there is none. waits reports whether the value has tuples to be written.
func (w *env) outboxFor(c *plan.Component, change *state.Change) (o *outbox, waits bool) {
	var value state.Waiting
	if c != nil && c.Kind == gstorm.BoltKind {
		t := w.tasks[c.TaskIDs[taskOf(change.Key, len(c.TaskIDs))]]
		if t == nil {
			return nil, false // another worker has it
		}
		o = t.memory.outbox
	}
	return o, json.Unmarshal(change.Value, &value) != nil || value.Tuples > 0
}

// Restore implements commitTasks.
func (w *env) Restore(change *state.Change) (known bool, err error) {
	c := w.plan.Component(change.Component)
	if change.State == state.Outbox {
		if o, waits := w.outboxFor(c, change); o != nil || !waits {
			return true, o.restore(change)
		}
	}
	if c == nil || change.Value == nil {
		return c != nil, nil
	}
	if change.State == state.Time {
		return true, w.time.restore(change)
	}
	if change.State == state.Ended {
		for _, id := range c.TaskIDs {
			if w.has(id) {
				w.tasks[id].memory.ended = true
			}
		}
		return true, nil
	}
	if c.Kind == gstorm.SpoutKind {
		return true, w.restorePosition(c, change)
	}
	owners := c.TaskIDs
	if change.Key != selection.NoKey || len(c.GroupedBy()) == 0 {
		owner, err := selection.Owner(c, change)
		if err != nil {
			return true, fmt.Errorf("component %q: the stored key %s is damaged: %w", c.ID, change.Key, err)
		}
		owners = []int{owner}
	}
	for _, owner := range owners {
		if !w.has(owner) {
			continue
		}
		m := w.tasks[owner].memory
		switch {
		case change.State == "":
			kept := *change
			kept.Value = slices.Clone(change.Value)
			m.stored = append(m.stored, kept)
		case change.State == gstorm.Timers && m.timers != nil:
			return true, m.timers.load(change)
		case change.State == state.Deferred && m.timers != nil:
			return true, m.timers.loadDeferred(change)
		case !slices.Contains(m.names, change.State):
			return false, nil
		default:
			m.table.Load(change)
		}
	}
	return true, nil
}

func (w *env) restorePosition(c *plan.Component, change *state.Change) error {
	if index, err := strconv.Atoi(change.Key); !inProcess(c) && (err != nil || index >= len(c.TaskIDs)) {
		return fmt.Errorf("spout %q had more tasks when its positions were stored: start it with at least %d, because the positions of %s can't be given to others",
			c.ID, index+1, strconv.Quote(change.Key))
	}
	for _, id := range c.TaskIDs {
		if !w.has(id) {
			continue
		}
		m := w.tasks[id].memory
		if m.positions == nil {
			m.positions = map[string]json.RawMessage{}
		}
		m.positions[change.Key] = slices.Clone(change.Value)
	}
	return nil
}
