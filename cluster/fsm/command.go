package fsm

import (
	"encoding/json"
	"fmt"
	"reflect"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/observe/alerts"
	"github.com/gstorm/gstorm/internal/observe/events"
)

// Command is a change of the state. The commands are the types of this package that have an apply method.
type Command interface {
	// name returns the command's name in the log. A name is never used for another command.
	name() string
	// apply changes the state, or returns an error and changes nothing.
	apply(s *State) error
}

// commands lists all commands by the protocol (cluster/api.Newest) that introduced them. A new command belongs to the protocol of
// the next release.
var commands = map[int][]Command{
	1: {
		&AddNode{}, &RemoveNode{}, &LoseNode{}, &DrainNode{}, &Submit{}, &Upgrade{}, &Rollback{}, &SetStatus{}, &Kill{}, &Rebalance{}, &SetLogLevel{}, &Place{}, &Remove{},
	},
	2: {&SetSecret{}, &ResealSecret{}, &RemoveSecret{}, &Restore{}},
	3: {&Commit{}},
	4: {&SetView{}, &RemoveView{}},
	5: {&ChangeQueries{}},
	7: {&BeginSavepoint{}, &CompleteSavepoint{}, &DeleteSavepoint{}, &Transitioned{}, &SetBucket{}},
	9: {&Move{}},
}

// kind is a command's type and the protocol that introduced it.
type kind struct {
	of       reflect.Type
	protocol int
}

// known has all commands by name.
var known = func() map[string]kind {
	kinds := map[string]kind{}
	for protocol, list := range commands {
		for _, c := range list {
			kinds[c.name()] = kind{reflect.TypeOf(c).Elem(), protocol}
		}
	}
	return kinds
}()

// Protocol returns the protocol that introduced a command. An agent that only speaks older ones exits when it finds the command
// in the log, so consensus.Log refuses to write the command while such an agent keeps the log.
func Protocol(c Command) int {
	if e, ok := c.(*Entry); ok {
		c = e.Command
	}
	if needsSavepoints(c) {
		c = &Transitioned{}
	}
	if r, ok := c.(*Restore); ok && slices.ContainsFunc(r.Topologies, func(t Topology) bool { return len(t.Queries) > 0 }) {
		c = &ChangeQueries{} // older agents would lose them
	}
	if commit, ok := c.(*Commit); ok && commit.Only {
		return replicasProtocol
	}
	return known[c.name()].protocol
}

// Entry is a command with data for its events. Versions without events ignore everything except the command.
type Entry struct {
	Command
	By     string         // the user who caused it; "": the leader has decided it, or the name is not known
	At     time.Time      // when the leader appended the command to the log; Encode leaves it out
	Events []events.Event // further events, without IDs; at most MostEvents
	Alerts *alerts.Change // nil: none; it has at most MostEvents notices, less the Events
}

// Stamped returns a command with the time when the leader appended it to the log.
func Stamped(c Command, at time.Time) *Entry {
	e, ok := c.(*Entry)
	if !ok {
		e = &Entry{Command: c}
	}
	e.At = at.UTC().Truncate(time.Millisecond) // all members need the same time, and the leader's copy is more precise
	return e
}

// record is the form of a command in the log.
type record struct {
	Do     string          `json:"do"`
	With   json.RawMessage `json:"with"`
	By     string          `json:"by,omitempty"`
	Events []events.Event  `json:"events,omitempty"`
	Alerts *alerts.Change  `json:"alerts,omitempty"`
}

// Encode returns a command, which may be an *Entry, in the form for the log.
func Encode(c Command) ([]byte, error) {
	var r record
	if e, ok := c.(*Entry); ok {
		c, r.By, r.Events, r.Alerts = e.Command, e.By, e.Events, e.Alerts
	}
	var err error
	if r.With, err = json.Marshal(c); err != nil {
		return nil, err
	}
	r.Do = c.name()
	return json.Marshal(r)
}

// Decode reads a command that Encode has written. It returns an *Entry if the log has data for events. The error is an
// *UnknownCommandError if the command belongs to a newer gstorm.
func Decode(text []byte) (Command, error) {
	var r record
	if err := json.Unmarshal(text, &r); err != nil {
		return nil, fmt.Errorf("an entry of the cluster's log can't be read: %w", err)
	}
	kind, ok := known[r.Do]
	if !ok {
		return nil, &UnknownCommandError{r.Do}
	}
	c := reflect.New(kind.of).Interface().(Command)
	if err := json.Unmarshal(r.With, c); err != nil {
		return nil, fmt.Errorf("an entry %q of the cluster's log can't be read: %w", r.Do, err)
	}
	if r.By != "" || len(r.Events) > 0 || r.Alerts != nil {
		return &Entry{Command: c, By: r.By, Events: r.Events, Alerts: r.Alerts}, nil
	}
	return c, nil
}
