package fsm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/observe/alerts"
	"github.com/gstorm/gstorm/internal/observe/events"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Somebody stands for a user whose name is not known.
const Somebody = "somebody"

// subject is the topology or node that a command changes, as it was before the command.
type subject struct {
	topology  *Topology
	node      *Node
	savepoint *Savepoint // nil also for an incomplete one
}

// subject returns the topology or node that a command is about to change, if its event depends on the old value.
func (s *State) subject(c Command) subject {
	switch c := c.(type) {
	case *SetStatus:
		return subject{topology: s.Topologies[c.Name]}
	case *Kill:
		return subject{topology: s.Topologies[c.Name]}
	case *Upgrade:
		return subject{topology: s.Topologies[c.Name]}
	case *Rollback:
		return subject{topology: s.Topologies[c.Name]}
	case *Place:
		return subject{topology: s.Topologies[c.Name]}
	case *Remove:
		return subject{topology: s.Topologies[c.Name]}
	case *Transitioned:
		t, _ := s.ByID(c.Topology)
		return subject{topology: t}
	case *DeleteSavepoint:
		p, _ := s.Savepoint(c.ID)
		return subject{savepoint: p}
	case *AddNode:
		return subject{node: s.Nodes[c.Node.ID]}
	case *RemoveNode:
		return subject{node: s.Nodes[c.ID]}
	case *DrainNode:
		return subject{node: s.Nodes[c.ID]}
	}
	return subject{}
}

// MostEvents is how many Events an Entry may have. Events get ids that are made from the entry's index in the log, which leaves
// room for these and for the command's own event.
const MostEvents = 1<<8 - 1

// addEvents adds the events of an entry after its command was applied.
func (s *State) addEvents(e *Entry, before subject) {
	list := slices.Concat(e.Events, s.changeAlerts(e.Alerts))
	list = list[:min(len(list), MostEvents)]
	if told := s.eventOf(e, before); told != nil {
		list = append([]events.Event{*told}, list...)
	}
	for i, event := range list {
		event.ID = s.Revision*(MostEvents+1) + uint64(i)
		if event.At.IsZero() {
			event.At = e.At
		}
		s.Events = s.Events.With(event)
	}
}

// changeAlerts applies a change of the alerts, which may be nil, and returns an event for each that has begun or ended.
func (s *State) changeAlerts(c *alerts.Change) (list []events.Event) {
	if c == nil {
		return nil
	}
	var notices []alerts.Notice
	s.Alerts, notices = s.Alerts.With(c)
	for i := range notices {
		n := &notices[i]
		event := events.Event{Kind: events.Alert, Topology: n.Topology, Node: n.Node, Message: n.String()}
		if n.Resolved() {
			event.Kind = events.AlertResolved
		}
		list = append(list, event)
	}
	return list
}

