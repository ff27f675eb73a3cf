package rebuild

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/watermark"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/selection"
)

// interval is the time between two looks at the tasks.
const interval = 10 * time.Millisecond

// ErrResume ends a run whose rebuild has closed all windows, as the former version had at the end of its input, and that has more input. A
// watermark can't go back within a run. It also ends a run that has postponed files.
var ErrResume = fmt.Errorf("the rebuild has reached the former end of the input, and the next run continues after it: %w", commit.ErrAnew)

// Rebuild is one worker's part of a rebuild. The worker with the hidden tasks leads: it changes the phase, and tells the others. The methods that
// the worker calls in every run do nothing for nil.
type Rebuild struct {
	env     *task.Env
	plan    *plan.Rebuild
	letters *deadletters.List // nil: this worker has no list
	compare Compare           // nil unless plan.Compares
	began   time.Time
	readers []*reader
	buffers []*buffer
	gates   []*gate
	done    chan struct{} // closed when Run returns

	phase  atomic.Int64
	stored plan.Progress // only checkpoints use it

	mu       sync.Mutex // guards all below
	barrier  *barrier
	finished map[int]bool // the tasks of other workers whose time has ended
}

// New returns the rebuild of a worker's plan, or nil if that has none. It is called before tasks are added.
func New(env *task.Env, letters *deadletters.List, compare Compare) *Rebuild {
	p := env.Plan.Rebuild
	if p == nil {
		return nil
	}
	r := &Rebuild{
		env: env, plan: p, letters: letters, compare: compare, began: time.UnixMilli(cmp.Or(p.Progress.Began, env.Started.UnixMilli())),
		stored: p.Progress, done: make(chan struct{}), barrier: newBarrier(env.Plan), finished: map[int]bool{},
	}
	r.phase.Store(int64(p.Progress.Phase))
	env.AfterSeal = r.seal
	var streams []int
	for _, c := range env.Plan.Components {
		if c.Hidden != nil && c.Hidden.Role == plan.Reader && !p.Replays[c.Hidden.Of.ID].First {
			streams = append(streams, c.TaskIDs...)
		}
	}
	env.Watermarks.Replay(watermark.Replay{Readers: streams, Watermark: r.watermark, HasTables: r.tablesAreReplayed, HasReleased: r.hasReleased})
	return r
}

// Phase returns how far the rebuild is. Any goroutine may call it.
func (r *Rebuild) Phase() plan.Phase { return plan.Phase(r.phase.Load()) }

func (r *Rebuild) name() string { return strings.Join(r.plan.Names, ", ") }

// anchor returns the visible task with which the hidden ones run; nil: another worker leads.
func (r *Rebuild) anchor() *task.Task {
	return r.env.Tasks[r.env.Plan.Component(r.plan.Branch[0]).TaskIDs[0]]
}

// Relay returns the function that runs a task, if it is a relay; otherwise nil. newBolt makes an instance of a built-in bolt.
func (r *Rebuild) Relay(t *task.Task, newBolt func(*plan.Component) (gstorm.Bolt, error)) (func(context.Context) error, error) {
	hidden := cmp.Or(t.Component.Hidden, &plan.Hidden{})
	switch hidden.Role {
	case plan.Valve:
		v := &valve{}
		return v.init(r, t, r.plan.Entries[hidden.Edge].Edge, v), nil
	case plan.Buffer:
		b := newBuffer(r.plan.Entries[hidden.Edge])
		r.buffers = append(r.buffers, b)
		return b.init(r, t, b.entry.Edge, b), nil
	case plan.Tap:
		tap := newTap(r.plan.Taps[hidden.Edge])
		r.buffers = append(r.buffers, tap.buffer)
		return tap.init(r, t, tap.entry.Edge, tap), nil
	case plan.Gate:
		exit := r.plan.Exits[hidden.Edge]
		g := newGate(exit, r.env.Plan.Visible().Component(exit.To))
		if r.plan.Compares {
			g.compared = &spill.Sorter{}
		}
		r.gates = append(r.gates, g)
		run := g.init(r, t, exit.Edge, g)
		g.types = g.sink.KeyConverter(g.source)
		if !exit.Prunes && !r.plan.Compares {
			return run, nil
		}
		var err error
		g.instance, err = newBolt(g.sink)
		g.pruner = history.PrunerOf(g.instance)
		return run, err
	}
	return nil, nil
}

