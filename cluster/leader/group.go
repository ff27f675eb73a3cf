package leader

import (
	"cmp"
	"slices"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
)

// group is the workers of a topology that hold a lease, as they have described themselves. Workers ask far more often than
// anything changes, so results that depend on all of them are cached.
type group struct {
	lives    map[int]*life
	revision uint64         // revision of the peers
	list     []message.Peer // nil: it has to be made again

	progress    progress      // progress of the topology computedFor
	computedFor *fsm.Topology // nil: progress has to be computed again
	// stages is how many stages have ended in every worker, for the placement's shape. It never decreases: workers that have
	// nothing left to do end, and are then missing here, before the others have heard of the last stage.
	shape  uint64
	stages int
	done   bool // the topology was killed, and a worker has ended in order: everything is stored and written
}

// life is one process of a worker that holds a lease, as it has described itself.
type life struct{ message.Question }

// progress says how far a topology is.
type progress struct {
	whole    bool // every worker is ready, and knows all the others
	finished bool // every spout has said that it has no more tuples
	ended    int  // how many stages have ended in every worker, while the topology is being drained
}

// note takes the question of a worker with a lease. It reports whether the worker's peers have to hear of a change.
func (g *group) note(q *message.Question) (news bool) {
	known := g.lives[q.Worker]
	// A process that did not get the answer with its lease may ask again with other tasks.
	if news = known == nil || known.Life != q.Life || known.Shape != q.Shape || !slices.Equal(known.Tasks, q.Tasks); news {
		known = &life{}
		g.lives[q.Worker] = known
	}
	if known.Progress != q.Progress || known.Peers != q.Peers {
		g.computedFor = nil
	}
	known.Question = *q
	known.Running = true
	return news
}

// setRevision gives the list of peers another revision, because it has changed.
func (g *group) setRevision(revision uint64) { g.revision, g.list, g.computedFor = revision, nil, nil }

// peers returns the workers that hold a lease. The caller must not modify the list.
func (g *group) peers() []message.Peer {
	if g.list == nil {
		for _, known := range g.lives {
			g.list = append(g.list, message.Peer{Worker: known.Worker, Life: known.Life, Address: known.Address, Tasks: known.Tasks})
		}
		slices.SortFunc(g.list, func(a, b message.Peer) int { return cmp.Compare(a.Worker, b.Worker) })
	}
	return g.list
}

// progressOf returns how far the topology is.
func (g *group) progressOf(t *fsm.Topology) progress {
	if g.computedFor != t {
		g.progress, g.computedFor = g.compute(t), t
	}
	return g.progress
}

// compute looks at every worker that the topology should have.
func (g *group) compute(t *fsm.Topology) progress {
	if g.shape != t.Placement.Shape {
		g.shape, g.stages = t.Placement.Shape, 0
	}
	is, ended := progress{whole: true, finished: true}, -1
	for _, w := range t.Placement.Workers {
		known := g.lives[w.ID]
		if known == nil || known.Shape != t.Placement.Shape || !slices.Equal(known.Tasks, w.Tasks) {
			return progress{ended: g.stages}
		}
		is.whole = is.whole && known.Ready && known.Peers == g.revision
		is.finished = is.finished && known.Ready && known.Finished
		if ended < 0 || known.Ended < ended {
			ended = known.Ended
		}
	}
	if len(t.Placement.Workers) == 0 {
		is = progress{}
	}
	g.stages = max(g.stages, ended)
	is.ended = g.stages
	return is
}

// endedInSurvivors returns how many stages have ended in every worker that holds a lease. A killed topology without state restarts
// no worker, so the survivors would wait for a crashed one until the drain limit, which is a day for a finished topology.
func (g *group) endedInSurvivors() int {
	ended := -1
	for _, known := range g.lives {
		if ended < 0 || known.Ended < ended {
			ended = known.Ended
		}
	}
	return max(ended, 0)
}
