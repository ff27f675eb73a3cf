package plan

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// OvertakenIn returns a sink with a key in which a tuple that a bolt of the user's retries can replace the row of a later one; nil: there is none.
func (p *Plan) OvertakenIn(bolt *Component) *Component {
	isUsersCode := bolt.Kind == gstorm.BoltKind && bolt.Implementation.Type != gstorm.BuiltinImplementation
	if !isUsersCode || bolt.KeepsState() || bolt.IsSQLFunction() || p.followsWindows(bolt) {
		return nil
	}
	return p.unorderedTableAfter(bolt, bolt, map[string]bool{})
}

// followsWindows reports whether a bolt that goes by event time leads to a component. Its results have a key each, or are kept in order.
func (p *Plan) followsWindows(c *Component) bool {
	return slices.ContainsFunc(p.Components, func(before Component) bool {
		return before.ToldTime() && p.LeadsTo(before.ID, func(to *Component) bool { return to.ID == c.ID })
	})
}

// unorderedTableAfter follows the results of a component through bolts without state.
func (p *Plan) unorderedTableAfter(from, retrying *Component, seen map[string]bool) *Component {
	for _, consumer := range from.Consumers[gstorm.DefaultStream] {
		to := p.Component(consumer.Component)
		key := Names(to.Implementation.Options["upsert"])
		isInOrder := retrying.OrdersCalls() && containsAll(key, Names(retrying.Config[gstorm.OrderKey]))
		isStep := to.Implementation.Type != gstorm.BuiltinImplementation && !to.KeepsState() && !to.ToldTime() || to.Has(trait.Pure)
		switch {
		case upserts(to) && !isInOrder:
			return to
		case isStep && !seen[to.ID]:
			seen[to.ID] = true
			if table := p.unorderedTableAfter(to, retrying, seen); table != nil {
				return table
			}
		}
	}
	return nil
}
