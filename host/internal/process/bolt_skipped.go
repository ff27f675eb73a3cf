package process

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/multilang"
)

// Some bolts of Storm's API omit an ack after an error, so that the tuple times out and is replayed. A tuple counts as skipped in this way if its
// bolt has acked a later one, and has always acked in order. A bolt with batches or a join acks late, and must not get its tuples twice.

// mostTimeouts is how often a skipped tuple is redelivered. After that it is kept, because some bolts omit the ack for all that they filter out.
const mostTimeouts = 3

// ackHabits is what a task knows of the acks of its processes. The reader of the current session uses it.
type ackHabits struct {
	expected bool // a process has sent one, or has declared that it does
	late     bool // one came after its handler had returned, or after that of a later tuple
}

// noteAck is called with each ack that the bolt sends.
func (s *boltSession) noteAck(m *multilang.Message) {
	habits := &s.bolt.acks
	if !habits.expected {
		habits.expected = true
		s.kept.implicit.Store(false)
	}
	habits.late = habits.late || m.TupleID < max(s.kept.newestAck, s.kept.returned)
	s.kept.newestAck = max(s.kept.newestAck, m.LastID)
}

// timeOutSkipped times out the skipped tuples below an ID that have an age.
func (s *boltSession) timeOutSkipped(end uint64, age time.Duration) {
	if s.Env.Checkpoints == nil {
		s.returnSkipped(end, age)
		s.uncount(end, age)
	}
	s.retrySkipped(end, age)
}

// retrySkipped redelivers them.
func (s *boltSession) retrySkipped(end uint64, age time.Duration) {
	if s.bolt.acks.late || s.MayBuffer() || s.Ending() || s.Env.Drain.State().Requested() {
		return
	}
	due := func(t *intake.Tuple) bool {
		return isOverdue(t, age) && t.Again != nil && t.Again.Failures < mostTimeouts
	}
	for _, id := range s.InFlight.Choose(0, min(end, s.kept.newestAck), due) {
		if s.held.has(id) { // it was handled, and only its ack is missing
			continue
		}
		s.WarnOnce("skipped "+s.Component.ID, 0, "this bolt has acked later tuples, so it gets the tuples again that it has left unanswered, "+
			"as after Storm's message timeout: ack or fail each tuple")
		s.InFlight.Answer(id, id, func(_ uint64, t *intake.Tuple) { s.FailTuple(t, s.timeoutCause(id), 0) })
		s.WakeUp()
	}
}

// returnSkipped fails their trees, as Storm does, if a replay repeats no effect.
func (s *boltSession) returnSkipped(end uint64, age time.Duration) {
	replayable := func(t *intake.Tuple) bool { return t.Lineage.Sole() && isOverdue(t, age) }
	for _, id := range s.InFlight.Choose(0, min(end, s.kept.newestAck), replayable) {
		s.discard(id, id)
		s.InFlight.Answer(id, id, func(_ uint64, t *intake.Tuple) { s.Answers.TimeOut(&t.Lineage, s.timeoutCause(id)) })
	}
}

// uncount lets spouts emit more in place of overdue tuples, which can't be detached without checkpoints. Only a later ack shows that they were skipped.
func (s *boltSession) uncount(end uint64, age time.Duration) {
	pending := func(t *intake.Tuple) bool {
		return t.Lineage.Tracked() && !t.Lineage.Unreliable() && time.Since(t.Since) >= age
	}
	for _, id := range s.InFlight.Choose(s.kept.uncounted, end, pending) {
		s.WarnOnce("omitted acks "+s.Component.ID, 0, "this bolt has left tuples unanswered for the message timeout. With state, only some can time out, and the others can use up "+
			gstorm.TopologyMaxSpoutPending+": ack or fail each tuple")
		t, _ := s.InFlight.Get(id)
		s.ReportRetry(&t.Lineage)
		s.kept.uncounted = id + 1
	}
}

// isOverdue reports whether a reliable tuple has an age, and nothing was emitted for it.
func isOverdue(t *intake.Tuple, age time.Duration) bool {
	return !t.Lineage.Unreliable() && !t.HadEffects() && time.Since(t.Since) >= age
}

func (s *boltSession) timeoutCause(id uint64) *acker.Cause {
	return s.cause(id, acker.TimeoutReason+s.Settings.KeepLimit.String())
}
