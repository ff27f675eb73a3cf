package plan

import (
	"context"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
)

// Role is what a hidden component does in a rebuild.
type Role string

// The roles. Buffers, taps, valves and gates are relays: each stands on one edge.
const (
	Reader Role = "reader" // a second instance of a spout, which reads its history
	Copy   Role = "copy"   // a second instance of a bolt, for the history
	Buffer Role = "buffer" // holds the live tuples of an Entry
	Tap    Role = "tap"    // gives a copy the live tuples of an edge of Rebuild.Taps, after their history
	Valve  Role = "valve"  // passes the tuples of a copy until the cut, and nothing that the copy emits when it ends
	Gate   Role = "gate"   // holds or drops the results of an Exit
)

// Hidden describes a component that WithRebuild has added.
type Hidden struct {
	Role Role
	Of   *Component // the visible component as whose tuples its own appear
	Edge int        // of a relay: its index in Rebuild.Entries, Rebuild.Taps or Rebuild.Exits
}

// HiddenID returns the id of a hidden component. of is the component that it copies, or the consumer of a relay.
func HiddenID(of string, role Role, edge int) string { return fmt.Sprintf("%s~%s%d", of, role, edge) }

var hiddenID = regexp.MustCompile(`^(.+)~(reader|copy|buffer|tap|valve|gate)(\d+)$`)

// ParseHiddenID returns the arguments of HiddenID; role is "" for another id.
func ParseHiddenID(id string) (of string, role Role, edge int) {
	if !strings.Contains(id, "~") { // it is called for each stored value
		return id, "", 0
	}
	parts := hiddenID.FindStringSubmatch(id)
	if parts == nil {
		return id, "", 0
	}
	edge, _ = strconv.Atoi(parts[3]) // they are digits
	return parts[1], Role(parts[2]), edge
}

// Visible returns the component as which users and other components know this one.
func (c *Component) Visible() *Component {
	if c.Hidden != nil {
		return c.Hidden.Of
	}
	return c
}

// VisibleTask returns the task of Visible that stands for one of the component's.
func (c *Component) VisibleTask(task int) int {
	if c.Hidden == nil {
		return task
	}
	return c.Hidden.Of.TaskIDs[task-c.TaskIDs[0]]
}

// Visible returns the plan without hidden components.
func (p *Plan) Visible() *Plan {
	if p.Rebuild != nil {
		return p.visible
	}
	return p
}

// WithHidden returns the tasks of a worker with the hidden ones, if it runs them. They all run with the first task of the branch.
func (p *Plan) WithHidden(tasks []int) []int {
	if p.Rebuild == nil || !slices.Contains(tasks, p.Component(p.Rebuild.Branch[0]).TaskIDs[0]) {
		return tasks
	}
	all := slices.Clone(tasks)
	for _, t := range p.Tasks[len(p.visible.Tasks):] {
		all = append(all, t.ID)
	}
	return all
}

// WithRebuild returns a copy of the plan with the hidden components that a rebuild still needs; p itself if r is nil. Only Consumers lead
// through them. Inputs and the ids of tasks stay, so bolts, placements and statistics do not notice them.
func (p *Plan) WithRebuild(r *Rebuild) *Plan {
	if r == nil {
		return p
	}
	next := *p
	next.Rebuild, next.visible = r, p
	next.Components, next.Tasks = slices.Clone(p.Components), slices.Clone(p.Tasks)
	for i := range next.Components {
		c := &next.Components[i]
		c.Consumers = maps.Clone(c.Consumers)
		for stream, consumers := range c.Consumers {
			c.Consumers[stream] = slices.Clone(consumers)
		}
	}
	if r.Compares {
		next.idleOthers()
	}
	if r.Progress.Phase == Replaying {
		next.addHistory()
	}
	for i, entry := range r.Entries {
		next.addRelay(entry.From, entry.Edge, Buffer, i)
	}
	for i, exit := range r.Exits {
		from := exit.From
		if _, isCopy := r.Replays[from]; isCopy {
			from = HiddenID(from, Reader, 0)
		}
		next.addRelay(from, exit.Edge, Gate, i)
	}
	next.order()
	for i := range next.Components {
		if c := &next.Components[i]; !p.Timed() { // or a tuple with an invalid time would be lost only during the rebuild
			c.Config = maps.Clone(c.Config)
			delete(c.Config, gstorm.TimeField)
		}
	}
	return &next
}

// idleOthers replaces all components that a rebuild which compares does not need, so that nothing is consumed or written.
func (p *Plan) idleOthers() {
	for i := range p.Components {
		c := &p.Components[i]
		isOutput := slices.ContainsFunc(p.Rebuild.Exits, func(e Exit) bool { return e.To == c.ID })
		isComputed := func(other *Component) bool { return slices.Contains(p.Rebuild.Branch, other.ID) }
		hasNewerRows := c.Reloads() || slices.ContainsFunc(p.Rebuild.Entries, func(e Entry) bool { return e.Versions && e.From == c.ID })
		isLookedUp := c.Kind == gstorm.SpoutKind && hasNewerRows && p.visible.LeadsTo(c.ID, isComputed)
		if isComputed(c) && !isOutput || isLookedUp {
			continue
		}
		*c = Component{Config: p.Config, TaskIDs: c.TaskIDs, Consumers: c.Consumers, Component: gstorm.Component{
			ID: c.ID, Kind: c.Kind, Outputs: c.Outputs, Inputs: c.Inputs, Parallelism: c.Parallelism, Tasks: c.Tasks,
			Implementation: gstorm.Implementation{Type: gstorm.NativeImplementation, NewSpout: func() gstorm.Spout { return idle{} }, NewBolt: func() gstorm.Bolt { return idle{} }},
		}}
	}
}

