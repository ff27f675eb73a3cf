package leader

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/lease"
	"github.com/gstorm/gstorm/cluster/message"
)

// Decide returns what the leader should do now. wall is the time of day, for the state. Decide costs little as long as nothing
// relevant has changed.
func (l *Leader) Decide(now time.Duration, wall time.Time, s *fsm.State) control.Decision {
	l.forget(now, s)
	d := l.control.Decide(l.View(now, wall, s))
	l.followMoves(now, s, d.Commands)
	d.Commands = slices.Concat(l.nodeChanges(now, s), d.Commands, l.endings(wall, s))
	return d
}

// View returns the input for package control.
func (l *Leader) View(now time.Duration, wall time.Time, s *fsm.State) control.View {
	return control.View{
		State: s, Now: wall,
		Alive:  func(id string) bool { return l.Alive(now, id) },
		Leaves: func(id string) bool { return l.leaves(now, id) },
		Running: func(topology string, worker int) bool {
			return l.table.Running(now, lease.Worker{Topology: topology, ID: worker})
		},
		Rested:        func(topology string) bool { return l.rested(now, s, topology) },
		Resumes:       func(t *fsm.Topology) bool { return l.resumes(s, t) },
		StartProblems: func(t *fsm.Topology) control.StartProblems { return l.startProblems(now, t) },
	}
}

// Preview returns where a topology would be placed, and which problems that would have, if s were the state and the topology were
// drained. It changes nothing.
func (l *Leader) Preview(now time.Duration, wall time.Time, s *fsm.State, t *fsm.Topology) (*fsm.Place, []string) {
	v := l.View(now, wall, s)
	rested := v.Rested
	v.Rested = func(id string) bool { return id == t.ID || rested(id) }
	return l.control.Preview(v, t.Name)
}

// rested reports whether a topology is drained: each of its workers has finished all its tuples, or does not run and won't run as
// long as the topology rests (see resumes).
func (l *Leader) rested(now time.Duration, s *fsm.State, id string) bool {
	t, err := s.ByID(id)
	if err != nil || !l.table.Sure(now, id) {
		return false
	}
	resumes := l.resumes(s, t)
	for _, w := range t.Placement.Workers {
		if !l.table.Running(now, lease.Worker{Topology: id, ID: w.ID}) {
			if resumes {
				return false
			}
			continue
		}
		known := l.life(id, w.ID)
		if known == nil || known.Stages == 0 || known.Ended < known.Stages {
			return false
		}
	}
	return true
}

// nodeChanges returns commands for nodes that are new, are back, or describe themselves differently than before. A node that was
// removed is new when it reports again.
func (l *Leader) nodeChanges(now time.Duration, s *fsm.State) (commands []fsm.Command) {
	for id, n := range l.nodes {
		is := s.Nodes[id]
		if is != nil && is == n.known || is == nil && n.known != nil || !l.Alive(now, id) {
			continue
		}
		says := n.Node
		if is != nil {
			says.Draining = is.Draining
			if is.Same(&says) {
				n.known = is
				continue
			}
		}
		commands = append(commands, &fsm.AddNode{Node: says})
	}
	slices.SortFunc(commands, func(a, b fsm.Command) int {
		return cmp.Compare(a.(*fsm.AddNode).Node.ID, b.(*fsm.AddNode).Node.ID)
	})
	return commands
}

// finishLimit is how long a topology may take to end once all its spouts have finished. Its workers abort by themselves what makes
// no progress, so this only ends a topology whose workers can't run or store their state. A kill can shorten it.
const finishLimit = 24 * time.Hour

// endings returns commands that end the topologies that can't continue, and those whose spouts have all finished.
func (l *Leader) endings(wall time.Time, s *fsm.State) (commands []fsm.Command) {
	for id, why := range l.failed {
		if t, err := s.ByID(id); err == nil && t.Status != fsm.Killed {
			commands = append(commands, &fsm.Kill{Name: t.Name, Until: wall, Ending: fsm.Ending{How: fsm.Failed, Why: why}})
		}
	}
	for id, g := range l.groups {
		if l.failed[id] != "" {
			continue
		}
		// A worker without spouts is always finished, so the answer only counts if no task is missing.
		t, err := s.ByID(id)
		if err == nil && t.Status == fsm.Active && !t.Resting() && g.progressOf(t).finished && l.control.Placed(t) {
			commands = append(commands, &fsm.Kill{Name: t.Name, Until: wall.Add(finishLimit), Epoch: t.Placement.Epoch, Ending: fsm.Ending{How: fsm.Finished}})
		}
	}
	slices.SortFunc(commands, func(a, b fsm.Command) int { return cmp.Compare(a.(*fsm.Kill).Name, b.(*fsm.Kill).Name) })
	return commands
}

// Expires returns how long it takes until the next lease can expire, so that a decision may be due.
func (l *Leader) Expires(now time.Duration) time.Duration {
	return max(l.forgets-now, time.Millisecond)
}

// forget drops processes whose lease has expired, data of topologies that have ended, and nodes that were removed.
func (l *Leader) forget(now time.Duration, s *fsm.State) {
	if now < l.forgets {
		return
	}
	for id, g := range l.groups {
		for worker := range g.lives {
			if !l.table.Running(now, lease.Worker{Topology: id, ID: worker}) {
				delete(g.lives, worker)
				g.setRevision(l.next())
			}
		}
		if _, err := s.ByID(id); err != nil && len(g.lives) == 0 {
			delete(l.groups, id)
		}
	}
	for id := range l.failed {
		if _, err := s.ByID(id); err != nil {
			delete(l.failed, id)
		}
	}
	maps.DeleteFunc(l.handovers, func(_ string, h *handover) bool { return now >= h.until })
	maps.DeleteFunc(l.ended, func(_ process, at time.Duration) bool { return now-at > message.LeaseLength })
	l.failures.forget(s)
	l.forgets = l.table.Forget(now)
	for id, n := range l.nodes {
		if s.Nodes[id] == nil && now-n.heard > message.SilenceOf {
			delete(l.nodes, id)
		}
	}
}
