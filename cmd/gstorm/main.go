// Command gstorm runs Storm topologies from one file. See `gstorm help`.
package main

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/gstorm/gstorm/adapters"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/servers"
	"github.com/gstorm/gstorm/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/sys/reaper"
)

func main() {
	if code, ran := reaper.Run(); ran {
		os.Exit(code)
	}
	os.Exit(execute(context.Background(), os.Args, os.Stdin, os.Stdout, os.Stderr))
}

// execute runs gstorm with all built-in adapters and components, and returns the exit code. args[0] is the program's
// name.
func execute(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	p := &program{
		stdin: stdin, stdout: stdout, stderr: stderr, getenv: os.Getenv,
		adapters: launch.Adapters(), builtins: builtin.All().With(servers.Definitions()...),
	}
	return p.main(ctx, args)
}

func (p *program) main(ctx context.Context, args []string) int {
	app := p.app()
	args, p.arguments = arrange(app, args)
	return p.report(app.RunContext(ctx, args))
}

// program is one run of the command, with its inputs and outputs.
type program struct {
	stdin          io.Reader
	stdout, stderr io.Writer
	getenv         func(string) string
	adapters       []adapters.Adapter
	builtins       builtin.Catalog
	arguments      []string // of the topology: those after --
}

// log returns the logger of commands that run no topology. It shows what a file logs while it is loaded.
func (p *program) log() *slog.Logger {
	colour := terminal.Detect(p.stdout, p.stderr, p.getenv).Colour
	return slog.New(terminal.NewHandler(p.stderr, slog.LevelInfo, colour))
}

// print writes text to stdout, with control characters escaped.
func (p *program) print(format string, args ...any) error {
	if _, err := fmt.Fprint(p.stdout, terminal.Escape(fmt.Sprintf(format, args...))); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}
