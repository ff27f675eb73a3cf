package develop

import (
	"errors"
	"fmt"
	"log/slog"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/run"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/load/verify"
	"github.com/gstorm/gstorm/internal/model/dbtable"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/spill/lsm"
	"github.com/gstorm/gstorm/internal/sys/shellword"
)

// jobFlags returns the flags of verify that the repair needs too.
func jobFlags() []cli.Flag {
	isOfBackfill := func(f cli.Flag) bool { return slices.Contains([]string{"first", "write"}, f.Names()[0]) }
	return append(slices.DeleteFunc(source.Flags(), isOfBackfill),
		&cli.StringFlag{Name: "state", Usage: "the job's checkpoints are in `DIR` or at an s3:// URL"},
		&cli.PathFlag{Name: "secrets", Usage: "read secrets from `FILE`, as run does"},
	)
}

func (g *group) verifyCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "verify", Usage: "compute a job's tables again, and compare them with its sinks and views", ArgsUsage: "FILE --state DIR [-- ARGUMENTS]",
		Description: `Reads the job's sources again up to the offsets of its last checkpoint, and prints the rows that are missing, extra or different
in each table. The last line is the command that repairs them. Nothing is written, and the job may run meanwhile. Your functions are called again.

The exit code is 0 if all tables are equal, and 1 if one differs or could not be compared.

   gstorm verify billing.sql --state kept
   gstorm verify billing.sql --state kept --only bills --since 2026-03-01`,
		Flags: append(jobFlags(),
			&cli.StringSliceFlag{Name: "only", Usage: "compare only the sink or view `NAME`; repeatable"},
			&cli.StringFlag{Name: "since", Usage: "compare only the rows from the date or `TIME` on"},
			&cli.StringSliceFlag{Name: "accept", Usage: "compare a table although its result may differ for `REASON`, such as clock; repeatable"},
			&cli.BoolFlag{Name: "json", Usage: "print one JSON object: equal, checkpoint, outputs, repair", DisableDefaultText: true},
		),
		Action: g.verify,
	})
}

func (g *group) verify(c *cli.Context) error {
	s, err := g.loader.Selected(c)
	if err != nil {
		return err
	}
	if c.String("state") == "" {
		return command.Usagef(c, "--state is missing: it is the directory that the job runs with")
	}
	tty := terminal.Detect(g.env.Stdout, g.env.Stderr, g.env.Getenv)
	progress := &verifyProgress{env: g.env, isTerminal: tty.Size != nil, shownAt: time.Now()}
	log := slog.New(terminal.NewHandler(progress, slog.LevelWarn, tty.Colour))
	given := secrets.Given(g.env.Getenv, c.Path("secrets"))
	dbtable.UseSecrets(given)
	s.WholeQueries = true
	l, err := g.loader.Load(c.Context, s, log, nil)
	if err != nil {
		return err
	}
	defer l.Close()
	if err := l.Invalid(); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(c.Context, syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	report, err := verify.Run(ctx, l, verify.Options{
		State: c.String("state"), Names: c.StringSlice("only"), Calls: progress.announce, Progress: progress.show,
		Worker: launch.Options{Logger: log, Dedicated: true, Secrets: given, MissingSecret: secrets.HowToGive, Spill: lsm.Open, Print: func(string, int, string) {}},
	})
	if progress.clear(); err != nil {
		return err
	}
	if err := g.printReport(c, report); err != nil || report.IsEqual() {
		return err
	}
	return &run.ShownError{Cause: errors.New("the tables are not known to be equal")}
}

func (g *group) printReport(c *cli.Context, report *verify.Report) error {
	repair := ""
	if report.Repair != nil {
		repair = g.repairCommand(c, report.Repair)
	}
	if c.Bool("json") {
		return g.env.PrintJSON(struct {
			IsEqual bool `json:"equal"`
			*verify.Report
			Repair string `json:"repair,omitempty"`
		}{report.IsEqual(), report, repair})
	}
	lines := report.Lines()
	if repair != "" {
		heading := "to repair them"
		if report.IsRefused {
			heading += " once you have resolved what the notes say about its refusal"
		}
		if report.IsRunning {
			heading += ", stop the job and start it with"
		}
		lines = append(lines, heading+":", repair)
	}
	for i := range lines {
		lines[i] = terminal.Escape(lines[i])
	}
	_, err := fmt.Fprintln(g.env.Stdout, strings.Join(lines, "\n"))
	return err
}

// repairCommand returns the command line that runs the verified job with further arguments.
func (g *group) repairCommand(c *cli.Context, arguments []string) string {
	words := []string{"gstorm", "run", c.Args().First()}
	for _, flag := range jobFlags() {
		name := flag.Names()[0]
		switch _, isRepeatable := flag.(*cli.StringSliceFlag); {
		case !c.IsSet(name):
		case isRepeatable:
			for _, value := range c.StringSlice(name) {
				words = append(words, "--"+name, value)
			}
		case c.Value(name) == true:
			words = append(words, "--"+name)
		default:
			words = append(words, "--"+name, fmt.Sprint(c.Value(name)))
		}
	}
	if words = append(words, arguments...); len(g.env.Arguments) > 0 {
		words = slices.Concat(words, []string{"--"}, g.env.Arguments)
	}
	for i, word := range words {
		words[i] = shellword.Quote(word)
	}
	return strings.Join(words, " ")
}
