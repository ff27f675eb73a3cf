package drain

import (
	"sync"
	"time"

	"github.com/gstorm/gstorm/host/internal/notify"
)

// ProgressChecks is how often an Limit samples progress within its limit. It expires at most one interval late.
const ProgressChecks = 8

// Limit limits one wait at the end of a run. After a signal or a kill it is a fixed timeout. At the end of the input it
// expires only if the tasks that are waited for make no progress for that long.
type Limit struct {
	Expired    chan struct{} // closed when the limit has expired
	ends       *Control
	progressed func() bool
	limit      time.Duration

	mu       sync.Mutex // guards all below
	timer    *time.Timer
	stopped  bool
	deadline time.Time
}

// StartLimit starts a limit. progressed reports whether there was progress since its last call. The caller must stop the limit.
func (c *Control) StartLimit(limit time.Duration, progressed func() bool) *Limit {
	l := &Limit{Expired: make(chan struct{}), ends: c, progressed: progressed, limit: limit, deadline: time.Now().Add(limit)}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.progressed()
	l.timer = time.AfterFunc(limit/ProgressChecks, l.check)
	return l
}

func (l *Limit) check() {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stopped {
		return
	}
	now := time.Now()
	if l.ends.State().AtEndOfInput() && l.progressed() {
		l.deadline = now.Add(l.limit)
		l.ends.SetDeadline(l.ends.State().EndLimit())
	}
	if left := l.deadline.Sub(now); left > 0 {
		l.timer.Reset(min(left, l.limit/ProgressChecks+1))
		return
	}
	close(l.Expired)
}

// Stop releases the timer. The limit does not expire afterwards.
func (l *Limit) Stop() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stopped = true
	l.timer.Stop()
}

// IsExpired reports whether the limit has expired.
func (l *Limit) IsExpired() bool { return notify.Closed(l.Expired) }
