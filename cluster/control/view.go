package control

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// Decisions depend on the state and on the results of the methods below and in move.go, and on nothing else in a View. look relies on that.

// rested reports whether a topology that had to be drained is drained, or its time for that is over.
func (v *View) rested(t *fsm.Topology) bool {
	return t.Resting() && (v.Rested(t.ID) || !v.Now.Before(t.Rest))
}

// ended reports whether all workers that a topology ever had have certainly ended.
func (v *View) ended(t *fsm.Topology) bool {
	for id := range t.Placement.NextWorker {
		if v.Running(t.ID, id) {
			return false
		}
	}
	return true
}

// gone reports whether a worker is lost: it does not run, and its node's agent, which could start it again, is not alive. Each
// worker is judged by itself, because workers outlive their agent.
func (v *View) gone(t *fsm.Topology, w *fsm.Worker) bool {
	return !v.Alive(w.Node) && !v.Running(t.ID, w.ID)
}

// replaces reports whether a killed topology needs workers for a graceful end that are lost, or can't start on their node.
func (v *View) replaces(t *fsm.Topology) bool {
	if t.Status != fsm.Killed || !v.Resumes(t) {
		return false
	}
	lost := slices.ContainsFunc(t.Placement.Workers, func(w fsm.Worker) bool { return v.gone(t, &w) })
	return lost || len(v.StartProblems(t).Failing) > 0
}

// leaves reports whether the workers of a node have to move although it is not drained.
func (v *View) leaves(node string) bool { return v.Leaves != nil && v.Leaves(node) }

// silent returns the nodes that do not report, and for each whether a worker that is placed there may be running.
func (v *View) silent() map[string]bool {
	var all map[string]bool
	for id := range v.State.Nodes {
		if !v.Alive(id) {
			if all == nil {
				all = map[string]bool{}
			}
			all[id] = false
		}
	}
	if len(all) == 0 {
		return nil
	}
	for _, t := range v.State.Topologies {
		for _, w := range t.Placement.Workers {
			if running, is := all[w.Node]; is && !running {
				all[w.Node] = v.Running(t.ID, w.ID)
			}
		}
	}
	return all
}

// fact is something outside the state that decisions depend on.
type fact struct {
	about string // the id of a node or topology
	is    string
}

// look returns all facts of a view.
func look(v View) (facts []fact) {
	silent := v.silent()
	for id, running := range silent {
		if running {
			facts = append(facts, fact{id, "silent"})
		} else {
			facts = append(facts, fact{id, "gone"})
		}
	}
	for id := range v.State.Nodes {
		if v.leaves(id) {
			facts = append(facts, fact{id, "leaves"})
		}
	}
	for _, t := range v.State.Topologies {
		if startProblems := v.StartProblems(t); len(startProblems.Avoid) > 0 {
			facts = append(facts, fact{t.ID, fmt.Sprintf("workers %v can't start, avoid %v", startProblems.Failing, startProblems.Avoid)})
		}
		for i := range t.Placement.Workers {
			if w := &t.Placement.Workers[i]; silent[w.Node] && v.gone(t, w) {
				facts = append(facts, fact{t.ID, fmt.Sprintf("worker %d is gone", w.ID)})
			}
		}
		if v.mayStay(t) {
			facts = append(facts, fact{t.ID, "may stay"})
		}
		if v.replaces(t) {
			facts = append(facts, fact{t.ID, "resumes"})
		}
		if !v.rested(t) {
			continue
		}
		facts = append(facts, fact{t.ID, "rested"})
		if t.Status == fsm.Killed && v.ended(t) {
			facts = append(facts, fact{t.ID, "ended"})
		}
	}
	slices.SortFunc(facts, func(a, b fact) int { return cmp.Or(cmp.Compare(a.about, b.about), cmp.Compare(a.is, b.is)) })
	return facts
}

// decided is a decision and its input.
type decided struct {
	state    *fsm.State
	facts    []fact
	decision Decision
}

// stillValid reports whether a new decision is not necessary, because the input is the same and there was nothing to do. If there
// was something to do, the decision is made again, because its commands may have been lost.
func (d *decided) stillValid(s *fsm.State, facts []fact) bool {
	if len(d.decision.Commands) > 0 || !slices.Equal(facts, d.facts) || !sameState(s, d.state) {
		return false
	}
	d.state.Revision = s.Revision
	return true
}

// sameState compares the parts of two states that decisions depend on. Comparing pointers is enough, because a changed topology
// or node is always a new value.
func sameState(a, b *fsm.State) bool {
	return a.Revision == b.Revision || maps.Equal(a.Topologies, b.Topologies) && maps.Equal(a.Nodes, b.Nodes)
}
