package api

import (
	"context"
	"io"

	"github.com/gstorm/gstorm/internal/observe/events"
)

// Events returns events of the cluster, one JSON object per line (events.Event). The caller closes the result. If the query
// follows new events, an empty line comes about every five seconds when there are none. If no line comes for much longer, the
// agent is lost.
func (c *Client) Events(ctx context.Context, q events.Query) (io.ReadCloser, error) {
	return c.stream(ctx, "/v1/events", q)
}
