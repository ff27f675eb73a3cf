package job

import (
	"errors"
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
)

// StreamOf returns a stream of a topology as Environment.Stream does. The error says why a script can't read it.
func StreamOf(t *gstorm.Topology, of gstorm.Source) (*Stream, error) {
	found, name := &Stream{Component: of.Component, Name: of.Stream, Fields: of.Fields}, of.Component
	if of.Stream != gstorm.DefaultStream {
		name += "." + of.Stream
	}
	if len(of.Fields) == 0 {
		return nil, errors.New(name + " has no fields")
	}
	c := t.Component(of.Component)
	if c == nil {
		return found, nil
	}
	if Updates(withTexts(c)) {
		return nil, errors.New("the result of " + name + " updates, and another script would count each change as a row: make it a view in this script")
	}
	found.Types = c.Outputs[of.Stream].Types
	found.Time = eventTimeField(t, c, of.Fields)
	return found, nil
}

// withTexts returns a component whose option sql is a list of strings again, after it has passed through JSON.
func withTexts(c *gstorm.Component) *gstorm.Component {
	list, decoded := c.Implementation.Options["sql"].([]any)
	if !decoded {
		return c
	}
	texts, copied := make([]string, len(list)), *c
	for i := range list {
		texts[i], _ = list[i].(string)
	}
	copied.Implementation.Options = maps.Clone(c.Implementation.Options)
	copied.Implementation.Options["sql"] = texts
	return &copied
}

// eventTimeField returns the field of a component's tuples that has their event time: the one that all spouts upstream read it from. It is
// "" if there is none, or if its values need a format.
func eventTimeField(t *gstorm.Topology, c *gstorm.Component, fields gstorm.Fields) (field string) {
	seen := map[string]bool{}
	for upstream := []*gstorm.Component{c}; len(upstream) > 0; upstream = upstream[1:] {
		c := upstream[0]
		if config := t.Config.Merge(c.Config); c.Kind == gstorm.SpoutKind {
			own, _ := config[gstorm.TimeField].(string)
			if !fields.Contains(own) || field != "" && field != own || config[gstorm.TimeFormat] != nil || config[gstorm.TimeZone] != nil {
				return ""
			}
			field = own
		}
		seen[c.ID] = true
		for _, in := range c.Inputs {
			if next := t.Component(in.From); next != nil && !seen[next.ID] && !slices.Contains(upstream, next) {
				upstream = append(upstream, next)
			}
		}
	}
	return field
}
