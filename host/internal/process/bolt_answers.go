package process

import (
	"log/slog"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/multilang"
)

// This file has what a session does with the acks and fails of its process.

// failAnchors fails the tuples that an emit was anchored to. It returns false if no spout is notified of any of them.
func (s *boltSession) failAnchors(m *multilang.Message, reason string) (any bool) {
	for _, id := range m.Anchors {
		if m != &s.late { // otherwise they are being released
			s.discard(id, id)
		}
		s.InFlight.Answer(id, id, func(id uint64, f *intake.Tuple) {
			any = any || !f.Input.Tick
			s.noteBug(f, reason)
			s.FailTuple(f, s.cause(id, reason), 0)
		})
	}
	return any
}

func (s *boltSession) answer(m *multilang.Message) {
	var over, unknown uint64
	now := time.Now()
	if !m.TupleIDOK {
		unknown = 1
	} else if s.withheld != nil {
		s.answerCalls(m, now)
	} else if m.Command == multilang.Ack {
		s.noteAck(m)
		over, unknown = s.ackAll(m.TupleID, m.LastID, now)
	} else if s.bolt.leavesFailed() {
		s.discard(m.TupleID, m.LastID)
	} else {
		s.discard(m.TupleID, m.LastID)
		over, unknown = s.InFlight.Answer(m.TupleID, m.LastID, func(id uint64, f *intake.Tuple) { s.fail(id, f, now) })
	}
	s.answered(now)
	if unknown > 0 {
		s.warn(m.Command.String()+" of a tuple that the task never got", slog.String("tuple", tupleID(m)))
	}
	if ackedByHost := m.Command == multilang.Ack && m.TupleID < s.kept.acked; over > 0 && !ackedByHost {
		// answered twice, or forgotten after its timeout: the first answer counts
		s.warn(m.Command.String()+" of a tuple that is over", slog.String("tuple", tupleID(m)))
	}
}

// ackAll sends the held emits of the tuples first to last, and acks them. It returns what intake.InFlight.Answer does.
func (s *boltSession) ackAll(first, last uint64, now time.Time) (over, unknown uint64) {
	s.sendHeld(first, last, true)
	return s.InFlight.Answer(first, last, func(_ uint64, f *intake.Tuple) { s.ack(f, now) })
}

// answered is called after the acks, fails or results of a message.
func (s *boltSession) answered(now time.Time) {
	s.busy.Store(0)
	s.reported.Answered, s.kept.answered = true, now
	s.times.Record()
	s.Answers.SetBefore(now)
	if timers := s.Memory.Timers; timers != nil && (timers.Left() || s.Ending()) && !s.InFlight.Waiting() {
		s.WakeUp() // the writer waits for this: see timers.take
	}
	s.resumeFlow()
	if s.returns && !s.Redeliveries.Empty() {
		s.WakeUp() // to fence blocked keys, or to release them
	}
}

func (s *boltSession) ack(f *intake.Tuple, now time.Time) {
	s.progress.set()
	s.lastFailures = 0
	s.times.Add(f.Since, now)
	s.Answers.Answer(f, nil)
}

func (s *boltSession) fail(id uint64, f *intake.Tuple, now time.Time) {
	s.failWith(s.explainFail(id, f, now), id, f)
}

// explainFail returns why the process has failed a tuple, by the errors that it has just reported.
func (s *boltSession) explainFail(id uint64, f *intake.Tuple, now time.Time) *acker.Cause {
	s.times.Add(f.Since, now)
	s.noteFail(id)
	s.reportBlockError(&f.Lineage)
	cause := s.cause(id, "the component failed the tuple")
	if bug := s.reported.Explain(id, cause); bug != "" {
		s.noteBug(f, bug)
	}
	return cause
}

func (s *boltSession) failWith(cause *acker.Cause, id uint64, f *intake.Tuple) {
	if s.givesUpCall(f, cause) {
		return
	}
	if !s.returns {
		id = 0
	}
	if s.FailTuple(f, cause, id); f.Again != nil {
		s.lastFailures = max(s.lastFailures, f.Again.Failures)
	}
}

func (s *boltSession) cause(tuple uint64, reason string) *acker.Cause {
	c := s.Task.Cause(reason)
	c.PID, c.Tuple = s.p.PID(), formatID(tuple)
	return c
}
