package trial

import (
	"fmt"

	"github.com/gstorm/gstorm"
)

// inputID is the ID of the spout that feeds a single bolt.
const inputID = "input"

// Single returns a topology with only one component of t: a spout, or a bolt with one task. The bolt gets the tuples of input,
// which have these fields, in their order and one at a time. The component must exist.
func Single(t *gstorm.Topology, id string, fields gstorm.Fields, input gstorm.Spout) *gstorm.Topology {
	single := *t
	c := *t.Component(id)
	c.Parallelism, c.Tasks, c.Inputs = 1, 1, nil
	if single.Name == "" {
		single.Name = "trial"
	}
	single.Status, single.Driver, single.Problems = "", false, nil
	single.Components = []gstorm.Component{c}
	single.Config = t.Config.Merge(gstorm.Config{gstorm.TopologyMaxSpoutPending: 1, gstorm.TopologyTasks: nil})
	if c.Kind == gstorm.SpoutKind {
		return &single
	}
	from := inputID
	if c.ID == from {
		from = "the_" + inputID
	}
	in := gstorm.Input{From: from, Grouping: gstorm.Global}
	if by := t.Component(id).GroupedBy(); len(by) > 0 { // a state belongs to their values
		in.Grouping, in.Fields = gstorm.FieldsGrouping, by
	}
	single.Components[0].Inputs = []gstorm.Input{in}
	single.Components = append(single.Components, gstorm.Component{
		ID: from, Kind: gstorm.SpoutKind, Parallelism: 1,
		Implementation: gstorm.Implementation{Type: gstorm.NativeImplementation, NewSpout: func() gstorm.Spout { return input }},
		Outputs:        map[string]gstorm.Stream{gstorm.DefaultStream: {Fields: fields}},
	})
	return &single
}

// InputFields returns the fields of the tuples that a bolt gets if all its inputs have the same fields. Otherwise, or if there is
// no such bolt, it returns false.
func InputFields(t *gstorm.Topology, id string) (fields gstorm.Fields, ok bool) {
	c := t.Component(id)
	if c == nil {
		return nil, false
	}
	for _, in := range c.Inputs {
		source := t.Component(in.From)
		if source == nil {
			return nil, false
		}
		stream := source.Outputs[in.StreamID()]
		if ok && fmt.Sprint(stream.Fields) != fmt.Sprint(fields) {
			return nil, false
		}
		fields, ok = stream.Fields, true
	}
	return fields, ok
}
