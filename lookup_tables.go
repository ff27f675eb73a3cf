package gstorm

import (
	"slices"

	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// settleTables sets TimeStatic for each file without event times that is only used as the table of joins. With the time of their
// emission, its rows would hold for no event of the past, and for others by chance.
func (t *Topology) settleTables() {
	for i := range t.Components {
		if c := &t.Components[i]; c.readsFileOnce() && !t.hasEventTime(c) && t.onlyFeedsTables(c.ID, map[string]bool{}) {
			c.Config = Config{TimeStatic: true}.Merge(c.Config)
		}
	}
}

// lookupTable warns of a file without event times that is the table of a join, but that settleTables can't make static.
func (v *validation) lookupTable(c *Component) {
	if !c.readsFileOnce() || v.t.hasEventTime(c) || c.Config[TimeStatic] != nil {
		return
	}
	if tables, others := v.t.timedConsumers(c.ID, map[string]bool{}); tables > 0 && others > 0 {
		v.warnf(c.At, "spout %q is the table of a join and also feeds windows, patterns or timers, so its rows hold only from when they are read: give the table a spout of its own", c.ID)
	}
}

// readsFileOnce reports whether a component is a built-in spout that ends with its files.
func (c *Component) readsFileOnce() bool {
	impl := &c.Implementation
	return c.Kind == SpoutKind && impl.Type == BuiltinImplementation && slices.Contains([]string{"csv", "json_lines", "lines"}, impl.Name) &&
		impl.Options["follow"] != true && impl.Options["path"] != "-"
}

// hasEventTime reports whether one of a spout's streams has the field with the event time.
func (t *Topology) hasEventTime(c *Component) bool {
	field, _ := t.Config.Merge(c.Config)[TimeField].(string)
	r, err := eventtime.NewReader(field, "", "")
	for _, stream := range c.Outputs {
		if err == nil && field != "" && r.In(stream.Fields) {
			return true
		}
	}
	return false
}

// onlyFeedsTables reports whether the tuples of a component reach the table of a join, and nothing else that depends on their time.
func (t *Topology) onlyFeedsTables(id string, seen map[string]bool) bool {
	tables, others := t.timedConsumers(id, seen)
	return tables > 0 && others == 0
}

// timedConsumers counts the first inputs behind a component that depend on event time.
func (t *Topology) timedConsumers(id string, seen map[string]bool) (tables, others int) {
	seen[id] = true
	for i := range t.Components {
		c := &t.Components[i]
		for side, in := range c.Inputs {
			switch {
			case in.From != id:
			case c.isTable(side):
				tables++
			case c.Config[ToldTime] == true || c.HasTimers():
				others++
			case !seen[c.ID]:
				moreTables, moreOthers := t.timedConsumers(c.ID, seen)
				tables, others = tables+moreTables, others+moreOthers
			}
		}
	}
	return tables, others
}

// isTable reports whether an input of a component is the table of a built-in join.
func (c *Component) isTable(side int) bool {
	if c.Implementation.Type != BuiltinImplementation || c.Implementation.Name != "join" {
		return false
	}
	sides := namesIn(c.Implementation.Options["sides"])
	return side < len(sides) && slices.Contains(namesIn(c.Implementation.Options["table"]), sides[side])
}

// namesIn returns the names in an option that takes one or a list.
func namesIn(option any) (names []string) {
	switch option := option.(type) {
	case string:
		return []string{option}
	case []string:
		return option
	case []any:
		for _, element := range option {
			name, _ := element.(string)
			names = append(names, name)
		}
	}
	return names
}
