package process

import (
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/multilang"
)

const (
	// mostUnanswered is how many tuples a process gets ahead besides those of its concurrent calls. It is above the number that the
	// libraries let wait for their keys.
	mostUnanswered = 16 << 10
	// probeEvery is the time between two heartbeats for a process that is too far behind.
	probeEvery = 20 * time.Millisecond
)

// flowControl limits the tuples that a process gets. The pipe does not, because libraries read ahead: to find heartbeats while a
// handler runs, and the answers to their questions for task IDs and states.
type flowControl struct {
	most       int         // 0: no limit
	unanswered bool        // all unanswered tuples count, not only those that the process has not reached
	full       atomic.Bool // the writer waits for an answer
	synced     atomic.Bool // the process has answered a heartbeat, so it can show that it has reached tuples which it does not answer

	probe <-chan time.Time // yields when the writer is to look again; nil: it need not. Only the writer uses it
}

func (s *boltSession) limitFlow() {
	calls := task.Concurrency(s.Component)
	if calls > 1 || !s.p.Extension().Has(multilang.FeatureBackpressure) {
		s.flow.most, s.flow.unanswered = mostUnanswered+calls, s.returns
	}
}

// hasEnough reports whether the process gets no more tuples for now. It may append a heartbeat to the next write.
func (s *boltSession) hasEnough() bool {
	f := &s.flow
	if f.most == 0 || s.last || s.backlog() < f.most {
		return false
	}
	f.full.Store(true) // before the second look, so that no answer is missed
	if s.backlog() < f.most {
		return false
	}
	if f.unanswered {
		return true
	}
	s.probe()
	return f.synced.Load() || s.p.Extension() != nil
}

// lookAgain wakes the writer after a delay.
func (s *boltSession) lookAgain(delay time.Duration) { s.flow.probe = time.After(delay) }

func (s *boltSession) backlog() int {
	if s.flow.unanswered {
		return s.InFlight.Len()
	}
	return s.InFlight.Unreached()
}

// resumeFlow wakes the writer if it waits for an answer.
func (s *boltSession) resumeFlow() {
	if s.flow.full.Load() && s.flow.full.Swap(false) {
		s.WakeUp()
	}
}
