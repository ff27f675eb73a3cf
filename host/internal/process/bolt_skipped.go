package process

import (
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/internal/value/errorclass"
	"github.com/gstorm/gstorm/multilang"
)

// Some bolts of Storm's API omit an ack after an error, so that the tuple times out and is replayed. A tuple counts as skipped in this way if its
// bolt has never acked late, and has either acked a later tuple or is known to ack in the tuple's own handler. A bolt with batches or a join
// acks late, and must not get its tuples twice.

const (
	// mostTimeouts is how often a skipped tuple is redelivered while later ones are acked. After that it is kept, because some bolts omit the
	// ack for all that they filter out.
	mostTimeouts = 3
	// sampledTuples is how many of its first tuples a process gets one at a time, to learn when it acks. Each may take samplePatience.
	sampledTuples  = 2
	samplePatience = 3 * time.Second
)

// ackHabits is what a task knows of the acks of its processes. The reader of the current session uses it.
type ackHabits struct {
	expected bool        // a process has sent one, or has declared that it does
	late     bool        // one came after its handler had returned, or after that of a later tuple
	prompt   atomic.Bool // see ackSample; the writer sets it
}

// ackSample finds out whether a process acks each tuple before it gets the next one. Only the writer uses it.
type ackSample struct {
	left     int       // tuples that the process still gets one at a time
	handedAt time.Time // of the one that it has; zero: it has none
}

// handedOver records a tuple, and reports whether it is a part of the sample.
func (a *ackSample) handedOver(now time.Time) bool {
	if a.left > 0 {
		a.handedAt = now
	}
	return a.left > 0
}

// awaitsSample reports whether the process has to handle a tuple of the sample before it gets more. It may append a heartbeat to the next write.
func (s *boltSession) awaitsSample() bool {
	a := &s.sample
	if a.handedAt.IsZero() {
		return false
	}
	s.flow.full.Store(true) // before the look, so that no answer is missed
	if !s.InFlight.Handled() && !s.last && time.Since(a.handedAt) < samplePatience {
		s.probe()
		return true
	}
	a.handedAt = time.Time{}
	if a.left--; s.InFlight.Waiting() {
		a.left = 0
	} else if a.left == 0 {
		s.bolt.acks.prompt.Store(true)
	}
	return false
}

// maySkip reports whether the process acks by hand, and would rely on Storm's timeout for a tuple that it leaves unanswered.
func (s *boltSession) maySkip() bool {
	acksByHand := s.Settings.Acks && (s.p.Extension() == nil || s.p.Extension().Has(multilang.FeatureManualAck)) && !s.p.Extension().Has(multilang.FeatureAutoAck)
	return acksByHand && s.Env.Atomic && s.Habits().StormAPI && !s.MayBuffer()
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
	s.warnOfOverdue(end, age)
}

// retrySkipped redelivers them.
func (s *boltSession) retrySkipped(end uint64, age time.Duration) {
	if s.bolt.acks.late || s.MayBuffer() || s.Ending() || s.Env.Drain.State().Requested() {
		return
	}
	due := func(t *intake.Tuple) bool {
		return isOverdue(t, age) && t.Again != nil && t.Again.Counted() < mostTimeouts
	}
	if !s.bolt.acks.prompt.Load() {
		end = min(end, s.kept.newestAck)
	}
	for _, id := range s.InFlight.Choose(0, end, due) {
		if s.held.has(id) { // it was handled, and only its ack is missing
			continue
		}
		s.WarnOnce("skipped "+s.Component.ID, 0, "this bolt acks other tuples at once, so it gets the tuples again that it has left unanswered, "+
			"as after Storm's message timeout: ack or fail each tuple")
		cause := s.timeoutCause(id)
		if mayBeOutage := id > s.kept.newestAck; mayBeOutage {
			cause.Action = errorclass.Retry
		}
		s.InFlight.Answer(id, id, func(_ uint64, t *intake.Tuple) { s.FailTuple(t, cause, 0) })
		s.WakeUp()
	}
}

// warnOfOverdue reports the tuples that Storm would replay now, and that are left to the next run.
func (s *boltSession) warnOfOverdue(end uint64, age time.Duration) {
	if s.Env.Checkpoints == nil || s.Inputs.NeverAnswered() { // these have their own warnings
		return
	}
	overdue := func(t *intake.Tuple) bool { return t.Lineage.Tracked() && isOverdue(t, age) }
	if len(s.InFlight.Choose(0, end, overdue)) > 0 {
		s.WarnOnce("omitted acks "+s.Component.ID, 0, "this bolt has left tuples unanswered for the message timeout, and only gets them again after a restart. "+
			"That is right if they wait in a batch. If it omits the ack to have a tuple replayed, fail the tuple instead")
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
