package gossip

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/hashicorp/memberlist"
)

// Meta is what an agent tells about itself. Its encoded form must be small; if it is too large, New and SetMeta return an error.
type Meta struct {
	Name    string `json:"n"` // for people: usually the host's name
	Address string `json:"a"` // address for requests
	Version string `json:"v"` // of gstorm
	// Protocol and Oldest are the newest and the oldest version of the agents' protocol that it supports.
	Protocol int `json:"p"`
	Oldest   int `json:"o"`
	// Cluster is the cluster's unique id; "": the agent belongs to none yet.
	Cluster string `json:"c,omitempty"`
	// Logs reports that the agent is a member of the replicated log, so it knows which agent leads.
	Logs bool `json:"r,omitempty"`
	// Expect is how many agents it waits for before it starts a new cluster; 0: it does not wait.
	Expect int `json:"e,omitempty"`
	// State is a hash of its setting state; "": it has none.
	State string `json:"s,omitempty"`
}

// announcement is what an agent sends to the others about itself.
type announcement struct {
	Meta
	// Leaving reports that the agent is about to leave. It is for agents that don't understand departures.
	Leaving bool  `json:"l,omitempty"`
	Began   int64 `json:"b,omitempty"` // when the agent was started, in ms since 1970; 0: not known
}

func (c announcement) encode() ([]byte, error) {
	text, err := json.Marshal(c)
	if err == nil && len(text) > memberlist.MetaMaxSize {
		err = fmt.Errorf("the agent's description has %d bytes, but only %d are allowed: give it a shorter name", len(text), memberlist.MetaMaxSize)
	}
	return text, err
}

// Status is the state of a member.
type Status string

// The statuses.
const (
	Alive  Status = "alive"
	Failed Status = "failed" // it no longer answers
	Left   Status = "left"   // it has left in order
)

// Member is an agent, as this agent knows it.
type Member struct {
	ID     string // a random id, made together with the data folder
	Meta   Meta
	Gossip string // address for gossip
	Status Status
	Since  time.Time // when this agent heard of the status

	began int64 // announcement.Began
}
