package leading

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/leader"
	"github.com/gstorm/gstorm/internal/observe/events"
)

// Most events follow from commands of the replicated log. The leader records others too, such as the restart of a worker. It
// attaches them to a command that changes nothing: the description of its own node, as it is in the state. Agents of versions
// without events understand that command too.

// record writes events into the replicated state. Only the leader can do that, and only once its node is part of the cluster.
func (l *Loop) record(list ...events.Event) error {
	for some := range slices.Chunk(list, fsm.MostEvents) {
		if err := l.attach(&fsm.Entry{Events: some}); err != nil {
			return err
		}
	}
	return nil
}

// attach applies an entry that has no command of its own.
func (l *Loop) attach(e *fsm.Entry) error {
	state, _ := l.member.Consensus.State()
	self := state.Nodes[l.member.ID]
	if self == nil {
		return errors.New("the leader's node is not part of the cluster yet")
	}
	e.Command = &fsm.AddNode{Node: *self}
	return l.member.Consensus.Apply(e)
}

// RecordAct records what a user has done without a command of the log, such as a restart of tasks. It was done already, so an
// error is only logged.
func (l *Loop) RecordAct(ctx context.Context, e events.Event) {
	e.By = cmp.Or(web.By(ctx, ""), fsm.Somebody)
	if err := l.record(e); err != nil {
		l.member.Log.Warn("an event could not be recorded", append(attributesOf(&e), slog.Any("error", err))...)
	}
}

// note keeps events until recordNoted records them, which is before the next decision. l.mu is held.
func (l *Loop) note(list ...events.Event) {
	now := time.Now().UTC()
	for _, e := range list {
		e.At = now
		l.noted = append(l.noted, e)
	}
}

// recordNoted records the events that were noted, once the leader's node is part of the cluster.
func (l *Loop) recordNoted(state *fsm.State) {
	if state.Nodes[l.member.ID] == nil {
		return
	}
	l.mu.Lock()
	list := l.noted
	l.noted = nil
	l.mu.Unlock()
	if len(list) == 0 {
		return
	}
	if err := l.record(list...); err != nil {
		l.member.Log.Debug("events could not be recorded", "error", err)
		l.logLost(list)
	}
}

// logLost writes events into the agent's log that could not be recorded, for example because another agent leads by now.
func (l *Loop) logLost(list []events.Event) {
	for i := range list {
		l.member.Log.Info("event", attributesOf(&list[i])...)
	}
}

// leads returns the event that this agent leads from now on.
func (l *Loop) leads(state *fsm.State) events.Event {
	e := events.Event{Kind: events.Leader, Node: l.member.Name, Message: "it leads the cluster"}
	last := events.Query{Kinds: []string{events.Leader}, Last: 1}
	for _, before := range last.Of(state.Events) {
		if before.Node == e.Node {
			e.Message = "it leads the cluster again"
		} else {
			e.Message = "it leads the cluster, as " + before.Node + " did before"
		}
	}
	return e
}

// voteEvent returns the event for an agent that gets or loses its vote, or nil if the change is about something else.
func voteEvent(state *fsm.State, change *leader.Change, members []leader.Member, candidates []leader.Candidate) *events.Event {
	id := change.Member.ID
	voted := slices.ContainsFunc(members, func(m leader.Member) bool { return m.ID == id && m.Voter })
	votes := change.Member.Voter && !change.Remove
	if voted == votes {
		return nil
	}
	e := &events.Event{Kind: events.Voter, Node: id, Message: "it votes and keeps the cluster's log"}
	if n := state.Nodes[id]; n != nil {
		e.Node = n.Name
	}
	if votes {
		return e
	}
	e.Message = "it has no vote any more: there are enough others"
	for _, c := range candidates {
		switch {
		case c.ID != id:
		case c.Broken:
			e.Message = "it has no vote any more: it can't write the cluster's log"
		case !c.Alive:
			e.Message = "it has no vote any more: its agent is away"
		}
	}
	return e
}

// logEvents writes the events of a state that come after a number into the agent's log. It returns the number of the last event.
func (l *Loop) logEvents(state *fsm.State, after uint64) uint64 {
	for _, e := range state.Events.After(after) {
		l.member.Log.Info("event", attributesOf(e)...)
	}
	return max(after, state.Events.Last())
}

// attributesOf returns the parts of an event as attributes of a log record.
func attributesOf(e *events.Event) (list []any) {
	list = append(list, slog.String("kind", e.Kind), slog.String("about", cmp.Or(e.Topology, e.Node)))
	if e.By != "" {
		list = append(list, slog.String("by", e.By))
	}
	return append(list, slog.String("what", e.Message))
}
