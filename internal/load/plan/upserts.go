package plan

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
)

// routeByRow returns an input of a built-in sink with a grouping under which one task writes each row. Otherwise an old change could land
// after a newer one, and the tasks would deadlock. Captured changes all go to one task, because truncates, key changes and constraints span
// rows. fields are those of the stream.
func routeByRow(c *Component, in gstorm.Input, fields gstorm.Fields) gstorm.Input {
	options := c.Implementation.Options
	isChosen := slices.Contains([]gstorm.Grouping{gstorm.Global, gstorm.All, gstorm.Direct, gstorm.Custom}, in.Grouping)
	if isChosen || len(c.TaskIDs) == 1 || c.Implementation.Type != gstorm.BuiltinImplementation {
		return in
	}
	key := names(options["upsert"])
	switch {
	case options["changes"] == true && (key != nil || options["table"] != nil):
		in.Grouping, in.Fields = gstorm.Global, nil
	case in.Grouping == gstorm.FieldsGrouping && containsAll(key, in.Fields):
	case key != nil && containsAll(fields, key):
		in.Grouping, in.Fields = gstorm.FieldsGrouping, key
	}
	return in
}

// declareKeys gives each change spout of one table the key of the sink that applies its changes, so that the spout compares it with the table's.
func (p *Plan) declareKeys() {
	for i := range p.Components {
		options := p.Components[i].Implementation.Options
		key := names(options["upsert"])
		if options["changes"] != true || key == nil {
			continue
		}
		for _, in := range p.Components[i].Inputs {
			from := &p.Component(in.From).Implementation
			captures := from.Name == "postgres_changes" || from.Name == "mysql_changes"
			ofColumns := !slices.ContainsFunc(names(from.Options["metadata"]), func(name string) bool { return slices.Contains(key, name) })
			if captures && ofColumns && from.Options["primary_key"] == nil && len(names(from.Options["tables"])) == 1 {
				from.Options = maps.Clone(from.Options)
				from.Options["primary_key"] = key
			}
		}
	}
}

func containsAll(all, some []string) bool {
	return !slices.ContainsFunc(some, func(name string) bool { return !slices.Contains(all, name) })
}

// names returns the value of an option that takes one name or a list.
func names(option any) (list []string) {
	switch option := option.(type) {
	case string:
		return []string{option}
	case []string:
		return option
	case []any:
		for _, element := range option {
			list = append(list, names(element)...)
		}
	}
	return list
}