// eventOf returns the event of a command that was applied, or nil if nothing worth an event has changed.
func (s *State) eventOf(e *Entry, before subject) *events.Event {
	by := cmp.Or(e.By, author(e.Command), Somebody)
	switch c := e.Command.(type) {
	case *Commit:
		return nil
	case *BeginSavepoint, *CompleteSavepoint, *DeleteSavepoint, *Transitioned:
		return s.savepointEvent(e, before)
	case *SetBucket:
		return s.bucketEvent(c)
	case *Submit:
		return &events.Event{Kind: events.Submit, By: by, Topology: c.Name, Message: c.Source.File + asVersion(cmp.Or(c.Again, s.sameAs(c.Name, 1)))}
	case *SetStatus:
		switch {
		case before.topology.Status == c.Status:
			return nil
		case c.Status == Active:
			return &events.Event{Kind: events.Activate, By: by, Topology: c.Name, Message: "its spouts emit again"}
		}
		return &events.Event{Kind: events.Deactivate, By: by, Topology: c.Name, Message: "its spouts stop emitting"}
	case *Kill:
		return killed(e, c, by, before.topology)
	case *Rebalance:
		return &events.Event{Kind: events.Rebalance, By: by, Topology: c.Name, Message: rebalanced(c)}
	case *Upgrade:
		again := cmp.Or(c.Again, s.sameAs(c.Name, 1))
		event := &events.Event{Kind: events.Upgrade, By: by, Topology: c.Name, Message: s.upgraded(before.topology, again)}
		if again > 0 {
			event.Kind = events.Rollback
		}
		return event
	case *Rollback:
		message := s.upgraded(before.topology, s.sameAs(c.Name, 2)) // the user asked for what ran before the version that is replaced
		if c.TakeBack {
			message = fmt.Sprintf("the upgrade to version %d has failed and is undone", before.topology.Version)
		}
		return &events.Event{Kind: events.Rollback, By: by, Topology: c.Name, Message: message}
	case *SetLogLevel:
		return &events.Event{Kind: events.LogLevel, By: by, Topology: c.Name, Message: leveled(e, c)}
	case *ChangeQueries:
		return &events.Event{Kind: events.Queries, By: by, Topology: c.Name, Message: events.Text(requeried(c))}
	case *Move:
		return nil // the Place that follows has the event
	case *Place:
		return s.placed(c, before.topology)
	case *Remove:
		ended := s.Ended[len(s.Ended)-1]
		return &events.Event{Kind: events.End, Topology: c.Name, Message: ended.State()}
	case *AddNode:
		return joined(e, s.Nodes[c.Node.ID], before.node)
	case *LoseNode:
		event := &events.Event{Kind: events.NodeLost, Node: s.Nodes[c.ID].Name, Message: "its agent no longer answers"}
		if c.Stopped {
			event.Kind, event.Message = events.NodeStopped, "its agent was stopped"
		}
		return event
	case *RemoveNode:
		if e.By == "" {
			return &events.Event{Kind: events.NodeForgotten, Node: before.node.Name, Message: "it was removed after it had been away for " + span(before.node.Lost, e.At)}
		}
		return &events.Event{Kind: events.RemoveNode, By: by, Node: before.node.Name, Message: "removed"}
	case *DrainNode:
		if before.node.Draining == c.Draining {
			return nil
		}
		message := "its workers are moved to other nodes"
		if !c.Draining {
			message = "it takes workers again"
		}
		return &events.Event{Kind: events.Drain, By: by, Node: before.node.Name, Message: message}
	case *SetSecret:
		return &events.Event{Kind: events.Secret, By: by, Message: c.Name + " has a new value"}
	case *RemoveSecret:
		return &events.Event{Kind: events.Secret, By: by, Message: c.Name + " is removed"}
	case *Restore:
		var names []string
		for i := range c.Topologies {
			names = append(names, c.Topologies[i].Name)
		}
		return &events.Event{Kind: events.Restore, By: by, Message: "the topologies of a backup: " + cmp.Or(listed(names), "none")}
	case *SetView:
		message := c.Name + " shows " + s.Views[c.Name].Of()
		if before := s.Views[c.Name].Before; before != "" {
			message += " instead of " + before
		}
		return &events.Event{Kind: events.View, By: by, Topology: c.Topology, Message: message}
	case *RemoveView:
		return &events.Event{Kind: events.View, By: by, Message: c.Name + " is removed"}
	case *ResealSecret:
		return nil // its value is the same
	}
	return &events.Event{Kind: strings.ReplaceAll(e.Command.name(), "_", "-"), By: by}
}

// author returns the user who caused a command, for entries of older leaders, which have no By. It returns "" if the user is not
// known.
func author(c Command) string {
	switch c := c.(type) {
	case *Submit:
		return c.By
	case *Kill:
		return c.Ending.By
	}
	return ""
}

// sameAs returns the last version of a topology that is the same as the newest one, without the last skip versions, or 0.
func (s *State) sameAs(name string, skip int) int {
	list := s.VersionsOf(name)
	return list[len(list)-1].SameAs(list[:max(len(list)-skip, 0)])
}

// upgraded says which version a topology ran, which it runs now, and which earlier version that is; 0: it is a new one.
func (s *State) upgraded(before *Topology, again int) string {
	now := s.Topologies[before.Name]
	return fmt.Sprintf("from version %d to version %d: %s%s", before.Version, now.Version, now.Source.File, asVersion(again))
}

// asVersion returns the end of a message that names the earlier version which a topology runs again; 0: it runs a new one.
func asVersion(version int) string {
	if version == 0 {
		return ""
	}
	return fmt.Sprintf(", as version %d was", version)
}

// killed returns the event of a topology that starts to end, or nil if there is none. A topology whose spouts have finished, for
// example, gets an event only when it has ended.
func killed(e *Entry, c *Kill, by string, before *Topology) *events.Event {
	switch {
	case before.Status == Killed || c.Ending.How == Finished:
		return nil
	case c.Ending.How == Failed:
		return &events.Event{Kind: events.End, Topology: c.Name, Message: "it can't continue: " + c.Ending.Why}
	}
	return &events.Event{Kind: events.Kill, By: by, Topology: c.Name, Message: "its tuples in progress may take " + span(e.At, c.Until)}
}

func rebalanced(c *Rebalance) string {
	var parts []string
	if c.Workers > 0 {
		parts = append(parts, stats.Quantity(c.Workers, "worker"))
	}
	for _, id := range slices.Sorted(maps.Keys(c.Parallelism)) {
		parts = append(parts, fmt.Sprintf("%s for %s", stats.Quantity(c.Parallelism[id], "task"), id))
	}
	return strings.Join(parts, ", ")
}

func leveled(e *Entry, c *SetLogLevel) string {
	message := cmp.Or(c.Level.Component, "all components") + ": "
	if c.Level.Level == "" {
		return message + "as before"
	}
	message += c.Level.Level
	if c.Level.Until != nil {
		message += " for " + span(e.At, *c.Level.Until)
	}
	return message
}

