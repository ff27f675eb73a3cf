package events

import (
	"cmp"
	"slices"
	"time"
)

const (
	// mostActs and mostDecisions are how many events a List keeps.
	mostActs, mostDecisions = 1000, 2000
	// Most is how many events a list has at most.
	Most = mostActs + mostDecisions
	// repeatWithin is the time within which a repeated decision only increases the Count of the earlier event.
	repeatWithin = 10 * time.Minute
)

// List has the newest events. The zero value is an empty list. A List is never modified: With returns a new one.
type List struct {
	Acts      []*Event `json:"acts,omitempty"`      // changes by users, the oldest first
	Decisions []*Event `json:"decisions,omitempty"` // all others, the oldest first
}

// With returns the list with one more event, which must have a higher ID than all others. If the list is full, the oldest event is
// removed.
func (l List) With(e Event) List {
	e.Message = Text(e.Message)
	if e.By != "" {
		l.Acts = appended(l.Acts, &e, mostActs)
		return l
	}
	before := l.repeated(&e)
	if before < 0 {
		l.Decisions = appended(l.Decisions, &e, mostDecisions)
		return l
	}
	known := l.Decisions[before]
	e.Count, e.First = max(known.Count, 1)+1, known.First
	if e.First.IsZero() {
		e.First = known.At
	}
	l.Decisions = append(slices.Concat(l.Decisions[:before], l.Decisions[before+1:]), &e)
	return l
}

// repeated returns the index of the decision that an event repeats, or -1 if there is none.
func (l List) repeated(e *Event) int {
	for i, known := range slices.Backward(l.Decisions) {
		if e.At.Sub(known.At) > repeatWithin {
			break
		}
		if known.repeatedBy(e) {
			return i
		}
	}
	return -1
}

func appended(list []*Event, e *Event, most int) []*Event {
	return append(slices.Clone(list[max(0, len(list)+1-most):]), e) // a copy, because others may be reading the old list
}

// repeatedBy reports whether other is a repetition of e. Messages about the same node or worker may differ, for example in an exit
// code.
func (e *Event) repeatedBy(other *Event) bool {
	return e.Kind == other.Kind && e.Topology == other.Topology && e.Node == other.Node && e.Worker == other.Worker &&
		(e.Node != "" || e.Message == other.Message)
}

// After returns the events with an ID above a number, the oldest first.
func (l List) After(id uint64) []*Event {
	later := func(list []*Event) []*Event {
		i, _ := slices.BinarySearchFunc(list, id+1, func(e *Event, id uint64) int { return cmp.Compare(e.ID, id) })
		return list[i:]
	}
	all := slices.Concat(later(l.Acts), later(l.Decisions))
	slices.SortFunc(all, func(a, b *Event) int { return cmp.Compare(a.ID, b.ID) })
	return all
}

// Last returns the ID of the newest event, or 0 if there is none.
func (l List) Last() (id uint64) {
	for _, list := range [][]*Event{l.Acts, l.Decisions} {
		if len(list) > 0 {
			id = max(id, list[len(list)-1].ID)
		}
	}
	return id
}
