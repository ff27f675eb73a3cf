// Package tables finds out which streams of a topology are tables, and which windows may revise their results because all their
// consumers take a table. It is pure.
//
// The findings are settings of the components, because the description on a cluster lacks the steps of flows.
package tables

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// graph is a topology with the outlines of its bolts.
type graph struct {
	*gstorm.Topology
	outlines  map[string]rowkind.Outline
	consumers map[string][]subscription
}

type subscription struct {
	gstorm.Input
	to *gstorm.Component
}

func newGraph(t *gstorm.Topology, builtins gstorm.Builtins) *graph {
	g := &graph{Topology: t, outlines: map[string]rowkind.Outline{}, consumers: map[string][]subscription{}}
	for i := range t.Components {
		c := &t.Components[i]
		for _, in := range c.Inputs {
			g.consumers[in.From] = append(g.consumers[in.From], subscription{in, c})
		}
		if c.Kind != gstorm.BoltKind || c.Implementation.Type != gstorm.BuiltinImplementation || has(c, trait.Sink) {
			continue
		}
		fields := make([]gstorm.Fields, len(c.Inputs))
		for k, in := range c.Inputs {
			if from := t.Component(in.From); from != nil {
				fields[k] = from.Outputs[in.StreamID()].Fields
			}
		}
		if outline, err := builtins(c.Kind, &c.Implementation, fields); err == nil { // validation reports the error
			g.outlines[c.ID] = outline.Rows
		}
	}
	return g
}

func has(c *gstorm.Component, t trait.Trait) bool {
	return c.Implementation.Type == gstorm.BuiltinImplementation && trait.OfBolt(c.Implementation.Name).Has(t)
}

func set(c *gstorm.Component, key string, value any) {
	c.Config = c.Config.Merge(gstorm.Config{key: value})
}

// Settle sets gstorm.StreamKind, gstorm.StreamKey, gstorm.NetChanges and gstorm.TimeRevises, and gstorm.OrderKey for the steps before a table or state.
// It is called after gstorm.Topology.SettleBuiltins, and returns the mistakes. It replaces the maps of components, but changes none.
func Settle(t *gstorm.Topology, builtins gstorm.Builtins) (problems gstorm.Problems) {
	g := newGraph(t, builtins)
	for i := range t.Components { // a description can be the input
		if c := &t.Components[i]; c.Config[gstorm.StreamKind] != nil || c.Config[gstorm.TimeRevises] != nil {
			c.Config = maps.Clone(c.Config)
			for _, key := range []string{gstorm.StreamKind, gstorm.StreamKey, gstorm.TimeRevises} {
				delete(c.Config, key)
			}
		}
	}
	for i := range t.Components {
		c := &t.Components[i]
		rows := g.outlines[c.ID]
		if len(c.Fused) > 0 && c.Fused[0].Op == "persistent_aggregate" {
			rows = rowkind.Outline{Table: true, Key: append([]string{}, c.Fused[0].By...)}
		}
		if rows.Window != nil {
			r := g.revisionOf(c)
			r.apply()
			rows.Table, problems = rows.Table || r.corrects() && !rows.Window.Appends, append(problems, r.problems...)
		}
		if rows.Table {
			g.markTable(c, rows.Key)
		}
		if isRunning := rows.Table && rows.Window == nil && c.Implementation.Name != "sql"; isRunning {
			problems = append(problems, g.staleRows(c, false)...)
		}
		if rows.Nets {
			g.decideNetChanges(c)
		}
	}
	return slices.Concat(problems, g.keepOrderOfKeys(), g.readLogsInOrder(), g.sharedTargets(), g.staleLookups(), g.filteredCopies())
}

// sharedTargets warns of sinks that apply changes to different columns of one table, because a delete by either removes the whole row.
func (g *graph) sharedTargets() (problems gstorm.Problems) {
	firsts := map[string]*gstorm.Component{}
	for i := range g.Components {
		c := &g.Components[i]
		options := c.Implementation.Options
		if !has(c, trait.Upserts) || options["changes"] != true || options["table"] == nil {
			continue
		}
		target := fmt.Sprintln(c.Implementation.Name, options["url"], options["path"], options["table"])
		first := firsts[target]
		if first == nil {
			firsts[target] = c
		} else if !slices.Equal(g.inputFields(first), g.inputFields(c)) {
			problems = append(problems, gstorm.Problem{
				Severity: gstorm.Warning, At: c.At, Hint: "combine their results by an outer join, or give each its own table",
				Message: fmt.Sprintf("bolts %q and %q write different columns of the table %v, and a delete by either removes the whole row", first.ID, c.ID, options["table"]),
			})
		}
	}
	return problems
}

