// Package command has what all commands of gstorm share: the streams and the environment, errors and their exit codes, common flags, and
// the client of a cluster or a run.
package command

import (
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"text/tabwriter"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/query/job"
)

// Env is the input, the output and the environment of one command line.
type Env struct {
	Stdin          io.Reader
	Stdout, Stderr io.Writer
	Getenv         func(string) string
	// Arguments are the words after --, which belong to the topology.
	Arguments []string
}

// PrintJSON prints v as indented JSON.
func (env *Env) PrintJSON(v any) error {
	e := env.JSONLines()
	e.SetIndent("", "  ")
	return e.Encode(v)
}

// JSONLines returns an encoder that prints one JSON document a line.
func (env *Env) JSONLines() *json.Encoder {
	e := json.NewEncoder(env.Stdout)
	e.SetEscapeHTML(false)
	return e
}

// PrintTable prints a table. The first row has the titles.
func (env *Env) PrintTable(rows [][]string) error {
	table := tabwriter.NewWriter(env.Stdout, 0, 0, 2, ' ', 0)
	for _, row := range rows {
		for i, cell := range row {
			if i > 0 {
				_, _ = fmt.Fprint(table, "\t")
			}
			_, _ = fmt.Fprint(table, terminal.Escape(cell))
		}
		_, _ = fmt.Fprintln(table)
	}
	if err := table.Flush(); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// Age returns the time since t in at most two units, such as 5m10s.
func Age(t time.Time) string {
	switch d := time.Since(t); {
	case t.IsZero():
		return "-"
	case d < 0:
		return "0s"
	case d < time.Minute:
		return fmt.Sprintf("%ds", int(d.Seconds()))
	case d < time.Hour:
		return fmt.Sprintf("%dm%ds", int(d.Minutes()), int(d.Seconds())%60)
	case d < 48*time.Hour:
		return fmt.Sprintf("%dh%dm", int(d.Hours()), int(d.Minutes())%60)
	default:
		return fmt.Sprintf("%dd", int(d.Hours()/24))
	}
}

// Complain writes problems to stderr in the format of compilers, one a line.
func (env *Env) Complain(problems gstorm.Problems) {
	problems = job.Summarize(problems)
	for _, problem := range problems {
		_, _ = fmt.Fprintln(env.Stderr, terminal.Escape(problem.String()))
	}
}

// Logger returns the logger of commands that run no topology. It shows what a file logs while it is loaded.
func (env *Env) Logger() *slog.Logger {
	colour := terminal.Detect(env.Stdout, env.Stderr, env.Getenv).Colour
	return slog.New(terminal.NewHandler(env.Stderr, slog.LevelInfo, colour))
}

// Printf writes text to stdout, with control characters escaped.
func (env *Env) Printf(format string, args ...any) error {
	if _, err := fmt.Fprint(env.Stdout, terminal.Escape(fmt.Sprintf(format, args...))); err != nil {
		return fmt.Errorf("print: %w", err)
	}
	return nil
}

// Dash returns "-" for an empty cell of a table.
func Dash(text string) string {
	if text == "" {
		return "-"
	}
	return text
}

// WriteEnd prints how a topology ended.
func (env *Env) WriteEnd(t *api.Topology) {
	_, _ = fmt.Fprintf(env.Stdout, "%s (%s), version %d, submitted %s%s, ended %s: %s\n", terminal.Escape(t.Name), terminal.Escape(t.ID), t.Version,
		t.Submitted.Local().Format(time.DateTime), By(t.By), t.End.At.Local().Format(time.DateTime), terminal.Escape(t.State))
	if trees := t.End.Trees; trees != nil {
		_, _ = fmt.Fprintf(env.Stdout, "trees: %d emitted, %d acked, %d failed, %d timed out\n", trees.Emitted, trees.Acked, trees.Failed, trees.TimedOut)
	}
}

// By returns " by USER", or "" if the user is unknown.
func By(who string) string {
	if who == "" {
		return ""
	}
	return " by " + terminal.Escape(who)
}

// Style returns the style of summaries on stdout.
func (env *Env) Style() terminal.SummaryStyle {
	return terminal.Detect(env.Stdout, env.Stdout, env.Getenv).SummaryStyle()
}

// Note writes a line to stderr, with control characters escaped. It writes nothing if line is empty.
func (env *Env) Note(line string) {
	if line != "" {
		_, _ = fmt.Fprintln(env.Stderr, terminal.Escape(line))
	}
}
