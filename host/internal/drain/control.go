// Package drain shares the [ending.State] of a run among the parts of the host, and limits their waits by the clock.
package drain

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/internal/ending"
)

// PollInterval is the time between two checks whether components have become idle.
const PollInterval = 20 * time.Millisecond

// Control applies events to the state of a run's end. Any goroutine may use it.
type Control struct {
	// These are closed when the state's Requested, Leaving and Carried become true.
	Requested, Left, Carried chan struct{}

	changing   sync.Mutex
	state      atomic.Pointer[ending.State]
	requested  atomic.Int64           // when the end was requested, in ns since 1970
	deadline   atomic.Int64           // of the current step of the drain, in ns since 1970; 0: none
	unfinished atomic.Pointer[string] // see GiveUp
}

// New returns the control of a run that is not draining yet. limit is the drain limit.
func New(limit time.Duration, checkpoints bool) *Control {
	c := &Control{Requested: make(chan struct{}), Left: make(chan struct{}), Carried: make(chan struct{})}
	c.state.Store(&ending.State{Limit: limit, Checkpoints: checkpoints})
	return c
}

// State returns the current state. It is cheap enough to be called for each tuple.
func (c *Control) State() ending.State { return *c.state.Load() }

// Apply changes the state by an event.
func (c *Control) Apply(e ending.Event) {
	c.changing.Lock()
	defer c.changing.Unlock()
	before := c.State()
	after := before.After(e)
	if !before.Requested() && after.Requested() {
		c.requested.Store(time.Now().UnixNano())
		defer close(c.Requested)
	}
	c.state.Store(&after)
	if !before.Leaving() && after.Leaving() {
		close(c.Left)
	}
	if !before.Carried() && after.Carried() {
		close(c.Carried)
	}
}

// Elapsed returns the time since the end was requested.
func (c *Control) Elapsed() time.Duration { return time.Since(time.Unix(0, c.requested.Load())) }

// UntilCarrying returns how much longer a run that resumes waits for its tuples.
func (c *Control) UntilCarrying() time.Duration { return c.State().CarryLimit() - c.Elapsed() }

// GiveUp has the next run repeat the work that is described. It returns false, and does nothing, if no run can.
func (c *Control) GiveUp(what string) bool {
	if !c.State().CanRepeat() {
		return false
	}
	c.unfinished.CompareAndSwap(nil, &what)
	c.Apply(ending.GiveUp)
	return true
}

// Unfinished returns what GiveUp was told first; "": it has done nothing.
func (c *Control) Unfinished() string {
	if what := c.unfinished.Load(); what != nil {
		return *what
	}
	return ""
}

// SetDeadline sets the deadline of the current step of the drain, for the log.
func (c *Control) SetDeadline(limit time.Duration) {
	c.deadline.Store(time.Now().Add(limit).UnixNano())
}

// Remaining returns the time until that deadline. ok is false if there is none.
func (c *Control) Remaining() (left time.Duration, ok bool) {
	until := c.deadline.Load()
	return time.Until(time.Unix(0, until)), until > 0
}
