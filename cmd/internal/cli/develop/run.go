package develop

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/run"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/service/alerting"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/internal/service/otlp"
	"github.com/gstorm/gstorm/internal/sys/memlimit"
	"github.com/gstorm/gstorm/internal/value/stability"
)

func (g *group) runCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "run", Usage: "run a topology on this machine", ArgsUsage: "FILE [-- ARGUMENTS]",
		Description: `Loads the file, checks the topology, and starts a process for every task. The run ends

   - when every spout has reported that it is finished, and every tuple has been handled;
   - with --catch-up, when it has handled what its sources had at the start. Windows stay open for the next run;
   - after the time of --for, or at Ctrl-C or SIGTERM: the spouts stop, and gstorm waits for pending tuple trees, at most
     for the time of --drain-limit. With --state and without that flag it waits a second, and the next run finishes
     the rest. A second Ctrl-C ends everything at once;
   - when code that the file runs after submission shuts it down (RedStorm's on_submit).

A spout that never reports that it is finished runs forever: use --for, or Ctrl-C.

With --watch, gstorm applies your edits during the run. Components whose code has changed get new processes, after the old ones have
handled their tuples. If the topology itself has changed, it is drained and started again. If a file has errors, they are shown and
the old version keeps running. After the run has ended, the next change starts it again.

What the components print goes to stdout. Everything else (log lines, the live table on a terminal, the summary) goes to
stderr. Arguments after -- are passed to the topology.

With --ui the web UI shows the run at http://127.0.0.1:7777, or at the given address (--ui :0 chooses a free port): rates, the
graph, errors, logs and bottlenecks. It can stop the spouts and end the run. Storm's REST API is served under /api/v1. If the run ends
by itself, the web UI shows how and why until Ctrl-C; without a terminal, only while a browser has it open.

If the topology has functions (the built-in spout drpc), the run says where they are called: gstorm call, or curl.

With --state DIR, the run writes checkpoints to DIR. The next run restores the state of the bolts from the last checkpoint, and its
spouts resume from their offsets. gstorm state DIR shows the state.

   gstorm run word_count.rb -- a.txt b.txt
   gstorm run word_count.rb --for 10s --set topology.max.spout.pending=100
   gstorm run word_count.rb --watch
   gstorm run word_count.rb --summary none --summary-file counts.json > words.txt` + stability.Help(stability.Machine, stability.Bucket),
		Flags: append(append(source.Flags(), runFlags()...), source.StateFlags()...), Action: g.run,
	})
}

