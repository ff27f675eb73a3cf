package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"
)

// Savepoint is a checkpoint that is kept apart from its topology. Its ID names its directory on the nodes and its entry in
// State.Commits, as the ID of a topology does. Until that entry exists, the savepoint is incomplete.
type Savepoint struct {
	ID       string `json:"id"`
	Topology string `json:"topology"` // name
	// TopologyID and Version are those of the topology. They are empty if it ran elsewhere.
	TopologyID string    `json:"topology_id,omitempty"`
	Version    int       `json:"version,omitempty"`
	Reason     Reason    `json:"reason"`
	At         time.Time `json:"at"`
	Expires    time.Time `json:"expires,omitzero"` // zero: never
	By         string    `json:"by,omitempty"`     // the user who caused it
	// Last reports that no run has continued from this checkpoint, as far as the cluster knows.
	Last bool `json:"last,omitempty"`
	// Flushed reports that the topology has emitted its open windows before the checkpoint, because it ended.
	Flushed bool `json:"flushed,omitempty"`
	// Resumed is the version that was last started from the savepoint; nil: none was.
	Resumed *Resumed `json:"resumed,omitempty"`
}

// Resumed is a version of a topology that was started from a savepoint.
type Resumed struct {
	ID      string `json:"id"` // of the topology
	Version int    `json:"version"`
}

// Reason says why a savepoint was taken. That of a topology which has ended is its How.
type Reason string

// The other reasons.
const (
	Requested Reason = "requested" // by a user
	Upgraded  Reason = "upgraded"  // another version has replaced the one that wrote it
	Imported  Reason = "imported"  // from a file or a backup
)

// MostAutomatic is how many savepoints of a name are kept for each reason, other than Requested and Imported.
const MostAutomatic = 10

// Transition is what has to be done with the state of a topology before another worker starts. The leader does it when no worker
// runs any more, and then applies Transitioned.
type Transition struct {
	// Save is the version whose last checkpoint becomes a savepoint; 0: none.
	Save int    `json:"save,omitempty"`
	By   string `json:"by,omitempty"` // the user who caused it
	// From is the ID of the savepoint that replaces the state after that; "": the state stays.
	From string `json:"from,omitempty"`
	// IfNeeded keeps the state in spite of From, if the topology can resume from it.
	IfNeeded bool `json:"if_needed,omitempty"`
	// Bucket is the URL of a prefix that the topology adopts first, with the state that is there; "": none.
	Bucket string `json:"bucket,omitempty"`
}

// Keeps reports whether nodes have to keep the directory with an ID, because it belongs to a topology or a savepoint.
func (s *State) Keeps(id string) bool {
	_, err := s.ByID(id)
	return err == nil || s.Savepoints[id] != nil
}

// Savepoint returns the complete savepoint with an ID. The error is a *NotFoundError.
func (s *State) Savepoint(id string) (*Savepoint, error) {
	if p := s.Savepoints[id]; p != nil && s.Commits[id] != nil {
		return p, nil
	}
	return nil, &NotFoundError{"savepoint", id}
}

// SavepointsOf returns the complete savepoints of a name, or of all names for "", the oldest first.
func (s *State) SavepointsOf(name string) (list []*Savepoint) {
	for id, p := range s.Savepoints {
		if s.Commits[id] != nil && (name == "" || p.Topology == name) {
			list = append(list, p)
		}
	}
	slices.SortFunc(list, func(a, b *Savepoint) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.ID, b.ID)) })
	return list
}

// LeftBy returns the savepoint of the last checkpoint of a version of the topology with an ID, or nil if there is none.
func (s *State) LeftBy(id string, version int) *Savepoint {
	for _, p := range slices.Backward(s.SavepointsOf("")) {
		if p.TopologyID == id && p.Version == version && p.automatic() {
			return p
		}
	}
	return nil
}

func (p *Savepoint) automatic() bool { return p.Reason != Requested && p.Reason != Imported }

