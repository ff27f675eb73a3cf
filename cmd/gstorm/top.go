package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/cli/terminal"
	"github.com/gstorm/gstorm/monitor"
)

// answerOfTop is how long top waits for a response.
const answerOfTop = 10 * time.Second

func (p *program) topCommand() *cli.Command {
	return p.command(cli.Command{
		Name: "top", Usage: "watch a cluster, a topology or a run in the full terminal", ArgsUsage: "[NAME]",
		Description: `Shows the problems, topologies and nodes of a cluster; or a topology's components, its bottleneck with advice,
and the last errors; or a component's tasks. The numbers are those of the web page. ? shows the keys. Without
a terminal, or with --once, it prints the current state and exits.

   gstorm top                             the cluster of the agent on this machine
   gstorm top word_count                  one of its topologies
   gstorm top --run                       the gstorm run --ui on this machine`,
		Flags: clusterFlags(
			runFlag(),
			&cli.BoolFlag{Name: "once", Usage: "print the current state and exit", DisableDefaultText: true},
			jsonFlag(),
		),
		Action: p.asked([]string{"[NAME]"}, p.top),
	})
}

// top is `gstorm top`.
func (p *program) top(c *cli.Context, ask *api.Client) error {
	ctx, stop := signal.NotifyContext(c.Context, syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	at := terminal.Place{Topology: c.Args().First()}
	if c.IsSet("run") && at.Topology == "" {
		var o monitor.Overview
		if err := ask.Document(ctx, pathOf(at), &o); err != nil {
			return withHint(c, err)
		}
		if len(o.Topologies) == 1 { // skip the overview
			at.Topology = o.Topologies[0].Name
		}
	}
	if c.Bool("json") {
		var document json.RawMessage
		if err := ask.Document(ctx, pathOf(at), &document); err != nil {
			return withHint(c, err)
		}
		return p.printJSON(document)
	}
	first, err := documentOf(ctx, ask, at)
	if err != nil {
		return withHint(c, err)
	}
	screen := terminal.DetectFullScreen(p.stdin, p.stdout, p.getenv)
	if screen == nil || c.Bool("once") {
		return terminal.WriteTop(p.stdout, at, first, terminal.Detect(p.stdout, p.stdout, p.getenv).SummaryStyle())
	}
	resized := make(chan os.Signal, 1)
	signal.Notify(resized, syscall.SIGWINCH)
	defer signal.Stop(resized)
	screen.Resized = resized
	t := terminal.NewTop(at, screen.Colour)
	t.Take(at, first, nil)
	return screen.Show(ctx, t, func(ctx context.Context, at terminal.Place) (any, error) {
		document, err := documentOf(ctx, ask, at)
		return document, withHint(c, err)
	})
}

// runOrCluster returns the client for a run if --run is set, and otherwise for a cluster. The flags for tokens and TLS do
// not apply to a run.
func (p *program) runOrCluster(c *cli.Context) (*api.Client, error) {
	if !c.IsSet("run") {
		return p.client(c)
	}
	address, err := listenAddress(c.String("run"))
	if err != nil {
		return nil, usagef(c, "--run: %v", err)
	}
	return api.NewClient(address), nil
}

// withHint names the likely cause in the error if a run does not answer.
func withHint(c *cli.Context, err error) error {
	var nobody *api.UnreachableError
	if c.IsSet("run") && errors.As(err, &nobody) && len(nobody.Tries) > 0 {
		return fmt.Errorf("no gstorm run --ui answers at %s, or it has ended: %w", nobody.Tries[0].Address, nobody.Tries[0].Err)
	}
	return err
}

// pathOf returns the path of a place's document.
func pathOf(at terminal.Place) string {
	switch {
	case at.Topology == "":
		return "/v1/overview"
	case at.Component == "":
		return "/v1/topologies/" + url.PathEscape(at.Topology) + "/view"
	}
	return "/v1/topologies/" + url.PathEscape(at.Topology) + "/components/" + url.PathEscape(at.Component) + "/view"
}

func documentOf(ctx context.Context, ask *api.Client, at terminal.Place) (any, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, answerOfTop, fmt.Errorf("no answer within %v", answerOfTop))
	defer cancel()
	var document any
	switch {
	case at.Topology == "":
		document = &monitor.Overview{}
	case at.Component == "":
		document = &monitor.TopologyView{}
	default:
		document = &monitor.ComponentDetail{}
	}
	return document, ask.Document(ctx, pathOf(at), document)
}