func runFlags() []cli.Flag {
	return []cli.Flag{
		&cli.DurationFlag{Name: "for", Usage: "stop the spouts after `TIME` (10s, 1m30s), handle pending tuples, and end", DefaultText: "no limit"},
		&cli.BoolFlag{Name: "until-finished", Usage: "run until every spout has finished; this is the default", DisableDefaultText: true},
		&cli.BoolFlag{Name: "catch-up", Usage: "with --state, handle what the sources have now, take a checkpoint and end, without closing a window", DisableDefaultText: true},
		&cli.DurationFlag{Name: "drain-limit", Usage: "wait at most `TIME` for pending trees at the end", DefaultText: "the topology's message timeout"},
		&cli.StringFlag{Name: "log-level", Value: "info", Usage: "show log lines of `LEVEL` and above: debug, info, warn, error"},
		&cli.StringFlag{Name: "log-format", Value: "text", Usage: "log as `FORMAT`: text on stderr, or json on stdout, with what components print and without a summary"},
		&cli.PathFlag{Name: "termination-log", Usage: "if the run fails, also write the error to `FILE`, such as Kubernetes' /dev/termination-log"},
		&cli.StringFlag{Name: "summary", Value: "text", Usage: "show the summary at the end as `FORM`: text on stderr, full for the counts of all components, json on stdout, or none"},
		&cli.PathFlag{Name: "summary-file", Usage: "also write the summary as JSON into `FILE`"},
		&cli.StringFlag{Name: "debug", Usage: "start `COMPONENT` with one task that waits for a debugger of its language; timeouts are off"},
		&cli.IntFlag{Name: "debug-port", Value: 9229, Usage: "`PORT` on 127.0.0.1 where the component waits for the debugger"},
		&cli.PathFlag{Name: "secrets", Usage: "read the topology's secrets from `FILE`, with lines NAME=VALUE", DefaultText: "from variables GSTORM_SECRET_NAME"},
		&cli.PathFlag{Name: "state", Usage: "checkpoint the topology's state in the directory `DIR`, or at s3://BUCKET/PREFIX; the next run with it resumes from the last checkpoint", DefaultText: "state ends with the run"},
		&cli.StringFlag{Name: "from-savepoint", Usage: "start the new directory of --state from the savepoint in `FILE`; the same command line later resumes from its last checkpoint"},
		&cli.StringFlag{Name: "handover", Usage: "take over the state in a bucket from a run with the same `NAME` while that runs, and stand by after handing over to another", DefaultText: "wait for the other run to end"},
		&cli.StringFlag{Name: "instance", Usage: "`NAME` of this run's container or allocation, where runs share a host name; after a failed trial, a run with the same name does not take over again", DefaultText: "the host name"},
		&cli.DurationFlag{Name: "trial", Value: 5 * time.Second, Usage: "after a handover, give the state back if a component crashes or only fails within `TIME`"},
		&cli.StringFlag{Name: "share", Usage: "share the tasks with the other runs of --handover that have the same `REVISION`, instead of taking over from them", DefaultText: "one run has all tasks"},
		&cli.StringFlag{Name: "share-ip", Value: "127.0.0.1", Usage: "accept the runs of --share at the address `IP` of this machine, on free ports"},
		&cli.StringSliceFlag{Name: "share-port", Usage: "with --share and --ui, pass connections from one port to the run whose spout listens at another: `FROM:TO`, repeatable"},
		&cli.UintFlag{Name: "share-millicpu", Usage: "with --share, have autoscaling count `N` thousandths of a processor for this run", DefaultText: "all that it can use"},
		&cli.DurationFlag{Name: "linger", Usage: "with --share, continue for up to `TIME` after SIGTERM, until another run replaces this one"},
		source.AcceptLossFlag(),
		source.ResnapshotFlag(),
		&cli.PathFlag{Name: "cpuprofile", Usage: "write a CPU profile of gstorm itself, for go tool pprof, to `FILE`"},
		&cli.PathFlag{Name: "memprofile", Usage: "write a memory profile of gstorm itself to `FILE` at the end"},
		&cli.BoolFlag{Name: "watch", Usage: "restart what changes when a file in FILE's directory or below is saved; no tuples are lost", DisableDefaultText: true},
		&cli.StringFlag{Name: "ui", Usage: "serve the web UI at `ADDR`, which is optional; other machines can't reach the default", DefaultText: command.PageAddress},
		&cli.StringFlag{Name: "ui-token", EnvVars: []string{"GSTORM_UI_TOKEN"}, Usage: "require the token `SECRET` at the address of --ui, except for health checks", DefaultText: "none"},
		&cli.StringFlag{Name: "drpc", Usage: "accept the calls of functions at `ADDR` (Storm's port is 3774)", DefaultText: "the address of the web UI"},
		&cli.StringFlag{Name: "drpc-thrift", Usage: "accept the calls of Storm's Thrift clients, such as its DRPCClient, at `ADDR` (Storm's port is 3772)", DefaultText: "none"},
		&cli.PathFlag{Name: "webhooks", EnvVars: []string{"GSTORM_WEBHOOKS"}, Usage: "send alerts to the webhooks in `FILE`, one a line: json, slack or alertmanager, and a URL", DefaultText: "none"},
		&cli.StringFlag{Name: "otlp", Usage: "send traces to the OpenTelemetry collector at `URL` (http://127.0.0.1:4318)", DefaultText: "OTEL_EXPORTER_OTLP_ENDPOINT"},
		&cli.BoolFlag{Name: "no-table", Usage: "show no live table, only log lines", DisableDefaultText: true},
	}
}