// Expired returns the sorted IDs of the savepoints that are to be deleted at a time: those that have expired, and automatic ones beyond
// MostAutomatic. It leaves out those that a topology is about to start from.
func (s *State) Expired(now time.Time) []string {
	expired, newer := map[string]bool{}, map[[2]string]int{}
	for id, p := range s.Savepoints {
		if !p.Expires.IsZero() && !now.Before(p.Expires) {
			expired[id] = true
		}
	}
	for _, p := range slices.Backward(s.SavepointsOf("")) {
		if !p.automatic() {
			continue
		}
		group := [2]string{p.Topology, string(p.Reason)} // upgrades must not push out the savepoint of a kill
		if newer[group]++; newer[group] > MostAutomatic {
			expired[p.ID] = true
		}
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(expired)), func(id string) bool { return s.startsFrom(id) != nil })
}

// startsFrom returns a topology that is about to start from a savepoint, or nil.
func (s *State) startsFrom(id string) *Topology {
	for _, t := range s.Sorted() {
		if t.Transition != nil && t.Transition.From == id {
			return t
		}
	}
	return nil
}

// HasCheckpoint reports whether a checkpoint of the topology with an ID was committed.
func (s *State) HasCheckpoint(id string) bool {
	kept := s.Commits[id]
	return kept != nil && kept.Number > 0
}

// WithoutState returns a copy of s that refers to nothing that is stored on nodes: no checkpoints, savepoints or transitions.
func (s *State) WithoutState() *State {
	c := s.Clone()
	c.Commits, c.Savepoints = nil, nil
	for name, t := range c.Topologies {
		plain := *t
		plain.Transition = nil
		c.Topologies[name] = &plain
	}
	return c
}

func (s *State) putSavepoint(p *Savepoint) {
	if s.Savepoints == nil {
		s.Savepoints = map[string]*Savepoint{}
	}
	s.Savepoints[p.ID] = p
}

// leave makes a savepoint of the directory of a topology that is removed. It reports whether it did.
func (s *State) leave(t *Topology, c *Remove) bool {
	if !c.Save || !s.HasCheckpoint(t.ID) {
		return false
	}
	p := &Savepoint{ID: t.ID, Topology: t.Name, TopologyID: t.ID, Version: t.Version, Reason: Reason(ByKill), At: c.At, Expires: c.Expires, Last: true}
	if t.Ending != nil {
		p.Reason, p.By = Reason(t.Ending.How), t.Ending.By
	}
	p.Flushed = t.Ending == nil || !t.Ending.Suspend && t.Ending.How != Failed
	if t.Transition != nil && t.Transition.Save > 0 {
		p.Version = t.Transition.Save // later versions never ran
	}
	s.putSavepoint(p)
	kept := *s.Commits[t.ID]
	kept.Bucket = nil
	s.putKept(t.ID, &kept)
	return true
}

// supersede notes that a name runs again, so that its sinks get more than its savepoints know of.
func (s *State) supersede(name string) {
	for _, p := range s.SavepointsOf(name) {
		earlier := *p
		earlier.Last = false
		s.putSavepoint(&earlier)
	}
}

// checkTransition returns an error if a transition, which may be nil, can't be carried out.
func (s *State) checkTransition(next *Transition) error {
	if next == nil || next.From == "" {
		return nil
	}
	_, err := s.Savepoint(next.From)
	return err
}

// then returns what is to be done if next is ordered while t is not done yet. Both may be nil.
func (t *Transition) then(next *Transition) *Transition {
	if t == nil || next == nil {
		return cmp.Or(next, t)
	}
	both := *t // the state is still that of the version before t
	if next.From != "" && (t.From == "" || !next.IfNeeded) {
		both.From, both.IfNeeded = next.From, next.IfNeeded
	}
	return &both
}

