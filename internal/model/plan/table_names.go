package plan

import "github.com/gstorm/gstorm/internal/value/trait"

// TableName returns the option table of a sink of a SQL database, and "" for other components. The sinks of flows have IDs that do not tell it.
func (c *Component) TableName() string {
	if !c.Has(trait.Columns) {
		return ""
	}
	name, _ := c.Implementation.Options["table"].(string)
	return name
}

// SinkOfTable returns the sink with a TableName; nil: there is none, or there are several.
func (p *Plan) SinkOfTable(name string) (sink *Component) {
	for i := range p.Components {
		if name == "" || p.Components[i].TableName() != name {
			continue
		}
		if sink != nil {
			return nil
		}
		sink = &p.Components[i]
	}
	return sink
}
