package host

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/checkpoint"
	"github.com/gstorm/gstorm/host/internal/drain"
	"github.com/gstorm/gstorm/host/internal/eviction"
	"github.com/gstorm/gstorm/host/internal/function"
	"github.com/gstorm/gstorm/host/internal/native"
	"github.com/gstorm/gstorm/host/internal/process"
	"github.com/gstorm/gstorm/host/internal/rebuild"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/sink"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/internal/watermark"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// Worker runs the tasks of one plan. Run is called once; all other methods may be called from any goroutine, also before
// and after Run.
type Worker struct {
	env       *task.Env
	options   Options
	runs      []func(context.Context) error // by task ID
	children  []*process.Child              // by task ID; nil for tasks in this process
	functions *function.Set
	rebuild   *rebuild.Rebuild // nil: there is none
	share     *share           // nil: this worker runs the whole topology
	aborted   error            // says which bolt was aborted at the drain limit; only Run uses it
	taps      taps
	over      chan struct{} // closed when Run returns

	firstRequest sync.Once // to end the run; the summary shows its reason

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
	o.Share = o.Share.withHidden(o.Plan)
	n, log := len(o.Plan.Tasks)+1, o.Logger.With(slog.String("topology", o.Plan.Topology))
	w := &Worker{options: o, runs: make([]func(context.Context) error, n), children: make([]*process.Child, n), over: make(chan struct{})}
	w.env = &task.Env{
		Plan: o.Plan, Log: log, Reports: report.NewLog(log, o.Plan, o.Secrets), Drain: drain.New(o.drainLimit(), o.Commits != nil), Started: time.Now(),
		Seed: o.Seed, Starter: o.Starter, Launch: o.Launch, Secrets: o.Secrets, Queries: o.Queries, EnforceResources: o.EnforceResources,
		Tasks: make([]*task.Task, n), Trackers: make([]*tree.Tracker, n), AllReady: make(chan struct{}), OnReady: w.begin, SpoutWaiting: make(chan struct{}, 1),
	}
	w.env.OnInitialized = func() { w.share.initialized() }
	w.env.Manual, w.env.Reports.OnError, w.env.StopAtBugs, w.env.CatchUp = o.Clock, o.OnError, o.StopAtBugs, o.CatchUp
	if o.PrintInProcess {
		w.env.Print = o.Print
	}
	if o.Letters != nil {
		w.env.Letters = o.Letters
	}
	if o.DrainLimit > 0 {
		w.AwaitTuples()
	}
	if o.Traces {
		w.env.Traces = trace.NewRecorder()
	}
	w.status.state = stats.Starting
	var self transfer.Peer
	var sendReports func([]progress.Report)
	if o.Share != nil {
		if err := o.Share.check(o.Plan); err != nil {
			return nil, err
		}
		w.share = newShare(w, o.Share)
		self, sendReports = o.Share.Self, w.env.Network.Times
	}
	w.env.Watermarks, w.functions = watermark.NewKeeper(o.Plan, w.env.Started, sendReports), function.NewSet(w.env, self.Worker)
	if o.CatchUp {
		w.env.Watermarks.CatchUp()
	}
	w.env.Watermarks.DelayEnd(w.replaysBeforeEnd)
	w.env.Watermarks.UseClock(o.Clock)
	w.env.Answer = w.functions.Send
	if err := w.chooseMode(self); err != nil {
		return nil, err
	}
	w.env.Limit.Heap = o.Heap
	w.env.Spiller = eviction.NewSpiller(o.Spill, w.env.Checkpoints, log)
	w.rebuild = rebuild.New(w.env, o.Letters, o.Compare)
	if err := w.build(); err != nil {
		return nil, err
	}
	if err := w.env.Checkpoints.Load(); err != nil {
		return nil, errors.Join(w.explainMemory(err), w.env.Spiller.Close())
	}
	if err := w.env.FinishRestore(); err != nil {
		return nil, errors.Join(err, w.env.Spiller.Close())
	}
	if w.env.Unready.Load() == 0 {
		w.begin()
	}
	return w, nil
}

// needsRedelivery reports whether a component needs failed tuples to be given to their bolt again, in place of a replay from the spout.
func needsRedelivery(c plan.Component) bool {
	hasState := c.Config[gstorm.States] != nil || c.Revision() == rowkind.Always || c.IsSharedView()
	return hasState || c.OrdersCalls() || c.HasErrorRules()
}

// chooseMode decides whether the run is plain, stateful or checkpointed.
func (w *Worker) chooseMode(self transfer.Peer) error {
	w.env.Sinks = sink.NewSet(w.env.Drain)
	if w.options.Commits == nil {
		w.env.Atomic = slices.ContainsFunc(w.env.Plan.Components, needsRedelivery)
		return nil
	}
	every, _, err := w.env.Plan.Config.WithDefaults().Seconds(gstorm.CommitEvery)
	w.env.Atomic, w.env.Checkpoints = true, checkpoint.New(checkpoint.Options{
		Store: w.options.Commits, Interval: every, Costly: w.options.CostlyCommits, Manual: w.options.Clock, Tasks: w.env, Sinks: w.env.Sinks, Watermarks: w.env.Watermarks, Drain: w.env.Drain, Log: w.env.Log, Ready: w.env.AllReady,
		Network: w.env.Network, Self: self, PeersReady: w.env.PeersReady,
	})
	list, submission := w.options.SharedLetters, ""
	if w.options.Letters != nil {
		list = w.options.Letters
	}
	if w.options.Share != nil {
		submission = w.options.Share.Topology
	}
	if list != nil {
		w.env.UseJournal(list, submission)
	}
	return err
}

