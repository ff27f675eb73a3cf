package leader

import (
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
)

const (
	// resumeWithin is how long a handover lasts at most after a worker was told to make way for its successors.
	resumeWithin = 30 * time.Second
	// hurryEvery is how often the workers of a handover ask. It applies to hurriedAtOnce handovers; with more they ask less often, so that
	// they do not overload the leader.
	hurryEvery, hurriedAtOnce = 20 * time.Millisecond, 4
)

// handover is the move of a topology's workers off a node that is being vacated. Those workers continue until their successors have loaded the
// program and ask for their leases, so that the topology pauses only while its tasks restart. An fsm.Move is a handover too, in which no
// worker continues.
type handover struct {
	epoch uint64        // of the placement with the successors
	began time.Duration // when a worker first asked that has no place in it
	asked map[int]bool  // the workers of that placement that know it, and know to ask often
	begun map[int]bool  // those of them that were told to begin
	until time.Duration // when the handover is given up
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
	if !q.Running || q.Shape != t.Placement.Shape || t.Resting() || len(t.Placement.Workers) == 0 || !l.vacates(s, q.Node) ||
		slices.ContainsFunc(t.Placement.Workers, func(w fsm.Worker) bool { return w.ID == q.Worker }) {
		return false
	}
	h := l.handovers[t.ID]
	if h == nil || now >= h.until {
		h = &handover{began: now}
		l.handovers[t.ID] = h
	}
	if h.epoch != t.Placement.Epoch {
		h.epoch, h.asked, h.begun = t.Placement.Epoch, map[int]bool{}, map[int]bool{}
	}
	h.until = now + resumeWithin
	return now-h.began < message.LingerFor && (!all(t, h.asked) || !l.table.Sure(now, t.ID))
}

// followMoves begins a handover for both steps of an fsm.Move among the commands, so that workers hurry and a stopping agent waits for their start.
func (l *Leader) followMoves(now time.Duration, s *fsm.State, commands []fsm.Command) {
	begin := func(t *fsm.Topology) {
		l.handovers[t.ID] = &handover{began: now, until: now + resumeWithin, asked: map[int]bool{}, begun: map[int]bool{}}
	}
	for _, c := range commands {
		switch c := c.(type) {
		case *fsm.Move:
			begin(s.Topologies[c.Name])
		case *fsm.Place:
			if t := s.Topologies[c.Name]; t.Placement.Moving {
				begin(t)
				l.failures.moved(t)
			}
		}
	}
}

// all reports whether a set has the ids of all workers of a topology.
func all(t *fsm.Topology, set map[int]bool) bool {
	return !slices.ContainsFunc(t.Placement.Workers, func(w fsm.Worker) bool { return !set[w.ID] })
}

// hurry returns how soon a worker should ask again because its topology is being handed over, or 0.
func (l *Leader) hurry(now time.Duration, q *message.Question) time.Duration {
	h := l.handovers[q.Topology]
	if h == nil || now >= h.until {
		return 0
	}
	if q.Epoch == h.epoch {
		h.asked[q.Worker] = true
	}
	return hurryEvery * time.Duration(1+(len(l.handovers)-1)/hurriedAtOnce)
}

// noteBegin notes whether a worker is told to begin. A handover ends when all workers were.
func (l *Leader) noteBegin(t *fsm.Topology, worker int, begin bool) {
	if h := l.handovers[t.ID]; h != nil && len(t.Placement.Workers) > 0 && !t.Placement.Moving {
		if h.begun[worker] = begin; all(t, h.begun) {
			delete(l.handovers, t.ID)
		}
	}
}

// Resuming returns the sorted names of the topologies whose workers are being handed over, and have not all begun yet.
func (l *Leader) Resuming(s *fsm.State) (names []string) {
	for _, t := range s.Sorted() {
		if l.handovers[t.ID] != nil && len(t.Placement.Workers) > 0 && !t.Resting() {
			names = append(names, t.Name)
		}
	}
	return names
}
