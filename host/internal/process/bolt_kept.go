package process

import (
	"log/slog"
	"math"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/multilang"
)

// On Storm, a bolt may leave a tuple unanswered: one without a tree needs no ack, and all others time out. With state or checkpoints, every
// tuple has a tree and none times out. This file has what then becomes of the tuples that a bolt of Storm's API keeps after their handlers
// have returned:
//
//   - The host acks a tuple that would have no tree on Storm, if the library declares that nothing else can follow.
//   - A reliable tuple that the bolt has skipped times out: see bolt_skipped.go.
//   - All others may be in a batch, so they stay in flight and are redelivered after a restart. When Storm would have timed them out, they
//     leave their trees, and so no longer hold back spouts, watermarks or the end of the run.

// keptTuples is what a session knows of them.
type keptTuples struct {
	implicit   atomic.Bool // the host acks the tuples that need no ack; the bolt's own first ack ends that
	unreliable atomic.Bool // the process has got such a tuple

	// Only the reader uses these.
	acked     uint64    // ackImplicitly has seen the tuples below this ID
	returned  uint64    // the handlers of the tuples below this ID have returned
	uncounted uint64    // see uncount
	newestAck uint64    // the highest ID that the bolt has acked
	answered  time.Time // when a tuple was answered last
	detached  time.Time // when detach has last looked
}

// mayAckImplicitly reports whether the process is done with a tuple when its handler returns, as far as its library knows.
func (s *boltSession) mayAckImplicitly() bool {
	omitsAcks := s.p.Extension().Has(multilang.FeatureStorm) && !s.bolt.acks.expected && !s.MayBuffer()
	return omitsAcks && s.Env.Atomic && s.Settings.Acks
}

// noteUnreliable is called with each tuple that is handed over.
func (s *boltSession) noteUnreliable(l *acker.Lineage) {
	if s.kept.implicit.Load() && l.Unreliable() {
		s.kept.unreliable.Store(true)
	}
}

func (s *boltSession) acksImplicitly() bool {
	return s.kept.implicit.Load() && s.kept.unreliable.Load()
}

// ackImplicitly acks the tuples below an ID that need no ack. Nothing works on them any more.
func (s *boltSession) ackImplicitly(end uint64) {
	mayAnchorLater := s.timed && !s.progress.Load() // the results of a first batch need the event times of its tuples
	if !s.acksImplicitly() || mayAnchorLater {
		return
	}
	// Checkpoints of 0.4 do not say which tuples were unreliable, so carried tuples count as the new ones do.
	needsNoAck := func(t *intake.Tuple) bool { return t.Lineage.Unreliable() || t.Lineage.Place() <= acker.PlaceCarried }
	now := time.Now()
	for _, id := range s.InFlight.Choose(s.kept.acked, end, needsNoAck) {
		s.release(id, id)
		s.InFlight.Answer(id, id, func(_ uint64, t *intake.Tuple) { s.ack(t, now) })
	}
	s.kept.acked = max(s.kept.acked, end)
	s.answered(now)
}

// handlersReturned is called when the handlers of the tuples below an ID have returned. idle says that nothing else works on them.
func (s *boltSession) handlersReturned(end uint64, idle bool) {
	s.kept.returned = end
	if idle = idle || s.isSerial(); idle {
		s.ackImplicitly(end)
	}
	oldest := s.InFlight.OldestBefore(end)
	if answersAtReturn := s.Memory.Table != nil && !s.Habits().Batching; oldest.IsZero() || answersAtReturn {
		return
	}
	s.Keeps.Store(true)
	if habits := s.Habits(); !s.Env.Atomic || !habits.StormAPI || habits.Batching {
		return
	}
	if s.Env.Checkpoints != nil && !s.acksImplicitly() && time.Since(oldest) >= task.AckPatience+s.TickPatience() {
		s.bolt.warnIfNeverAcks()
	}
	if s.InFlight.HasForgotten() {
		s.WarnOnce("forgotten "+s.Component.ID, 0, "this bolt has so many unacked tuples that the oldest ones are not redelivered after a crash or a restart: "+
			"ack in smaller batches, or if it never acks, "+s.AutoAckAdvice())
	}
	age := s.Settings.KeepLimit + s.TickPatience()
	switch {
	case !s.endAwaitsKept():
		if time.Since(oldest) < age || time.Since(s.kept.detached) < time.Second {
			return
		}
	case idle:
		age = 0
	default:
		age = task.AckPatience
	}
	if mayHaveBacklog := !idle && time.Since(s.kept.answered) < age; !mayHaveBacklog {
		s.detach(end, age)
	}
}