// executionOptions reads the flags that run shares with component and complete.
func (g *group) executionOptions(c *cli.Context) run.ExecutionOptions {
	return run.ExecutionOptions{
		Limit: c.Duration("for"), DrainLimit: c.Duration("drain-limit"), Secrets: secrets.Given(g.env.Getenv, c.Path("secrets")),
	}
}

// logLevel reads the flag --log-level.
func logLevel(c *cli.Context) (level slog.Level, err error) {
	if err := level.UnmarshalText([]byte(c.String("log-level"))); err != nil {
		return level, command.Usagef(c, "--log-level is %q, expected debug, info, warn or error", c.String("log-level"))
	}
	return level, nil
}

// runOptions reads the flags of run, except those for the output.
func (g *group) runOptions(c *cli.Context) (o run.Options, err error) {
	o = run.Options{
		ExecutionOptions: g.executionOptions(c), Watch: c.Bool("watch"), Debug: c.String("debug"), DebugPort: c.Int("debug-port"), State: c.Path("state"), Builtins: g.loader.Builtins.Outline, NewBuiltin: g.loader.Builtins.New,
		Export: otlp.Wanted(c.String("otlp"), g.env.Getenv) != "", Collector: c.String("otlp"),
	}
	if o.Webhooks, err = alerting.ReadWebhooks(c.Path("webhooks")); err != nil {
		return o, command.Invalid(err)
	}
	for _, name := range []string{"for", "drain-limit"} {
		if c.IsSet(name) && c.Duration(name) <= 0 {
			return o, command.Usagef(c, "--%s is %v, it must be more than 0", name, c.Duration(name))
		}
	}
	if o.Savepoint = c.String("from-savepoint"); c.IsSet("from-savepoint") && (o.Savepoint == "" || o.State == "") {
		return o, command.Usagef(c, "--from-savepoint needs the file of a savepoint, and --state with a new directory for the checkpoints that follow")
	}
	if o.Watch && bucket.IsURL(o.State) {
		return o, command.Usagef(c, "--watch needs a directory as --state, not a bucket")
	}
	if o.Handover, o.Trial = c.String("handover"), c.Duration("trial"); c.IsSet("handover") && (o.Handover == "" || !bucket.IsURL(o.State)) {
		return o, command.Usagef(c, "--handover needs a name, and --state s3://BUCKET/PREFIX")
	}
	if c.IsSet("trial") && (o.Handover == "" || o.Trial < 0) {
		return o, command.Usagef(c, "--trial needs --handover, and a time of 0 or more")
	}
	if o.Instance = c.String("instance"); c.IsSet("instance") && (o.Handover == "" || o.Instance == "") {
		return o, command.Usagef(c, "--instance needs a name, and --handover")
	}
	o.Share, o.ShareIP, o.Linger = c.String("share"), c.String("share-ip"), c.Duration("linger")
	o.ShareCPUs = float64(c.Uint("share-millicpu")) / 1000
	if (c.IsSet("share") || c.IsSet("share-ip") || c.IsSet("share-millicpu") || c.IsSet("linger")) && (o.Share == "" || o.Handover == "") {
		return o, command.Usagef(c, "--share needs a revision and --handover, and --share-ip, --share-millicpu and --linger need --share")
	}
	for _, text := range c.StringSlice("share-port") {
		relay, err := run.ParseRelay(text)
		if err != nil {
			return o, command.Usagef(c, "--share-port: %v", err)
		}
		if o.Share == "" || c.String("ui") == "" {
			return o, command.Usagef(c, "--share-port needs --share and --ui")
		}
		o.Relays = append(o.Relays, relay)
	}
	if ip, err := netip.ParseAddr(o.ShareIP); o.Share != "" && (err != nil || ip.IsUnspecified()) {
		return o, command.Usagef(c, "--share-ip is %q, expected the IP address at which the other runs reach this machine", o.ShareIP)
	}
	if c.IsSet("for") && c.Bool("until-finished") {
		return o, command.Usagef(c, "--for and --until-finished exclude each other")
	}
	if o.CatchUp = c.Bool("catch-up"); o.CatchUp && o.State == "" {
		return o, command.Usagef(c, "--catch-up needs --state, which keeps the offsets and the open windows for the next run")
	}
	for _, name := range []string{"until-finished", "watch", "handover"} {
		if o.CatchUp && c.IsSet(name) {
			return o, command.Usagef(c, "--catch-up and --%s exclude each other", name)
		}
	}
	if o.LogLevel, err = logLevel(c); err != nil {
		return o, err
	}
	if format := c.String("log-format"); format != "text" && format != "json" {
		return o, command.Usagef(c, "--log-format is %q, expected text or json", format)
	}
	if o.Token = strings.TrimSpace(c.String("ui-token")); c.IsSet("ui-token") && (o.Token == "" || strings.ContainsFunc(o.Token, func(r rune) bool { return r <= ' ' || r > '~' })) {
		return o, command.Usagef(c, "--ui-token or GSTORM_UI_TOKEN needs ASCII letters, digits and punctuation, without spaces")
	}
	o.UsualAddress = command.PageAddress
	for _, flag := range []struct {
		name    string
		address *string
	}{{"ui", &o.Page}, {"drpc", &o.Functions}, {"drpc-thrift", &o.Thrift}} {
		if !c.IsSet(flag.name) {
			continue
		}
		if *flag.address, err = command.ListenAddress(c.String(flag.name)); err != nil {
			return o, command.Usagef(c, "--%s is %q, expected HOST:PORT or :PORT: %v", flag.name, c.String(flag.name), err)
		}
	}
	if o.Collector != "" {
		if err := otlp.CheckURL(o.Collector); err != nil {
			return o, command.Usagef(c, "--otlp: %v", err)
		}
	}
	return o, nil
}

