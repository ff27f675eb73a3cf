package traces

import (
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Summary is a traced tree without its tuples.
type Summary struct {
	Root      string    `json:"root"` // task and sequence number, as in "3-17"
	Component string    `json:"component"`
	Task      int       `json:"task"`
	Stream    string    `json:"stream"`
	Message   string    `json:"message,omitempty"` // message id as JSON; "" if the user may not see it
	Began     time.Time `json:"began"`
	MS        float64   `json:"ms"`      // duration until its end, or until now
	Outcome   string    `json:"outcome"` // one of stats.TraceAcked and so on
	Cause     string    `json:"cause"`
	// Components and Nodes are the destinations of its tuples, in the order of their arrival.
	Components []string `json:"components"`
	Nodes      []string `json:"nodes"`
	Dropped    int      `json:"dropped"` // number of tuples that are not shown, because there were too many
}

// Listed is a trace in a list.
type Listed struct {
	Summary
	Spans int `json:"spans"` // number of tuples
}

// Trace is a traced tree.
type Trace struct {
	Summary
	// ClocksMS is the largest correction of a node's clock that was necessary to have no event before its cause. 0: none was
	// necessary.
	ClocksMS float64 `json:"clocks_ms"`
	Values   []Value `json:"values,omitempty"` // values of the spout's tuple; nil if the user may not see them
	More     int     `json:"more,omitempty"`   // number of values that are not shown
	Spans    []Span  `json:"spans"`            // sorted by emit time
}

// Value is a value of a tuple.
type Value struct {
	Name  string `json:"name"`
	Value string `json:"value"`           // its JSON text, possibly shortened
	Bytes int    `json:"bytes,omitempty"` // length of the full JSON text, if it was shortened
}

// Span describes one tuple at one task. Times are in milliseconds since the beginning of the trace; nil: not known.
type Span struct {
	ID         string   `json:"id"`      // 16 hexadecimal digits
	Parents    []string `json:"parents"` // the tuples that it was anchored to; the spout's tuple has none
	Source     string   `json:"source"`
	SourceTask int      `json:"source_task"`
	Stream     string   `json:"stream"`
	Component  string   `json:"component"`
	Task       int      `json:"task"`
	Node       string   `json:"node"`
	Worker     int      `json:"worker"`
	PID        int      `json:"pid"`
	Emitted    *float64 `json:"emitted"`
	Handed     *float64 `json:"handed"`   // when it left the queue for the task's process
	Began      *float64 `json:"began"`    // earliest time at which the task can have started with it, given its previous answer
	Answered   *float64 `json:"answered"` // when the component answered
	Outcome    string   `json:"outcome"`  // acked, failed or empty
	Cause      string   `json:"cause"`
}

func values(list []stats.TapValue) []Value {
	shown := make([]Value, 0, len(list))
	for _, v := range list {
		shown = append(shown, Value{v.Field, v.JSON, v.Bytes})
	}
	return shown
}
