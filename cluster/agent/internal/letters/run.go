package letters

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/sys/backoff"
	"github.com/gstorm/gstorm/internal/sys/pace"
)

const (
	// lookEvery is how often a node looks for changed lists, and the leader for lost nodes.
	lookEvery = time.Second
	// adoptAfter is how long a node is lost before another one gets its letters.
	adoptAfter = 10 * time.Second
	// placedWithin is how long the letters of a new topology wait for its workers.
	placedWithin = 3 * time.Second
)

// Run uploads the lists that have changed, until ctx ends. It retries after failures, and logs them.
func (m *Mirror) Run(ctx context.Context) error {
	for failing := false; m != nil && backoff.Sleep(ctx, pace.Of(lookEvery)) == nil; {
		err := m.StoreAll(ctx)
		switch {
		case err != nil && !failing && ctx.Err() == nil:
			m.log.Warn("new dead letters are only on this node, because the bucket can't be written; trying again", "error", err)
		case err == nil && failing:
			m.log.Info("the bucket has the dead letters of this node again")
		}
		failing = err != nil
	}
	return nil
}

// Leader is what RunAdoptions needs of the leader's loop.
type Leader interface {
	// TookOver reports whether this agent leads.
	TookOver() bool
	// LettersFail shows why the dead letters of the topology with an ID can't be loaded from the bucket; nil: they can.
	LettersFail(id string, why error)
}

// RunAdoptions has running nodes adopt the letters of lost nodes and of earlier clusters whenever this agent leads, until ctx ends. It reads the
// bucket only when a topology is new to it, or the running nodes have changed.
func RunAdoptions(ctx context.Context, me *member.Member, leader Leader) error {
	done := map[string][]string{} // the running nodes at the last adoption, by topology ID; nil: it has failed
	for me.State != "" && backoff.Sleep(ctx, pace.Of(lookEvery)) == nil {
		now, _ := me.Consensus.State()
		for id := range done {
			if _, err := now.ByID(id); err != nil || !leader.TookOver() {
				leader.LettersFail(id, nil)
				delete(done, id)
			}
		}
		if _, differs := me.BucketFor(""); differs != nil || !leader.TookOver() {
			continue
		}
		running := slices.DeleteFunc(slices.Sorted(maps.Keys(now.Nodes)), func(id string) bool {
			lost := now.Nodes[id].Lost
			return !lost.IsZero() && time.Since(lost) > pace.Of(adoptAfter)
		})
		for _, t := range now.Topologies {
			node, ready := adopter(now, t, me.ID)
			if !ready || slices.Equal(done[t.ID], running) {
				continue
			}
			err := me.Ask(ctx, node, func(ctx context.Context, c *api.Client) error { return c.AdoptNodeLetters(ctx, t.Name, running) })
			if done[t.ID] = running; err != nil {
				done[t.ID], err = nil, fmt.Errorf("dead letters of lost nodes or earlier clusters may be missing until the bucket can be used: %w", err)
				if ctx.Err() == nil && me.LogLimit.Allow("letters "+t.ID) {
					me.Log.Warn("a topology has a problem with its bucket", "topology", t.Name, "error", err)
				}
			}
			leader.LettersFail(t.ID, err)
		}
	}
	return nil
}

// adopter returns the node that adopts letters of a topology. It prefers one with a worker, because the topology's statistics count only their letters.
// ready is false while the topology has not started, or its prefix may belong to another cluster.
func adopter(now *fsm.State, t *fsm.Topology, leader string) (node string, ready bool) {
	if t.Transition != nil || now.Commits[t.ID] != nil && now.BucketOf(t.ID) == nil {
		return "", false
	}
	for _, w := range t.Placement.Workers {
		if n := now.Nodes[w.Node]; n != nil && n.Lost.IsZero() {
			return w.Node, true
		}
	}
	return leader, time.Since(t.Submitted) > pace.Of(placedWithin)
}
