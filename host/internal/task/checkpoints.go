package task

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/checkpoint"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/sink"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// limitedFor is for how many checkpoints the spouts stay limited after one has had to wait for tuples.
const limitedFor = 60

// Begin implements checkpoint.Tasks.
func (w *Env) Begin() {
	w.streamImported()
	for _, t := range w.Own {
		t.WakeUp()
	}
}

// Busy implements checkpoint.Tasks.
func (w *Env) Busy() *checkpoint.Obstacle {
	for _, t := range w.Own {
		if t.hasWork() {
			return &checkpoint.Obstacle{Task: t.Reporter, Why: t.describeWork()}
		}
	}
	return nil
}

// Interrupt implements checkpoint.Tasks.
func (w *Env) Interrupt() {
	for _, t := range w.Own {
		if t.Queue != nil {
			t.Queue.Interrupt()
		}
	}
	if w.Network != nil {
		w.Network.Interrupt()
	}
}

// hasTuples reports whether a bolt has tuples that it has not answered.
func (t *Task) hasTuples() bool {
	return t.Queue.Len() > 0 || t.Redeliveries.Len() > 0 || t.awaitsAnswers() ||
		t.Memory.Timers != nil && t.Memory.Timers.hasRest.Load() || t.Gate.Closed() && t.Cursor.Batch != nil && t.Cursor.Handed-t.InCall < t.Cursor.Batch.Len()
}

// awaitsAnswers reports whether the bolt has tuples in flight that it is expected to answer.
func (t *Task) awaitsAnswers() bool {
	mayDetach := t.Habits().StormAPI && t.Keeps.Load()
	return t.InFlight.Waiting() && !t.onlyKeeps() && (mayDetach || !t.Inputs.NeverAnswered())
}

// KeepsTuples implements checkpoint.Tasks.
func (w *Env) KeepsTuples() bool {
	return slices.ContainsFunc(w.Own, func(t *Task) bool { return t.Keeps.Load() && !t.Flushing.Possible.Load() })
}

// hasWork reports whether a task has tuples that are not handled, or trees that are not complete. It only knows all of a stopped task.
func (t *Task) hasWork() bool {
	if t.opening.Load() && !t.Over() || t.Queue != nil && t.hasTuples() || !t.restored.ended() {
		return true
	}
	tracker := t.Env.Trackers[t.ID]
	return tracker != nil && (tracker.Pending() > 0 || t.Unfinished != nil && t.Gate.Closed() && t.Unfinished())
}

