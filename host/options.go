package host

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/host/commit"
	"github.com/gstorm/gstorm/host/internal/checkpoint"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/state"
)

// Options configure a Worker. Plan and Logger are required; Launch, if the plan has components that run as processes; Builtin, if
// it has built-in components.
type Options struct {
	Plan *plan.Plan
	// Launch returns how to start the tasks of a component that runs as a process.
	Launch func(c *plan.Component) (Launch, error)
	// Builtin returns the constructor of the built-in component that impl names: spout or bolt, depending on kind.
	Builtin func(kind gstorm.Kind, impl *gstorm.Implementation) (spout func() gstorm.Spout, bolt func() gstorm.Bolt, err error)
	Logger  *slog.Logger
	// Levels are log-level overrides for components. They apply to the component's log messages and the host's messages about it,
	// not to its output. nil: none. If Logger is a slog.MultiHandler, each of its handlers must be a loglevel.Open.
	Levels *loglevel.Levels
	// Queries are the standing queries, for the built-in bolt queries; nil: none.
	Queries *standing.Registry
	// Print receives each line that components write to their standard output, from any goroutine.
	Print func(component string, task int, line string)
	// PrintInProcess gives Print to the components in this process too (gstorm.TaskContext.Print), because nobody reads os.Stdout.
	PrintInProcess bool
	// Observe receives each tuple that is emitted on a declared stream, before its consumers do, from any goroutine. The tuple is
	// only valid during the call. nil: none.
	Observe func(t *gstorm.Tuple)
	// Traces turns on tracing at the rate gstorm.TraceRate. The caller then calls Worker.TakeTraces about once a second.
	Traces bool
	// Guard is the command of a process that kills the children if this process is killed (child.RunGuard); nil: none.
	Guard []string
	// Libraries are gstorm's own libraries, which scripts can load (child.LauncherOptions); nil: none.
	Libraries map[string]fs.FS
	// Hold limits how long this process and the children may run, enforced even if this process is stopped; nil: no limit.
	Hold *child.Hold
	// EnforceResources is the default of gstorm.EnforceResources.
	EnforceResources bool
	// Threads lets Run change runtime.GOMAXPROCS, to leave a core to each busy child. It is for programs that only run this
	// worker.
	Threads bool
	// DrainLimit limits how long Drain waits for pending trees, and then for the bolts to end. At the end of the input it only
	// limits the time without progress. 0: the message timeout.
	DrainLimit time.Duration
	// Secrets fills in the secrets that the configuration refers to, when a component is started, and hides them in logs and
	// reports, but not in the output of components, which may be data. Its folder is removed with the worker's processes. nil: it
	// does neither.
	Secrets *secrets.Store
	// HowToCut tells the user how to stop waiting for the end, for the log: "Ctrl-C cuts it". "": not mentioned.
	HowToCut string
	// Seed initialises the random choices of groupings and the IDs of edges; 0: a random seed.
	Seed uint64
	// Starter starts the children; nil: real processes. Tests set doubles.
	Starter Starter
	// Letters stores dead letters, or with Commits lists those of the checkpoints; nil: there are none, and spouts are told of every failure.
	Letters *deadletters.List
	// SharedLetters is used with Commits if Letters is nil: the list is that of another worker.
	SharedLetters deadletters.Store
	// StoreLetters is not called.
	//
	// Deprecated: dead letters are a part of the checkpoints.
	StoreLetters func(context.Context) error
	// Commits keeps the state of the topology; nil: state lasts as long as the worker.
	Commits Commits
	// CostlyCommits says that each checkpoint is a billed request, as in a bucket. An idle spout then gets its acks early only if it waits for them.
	CostlyCommits bool
	// Spill is the memory budget of state, and the store for what exceeds it; nil: all state stays in memory.
	Spill *spill.Options
	// Heap returns how many bytes the process needs, and how many it may use. Above that the run ends with an error that names the components
	// whose state can't spill. Any goroutine may call it. nil: there is no limit.
	Heap func() (live, limit int64)
	// Machine returns the vitals that are about this process and its machine, for each snapshot, from any goroutine; nil: they are not known.
	Machine func() stats.Vitals
	// Clock makes the worker a stepped one, for tests: processing time, watermarks and checkpoints only advance through its Stepper. It
	// needs Commits, and spouts in Go. nil: the worker runs by the system's clock.
	Clock *clock.Manual
	// OnError receives each error of a component, from any goroutine; nil: none.
	OnError func(stats.ComponentError)
	// CatchUp stops the run when it has handled what its sources had at the start, without closing a window. It needs Commits and a plan
	// that CheckCatchUp accepts, and excludes Share.
	CatchUp bool
	// StopAtBugs fails the run when a process keeps failing tuples with an error of its program, such as an undefined method, unless
	// gstorm.RetryMax is set. Such an error is then logged only once. It is for runs that a person watches.
	StopAtBugs bool
	// Share is the part of the topology that this worker runs; nil: all of it.
	Share *Share
	// Compare takes the result for each sink or view, if the plan has a rebuild that compares. Calls may run at the same time.
	Compare func(ctx context.Context, sink string, result history.Result)
}

