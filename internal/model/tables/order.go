package tables

import (
	"slices"

	"github.com/gstorm/gstorm"
)

// keepOrderOfKeys sets gstorm.OrderKey for the functions before each consumer whose rows replace each other by a key. Otherwise a tuple that is
// retried, or that another task handles, would replace a newer one.
func (g *graph) keepOrderOfKeys() {
	for i := range g.Components {
		for _, s := range g.resultsOf(&g.Components[i]) {
			if key, isKeyed := g.keyOf(s); isKeyed && len(key) > 0 {
				g.orderSteps(&g.Components[i], key)
			}
		}
	}
}

// orderSteps orders a step by a key, and then the steps before it, as far as their input has that key.
func (g *graph) orderSteps(c *gstorm.Component, key []string) {
	if !isStep(c) || len(c.Inputs) != 1 {
		return
	}
	from := g.Component(c.Inputs[0].From)
	if from == nil || c.Inputs[0].StreamID() != gstorm.DefaultStream || len(kept(from, key)) < len(key) {
		return
	}
	if earlier, isOrdered, _ := c.Config.Strings(gstorm.OrderKey); isOrdered { // for another consumer, so it gets the fields that both keys have
		key = slices.DeleteFunc(slices.Clone(earlier), func(name string) bool { return !slices.Contains(key, name) })
	}
	if len(key) == 0 { // one failing tuple would hold back all others
		return
	}
	if len(c.Fused) > 0 {
		set(c, gstorm.OrderKey, key)
	}
	g.orderSteps(from, key)
}
