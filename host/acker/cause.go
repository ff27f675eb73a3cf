package acker

import (
	"fmt"
	"strings"

	"github.com/gstorm/gstorm/internal/value/errorclass"
)

// Cause is why trees failed, as the failing task knows it. Many trees may share a Cause, for example all trees of which a dead
// process had tuples. So it must not be changed after it was passed to Fail.
type Cause struct {
	Component string // ID of the component that failed the tuple
	Task      int
	PID       int    // of the child process; 0: the component has none
	Tuple     string // ID by which the component knows the failed tuple; "": all that it had
	File      string // where the error happened, as the component reported it; "": unknown
	Line      int
	Reason    string // one line
	Stderr    string // last line that the process wrote to it, if it died
	// Death is how the component's process ended, as the rest of a sentence that begins with the component's name, such as "exited
	// with code 1"; "": it has not ended.
	Death string
	// Unanswered is set if the component has probably handled the tuple, but never answered it.
	Unanswered bool
	// GivenUp is how often the component has failed the tuple, if that is as often as it may; 0: it is not.
	GivenUp int
	// Action is what the rules of the component say about the error. Other workers do not get it.
	Action errorclass.Action `json:"-"`
}

// TimeoutReason begins the Reason of a Cause that is a timeout. It is no field, so that workers of released versions can read the cause.
const TimeoutReason = "it was not answered within the message timeout of "

// TimedOut reports whether the component has held a tuple for too long. It returns false for nil.
func (c *Cause) TimedOut() bool { return c != nil && strings.HasPrefix(c.Reason, TimeoutReason) }

// String returns the cause as one line, without Stderr. For nil it returns "unknown cause".
func (c *Cause) String() string {
	if c == nil {
		return "unknown cause"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s[%d]", c.Component, c.Task)
	if c.PID != 0 {
		fmt.Fprintf(&b, " pid %d", c.PID)
	}
	if c.Tuple != "" {
		fmt.Fprintf(&b, " tuple %s", c.Tuple)
	}
	if c.File != "" {
		fmt.Fprintf(&b, " at %s:%d", c.File, c.Line)
	}
	if c.Reason != "" {
		fmt.Fprintf(&b, ": %s", c.Reason)
	}
	return b.String()
}