// inputFields returns the sorted fields of a bolt's inputs.
func (g *graph) inputFields(c *gstorm.Component) (fields []string) {
	for _, in := range c.Inputs {
		if from := g.Component(in.From); from != nil {
			fields = append(fields, from.Outputs[in.StreamID()].Fields...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(fields)))
}

// staleRows warns of the sinks with a key that get running values from a component through a filter. isFiltered says that one came before it.
func (g *graph) staleRows(c *gstorm.Component, isFiltered bool) (problems gstorm.Problems) {
	isFiltered = isFiltered || g.filters(c)
	for _, s := range g.resultsOf(c) {
		if _, isKeyed := SinkKey(s.to); isKeyed && isFiltered {
			problems = append(problems, gstorm.Problem{
				Severity: gstorm.Warning, At: s.to.At, Hint: "in a flow, pass the filtered values to table with their key, which deletes such rows",
				Message: fmt.Sprintf("bolt %q keeps a row whose running value no longer passes the filter before it", s.to.ID),
			})
		} else if isStep(s.to) && len(s.to.Inputs) == 1 {
			problems = append(problems, g.staleRows(s.to, isFiltered)...)
		}
	}
	return problems
}

// filters reports whether a step can drop a row because of its values.
func (g *graph) filters(c *gstorm.Component) bool {
	return g.outlines[c.ID].Filters && !isFinals(c) || slices.ContainsFunc(c.Fused, func(s gstorm.Step) bool { return s.Op == "filter" || s.Op == "flat_map" })
}

// netTick is the seconds between the ticks at which a query with net changes notices that its input pauses.
const netTick = 0.1

// decideNetChanges turns them on for a query whose single changes nobody sees, unless the user has decided.
func (g *graph) decideNetChanges(c *gstorm.Component) {
	nets, isSet, _ := g.configOf(c).Bool(gstorm.NetChanges) // validation reports an error
	if nets || !isSet && g.onlyFeedsTables(c) {
		set(c, gstorm.NetChanges, true)
		set(c, gstorm.TopologyTickFreq, netTick)
	}
}

// OnlyFeedTables returns a function that reports whether nobody sees the single changes of a component, but only a table of them.
func OnlyFeedTables(t *gstorm.Topology, builtins gstorm.Builtins) func(*gstorm.Component) bool {
	return newGraph(t, builtins).onlyFeedsTables
}

func (g *graph) onlyFeedsTables(c *gstorm.Component) bool {
	seesChanges := func(s subscription) bool {
		if _, isKeyed := SinkKey(s.to); isKeyed {
			return len(g.resultsOf(s.to)) > 0
		}
		addsKey := s.to.Outputs[gstorm.DefaultStream].Fields.Contains(rowkind.MessageKey) && has(s.to, trait.Pure) && len(s.to.Inputs) == 1
		return !addsKey || !g.onlyFeedsTables(s.to)
	}
	consumers := g.resultsOf(c)
	return len(consumers) > 0 && !slices.ContainsFunc(consumers, seesChanges)
}

// markTable declares the default stream of a component a table, and those of the steps that pass its rows on.
func (g *graph) markTable(c *gstorm.Component, key []string) {
	if c.Config[gstorm.StreamKind] != nil {
		return
	}
	set(c, gstorm.StreamKind, "table")
	if key != nil && len(kept(c, key)) == len(key) {
		set(c, gstorm.StreamKey, key)
	} else {
		key = nil
	}
	for _, s := range g.resultsOf(c) {
		dropsEarly := isFinals(s.to) && (&plan.Component{Component: *c}).Revision() == rowkind.Never
		if isStep(s.to) && len(s.to.Inputs) == 1 && !dropsEarly {
			g.markTable(s.to, key)
		}
	}
}

// resultsOf returns the subscriptions to a component's default stream.
func (g *graph) resultsOf(c *gstorm.Component) []subscription {
	return slices.DeleteFunc(slices.Clone(g.consumers[c.ID]), func(s subscription) bool { return s.StreamID() != gstorm.DefaultStream })
}

// isStep reports whether a bolt computes its results from each row alone.
func isStep(c *gstorm.Component) bool {
	planned := plan.Component{Component: *c, Config: c.Config}
	return (len(c.Fused) > 0 || planned.IsSQLFunction() || has(c, trait.Pure)) && !c.KeepsState() && !planned.ToldTime()
}

// isFinals reports whether a bolt only drops early results.
func isFinals(c *gstorm.Component) bool {
	return c.Implementation.Name == "filter" && c.Implementation.Options["when"] == "final"
}

// kept returns those of some fields of a component's input that its results have too. A field that keeps its name counts as the same.
func kept(c *gstorm.Component, fields []string) []string {
	return slices.DeleteFunc(append([]string{}, fields...), func(name string) bool { return !c.Outputs[gstorm.DefaultStream].Fields.Contains(name) })
}

// keyOf is SinkKey for a consumer that may also be a query.
func (g *graph) keyOf(s subscription) (key []string, ok bool) {
	for i, key := range g.outlines[s.to.ID].InputKeys {
		if key != nil && i < len(s.to.Inputs) && s.to.Inputs[i].From == s.From {
			return key, true
		}
	}
	return SinkKey(s.to)
}

// SinkKey returns the fields by which a sink or view replaces rows; ok is false if it only appends.
func SinkKey(c *gstorm.Component) (key []string, ok bool) {
	options := c.Implementation.Options
	switch {
	case has(c, trait.Upserts):
		return plan.Names(options["upsert"]), options["upsert"] != nil
	case c.Implementation.Type != gstorm.BuiltinImplementation:
		return nil, false
	}
	return plan.Names(options["key"]), c.Implementation.Name == "materialize" || options["tombstone"] != nil
}
