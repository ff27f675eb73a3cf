package plan

import (
	"strings"

	"github.com/gstorm/gstorm"
)

// IsSQLFunction reports whether the component answers the calls of a query; see spec/sql.md.
func (c *Component) IsSQLFunction() bool {
	return strings.HasSuffix(c.Visible().ID, "()") && len(c.Inputs) > 0
}

// OrdersCalls reports whether the component is a function of SQL or a step with gstorm.OrderKey.
func (c *Component) OrdersCalls() bool { return c.Component.Config[gstorm.OrderKey] != nil }

// OnlyComputes reports whether the component is a function of SQL, or steps of a flow without state. Its code can neither emit, ack nor
// hold tuples by itself.
func (c *Component) OnlyComputes() bool {
	if c.Implementation.Type != gstorm.FileImplementation {
		return false
	}
	return c.IsSQLFunction() || len(c.Fused) > 0 && c.Fused[0].Op != "aggregate" && !c.KeepsState()
}

// OnlyKeepsState reports whether the component is a bolt of gstorm's libraries with state, and without timers. It answers a tuple when its handler returns.
func (c *Component) OnlyKeepsState() bool {
	return c.Implementation.Type == gstorm.FileImplementation && c.Kind == gstorm.BoltKind && c.KeepsState() && !c.HasTimers() && !c.FeedsBack()
}

// MeasuredSteps returns the steps of a flow whose figures the component's tasks report.
func (c *Component) MeasuredSteps() []gstorm.Step {
	if len(c.Fused) > 0 {
		return c.Fused
	}
	return c.LoadedSteps
}

// ViewSuffix follows the name of a view in the id of the bolt that computes it for several queries; see spec/sql.md.
const ViewSuffix = ".view"

// InlineInputsOption is the option of a bolt sql from which InlineInputs reads.
const InlineInputsOption = "inline_inputs"

// IsSharedView reports whether the component computes a view for other bolts.
func (c *Component) IsSharedView() bool {
	return c.isBuiltin("sql") && strings.HasSuffix(c.ID, ViewSuffix) && c.Config[gstorm.CallSignature] != nil
}

// InlineInputs returns the inputs that a component has if it reads no view from another bolt.
func (c *Component) InlineInputs() (inputs []gstorm.Input) {
	names := Names(c.Implementation.Options[InlineInputsOption])
	if !c.isBuiltin("sql") || names == nil {
		return c.Inputs
	}
	for ; len(names) >= 2; names = names[2:] {
		inputs = append(inputs, gstorm.Input{From: names[0], Stream: names[1], Grouping: gstorm.Global})
	}
	return inputs
}
