package host

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/stopwatch"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/load/secrets"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// env is what the tasks of one worker share. The worker sets its fields before it adds tasks, and they do not change while tasks run.
type env struct {
	plan    *plan.Plan
	log     *slog.Logger
	errors  *errorLog
	ends    *runEnd
	started time.Time
	seed    uint64
	starter Starter
	launch  func(c *plan.Component) (Launch, error)
	secrets *secrets.Store
	queries *standing.Registry
	letters *deadletters.List // nil: there is no place for dead letters
	traces  *trace.Recorder   // nil: tracing is off
	// answer adds a tuple of a tree to the answer of a function's call.
	answer func(call int64, t *gstorm.Tuple, lineage *acker.Lineage) error

	// The mode of the run. Without whole, a failed tuple fails its tree. With it, a tuple's effects are atomic, and its bolt gets it
	// again. With commits, which implies whole, the next run resumes from a checkpoint.
	whole   bool
	commits *committer  // nil: there are no checkpoints
	sinks   *sinkSet    // empty without checkpoints
	time    *timekeeper // nil: no component needs watermarks

	network    *transfer.Network // nil: this worker runs the whole topology
	peersReady <-chan struct{}   // closed when the bolts of the other workers are ready; nil: there are none
	allReady   chan struct{}     // closed by onReady
	onReady    func()            // called once, when every bolt task has been ready
	unready    atomic.Int64      // number of bolt tasks that have not been ready yet

	tasks    []*task    // by task ID; nil for [0] and for tasks of other workers
	own      []*task    // the tasks that are not nil, in order of their IDs
	trackers []*tracker // by task ID; nil for bolts, but for those that begin trees: windows, timers, sinks, and replays of bad tuples
	loops    []*spoutLoop
	holder   string // ID of a bolt in Go that holds data of acked tuples; "": there is none

	spoutWaiting chan struct{} // holds one element when a spout has nothing left to do but wait for trees
	unanswered   unanswered
	dropped      dropped
}

// addTasks adds the tasks of a component for which runs returns true. Components are added in the order of their tasks.
func (w *env) addTasks(c *plan.Component, runs func(task int) bool) error {
	ids := slices.DeleteFunc(slices.Clone(c.TaskIDs), func(id int) bool { return !runs(id) })
	if len(ids) == 0 {
		return nil
	}
	s, err := readSettings(c.Config)
	if err != nil {
		return fmt.Errorf("component %q: %w", c.ID, err)
	}
	if w.whole {
		s.acking = true
		if w.network == nil || w.commits != nil { // otherwise tuples can be lost with another worker
			s.messageTimeout = 0
		}
	}
	unanchored := w.unanchoredBy(c)
	for _, id := range ids {
		t := &task{
			reporter: w.errors.newReporter(id, s.maxErrors, s.errorInterval), worker: w, settings: s, unanchored: unanchored,
			busy: stopwatch.New(), held: stopwatch.New(), limited: stopwatch.New(), end: make(chan struct{}), done: make(chan struct{}),
			replacing: make(chan struct{}, 1), wake: make(chan struct{}, 1),
		}
		t.memory = newMemory(c, t.index)
		w.tasks[id], w.own = t, append(w.own, t)
		if c.Kind == gstorm.BoltKind {
			t.prepareInput()
		}
		if c.Kind == gstorm.SpoutKind || c.ToldTime() {
			trees := t.beginsTrees()
			w.time.track(trees, s.time, c.Kind == gstorm.BoltKind)
			if w.traces != nil && c.Kind == gstorm.SpoutKind {
				trees.sample = trace.NewSampler(s.traceRate, rand.IntN)
			}
		}
	}
	return nil
}

