package trace

import (
	"fmt"
	"strings"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// longestCause limits the result of CauseText, in bytes.
const longestCause = 500

// CauseText returns a cause as one line; "" for nil.
func CauseText(c *acker.Cause) string {
	if c == nil {
		return ""
	}
	var b strings.Builder
	if c.Component != "" {
		b.WriteString(c.Component + ": ")
	}
	if c.Task != 0 {
		fmt.Fprintf(&b, "task %d", c.Task)
	}
	if c.PID != 0 {
		fmt.Fprintf(&b, " pid %d", c.PID)
	}
	if c.Tuple != "" {
		b.WriteString(" tuple " + c.Tuple)
	}
	reason, _, _ := strings.Cut(strings.TrimSpace(c.Reason), "\n")
	if reason != "" && c.Task != 0 {
		b.WriteString(": ")
	}
	return Beginning(b.String()+reason, longestCause)
}

// Beginning returns a text as valid UTF-8. If it is longer than most bytes, it is cut and ends with an ellipsis.
func Beginning(text string, most int) string {
	text = strings.ToValidUTF8(text, "\uFFFD")
	if len(text) <= most {
		return text
	}
	return stats.Beginning([]byte(text), most) + "…"
}
