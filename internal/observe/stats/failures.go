package stats

import (
	"slices"
	"time"
)

// KeptFailures is how many failed messages each spout task remembers. They are the newest ones.
const KeptFailures = 1000

// The kinds of a Failure.
const (
	FailedTuple = "failed"    // a component has failed it, or has died with it
	TimedOut    = "timed_out" // it was not answered in time
	StuckTuple  = "stuck"     // a bolt keeps failing it, and gstorm redelivers it to that bolt
)

// Failures are the stuck tuples of bolts, the oldest first, and then the messages of spouts whose trees have failed, the newest first.
type Failures struct {
	Total    uint64    `json:"total"`           // number of failed trees since the start
	Kept     int       `json:"kept"`            // number of remembered messages
	Stuck    int       `json:"stuck,omitempty"` // number of stuck tuples
	Failures []Failure `json:"failures"`
	// Causes groups all remembered messages by the cause of their last failure, for the latest 100 causes. Workers of older versions have none.
	Causes []CauseGroup `json:"causes,omitempty"`
}

// Failure describes a message that has failed once or more, or a stuck tuple. Message and Values are user data, which needs permission to see.
type Failure struct {
	Message   string       `json:"message,omitempty"` // message id as JSON
	Component string       `json:"component"`         // id of the spout, or of the bolt that is stuck
	Task      int          `json:"task"`
	Stream    string       `json:"stream"`
	Node      string       `json:"node,omitempty"`
	Times     uint64       `json:"times"` // how often it has failed
	First     time.Time    `json:"first"`
	Last      time.Time    `json:"last"`
	Kind      string       `json:"kind"`           // of the last failure: FailedTuple or TimedOut
	Cause     FailureCause `json:"cause"`          // of the last failure
	Values    []TapValue   `json:"values"`         // nil if they are not known
	More      int          `json:"more,omitempty"` // number of values that are not shown, because there are too many
	CauseID   string       `json:"cause_id,omitempty"`
	Dead      bool         `json:"dead"` // it is on the dead-letter list, and the spout got an ack

	// Of a StuckTuple, whose Stream is "SENDER:STREAM" and whose First is when it became stuck:
	ID      string `json:"id,omitempty"`      // stays the same until its worker restarts
	Key     string `json:"key,omitempty"`     // as in Stuck
	Waiting int    `json:"waiting,omitempty"` // number of later tuples of its key that wait for it
	Refusal string `json:"refusal,omitempty"` // why it can't be given up; "": it can
}

// FailureCause says where and why a tree has failed, as far as that is known.
type FailureCause struct {
	Component string `json:"component"` // the component whose task failed it, or held it until it timed out; "": unknown
	Task      int    `json:"task"`
	PID       int    `json:"pid"`   // of the component's process; 0: it has no process of its own
	Tuple     string `json:"tuple"` // id of the failed tuple for that component; "": all its tuples failed
	File      string `json:"file"`
	Line      int    `json:"line"`
	Reason    string `json:"reason"` // on one line
}

// DeadLetters are tuples of spouts that have failed gstorm.retry.max times in a row, or that have failed after their spout had ended.
// They are stored until a user replays or drops them.
type DeadLetters struct {
	Max     int          `json:"max"`   // gstorm.retry.max of the topology, or the largest value of its spouts; 0: no dead letters are stored
	Total   int          `json:"total"` // number of stored letters
	Full    bool         `json:"full"`  // the list of at least one node is full
	Letters []DeadLetter `json:"letters"`
	// Causes groups all stored letters by the cause of their last failure, for the latest 100 causes. Agents of older versions have none.
	Causes []CauseGroup `json:"causes,omitempty"`
	// Missing has the names of the nodes that could not be asked.
	Missing []string `json:"missing,omitempty"`
	Damaged int      `json:"damaged,omitempty"` // number of invalid lines in the files
}

// DeadLetter describes one dead letter. Message and Values are user data, which needs permission to see.
type DeadLetter struct {
	ID        string       `json:"id"`
	Component string       `json:"component"` // id of the spout
	Task      int          `json:"task"`
	Stream    string       `json:"stream"`
	Message   string       `json:"message,omitempty"` // message id as JSON
	Fields    []string     `json:"fields"`
	Values    []TapValue   `json:"values"`         // nil if the user may not see them
	More      int          `json:"more,omitempty"` // number of values that are not shown, because there are too many
	Failures  uint64       `json:"failures"`       // how often it has failed, including replays
	First     time.Time    `json:"first"`
	Last      time.Time    `json:"last"`
	Cause     FailureCause `json:"cause"`              // of the last failure
	CauseID   string       `json:"cause_id,omitempty"` // of the CauseGroup that it belongs to
	Node      string       `json:"node,omitempty"`
	State     string       `json:"state"`   // LetterWaiting or LetterReplaying
	Replays   int          `json:"replays"` // how often a replay has failed
	// MaybeHandled says that it was imported from a file, so a replay may repeat a tuple that was handled after a crash.
	MaybeHandled bool `json:"maybe_handled,omitempty"`
	// Dir is its state directory, for gstorm run. LeftOver says that this state is gone, so the current one may have read its row again.
	Dir      string `json:"dir,omitempty"`
	LeftOver bool   `json:"left_over,omitempty"`
}

// The states of a DeadLetter.
const (
	LetterWaiting   = "waiting"   // until a user replays or drops it
	LetterReplaying = "replaying" // its spout emits it again as soon as possible; it is removed when it is acked
)

// LetterChoice selects dead letters: those with the IDs, or all. An ID is that of a letter, or of the cause (CauseGroup) of several.
type LetterChoice struct {
	IDs []string `json:"ids,omitempty"`
	All bool     `json:"all,omitempty"`
}

// Add adds the failures of a node, and keeps the newest ones, at most the given number.
func (f *Failures) Add(others Failures, node string, most int) {
	f.Total += others.Total
	f.Kept += others.Kept
	f.Stuck += others.Stuck
	for _, o := range others.Failures {
		o.Node = node
		f.Failures = append(f.Failures, o)
	}
	for _, g := range others.Causes {
		f.Causes = AddCause(f.Causes, g)
	}
	f.Trim(most)
}

// Trim sorts the failures, and keeps the first ones, at most the given number.
func (f *Failures) Trim(most int) {
	slices.SortStableFunc(f.Failures, func(a, b Failure) int {
		switch {
		case a.Kind == StuckTuple && b.Kind == StuckTuple:
			return a.First.Compare(b.First)
		case a.Kind == StuckTuple:
			return -1
		case b.Kind == StuckTuple:
			return 1
		}
		return b.Last.Compare(a.Last)
	})
	f.Failures = f.Failures[:min(most, len(f.Failures))]
}

// Add adds the letters of a node, and keeps the newest ones, at most the given number.
func (d *DeadLetters) Add(others DeadLetters, node string, most int) {
	d.Total += others.Total
	d.Damaged += others.Damaged
	d.Full = d.Full || others.Full
	for _, l := range others.Letters {
		l.Node = node
		d.Letters = append(d.Letters, l)
	}
	for _, g := range others.Causes {
		d.Causes = AddCause(d.Causes, g)
	}
	slices.SortStableFunc(d.Letters, func(a, b DeadLetter) int { return b.Last.Compare(a.Last) })
	d.Letters = d.Letters[:min(most, len(d.Letters))]
}
