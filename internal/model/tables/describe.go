package tables

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// Describe returns lines for people about a settled topology: what happens to a late row of each window, and what each sink does with a table.
func Describe(t *gstorm.Topology, builtins gstorm.Builtins) (lines []string) {
	g := newGraph(t, builtins)
	for i := range t.Components {
		c := &t.Components[i]
		if g.outlines[c.ID].Window != nil && g.hasEventTime(c, map[string]bool{}) {
			lines = append(lines, fmt.Sprintf("late rows of %s %s", c.ID, g.revisionOf(c).describe()))
		}
		if g.outlines[c.ID].DropsLate && g.outlines[c.ID].Window == nil {
			lines = append(lines, fmt.Sprintf("late rows of %s are not joined, because its interval join has no allowed lateness", c.ID))
		}
		if c.Config[gstorm.StreamKind] != nil {
			lines = append(lines, g.describeTable(c)...)
		}
	}
	return lines
}

func (r *revision) describe() string {
	otherwise := "become dead letters"
	if slices.ContainsFunc(r.consumers[r.bolt.ID], func(s subscription) bool { return s.StreamID() == late.Stream }) {
		otherwise = "go to its stream late"
	}
	if !r.corrects() {
		return otherwise + ", because " + r.obstacle
	}
	if r.rows.Window.Ordered {
		return otherwise + " if a join or a sort by time before its windows has passed them, and else correct its results"
	}
	allowed, _, _ := r.configOf(r.bolt).Seconds(gstorm.TimeLateness) // validation reports an error
	text := "correct its results for " + describeDuration(allowed)
	if r.rows.Window.Appends {
		text = "are joined for " + describeDuration(allowed)
	}
	if r.level == rowkind.WhenLate {
		text += ", if the run has checkpoints"
	}
	return text + "; others " + otherwise
}

func describeDuration(d time.Duration) string {
	if day := 24 * time.Hour; d%day == 0 {
		return stats.Quantity(int(d/day), "day")
	}
	return d.String()
}

func (g *graph) describeTable(c *gstorm.Component) (lines []string) {
	table := c.ID + " is a table"
	if key, _, _ := c.Config.Strings(gstorm.StreamKey); len(key) > 0 {
		table += " by " + strings.Join(key, ", ")
	}
	for _, s := range g.resultsOf(c) {
		if _, isKeyed := SinkKey(s.to); isKeyed || s.to.Implementation.Options["on_delete"] != nil {
			lines = append(lines, fmt.Sprintf("%s: %s replaces its rows", table, s.to.ID))
		} else if has(s.to, trait.Sink) {
			lines = append(lines, fmt.Sprintf("%s: %s appends each change", table, s.to.ID))
		}
	}
	return lines
}
