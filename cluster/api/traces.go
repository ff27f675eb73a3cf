package api

import (
	"context"
	"net/http"
	"net/url"
	"strconv"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// NodeTraces has the events that an agent's workers have recorded for a topology's traced trees since a mark.
type NodeTraces struct {
	Life   string        `json:"life"`   // identifies the agent process; its marks are not valid for another one
	Next   uint64        `json:"next"`   // the mark for the next request
	More   bool          `json:"more"`   // there are more events already
	Events []WorkerTrace `json:"events"` // oldest first
}

// WorkerTrace is an event that a worker has recorded.
type WorkerTrace struct {
	Worker int `json:"worker"`
	stats.TraceEvent
}

// NodeTraces returns the events that the agent that is asked has since a mark. life is the agent process that has given the mark.
// 0 means from the beginning. topology is an id.
func (c *Client) NodeTraces(ctx context.Context, topology, life string, since uint64) (n NodeTraces, err error) {
	q := url.Values{"life": {life}, "since": {strconv.FormatUint(since, 10)}}
	err = c.do(ctx, http.MethodGet, "/v1/internal/traces/"+url.PathEscape(topology)+"?"+q.Encode(), nil, &n)
	return n, err
}
