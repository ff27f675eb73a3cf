package task

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// unanchoredText tells how to anchor in the libraries that do not do so by themselves.
const unanchoredText = "Anchor them to their input tuple: on_receive(anchor: true) in RedStorm, emit(values, anchors=[tuple]) in storm.py and streamparse"

// What tuples without an anchor lack, in a topology with windows, with functions, and with checkpoints.
const (
	withoutTime      = "they have the time of their emission, and the windows downstream do not wait for them"
	withoutCall      = "they are missing in the answers of functions"
	withoutGuarantee = "after a failure or a crash they can be duplicated or missing, so the results are not exactly-once"
)

// unanchoredBy returns a function to be called when a component emits a tuple without an anchor, for all of its tasks. The first call
// says so in the log. It returns nil if that does no harm.
func (w *Env) unanchoredBy(c *plan.Component) func() {
	if c.Kind != gstorm.BoltKind {
		return nil
	}
	var harms []string
	switch {
	case w.Plan.Called(c.ID):
		harms = append(harms, withoutCall)
	case w.Watermarks != nil && w.Plan.LeadsToTimed(c.ID):
		harms = append(harms, withoutTime)
	}
	// The emits of built-in bolts and of bolts with state are checkpointed together with their cause.
	if w.Checkpoints != nil && c.Implementation.Type != gstorm.BuiltinImplementation && c.Config[gstorm.States] == nil && w.hasConsumers(c) {
		harms = append(harms, withoutGuarantee)
	}
	if harms == nil {
		return nil
	}
	text := "this component emits tuples without an anchor: " + strings.Join(harms, "; ") + ". " + unanchoredText
	return sync.OnceFunc(func() { w.Log.Warn(text, slog.String("component", c.ID)) })
}

// FeedsEventTime reports whether the bolt's tuples have event times, on which a bolt after it depends.
func (t *Task) FeedsEventTime() bool {
	p := t.Env.Plan
	return p.LeadsToTimed(t.Component.ID) && slices.ContainsFunc(p.SpoutsBefore(t.Component.ID), func(id int) bool {
		return p.Component(p.Tasks[id-1].Component).Config[gstorm.TimeField] != nil
	})
}

func (w *Env) hasConsumers(c *plan.Component) bool {
	return w.Plan.LeadsTo(c.ID, func(*plan.Component) bool { return true })
}

// noteRepeatedEffects is called when the component gets a tuple again whose emits could not be held back until its ack.
func (t *Task) noteRepeatedEffects() {
	if t.Env.Checkpoints != nil {
		t.WarnOnce("repeated effects "+t.Component.ID, 0,
			"a tuple is retried after some of its emits were sent, so the results can have duplicates and are not exactly-once")
	}
}

// NoteUnanchored is called when the component has emitted a tuple without an anchor.
func (t *Task) NoteUnanchored() {
	if t.unanchored != nil {
		t.unanchored()
	}
}

// NoteLoose records that the bolt has had an effect, such as an emit without an anchor, that may derive from any of its unanswered tuples.
func (t *Task) NoteLoose() {
	if !t.loose.Load() {
		t.loose.Store(true)
	}
}

// BoundLoose records that the effects of NoteLoose so far derive from none of the tuples that the bolt gets from now on. It is called inside the gate.
func (t *Task) BoundLoose() {
	if t.loose.Load() && t.loose.Swap(false) {
		t.looseBefore.Store(t.InFlight.NextID())
	}
}

// awaitsLoose reports whether a checkpoint has to wait for tuples from which a loose effect may derive. It does not wait once their handlers
// have returned. The bolt then keeps them for a later batch or never acks, and no ack would come while the spouts are paused.
func (t *Task) awaitsLoose() bool {
	if t.loose.Load() {
		return t.InFlight.Waiting()
	}
	_, handled, _ := t.InFlight.Marks()
	before := t.looseBefore.Load()
	return handled < before && t.InFlight.HasBefore(before)
}

// awaitsPartial reports whether a checkpoint has to wait for tuples whose anchored emits were sent. It warns if it carries such tuples.
func (t *Task) awaitsPartial() bool {
	if !t.InFlight.Partial() {
		return false
	}
	waits := !t.Habits().StormAPI
	_, handled, idle := t.InFlight.Marks()
	neverAcks := t.Inputs.NeverAnswered()
	t.InFlight.Each(func(id uint64, e *intake.Tuple) {
		if !waits && !e.Input.Tick && e.HadEffects() {
			mayBeAsync := id >= idle && !neverAcks && time.Since(e.Since) < AckPatience
			waits = id >= handled || mayBeAsync
		}
	})
	if !waits {
		t.WarnOnce("late acks "+t.Component.ID, 0, "this bolt emits for tuples long before it acks them, so a restart repeats these emits, "+
			"and the results are not exactly-once: ack each tuple after its emits, or "+t.AutoAckAdvice())
	}
	return waits
}
