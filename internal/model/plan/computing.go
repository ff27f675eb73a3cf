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

// MeasuredSteps returns the steps of a flow whose figures the component's tasks report.
func (c *Component) MeasuredSteps() []gstorm.Step {
	if len(c.Fused) > 0 {
		return c.Fused
	}
	return c.LoadedSteps
}
