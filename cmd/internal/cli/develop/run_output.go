package develop

import (
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/state/disk"
)

// runOutput prints the messages of `gstorm run` between runs, and each run's summary. It implements run.Output.
type runOutput struct {
	env    *command.Env
	report func(error)
	tty    terminal.Options
	form   string   // of the summary: text, json or none
	path   string   // of the summary file; "": none
	file   *os.File // the summary file of the current run; nil: none

	resumes bool // its directory has state
}

// newRunOutput reads the flags for the summary.
func (g *group) newRunOutput(c *cli.Context) (*runOutput, error) {
	o := &runOutput{env: g.env, report: g.report, form: c.String("summary"), path: c.Path("summary-file")}
	if o.form != "text" && o.form != "json" && o.form != "none" {
		return nil, command.Usagef(c, "--summary is %q, expected text, json or none", o.form)
	}
	o.resumes = disk.Has(c.Path("state"))
	return o, nil
}

// Loaded implements run.Output.
func (o *runOutput) Loaded(l *launch.Loaded) {
	problems := l.Problems
	if o.resumes { // each scheduled run would repeat them, and hide the warnings about its input
		problems = job.WithoutUnboundedState(problems)
	}
	o.env.Complain(problems)
	o.env.Note(l.Choice())
}

// Begin implements run.Output. It creates the summary file before the run, so that a wrong path is reported at once.
func (o *runOutput) Begin() (err error) {
	if o.path == "" {
		return nil
	}
	if o.file, err = os.Create(o.path); err != nil {
		return command.Invalid(fmt.Errorf("--summary-file: %w", err))
	}
	return nil
}

// End implements run.Output.
func (o *runOutput) End(s *stats.Snapshot) (err error) {
	if o.file != nil {
		if s != nil {
			err = terminal.WriteJSON(o.file, *s)
		}
		if closeErr := o.file.Close(); err == nil && closeErr != nil {
			err = fmt.Errorf("write summary: %w", closeErr)
		}
		if err != nil {
			return err
		}
	}
	switch {
	case s == nil:
		return nil
	case o.form == "text":
		return terminal.WriteSummary(o.env.Stderr, *s, o.tty.SummaryStyle())
	case o.form == "json":
		return terminal.WriteJSON(o.env.Stdout, *s)
	}
	return nil
}

// Failed implements run.Output.
func (o *runOutput) Failed(err error) { o.report(err) }
