package leader

import (
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
)

// AbsentNodes is what is known about nodes that do not report. The maps are by node id.
type AbsentNodes struct {
	Reap    time.Duration   // how long lost nodes are remembered; 0: for ever
	Stopped map[string]bool // nodes whose agent has left in order
	Left    map[string]bool // those of them that are not members of the log
}

// leftFor is how long a node that has left in order is remembered. Its agent may only be restarted, and settings of the node,
// such as that it drains, must still apply then.
const leftFor = time.Minute

// Departures returns commands that mark the nodes that no longer report as lost, and remove those that won't come back. A node
// with workers in the state is not removed before these were placed elsewhere, and neither is the last holder of a state.
func (l *Leader) Departures(now time.Duration, wall time.Time, s *fsm.State, absent AbsentNodes) (commands []fsm.Command) {
	used := map[string]bool{}
	for _, t := range s.Topologies {
		for _, w := range t.Placement.Workers {
			used[w.Node] = true
		}
	}
	for _, id := range slices.Sorted(maps.Keys(s.Nodes)) {
		n := s.Nodes[id]
		if l.Alive(now, id) {
			continue
		}
		silent := wall.Sub(n.Lost)
		switch {
		case n.Lost.IsZero():
			commands = append(commands, &fsm.LoseNode{ID: id, At: wall.UTC(), Stopped: absent.Stopped[id]})
		case used[id]:
		case absent.Reap > 0 && silent >= absent.Reap, absent.Left[id] && silent >= leftFor:
			if len(l.Replicas(now, s, absent.Stopped).LastHeld(id)) == 0 {
				commands = append(commands, &fsm.RemoveNode{ID: id})
			}
		}
	}
	return commands
}
