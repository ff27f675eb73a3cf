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
	// roundLength is about how long a round takes, and roundGrowth how many times as large as the last one it may be.
	roundLength, roundGrowth = 2 * time.Second, 8
)

// flowControl limits the tuples that a process gets. The pipe does not, because libraries read ahead: to find heartbeats while a
// handler runs, and the answers to their questions for task IDs and states.
type flowControl struct {
	most       int         // 0: no limit
	unanswered bool        // all unanswered tuples count, not only those that the process has not reached
	full       atomic.Bool // the writer waits for an answer
	synced     atomic.Bool // the process has answered a heartbeat, so it can show that it has reached tuples which it does not answer

	probe <-chan time.Time // yields when the writer is to look again; nil: it need not. Only the writer uses it
	round round
}

// round is a group of tuples for a bolt whose tuples the host acks. Only a heartbeat after them shows that they are done, so checkpoints
// wait for all of them, and a restart repeats all of them. Only the writer uses it.
type round struct {
	limit, tuples int
	began         time.Time
}

func (r *round) isFull() bool { return r.tuples > 0 && r.tuples >= r.limit }

func (s *boltSession) getsRounds() bool {
	return s.acksImplicitly() && s.Env.Checkpoints != nil && s.Stepping == nil && !s.last
}

// fillsRound counts a tuple that was handed over, and reports whether it is the last of a round.
func (s *boltSession) fillsRound(now time.Time) bool {
	if !s.getsRounds() {
		return false
	}
	r := &s.flow.round
	if r.tuples == 0 {
		r.began = now
	}
	r.tuples++
	return r.isFull()
}

// awaitsRound reports whether the process has to handle its round before it gets more tuples. It may append a heartbeat to the next write.
func (s *boltSession) awaitsRound() bool {
	r := &s.flow.round
	if !r.isFull() || !s.getsRounds() {
		return false
	}
	s.flow.full.Store(true) // before the look, so that no answer is missed
	if !s.InFlight.Handled() {
		s.probe()
		return true
	}
	took := max(time.Since(r.began), roundLength/roundGrowth)
	*r = round{limit: 1 + int(time.Duration(r.tuples)*roundLength/took)}
	return false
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
