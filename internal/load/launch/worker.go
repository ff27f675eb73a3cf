package launch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/adapters/python"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/query/sharing"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/service/standing"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/internal/sys/gcfloor"
)

// GuardCommand is the argument with which a dedicated process starts its own program again as the guard (child.RunGuard).
const GuardCommand = "__guard"

// Options are what depends on where a worker runs. Logger, Secrets and MissingSecret must be set. Fields without a comment are those of
// host.Options.
type Options struct {
	Logger *slog.Logger
	// Dedicated says that the process only runs this worker. New then changes settings of the Go runtime, and the worker starts a guard
	// process, for which the program must support GuardCommand.
	Dedicated bool
	// Secrets returns the secrets that the plan refers to.
	Secrets secrets.Source
	// MissingSecret tells the user how to add a missing secret, with %[1]s for its name.
	MissingSecret string
	// Letters returns the dead-letter list of a topology. If it fails, the worker logs that and runs without. nil: there is no list.
	Letters func(topology string) (*deadletters.List, error)
	// SharedLetters takes the place of Letters, if another worker has the list.
	SharedLetters deadletters.Store
	// State returns where the state of a topology is kept. nil: state lasts as long as the worker.
	State func(topology string) (host.Commits, error)
	// Spill opens the store to which state spills, on the disk of a directory. nil: all state stays in memory.
	Spill func(dir string, memory int64) (spill.Store, error)
	// SpillDir is the default of gstorm.StateSpillDir; "": the directory for temporary files.
	SpillDir string
	// Compare is that of host.Options. With it, the plan has its rebuild already, and State only has values of that.
	Compare func(ctx context.Context, sink string, result history.Result)

	Print      func(component string, task int, line string)
	Observe    func(t *gstorm.Tuple)
	Levels     *loglevel.Levels
	Queries    *standing.Registry
	Traces     bool
	DrainLimit time.Duration
	HowToCut   string
	Hold       *child.Hold
	Starter    host.Starter
	Share      *host.Share
	Clock      *clock.Manual
	OnError    func(stats.ComponentError)

	PrintInProcess   bool
	StopAtBugs       bool
	CatchUp          bool
	EnforceResources bool
	CostlyCommits    bool
}

// Worker is a host.Worker with its secrets and dead letters.
type Worker struct {
	*host.Worker
	Secrets *secrets.Store
	Letters *deadletters.List // nil: none

	launches atomic.Pointer[map[string]adapters.Launch]
}

// InvalidError says that a topology can't run as it is configured, for example because a secret is missing. Mistakes that validation
// finds are a gstorm.Problems instead.
type InvalidError struct{ Cause error }

// Error returns the text of the cause.
func (e *InvalidError) Error() string { return e.Cause.Error() }

// Unwrap returns the cause.
func (e *InvalidError) Unwrap() error { return e.Cause }

// New makes the worker that runs a plan of a loaded topology. It starts no component: Run does. ctx limits the wait for secrets. If the
// topology is the cause, the error is an *InvalidError.
func New(ctx context.Context, l *Loaded, p *plan.Plan, o Options) (*Worker, error) {
	w := &Worker{}
	w.Adopt(l)
	guard, err := o.dedicate()
	if err != nil {
		return nil, err
	}
	if o.Letters != nil {
		if w.Letters, err = o.Letters(p.Topology); err != nil {
			o.Logger.Warn("dead letters can't be stored", "error", err)
		}
	}
	var commits host.Commits
	if o.State != nil {
		if commits, err = o.State(p.Topology); err != nil {
			return nil, &InvalidError{err}
		}
	}
	w.Secrets, err = secrets.Open(ctx, secrets.Options{Plan: p, Logger: o.Logger, Source: o.Secrets, Missing: o.MissingSecret})
	if err != nil {
		return nil, &InvalidError{err}
	}
	if commits != nil && o.Compare == nil {
		evolved := newEvolving(commits, p, w.Letters, &o)
		if err := evolved.makePlan(l.Connectors(ctx, p, w.Secrets)); err != nil {
			return nil, &InvalidError{errors.Join(w.Secrets.Error(err), w.Secrets.Close())}
		}
		if p, err = evolved.plan.Wire(p); err == nil {
			commits, p = evolved, p.WithRebuild(evolved.plan.Rebuild())
			evolved.wired = p
		}
	} else if commits == nil && slices.ContainsFunc(p.Components, hasUsersCode) { // a shared view would turn on redelivery for these bolts too
		p, err = sharing.Layout{}.Wire(p)
	}
	if err != nil {
		return nil, &InvalidError{errors.Join(err, w.Secrets.Close())}
	}
	w.Worker, err = host.New(host.Options{
		Plan: p, Logger: o.Logger, Levels: o.Levels, Queries: o.Queries, Secrets: w.Secrets, Letters: w.Letters, SharedLetters: o.SharedLetters, Commits: commits, CostlyCommits: o.CostlyCommits, Traces: o.Traces,
		Launch: w.launch, Builtin: l.builtins.New, Libraries: libraries(), Print: o.Print, PrintInProcess: o.PrintInProcess, Observe: o.Observe,
		Guard: guard, Threads: o.Dedicated, Hold: o.Hold, Starter: o.Starter, Share: o.Share, DrainLimit: o.DrainLimit, HowToCut: o.HowToCut, EnforceResources: o.EnforceResources,
		Compare: o.Compare, Clock: o.Clock, OnError: o.OnError, StopAtBugs: o.StopAtBugs, CatchUp: o.CatchUp, Spill: o.spill(p.Config), Machine: o.machine(p.Config), Heap: o.heap(),
	})
	if err != nil {
		return nil, &InvalidError{errors.Join(w.Secrets.Error(err), w.Secrets.Close())}
	}
	return w, nil
}

func hasUsersCode(c plan.Component) bool {
	return c.Implementation.Type != gstorm.BuiltinImplementation
}

// dedicate prepares a dedicated process. It returns the command of the guard. Without a guard the components would outlive a process
// that is killed, so New fails if the program can't find its own file.
func (o *Options) dedicate() (guard []string, err error) {
	if !o.Dedicated {
		return nil, nil
	}
	self, err := os.Executable()
	if err != nil {
		return nil, fmt.Errorf("find gstorm's own file: %w", err)
	}
	gcfloor.Set(gcfloor.Host)
	return []string{self, GuardCommand}, nil
}

// libraries returns the libraries that scripts find which are a component's command: old components in Python end in Split().run().
func libraries() map[string]fs.FS { return map[string]fs.FS{"python": python.Library().Files} }

// Adopt makes the worker start its next processes as l says, because the files have changed. l must describe the same components, and
// stay open until the worker has ended or adopts another.
func (w *Worker) Adopt(l *Loaded) { w.launches.Store(&l.Launches) }

func (w *Worker) launch(c *plan.Component) (host.Launch, error) {
	return host.Launch((*w.launches.Load())[c.ID]), nil
}
