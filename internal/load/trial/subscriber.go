package trial

import (
	"context"
	"slices"

	"github.com/gstorm/gstorm"
)

// SubscriberID is the ID of the bolt that Subscribed adds. Tasks are numbered in the order of the IDs, so it sorts after the usual
// ones.
const SubscriberID = "~test"

// Subscribed returns the topology with a bolt that subscribes to each stream of a child process that has no subscriber, except
// direct streams. Libraries replace invalid values by null on such a stream, because no bolt reads them. A test does read them, so
// it has to get the error that a subscriber would cause.
func Subscribed(t *gstorm.Topology) *gstorm.Topology {
	var inputs []gstorm.Input
	for _, c := range t.Components {
		if c.Implementation.Type == gstorm.NativeImplementation || c.Implementation.Type == gstorm.BuiltinImplementation {
			continue
		}
		for _, stream := range c.StreamIDs() {
			if !c.Outputs[stream].Direct && !hasSubscriber(t, c.ID, stream) {
				inputs = append(inputs, gstorm.Input{From: c.ID, Stream: stream, Grouping: gstorm.Global})
			}
		}
	}
	if inputs == nil {
		return t
	}
	discard := gstorm.BoltFunc(func(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil })
	subscribed := *t
	subscribed.Components = append(slices.Clip(t.Components), gstorm.Component{
		ID: SubscriberID, Kind: gstorm.BoltKind, Parallelism: 1, Tasks: 1, Inputs: inputs,
		Implementation: gstorm.Implementation{Type: gstorm.NativeImplementation, NewBolt: func() gstorm.Bolt { return discard }},
	})
	return &subscribed
}

func hasSubscriber(t *gstorm.Topology, component, stream string) bool {
	return slices.ContainsFunc(t.Components, func(c gstorm.Component) bool {
		return slices.ContainsFunc(c.Inputs, func(in gstorm.Input) bool { return in.From == component && in.StreamID() == stream })
	})
}
