package harness

import (
	"context"
	"fmt"
	"math"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/load/trial"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// rigged is a topology whose spouts and sinks belong to the test.
type rigged struct {
	*gstorm.Topology
	inboxes  map[string]*inbox // by spout
	captured map[string]bool   // by bolt
	serves   bool              // it has a function, whose spout stays and never finishes
}

// rig returns a copy of t for a test. run and capture are those of Options. receive gets the tuples of captured bolts.
func rig(t *gstorm.Topology, run, capture []string, receive func(bolt string, t *gstorm.Tuple)) (*rigged, error) {
	own := *t
	own.Components, own.Status, own.Driver = slices.Clone(t.Components), "", false
	r := &rigged{Topology: &own, inboxes: map[string]*inbox{}, captured: map[string]bool{}}
	for _, id := range slices.Concat(run, capture) {
		c, err := r.component(id)
		switch {
		case err != nil:
			return nil, err
		case c.Kind != gstorm.BoltKind:
			return nil, usagef("%q is a spout, and the test sends its tuples: only bolts can run or be captured", id)
		case slices.Contains(run, id) && slices.Contains(capture, id):
			return nil, usagef("bolt %q can't both run and be captured", id)
		}
	}
	for i := range own.Components {
		switch c := &own.Components[i]; {
		case builtinName(c) == "drpc":
			r.serves = true
		case c.Kind == gstorm.SpoutKind:
			r.replaceSpout(c)
		case slices.Contains(run, c.ID):
		case slices.Contains(capture, c.ID) || r.isSink(c):
			r.capture(c, receive)
		case builtinName(c) == "rate_limit": // it only delays tuples, by the system's clock
			replace(c, pass)
		}
	}
	own.Components = slices.DeleteFunc(own.Components, func(c gstorm.Component) bool {
		return builtinName(&c) == "outbox" && r.captured[c.ID[:max(0, len(c.ID)-len(gstorm.WriterSuffix))]]
	})
	for i := range own.Components {
		if c := &own.Components[i]; hasTTL(c) {
			c.Config = c.Config.Merge(gstorm.Config{gstorm.StateCache: 0}) // a process would expire its copies by the system's clock
		}
	}
	r.Topology = trial.Subscribed(&own)
	return r, nil
}

func builtinName(c *gstorm.Component) string {
	if c.Implementation.Type != gstorm.BuiltinImplementation {
		return ""
	}
	return c.Implementation.Name
}

func (r *rigged) isSink(c *gstorm.Component) bool {
	isTableInFile := builtinName(c) == "materialize" && c.Implementation.Options["path"] != nil
	return trait.OfBolt(builtinName(c)).Has(trait.Sink) || isTableInFile || r.outboxOf(c) != nil
}

// outboxOf returns the bolt before a transactional sink of the user; nil: c is none.
func (r *rigged) outboxOf(c *gstorm.Component) *gstorm.Component {
	if outbox := r.Component(c.ID + gstorm.WriterSuffix); outbox != nil && builtinName(outbox) == "outbox" {
		return outbox
	}
	return nil
}

func hasTTL(c *gstorm.Component) bool {
	declared, _ := c.Config[gstorm.States].(map[string]any)
	for _, options := range declared {
		if o, _ := options.(map[string]any); o["ttl"] != nil {
			return true
		}
	}
	return false
}

func (r *rigged) replaceSpout(c *gstorm.Component) {
	in := &inbox{}
	r.inboxes[c.ID] = in
	c.Implementation = gstorm.Implementation{Type: gstorm.NativeImplementation, NewSpout: func() gstorm.Spout { return in }}
	c.Parallelism, c.Tasks = 1, 1
	// A step must not leave tuples in the inbox because a bolt gathers the earlier ones.
	c.Config = c.Config.Merge(gstorm.Config{gstorm.TopologyTasks: nil, gstorm.TopologyMaxSpoutPending: math.MaxInt32})
}

func (r *rigged) capture(c *gstorm.Component, receive func(string, *gstorm.Tuple)) {
	if outbox := r.outboxOf(c); outbox != nil {
		c.Inputs = outbox.Inputs
	}
	id := c.ID
	r.captured[id] = true
	replace(c, func(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
		receive(id, t)
		return nil
	})
	c.Parallelism, c.Tasks, c.Config[gstorm.TopologyTasks] = 1, 1, nil // one task keeps the order of each sender
}

// replace has a bolt run a function. Of its settings only those of dead letters stay.
func replace(c *gstorm.Component, by gstorm.BoltFunc) {
	config := gstorm.Config{gstorm.TopologyTickFreq: nil, gstorm.Concurrency: nil}
	for _, key := range []string{gstorm.RetryMax, gstorm.RetryDeadLetters} {
		if value, set := c.Config[key]; set {
			config[key] = value
		}
	}
	c.Config, c.Implementation = config, gstorm.Implementation{Type: gstorm.NativeImplementation, NewBolt: func() gstorm.Bolt { return by }}
}

func pass(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	values, err := t.Decode()
	if err == nil {
		out.Emit(values...)
	}
	return err
}

// component returns a component that the user has declared.
func (r *rigged) component(id string) (*gstorm.Component, error) {
	if c := r.Component(id); c != nil && id != trial.SubscriberID {
		return c, nil
	}
	var ids []string
	for i := range r.Components {
		if known := r.Components[i].ID; known != trial.SubscriberID {
			ids = append(ids, known)
		}
	}
	return nil, unknown("the topology", "component", id, ids)
}

func (r *rigged) stream(component, id string) (gstorm.Stream, error) {
	c, err := r.component(component)
	if err != nil {
		return gstorm.Stream{}, err
	}
	stream, has := c.Outputs[id]
	if !has {
		return stream, unknown(fmt.Sprintf("component %q", component), "stream", id, c.StreamIDs())
	}
	return stream, nil
}
