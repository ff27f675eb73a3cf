package acker

import "fmt"

// Kind says how a root has ended.
type Kind uint8

// The ends of roots that were not canceled. The spout gets an ack for Acked and a fail for the others.
const (
	Acked    Kind = iota + 1 // all of its tuples were handled
	Failed                   // a component failed a tuple, or died
	TimedOut                 // its deadline has passed, or a component held a tuple for too long
)

// String returns the name that logs and summaries use.
func (k Kind) String() string {
	switch k {
	case Acked:
		return "acked"
	case Failed:
		return "failed"
	case TimedOut:
		return "timed out"
	}
	return fmt.Sprintf("kind %d", uint8(k))
}

// Outcome is the end of one root.
type Outcome[O any] struct {
	Root  Root
	Owner O // passed to Open
	Kind  Kind
	More  int32  // how many messages it stands for besides one; see Ledger.CloseShared
	Cause *Cause // passed to Fail or FailAll; nil if the root was acked, or its deadline has passed
	Age   int64  // from Open to the end, in the unit of the times
}

// Counts are totals of messages since the ledger was created. At any time Opened = Acked + Failed + TimedOut + Canceled + Len().
type Counts struct {
	Opened, Acked, Failed, TimedOut, Canceled uint64

	Late uint64 // calls of Xor and Fail for roots that had ended
}