// Run leads or follows the rebuild, until it is complete or the run ends.
func (r *Rebuild) Run(ctx context.Context) {
	if r == nil {
		return
	}
	defer close(r.done)
	tick := time.NewTicker(interval)
	defer tick.Stop()
	status := status{Rebuild: r, logged: time.Now()}
	for r.Phase() < plan.Rebuilt {
		select {
		case <-ctx.Done():
			return
		case <-r.env.Drain.Requested:
			return
		case <-tick.C:
		}
		if !r.env.Checkpoints.Started() || !r.env.Begun() {
			continue
		}
		r.dropLetters()
		reports := r.observe()
		if r.anchor() != nil {
			r.lead(ctx)
			status.publish()
		}
		r.share(reports)
	}
	r.env.Checkpoints.Await(ctx)
	r.dropLetters()
	if r.anchor() != nil && ctx.Err() == nil {
		r.env.Log.Info("the rebuild is complete", slog.String("of", r.name()), slog.Duration("took", time.Since(r.began).Round(time.Millisecond)))
	}
}

// lead lets the hidden tasks do what is due, and begins the next phase when the current one is over.
func (r *Rebuild) lead(ctx context.Context) {
	over := true
	switch r.Phase() {
	case plan.Replaying:
		r.admitTables()
		over = r.awaited() == nil
	case plan.Correcting:
		for _, g := range r.gates {
			g.WakeUp()
			over = over && g.open.Load()
		}
		if over && r.plan.Compares {
			r.env.Checkpoints.Await(ctx) // it publishes the last dead letters, which the report names
			r.env.Fail(history.ErrCompared)
			return
		}
	case plan.CatchingUp:
		over = r.catchUp(ctx)
	}
	if over && !r.env.Drain.State().Requested() { // a reader that was told to end has not finished
		r.phase.Add(1)
	}
}

// catchUp has the buffers release their tuples, and reports whether all are handled.
func (r *Rebuild) catchUp(ctx context.Context) bool {
	if r.plan.PostponesFiles() {
		r.resume(ctx)
		return false
	}
	if r.hasEndedTime() {
		ended := r.inputHasEnded() // first, because then no more tuples come
		if r.env.CatchUp || slices.ContainsFunc(r.buffers, func(b *buffer) bool { return b.tuples.Load() > 0 }) {
			r.resume(ctx)
			return false
		}
		if !ended {
			return false
		}
	}
	if !r.tablesAreLoaded() {
		return false
	}
	released := true
	for _, b := range r.buffers {
		b.due.Store(true)
		b.WakeUp()
		released = released && b.released()
	}
	return released
}

// hasReleased implements watermark.Replay.HasReleased.
func (r *Rebuild) hasReleased(bolt string) bool {
	isBolt := func(c *plan.Component) bool { return c.ID == bolt }
	return slices.ContainsFunc(r.buffers, func(b *buffer) bool {
		return b.hasSent.Load() && !b.entry.Table && (b.entry.To == bolt || r.env.Plan.LeadsTo(b.entry.To, isBolt))
	})
}

// resume ends the run with ErrResume, once a checkpoint has the phase.
func (r *Rebuild) resume(ctx context.Context) {
	r.env.Checkpoints.Await(ctx)
	r.env.Fail(ErrResume)
}

// hasEndedTime reports whether this run has given a bolt of the branch the end of time.
func (r *Rebuild) hasEndedTime() bool {
	return r.plan.Progress.Phase == plan.Replaying && slices.ContainsFunc(r.plan.Branch, func(id string) bool { return r.plan.Watermarks[id] == plan.EndOfInput })
}

// seal adds the phase to a checkpoint.
func (r *Rebuild) seal(now int64, add func(state.Change)) {
	for _, g := range r.gates {
		g.deleteObsolete(now, add)
	}
	progress := plan.Progress{Phase: r.Phase(), Began: r.began.UnixMilli()}
	if r.anchor() != nil && progress != r.stored {
		r.stored = progress
		text, _ := json.Marshal(progress) // they are numbers
		add(state.Change{Component: plan.ProgressComponent, Key: selection.NoKey, Value: text, Written: now})
	}
}

// Await waits until Run has returned. A topology is not finished before.
func (r *Rebuild) Await() {
	if r != nil {
		<-r.done
	}
}

// Err returns an error if the topology has ended for good before the rebuild was complete.
func (r *Rebuild) Err() error {
	if r == nil || r.Phase() == plan.Rebuilt || r.anchor() == nil || !r.env.Drain.State().Final() {
		return nil
	}
	return fmt.Errorf("the topology has ended during the rebuild of %s, so its sinks lack the input since the rebuild began", r.name())
}