// idle is a spout without tuples, and a bolt that drops all.
type idle struct{}

// Next implements gstorm.Spout.
func (idle) Next(context.Context, *gstorm.SpoutCollector) error { return gstorm.ErrFinished }

// Execute implements gstorm.Bolt.
func (idle) Execute(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil }

// AnswersAtOnce lets the readers send blocks.
func (idle) AnswersAtOnce() {}

// addHistory adds the readers and the copies, and connects them with the branch.
func (p *Plan) addHistory() {
	r := p.Rebuild
	twins := map[string]string{}
	for _, id := range slices.Sorted(maps.Keys(r.Replays)) {
		reader := *p.visible.Component(id)
		reader.Config = reader.Config.Merge(gstorm.Config{gstorm.AcceptLoss: r.Lossy})
		delete(reader.Config, gstorm.Resnapshot)
		twins[id] = p.addHidden(reader, id, Hidden{Role: Reader, Of: p.visible.Component(id)}, 1)
	}
	for _, id := range r.Copies {
		original := p.visible.Component(id)
		twins[id] = p.addHidden(*original, id, Hidden{Role: Copy, Of: original}, len(original.TaskIDs))
	}
	for _, id := range r.Copies {
		for _, edge := range p.visible.EdgesInto(id) {
			from, replayed := twins[edge.From]
			if !replayed {
				from = edge.From
			}
			p.subscribe(from, edge, twins[id])
		}
	}
	for i, edge := range r.Taps {
		tap := p.addUnconnectedRelay(edge, Tap, i)
		p.subscribe(tap, edge, twins[edge.To])
		live := p.Component(edge.From).Consumers
		live[edge.Stream] = append(live[edge.Stream], Consumer{Component: tap, Grouping: gstorm.Global})
	}
	for i, entry := range r.Entries {
		if !entry.Replayed {
			continue
		}
		p.subscribe(twins[entry.From], entry.Edge, entry.To)
		if slices.Contains(r.Copies, entry.From) {
			p.addRelay(twins[entry.From], entry.Edge, Valve, i)
		}
	}
}

// EdgesInto returns the subscriptions of a bolt, in the order of its inputs.
func (p *Plan) EdgesInto(id string) (edges []Edge) {
	inputs := p.Component(id).Inputs
	for k, in := range inputs {
		if !replaced(inputs, k) {
			edges = append(edges, Edge{From: in.From, Stream: in.StreamID(), To: id})
		}
	}
	return edges
}

// subscribe connects two components with the stream and the grouping of a visible edge.
func (p *Plan) subscribe(from string, like Edge, to string) {
	consumer := *p.visible.Component(like.From).consumer(like)
	consumer.Component = to
	consumers := p.Component(from).Consumers
	consumers[like.Stream] = append(consumers[like.Stream], consumer)
}

func (c *Component) consumer(e Edge) *Consumer {
	consumers := c.Consumers[e.Stream]
	return &consumers[slices.IndexFunc(consumers, func(other Consumer) bool { return other.Component == e.To })]
}

// addRelay puts a relay between the consumer of an edge and its producer, or a copy of that.
func (p *Plan) addRelay(from string, e Edge, role Role, edge int) {
	id := p.addUnconnectedRelay(e, role, edge)
	p.subscribe(id, e, e.To)
	*p.Component(from).consumer(e) = Consumer{Component: id, Grouping: gstorm.Global}
}

// addUnconnectedRelay adds a relay for the tuples of an edge, and returns its id.
func (p *Plan) addUnconnectedRelay(e Edge, role Role, edge int) string {
	producer := p.visible.Component(e.From)
	relay := Component{Config: p.Config, Component: gstorm.Component{
		Kind: gstorm.BoltKind, Outputs: producer.Outputs,
		Inputs:         []gstorm.Input{{From: e.From, Stream: e.Stream, Grouping: gstorm.Global}},
		Implementation: gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: string(role)},
	}}
	return p.addHidden(relay, e.To, Hidden{Role: role, Of: producer, Edge: edge}, 1)
}

// addHidden adds a component with new tasks and without consumers, and returns its id.
func (p *Plan) addHidden(c Component, name string, h Hidden, tasks int) string {
	c.ID = HiddenID(name, h.Role, h.Edge)
	c.Hidden, c.Consumers, c.TaskIDs = &h, map[string][]Consumer{}, nil
	p.addTasks(&c, tasks)
	p.Components = append(p.Components, c)
	slices.SortFunc(p.Components, func(a, b Component) int { return strings.Compare(a.ID, b.ID) })
	return c.ID
}
