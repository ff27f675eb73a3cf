// Package local runs a topology inside a program, with the same code as `gstorm run`. Components in Go run as
// goroutines. Commands and components from files in Ruby, Python, JavaScript and Go run as child processes. Built-in
// components are available too.
//
//	t := gstorm.NewBuilder("words")
//	t.Spout("lines", func() gstorm.Spout { return &Lines{} }).Output("default", "line")
//	t.Bolt("count", func() gstorm.Bolt { return &Count{} }).From("lines", "", gstorm.Shuffle)
//	summary, err := local.Run(ctx, t.Topology(), local.Options{})
package local

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// Options configure a run. The zero value is valid.
type Options struct {
	// Config overrides the topology's configuration, like --set of gstorm run.
	Config gstorm.Config
	// Logger receives log messages and errors of components, and what they write to stderr. nil: slog.Default.
	Logger *slog.Logger
	// Print receives each line that components in child processes print, from any goroutine. nil: the lines go to
	// stdout.
	Print func(line string)
	// Observe receives every tuple that a component emits on a declared stream, before its consumers do, from any
	// goroutine. The tuple is only valid during the call, but its values may be kept. nil: not used.
	Observe func(t *gstorm.Tuple)
	// DrainLimit limits how long the end of a run waits for pending trees, and then for the bolts. 0: the message
	// timeout.
	DrainLimit time.Duration
	// Connectors are built-in components that the topology may use besides those that every program has, such as
	// kafka.Definitions(). Each brings the library of its server into the program.
	Connectors []catalog.Definition
}

// builtins returns the built-in components that the topology may use.
func (o Options) builtins() builtin.Catalog { return builtin.All().With(o.Connectors...) }

func (o Options) complete() Options {
	if o.Logger == nil {
		o.Logger = slog.Default()
	}
	if o.Print == nil {
		o.Print = func(line string) { _, _ = fmt.Println(line) }
	}
	return o
}

// Summary has the counts and errors of a run, which gstorm run shows at its end.
type Summary = stats.Snapshot

// Run runs a topology until all spouts have finished and all tuples are handled, or until ctx ends. In that case it
// stops the spouts, waits for pending trees up to the drain limit, and ends the bolts in the order of the flow. The
// error is nil in both cases, even if tuples were lost: Summary.Loss returns how many, and why. The Summary is not
// nil if anything ran. Other errors:
//   - gstorm.Problems: the topology, or a file with one of its components, is invalid; nothing was started;
//   - any other error: the topology could not start, for example because a secret is missing, or it has failed because
//     a component could not continue.
//
// When Run returns, all its goroutines and processes have ended. If the program itself is killed, its child processes
// see the end of their input and exit.
func Run(ctx context.Context, t *gstorm.Topology, o Options) (*Summary, error) {
	o = o.complete()
	topology := *t
	topology.Components = slices.Clone(t.Components) // they are changed below
	topology.Config = t.Config.Merge(o.Config)
	loaded, err := launch.Loader{Adapters: launch.Adapters(), Builtins: o.builtins()}.Take(ctx, &topology, launch.Selection{Request: o.request()})
	if err != nil {
		return nil, err
	}
	if err := loaded.Invalid(); err != nil {
		return nil, errors.Join(err, loaded.Close())
	}
	summary, err := run(ctx, loaded, o)
	return summary, errors.Join(err, loaded.Close())
}

// request returns the request for the files of components.
func (o Options) request() adapters.Request {
	return adapters.Request{Logger: o.Logger, Print: o.Print, Args: os.Args[1:]}
}

func run(ctx context.Context, l *launch.Loaded, o Options) (*Summary, error) {
	p, err := plan.Build(l.Topology, "", nil)
	if err != nil {
		return nil, err
	}
	w, err := launch.New(ctx, l, p, launch.Options{
		Logger: o.Logger, Secrets: secrets.Given(os.Getenv, ""), MissingSecret: secrets.HowToGive, Letters: deadletters.OfRun,
		Print: func(_ string, _ int, line string) { o.Print(line) }, Observe: o.Observe, DrainLimit: o.DrainLimit,
	})
	if err != nil {
		return nil, err
	}
	stop := context.AfterFunc(ctx, func() { w.Drain("the context has ended") })
	defer stop()
	err = w.Run(context.WithoutCancel(ctx))
	summary := w.Snapshot()
	return &summary, err
}
