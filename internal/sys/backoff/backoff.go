// Package backoff has the exponential backoff of all retries, restarts and polling loops.
package backoff

import (
	"context"
	"time"
)

// Policy is a delay that starts at First and doubles with each failure, up to Max.
type Policy struct{ First, Max time.Duration }

// Delay returns the delay after a number of consecutive failures: 0 for none, First for one.
func (p Policy) Delay(failures int) time.Duration {
	if failures < 1 {
		return 0
	}
	if p.First > p.Max>>(failures-1) { // compared in this way, nothing overflows
		return p.Max
	}
	return p.First << (failures - 1)
}

// Next returns the delay that follows another one, which is 0 at first.
func (p Policy) Next(last time.Duration) time.Duration { return min(max(2*last, p.First), p.Max) }

// Sleep blocks for the duration d, or until ctx ends, whose error it then returns.
func Sleep(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
