package tables

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// keepOrderOfKeys sets gstorm.OrderKey for the functions before each consumer whose rows replace each other by a key, or that has state by a key.
// Otherwise a tuple that is retried, or that another task handles, would overtake a newer one. It returns a warning for each function with several
// tasks whose results it can't keep in order for a table.
func (g *graph) keepOrderOfKeys() (problems gstorm.Problems) {
	for i := range g.Components {
		c := &g.Components[i]
		for _, s := range g.resultsOf(c) {
			if key, isKeyed := g.keyOf(s); isKeyed && len(key) > 0 {
				problems = append(problems, g.warnOfTasks(g.orderSteps(c, key), s.to, key)...)
			}
		}
	}
	for i := range g.Components { // afterwards, because a step has only one key, and tables need it more
		for _, s := range g.resultsOf(&g.Components[i]) {
			if s.to.KeepsState() && s.Grouping == gstorm.FieldsGrouping {
				g.orderSteps(&g.Components[i], s.Fields)
			}
		}
	}
	return problems
}

// orderSteps orders a step by a key, and then the steps before it, as far as their input has that key. It returns the step at which it has had to
// stop; nil: all are in order.
func (g *graph) orderSteps(c *gstorm.Component, key []string) (unordered *gstorm.Component) {
	from := g.inputOfStep(c)
	if from == nil {
		return nil
	}
	// Tuples with the same key also agree in a part of it.
	key = kept(from, key)
	if earlier, isOrdered, _ := c.Config.Strings(gstorm.OrderKey); isOrdered { // for another consumer, so it gets the fields that both keys have
		if len(earlier) == 0 {
			return nil
		}
		key = slices.DeleteFunc(slices.Clone(earlier), func(name string) bool { return !slices.Contains(key, name) })
	}
	if len(key) == 0 { // one failing tuple would hold back all others
		return c
	}
	if len(c.Fused) > 0 {
		set(c, gstorm.OrderKey, key)
	}
	return g.orderSteps(from, key)
}

// inputOfStep returns the component whose results a step gets; nil: c is no step, has other inputs, or no spout leads to it.
func (g *graph) inputOfStep(c *gstorm.Component) *gstorm.Component {
	if !isStep(c) || len(c.Inputs) != 1 || c.Inputs[0].StreamID() != gstorm.DefaultStream || g.followsClosedCycle(c) {
		return nil
	}
	return g.Component(c.Inputs[0].From)
}

// followsClosedCycle reports whether the inputs of a component lead back to a cycle of bolts with one input each.
func (g *graph) followsClosedCycle(c *gstorm.Component) bool {
	for range g.Components {
		if c == nil || len(c.Inputs) != 1 {
			return false
		}
		c = g.Component(c.Inputs[0].From)
	}
	return true
}

// warnOfTasks names the first function with several tasks from an unordered step back, unless its input is the results of windows.
func (g *graph) warnOfTasks(step, table *gstorm.Component, key []string) gstorm.Problems {
	var parallel *gstorm.Component
	for ; step != nil && g.inputOfStep(step) != nil; step = g.inputOfStep(step) {
		if parallel == nil && len(step.Fused) > 0 && step.TaskCount() > 1 {
			parallel = step
		}
	}
	if parallel == nil || g.outlines[step.ID].Window != nil {
		return nil
	}
	return gstorm.Problems{{
		Severity: gstorm.Warning, At: parallel.At,
		Message: fmt.Sprintf("%q has several tasks and can't divide its tuples by the key %v of %q, so an older tuple can replace a newer one there", parallel.ID, key, table.ID),
		Hint:    "if a key can occur twice, give it one task, or a step of its own whose input has that key",
	}}
}

// readLogsInOrder gives one task to each spout whose later files replace the rows of earlier ones, and returns a warning for each that had more.
func (g *graph) readLogsInOrder() (problems gstorm.Problems) {
	for i := range g.Components {
		if c := &g.Components[i]; c.TaskCount() > 1 && (&plan.Component{Component: *c}).ReadsLogOfChanges() {
			c.Parallelism, c.Tasks = 1, 0
			problems = append(problems, gstorm.Problem{
				Severity: gstorm.Warning, At: c.At, Hint: "remove its parallelism",
				Message: fmt.Sprintf("spout %q runs with one task, because the rows of later files replace those of earlier ones", c.ID),
			})
		}
	}
	return problems
}
