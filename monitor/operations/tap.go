package operations

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor"
)

// Tap returns tuples while a component emits them, each as a stats.TapLine. It needs the role operate, because tuples are data, and because
// sampling costs the workers time.
var Tap = Operation{
	Route: "GET tap", Role: monitor.Operate,
	Doc: Doc{
		Summary: `A sample of the tuples that a component emits, one JSON object a line, until the client closes the connection: {"tuple": …}, ` +
			`{"counts": …} about every second for each worker, or {"problem": …}.`,
		Remark: "Tuples are data.",
		Parameters: []Parameter{
			{Name: "component", Description: "The component's id.", Kind: Text, Required: true},
			{Name: "stream", Description: "Only tuples on this stream.", Kind: Text},
			{Name: "task", Description: "Only tuples of this task.", Kind: Integer, Least: 1, Most: 1 << 20},
			{Name: "where", Description: `Only tuples for which an expression over their fields is true, as in the built-in filter: word == "storm" && n > 10.`, Kind: Text},
			{Name: "rate", Description: "How many tuples per second of each worker, at most.", Kind: Integer, Least: 1, Most: stats.MaxTapRate, Default: stats.DefaultTapRate},
		},
		Answer: "The lines, for as long as there is something to see.", Schema: `{"type": "string"}`, Type: "application/x-ndjson",
	},
	Do: func(ctx context.Context, c *Call) (any, error) {
		t, err := c.Monitor.Find(c.Topology)
		if err != nil {
			return nil, err
		}
		request, err := tapRequest(c, t)
		if err != nil {
			return nil, err
		}
		ctx, end := context.WithCancel(ctx)
		defer end()
		lines, err := c.Backend.Tap(ctx, t, request)
		if err != nil {
			return nil, err
		}
		writeTap(c.Response, lines)
		return nil, nil
	},
}

// longestWhere is the maximum length of an expression, in bytes.
const longestWhere = 4 << 10

// tapRequest reads which tuples of a topology a request wants to see.
func tapRequest(c *Call, t *monitor.Topology) (r stats.TapRequest, err error) {
	r = stats.TapRequest{
		Component: c.Arguments.Get("component"), Stream: c.Arguments.Get("stream"), Task: number(c.Arguments, "task"),
		Where: c.Arguments.Get("where"), Rate: number(c.Arguments, "rate"),
	}
	if len(r.Where) > longestWhere {
		return r, monitor.Errorf(monitor.Invalid, "where has %d bytes, at most %d are allowed", len(r.Where), longestWhere)
	}
	if t.Plan == nil {
		return r, monitor.Errorf(monitor.Conflict, "the topology's plan can't be had")
	}
	of, err := monitor.ComponentOf(t, r.Component)
	if err != nil {
		return r, err
	}
	streams := of.StreamIDs()
	if len(streams) == 0 {
		streams = []string{gstorm.DefaultStream}
	}
	if r.Stream != "" && !slices.Contains(streams, r.Stream) {
		return r, monitor.Unknown("stream", r.Stream, streams)
	}
	if r.Task != 0 && !slices.Contains(of.TaskIDs, r.Task) {
		return r, monitor.Errorf(monitor.NotFound, "component %q has no task %d (its tasks: %v)", of.ID, r.Task, of.TaskIDs)
	}
	return r, nil
}

// writeTap writes lines until there are no more, or the client is gone.
func writeTap(w http.ResponseWriter, lines <-chan stats.TapLine) {
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("X-Accel-Buffering", "no")
	control := http.NewResponseController(w)
	if control.Flush() != nil { // so that the client knows that there is an answer
		return
	}
	out := json.NewEncoder(w)
	for line := range lines {
		if !LimitWrite(control) || out.Encode(line) != nil || len(lines) == 0 && control.Flush() != nil {
			return
		}
	}
}

// slowest is how long a client may take to read a part of a stream.
const slowest = 15 * time.Second

// LimitWrite limits the time of the next write to a stream. It returns false if the connection is closed. A server that can't limit the time
// of a write ends it when the connection ends.
func LimitWrite(control *http.ResponseController) bool {
	err := control.SetWriteDeadline(time.Now().Add(slowest))
	return err == nil || errors.Is(err, http.ErrNotSupported)
}
