package leader

import (
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/internal/replicas"
	"github.com/gstorm/gstorm/cluster/message"
)

// rejoinWithin is how long the agents of a recovered cluster get to join it, before the leader looks for the holders of states.
const rejoinWithin = time.Minute

// Replicas returns the input for package replicas. stopped has the ids of the nodes whose agents have announced their exit; it may be nil.
func (l *Leader) Replicas(now time.Duration, s *fsm.State, stopped map[string]bool) *replicas.View {
	v := &replicas.View{State: s, Nodes: map[string]replicas.Node{}, Settled: now-l.elected >= message.SilenceOf, Rejoined: now-l.elected >= rejoinWithin}
	needed := fsm.Protocol(&fsm.Commit{Only: true})
	for id, n := range s.Nodes {
		last, reported := l.nodes[id]
		if !reported {
			last = &node{heard: l.elected}
		}
		silence := now - last.heard
		runs := reported && silence < message.SilenceOf && !stopped[id]
		health := replicas.Staying
		switch {
		case !runs && (n.Draining || last.Stop == message.HandsOver || silence >= replicas.Grace):
			health = replicas.Gone
		case !runs:
			health = replicas.Away
		case last.Stop == message.HandsOver, last.Stop != "" && n.Draining:
			health = replicas.Leaving
		case last.Stop != "":
			health = replicas.Stopping
		case n.Draining:
			health = replicas.Draining
		}
		// An agent that is older than checkpoints can't receive a replica either.
		v.Nodes[id] = replicas.Node{Health: health, Full: last.Disk.Full() || n.Protocol < fsm.Protocol(&fsm.Commit{}), Outdated: n.Protocol < needed}
	}
	return v
}
