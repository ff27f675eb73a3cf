package tables

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// PollsByDefault reports whether a spout reads only the new rows of a database's table, although none of its options asks for that.
func PollsByDefault(builtin string, options map[string]any) bool {
	isSet := func(name string) bool { return options[name] != nil }
	return trait.OfSpout(builtin).Has(trait.ScansIfOnce) && !slices.ContainsFunc([]string{"once", "key", "every", "start"}, isSet)
}

// staleLookups warns of the joins that look up the rows of such a spout.
func (g *graph) staleLookups() (problems gstorm.Problems) {
	for i := range g.Components {
		join := &g.Components[i]
		if join.Implementation.Type != gstorm.BuiltinImplementation || join.Implementation.Name != "join" {
			continue
		}
		sides, tables := plan.Names(join.Implementation.Options["sides"]), plan.Names(join.Implementation.Options["table"])
		for k, in := range join.Inputs {
			from := g.originOf(in)
			isTable := k < len(sides) && slices.Contains(tables, sides[k])
			if isTable && from != nil && PollsByDefault(from.Implementation.Name, from.Implementation.Options) {
				problems = append(problems, gstorm.Problem{
					Severity: gstorm.Warning, At: join.At, Hint: "in a flow, read it with table instead of stream, which loads it again. If rows are only added, set its option once to false",
					Message: fmt.Sprintf("spout %q reads only new rows, so the lookup misses their updates and deletes", from.ID),
				})
			}
		}
	}
	return problems
}

// originOf returns the spout from which an input comes through bolts with one input each; nil: there is none.
func (g *graph) originOf(in gstorm.Input) *gstorm.Component {
	for range g.Components { // bolts can form a cycle
		from := g.Component(in.From)
		switch {
		case from == nil || len(from.Inputs) > 1:
			return nil
		case len(from.Inputs) == 0:
			return from
		}
		in = from.Inputs[0]
	}
	return nil
}
