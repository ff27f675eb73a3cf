package stats

import (
	"slices"
	"time"
)

// Sink says what a transactional sink has not written.
type Sink struct {
	Component string    `json:"component"`
	Unwritten int       `json:"unwritten"`              // number of checkpointed tuples in its outboxes
	Since     time.Time `json:"since,omitzero"`         // since when a task has had such tuples and has completed no write
	Error     string    `json:"error,omitempty"`        // the whole error of its last write; "": that has not failed
	Full      bool      `json:"backpressure,omitempty"` // an outbox is at its limit, so its task takes no more tuples
	Wrote     bool      `json:"wrote,omitempty"`        // it has written a tuple in this run
}

// Behind reports whether the sink has completed no write for ReportAfter, or causes backpressure.
func (s *Sink) Behind(now time.Time) bool {
	return s.Full || !s.Since.IsZero() && now.Sub(s.Since) >= ReportAfter
}

// String returns a sentence that names the component.
func (s *Sink) String() string {
	text := "the sink " + s.Component + " has not written " + Quantity(s.Unwritten, "tuple")
	if s.Full {
		text += "; its outbox is full, which causes backpressure"
	}
	return text
}

// Explain sets the error of a sink that is a process, and so fails apart from its outbox. errors are in the order of Snapshot.Errors.
func (s *Sink) Explain(errors []ComponentError) {
	if s.Error != "" || s.Since.IsZero() {
		return
	}
	for i := range errors {
		if e := &errors[i]; e.Component == s.Component && !e.Latest().Before(s.Since) {
			s.Error = e.Message
		}
	}
}

// AddSink adds the sink of a task or a worker to a list that has one element for each component.
func AddSink(list []Sink, s Sink) []Sink {
	at := slices.IndexFunc(list, func(o Sink) bool { return o.Component == s.Component })
	if at < 0 {
		return append(list, s)
	}
	sum := &list[at]
	sum.Unwritten, sum.Full = sum.Unwritten+s.Unwritten, sum.Full || s.Full
	sum.Wrote = sum.Wrote || s.Wrote
	if sum.Since.IsZero() || !s.Since.IsZero() && s.Since.Before(sum.Since) {
		sum.Since = s.Since
	}
	if sum.Error == "" {
		sum.Error = s.Error
	}
	return list
}
