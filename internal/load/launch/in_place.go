package launch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/collection"
	"github.com/gstorm/gstorm/state"
)

// This file says which state can stay in the files of a Sectioned store.

// mostExpired is the share of a state that may have expired in the files. Above it a start loads the state, which deletes those values.
const mostExpired = 0.25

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
	if ttl := timeToLive(c, name); ttl > 0 && s.ShareWrittenBy(time.Now().Add(-ttl).UnixMilli()) > mostExpired {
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

// timeToLive returns how long after its writing a value of a state expires; 0: it does not, or its bolt deletes it.
func timeToLive(c *plan.Component, name string) time.Duration {
	if isBuiltin(c, "dedupe") {
		within, _, _ := gstorm.Config(c.Implementation.Options).Seconds("within") // it was validated
		return cmp.Or(within, keys.RememberedSeconds*time.Second)
	}
	declared, _ := c.Config[gstorm.States].(map[string]any)
	settings, _ := declared[name].(map[string]any)
	ttl, _, _ := gstorm.Config(settings).Seconds("ttl") // it was validated
	return ttl
}

// statesInPlace returns the states that a component can read in place: "" for that of a built-in bolt, or the declared ones. c may be nil.
func statesInPlace(c *plan.Component) []string {
	if c == nil || c.Kind != gstorm.BoltKind {
		return nil
	}
	isRunningCount := isBuiltin(c, "count") && c.Implementation.Options["every"] == nil // otherwise a start has to find the counts that are due
	isRestorer := c.IsStatefulQuery() || isRunningCount || isStoredView(c) || isBuiltin(c, "dedupe")
	if concurrency, _, _ := c.Config.Int(gstorm.Concurrency); isRestorer && concurrency <= 1 { // it was validated
		return []string{""}
	}
	declared, _ := c.Config[gstorm.States].(map[string]any)
	return slices.Collect(maps.Keys(declared))
}

// isStoredView reports whether a component is a materialized view whose task needs none of its rows, because it writes no file.
func isStoredView(c *plan.Component) bool {
	return isBuiltin(c, "materialize") && c.Implementation.Options["path"] == nil
}

func isBuiltin(c *plan.Component, name string) bool {
	return c.Implementation.Type == gstorm.BuiltinImplementation && c.Implementation.Name == name
}
