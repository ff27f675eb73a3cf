package stats

// TraceEvent is an event that a worker has recorded for a traced tree, with the time of its node's clock. Exactly one of the
// fields after At is set. Duplicates of an event are harmless.
type TraceEvent struct {
	Root     string         `json:"root"` // task and sequence number, as in "3-17"
	At       int64          `json:"at"`   // microseconds since 1970
	Begun    *TraceBegun    `json:"begun,omitempty"`
	Emitted  *TraceEmitted  `json:"emitted,omitempty"`
	Handed   *TraceHanded   `json:"handed,omitempty"`
	Answered *TraceAnswered `json:"answered,omitempty"`
	Ended    *TraceEnded    `json:"ended,omitempty"`
	Dropped  int            `json:"dropped,omitempty"` // total number of tuples of the tree that the worker has not recorded
}

// TraceBegun says that a spout's task has opened the tree.
type TraceBegun struct {
	Component string     `json:"component"`
	Task      int        `json:"task"`
	Stream    string     `json:"stream"`
	Message   string     `json:"message"` // message id as JSON, possibly shortened
	Values    []TapValue `json:"values"`
	More      int        `json:"more,omitempty"`
}

// TraceEmitted says that a tuple was emitted to one task. ID identifies that tuple within the tree, in 16 hexadecimal digits.
// Parents are the tuples that it was anchored to; the spout's tuple has none.
type TraceEmitted struct {
	ID         string   `json:"id"`
	Parents    []string `json:"parents,omitempty"`
	Source     string   `json:"source"`
	SourceTask int      `json:"source_task"`
	Stream     string   `json:"stream"`
	Component  string   `json:"component"`
	Task       int      `json:"task"`
}

// TraceHanded says that a tuple was delivered to its bolt.
type TraceHanded struct {
	ID        string `json:"id"`
	Component string `json:"component"`
	Task      int    `json:"task"`
	PID       int    `json:"pid,omitempty"` // of the task's process; 0 if it has none
}

// TraceAnswered says that a bolt has answered a tuple, or that gstorm has answered it for the bolt. Before is when the task last
// answered another tuple, by the same clock. It can't have started with this one earlier. 0: it had answered none.
type TraceAnswered struct {
	ID     string `json:"id"`
	Before int64  `json:"before,omitempty"`
	Failed bool   `json:"failed,omitempty"`
	Cause  string `json:"cause,omitempty"` // of a failure, on one line
}

// TraceEnded says how the tree has ended.
type TraceEnded struct {
	Outcome string `json:"outcome"` // TraceAcked, TraceFailed or TraceTimedOut
	Cause   string `json:"cause,omitempty"`
	Micros  int64  `json:"us"` // how long the tree was open, in microseconds
}

// The outcomes of a traced tree.
const (
	TraceAcked    = "acked"
	TraceFailed   = "failed"
	TraceTimedOut = "timed_out"
	TracePending  = "pending" // the tree has not ended
)
