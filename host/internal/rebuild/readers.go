package rebuild

import (
	"fmt"
	"math"
	"slices"
	"sync/atomic"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// reader is the task of a plan.Reader.
type reader struct {
	loop     *task.SpoutLoop
	first    bool
	admitted atomic.Bool
	replayed atomic.Uint64 // the bits of history.Source.Replayed
}

// AddSpout has a spout replay its history, if its task is a reader. It is called when the task has its loop, before it runs.
func (r *Rebuild) AddSpout(t *task.Task, spout gstorm.Spout) error {
	if t.Component.Hidden == nil {
		return nil
	}
	id := t.Component.Visible().ID
	source, err := history.Replay(spout, r.plan.Replays[id].Range)
	if err != nil {
		return fmt.Errorf("spout %q: %w", id, err)
	}
	rd := &reader{loop: r.loopOf(t), first: r.plan.Replays[id].First}
	turns := 0
	rd.loop.Admits = func() bool {
		const measureEvery = 64 // a source may have thousands of partitions
		if turns%measureEvery == 0 {
			rd.replayed.Store(math.Float64bits(source.Replayed()))
		}
		turns++
		return rd.first || rd.admitted.Load()
	}
	r.readers = append(r.readers, rd)
	return nil
}

// admitTables applies the live changes of each table after its history, and starts the other readers when lookups have their tables.
func (r *Rebuild) admitTables() {
	for _, b := range r.buffers {
		if b.entry.Table && r.settled(r.replayerFor(b)) && !b.due.Swap(true) {
			b.WakeUp()
		}
	}
	if !r.tablesAreLoaded() {
		return
	}
	for _, rd := range r.readers {
		if !rd.admitted.Swap(true) {
			rd.loop.Tracker.Signal()
		}
	}
}

// replayerFor returns the component that gives the consumer of a buffer the history of its edge.
func (r *Rebuild) replayerFor(b *buffer) string {
	switch {
	case !slices.Contains(r.plan.Copies, b.entry.From):
		return plan.HiddenID(b.entry.From, plan.Reader, 0)
	case b.Component.Hidden.Role == plan.Tap:
		return plan.HiddenID(b.entry.From, plan.Copy, 0)
	}
	return plan.HiddenID(b.entry.To, plan.Valve, b.Component.Hidden.Edge)
}

// tablesAreReplayed reports whether the history of all lookup tables is handled, with the live changes that were buffered meanwhile.
func (r *Rebuild) tablesAreReplayed() bool {
	if r.Phase() > plan.Replaying {
		return true
	}
	for id, replay := range r.plan.Replays {
		if replay.First && !r.settled(plan.HiddenID(id, plan.Reader, 0)) {
			return false
		}
	}
	for i, entry := range r.plan.Entries {
		waits := slices.ContainsFunc(r.env.Plan.SpoutsBefore(plan.HiddenID(entry.To, plan.Buffer, i)), func(task int) bool {
			return !r.plan.Replays[r.env.Plan.Tasks[task-1].Component].First
		})
		if !waits && !r.settled(plan.HiddenID(entry.To, plan.Buffer, i)) {
			return false
		}
	}
	return true
}

// tablesAreLoaded reports whether all lookups that get history have their tables.
func (r *Rebuild) tablesAreLoaded() bool {
	for id := range r.barrier.producers {
		if loaded := r.env.Watermarks.TablesLoaded(id); loaded != nil && !loaded() {
			return false
		}
	}
	return true
}
