package stats

import "time"

// Commit is the last commit of a topology whose state is stored.
type Commit struct {
	Number  uint64    `json:"number"`                   // counts the commits since the topology has its state; 0: there was none yet
	At      time.Time `json:"at,omitzero"`              // the moment whose state it has
	Paused  float64   `json:"paused_seconds"`           // how long spouts had to wait for it
	Took    float64   `json:"took_seconds"`             // from the moment at which spouts had to wait until it was stored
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
	if sum.WaitsFor == "" && sum.Fault == "" {
		sum.Since, sum.WaitsFor, sum.Fault, sum.Full = rest.Since, rest.WaitsFor, rest.Fault, rest.Full
	}
	return &sum
}
