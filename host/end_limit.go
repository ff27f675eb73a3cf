package host

import (
	"sync"
	"time"
)

// progressChecks is how often an endLimit samples progress within its limit. It expires at most one interval late.
const progressChecks = 8

// endLimit limits one wait at the end of a run. After a signal or a kill it is a fixed timeout. At the end of the input it
// expires only if the tasks that are waited for make no progress for that long.
type endLimit struct {
	expired    chan struct{} // closed when the limit has expired
	ends       *runEnd
	progressed func() bool
	limit      time.Duration

	mu       sync.Mutex // guards all below
	timer    *time.Timer
	stopped  bool
	deadline time.Time
}

// startLimit starts a limit. progressed reports whether there was progress since its last call. The caller must stop the limit.
func (e *runEnd) startLimit(limit time.Duration, progressed func() bool) *endLimit {
	l := &endLimit{expired: make(chan struct{}), ends: e, progressed: progressed, limit: limit, deadline: time.Now().Add(limit)}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.progressed()
	l.timer = time.AfterFunc(limit/progressChecks, l.check)
	return l
}

func (l *endLimit) check() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stopped {
		return
	}
	now := time.Now()
	if l.ends.atEndOfInput() && l.progressed() {
		l.deadline = now.Add(l.limit)
		l.ends.setDeadline(l.ends.leaveLimit())
	}
	if left := l.deadline.Sub(now); left > 0 {
		l.timer.Reset(min(left, l.limit/progressChecks+1))
		return
	}
	close(l.expired)
}

// stop releases the timer. The limit does not expire afterwards.
func (l *endLimit) stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = true
	l.timer.Stop()
}

// isExpired reports whether the limit has expired.
func (l *endLimit) isExpired() bool { return closed(l.expired) }
