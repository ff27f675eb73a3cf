package process

import (
	"log/slog"
	"math"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/multilang"
)

// handleEmit sends the tuples of a message, or holds them until an anchor is acked.
func (s *boltSession) handleEmit(m *multilang.Message) {
	s.reported.Answered = s.reported.Answered || s.Keeps.Load() // it has got ready, although it may never ack
	hold := s.holds && len(m.Anchors) > 0 && m.BadAnchors == 0 && s.InFlight.Redeliverable(m.Anchors)
	if !hold && s.holds {
		s.release(0, math.MaxUint64) // to keep the order
	}
	if !hold && s.Memory.Table == nil && (len(m.Anchors) == 0 || !s.InFlight.Has(m.Anchors)) {
		s.NoteLoose()
	}
	if !hold && s.Habits().StormAPI && s.anchorsToTick(m) { // as pystorm does
		s.NoteUnanchored()
		s.NoteLoose()
	}
	if len(m.Anchors) > 1 && s.watchesTimes {
		s.watchBatchTimes(m)
	}
	switch {
	case m.Tuples <= 1:
		s.emit(m, hold)
	case hold:
		s.progress.set()
		s.hold(&heldEmit{stream: m.Stream, rows: m.Rows, task: m.Task, tuples: m.Tuples, arity: m.Arity, bytes: len(m.Rows.Bytes)}, m.Anchors)
	default:
		s.emitAll(m)
	}
}

// anchorsToTick reports whether an emit's only anchor is a tick.
func (s *boltSession) anchorsToTick(m *multilang.Message) bool {
	if len(m.Anchors) != 1 || s.Settings.Tick <= 0 {
		return false
	}
	anchor, ok := s.InFlight.Get(m.Anchors[0])
	return ok && anchor.Input.Tick
}

// watchBatchTimes warns once if the bolt emits several tuples that are anchored to the same batch with different event times. They all get
// the latest one, which is right for a summary, but not for a result of each tuple.
func (s *boltSession) watchBatchTimes(m *multilang.Message) {
	first, last := m.Anchors[0], m.Anchors[len(m.Anchors)-1]
	several := m.Tuples > 1 || s.batch == [2]uint64{first, last}
	s.batch = [2]uint64{first, last}
	if several && s.InFlight.Time(first) != s.InFlight.Time(last) {
		s.watchesTimes = false
		s.WarnOnce("batch times "+s.Component.ID, 0, "this bolt emits several tuples for a batch, and each gets the batch's latest event time, so windows and joins "+
			"downstream can misplace them: anchor each result to its own tuple, with the option anchors of emit (anchor in Ruby)")
	}
}

// hold keeps an emit. Beyond the size of a queue all are sent, and checkpoints then wait for their anchors.
func (s *boltSession) hold(e *heldEmit, anchors []uint64) {
	if s.heard.IsZero() {
		s.heard = time.Now()
	}
	e.since = s.heard
	if s.held.add(e, anchors); s.held.bytes > s.Settings.QueueBytes {
		s.release(0, math.MaxUint64)
	}
}

// release sends the held emits of the tuples first to last, which are still in flight.
func (s *boltSession) release(first, last uint64) {
	if s.withheld == nil { // a function acks each call, and its result may only stand for a withheld one
		s.sendHeld(first, last, false)
	}
}

// sendHeld is release. acked says that the tuples are about to be acked, so that no other emit of theirs can follow.
func (s *boltSession) sendHeld(first, last uint64, acked bool) {
	if s.held.empty() {
		return
	}
	list := s.held.take(first, last, true)
	for i := range list {
		e := &list[i]
		anchors := e.anchors
		if anchors == nil {
			s.anchor[0] = e.anchor
			anchors = s.anchor[:]
		}
		if e.tuples == 0 && acked && e.only {
			s.childSession.Out.SendOnly(&e.routed, s.InFlight, anchors)
			continue
		}
		if e.tuples == 0 {
			s.childSession.Out.SendAnchored(&e.routed, s.InFlight, anchors)
			continue
		}
		m := &s.late
		m.Stream, m.Rows, m.Task, m.Tuples, m.Arity, m.Anchors, m.Tuple, m.Packed = e.stream, e.rows, e.task, e.tuples, e.arity, anchors, nil, nil
		s.emitAll(m)
	}
}

// discard drops the held emits of the tuples first to last, because they have failed.
func (s *boltSession) discard(first, last uint64) {
	if !s.held.empty() && len(s.held.take(first, last, false)) > 0 {
		s.warnOfDiscards()
	}
}

// warnOfDiscards is called when held emits are dropped, which Storm would have sent.
func (s *boltSession) warnOfDiscards() {
	if s.Habits().StormAPI {
		s.WarnOnce("discarded emits "+s.Component.ID, 0, "this bolt has failed after it had emitted. Unlike on Storm, these emits are discarded, and the retry has to repeat them. "+
			"If the bolt skips what it has seen or flushed, they are lost: mark rows as seen, or clear the buffer, only after all that can fail. To reject a tuple with an emit, ack it")
	}
}

// releaseOld sends the held emits if their anchors are not to be answered soon: a bolt may never ack.
func (s *boltSession) releaseOld() {
	s.heard = time.Time{}
	if s.held.empty() {
		return
	}
	if age := time.Since(s.held.oldest().since); age > longestHold || age > longestHold/12+s.TickPatience() && s.Inputs.NeverAnswered() {
		s.release(0, math.MaxUint64)
	}
}

// emit answers with task IDs if the child waits for them, and then sends the tuple. The order matters, because sending can block.
func (s *boltSession) emit(m *multilang.Message, hold bool) {
	s.progress.set()
	t := s.tuple(m)
	targets, told, fault := s.route(m, t)
	if asks(m) {
		s.answerEmit(targets, told)
	}
	if fault != "" {
		// the tuples that it was anchored to fail, because this one is lost
		if s.failAnchors(m, fault) {
			s.Report(s.p.PID(), fault)
		} else {
			s.ReportLost(s.p.PID(), fault)
		}
		return
	}
	if hold {
		s.hold(&heldEmit{routed: s.childSession.Out.Keep(t, targets), bytes: len(t.JSON) + len(t.Packed)}, m.Anchors)
		return
	}
	var lineages []acker.Lineage
	if len(m.Anchors) > 0 {
		var unknown int
		if lineages, unknown = s.childSession.Out.AnchorInFlight(s.InFlight, m.Anchors, len(targets)); unknown > 0 && m.Anchors[0] >= s.kept.acked {
			s.warn("emit anchored to tuples that are over or unknown", slog.Int("anchors", unknown))
		}
	}
	if m.BadAnchors > 0 {
		s.warn("emit anchored to ids that no tuple has", slog.Int("anchors", m.BadAnchors))
	} else if len(m.Anchors) == 0 {
		s.NoteUnanchored()
	}
	s.childSession.Out.Send(t, targets, lineages)
}

// emitAll sends the tuples of a message with several, as many as possible at once.
func (s *boltSession) emitAll(m *multilang.Message) {
	rows := m.Rows
	if m.Task == 0 {
		sent := s.childSession.Out.SendEncoded(m.Stream, rows, m.Tuples, m.Arity, s.InFlight, m.Anchors)
		if sent > 0 && len(m.Anchors) == 0 {
			s.NoteUnanchored()
		}
		if sent == m.Tuples {
			s.progress.set()
			return
		}
		for range sent {
			rows.Next()
		}
	}
	for rows.More() {
		if row := rows.Next(); rows.JSON {
			m.Tuple = row
		} else {
			m.Packed = row
		}
		s.emit(m, false)
	}
}
