package task

import (
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/sink"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// Freeze implements checkpoint.Tasks.
func (w *Env) Freeze() (release func(), busy *report.Reporter, work func() string) {
	locked := 0
	w.Watermarks.Lock()
	release = func() {
		for _, t := range w.Own[:locked] {
			t.Acting.Unlock()
		}
		w.Watermarks.Unlock()
	}
	for _, t := range w.Own {
		if !t.Acting.TryLock() {
			release()
			return nil, t.Reporter, t.underWay
		}
		locked++
	}
	for _, t := range w.Own {
		if t.hasWork() {
			release()
			return nil, t.Reporter, t.underWay
		}
	}
	return release, nil, nil
}

// hasWork reports whether a task has tuples that are not handled, or trees that are not complete.
func (t *Task) hasWork() bool {
	if t.Queue != nil && (t.Queue.Len() > 0 || t.Redeliveries.Len() > 0 || t.InFlight.Waiting() && !t.Inputs.NeverAnswered()) {
		return true
	}
	tracker := t.Env.Trackers[t.ID]
	return tracker != nil && (tracker.Pending() > 0 || t.Unfinished != nil && t.Unfinished())
}

// underWay describes what hasWork has found.
func (t *Task) underWay() string {
	switch {
	case t.Queue == nil:
		return fmt.Sprintf("it has emitted %d tuples that are not handled yet", t.Env.Trackers[t.ID].Pending())
	case t.Redeliveries.Len() > 0:
		return fmt.Sprintf("%d tuples have failed or wait behind a failed one of their key; it gets them again until it handles them, or %s gives them up", t.Redeliveries.Len(), gstorm.RetryMax)
	}
	return fmt.Sprintf("it has %d tuples to handle", t.Queue.Len()+t.InFlight.Len())
}

// AskToFlush implements checkpoint.Tasks.
func (w *Env) AskToFlush() {
	for _, t := range w.Own {
		t.askToFlush()
	}
}

// Moved implements checkpoint.Tasks.
func (w *Env) Moved() (n uint64) {
	for _, t := range w.Own {
		n += t.Out.Emitted()
		if t.Inputs != nil {
			n += t.Inputs.Progress()
		}
	}
	return n
}

// StartLimit implements checkpoint.Tasks.
func (w *Env) StartLimit() *drain.Limit { return w.NewEndLimit(w.Drain.EndLimit(), w.Own...) }

// Seal implements checkpoint.Tasks.
func (w *Env) Seal(now int64, changed func(state.Change)) error {
	for _, t := range w.Own {
		add := func(change state.Change) {
			change.Component = t.Component.ID
			changed(change)
		}
		if err := t.Memory.changes(now, add); err != nil {
			cause := fmt.Errorf("%s task %d: a checkpoint can't be taken, so the next run resumes from the one before: %w", w.Reports.Describe(t.Component.ID), t.ID, err)
			return &FailedError{Component: t.Component.ID, Task: t.ID, Cause: cause}
		}
		t.noteEnd(now, add)
	}
	return nil
}

// LimitPending implements checkpoint.Tasks.
func (w *Env) LimitPending(since, interval time.Duration) {
	for _, l := range w.Loops {
		l.setRate(since, interval)
	}
}

// Completed implements checkpoint.Tasks.
func (w *Env) Completed() {
	for _, l := range w.Loops {
		l.Tracker.Signal()
	}
}

// outboxFor returns the outbox that gets a stored value; nil: there is none. waits reports whether the value has tuples to be written.
func (w *Env) outboxFor(c *plan.Component, change *state.Change) (o *sink.Outbox, waits bool) {
	var value state.Waiting
	if c != nil && c.Kind == gstorm.BoltKind {
		t := w.Tasks[c.TaskIDs[sink.TaskOf(change.Key, len(c.TaskIDs))]]
		if t == nil {
			return nil, false // another worker has it
		}
		o = t.Memory.Outbox
	}
	return o, json.Unmarshal(change.Value, &value) != nil || value.Tuples > 0
}

// Restore implements checkpoint.Tasks.
func (w *Env) Restore(change *state.Change) (known bool, err error) {
	c := w.Plan.Component(change.Component)
	if change.State == state.Outbox {
		if o, waits := w.outboxFor(c, change); o != nil || !waits {
			return true, o.Restore(change)
		}
	}
	if c == nil || change.Value == nil {
		return c != nil, nil
	}
	if change.State == state.Time {
		return true, w.Watermarks.Restore(change)
	}
	if change.State == state.Ended {
		for _, id := range c.TaskIDs {
			if w.Has(id) {
				w.Tasks[id].Memory.ended = true
			}
		}
		return true, nil
	}
	if c.Kind == gstorm.SpoutKind {
		return true, w.restorePosition(c, change)
	}
	owners := c.TaskIDs
	name, key := change.Declared()
	if key != selection.NoKey || len(c.GroupedBy()) == 0 {
		owner, err := selection.Owner(c, change)
		if err != nil {
			return true, fmt.Errorf("component %q: the stored key %s is damaged: %w", c.ID, change.Key, err)
		}
		owners = []int{owner}
	}
	for _, owner := range owners {
		if !w.Has(owner) {
			continue
		}
		m := w.Tasks[owner].Memory
		switch {
		case change.State == "":
			kept := *change
			kept.Value = slices.Clone(change.Value)
			m.stored = append(m.stored, kept)
		case change.State == gstorm.Timers && m.Timers != nil:
			return true, m.Timers.load(change)
		case change.State == state.Deferred && m.Timers != nil:
			return true, m.Timers.loadDeferred(change)
		case !slices.Contains(m.Names, name):
			return false, nil
		default:
			if err := m.loader.Load(change); err != nil {
				return true, fmt.Errorf("component %q: %w", c.ID, err)
			}
		}
	}
	return true, nil
}

func (w *Env) restorePosition(c *plan.Component, change *state.Change) error {
	if index, err := strconv.Atoi(change.Key); !InProcess(c) && (err != nil || index >= len(c.TaskIDs)) {
		return fmt.Errorf("spout %q had more tasks when its offsets were stored: start it with at least %d, because the offsets of %s can't be given to others",
			c.ID, index+1, strconv.Quote(change.Key))
	}
	for _, id := range c.TaskIDs {
		if !w.Has(id) {
			continue
		}
		m := w.Tasks[id].Memory
		if m.positions == nil {
			m.positions = map[string]json.RawMessage{}
		}
		m.positions[change.Key] = slices.Clone(change.Value)
	}
	return nil
}