// endAwaitsKept reports whether the end of the run would wait in vain for kept tuples.
func (s *boltSession) endAwaitsKept() bool {
	if s.Env.Checkpoints == nil {
		return s.Env.Drain.State().Requested()
	}
	stops := s.Env.Checkpoints.IsEnding() && s.Env.Drain.State().Resumes()
	return (stops || s.Env.Checkpoints.AwaitsAllTuples()) && !s.OwesLastTicks()
}

// leavesKept reports whether the tuples that the last process has not answered stay in the checkpoint, for the next run.
func (b *childBolt) leavesKept() bool {
	end := b.Env.Drain.State()
	hasNextRun := end.Resumes() || end.CanRepeat() && b.acks.expected // a job with finite input may run again
	return b.Habits().StormAPI && hasNextRun && !end.Carried()
}

// leavesFailed reports whether a tuple that fails now stays unanswered, for the next run. This run can't retry it, and its spout has got an ack.
func (b *childBolt) leavesFailed() bool {
	return b.Ending() && b.Env.Drain.State().Resumes() && b.leavesKept()
}

// leaveKept takes these tuples out of their trees.
func (b *childBolt) leaveKept() {
	b.Gate.Enter()
	defer b.Gate.Leave()
	for _, id := range b.InFlight.Choose(0, math.MaxUint64, func(t *intake.Tuple) bool { return t.Lineage.Tracked() }) {
		b.Answers.Detach(b.InFlight, id)
	}
	b.InFlight.SetHandled(b.InFlight.NextID(), true)
	b.DetachedBefore.Store(b.InFlight.NextID())
	b.Answers.Flush()
}

// isSerial reports whether the process does all its work in one handler after the other, at the moment.
func (s *boltSession) isSerial() bool {
	return s.p.Extension().Has(multilang.FeatureSerial) && !s.worksOn.Load()
}

// detach takes the tuples below an ID out of their trees, if they have an age.
func (s *boltSession) detach(end uint64, age time.Duration) {
	if age >= s.Settings.KeepLimit {
		s.timeOutSkipped(end, age)
	}
	now, left := time.Now(), false
	due := s.InFlight.Choose(0, end, func(t *intake.Tuple) bool {
		durable := s.Env.Checkpoints != nil || t.Lineage.Unreliable() || !t.Lineage.Tracked() // otherwise only its source has it
		awaited := acker.IsCall(t.Lineage.Time()) || s.timed && t.Lineage.Tracked() && !t.HadEffects()
		may := durable && !awaited && now.Sub(t.Since) >= age
		left = left || !may
		return may && t.Lineage.Tracked()
	})
	for _, id := range due {
		s.release(id, id)
		s.Answers.Detach(s.InFlight, id)
	}
	if s.kept.detached = now; !left {
		s.DetachedBefore.Store(end)
	}
}

// warnIfNeverAcks says what a restart does to a bolt that has answered no tuple.
func (b *childBolt) warnIfNeverAcks() {
	if b.Inputs.NeverAnswered() {
		b.WarnOnce("no acks "+b.Component.ID, 0, "this bolt has acked none of its tuples, so it gets all of them again after a restart. "+
			"That is right if it collects a batch. If it never acks, "+b.AutoAckAdvice())
	}
}

// warnOfRepeats is called when a process of Storm's API has ended, and the next one gets its unanswered tuples.
func (b *childBolt) warnOfRepeats() {
	_, handled, _ := b.InFlight.Marks()
	if b.Closing.IsRequested() { // no heartbeat follows its backlog
		handled = b.InFlight.NextID()
	}
	if habits := b.Habits(); b.Env.Atomic && habits.StormAPI && !habits.Batching && b.InFlight.HasBefore(handled) {
		if !b.MayBuffer() {
			b.warnIfNeverAcks()
		}
		b.Log.Warn("the bolt gets the tuples again that it has handled without an ack, and repeats what it has already done for them: ack each tuple that it is done with",
			slog.Int("tuples", b.InFlight.Unanswered()))
	}
}
