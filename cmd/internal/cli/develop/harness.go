package develop

import (
	"context"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/internal/load/harness"
	"github.com/gstorm/gstorm/internal/load/launch"
)

// harnessCommand is the hidden subcommand that the test harnesses of the libraries start.
func (g *group) harnessCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "__harness", Hidden: true, Usage: "internal: runs a topology step by step for a test", ArgsUsage: "FILE [-- ARGUMENTS]",
		Flags: source.Flags(), Action: g.harness,
	})
}

func (g *group) harness(c *cli.Context) error {
	s, err := g.loader.Selected(c)
	if err != nil {
		return err
	}
	// The death of the test must not kill this process before it has ended its children. They would inherit an ignored signal.
	broken := make(chan os.Signal, 1)
	signal.Notify(broken, syscall.SIGPIPE)
	defer signal.Stop(broken)
	ctx, stop := signal.NotifyContext(c.Context, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	calls, feed := io.Pipe()
	defer context.AfterFunc(ctx, func() { _ = feed.Close() })()
	go func() { // a read of stdin can't be interrupted, so this goroutine may last until the process exits
		_, err := io.Copy(feed, g.env.Stdin)
		_ = feed.CloseWithError(err)
	}()
	s.WholeQueries = true
	return harness.Serve(ctx, func(ctx context.Context, log *slog.Logger, print func(string)) (*launch.Loaded, error) {
		return g.loader.Load(ctx, s, log, print)
	}, calls, g.env.Stdout)
}
