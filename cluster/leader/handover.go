package leader

import (
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
)

// hurryFor is how long the workers of a topology ask more often after one of them was told to make way for its successor.
const hurryFor = 3 * time.Second

// handover is the move of a topology's workers off a node that is being vacated. Those workers continue until their successors have loaded the
// program and ask for their leases, so that the topology pauses only while its tasks restart.
type handover struct {
	epoch uint64        // of the placement with the successors
	began time.Duration // when a worker first asked that has no place in it
	asked map[int]bool  // the workers of that placement that know it, and know to ask often
	until time.Duration // the workers ask often until then
}

// leaves reports whether a node's agent hands over its workers before it stops. Under a new leader that begins only when their successors could
// get leases.
func (l *Leader) leaves(now time.Duration, id string) bool {
	n := l.nodes[id]
	return n != nil && n.Stop == message.HandsOver && l.table.SureOfAll(now)
}

// vacates reports whether the workers of a node move to other nodes while it is healthy.
func (l *Leader) vacates(s *fsm.State, id string) bool {
	n, last := s.Nodes[id], l.nodes[id]
	return n != nil && n.Draining || last != nil && last.Stop == message.HandsOver
}

// Shunned returns the sorted ids of the nodes that should get no new replicas.
func (l *Leader) Shunned(s *fsm.State) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(s.Nodes)), func(id string) bool { return !l.vacates(s, id) })
}

// lingers reports whether a running worker that has lost its place continues for now, because its successors are not ready.
func (l *Leader) lingers(now time.Duration, s *fsm.State, t *fsm.Topology, q *message.Question) bool {
	if !q.Running || q.Shape != t.Placement.Shape || t.Resting() || !l.vacates(s, q.Node) ||
		slices.ContainsFunc(t.Placement.Workers, func(w fsm.Worker) bool { return w.ID == q.Worker }) {
		return false
	}
	h := l.handovers[t.ID]
	if h == nil || now >= h.until {
		h = &handover{began: now}
		l.handovers[t.ID] = h
	}
	if h.epoch != t.Placement.Epoch {
		h.epoch, h.asked = t.Placement.Epoch, map[int]bool{}
	}
	h.until = now + hurryFor
	waits := slices.ContainsFunc(t.Placement.Workers, func(w fsm.Worker) bool { return !h.asked[w.ID] })
	return now-h.began < message.LingerFor && (waits || !l.table.Sure(now, t.ID))
}

// hurries reports whether a worker should ask often, because its topology is being handed over.
func (l *Leader) hurries(now time.Duration, q *message.Question) bool {
	h := l.handovers[q.Topology]
	if h == nil || now >= h.until {
		return false
	}
	if q.Epoch == h.epoch {
		h.asked[q.Worker] = true
	}
	return true
}

// Resuming returns the sorted names of the topologies whose workers were handed over, and have not all started yet.
func (l *Leader) Resuming(s *fsm.State) (names []string) {
	for _, t := range s.Sorted() {
		if g := l.groups[t.ID]; l.handovers[t.ID] != nil && len(t.Placement.Workers) > 0 && (g == nil || !g.progressOf(t).whole) {
			names = append(names, t.Name)
		}
	}
	return names
}