// describeWork describes what hasWork has found.
func (t *Task) describeWork() string {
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
		t.askToProbe()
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
func (w *Env) StartLimit() *drain.Limit { return w.NewEndLimit(w.Drain.State().EndLimit(), w.Own...) }

// Seal implements checkpoint.Tasks.
func (w *Env) Seal(number uint64, now int64, carry bool, changed func(state.Change)) (checkpoint.Sealed, error) {
	var sealed checkpoint.Sealed
	tuples := make([]unanswered, len(w.Own))
	for i, t := range w.Own {
		add := func(change state.Change) {
			change.Component = t.Component.ID
			changed(change)
		}
		later := func(changes iter.Seq[state.Change]) {
			if changes != nil {
				sealed.Later = append(sealed.Later, func() { changes(func(c state.Change) bool { add(c); return true }) })
			}
		}
		if err := cmp.Or(t.Memory.changes(now, add, later), w.Spiller.Err()); err != nil {
			cause := fmt.Errorf("%s task %d: a checkpoint can't be taken, so the next run resumes from the one before: %w", w.Reports.Describe(t.Component.ID), t.ID, err)
			return sealed, &FailedError{Component: t.Component.ID, Task: t.ID, Cause: cause}
		}
		t.noteEnd(now, add)
		t.sealReplays()
		if t.Queue != nil && (carry || t.DetachedBefore.Load() > 0) {
			tuples[i] = t.unanswered()
		}
	}
	if w.Journal != nil {
		if err := w.Journal.Seal(now, changed); err != nil {
			return sealed, err
		}
	}
	if w.AfterSeal != nil {
		w.AfterSeal(now, changed)
	}
	for _, l := range w.Loops {
		l.carry(number)
		l.held.Cover(number, l.Tracker.OutcomesSoFar())
		sealed.MayEmit = sealed.MayEmit || l.mayEmit()
	}
	sealed.Gather = func(add func(state.Change)) (all int, _ *checkpoint.Obstacle) {
		for i, t := range w.Own {
			if t.Queue != nil {
				n, obstacle := t.gather(tuples[i], now, add)
				if obstacle != nil {
					return 0, obstacle
				}
				if !tuples[i].onlyKept {
					all += n
				}
			}
		}
		return all, nil
	}
	return sealed, nil
}

// LimitPending implements checkpoint.Tasks.
func (w *Env) LimitPending(since, interval time.Duration, waited, kept bool) {
	if w.limitedFor = max(0, w.limitedFor-1); kept {
		w.limitedFor = 0
	} else if waited {
		w.limitedFor = limitedFor
	}
	for _, l := range w.Loops {
		l.setRate(since, interval, w.limitedFor > 0)
	}
}

// Completed implements checkpoint.Tasks.
func (w *Env) Completed() {
	if w.Journal != nil {
		w.noteListing(w.Journal.Publish())
	}
	for _, t := range w.Own {
		if t.Flushing.Possible.Load() && t.InFlight.Waiting() {
			t.flush()
		}
	}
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
	if err := w.Limit.Restored(); err != nil {
		return true, err
	}
	if change.Component == state.Letters && w.Journal != nil {
		return true, w.Journal.Restore(change)
	}
	if change.State == state.Carried {
		return true, w.loadCarried(change)
	}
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
	if change.State == state.Version {
		return true, w.restoreVersion(c, change)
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
	if !selection.OfAllTasks(c, key) {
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
			m.stored.Add(change.Key, change.Value)
		case change.State == gstorm.Timers && m.Timers != nil:
			if err := m.Timers.load(change); err != nil {
				return true, err
			}
			return true, w.Spiller.MakeRoom(len(change.Key) + len(change.Value))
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
	return true, w.Spiller.MakeRoom(len(change.Key) + len(change.Value))
}

// RestoreSection implements checkpoint.Tasks. Each task of the component takes the entries of its own keys.
func (w *Env) RestoreSection(section *spill.Section) {
	c := w.Plan.Component(section.Component)
	for _, id := range c.TaskIDs {
		if w.Has(id) {
			w.Tasks[id].Memory.sections.Add(section, c, id)
		}
	}
}

func (w *Env) restorePosition(c *plan.Component, change *state.Change) error {
	if history.IsRowKey(change.Key) {
		return w.restoreDigest(c, change)
	}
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

// restoreDigest gives a value of a history.Reloader to its first task. A spout that no longer is one deletes the value, which would become wrong.
func (w *Env) restoreDigest(c *plan.Component, change *state.Change) error {
	if !w.Has(c.TaskIDs[0]) {
		return nil
	}
	m := w.Tasks[c.TaskIDs[0]].Memory
	if !c.ReloadsByDifference() {
		m.discarded = append(m.discarded, strings.Clone(change.Key))
		return nil
	}
	m.stored.Add(change.Key, change.Value)
	return w.Spiller.MakeRoom(len(change.Key) + len(change.Value))
}

// Flushing has a bolt that gathers tuples handle them, because a checkpoint has had to carry them, or waits for them.
type Flushing struct {
	Possible atomic.Bool // the component can do that
	wanted   atomic.Bool

	// Only the coordinator uses these.
	newest uint64 // InFlight.Newest at the last look
	told   uint64 // and when the bolt was told last
}

// Take reports whether the bolt is to be told now.
func (f *Flushing) Take() bool { return f.wanted.Load() && f.wanted.Swap(false) && f.Possible.Load() }

// askToFlush is called at each look of a checkpoint that waits. The bolt is told when nothing has come to it since the last look, so that it handles
// much at once, and again when more has come.
func (t *Task) askToFlush() {
	f := &t.Flushing
	if t.Queue == nil || !f.Possible.Load() || t.Queue.Len() > 0 {
		return
	}
	newest := t.InFlight.Newest()
	if newest != 0 && newest == f.newest && newest != f.told {
		f.told = newest
		t.flush()
	}
	f.newest = newest
}

func (t *Task) flush() {
	t.Flushing.wanted.Store(true)
	t.WakeUp()
}

// askToProbe is called at each look of a checkpoint that waits. A process gets a heartbeat, which shows whether it only keeps its tuples. If the
// run ends, it gets its last ticks as soon as it has nothing else to do.
func (t *Task) askToProbe() {
	if !t.Habits().Heartbeats {
		return
	}
	keeps := t.InFlight.Waiting()
	if t.Env.Checkpoints.IsEnding() && (keeps || t.Env.Drain.State().Resumes()) {
		t.LastTicksWanted.Store(t.OwesLastTicks() && t.Queue.Len() == 0 && t.InFlight.Handled())
	}
	if keeps || t.LastTicksWanted.Load() {
		t.ProbeWanted.Store(true)
		t.WakeUp()
	}
}
