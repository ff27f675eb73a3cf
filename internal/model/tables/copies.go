package tables

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// filteredCopies warns of the filters that select the changes for a copy by a column outside its key. They drop the update by which a row
// leaves the selection, and deletes that lack the column.
func (g *graph) filteredCopies() (problems gstorm.Problems) {
	for i := range g.Components {
		filter := &g.Components[i]
		if filter.Implementation.Type != gstorm.BuiltinImplementation || filter.Implementation.Name != "filter" || len(filter.Inputs) != 1 {
			continue
		}
		spout := g.Component(filter.Inputs[0].From)
		if spout == nil || spout.Kind != gstorm.SpoutKind || !trait.OfSpout(spout.Implementation.Name).Has(trait.Captures) {
			continue
		}
		for _, s := range g.resultsOf(filter) {
			key, hasKey := SinkKey(s.to)
			if !hasKey || s.to.Implementation.Options["changes"] != true {
				continue
			}
			if column := changingColumn(filter, spout, key); column != "" {
				problems = append(problems, gstorm.Problem{
					Severity: gstorm.Warning, At: filter.At, Hint: "select the rows with WHERE in SQL, or with filter on a table of a flow, which also delete them",
					Message: fmt.Sprintf("filter %q selects changes by %s, so the copy %q keeps a row that an update takes out of the selection, and can miss deletes", filter.ID, column, s.to.ID),
				})
			}
		}
	}
	return problems
}

// nameOrLiteral matches a string literal of an expression, or a name with its members, such as row.status.
var nameOrLiteral = regexp.MustCompile(`"[^"]*"|'[^']*'|[\pL_][\pL\d_.]*`)

// changingColumn returns a column outside a key that the condition of a filter reads from a change spout. It returns "" if there is none,
// or if the condition also reads the operation, because its author has then thought of updates and deletes.
func changingColumn(filter, spout *gstorm.Component, key []string) (column string) {
	names := nameOrLiteral.FindAllString(fmt.Sprint(filter.Implementation.Options["when"]), -1)
	if slices.Contains(names, rowkind.Operation) {
		return ""
	}
	for _, name := range names {
		field, member, _ := strings.Cut(name, ".")
		isOfRow := spout.Outputs[gstorm.DefaultStream].Fields.Contains(field) && !slices.Contains(plan.Names(spout.Implementation.Options["metadata"]), field)
		if isOfRow && !slices.Contains(key, field) && !slices.Contains(key, member) {
			return name
		}
	}
	return ""
}