// run is `gstorm run`.
func (g *group) run(c *cli.Context) error {
	err := g.runTopology(c)
	if path := c.Path("termination-log"); err != nil && path != "" {
		if unwritten := writeTermination(path, err); unwritten != nil {
			g.env.Note(fmt.Sprintf("gstorm: --termination-log: %v", unwritten))
		}
	}
	return err
}

func (g *group) runTopology(c *cli.Context) (err error) {
	s, err := g.loader.Selected(c)
	if err != nil {
		return err
	}
	o, err := g.runOptions(c)
	if err != nil {
		return err
	}
	out, err := g.newRunOutput(c)
	if err != nil {
		return err
	}
	signals, resized := make(chan os.Signal, 2), make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	defer signal.Stop(signals)
	signal.Notify(resized, syscall.SIGWINCH)
	defer signal.Stop(resized)
	tty := terminal.Detect(g.env.Stdout, g.env.Stderr, g.env.Getenv)
	tty.Resized, tty.Table = resized, tty.Table && !c.Bool("no-table")
	out.tty = tty
	o.Screen = terminal.NewScreen(tty)
	o.Logger = slog.New(terminal.NewHandler(o.Screen.Log(), o.LogLevel, tty.Colour))
	o.Stay = tty.Size != nil
	o.StopAtBugs = tty.Size != nil && !o.Watch && o.Debug == "" // with these, the user is about to fix the bug
	if c.String("log-format") == "json" {
		screen := terminal.NewScreen(terminal.Options{Out: g.env.Stdout, Err: g.env.Stderr})
		o.Logger, o.Printed = jsonLogger(screen, o.LogLevel), jsonLogger(screen, slog.LevelInfo)
		own := *g.env
		own.Stderr = records{o.Printed}
		o.Screen, out.env = terminal.NewScreen(terminal.Options{Out: own.Stdout, Err: own.Stderr}), &own
		if out.report = func(err error) { o.Printed.Error(messageOf(err)) }; !c.IsSet("summary") {
			out.form = "none"
		}
		defer func() {
			if err != nil && !errors.As(err, new(*run.ShownError)) {
				out.report(err)
				err = &run.ShownError{Cause: err}
			}
		}()
	}
	memlimit.Follow()
	o.File, o.Signals, o.Output = s.Request.File, signals, out
	o.Load = func(ctx context.Context, log *slog.Logger, print func(string)) (*launch.Loaded, error) {
		return g.loader.Load(ctx, s, log, print)
	}
	return profiles{cpu: c.Path("cpuprofile"), memory: c.Path("memprofile")}.around(func() error { return run.Run(c.Context, o) })
}
