package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/emit"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/stopwatch"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/timercall"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// Worker runs the tasks of one plan. Run is called once; all other methods may be called from any goroutine, also before
// and after Run.
type Worker struct {
	options Options
	plan    *plan.Plan
	log     *slog.Logger
	starter Starter
	errors  *errorLog
	metrics metrics

	tasks    []*task // by task ID; nil for [0] and for tasks of other workers
	own      []*task // the tasks that are not nil, in order of their IDs
	runs     []func(context.Context) error
	trackers []*tracker  // by task ID; nil for bolts, but for those that begin trees: windows, timers, writers, and replays of bad tuples
	time     *timekeeper // nil: no component is told the time
	whole    bool        // a tuple has its whole effect or none, see repeats
	commits  *committer  // nil: nothing is stored
	holder   string      // ID of a bolt in Go that holds data of acked tuples; "": there is none
	loops    []*spoutLoop
	// functions are the tasks that take calls, by the name of their function
	functions map[string][]*function
	share     *share // nil: this worker runs the whole topology

	unready   atomic.Int64  // number of bolt tasks that have not been ready yet
	allReady  chan struct{} // closed when unready reaches 0
	readyOnce []sync.Once   // by task ID

	drainOnce    sync.Once
	drain        chan struct{} // closed by Drain
	forgotten    atomic.Bool   // Forget was called
	finished     atomic.Bool   // and so, because all spouts of the topology have finished
	overdue      atomic.Bool   // the drain took longer than its limit
	aborted      error         // says which bolt was aborted at the drain limit; only Run uses it
	deadline     atomic.Int64  // deadline of the current step of the drain, in ns since 1970; 0: none
	spoutWaiting chan struct{} // holds one element when a spout has nothing left to do but wait for trees

	unanswered unanswered

	dropped dropped

	traces *trace.Recorder // nil: tracing is off

	taps taps
	over chan struct{} // closed when Run returns

	started time.Time
	mu      sync.Mutex // guards status
	status  status
}

// New creates the tasks, queues and ledgers of a plan. It fails if the plan does not fit the options.
func New(o Options) (*Worker, error) {
	if o.Seed == 0 {
		o.Seed = rand.Uint64()
	}
	if o.Secrets != nil {
		o.Logger = slog.New(o.Secrets.Handler(o.Logger.Handler()))
	}
	n := len(o.Plan.Tasks) + 1
	w := &Worker{
		options: o, plan: o.Plan, log: o.Logger.With(slog.String("topology", o.Plan.Topology)), starter: o.Starter,
		tasks: make([]*task, n), runs: make([]func(context.Context) error, n), trackers: make([]*tracker, n),
		readyOnce: make([]sync.Once, n), functions: map[string][]*function{},
		allReady: make(chan struct{}), drain: make(chan struct{}), spoutWaiting: make(chan struct{}, 1), over: make(chan struct{}), started: time.Now(),
	}
	w.errors = newErrorLog(w.log)
	if o.Traces {
		w.traces = trace.NewRecorder()
	}
	w.status.state = stats.Starting
	if o.Share != nil {
		if err := o.Share.check(o.Plan); err != nil {
			return nil, err
		}
		w.share = newShare(w, o.Share)
	}
	if err := w.build(); err != nil {
		return nil, err
	}
	if o.Commits != nil {
		if err := w.commits.load(); err != nil {
			return nil, err
		}
	}
	if w.unready.Load() == 0 {
		w.begin()
	}
	return w, nil
}

