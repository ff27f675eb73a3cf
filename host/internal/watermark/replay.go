package watermark

import (
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/state"
)

// Replay is how a rebuild takes part in watermarks. Its functions are called with the Keeper's lock.
type Replay struct {
	// Readers are the tasks that read the history of streams. None gets far ahead of the others.
	Readers []int
	// Watermark returns the watermark of a bolt; ok is false if it follows its inputs as usual.
	Watermark func(bolt *plan.Component) (_ int64, ok bool)
	// HasTables reports whether the history of the lookup tables is handled.
	HasTables func() bool
	// HasReleased reports whether this run has given a bolt events that were buffered since the cut.
	HasReleased func(bolt string) bool
}

// Replay is called before tasks are added, if the plan has a rebuild.
func (k *Keeper) Replay(r Replay) {
	k.replay = &r
	k.spreads = append(k.spreads, progress.NewSpread(r.Readers, time.Now().UnixMilli()))
	getsHistory := func(bolt string) bool {
		return k.plan.Component(bolt).Hidden != nil || slices.Contains(k.plan.Rebuild.Branch, bolt)
	}
	for relay, w := range k.relays { // it is not loaded before it has passed on the history of its tables
		if getsHistory(relay) {
			w.replayed = r.HasTables
		}
	}
	for bolt, w := range k.tables {
		if getsHistory(bolt) {
			w.replayed = r.HasTables
			w.spouts = nil // buffers hold their tuples, so other consumers need not wait
		}
	}
}

// watermarkOf returns the watermark of a bolt. now is the clock's time.
func (k *Keeper) watermarkOf(b *boltClock, now int64) int64 {
	if k.replay == nil {
		return b.clock.Reached(now)
	}
	reached, isRebuilt := k.replay.Watermark(b.task.Component)
	if b.floor != nil {
		b.floor.Paused.Store(isRebuilt)
	}
	if isRebuilt {
		return max(reached, b.reached)
	}
	b.clock.Resume(b.reached)
	return b.clock.Reached(now)
}

// noteEnd calls add if the last checkpoint does not know whether the bolt has got the end of time. A rebuild needs to know which windows were written.
func (k *Keeper) noteEnd(b *boltClock, now int64, add func(state.Change)) {
	ended := b.last == progress.End
	if b.task.Index > 0 || b.last == plan.NoWatermark || ended == b.ended {
		return
	}
	if holdsNothingNew := b.last == b.stored || !k.mayHaveNewEvents(b); !ended && holdsNothingNew {
		return
	}
	b.ended = ended
	change := state.Change{Component: b.task.Component.ID, State: state.Time, Key: plan.EndOfInputKey, Written: now}
	if ended {
		change.Value = []byte("1")
	}
	add(change)
}

// mayHaveNewEvents reports whether a buffer or spout before a bolt has emitted more than versions in this run, or is in another worker.
func (k *Keeper) mayHaveNewEvents(b *boltClock) bool {
	if k.replay != nil && k.replay.HasReleased(b.task.Component.ID) {
		return true
	}
	return slices.ContainsFunc(k.plan.SpoutsBefore(b.task.Component.ID), func(task int) bool {
		i := slices.IndexFunc(k.spouts, func(l *Spout) bool { return l.task.ID == task })
		return i < 0 || !k.spouts[i].hasVersions && k.spouts[i].spout.Emitted() > 0
	})
}

// NoteBehind calls add for each task that has begun or ceased to owe results of its watermark; see plan.BehindKey. The caller holds the lock.
func (k *Keeper) NoteBehind(now int64, add func(state.Change)) {
	if k == nil {
		return
	}
	for i := range k.bolts {
		b := &k.bolts[i]
		if b.task.Component.Lockstep() { // a later watermark waits for the next round
			b.last = b.tracker.Ceiling
		}
		change := state.Change{Component: b.task.Component.ID, State: state.Time, Written: now}
		switch {
		case b.last == plan.NoWatermark, b.task.Component.HasTimers():
		case b.tracker.Advanced() >= b.last:
			for _, change.Key = range b.behind {
				add(change)
			}
			b.behind = nil
		case b.behind == nil:
			change.Key, change.Value = fmt.Sprintf(plan.BehindKey, b.task.Index), []byte("1")
			b.behind = []string{change.Key}
			add(change)
		}
	}
}

// restoreBehind takes the task's share of the stored values with a plan.BehindKey. The bolt may have fewer tasks now.
func (b *boltClock) restoreBehind(change *state.Change) {
	if change.Component != b.task.Component.ID {
		return
	}
	var index int
	_, err := fmt.Sscanf(change.Key, plan.BehindKey, &index)
	if err == nil && index%len(b.task.Component.TaskIDs) == b.task.Index {
		b.behind = append(b.behind, fmt.Sprintf(plan.BehindKey, index))
	}
}
