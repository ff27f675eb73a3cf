package main

import (
	"fmt"
	"os"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// runOutput prints the messages of `gstorm run` between runs, and each run's summary. It implements run.Output.
type runOutput struct {
	p    *program
	tty  terminal.Options
	form string   // of the summary: text, json or none
	path string   // of the summary file; "": none
	file *os.File // the summary file of the current run; nil: none
}

// newRunOutput reads the flags for the summary.
func (p *program) newRunOutput(c *cli.Context) (*runOutput, error) {
	o := &runOutput{p: p, form: c.String("summary"), path: c.Path("summary-file")}
	if o.form != "text" && o.form != "json" && o.form != "none" {
		return nil, usagef(c, "--summary is %q, expected text, json or none", o.form)
	}
	return o, nil
}

// Loaded implements run.Output.
func (o *runOutput) Loaded(l *launch.Loaded) {
	o.p.complain(l.Problems)
	if line := l.Choice(); line != "" {
		_, _ = fmt.Fprintln(o.p.stderr, terminal.Escape(line))
	}
}

// Begin implements run.Output. It creates the summary file before the run, so that a wrong path is reported at once.
func (o *runOutput) Begin() (err error) {
	if o.path == "" {
		return nil
	}
	if o.file, err = os.Create(o.path); err != nil {
		return &invalidError{fmt.Errorf("--summary-file: %w", err)}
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
		return terminal.WriteSummary(o.p.stderr, *s, o.tty.SummaryStyle())
	case o.form == "json":
		return terminal.WriteJSON(o.p.stdout, *s)
	}
	return nil
}

// Failed implements run.Output.
func (o *runOutput) Failed(err error) { o.p.report(err) }
