package develop

import (
	"errors"
	"fmt"
	"strings"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/cli/command"
	"github.com/gstorm/gstorm/internal/cli/source"
	"github.com/gstorm/gstorm/internal/cli/terminal"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

func (g *group) validateCommand() *cli.Command {
	return command.New(cli.Command{
		Name: "validate", Usage: "check a topology and print all problems", ArgsUsage: "FILE [-- ARGUMENTS]",
		Description: `Loads the file without starting a task, and prints all problems at once, one a line, with file and line; then a line with
their number. The exit code is 2 if there is an error, but not for warnings.

   gstorm validate word_count.rb
   gstorm validate word_count.rb --json | jq '.problems[] | .at.line'`,
		Flags:  append(source.Flags(), &cli.BoolFlag{Name: "json", Usage: "print one JSON object: file, ok, topology, components, tasks, promise, problems", DisableDefaultText: true}),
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
	Problems   gstorm.Problems `json:"problems"`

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
	} else {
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
	v.OK = l.Invalid() == nil
	v.Topology, v.Components, v.choice = l.Topology.Name, len(l.Topology.Components), l.Choice()
	if v.OK {
		v.Promise = l.Topology.Promise()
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

// String returns a line for each problem, and a summary.
func (v *verdict) String() string {
	var lines []string
	for _, problem := range v.Problems {
		lines = append(lines, problem.String())
	}
	if v.choice != "" {
		lines = append(lines, v.choice)
	}
	if v.Promise != "" {
		lines = append(lines, v.Promise)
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
