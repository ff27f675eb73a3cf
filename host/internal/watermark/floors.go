package watermark

import (
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/state"
)

// Each task stores the floor of its windows. Keys can move between runs, so all tasks resume from the highest one.

// floorFormat is the format of the floors that are written, and the newest one that is read.
const floorFormat = 1

type storedFloor struct {
	Format int `json:"format"`
	// Guards says that the task has kept no window, so only Flushed counts.
	Guards bool `json:"guards,omitempty"`
	late.Floor
}

// taskFloor is the policy of a task, and what the last checkpoint has of it.
type taskFloor struct {
	*late.Policy
	stored late.Floor
	stale  []string // keys that the next checkpoint deletes

	// These are for state without a floor.
	watermark, latestRow, endedAt int64
}

// AddPolicy returns the policy for the windows of a task that AddBolt has just registered.
func (k *Keeper) AddPolicy(t *report.Reporter, checkpoints bool) *late.Policy {
	config, revision := t.Component.Config.WithDefaults(), t.Component.Revision()
	p := &late.Policy{Floor: late.NewFloor(), Revises: revision == rowkind.Always || checkpoints && revision != rowkind.Never}
	p.Revises = p.Revises || t.Component.PrecedesRevisions()
	p.Warn = func(message string) { t.WarnOnce(t.Component.ID+message, 0, message) }
	if k.clock == nil {
		p.Moves = func(at int64) bool { return progress.Moves(time.Now().UnixMilli(), at) }
	}
	p.Limit, _, _ = config.Int(gstorm.TimeLatenessWindows) // Validate has checked both
	mayNotEnd := func(task int) bool { return !k.plan.Component(k.plan.Tasks[task-1].Component).EndsWithFiles() }
	p.IsBatch = k.catchesUp || !slices.ContainsFunc(k.plan.SpoutsBefore(t.Component.Visible().ID), mayNotEnd)
	p.CatchesUp, p.Flushes = k.catchesUp, p.IsBatch && !k.catchesUp
	if r := k.plan.Rebuild; r != nil {
		p.Written, p.Flushes = r.Written[t.Component.ID], p.Flushes && !r.Compares
	}
	p.Guards = checkpoints && t.Component.IsGuarded()
	p.Declared, p.Filtered = revision == rowkind.Always, revision == rowkind.Filtered
	takesLateRows := p.Declared || revision == rowkind.WhenLate || t.Component.PrecedesRevisions()
	if p.Revises && takesLateRows {
		p.Allowed, _, _ = config.Seconds(gstorm.TimeLateness)
	}
	k.bolts[len(k.bolts)-1].floor = &taskFloor{Policy: p, watermark: late.Never, latestRow: late.Never}
	return p
}

// restoreFloor takes a stored floor, and reports whether the value is one.
func (k *Keeper) restoreFloor(change *state.Change) (bool, error) {
	var index int
	if _, err := fmt.Sscanf(change.Key, plan.FloorKey, &index); err != nil {
		return false, nil
	}
	var stored storedFloor
	if err := json.Unmarshal(change.Value, &stored); err != nil || stored.Format != floorFormat {
		return true, fmt.Errorf("the stored floor of the windows of %q is damaged, or needs a newer gstorm: %.100s", change.Component, change.Value)
	}
	for _, b := range k.bolts {
		f := b.floor
		if f == nil || b.task.Component.ID != change.Component {
			continue
		}
		f.merge(&stored, index == b.task.Index)
		isOwner := index%len(b.task.Component.TaskIDs) == b.task.Index
		isStillUsed := index == b.task.Index && (f.Revises || f.Guards)
		if isOwner && !isStillUsed {
			f.stale = append(f.stale, fmt.Sprintf(plan.FloorKey, index))
		}
	}
	return true, nil
}

// merge takes the stored floor of a task of the component. isOwn says that this task has stored it.
func (f *taskFloor) merge(stored *storedFloor, isOwn bool) {
	if stored.Guards {
		f.Flushed = max(f.Flushed, stored.Flushed)
		return
	}
	merged := f.Floor
	if isOwn {
		merged, f.stored = stored.Floor, stored.Floor
	}
	if merged.Emitted = stored.Emitted; f.Restored {
		merged.Emitted = min(stored.Emitted, f.Emitted)
	}
	merged.At, merged.Flushed = max(f.At, stored.At), max(f.Flushed, stored.Flushed)
	merged.Missed, merged.Written = max(f.Missed, stored.Missed), max(f.Written, stored.Written)
	f.Floor, f.Restored = merged, true
}

// noteForFloor takes any other value of state.Time.
func (k *Keeper) noteForFloor(b *boltClock, change *state.Change, at int64) {
	f := b.floor
	switch {
	case f == nil:
	case change.Component != b.task.Component.ID:
		if at > f.latestRow && slices.Contains(k.plan.SpoutsBefore(b.task.Component.Visible().ID), k.plan.Component(change.Component).TaskIDs[0]) {
			f.latestRow = at
		}
	case change.Key == "[]":
		f.watermark = at
	case change.Key == plan.EndOfInputKey:
		f.endedAt = change.Written
	default: // a plan.BehindKey
		f.Unemitted = true
	}
}

// migrate gives state without a floor its watermark as one. f may be nil.
func (f *taskFloor) migrate(ended bool) {
	if f == nil {
		return
	}
	if f.Guards && ended {
		f.Flushed = max(f.Flushed, f.latestRow)
	}
	if f.Restored {
		return
	}
	if f.watermark == late.Never && !ended { // the bolt is new, or was reset
		f.Missed = f.latestRow
	}
	if f.At = f.watermark; !ended {
		return
	}
	if f.Flushed = max(f.Flushed, f.latestRow); f.latestRow == late.Never && f.Revises { // a spout without offsets stores no times
		f.Flushed = f.endedAt
	}
}

// resume raises the floor for the input of the last run, which a catch-up or a rebuild has left undone. Otherwise the first watermark would
// do that, and race with the first rows. f may be nil.
func (f *taskFloor) resume() {
	if f != nil && f.Restored && f.Corrects() && !f.Unemitted {
		f.Follow(f.watermark)
	}
}

// LacksFloor reports whether a task has to store its first floor, even if nothing else of this worker has changed. Another worker may
// store the time of a spout, and the next start would then take the bolt for a new one that has missed those rows. k may be nil.
func (k *Keeper) LacksFloor() bool {
	hasOtherWorkers := k != nil && k.send != nil
	return hasOtherWorkers && slices.ContainsFunc(k.bolts, func(b boltClock) bool {
		return b.floor != nil && b.floor.Revises && !b.floor.Restored && b.floor.stored == late.Floor{}
	})
}

// floorChanges calls add if the last checkpoint has another floor of the task.
func (b *boltClock) floorChanges(now int64, add func(state.Change)) {
	f := b.floor
	if f == nil {
		return
	}
	change := state.Change{Component: b.task.Component.ID, State: state.Time, Written: now}
	for _, change.Key = range f.stale {
		add(change)
	}
	guardHasMoved := f.Guards && f.Flushed != late.Never && f.Flushed != f.stored.Flushed
	if f.stale = nil; guardHasMoved || f.Revises && f.Floor != f.stored {
		f.stored, change.Key = f.Floor, fmt.Sprintf(plan.FloorKey, b.task.Index)
		change.Value, _ = json.Marshal(storedFloor{floorFormat, f.Guards, f.Floor}) // they are numbers
		add(change)
	}
}
