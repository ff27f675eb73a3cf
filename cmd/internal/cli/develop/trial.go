package develop

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cmd/internal/cli/run"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	tuples "github.com/gstorm/gstorm/internal/load/trial"
)

// trial is a run whose result is what the components emit. What they print goes to stderr with the log, there is no
// live table, and the file's code for after the submission does not run.
type trial struct {
	loader  *source.Loader
	options run.ExecutionOptions
}

// trialFlags returns the flags that component and complete share with run.
func trialFlags() []cli.Flag {
	var flags []cli.Flag
	for _, f := range runFlags() {
		switch f.Names()[0] {
		case "for", "drain-limit", "log-level", "secrets":
			flags = append(flags, f)
		}
	}
	return append(source.Flags(), flags...)
}

func (g *group) newTrial(c *cli.Context) (*trial, error) {
	level, err := logLevel(c)
	if err != nil {
		return nil, err
	}
	tty := terminal.Detect(g.env.Stdout, g.env.Stderr, g.env.Getenv)
	tty.Table = false
	t := &trial{loader: g.loader, options: g.executionOptions(c)}
	t.options.Undriven = true
	t.options.Screen = terminal.NewScreen(tty)
	t.options.Logger = slog.New(terminal.NewHandler(t.options.Screen.Log(), level, tty.Colour))
	t.options.Print = func(_ string, _ int, line string) { t.print(line) }
	return t, nil
}

// print shows a line that a file or a component prints.
func (t *trial) print(line string) {
	_, _ = fmt.Fprintln(t.options.Screen.Log(), terminal.Escape(line))
}

func (t *trial) load(ctx context.Context, s launch.Selection) (*launch.Loaded, error) {
	s.WholeQueries = true
	return t.loader.Load(ctx, s, t.options.Logger, t.print)
}

// prepare creates the execution of l, whose topology may differ from the file's. observe receives the tuples that
// components emit.
func (t *trial) prepare(l *launch.Loaded, observe func(*gstorm.Tuple)) (*run.Execution, error) {
	if err := l.Invalid(); err != nil {
		return nil, err
	}
	l.Topology = tuples.Subscribed(l.Topology)
	o := t.options
	o.Observe = observe
	return run.New(l, o)
}

// run runs e to its end, or until a signal ends it.
func (t *trial) run(ctx context.Context, e *run.Execution) error {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	defer signal.Stop(signals)
	return e.Run(ctx, signals)
}