// joined returns the event of a node that is new, back or changed, or nil if nothing has changed.
func joined(e *Entry, now, before *Node) *events.Event {
	if before == nil {
		return &events.Event{Kind: events.NodeNew, Node: now.Name, Message: fmt.Sprintf("its agent has joined: gstorm %s, %s", now.Version, stats.Quantity(now.Slots, "slot"))}
	}
	var changes []string
	if before.Version != now.Version {
		changes = append(changes, fmt.Sprintf("gstorm %s instead of %s", now.Version, before.Version))
	}
	if before.Slots != now.Slots {
		changes = append(changes, fmt.Sprintf("%s instead of %d", stats.Quantity(now.Slots, "slot"), before.Slots))
	}
	if before.Address != now.Address {
		changes = append(changes, "at "+now.Address)
	}
	if !before.Lost.IsZero() {
		message := strings.Join(append([]string{"its agent is back after " + span(before.Lost, e.At)}, changes...), "; ")
		return &events.Event{Kind: events.NodeBack, Node: now.Name, Message: message}
	}
	if before.CPU != now.CPU || before.Memory != now.Memory || !slices.Equal(before.Tags, now.Tags) {
		changes = append(changes, "other tags or resources")
	}
	if len(changes) == 0 {
		return nil
	}
	return &events.Event{Kind: events.NodeChanged, Node: now.Name, Message: strings.Join(changes, "; ")}
}

// placed returns the event of a placement: where the workers are now, and why they moved. It returns nil if the topology ends or
// has no worker.
func (s *State) placed(c *Place, before *Topology) *events.Event {
	event := &events.Event{Kind: events.Place, Topology: c.Name}
	switch {
	case before.Status == Killed:
		return nil // the topology ends
	case before.Placement.Moving && len(c.Workers) > 0:
		event.Message = s.spread(c.Workers) + s.because(c, before.Placement.Workers)
		return event
	case len(before.Placement.Workers) == 0 || before.Placement.Shape != c.Shape:
		if len(c.Workers) == 0 {
			return nil
		}
		event.Message = s.spread(c.Workers)
		return event
	}
	gone := without(before.Placement.Workers, c.Workers)
	event.Message = s.moves(gone, without(c.Workers, before.Placement.Workers)) + s.because(c, gone)
	return event
}

// because returns the end of a message that says why workers are gone, or "" if that is not known.
func (s *State) because(c *Place, gone []Worker) string {
	reasons := map[string]bool{}
	if c.Why != "" {
		reasons[c.Why] = true
	}
	for _, w := range gone {
		if reason := s.reason(w.Node); reason != "" {
			reasons[reason] = true
		}
	}
	if len(reasons) == 0 {
		return ""
	}
	return ", because " + strings.Join(slices.Sorted(maps.Keys(reasons)), " and ")
}

// without returns the workers of a list that another list does not have.
func without(list, other []Worker) []Worker {
	return slices.DeleteFunc(slices.Clone(list), func(w Worker) bool {
		return slices.ContainsFunc(other, func(o Worker) bool { return o.ID == w.ID && o.Node == w.Node })
	})
}

// moves says which workers were removed and which are new.
func (s *State) moves(gone, added []Worker) string {
	var parts []string
	for i, w := range gone {
		if len(gone) == len(added) {
			parts = append(parts, fmt.Sprintf("worker %d on %s replaces worker %d on %s", added[i].ID, s.nodeName(added[i].Node), w.ID, s.nodeName(w.Node)))
		} else {
			parts = append(parts, fmt.Sprintf("worker %d on %s was removed", w.ID, s.nodeName(w.Node)))
		}
	}
	if len(gone) != len(added) {
		for _, w := range added {
			parts = append(parts, fmt.Sprintf("new worker %d on %s", w.ID, s.nodeName(w.Node)))
		}
	}
	if len(parts) == 0 {
		return "the tasks are distributed differently among its workers"
	}
	return listed(parts)
}

// reason returns why a node loses workers, or "" if the state does not say it.
func (s *State) reason(node string) string {
	switch n := s.Nodes[node]; {
	case n == nil:
		return ""
	case !n.Lost.IsZero():
		return n.Name + " is away"
	case n.Draining:
		return n.Name + " is drained"
	}
	return ""
}

// spread says how many workers each node has.
func (s *State) spread(workers []Worker) string {
	counts := map[string]int{}
	for _, w := range workers {
		counts[s.nodeName(w.Node)]++
	}
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		parts = append(parts, fmt.Sprintf("%s on %s", stats.Quantity(counts[name], "worker"), name))
	}
	return listed(parts)
}

func (s *State) nodeName(id string) string {
	if n := s.Nodes[id]; n != nil {
		return n.Name
	}
	return id
}

// mostListed is how many parts a message lists.
const mostListed = 8

func listed(parts []string) string {
	if more := len(parts) - mostListed; more > 0 {
		parts = append(slices.Clone(parts[:mostListed]), fmt.Sprintf("and %d more", more))
	}
	return strings.Join(parts, ", ")
}

// span formats the time between two moments for people.
func span(from, to time.Time) string {
	if from.IsZero() || to.Before(from) {
		return "some time"
	}
	return to.Sub(from).Round(time.Second).String()
}
