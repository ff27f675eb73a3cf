package develop

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/cmd/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/secrets"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/bucket"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

func (g *group) validateCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "validate", Usage: "check a topology and print all problems", ArgsUsage: "FILE [-- ARGUMENTS]",
		Description: `Loads the file without starting a task, and prints all problems at once, one a line, with file and line; then a line with
their number. The exit code is 2 if there is an error, but not for warnings.

With --state it also prints what a run would do with each stored state: keep it, move it, start it empty or leave it unused. State that
the run would misread is an error. Nothing changes, and the topology may run meanwhile.

   gstorm validate word_count.rb
   gstorm validate word_count.rb --state kept
   gstorm validate word_count.rb --json | jq '.problems[] | .at.line'`,
		Flags: slices.Concat(source.Flags(), []cli.Flag{
			&cli.PathFlag{Name: "state", Usage: "check the topology against the checkpoint in `DIR` or at an s3:// URL, and print the plan"},
			&cli.BoolFlag{Name: "json", Usage: "print one JSON object: file, ok, topology, components, tasks, promise, tables, problems, unchecked_sinks, states", DisableDefaultText: true},
		}, source.StateFlags()),
		Action: g.validate,
	})
}

// verdict is the result of validate; with --json it is the printed document.
type verdict struct {
	File       string          `json:"file"`
	OK         bool            `json:"ok"`
	Topology   string          `json:"topology,omitempty"`
	Components int             `json:"components"`
	Tasks      int             `json:"tasks"`
	Promise    string          `json:"promise,omitempty"`
	Tables     []string        `json:"tables,omitempty"`
	Problems   gstorm.Problems `json:"problems"`
	Unchecked  []string        `json:"unchecked_sinks,omitempty"`
	States     []evolve.Row    `json:"states,omitzero"`

	spouts int
	choice string
}

func (g *group) validate(c *cli.Context) error {
	s, err := g.loader.Selected(c)
	if err != nil {
		return err
	}
	v, err := g.judge(c, s)
	if err != nil {
		return err
	}
	if c.Bool("json") {
		err = g.env.PrintJSON(v)
	} else if err = g.loader.PrintStatePlan(v.States); err == nil {
		_, err = fmt.Fprintln(g.env.Stdout, terminal.Escape(v.String()))
	}
	if err == nil && !v.OK {
		return command.ErrShown
	}
	return err
}

// judge loads and checks the file. Problems in the file are part of the verdict, not an error.
func (g *group) judge(c *cli.Context, s launch.Selection) (*verdict, error) {
	v := &verdict{File: s.Request.File, Problems: gstorm.Problems{}}
	l, err := g.loader.Load(c.Context, s, g.env.Logger(), nil)
	switch {
	case errors.As(err, &v.Problems):
		return v, nil
	case err != nil:
		return nil, err
	}
	defer l.Close()
	v.Problems = append(append(v.Problems, l.Problems...), l.Topology.Uncounted()...)
	if dir := c.Path("state"); dir != "" && l.Invalid() == nil {
		given := secrets.Given(g.env.Getenv, "")
		if err := bucket.WithDirectory(c.Context, dir, func(local string) error { return v.planState(c.Context, l, given, local, dir) }); err != nil {
			return nil, command.Invalid(err)
		}
	}
	v.OK = len(v.Problems.Errors()) == 0
	v.Topology, v.Components, v.choice = l.Topology.Name, len(l.Topology.Components), l.Choice()
	if v.OK {
		v.Promise, v.Unchecked = l.Topology.Promise(), uncheckedSinks(l.Topology)
		v.Tables = tables.Describe(l.Topology, g.loader.Builtins.Outline)
	}
	for i := range l.Topology.Components {
		c := &l.Topology.Components[i]
		v.Tasks += c.TaskCount()
		if c.Kind == gstorm.SpoutKind {
			v.spouts++
		}
	}
	return v, nil
}

// uncheckedSinks returns the IDs of the transactional sinks that report no record. The outbox stands for a sink that is the user's code.
func uncheckedSinks(t *gstorm.Topology) (ids []string) {
	for i := range t.Components {
		if c := &t.Components[i]; c.Config[gstorm.Writes] == true && c.Config[gstorm.WriterRecord] != true {
			ids = append(ids, strings.TrimSuffix(c.ID, gstorm.WriterSuffix))
		}
	}
	return ids
}

// planState adds what a run would do with the checkpoint in a directory, which the user knows as place.
func (v *verdict) planState(ctx context.Context, l *launch.Loaded, given secrets.Source, dir, place string) error {
	t := l.Topology
	version, err := plan.Build(t, "", nil)
	if err != nil {
		return err
	}
	p, err := evolve.Check(version, func(visit func(*state.Change) error) error {
		name, _, err := disk.Read(dir, visit)
		if name != "" && name != t.Name {
			return &disk.TopologyError{Dir: place, Has: name, Wanted: t.Name}
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("--state: %w", err)
	}
	if err := l.Survey(ctx, p, version, given); err != nil {
		return err
	}
	v.States = p.Rows
	for _, warning := range p.Warnings {
		v.Problems = append(v.Problems, gstorm.Problem{Severity: gstorm.Warning, Message: warning})
	}
	for _, refusal := range p.Refusals {
		v.Problems = append(v.Problems, gstorm.Problem{Severity: gstorm.Error, Message: refusal})
	}
	return nil
}

// String returns a line for each problem, and a summary.
func (v *verdict) String() string {
	var lines []string
	for _, problem := range v.Problems {
		lines = append(lines, problem.String())
	}
	if v.choice != "" {
		lines = append(lines, v.choice)
	}
	lines = append(lines, v.Tables...)
	if v.Promise != "" {
		lines = append(lines, v.Promise)
	}
	if len(v.Unchecked) > 0 {
		lines = append(lines, "sinks without a record that gstorm can compare with the checkpoint, so that a restored state or target goes unnoticed: "+strings.Join(v.Unchecked, ", "))
	}
	mistakes, warnings := len(v.Problems.Errors()), len(v.Problems.Warnings())
	sum := v.File + ": "
	if mistakes > 0 {
		sum += stats.Quantity(mistakes, "error")
	} else {
		sum += fmt.Sprintf("ok, topology %s: %s, %s, %s", v.Topology, stats.Quantity(v.spouts, "spout"),
			stats.Quantity(v.Components-v.spouts, "bolt"), stats.Quantity(v.Tasks, "task"))
	}
	if warnings > 0 {
		sum += ", " + stats.Quantity(warnings, "warning")
	}
	return strings.Join(append(lines, sum), "\n")
}
