package terminal

import (
	"fmt"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Commit returns a line about the last commit of a topology; "": its state is not stored.
func Commit(c *stats.Commit, now time.Time) string {
	switch {
	case c == nil:
		return ""
	case c.Number == 0:
		return "no checkpoint yet"
	}
	text := fmt.Sprintf("checkpoint %s %s ago, took %s", thousands(c.Number), elapsed(max(0, now.Sub(c.At).Seconds())), elapsed(c.Took))
	if c.Bytes > 0 {
		text += ", state " + memory(c.Bytes)
	}
	return text
}
