package control

import (
	"cmp"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/schedule"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// View is what the leader knows at one moment.
type View struct {
	State *fsm.State // states with the same revision are the same
	Now   time.Time  // the time of day, for times in the state
	// Alive reports whether a node, named by its id, has reported lately.
	Alive func(node string) bool
	// Leaves reports whether a node's agent hands over its workers before it stops. It may be nil.
	Leaves func(node string) bool
	// Running reports whether a worker may be running.
	Running func(topology string, worker int) bool
	// Rested reports whether a topology, named by its id, is known to be drained: no tuple of it is being processed.
	Rested func(topology string) bool
	// Resumes reports whether the workers of a killed topology have to go on if they are lost, because it has state and has not ended in order.
	Resumes func(t *fsm.Topology) bool
	// StartProblems returns where a topology's workers can't start.
	StartProblems func(t *fsm.Topology) StartProblems
}

// StartProblems says where a topology's workers can't start. Both lists are sorted.
type StartProblems struct {
	Avoid   []string // ids of nodes that get new workers of the topology only if the tasks have no place elsewhere
	Failing []int    // workers that can't start on these nodes
}

// Decision is what has to be done, and which problems prevent more.
type Decision struct {
	Commands []fsm.Command
	Problems map[string][]string       // by topology
	Lacks    map[string]*schedule.Lack // by topology; only of those that wait for capacity
	// Abrupt has, by topology, the placement to apply instead of an fsm.Move that some agent is too old for.
	Abrupt map[string]*fsm.Place
	// Staying are the sorted names of the topologies that stay on drained nodes, because their tasks have no other place.
	Staying []string
}

// Control makes decisions. It caches plans and its last decision to save work: a new Control decides the same.
type Control struct {
	plans map[string]*planned // by topology
	last  *decided            // nil: nothing was decided yet
}

type planned struct {
	id    string
	shape uint64
	plan  *plan.Plan
	err   error
}

// New returns a Control.
func New() *Control { return &Control{plans: map[string]*planned{}} }

// Decide returns what has to be done now. The caller must not modify the result.
func (c *Control) Decide(v View) Decision {
	facts := look(v)
	if c.last != nil && c.last.stillValid(v.State, facts) {
		return c.last.decision
	}
	d := c.decide(v)
	c.last = &decided{v.State.Clone(), facts, d}
	return d
}

// Preview returns what would be decided for a topology if the cluster had the state in the view. It does not influence later
// decisions.
func (c *Control) Preview(v View, name string) (place *fsm.Place, problems []string) {
	before, known := c.plans[name]
	delete(c.plans, name) // a later topology may have the same id and shape
	defer func() {
		delete(c.plans, name)
		if known {
			c.plans[name] = before
		}
	}()
	d := c.decide(v)
	for _, command := range d.Commands {
		if p, ok := command.(*fsm.Place); ok && p.Name == name {
			place = p
		}
	}
	return cmp.Or(place, d.Abrupt[name]), d.Problems[name]
}

func (c *Control) decide(v View) Decision {
	d := Decision{Problems: map[string][]string{}, Lacks: map[string]*schedule.Lack{}, Abrupt: map[string]*fsm.Place{}}
	var demands []schedule.Topology
	var placing []*fsm.Topology // parallel to demands; nil: the topology keeps its placement
	for _, t := range v.State.Sorted() {
		rested := v.rested(t)
		draining := t.Resting() && !rested && !v.replaces(t)
		switch {
		case t.Status == fsm.Killed && rested:
			d.end(v, t)
			continue
		case draining && !t.Placement.Moving:
			demands, placing = append(demands, unchanged(t)), append(placing, nil)
			continue
		}
		want, err := c.demand(t)
		if err != nil {
			d.Problems[t.Name] = []string{err.Error()}
			demands, placing = append(demands, unchanged(t)), append(placing, nil)
			continue
		}
		if t.Placement.Shape != t.Shape && !t.Placement.Moving {
			want.Placement = nil
		}
		want.Placement = slices.DeleteFunc(want.Placement, func(w schedule.Worker) bool { return v.gone(t, (*fsm.Worker)(&w)) })
		// A topology that runs continues as far as it can. One that does not run starts only when all of its tasks have a place,
		// because with some of them missing its tuples would only fail.
		want.Whole = len(want.Placement) == 0
		startProblems := v.StartProblems(t)
		want.Avoid, want.Failing = startProblems.Avoid, startProblems.Failing
		if draining { // it only reserves the place that it moves to
			demands, placing = append(demands, want), append(placing, nil)
			continue
		}
		demands, placing = append(demands, want), append(placing, t)
	}
	c.forget(v.State)
	for i, r := range schedule.Place(nodes(v), demands) {
		if placing[i] != nil {
			r.Workers = join(r.Workers, c.plans[placing[i].Name].plan.Beside())
			d.relocate(&v, placing[i], r, c.Placed(placing[i]))
		}
	}
	return d
}

// end moves a killed topology on: first its workers are removed, and when none can be running any more, the topology.
func (d *Decision) end(v View, t *fsm.Topology) {
	if len(t.Placement.Workers) > 0 {
		d.Commands = append(d.Commands, &fsm.Place{Name: t.Name, Epoch: t.Placement.Epoch, Shape: t.Shape, NextWorker: t.Placement.NextWorker})
		return
	}
	if !v.ended(t) {
		return
	}
	d.Commands = append(d.Commands, &fsm.Remove{Name: t.Name, ID: t.ID, At: v.Now.UTC()})
}

// place returns the command for a topology's new placement, or nil if that does not change.
func place(t *fsm.Topology, r schedule.Result) *fsm.Place {
	if t.Status == fsm.Killed && len(r.Unplaced) > 0 {
		return nil // without its lost workers it would seem drained, although they have yet to write
	}
	var list []fsm.Worker
	for _, w := range r.Workers {
		list = append(list, fsm.Worker(w))
	}
	if (t.Placement.Shape == t.Shape || len(r.Unplaced) > 0) && slices.EqualFunc(list, t.Placement.Workers, sameWorker) {
		return nil
	}
	return &fsm.Place{Name: t.Name, Epoch: t.Placement.Epoch, Shape: t.Shape, Workers: list, NextWorker: r.NextWorker}
}

func sameWorker(a, b fsm.Worker) bool {
	return a.ID == b.ID && a.Node == b.Node && slices.Equal(a.Tasks, b.Tasks)
}

// demand returns what a topology needs.
func (c *Control) demand(t *fsm.Topology) (schedule.Topology, error) {
	p := c.planOf(t)
	if p.err != nil {
		return schedule.Topology{}, p.err
	}
	return demand(t, p.plan)
}

// Placed reports whether each task of a topology has a worker. A topology that has lost a node runs on without the tasks for which
// no other node has room.
func (c *Control) Placed(t *fsm.Topology) bool {
	placed := 0
	for _, w := range t.Placement.Workers {
		placed += len(w.Tasks)
	}
	p := c.planOf(t)
	return p.err == nil && t.Placement.Shape == t.Shape && placed >= len(p.plan.Tasks)
}

func (c *Control) planOf(t *fsm.Topology) *planned {
	p := c.plans[t.Name]
	if p == nil || p.id != t.ID || p.shape != t.Shape {
		p = &planned{id: t.ID, shape: t.Shape}
		p.plan, p.err = Plan(t)
		c.plans[t.Name] = p
	}
	return p
}

// forget drops the plans of topologies that have ended.
func (c *Control) forget(s *fsm.State) {
	for name := range c.plans {
		if s.Topologies[name] == nil {
			delete(c.plans, name)
		}
	}
}

// nodes returns the nodes that can be used. A node that does not report keeps the workers that may be running there. When none
// can be running any more, it is left out, and loses them.
func nodes(v View) (list []schedule.Node) {
	silent := v.silent()
	for id, n := range v.State.Nodes {
		running, is := silent[id]
		if is && !running {
			continue
		}
		list = append(list, schedule.Node{
			ID: id, Slots: n.Slots, CPU: n.CPU, Memory: n.Memory, Tags: n.Tags, Draining: n.Draining || v.leaves(id), Closed: is,
		})
	}
	return list
}
