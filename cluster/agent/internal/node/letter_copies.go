package node

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sys/backoff"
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

// dropWithin limits how long a request waits until a checkpoint lacks the dropped letters. Until then the loss of this node brings them back.
const dropWithin = 3 * time.Second

// dropLetters drops letters from the list of a topology, by name.
func (n *Node) dropLetters(ctx context.Context, name string, list *deadletters.List, choice stats.LetterChoice) (dropped int, err error) {
	requests := func() int {
		entries, _ := list.Entries() // Drop has the same error
		return len(slices.DeleteFunc(entries, func(e deadletters.Letter) bool { return !e.Dropped }))
	}
	earlier := requests()
	dropped, err = list.Drop(choice)
	ctx, cancel := context.WithTimeout(ctx, dropWithin)
	defer cancel()
	state, _ := n.member.Consensus.State()
	for waits := state.Topologies[name] != nil; waits && requests() > earlier; {
		waits = backoff.Sleep(ctx, retryDelay) == nil
	}
	return dropped, err
}
