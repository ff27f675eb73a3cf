package node

import (
	"errors"
	"maps"
	"slices"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

// pruneCopies removes the copies of checkpointed dead letters whose tasks have left the node, once for each placement. Their new workers list them.
func (n *Node) pruneCopies() {
	state, _ := n.member.Consensus.State()
	pruned := map[string]uint64{}
	for _, t := range state.Topologies {
		if t.Resting() || t.Transition != nil || len(t.Placement.Workers) == 0 {
			continue
		}
		if pruned[t.ID] = t.Placement.Epoch; n.pruned[t.ID] == t.Placement.Epoch {
			continue
		}
		list := deadletters.In(n.lettersFolder(), t.Name)
		entries, err := list.Entries()
		if err = errors.Join(err, list.Apply(strayCopies(entries, state, t, n.member.ID)), list.Close()); err != nil {
			n.member.Log.Warn("dead letters of tasks that have moved may be listed twice", "topology", t.Name, "error", err)
		}
	}
	n.pruned = pruned
}

// strayCopies returns the update for the entries of a node's list that no worker on that node has.
func strayCopies(entries []deadletters.Letter, state *fsm.State, t *fsm.Topology, node string) (u deadletters.Update) {
	resumed := slices.ContainsFunc(slices.Collect(maps.Values(state.Savepoints)), func(p *fsm.Savepoint) bool { return p.Resumed != nil && p.Resumed.ID == t.ID })
	var here []int
	for _, w := range t.Placement.Workers {
		if w.Node == node {
			here = append(here, w.Tasks...)
		}
	}
	for _, e := range entries {
		switch {
		case !e.IsCopy(), e.Dropped:
		case e.Submission != t.ID && !resumed:
			u.Release(e)
		case !slices.Contains(here, e.Task):
			u.Gone = append(u.Gone, e.ID)
		}
	}
	return u
}
