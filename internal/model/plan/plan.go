// Package plan makes the physical plan of a topology: its tasks with their ids, the consumers of each stream, and the table that
// assigns keys to tasks. Hosts and clusters use the same plan. It is made once from a valid topology, and is never modified. The
// package is pure: it uses no clock, randomness or I/O.
package plan

import (
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/sql/lockstep"
	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// KeyGroups is the number of groups into which the keys of a fields grouping are divided. Groups are assigned to tasks, not keys,
// so that groups can be moved to new tasks without looking at keys.
const KeyGroups = lockstep.KeyGroups

// Plan is the physical plan of a topology.
type Plan struct {
	Topology   string
	Epoch      uint64        // increases with every plan of the same topology; orders with an older one are void
	Config     gstorm.Config // defaults, overridden by the topology's configuration and the command line
	Active     bool          // false: spouts wait until they are activated
	Components []Component   // sorted by id
	Tasks      []Task        // Tasks[i].ID == i+1

	// Rebuild is set by WithRebuild, and only workers see such a plan.
	Rebuild *Rebuild
	visible *Plan
}

// Component is a component of a plan.
type Component struct {
	gstorm.Component
	Config  gstorm.Config // the plan's configuration, overridden by the component's own
	TaskIDs []int         // sorted, never empty
	// LoadedSteps are the Fused steps by the file that a worker of a cluster has loaded. The description that its plan is made of has none.
	LoadedSteps []gstorm.Step `json:"-"`
	// DeclaresMemory says that the memory in Config is the user's, not the default.
	DeclaresMemory bool
	// DeclaresTimeout and DeclaresCallLimit say the same of the message timeout, and of the time that a process may be silent.
	DeclaresTimeout, DeclaresCallLimit bool
	// Consumers are the subscriptions to the component's streams, by stream, in the order of the consumers' ids.
	Consumers map[string][]Consumer
	// Typed are its inputs that have typed fields.
	Typed []TypedInput
	// Floor is set for a sink or view whose last rebuild has had a range.
	Floor *timerange.Floor
	// Table has the task for each key group. Its length is KeyGroups.
	Table []int
	// Hidden is set for the components that WithRebuild has added.
	Hidden *Hidden
	// Stage determines when the component ends: after all components that feed it. Components in a cycle have the same stage.
	Stage   int
	cycle   int
	reloads bool
}

// Consumer is a subscription to a stream.
type Consumer struct {
	Component string
	Grouping  gstorm.Grouping
	Fields    []int          // positions in the stream's fields, for groupings by fields
	Chooser   gstorm.Chooser // for the grouping custom
	// Feedback reports that producer and consumer are in the same cycle. Such an edge must never block its producer, because the
	// cycle could then stop for ever.
	Feedback bool
	// Forward has each task of the producer send all its tuples to one task, if possible in its own worker.
	Forward bool
}

// Task is an instance of a component.
type Task struct {
	ID        int
	Component string
	Index     int // number within the component, from 0
}

// Build returns the plan of a topology. overrides are the settings of the command line, which override the topology's
// configuration. name replaces the topology's name unless it is empty. The topology should have passed Validate. If it has not,
// Build does not panic, but may return an error.
func Build(t *gstorm.Topology, name string, overrides gstorm.Config) (*Plan, error) {
	if name == "" {
		name = t.Name
	}
	config := gstorm.DefaultConfig().Merge(t.Config).Merge(overrides)
	config[gstorm.TopologyName] = name
	p := &Plan{Topology: name, Epoch: 1, Config: config, Active: t.Status != "inactive"}
	for _, c := range t.Components {
		declared := t.Config.Merge(overrides).Merge(c.Config)
		p.Components = append(p.Components, Component{
			Component: c, Config: config.Merge(c.Config), DeclaresMemory: declaresMemory(t.Config) || declaresMemory(overrides) || declaresMemory(c.Config),
			DeclaresTimeout:   declared[gstorm.TopologyMessageTimeout] != nil,
			DeclaresCallLimit: declared[gstorm.TopologySubprocessTimeout] != nil || declared[gstorm.SupervisorWorkerTimeout] != nil,
		})
	}
	slices.SortFunc(p.Components, func(a, b Component) int { return strings.Compare(a.ID, b.ID) })
	if err := p.number(); err != nil {
		return nil, err
	}
	if err := p.connect(); err != nil {
		return nil, err
	}
	p.declareKeys()
	p.findTypedInputs()
	p.keepKeysApart()
	p.tagJSON()
	p.askForOldRows()
	p.chooseNewSnapshots()
	p.order()
	p.findReloads()
	return p, nil
}

// Rewired returns a copy of a plan without a rebuild, whose components edit has changed. edit may replace their inputs, implementation and
// configuration, and returns false to remove one. The tasks keep their ids.
func (p *Plan) Rewired(edit func(*Component) (keep bool)) (*Plan, error) {
	next := *p
	next.Components = nil
	for _, c := range p.Components {
		if c.Typed = nil; edit(&c) {
			next.Components = append(next.Components, c)
		}
	}
	if err := next.connect(); err != nil {
		return nil, err
	}
	next.findTypedInputs()
	next.order()
	next.findReloads()
	return &next, nil
}

// number assigns the task ids, starting at 1, in the order of the components' ids, like Storm.
func (p *Plan) number() error {
	for i := range p.Components {
		c := &p.Components[i]
		counted := c
		if of := p.Component(c.ReadsStateOf()); of != nil {
			counted = of
		}
		n, err := taskCount(counted)
		if err != nil {
			return fmt.Errorf("component %q: %w", c.ID, err)
		}
		p.addTasks(c, n)
	}
	return nil
}

// addTasks gives a component the next task ids, and divides its key groups among them.
func (p *Plan) addTasks(c *Component, n int) {
	for k := range n {
		id := len(p.Tasks) + 1
		p.Tasks = append(p.Tasks, Task{ID: id, Component: c.ID, Index: k})
		c.TaskIDs = append(c.TaskIDs, id)
	}
	c.Table = make([]int, KeyGroups)
	for g := range c.Table {
		c.Table[g] = c.TaskIDs[g*n/KeyGroups]
	}
}

// taskCount returns the number of tasks of a component by the rules of Storm's StormCommon.componentParallelism: the component's
// own topology.tasks, or else its declared number of tasks, or else the topology's topology.tasks, or else the parallelism.
// topology.max.task.parallelism limits the result.
func taskCount(c *Component) (int, error) {
	n := c.TaskCount()
	if set, ok, err := c.Config.Int(gstorm.TopologyTasks); err != nil {
		return 0, err
	} else if ok && (c.Tasks == 0 || c.Component.Config[gstorm.TopologyTasks] != nil) {
		n = set
	}
	limit, ok, err := c.Config.Int(gstorm.TopologyMaxTaskParallelism)
	if err != nil {
		return 0, err
	}
	if ok {
		n = min(n, limit)
	}
	return max(n, 1), nil
}

// connect adds each input to the consumers of its stream.
func (p *Plan) connect() error {
	for i := range p.Components {
		p.Components[i].Consumers = map[string][]Consumer{}
	}
	for i := range p.Components {
		to := &p.Components[i]
		for k, in := range to.Inputs {
			if replaced(to.Inputs, k) {
				continue
			}
			from := p.Component(in.From)
			if from == nil {
				return fmt.Errorf("component %q: unknown source %q", to.ID, in.From)
			}
			in = routeByRow(to, routeInOrder(to, in), from.Outputs[in.StreamID()].Fields)
			consumer := Consumer{Component: to.ID, Grouping: in.Grouping, Chooser: in.Chooser, Forward: forwards(from, to, in.Grouping)}
			for _, f := range in.Fields {
				at := from.Outputs[in.StreamID()].Fields.Index(f)
				if at < 0 {
					return fmt.Errorf("component %q: stream %q of %q has no field %q", to.ID, in.StreamID(), in.From, f)
				}
				consumer.Fields = append(consumer.Fields, at)
			}
			from.Consumers[in.StreamID()] = append(from.Consumers[in.StreamID()], consumer)
		}
	}
	return nil
}

// replaced reports whether a later input subscribes to the same stream. Then only the later one counts, as in Storm.
func replaced(inputs []gstorm.Input, k int) bool {
	return slices.ContainsFunc(inputs[k+1:], func(later gstorm.Input) bool {
		return later.From == inputs[k].From && later.StreamID() == inputs[k].StreamID()
	})
}

// Description returns the components and the configuration as a topology. The caller must not modify them.
func (p *Plan) Description() gstorm.Topology {
	p = p.Visible()
	t := gstorm.Topology{Name: p.Topology, Config: p.Config, Components: make([]gstorm.Component, len(p.Components))}
	for i := range p.Components {
		t.Components[i] = p.Components[i].Component
		t.Components[i].Config = p.Components[i].Config
	}
	return t
}

// Component returns the component with an id, or nil.
func (p *Plan) Component(id string) *Component {
	// A start calls it for each stored value, and slices.BinarySearchFunc would copy each component that it looks at.
	i, found := sort.Find(len(p.Components), func(i int) int { return strings.Compare(id, p.Components[i].ID) })
	if !found {
		return nil
	}
	return &p.Components[i]
}

// ErrorPolicy returns the rules for the errors of a component. Spouts and built-in bolts have none.
func (p *Plan) ErrorPolicy(c *Component) errorclass.Policy {
	if !c.HasErrorRules() {
		return nil
	}
	return errorclass.NewPolicy(c.Config[gstorm.ErrorRules], p.Config[gstorm.ErrorRules])
}

// HasErrorRules reports whether the component is a bolt of the user for which retry_on or dead_letter_on is declared.
func (c *Component) HasErrorRules() bool {
	isUsersBolt := c.Kind == gstorm.BoltKind && c.Implementation.Type != gstorm.BuiltinImplementation
	return isUsersBolt && errorclass.NewPolicy(c.Config[gstorm.ErrorRules]) != nil
}