// build creates the tasks.
func (w *Worker) build() error {
	read, unanchored := map[string]settings{}, map[string]func(){}
	if w.plan.Timed() {
		w.time = newTimekeeper(w)
	}
	w.whole = w.options.Commits != nil || slices.ContainsFunc(w.plan.Components, func(c plan.Component) bool { return c.Config[gstorm.States] != nil })
	if w.options.Commits != nil {
		var err error
		if w.commits, err = newCommitter(w); err != nil {
			return err
		}
	}
	queues, goCode := make([]*transfer.Queue, len(w.tasks)), make([]bool, len(w.tasks))
	for _, pt := range w.plan.Tasks {
		if !w.has(pt.ID) {
			continue
		}
		c := w.plan.Component(pt.Component)
		s, ok := read[c.ID]
		if !ok {
			var err error
			if s, err = readSettings(c.Config); err != nil {
				return fmt.Errorf("component %q: %w", c.ID, err)
			}
			if w.whole {
				s.acking = true
				if w.share == nil || w.commits != nil { // otherwise tuples can be lost with another worker
					s.messageTimeout = 0
				}
			}
			read[c.ID], unanchored[c.ID] = s, w.unanchoredBy(c)
		}
		w.tasks[pt.ID] = &task{
			worker: w, id: pt.ID, component: c, settings: s, unanchored: unanchored[c.ID], count: newCounters(),
			busy: stopwatch.New(), held: stopwatch.New(), limited: stopwatch.New(), end: make(chan struct{}), done: make(chan struct{}),
			replacing: make(chan struct{}, 1), wake: make(chan struct{}, 1), memory: newMemory(c, pt.Index),
			log: w.log.With(slog.String("component", c.ID), slog.Int("task", pt.ID)),
		}
		if o := w.options.Levels; o != nil {
			w.tasks[pt.ID].log = o.Logger(w.tasks[pt.ID].log, c.ID)
			w.tasks[pt.ID].setLevel(o.Of(c.ID))
		}
		w.own = append(w.own, w.tasks[pt.ID])
		if c.Kind == gstorm.BoltKind {
			queues[pt.ID], goCode[pt.ID] = w.newQueue(pt.ID, s), inProcess(c) && !c.HasTimers() // timers defer single tuples
			w.tasks[pt.ID].inputs = intake.NewInputs(c)
			if w.whole {
				w.tasks[pt.ID].repeats = newRepeats()
			}
			w.unready.Add(1)
		}
		if c.Kind == gstorm.SpoutKind || c.ToldTime() {
			w.trackers[pt.ID] = newTracker(pt.ID, s, w.now, w.options.Seed)
			if w.traces != nil && c.Kind == gstorm.SpoutKind {
				w.trackers[pt.ID].sample = trace.NewSampler(s.traceRate, rand.IntN)
			}
			if w.time != nil {
				t := w.trackers[pt.ID]
				t.origin, t.epoch = progress.NewOrigin(s.timeLag.Milliseconds()), w.started.UnixMilli()
				t.fields = s.eventTime != nil || s.timeStatic || c.Kind == gstorm.BoltKind
				t.patient = c.Kind == gstorm.BoltKind
			}
		}
	}
	var remote *transfer.Network
	if w.share != nil {
		remote = w.share.network
	}
	for _, t := range w.own {
		t.queue = queues[t.id]
		t.answers = t.newAnswers()
		outbox := transfer.NewOutbox(t.id, w.plan.Epoch, queues, remote, t.held)
		outbox.Dropped, outbox.TakesRuns = w.undeliverable, goCode
		t.out = emit.New(emit.Options{
			Plan: w.plan, Component: t.component, Task: t.id, Outbox: outbox, Seed: w.options.Seed, Local: w.has, Observe: w.options.Observe,
			Traces: w.traces, TakesValues: func(c *plan.Component) bool { return takesValues(c, &w.options) },
		})
		if err := w.implement(t); err != nil {
			return err
		}
	}
	return nil
}

// Queries returns what the standing queries have done; nil if another worker runs them.
func (w *Worker) Queries() []standing.Status { return w.options.Queries.Statuses() }

// Plan returns the plan that the worker runs its part of.
func (w *Worker) Plan() *plan.Plan { return w.plan }

// has reports whether the worker runs a task.
func (w *Worker) has(task int) bool {
	return w.options.Share == nil || slices.Contains(w.options.Share.Tasks, task)
}

// newQueue creates the queue of a task. The other workers are told when it becomes full or has room again.
func (w *Worker) newQueue(task int, s settings) *transfer.Queue {
	q := transfer.NewQueue(s.queueTuples, s.queueBytes)
	q.Time(w.now)
	if w.share != nil {
		q.Watch(func(full bool) { w.share.network.Full(task, full) })
	}
	return q
}

// update sends the answers to tuples to the ledger of the spout's task, which may be in another worker.
func (w *Worker) update(task int, updates []acker.Update) {
	if t := w.trackers[task]; t != nil {
		t.apply(updates)
	} else if w.share != nil {
		w.share.network.Update(task, updates)
	}
}

