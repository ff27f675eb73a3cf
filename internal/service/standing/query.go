// Package standing has the queries that users add to a topology while it runs: the list, which a cluster keeps in its replicated state, and what
// the bolt that runs them tells about each. Package stream/queries has the bolt.
package standing

import (
	"slices"
	"strings"
	"time"
)

// Query is a query that runs until it is dropped.
type Query struct {
	Name  string    `json:"name"`
	Text  string    `json:"text"`
	Added time.Time `json:"added"`
	By    string    `json:"by,omitempty"` // the user who has added it
	// Number tells a query from others that had the same name. What a query remembers belongs to its number, so a changed one begins anew.
	Number uint64 `json:"number"`
}

// Change adds queries and drops others. A query that has the name of an existing one takes its place.
type Change struct {
	Add  []Query  `json:"add,omitempty"`
	Drop []string `json:"drop,omitempty"` // names
}

// Apply returns a list with a change, by name. It does not modify the list.
func (c Change) Apply(list []Query) []Query {
	gone := make(map[string]bool, len(c.Drop)+len(c.Add))
	for _, name := range c.Drop {
		gone[name] = true
	}
	for _, q := range c.Add {
		gone[q.Name] = true
	}
	after := make([]Query, 0, len(list)+len(c.Add))
	for _, q := range list {
		if !gone[q.Name] {
			after = append(after, q)
		}
	}
	after = append(after, c.Add...)
	slices.SortStableFunc(after, func(a, b Query) int { return strings.Compare(a.Name, b.Name) })
	return after
}

// The states of a query.
const (
	Waits     = "waits" // for the next commit
	Runs      = "runs"
	Suspended = "suspended" // it gets no tuples any more
)

// Status is what a query has done since it was started. Workers that have an older version leave fields out.
type Status struct {
	Name   string `json:"name"`
	Number uint64 `json:"number"`
	State  string `json:"state"`
	Reason string `json:"reason,omitempty"` // why it is suspended

	Tuples   uint64    `json:"tuples"` // that it was given; what a table of constants has ruled out does not count
	Answers  uint64    `json:"answers"`
	Failures uint64    `json:"failures"`
	Failure  string    `json:"failure,omitempty"` // the last one
	Detail   string    `json:"detail,omitempty"`  // what Failure leaves out, because it can have values of tuples
	Seconds  float64   `json:"seconds"`           // that it has taken of a processor, estimated from a sample
	Last     string    `json:"last,omitempty"`    // the last answer as JSON, perhaps cut off
	Answered time.Time `json:"answered,omitzero"` // when that came
	Keys     int       `json:"keys"`              // that it remembers something of
}
