package redelivery

import (
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

const (
	// FinalAttempts is how often in a row a tuple may fail while the run ends.
	FinalAttempts = 5
	// maxDelay limits the delay before a redelivery.
	maxDelay = 10 * time.Second
)

// Delay returns the delay before a bolt or a sink gets a tuple again, or a result is emitted again, after a number of
// consecutive failures.
func Delay(failures int) time.Duration {
	return backoff.Policy{First: 100 * time.Millisecond, Max: maxDelay}.Delay(failures)
}

// SpoutDelay returns the delay before a spout is notified of an outcome. A database that is down would otherwise get the same
// tuples thousands of times a second. A message's first failure has no delay, and its second one has first.
func SpoutDelay(first time.Duration, o *acker.Outcome[tree.Message]) time.Duration {
	if o.Kind == acker.Acked || o.Owner.Kept == nil {
		return 0
	}
	return backoff.Policy{First: first, Max: maxDelay}.Delay(int(o.Owner.Kept.Failures.Times))
}

// Exhausted reports whether a tuple has no attempt left after a number of consecutive failures. limit is gstorm.retry.max; 0: none.
// ending says that the run ends, and can't wait long.
func Exhausted(failures, limit int, ending bool) bool {
	return limit > 0 && failures >= limit || ending && failures >= FinalAttempts
}
