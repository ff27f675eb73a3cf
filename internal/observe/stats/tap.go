package stats

import "time"

// The default and the maximum of a TapRequest's rate.
const (
	DefaultTapRate = 10
	MaxTapRate     = 1000
)

// TapRequest says which tuples to show while they are processed.
type TapRequest struct {
	Component string `json:"component"`
	Stream    string `json:"stream,omitempty"` // "" for all
	Task      int    `json:"task,omitempty"`   // 0 for all
	Where     string `json:"where,omitempty"`  // an expression that the tuples must match; "" for all
	Rate      int    `json:"rate"`             // maximum number per second and worker, from 1 to MaxTapRate
}

// TapLine is one line from a tap: a tuple, its counts so far, or a problem. Node and Worker say where it comes from; they are
// empty without a cluster.
type TapLine struct {
	Node    string     `json:"node,omitempty"`
	Worker  int        `json:"worker,omitempty"`
	Tuple   *TapTuple  `json:"tuple,omitempty"`
	Counts  *TapCounts `json:"counts,omitempty"`
	Problem string     `json:"problem,omitempty"`
}

// TapTuple is a tuple in the form that a tap shows.
type TapTuple struct {
	Time      time.Time  `json:"time"` // when it was emitted
	Component string     `json:"component"`
	Task      int        `json:"task"`
	Stream    string     `json:"stream"`
	Values    []TapValue `json:"values"`
	More      int        `json:"more,omitempty"` // number of values that are not shown, because there are too many
	Root      string     `json:"root,omitempty"` // root of its tree, or of the first one if there are several; "" if it is not tracked
	Targets   []int      `json:"targets"`        // the tasks that get it
}

// TapValue is a value of a tuple. It is sent as text, so that the reader's number types can't change it.
type TapValue struct {
	Field string `json:"field"`
	JSON  string `json:"json"`            // its JSON text, possibly shortened
	Bytes int    `json:"bytes,omitempty"` // length of the full JSON text, if it was shortened
}

// TapCounts has the counts of one tap at one worker since it began.
type TapCounts struct {
	Emitted uint64 `json:"emitted"` // tuples that were emitted
	Looked  uint64 `json:"looked"`  // tuples that were checked
	Matched uint64 `json:"matched"` // checked tuples that match the expression
	Failed  uint64 `json:"failed"`  // checked tuples for which the expression has an error
	Shown   uint64 `json:"shown"`
	Dropped uint64 `json:"dropped"`         // matching tuples that were dropped because the reader was too slow
	Error   string `json:"error,omitempty"` // the last error of the expression
}
