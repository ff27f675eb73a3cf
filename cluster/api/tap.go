package api

import (
	"context"
	"io"
	"net/http"
	"net/url"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// WantedTap is a command to show tuples of a worker. The worker sends them to its agent with the ID.
type WantedTap struct {
	ID string `json:"id"`
	stats.TapRequest
}

// Tapped has tuples and messages of a worker's tap.
type Tapped struct {
	Worker int             `json:"worker"`
	Lines  []stats.TapLine `json:"lines"`
}

// NodeTap returns the tuples of the workers of the agent that is asked. topology is an id.
func (c *Client) NodeTap(ctx context.Context, topology string, r stats.TapRequest) (io.ReadCloser, error) {
	return c.stream(ctx, "/v1/internal/taps/"+url.PathEscape(topology), r)
}

// GiveTapped sends the output of a worker's tap to its agent. If the error is NotFound, the tap has ended.
func (c *Client) GiveTapped(ctx context.Context, tap string, t Tapped) error {
	return c.do(ctx, http.MethodPost, "/v1/internal/tapped/"+url.PathEscape(tap), t, nil)
}
