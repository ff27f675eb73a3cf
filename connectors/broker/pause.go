package broker

import (
	"context"
	"time"

	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// retryBackoff is the wait after failed calls.
var retryBackoff = backoff.Policy{First: 100 * time.Millisecond, Max: time.Second}

// Pause is the wait between failed calls to a server, so that a server in trouble is not called thousands of times. The zero value
// is ready.
type Pause struct {
	failures int
	until    time.Time
}

// Failed records that a call has failed. A call that succeeds resets the Pause to its zero value.
func (p *Pause) Failed() {
	p.failures++
	p.until = time.Now().Add(retryBackoff.Delay(p.failures))
}

// Wait waits until the next call may be made, or ctx ends.
func (p *Pause) Wait(ctx context.Context) error {
	if p.failures == 0 {
		return nil
	}
	return Wait(ctx, time.Until(p.until))
}

// Wait waits for a time, or until ctx ends, whose error it then returns.
func Wait(ctx context.Context, d time.Duration) error { return backoff.Sleep(ctx, d) }
