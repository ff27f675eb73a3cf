package fsm

import "github.com/gstorm/gstorm/internal/observe/events"

// savepointEvent returns the event of a command about savepoints, or nil if it has none.
func (s *State) savepointEvent(e *Entry, before subject) *events.Event {
	switch c := e.Command.(type) {
	case *CompleteSavepoint:
		p := s.Savepoints[c.ID]
		return &events.Event{Kind: events.Savepoint, By: p.By, Topology: p.Topology, Message: p.ID + " is taken (" + string(p.Reason) + ")"}
	case *DeleteSavepoint:
		if before.savepoint != nil {
			return &events.Event{Kind: events.Savepoint, By: e.By, Topology: before.savepoint.Topology, Message: c.ID + " is deleted"}
		}
	case *Transitioned:
		if t := before.topology; c.Restored {
			return &events.Event{Kind: events.Savepoint, By: t.Transition.By, Topology: t.Name, Message: "its state is restored from " + t.Transition.From}
		}
	}
	return nil
}
