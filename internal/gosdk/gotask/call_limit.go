package gotask

import (
	"context"
	"fmt"
	"time"

	"github.com/gstorm/gstorm"
)

// cancelGrace is how long a cancelled call has to return before the host is told that it hangs.
const cancelGrace = 2 * time.Second

// callLimit is how long a concurrent call may take; 0: any time. The host replaces the whole process of a call that takes longer, so
// the call is cancelled first and fails alone.
type callLimit time.Duration

func callLimitOf(c gstorm.Config) (callLimit, error) {
	key := gstorm.TopologySubprocessTimeout
	if c[key] == nil {
		key = gstorm.SupervisorWorkerTimeout
	}
	limit, _, err := c.WithDefaults().Seconds(key)
	return callLimit(max(limit, 0)), err
}

// shown returns the age of a call as the host is told it.
func (l callLimit) shown(age time.Duration) time.Duration {
	if limit := time.Duration(l); limit > 0 && age < limit+cancelGrace {
		return min(age, limit)
	}
	return age
}

// limitedContext is the context of the successive calls of a slot. It outlives a call that returns in time, because the call may have
// passed it to a goroutine. The zero value is ready.
type limitedContext struct {
	ctx   context.Context
	timer *time.Timer // cancels ctx; nil: a new one is needed
}

// call calls f with a context that is cancelled after the limit. If f then fails, the error names the setting.
func (c *limitedContext) call(parent context.Context, l callLimit, f func(context.Context) error) error {
	limit := time.Duration(l)
	if limit == 0 {
		return f(parent)
	}
	if c.timer == nil {
		ctx, cancel := context.WithCancel(parent)
		c.ctx, c.timer = ctx, time.AfterFunc(limit, cancel)
	} else {
		c.timer.Reset(limit)
	}
	err := f(c.ctx)
	if c.timer.Stop() {
		return err
	}
	c.timer = nil
	if err == nil {
		return nil
	}
	return fmt.Errorf("the call took longer than %s: if it needs more time, raise %s: %w", limit, gstorm.TopologySubprocessTimeout, err)
}
