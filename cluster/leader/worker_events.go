package leader

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/internal/observe/events"
)

// WorkerEvents returns what has happened to a node's workers since its last report. It must be called before Report takes the new
// one.
func (l *Leader) WorkerEvents(s *fsm.State, r *message.Report) (list []events.Event) {
	known := l.nodes[r.Node.ID]
	for _, w := range r.Workers {
		t, err := s.ByID(w.Topology)
		if err != nil {
			continue
		}
		event := events.Event{Topology: t.Name, Node: r.Node.Name, Worker: w.Worker}
		before := message.WorkerReport{Restarts: w.Restarts} // a new leader does not know how many restarts it has missed
		if known != nil {
			before = known.worker(w.Topology, w.Worker)
		}
		who := fmt.Sprintf("worker %d on %s ", w.Worker, r.Node.Name)
		switch {
		case t.Resting() && strings.HasPrefix(w.Problem, "exit status 0"): // the worker has ended in order, because the topology is being drained
			continue
		case w.Restarts > before.Restarts:
			event.Kind, event.Message = events.WorkerRestart, who+"was started again: "+w.Problem
		case w.PID == 0 && w.Problem != "" && w.Problem != before.Problem:
			event.Kind, event.Message = events.WorkerStuck, who+"can't be started: "+w.Problem
		default:
			continue
		}
		list = append(list, event)
	}
	return list
}

// WhyMoved returns why a placement moves workers away from a node where they can't start, or "" if it does not.
func (l *Leader) WhyMoved(now time.Duration, s *fsm.State, c *fsm.Place) string {
	t := s.Topologies[c.Name]
	if t == nil {
		return ""
	}
	for _, a := range l.Avoided(now, t) {
		for _, w := range t.Placement.Workers {
			stays := slices.ContainsFunc(c.Workers, func(n fsm.Worker) bool { return n.Node == w.Node && (n.ID == w.ID || t.Placement.Moving) })
			if n := s.Nodes[a.Node]; n != nil && w.Node == a.Node && !stays {
				return fmt.Sprintf("it can't start on %s: %s", n.Name, a.Why)
			}
		}
	}
	for _, w := range t.Placement.Workers {
		if n := s.Nodes[w.Node]; n != nil && !n.Draining && l.leaves(now, w.Node) {
			return "the agent of " + n.Name + " is stopping"
		}
	}
	return ""
}

// worker returns what a node has last reported about a worker.
func (n *node) worker(topology string, id int) message.WorkerReport {
	for _, w := range n.Workers {
		if w.Topology == topology && w.Worker == id {
			return w
		}
	}
	return message.WorkerReport{}
}
