package launch

import (
	"cmp"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/collection"
	"github.com/gstorm/gstorm/state"
)

// This file says which state can stay in the files of a Sectioned store.

// ReadsInPlace reports whether a plan has such a state.
func ReadsInPlace(p *plan.Plan) bool {
	return slices.ContainsFunc(p.Components, func(c plan.Component) bool { return statesInPlace(&c) != nil })
}

// readsSection reports whether a component can read a section in place. c may be nil.
func readsSection(c *plan.Component, s *spill.Section) bool {
	kind, name := declarationOf(s)
	if !slices.Contains(statesInPlace(c), name) {
		return false
	}
	if name != "" {
		declared, _ := c.Config[gstorm.States].(map[string]any)
		return kind == collection.KindOf(declared[name]) // otherwise its values are converted
	}
	hasSameKindOfKeys := s.IsOfQuery() == c.IsStatefulQuery()
	findsItsKeys := !s.HasOldSpellings || isStoredView(c)
	return hasSameKindOfKeys && findsItsKeys
}

// declarationOf returns the state that a section belongs to, as its bolt has declared it. kind is "" unless it is a collection.
func declarationOf(s *spill.Section) (kind collection.Kind, name string) {
	kind, name = state.CollectionOf(s.State)
	return kind, cmp.Or(name, s.State)
}

// statesInPlace returns the states that a component can read in place: "" for that of a built-in bolt, and the declared ones without a time
// to live. c may be nil.
func statesInPlace(c *plan.Component) (names []string) {
	if c == nil || c.Kind != gstorm.BoltKind {
		return nil
	}
	isRunningCount := isBuiltin(c, "count") && c.Implementation.Options["every"] == nil // otherwise a start has to find the counts that are due
	isRestorer := c.IsStatefulQuery() || isRunningCount || isStoredView(c)
	if concurrency, _, _ := c.Config.Int(gstorm.Concurrency); isRestorer && concurrency <= 1 { // it was validated
		return []string{""}
	}
	declared, _ := c.Config[gstorm.States].(map[string]any)
	for name, options := range declared {
		if settings, _ := options.(map[string]any); settings["ttl"] == nil {
			names = append(names, name)
		}
	}
	return names
}

// isStoredView reports whether a component is a materialized view whose task needs none of its rows, because it writes no file.
func isStoredView(c *plan.Component) bool {
	return isBuiltin(c, "materialize") && c.Implementation.Options["path"] == nil
}

func isBuiltin(c *plan.Component, name string) bool {
	return c.Implementation.Type == gstorm.BuiltinImplementation && c.Implementation.Name == name
}