// prepareInput creates the queue of a bolt's task. The other workers are told when it becomes full or has room again.
func (t *task) prepareInput() {
	w := t.worker
	t.inputs, t.queue = intake.NewInputs(t.component), transfer.NewQueue(t.settings.queueTuples, t.settings.queueBytes)
	t.queue.Time(w.now)
	if w.network != nil {
		t.queue.Watch(func(full bool) { w.network.Full(t.id, full) })
	}
	if w.whole {
		t.repeats = newDelayQueue[transfer.Delivery]()
	}
	w.unready.Add(1)
}

// connect gives each task its emitter and its timers, after all tasks were added. observe is as emit.Options.Observe.
func (w *env) connect(observe func(*gstorm.Tuple)) {
	queues, goCode := make([]*transfer.Queue, len(w.tasks)), make([]bool, len(w.tasks))
	for _, t := range w.own {
		queues[t.id], goCode[t.id] = t.queue, t.queue != nil && inProcess(t.component) && !t.component.HasTimers() // timers defer single tuples
	}
	for _, t := range w.own {
		t.answers = t.newAnswers()
		outbox := transfer.NewOutbox(t.id, w.plan.Epoch, queues, w.network, t.held)
		outbox.Dropped, outbox.TakesRuns = w.undeliverable, goCode
		t.out = emit.New(emit.Options{
			Plan: w.plan, Component: t.component, Task: t.id, Outbox: outbox, Seed: w.seed, Local: w.has, Observe: observe,
			Traces: w.traces, TakesValues: w.takesValues,
		})
		if t.component.HasTimers() {
			t.memory.timers, t.memory.shared = newTimers(t, w.trackers[t.id]), true
			w.time.add(t.reporter, w.trackers[t.id], t.memory.timers.tell)
		}
	}
}

// has reports whether the worker runs a task.
func (w *env) has(task int) bool { return task > 0 && task < len(w.tasks) && w.tasks[task] != nil }

// ready records that a bolt task can take tuples for the first time.
func (w *env) ready(t *task) {
	t.up.Store(true)
	t.readyOnce.Do(func() {
		if w.unready.Add(-1) == 0 {
			w.onReady()
		}
	})
}

// tasksUp is how many tasks have been ready.
func (w *env) tasksUp() (n int) {
	for _, t := range w.own {
		if t.up.Load() {
			n++
		}
	}
	return n
}

// begun reports whether every bolt has been ready.
func (w *env) begun() bool { return closed(w.allReady) }

// whenReady waits until a spout may begin. It returns early when the spout is told to end (nil), or when gone or ctx has ended.
func (w *env) whenReady(ctx context.Context, t *task, gone <-chan struct{}) error {
	t.up.Store(true)
	waits := []<-chan struct{}{w.allReady}
	if w.peersReady != nil {
		waits = append(waits, w.peersReady) // the bolts of the other workers
	}
	for _, ready := range waits {
		select {
		case <-ready:
		case <-t.end:
			return nil
		case <-gone:
			return errGone
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// update sends the answers to tuples to the ledger of the spout's task, which may be in another worker.
func (w *env) update(task int, updates []acker.Update) {
	if t := w.trackers[task]; t != nil {
		t.apply(updates)
	} else if w.network != nil {
		w.network.Update(task, updates)
	}
}

// now returns the time of the ledgers and queues, in microseconds since the worker began.
func (w *env) now() int64 { return w.clock().Microseconds() }

// clock returns the time since the worker began. It costs half as much as time.Now.
func (w *env) clock() time.Duration { return time.Since(w.started) }

// inProcess reports whether a component is Go code in this process.
func inProcess(c *plan.Component) bool {
	t := c.Implementation.Type
	return t == gstorm.NativeImplementation || t == gstorm.BuiltinImplementation
}

// takesValues reports whether a component receives Go values or packed values instead of JSON.
func (w *env) takesValues(c *plan.Component) bool {
	if inProcess(c) {
		return true
	}
	if w.launch == nil {
		return false
	}
	launch, err := w.launch(c)
	return err == nil && launch.Packed
}
