package fsm

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/observe/alerts"
	"github.com/gstorm/gstorm/internal/observe/events"
)

// State is the replicated state. The zero value is the state of a new cluster. Only one goroutine at a time may apply commands.
// Values that were handed out are never modified: a command replaces what it changes.
type State struct {
	Revision   uint64               `json:"revision"` // the index of the last command that was applied
	Topologies map[string]*Topology `json:"topologies,omitempty"`
	Nodes      map[string]*Node     `json:"nodes,omitempty"`
	// Submitted counts all topologies that were ever submitted, so that their ids are not used again.
	Submitted uint64 `json:"submitted,omitempty"`
	// Ended are topologies that have ended, the oldest first. Old ones are dropped.
	Ended []*Ended `json:"ended,omitempty"`
	// Versions are the sources that ran under each name, see VersionsOf.
	Versions map[string][]*Version `json:"versions,omitempty"`
	// Secrets are values for topologies, by name. They are stored in their sealed form only.
	Secrets map[string]*Secret `json:"secrets,omitempty"`
	// Protocol is the highest Protocol of the applied commands; 0 means 1. Only agents that speak it can keep the log.
	Protocol int `json:"protocol,omitempty"`
	// Commits say where the state of topologies is, by topology ID. They are apart from Topologies, because they change every second, and the
	// leader decides anew when a topology has changed.
	Commits map[string]*Kept `json:"commits,omitempty"`
	// Savepoints are the savepoints by ID. Commits has an entry for each complete one, too.
	Savepoints map[string]*Savepoint `json:"savepoints,omitempty"`
	// Views are names for what components remember.
	Views map[string]*View `json:"views,omitempty"`
	// Events are the latest events. Nothing else in the state may depend on them, because versions without events drop them.
	Events events.List `json:"events,omitzero"`
	// Alerts are those that fire, and the notices that webhooks have not got. Older versions drop them, too.
	Alerts alerts.Ledger `json:"alerts,omitzero"`
}

// Apply applies the command at an index of the log. An error means that the command was refused, which it is by all members, and
// that it has changed nothing. A command at an index that was applied before is ignored, and the result is nil.
func (s *State) Apply(index uint64, c Command) error {
	if index <= s.Revision {
		return nil
	}
	s.Revision = index
	if p := Protocol(c); p > 1 {
		s.Protocol = max(s.Protocol, p)
	}
	e, ok := c.(*Entry)
	if !ok {
		e = &Entry{Command: c} // the time and the user are not known
	}
	before := s.subject(e.Command)
	err := e.apply(s)
	if err == nil {
		s.addEvents(e, before)
	}
	return err
}

// Topology returns the topology with a name. The error has the name.
func (s *State) Topology(name string) (*Topology, error) {
	if t := s.Topologies[name]; t != nil {
		return t, nil
	}
	return nil, &NotFoundError{"topology", name}
}

// ByID returns the topology with an id. The error has the id.
func (s *State) ByID(id string) (*Topology, error) {
	if dash := strings.LastIndexByte(id, '-'); dash >= 0 { // ids have the form NAME-N, see Submit
		if t := s.Topologies[id[:dash]]; t != nil && t.ID == id {
			return t, nil
		}
	}
	return nil, &NotFoundError{"topology", id}
}

// Sorted returns the topologies, sorted by name.
func (s *State) Sorted() []*Topology {
	var list []*Topology
	for _, name := range slices.Sorted(maps.Keys(s.Topologies)) {
		list = append(list, s.Topologies[name])
	}
	return list
}

// Clone returns a copy that can be read while commands are applied to the original. The two share all values that are never
// modified.
func (s *State) Clone() *State {
	c := *s
	c.Topologies, c.Nodes = maps.Clone(s.Topologies), maps.Clone(s.Nodes)
	c.Versions, c.Secrets, c.Commits, c.Views = maps.Clone(s.Versions), maps.Clone(s.Secrets), maps.Clone(s.Commits), maps.Clone(s.Views)
	c.Savepoints = maps.Clone(s.Savepoints)
	return &c
}

// The format is written at the beginning of a snapshot. It is increased when an older gstorm would lose something of the rest. Snapshots
// without commits keep format 1, those without views format 2, those without standing queries format 3, and those without savepoints
// format 4, so that older agents of the cluster can read them.
const (
	snapshotFormat   = 1
	commitsFormat    = 2
	viewsFormat      = 3
	queriesFormat    = 4
	savepointsFormat = 5
	bucketsFormat    = 6 // only with a topology in a bucket
)

type snapshot struct {
	Format int    `json:"gstorm_state"`
	State  *State `json:"state"`
}

// WriteTo writes a snapshot.
func (s *State) WriteTo(w io.Writer) (int64, error) {
	format := snapshotFormat
	if len(s.Commits) > 0 {
		format = commitsFormat
	}
	if len(s.Views) > 0 {
		format = viewsFormat
	}
	for _, t := range s.Topologies {
		if len(t.Queries) > 0 {
			format = queriesFormat
		}
	}
	if s.hasSavepoints() {
		format = savepointsFormat
	}
	if s.hasBuckets() {
		format = bucketsFormat
	}
	text, err := json.Marshal(snapshot{format, s})
	if err != nil {
		return 0, err
	}
	n, err := w.Write(text)
	return int64(n), err
}

// ReadState reads a snapshot that WriteTo has written.
func ReadState(r io.Reader) (*State, error) {
	var s snapshot
	if err := json.NewDecoder(r).Decode(&s); err != nil {
		return nil, fmt.Errorf("the snapshot of the cluster's state can't be read: %w", err)
	}
	if s.Format < snapshotFormat || s.Format > bucketsFormat || s.State == nil {
		return nil, fmt.Errorf("the snapshot of the cluster's state has format %d, this gstorm reads %d to %d: install the version that has written it, or a newer one",
			s.Format, snapshotFormat, bucketsFormat)
	}
	return s.State, nil
}

// put replaces a topology. The old value is not modified, because others may be reading it.
func (s *State) put(t *Topology) {
	if s.Topologies == nil {
		s.Topologies = map[string]*Topology{}
	}
	s.Topologies[t.Name] = t
}

func (s *State) putNode(n *Node) {
	if s.Nodes == nil {
		s.Nodes = map[string]*Node{}
	}
	s.Nodes[n.ID] = n
}
