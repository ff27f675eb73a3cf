package process

import (
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// A bolt keeps failing if a tuple has failed bugAttempts times, or bugStreak tuples have without an ack between them. That must have
// lasted for bugPatience, because a bolt may raise a KeyError until another input has brought the key.
const (
	bugAttempts = 3
	bugStreak   = 100
	bugPatience = 2 * time.Second
	// mostBugs limits for how many different tuples the failures are counted.
	mostBugs = 100_000
)

// bugWatch counts the tuples that a task's processes fail with errors of the program. The reader of the current session uses it.
type bugWatch struct {
	seen   atomic.Bool // there was such a failure; the writer reads it
	tuples map[uint64]failureCount
	streak failureCount
	acked  uint64 // number of the task's acks when the streak began
}

type failureCount struct {
	times int
	first time.Time
}

// add returns the count with one more failure.
func (c failureCount) add(now time.Time) failureCount {
	if c.times == 0 {
		c.first = now
	}
	c.times++
	return c
}

func (c failureCount) exceeds(times int, now time.Time) bool {
	return c.times >= times && now.Sub(c.first) >= bugPatience
}

// failed counts a failure of the tuple with a fingerprint, and reports whether the bolt keeps failing. acked is the number of the task's acks.
func (b *bugWatch) failed(fingerprint, acked uint64, now time.Time) bool {
	if b.tuples == nil || len(b.tuples) >= mostBugs {
		b.tuples = map[uint64]failureCount{}
	}
	if acked != b.acked {
		b.streak, b.acked = failureCount{}, acked
	}
	b.streak = b.streak.add(now)
	b.tuples[fingerprint] = b.tuples[fingerprint].add(now)
	return b.tuples[fingerprint].exceeds(bugAttempts, now) || b.streak.exceeds(bugStreak, now)
}

// keepsValues reports whether the values of tuples have to be kept while they are in flight, to show them. That costs time, so
// it ends when the process has worked, and begins again with a failure.
func (s *boltSession) keepsValues() bool {
	return s.StopsAtBugs() && (s.bolt.bugs.seen.Load() || !s.progress.Load())
}

// noteBug records that a tuple has failed with an error of the program, and stops the run if the bolt keeps failing.
func (s *boltSession) noteBug(f *intake.Tuple, message string) {
	if !s.StopsAtBugs() || f.Input.Tick || acker.IsCall(f.Lineage.Time()) { // the caller of a function gets the error
		return
	}
	if f.Lineage.Sole() && s.Inputs.Acked() > 0 {
		return // its spout decides about it
	}
	s.bolt.bugs.seen.Store(true)
	tuple := f.Values
	if f.Again != nil {
		tuple = &f.Again.Tuple
	}
	if tuple == nil {
		return
	}
	fingerprint, text := task.Fingerprint(tuple)
	if s.bolt.bugs.failed(fingerprint, s.Inputs.Acked(), time.Now()) {
		bug := &task.BugError{
			Bolt: s.Reports.Describe(s.Component.ID), Message: message,
			Tuple: showTuple(s.Hide(string(text)), tuple.Source.Fields), Position: s.Env.PositionOf(&f.Lineage),
		}
		s.Env.Fail(&task.FailedError{Component: s.Component.ID, Task: s.ID, Final: true, Cause: bug})
	}
}

// showTuple returns a JSON array of values as an object with their fields, shortened if it is long.
func showTuple(values string, fields gstorm.Fields) string {
	shown, more, err := stats.ShowValues([]byte(values), fields)
	if err != nil {
		return "its values can't be shown"
	}
	var parts []string
	for _, v := range shown {
		part := fmt.Sprintf("%q: %s", v.Field, v.JSON)
		if v.Bytes > 0 {
			part += "..."
		}
		parts = append(parts, part)
	}
	if more > 0 {
		parts = append(parts, "...")
	}
	return "{" + strings.Join(parts, ", ") + "}"
}
