package stats

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

const (
	// StuckAttempts is how many consecutive failures make a redelivered tuple stuck.
	StuckAttempts = 2
	// ReportAfter is how long a tuple is stuck, or a sink writes nothing, before advice and the log report it.
	ReportAfter = 5 * time.Second
)

// Stuck describes the stuck tuples of a bolt: those that it keeps failing, and that gstorm redelivers to it.
type Stuck struct {
	Component string `json:"component"`
	Tuples    int    `json:"tuples"`
	Waiting   int    `json:"waiting"`                // number of later tuples of their keys that wait for them
	Full      bool   `json:"backpressure,omitempty"` // so many wait that a task takes no more tuples of any key
	// Key, Attempts and Reason are those of the tuple for which most others wait, or else of the oldest.
	Key      string    `json:"key,omitempty"` // a JSON array; "": the tuple has none
	Attempts int       `json:"attempts"`
	Reason   string    `json:"reason"`
	Since    time.Time `json:"since"`             // when the oldest became stuck
	Refusal  string    `json:"refusal,omitempty"` // why they can't be given up; "": they can
}

// String returns a sentence that names the component and the key.
func (s *Stuck) String() string {
	text := s.Component + " is stuck on a tuple"
	if s.Tuples > 1 {
		text = fmt.Sprintf("%s is stuck on %d tuples", s.Component, s.Tuples)
	}
	switch {
	case s.Key != "" && s.Tuples > 1:
		text += ", one with the key " + s.Key
	case s.Key != "":
		text += " with the key " + s.Key
	}
	if s.Full {
		text += ", which causes backpressure for all keys"
	}
	return text
}

// AddStuck adds the stuck tuples of a task or a worker to a list that has one element for each component.
func AddStuck(list []Stuck, s Stuck) []Stuck {
	at := slices.IndexFunc(list, func(o Stuck) bool { return o.Component == s.Component })
	if at < 0 {
		return append(list, s)
	}
	sum, rest := list[at], s
	if cmp.Or(cmp.Compare(s.Waiting, sum.Waiting), sum.Since.Compare(s.Since)) > 0 {
		sum, rest = rest, sum
	}
	sum.Tuples, sum.Waiting, sum.Full = sum.Tuples+rest.Tuples, sum.Waiting+rest.Waiting, sum.Full || rest.Full
	if rest.Since.Before(sum.Since) {
		sum.Since = rest.Since
	}
	list[at] = sum
	return list
}

// GivenUp is the outcome of a request to make a dead letter of a stuck tuple.
type GivenUp struct {
	ID        string `json:"id"`
	Component string `json:"component,omitempty"`
	Outcome   string `json:"outcome"`
	Letter    string `json:"letter,omitempty"` // ID of the dead letter
	Reason    string `json:"reason,omitempty"` // why it was refused
}

// The outcomes of a GivenUp.
const (
	GiveUpDone    = "dead_letter"
	GiveUpPending = "pending"   // its bolt is busy; it becomes a dead letter unless an attempt that has begun succeeds
	GiveUpRefused = "refused"   // it is still retried
	GiveUpUnknown = "not_stuck" // no worker that has answered has a stuck tuple with the ID
)

// Accepted reports whether the tuple is a dead letter, or is about to become one.
func (g *GivenUp) Accepted() bool { return g.Outcome == GiveUpDone || g.Outcome == GiveUpPending }

// String returns the outcome as a sentence.
func (g *GivenUp) String() string {
	switch g.Outcome {
	case GiveUpDone:
		return fmt.Sprintf("tuple %s of %s is now the dead letter %s", g.ID, g.Component, g.Letter)
	case GiveUpPending:
		return fmt.Sprintf("tuple %s becomes a dead letter when %s returns from its current call, unless that call handles it", g.ID, g.Component)
	case GiveUpRefused:
		return fmt.Sprintf("tuple %s of %s can't become a dead letter: %s", g.ID, g.Component, g.Reason)
	}
	return fmt.Sprintf("there is no stuck tuple %q: it was handled, or its worker has restarted or does not answer", g.ID)
}

// WithoutKeys returns a copy of a list for those who may not see the values of tuples.
func WithoutKeys(list []Stuck) []Stuck {
	list = slices.Clone(list)
	for i := range list {
		list[i].Key = ""
	}
	return list
}
