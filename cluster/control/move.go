package control

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/schedule"
)

// Workers with checkpoints can't move one by one: when one ends, all restart from the last checkpoint, and bolts lose what they have acked
// and keep in memory. So a new placement of such a topology takes two steps, unless a failure has interrupted it already. fsm.Move drains
// all workers, as for an upgrade. The placement is then decided again from the old one, which keeps its resources meanwhile.

// moveWithin limits the drain before a move. Workers give up stuck tuples much sooner by themselves. It is below the default time for which a
// stopping agent waits.
const moveWithin = 30 * time.Second

// relocate adds what follows from the scheduler's result for a topology. complete reports whether all of its tasks have a worker now.
func (d *Decision) relocate(v *View, t *fsm.Topology, r schedule.Result, complete bool) {
	if len(r.Problems) > 0 {
		d.Problems[t.Name] = r.Problems
	}
	if r.Lack != nil {
		d.Lacks[t.Name] = r.Lack
	}
	if t.Placement.Moving {
		renumber(&r, t.Placement.NextWorker)
	}
	switch p := place(t, r); {
	case p == nil:
	case complete && len(r.Unplaced) > 0 && v.mayStay(t):
		d.Staying = append(d.Staying, t.Name)
		d.Problems[t.Name] = append(r.Problems, "it stays on a drained node until all of its tasks have another place")
	case complete && v.needsDrain(t):
		d.Commands = append(d.Commands, &fsm.Move{Name: t.Name, Epoch: t.Placement.Epoch, Until: v.Now.UTC().Add(moveWithin)})
		d.Abrupt[t.Name] = p
	default:
		d.Commands = append(d.Commands, p)
	}
}

// renumber gives all workers unused ids, because a worker runs only one shape.
func renumber(r *schedule.Result, next int) {
	for i := range r.Workers {
		r.Workers[i].ID = next + i
	}
	r.NextWorker = next + len(r.Workers)
}

// checkpoints reports whether a topology takes checkpoints, and is not being drained.
func (v *View) checkpoints(t *fsm.Topology) bool {
	return v.State.Commits[t.ID] != nil && !t.Resting()
}

// needsDrain reports whether a topology has to be drained before it is placed again. After a failure that would only delay the recovery.
// It only chooses between two commands, and a decision with commands is not cached, so look can ignore it.
func (v *View) needsDrain(t *fsm.Topology) bool {
	interrupted := slices.ContainsFunc(t.Placement.Workers, func(w fsm.Worker) bool { return !v.Running(t.ID, w.ID) })
	return v.checkpoints(t) && !interrupted && len(v.StartProblems(t).Failing) == 0
}

// mayStay reports whether a topology with checkpoints has workers on a drained node, and all of its workers could continue where they are.
// With a task missing it could not run at all.
func (v *View) mayStay(t *fsm.Topology) (drained bool) {
	if !v.checkpoints(t) {
		return false
	}
	for i := range t.Placement.Workers {
		w := &t.Placement.Workers[i]
		n := v.State.Nodes[w.Node]
		if n == nil || v.leaves(w.Node) || v.gone(t, w) {
			return false
		}
		drained = drained || n.Draining
	}
	return drained
}
