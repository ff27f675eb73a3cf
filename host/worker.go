package host

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// Worker runs the tasks of one plan. Run is called once; all other methods may be called from any goroutine, also before
// and after Run.
type Worker struct {
	*env
	options   Options
	runs      []func(context.Context) error // by task ID
	children  []*childTask                  // by task ID; nil for tasks in this process
	functions *functionSet
	share     *share // nil: this worker runs the whole topology
	aborted   error  // says which bolt was aborted at the drain limit; only Run uses it
	taps      taps
	over      chan struct{} // closed when Run returns

	mu     sync.Mutex // guards status
	status status
}

// New creates the tasks, queues and ledgers of a plan. It fails if the plan does not fit the options.
func New(o Options) (*Worker, error) {
	if o.Seed == 0 {
		o.Seed = rand.Uint64()
	}
	if o.Secrets != nil {
		o.Logger = slog.New(o.Secrets.Handler(o.Logger.Handler()))
	}
	n, log := len(o.Plan.Tasks)+1, o.Logger.With(slog.String("topology", o.Plan.Topology))
	w := &Worker{options: o, runs: make([]func(context.Context) error, n), children: make([]*childTask, n), over: make(chan struct{})}
	w.env = &env{
		plan: o.Plan, log: log, errors: newErrorLog(log, o.Plan, o.Secrets), ends: newRunEnd(o.drainLimit(), o.Commits != nil), started: time.Now(),
		seed: o.Seed, starter: o.Starter, launch: o.Launch, secrets: o.Secrets, queries: o.Queries, letters: o.Letters,
		tasks: make([]*task, n), trackers: make([]*tracker, n), allReady: make(chan struct{}), onReady: w.begin, spoutWaiting: make(chan struct{}, 1),
	}
	if o.Traces {
		w.traces = trace.NewRecorder()
	}
	w.status.state = stats.Starting
	var self transfer.Peer
	var sendReports func([]progress.Report)
	if o.Share != nil {
		if err := o.Share.check(o.Plan); err != nil {
			return nil, err
		}
		w.share = newShare(w, o.Share)
		self, sendReports = o.Share.Self, w.network.Times
	}
	w.time, w.functions = newTimekeeper(o.Plan, w.started, sendReports), newFunctionSet(w.env, self.Worker)
	w.answer = w.functions.send
	if err := w.chooseMode(self); err != nil {
		return nil, err
	}
	if err := w.build(); err != nil {
		return nil, err
	}
	if err := w.commits.load(); err != nil {
		return nil, err
	}
	if w.unready.Load() == 0 {
		w.begin()
	}
	return w, nil
}

// chooseMode decides whether the run is plain, stateful or checkpointed.
func (w *Worker) chooseMode(self transfer.Peer) error {
	w.sinks = newSinkSet(w.ends)
	if w.options.Commits == nil {
		w.whole = slices.ContainsFunc(w.plan.Components, func(c plan.Component) bool { return c.Config[gstorm.States] != nil })
		return nil
	}
	every, _, err := w.plan.Config.WithDefaults().Seconds(gstorm.CommitEvery)
	w.whole, w.commits = true, newCommitter(commitOptions{
		kept: w.options.Commits, every: every, tasks: w.env, sinks: w.sinks, time: w.time, ends: w.ends, log: w.log, ready: w.allReady,
		network: w.network, self: self, peersReady: w.peersReady,
	})
	return err
}

// build creates the tasks.
func (w *Worker) build() error {
	runs := func(id int) bool { return w.options.Share == nil || slices.Contains(w.options.Share.Tasks, id) }
	for _, planned := range w.plan.Tasks {
		if planned.Index > 0 {
			continue
		}
		if err := w.addTasks(w.plan.Component(planned.Component), runs); err != nil {
			return err
		}
	}
	w.connect(w.options.Observe)
	for _, t := range w.own {
		if levels := w.options.Levels; levels != nil {
			t.log = levels.Logger(t.log, t.component.ID)
			t.setLevel(levels.Of(t.component.ID))
		}
		if err := w.implement(t); err != nil {
			return err
		}
	}
	return nil
}

// implement chooses the code that runs a task.
func (w *Worker) implement(t *task) (err error) {
	impl := t.component.Implementation
	newSpout, newBolt := impl.NewSpout, impl.NewBolt
	if impl.Type == gstorm.BuiltinImplementation && w.options.Builtin != nil {
		if impl.Options, err = w.options.Secrets.Options(impl.Options); err == nil {
			newSpout, newBolt, err = w.options.Builtin(t.component.Kind, &impl)
		}
		if err != nil {
			return fmt.Errorf("%s %q: %w", t.component.Kind, t.component.ID, err)
		}
	}
	switch spout := t.component.Kind == gstorm.SpoutKind; {
	case !inProcess(t.component):
		w.children[t.id], w.runs[t.id] = newChildTask(t)
	case spout && newSpout != nil:
		made := newSpout()
		if spec, ok := made.(*gstorm.Function); ok {
			w.runs[t.id] = w.functions.add(t, spec)
		} else {
			w.runs[t.id] = runSpout(t, made)
		}
	case !spout && newBolt != nil:
		w.runs[t.id], err = runBolt(t, newBolt())
	default:
		err = fmt.Errorf("%s %q: there is no built-in %q", t.component.Kind, t.component.ID, impl.Name)
	}
	return err
}

// Call implements functions.Caller, for the functions that have a task in this worker.
func (w *Worker) Call(ctx context.Context, request *functions.Call) error {
	return w.functions.Call(ctx, request)
}

// Queries returns what the standing queries have done; nil if another worker runs them.
func (w *Worker) Queries() []standing.Status { return w.options.Queries.Statuses() }

// Plan returns the plan that the worker runs its part of.
func (w *Worker) Plan() *plan.Plan { return w.plan }