// launcher adapts child.Launcher to Starter.
type launcher struct{ *child.Launcher }

func (l launcher) Start(ctx context.Context, s child.Spec) (Process, error) {
	p, err := l.Launcher.Start(ctx, s)
	if err != nil {
		return nil, err
	}
	return p, nil
}

// noChildren is the Starter of a topology that has only Go code. It saves the guard process.
type noChildren struct{}

func (noChildren) Start(context.Context, child.Spec) (Process, error) {
	return nil, errors.New("the topology has no component that is a process")
}

func (noChildren) Close() error { return nil }

// ErrCut is the error of a run whose context ended before it had drained.
var ErrCut = errors.New("the run was cut short")

// ErrAborted is in the error of a run at whose end of input a bolt made no progress for the drain limit.
var ErrAborted = errors.New("aborted")

// TreeLimit returns DrainLimit, or its default.
func (o *Options) drainLimit() time.Duration {
	if o.DrainLimit > 0 {
		return o.DrainLimit
	}
	if d, ok, err := o.Plan.Config.Seconds(gstorm.TopologyMessageTimeout); err == nil && ok {
		return d
	}
	return 30 * time.Second
}

// Commits is where the checkpoints of a topology are stored. Its methods are called by one goroutine at a time. All workers of a topology
// call Load, and one of them Commit.
type Commits interface {
	// Load calls f with every value of the last checkpoint, and returns its number; 0: there was none. The change and its Value only have
	// to be valid during the call.
	Load(f func(*state.Change) error) (number uint64, err error)
	// Commit stores changes. When it returns nil they survive the end of the machine. It returns ErrAnew if another process has committed since
	// Load. After another error it is called again with the same number and changes.
	Commit(number uint64, changes []state.Change) error
}

// CommitsStored is an optional interface of Commits, for snapshots: Stored returns the number of checkpoints and their size in bytes.
type CommitsStored = checkpoint.Sizer

// CommitsPending is an optional interface of Commits: if Pending returns true, Commit is called at the next checkpoint even without changes.
type CommitsPending = checkpoint.Pender

// ErrAnew is the error of a run that has to restart from the last checkpoint, because another worker of the topology has ended.
// Commits can return it, too.
var ErrAnew = commit.ErrAnew

// FullError is the error of Commits if a disk is full. Its field Disk names the disk, and Err is the error of the file system.
type FullError = checkpoint.FullError

// Launch says how the tasks of a component are started as processes; see child.Spec.
type Launch = task.Launch

// Starter starts child processes, and stops the remaining ones when it is closed.
type Starter = task.Starter

// Process is a started child that has answered the handshake. child.Process documents the methods.
type Process = task.Process

// BugError is the Cause of a FailedError if Options.StopAtBugs has ended the run. Its text has the error, which was not logged.
type BugError = task.BugError

// FailedError says that the topology could not continue, because the Task of a Component died too often in a row or could not be
// started. It wraps a *child.Death if a process died. With Final set, the topology must not be started again.
type FailedError = task.FailedError
