package fsm

import (
	"fmt"
	"maps"
	"slices"
)

// Kept says where the state of a topology is: what its components remember.
type Kept struct {
	// Shape is the first shape of the topology whose workers make commits. All workers of a shape do, or none.
	Shape uint64 `json:"shape"`
	// Number is that of the last commit; 0: there was none. No two commits of a topology have the same number, also if only one of them was
	// decided.
	Number uint64 `json:"number,omitempty"`
	// Nodes are the nodes that have the commit on their disks. Without them, the cluster was recovered: the last decisions may be missing, and
	// nodes have other IDs.
	Nodes []string `json:"nodes,omitempty"`
	// Bucket also has the checkpoints; nil: only the nodes have.
	Bucket *Bucket `json:"bucket,omitempty"`
}

// Commit decides that a commit of a topology counts. The nodes have it on their disks. It is refused with a *BehindError if another commit has
// followed the one that it comes after: then the worker goes on with an old state, because it was cut off, and others have taken its place.
type Commit struct {
	Topology string   `json:"topology"` // ID
	After    uint64   `json:"after,omitempty"`
	Number   uint64   `json:"number,omitempty"` // 0: workers make commits from Shape on
	Nodes    []string `json:"nodes,omitempty"`
	Shape    uint64   `json:"shape,omitempty"`
	// Only says that Nodes replace the holders of the commit Number, which must be the last one.
	Only bool `json:"only,omitempty"`
	// ByHolder says that a new commit counts only if the first of Nodes holds the one before. Otherwise a commit that is in flight while the
	// replicas move could put the state back on a node that may leave.
	ByHolder bool `json:"by_holder,omitempty"`
	// Acknowledge says that a worker waits for the decision. It is for the leader, which refuses the commit if the topology has ended, and is not a
	// part of the command.
	Acknowledge bool `json:"acknowledge,omitempty"`
	// Bucket is the leader's answer, and not a part of the command: where the commit has to be stored before it is acknowledged.
	Bucket *Bucket `json:"-"`
}

// replicasProtocol is the protocol that introduced Commit.Only. Older agents would ignore the field, and get another state.
// They ignore Commit.ByHolder too, so it has no effect while they may keep the log.
const replicasProtocol = 7

// BehindError says that a commit does not follow the last one.
type BehindError struct{ Topology string }

// Error names the topology.
func (e *BehindError) Error() string {
	return fmt.Sprintf("topology %q: the checkpoint that this one follows is no longer the last one", e.Topology)
}

func (c *Commit) name() string { return "commit" }

func (c *Commit) apply(s *State) error {
	if _, err := s.ByID(c.Topology); err != nil && s.Savepoints[c.Topology] == nil {
		return err
	}
	before := s.Commits[c.Topology]
	switch {
	case c.Number == 0 && before == nil:
		s.putKept(c.Topology, &Kept{Shape: c.Shape})
		return nil
	case c.Number == 0:
		return nil
	case before == nil:
		return &ConflictError{fmt.Sprintf("topology %q takes no checkpoints", c.Topology)}
	}
	after := *before
	switch {
	case c.Only && (c.Number != before.Number || len(c.Nodes) == 0):
		return &BehindError{c.Topology}
	case c.Only:
		after.Nodes = c.Nodes
	case c.Number == before.Number: // more nodes have it, or the answer to the same command was lost
		after.Nodes = slices.Clone(before.Nodes)
		for _, node := range c.Nodes {
			if !slices.Contains(after.Nodes, node) {
				after.Nodes = append(after.Nodes, node)
			}
		}
	case c.ByHolder && s.Protocol >= replicasProtocol && len(before.Nodes) > 0 && len(c.Nodes) > 0 && !slices.Contains(before.Nodes, c.Nodes[0]):
		return &BehindError{c.Topology}
	case c.After == before.Number, len(before.Nodes) == 0 && c.Number > before.Number:
		after.Number, after.Nodes = c.Number, c.Nodes
	default:
		return &BehindError{c.Topology}
	}
	s.putKept(c.Topology, &after)
	return nil
}

func (s *State) putKept(topology string, k *Kept) {
	if s.Commits == nil {
		s.Commits = map[string]*Kept{}
	}
	s.Commits[topology] = k
}

// recoverCommits forgets on which nodes commits are.
func (s *State) recoverCommits() {
	s.Commits = maps.Clone(s.Commits)
	for id, k := range s.Commits {
		s.Commits[id] = &Kept{Shape: k.Shape, Number: k.Number}
		if k.Bucket != nil { // it may have later checkpoints than the nodes that are left
			s.Commits[id].Bucket = &Bucket{URL: k.Bucket.URL, From: k.Bucket.From}
		}
	}
}