// build creates the tasks.
func (w *Worker) build() error {
	runs := func(id int) bool { return w.options.Share == nil || slices.Contains(w.options.Share.Tasks, id) }
	for _, planned := range w.env.Plan.Tasks {
		if planned.Index > 0 {
			continue
		}
		if err := w.env.AddTasks(w.env.Plan.Component(planned.Component), runs); err != nil {
			return err
		}
	}
	w.env.Elsewhere = w.answeringElsewhere()
	w.env.Connect(w.options.Observe)
	for _, t := range w.env.Own {
		if levels := w.options.Levels; levels != nil {
			t.Log = levels.Logger(t.Log, t.Component.ID)
			t.SetLevel(levels.Of(t.Component.ID))
		}
		if err := w.implement(t); err != nil {
			return err
		}
	}
	w.warnUnlimited()
	return nil
}

// warnUnlimited reports the components whose resources are to be enforced, but which have no process of their own. Those that only
// inherit the topology's declaration share one line of the log.
func (w *Worker) warnUnlimited() {
	const why = "the declared resources are not enforced for components that run in gstorm's own process"
	var inheriting []string
	for _, t := range w.env.Own {
		c := t.Component
		if !task.InProcess(c) || !c.Enforced(w.options.EnforceResources) {
			continue
		}
		own := c.Component.Config
		if own[gstorm.TopologyTaskMemory] != nil || own[gstorm.TopologyTaskOffHeapMemory] != nil || own[gstorm.TopologyTaskCPU] != nil {
			t.WarnOnce("in process "+c.ID, 0, fmt.Sprintf("%s, as %q does: limit gstorm as a whole, or run a component in Go as a plugin", why, c.ID))
		} else if !slices.Contains(inheriting, c.ID) {
			inheriting = append(inheriting, c.ID)
		}
	}
	if len(inheriting) > 0 {
		w.env.Log.Warn(why, slog.String("components", strings.Join(inheriting, ", ")))
	}
}

// constructors returns what makes the spout or the bolt of a component in this process; both are nil for others.
func (w *Worker) constructors(c *plan.Component) (newSpout func() gstorm.Spout, newBolt func() gstorm.Bolt, err error) {
	impl := c.Implementation
	if impl.Type != gstorm.BuiltinImplementation || w.options.Builtin == nil {
		return impl.NewSpout, impl.NewBolt, nil
	}
	if impl.Options, err = w.options.Secrets.Options(impl.Options); err == nil {
		newSpout, newBolt, err = w.options.Builtin(c.Kind, &impl)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("%s %q: %w", c.Kind, c.ID, err)
	}
	return newSpout, newBolt, nil
}

// answeringElsewhere returns task.Env.Elsewhere. It only makes built-in bolts, because a constructor of a user may have effects.
func (w *Worker) answeringElsewhere() map[string]task.Answering {
	found := map[string]task.Answering{}
	for i := range w.env.Plan.Components {
		c := &w.env.Plan.Components[i]
		if w.env.Checkpoints == nil || c.Kind != gstorm.BoltKind || c.Implementation.Type != gstorm.BuiltinImplementation || slices.ContainsFunc(c.TaskIDs, w.env.Has) {
			continue
		}
		if _, newBolt, err := w.constructors(c); err == nil && newBolt != nil { // the bolt's own worker reports errors
			found[c.ID] = native.Answering(c, newBolt())
		}
	}
	return found
}

// implement chooses the code that runs a task.
func (w *Worker) implement(t *task.Task) (err error) {
	w.runs[t.ID], err = w.rebuild.Relay(t, w.newBuiltinBolt)
	if err != nil || w.runs[t.ID] != nil {
		return err
	}
	newSpout, newBolt, err := w.constructors(t.Component)
	if err != nil {
		return err
	}
	switch spout := t.Component.Kind == gstorm.SpoutKind; {
	case !task.InProcess(t.Component):
		w.children[t.ID], w.runs[t.ID] = process.New(t)
	case spout && newSpout != nil:
		made := newSpout()
		if spec, ok := made.(*gstorm.Function); ok {
			w.runs[t.ID] = w.functions.Add(t, spec)
		} else {
			w.runs[t.ID] = native.Spout(t, made)
			err = w.rebuild.AddSpout(t, made)
		}
	case !spout && newBolt != nil:
		w.runs[t.ID], err = native.Bolt(t, newBolt())
	default:
		err = fmt.Errorf("%s %q: there is no built-in %q", t.Component.Kind, t.Component.ID, t.Component.Implementation.Name)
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
func (w *Worker) Plan() *plan.Plan { return w.env.Plan.Visible() }