// BeginSavepoint adds an incomplete savepoint, so that nodes keep its directory while that is written. It expires like any other.
type BeginSavepoint struct {
	Savepoint Savepoint `json:"savepoint"`
}

func (c *BeginSavepoint) name() string { return "begin_savepoint" }

func (c *BeginSavepoint) apply(s *State) error {
	p := c.Savepoint
	if err := CheckID(p.ID); err != nil {
		return &ConflictError{err.Error()}
	}
	if s.Keeps(p.ID) {
		return &ConflictError{fmt.Sprintf("the id %q is in use", p.ID)}
	}
	s.putSavepoint(&p)
	return nil
}

// CompleteSavepoint says that nodes have a savepoint on their disks.
type CompleteSavepoint struct {
	ID      string    `json:"id"`
	Number  uint64    `json:"number"` // of its checkpoint
	Nodes   []string  `json:"nodes"`
	Expires time.Time `json:"expires,omitzero"`
}

func (c *CompleteSavepoint) name() string { return "complete_savepoint" }

func (c *CompleteSavepoint) apply(s *State) error {
	if s.Savepoints[c.ID] == nil || s.Commits[c.ID] != nil {
		return &ConflictError{fmt.Sprintf("savepoint %q is not being taken", c.ID)}
	}
	p := *s.Savepoints[c.ID]
	p.Expires = c.Expires
	s.putSavepoint(&p)
	s.putKept(c.ID, &Kept{Number: c.Number, Nodes: c.Nodes})
	return nil
}

// DeleteSavepoint deletes a savepoint, which may be incomplete. The nodes then remove its directory.
type DeleteSavepoint struct {
	ID string `json:"id"`
}

func (c *DeleteSavepoint) name() string { return "delete_savepoint" }

func (c *DeleteSavepoint) apply(s *State) error {
	if s.Savepoints[c.ID] == nil {
		return &NotFoundError{"savepoint", c.ID}
	}
	if t := s.startsFrom(c.ID); t != nil {
		return &ConflictError{fmt.Sprintf("topology %q is starting from savepoint %q: delete it when the topology runs", t.Name, c.ID)}
	}
	delete(s.Savepoints, c.ID)
	delete(s.Commits, c.ID)
	return nil
}

// Transitioned says that the Transition of a topology is done, so that its workers may start. If the topology has another shape by now,
// the transition may be another one, too, and the error is a *StaleError.
type Transitioned struct {
	Topology string `json:"topology"` // ID
	Shape    uint64 `json:"shape"`
	Restored bool   `json:"restored,omitempty"` // the state was replaced by that of Transition.From
}

func (c *Transitioned) name() string { return "transitioned" }

func (c *Transitioned) apply(s *State) error {
	t, err := s.ByID(c.Topology)
	if err != nil {
		return err
	}
	if t.Transition == nil || t.Shape != c.Shape {
		return &StaleError{t.Name, c.Shape, t.Shape}
	}
	if from := s.Savepoints[t.Transition.From]; from != nil && c.Restored {
		p := *from
		p.Last, p.Resumed = false, &Resumed{t.ID, t.Version}
		s.putSavepoint(&p)
	}
	t = t.change()
	t.Transition = nil
	s.put(t)
	return nil
}

// hasSavepoints reports whether an agent that knows no savepoints would lose a part of the state.
func (s *State) hasSavepoints() bool {
	return len(s.Savepoints) > 0 || slices.ContainsFunc(s.Sorted(), func(t *Topology) bool { return t.Transition != nil })
}

// needsSavepoints reports whether a command of an older protocol has a field that only agents with savepoints apply.
func needsSavepoints(c Command) bool {
	switch c := c.(type) {
	case *Submit:
		return c.Transition != nil
	case *Upgrade:
		return c.Transition != nil
	case *Rollback:
		return c.Transition != nil
	case *Restore:
		return len(c.Transitions) > 0
	case *Kill:
		return c.Ending.Suspend
	case *Remove:
		return c.Save
	}
	return false
}
