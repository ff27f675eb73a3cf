package plan

import (
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/trait"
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
	key := Names(options["upsert"])
	switch {
	case options["changes"] == true && (key != nil || options["table"] != nil):
		in.Grouping, in.Fields = gstorm.Global, nil
	case in.Grouping == gstorm.FieldsGrouping && containsAll(key, in.Fields):
	case key != nil && containsAll(fields, key):
		in.Grouping, in.Fields = gstorm.FieldsGrouping, key
	}
	return in
}

// routeInOrder returns an input of a step with a grouping under which one task gets the rows of each gstorm.OrderKey.
func routeInOrder(c *Component, in gstorm.Input) gstorm.Input {
	if !c.OrdersCalls() || c.IsSQLFunction() || len(c.TaskIDs) == 1 || in.Grouping == gstorm.Global || in.Grouping == gstorm.All {
		return in
	}
	switch key := Names(c.Config[gstorm.OrderKey]); {
	case in.Grouping == gstorm.FieldsGrouping && containsAll(key, in.Fields):
	case len(key) == 0:
		in.Grouping, in.Fields = gstorm.Global, nil
	default:
		in.Grouping, in.Fields = gstorm.FieldsGrouping, key
	}
	return in
}

// declareKeys gives each change spout of one table the key of the sink that applies its changes, so that the spout compares it with the table's.
func (p *Plan) declareKeys() {
	for i := range p.Components {
		options := p.Components[i].Implementation.Options
		key := Names(options["upsert"])
		if options["changes"] != true || key == nil {
			continue
		}
		for _, in := range p.Components[i].Inputs {
			from := &p.Component(in.From).Implementation
			ofColumns := !slices.ContainsFunc(Names(from.Options["metadata"]), func(name string) bool { return slices.Contains(key, name) })
			if captures(from) && ofColumns && from.Options["primary_key"] == nil && len(Names(from.Options["tables"])) == 1 {
				from.Options = maps.Clone(from.Options)
				from.Options["primary_key"] = key
			}
		}
	}
}

// keepKeysApart sets the option exact_keys of each sink that holds a table, because the rows of different keys must not replace each other.
func (p *Plan) keepKeysApart() {
	for i := range p.Components {
		sink := &p.Components[i]
		options := sink.Implementation.Options
		if isOpen := sink.Has(trait.CollatesKeys) && options != nil && options["exact_keys"] == nil; !isOpen {
			continue
		}
		getsTable := len(sink.Inputs) == 1 && p.Component(sink.Inputs[0].From).Config[gstorm.StreamKind] != nil
		if getsTable || p.CopiedSpout(sink) != nil {
			sink.Implementation.Options = maps.Clone(options)
			sink.Implementation.Options["exact_keys"] = true
		}
	}
}

func captures(spout *gstorm.Implementation) bool {
	return trait.OfSpout(spout.Name).Has(trait.Captures)
}

// tagJSON has each change spout whose rows only reach copies in SQL databases tag the JSON that these would misread. No other component sees a tag.
func (p *Plan) tagJSON() {
	for i := range p.Components {
		spout := &p.Components[i]
		if !captures(&spout.Implementation) || spout.Implementation.Options["tag_json"] != nil {
			continue
		}
		sinks, others := 0, 0
		for _, c := range p.Components {
			switch {
			case !slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return in.From == spout.ID && in.StreamID() == gstorm.DefaultStream }):
			case copiesColumns(&c.Implementation, &spout.Implementation):
				sinks++
			default:
				others++
			}
		}
		if sinks > 0 && others == 0 && spout.Implementation.Options != nil {
			spout.Implementation.Options = maps.Clone(spout.Implementation.Options)
			spout.Implementation.Options["tag_json"] = true
		}
	}
}

// copiesColumns reports whether a sink applies the changes of a spout column by column. One that stores a whole row as JSON would store its tags.
func copiesColumns(sink, spout *gstorm.Implementation) bool {
	isMetadata := func(name string) bool { return slices.Contains(Names(spout.Options["metadata"]), name) }
	return sink.Type == gstorm.BuiltinImplementation && trait.OfBolt(sink.Name).Has(trait.Columns) && sink.Options["changes"] == true &&
		!slices.Contains(Names(sink.Options["fields"]), "old") && !slices.ContainsFunc(Names(sink.Options["upsert"]), isMetadata)
}

func containsAll(all, some []string) bool {
	return !slices.ContainsFunc(some, func(name string) bool { return !slices.Contains(all, name) })
}

// Names returns the value of an option that takes one name or a list.
func Names(option any) (list []string) {
	switch option := option.(type) {
	case string:
		return []string{option}
	case []string:
		return option
	case []any:
		for _, element := range option {
			list = append(list, Names(element)...)
		}
	}
	return list
}