// implement chooses the code that runs a task.
func (w *Worker) implement(t *task) error {
	impl := t.component.Implementation
	newSpout, newBolt := impl.NewSpout, impl.NewBolt
	if impl.Type == gstorm.BuiltinImplementation && w.options.Builtin != nil {
		var err error
		if impl.Options, err = w.options.Secrets.Options(impl.Options); err == nil {
			newSpout, newBolt, err = w.options.Builtin(t.component.Kind, &impl)
		}
		if err != nil {
			return fmt.Errorf("%s %q: %w", t.component.Kind, t.component.ID, err)
		}
	}
	spout := t.component.Kind == gstorm.SpoutKind
	if t.component.HasTimers() {
		t.retries = newRetries(t)
		t.memory.timers, t.memory.shared = newTimers(t, w.trackers[t.id]), true
		w.time.add(t, t.memory.timers.tell)
	}
	var loop *spoutLoop
	if spout {
		t.retries = newRetries(t)
		loop = newSpoutLoop(t, w.trackers[t.id], w.plan.Active)
		w.loops = append(w.loops, loop)
	}
	switch {
	case !inProcess(t.component) && spout:
		w.runs[t.id] = newChildSpout(t, loop).run
	case !inProcess(t.component):
		w.runs[t.id] = newChildBolt(t).run
	case spout && newSpout != nil:
		made := newSpout()
		if spec, ok := made.(*gstorm.Function); ok {
			f := newFunction(t, loop, spec)
			w.functions[spec.Name] = append(w.functions[spec.Name], f)
			w.runs[t.id] = f.run
			break
		}
		w.runs[t.id] = newNativeSpout(t, loop, made).run
	case !spout && newBolt != nil:
		b := newNativeBolt(t, newBolt())
		t.memory.teller, _ = b.bolt.(gstorm.Teller)
		var err error
		if b.sink.reads, err = w.readState(t); err != nil {
			return err
		}
		if t.memory.timers != nil {
			if b.handler, err = timercall.Bolt(b.bolt); err == nil && b.batches != nil {
				err = errors.New("a bolt with timers can't have the method ExecuteBatch")
			}
			if err != nil {
				return fmt.Errorf("bolt %q: %w", t.component.ID, err)
			}
		} else if t.component.ToldTime() {
			bolt, ok := b.bolt.(gstorm.TimeBolt)
			if !ok {
				return fmt.Errorf("bolt %q has the setting %s, but does not implement gstorm.TimeBolt", t.component.ID, gstorm.ToldTime)
			}
			t.retries = newRetries(t)
			b.time = newTimeBolt(b, bolt, w.trackers[t.id])
			b.sink.time, t.results = b.time, b.time
			w.time.add(t, b.time.tell)
		}
		if t.component.ToldCalls() {
			bolt, ok := b.bolt.(gstorm.CallBolt)
			if !ok || b.batches != nil {
				return fmt.Errorf("bolt %q has the setting %s, but does not implement gstorm.CallBolt, or is a gstorm.BatchBolt", t.component.ID, gstorm.ToldCalls)
			}
			b.handler = callBolt{bolt}
		}
		if _, ok := b.bolt.(gstorm.Keeper); ok {
			w.holder = t.component.ID
		}
		w.runs[t.id] = b.run
		if t.replaysInputs() && b.time == nil {
			t.retries, w.trackers[t.id] = newRetries(t), newTracker(t.id, t.settings, w.now, w.options.Seed)
		}
		if writer, ok := b.bolt.(gstorm.Writer); ok && w.commits != nil {
			t.retries = newRetries(t)
			w.trackers[t.id] = newTracker(t.id, t.settings, w.now, w.options.Seed)
			w.runs[t.id] = newWriterBolt(b, writer, w.trackers[t.id]).run
		}
	default:
		return fmt.Errorf("%s %q: there is no built-in %q", t.component.Kind, t.component.ID, impl.Name)
	}
	return nil
}

// now returns the time of the ledgers and queues, in microseconds since the worker began.
func (w *Worker) now() int64 { return w.clock().Microseconds() }

// clock returns the time since the worker began. It costs half as much as time.Now.
func (w *Worker) clock() time.Duration { return time.Since(w.started) }
