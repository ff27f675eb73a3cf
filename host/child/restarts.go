package child

import (
	"cmp"
	"time"

	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// Defaults of Restarts.
const (
	DefaultMaxRestarts    = 5
	DefaultFirstRestart   = 10 * time.Millisecond
	DefaultLongestRestart = 5 * time.Second
	DefaultForgetRestarts = 10 * time.Minute
)

// Restarts decides, for one task whose process dies, how long to wait before the next start, and when to give up. A death is
// fruitless if the process had made no progress, such as an emit or an ack; the host decides that. Only fruitless deaths in a row
// make the wait longer and open the breaker. So a component that dies now and then under load is always restarted at once, and
// one that cannot start is given up within a second.
//
// The zero value is ready. One goroutine at a time uses it.
type Restarts struct {
	Max     int           // fruitless deaths in a row that open the breaker; 0: DefaultMaxRestarts, below 0: never
	First   time.Duration // wait after the first death, doubled after each further one; 0: DefaultFirstRestart
	Longest time.Duration // no wait is longer; 0: DefaultLongestRestart
	Forget  time.Duration // a death that long after the one before begins a new row; 0: DefaultForgetRestarts

	fruitless int
	last      time.Time
}

// Died records a death. It returns how long to wait before the next start, or open if there must be none. jitter, from [0,1),
// shortens the wait by up to a half, so that tasks that died together do not start together. An open breaker stays open until a
// death after progress, or one that comes after the time Forget.
func (r *Restarts) Died(now time.Time, progressed bool, jitter float64) (wait time.Duration, open bool) {
	if progressed || now.Sub(r.last) >= cmp.Or(r.Forget, DefaultForgetRestarts) {
		r.fruitless = 0
	}
	r.last = now
	nominal := backoff.Policy{First: cmp.Or(r.First, DefaultFirstRestart), Max: cmp.Or(r.Longest, DefaultLongestRestart)}.Delay(r.fruitless + 1)
	if !progressed {
		r.fruitless++
	}
	if limit := cmp.Or(r.Max, DefaultMaxRestarts); limit > 0 && r.fruitless >= limit {
		return 0, true
	}
	return nominal/2 + time.Duration(jitter*float64(nominal/2)), false
}

// Fruitless returns the number of fruitless deaths in a row, for messages.
func (r *Restarts) Fruitless() int { return r.fruitless }
