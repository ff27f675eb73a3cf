package stats

import (
	"cmp"
	"slices"
	"time"
)

// Commit is the last commit of a topology whose state is stored.
type Commit struct {
	Number  uint64    `json:"number"`                   // counts the commits since the topology has its state; 0: there was none yet
	At      time.Time `json:"at,omitzero"`              // the moment whose state it has
	Paused  float64   `json:"paused_seconds"`           // how long it has paused the data path
	Took    float64   `json:"took_seconds"`             // from the start of that pause until it was stored
	Bytes   uint64    `json:"bytes"`                    // size of the files of the state; 0: not known
	Written uint64    `json:"written_bytes,omitempty"`  // size of its keys and values
	Carried uint64    `json:"carried_tuples,omitempty"` // number of unanswered tuples in it
	// Since and WaitsFor say since when and for what the next commit waits. They are empty if it does not, or not for long.
	Since    time.Time `json:"since,omitzero"`
	WaitsFor string    `json:"waits_for,omitempty"`
	// Fault is why the next commit can't be stored, which is tried again, and Since says since when. Full says that a disk has no more room.
	Fault string `json:"fault,omitempty"`
	Full  bool   `json:"full,omitempty"`
}

// Later returns what is known of the commits of a topology, if two workers know different parts; nil: nothing.
func (c *Commit) Later(other *Commit) *Commit {
	if c == nil || other == nil {
		if c == nil {
			return other
		}
		return c
	}
	sum, rest := *c, other
	if other.Number > c.Number {
		sum, rest = *other, c
	}
	sum.Written, sum.Carried, sum.Paused = sum.Written+rest.Written, sum.Carried+rest.Carried, max(sum.Paused, rest.Paused)
	if sum.WaitsFor == "" && sum.Fault == "" {
		sum.Since, sum.WaitsFor, sum.Fault, sum.Full = rest.Since, rest.WaitsFor, rest.Fault, rest.Full
	}
	return &sum
}

// KeptCheckpoints is how many checkpoints a worker lists.
const KeptCheckpoints = 10

// Checkpoint is one of the last checkpoints. Its fields are those of Commit. Only the worker that stores checkpoints knows Number.
type Checkpoint struct {
	Round   uint64    `json:"round"` // identifies it among the workers that run together
	Number  uint64    `json:"number"`
	At      time.Time `json:"at"`
	Paused  float64   `json:"paused_seconds"`
	Took    float64   `json:"took_seconds"`
	Written uint64    `json:"written_bytes"`
	Carried uint64    `json:"carried_tuples"`
}

// AddCheckpoint adds a worker's part of a checkpoint to a list, which is in the order of time.
func AddCheckpoint(list []Checkpoint, c Checkpoint) []Checkpoint {
	at, found := slices.BinarySearchFunc(list, c, func(a, b Checkpoint) int { return cmp.Compare(a.Round, b.Round) })
	if !found {
		return slices.Insert(list, at, c)
	}
	sum, rest := list[at], c
	if c.Number > sum.Number {
		sum, rest = rest, sum
	}
	sum.Written, sum.Carried, sum.Paused = sum.Written+rest.Written, sum.Carried+rest.Carried, max(sum.Paused, rest.Paused)
	list[at] = sum
	return list
}

// State is what the last checkpoint has of a bolt. Values and Bytes are estimates if a worker has more than 16,384 of its values.
type State struct {
	Component string `json:"component"`
	Values    uint64 `json:"values"`         // an entry of a collection counts as one
	Bytes     uint64 `json:"bytes"`          // of their keys and values
	Carried   uint64 `json:"carried_tuples"` // number of tuples that it had not answered
}

// AddState adds a worker's part of a state to a list that has one element for each component.
func AddState(list []State, s State) []State {
	at := slices.IndexFunc(list, func(o State) bool { return o.Component == s.Component })
	if at < 0 {
		return append(list, s)
	}
	sum := &list[at]
	sum.Values, sum.Bytes, sum.Carried = sum.Values+s.Values, sum.Bytes+s.Bytes, sum.Carried+s.Carried
	return list
}

// LastCheckpoints returns the checkpoints of a whole topology, without those that the storing worker has not reported.
func (s *Snapshot) LastCheckpoints() []Checkpoint {
	return slices.DeleteFunc(slices.Clone(s.Checkpoints), func(c Checkpoint) bool { return c.Number == 0 })
}
