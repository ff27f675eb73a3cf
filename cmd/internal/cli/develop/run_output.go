package develop

import (
	"fmt"
	"os"
	"slices"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/query/job"
	"github.com/gstorm/gstorm/state/disk"
)

// runOutput prints the messages of `gstorm run` between runs, and each run's summary. It implements run.Output.
type runOutput struct {
	env    *command.Env
	report func(error)
	tty    terminal.Options
	form   string   // of the summary: text, full, json or none
	path   string   // of the summary file; "": none
	file   *os.File // the summary file of the current run; nil: none

	topology *gstorm.Topology // of the current run
	hasState bool             // it has --state
	resumes  bool             // its directory has state
}

// newRunOutput reads the flags for the summary.
func (g *group) newRunOutput(c *cli.Context) (*runOutput, error) {
	o := &runOutput{env: g.env, report: g.report, form: c.String("summary"), path: c.Path("summary-file")}
	if !slices.Contains([]string{"text", "full", "json", "none"}, o.form) {
		return nil, command.Usagef(c, "--summary is %q, expected text, full, json or none", o.form)
	}
	o.hasState, o.resumes = c.IsSet("state"), disk.Has(c.Path("state"))
	return o, nil
}

// Loaded implements run.Output.
func (o *runOutput) Loaded(l *launch.Loaded) {
	o.topology = l.Topology
	problems := l.Problems
	endsWithItsState := !o.hasState && !slices.ContainsFunc(l.Topology.Components, isEndlessSpout)
	if o.resumes || endsWithItsState { // each scheduled run would repeat them, and hide the warnings about its input
		problems = job.WithoutUnboundedState(problems)
	}
	o.env.Complain(problems)
	o.env.Note(l.Choice())
}

func isEndlessSpout(c gstorm.Component) bool {
	return c.Kind == gstorm.SpoutKind && !(&plan.Component{Component: c}).Ends()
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
		return terminal.WriteBrief(o.env.Stderr, *s, o.topology, o.tty.SummaryStyle())
	case o.form == "full":
		return terminal.WriteSummary(o.env.Stderr, *s, o.tty.SummaryStyle())
	case o.form == "json":
		return terminal.WriteJSON(o.env.Stdout, *s)
	}
	return nil
}

// Failed implements run.Output.
func (o *runOutput) Failed(err error) { o.report(err) }
