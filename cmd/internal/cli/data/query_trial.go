package data

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/adapters/sqlfile"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/run"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// testQuery runs a query, or those of a file, over files, and prints the answers.
func (g *group) testQuery(c *cli.Context, text string, files []string) error {
	if c.IsSet("name") || c.IsSet("run") {
		return command.Usagef(c, "--name and --run are not for test, which needs no topology")
	}
	name := "query"
	if text == "-" || strings.EqualFold(filepath.Ext(text), ".sql") {
		name = text
		read, err := g.queryFile(text)
		if err != nil {
			return err
		}
		text = read
	}
	topology, err := sqlfile.Topology(name, text, files)
	if err != nil {
		return err
	}
	g.env.Complain(topology.Problems)
	topology.Config = gstorm.Config{gstorm.RetryMax: 1} // a tuple that fails would fail again
	tty := terminal.Detect(g.env.Stdout, g.env.Stderr, g.env.Getenv)
	tty.Table = false
	screen := terminal.NewScreen(tty)
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	defer signal.Stop(signals)
	return run.Run(c.Context, run.Options{
		ExecutionOptions: run.ExecutionOptions{
			Undriven: true, Screen: screen, Logger: slog.New(terminal.NewHandler(screen.Log(), slog.LevelWarn, tty.Colour)), Secrets: secrets.Given(g.env.Getenv, ""),
		},
		File: name, Signals: signals, Output: noOutput{},
		Load: func(ctx context.Context, log *slog.Logger, print func(string)) (*launch.Loaded, error) {
			return g.loader.Launcher().Take(ctx, topology, launch.Selection{Request: adapters.Request{File: name, Logger: log, Print: print}, WholeQueries: true})
		},
	})
}

// noOutput shows nothing of a run but its errors.
type noOutput struct{}

// Loaded implements run.Output.
func (noOutput) Loaded(*launch.Loaded) {}

// Begin implements run.Output.
func (noOutput) Begin() error { return nil }

// End implements run.Output.
func (noOutput) End(s *stats.Snapshot) error {
	if s != nil && len(s.Errors) > 0 {
		return errors.New("some tuples could not be handled, so answers may be missing")
	}
	return nil
}

// Failed implements run.Output.
func (noOutput) Failed(error) {}
