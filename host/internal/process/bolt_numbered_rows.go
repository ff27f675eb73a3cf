package process

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

// A process with state gets the rows of a block in its usual batches, with an ID for each, and does not know of blocks. The block stays one entry of
// InFlight while the process acks its rows in order, and emits only on the default stream with one anchor. Its results then leave in blocks too.
// Any other message about a tuple splits the blocks in flight, so that the rest of the session only meets single tuples.

// numberedReader handles the messages about the rows of numbered blocks. The session's reader uses it.
type numberedReader struct {
	*resultReader
	rows  intake.NumberedRows // that the results in the block are anchored to
	given []packed.Field      // a nil for each field, because a result has all its values
}

func newNumberedReader(s *boltSession) *numberedReader {
	results := newResultReader(s)
	return &numberedReader{resultReader: results, given: make([]packed.Field, results.arity)}
}

// takesNumberedRows reports whether the process answers each tuple in its turn, and together with its effects.
func (s *boltSession) takesNumberedRows() bool {
	keepsState := s.p.Extension().Has(multilang.FeatureState)
	mayHoldTuples := s.Habits().Batching || s.Habits().StormAPI
	return s.AnswersAtOnce && s.Settings.Acks && keepsState && !mayHoldTuples
}

// handle reports whether it has handled a message. Otherwise the session has to.
func (r *numberedReader) handle(m *multilang.Message) bool {
	switch {
	case m.Command == multilang.Emit && r.emit(m):
		return true
	case m.Command == multilang.Ack && m.TupleIDOK:
		r.ack(m)
		return true
	case m.Command == multilang.Emit:
		r.send()
		for _, anchor := range m.Anchors {
			r.splitAt(anchor)
		}
	case m.Command == multilang.Fail, m.Command == multilang.Error && m.TupleIDOK:
		r.split()
	}
	return false
}

// splitAt splits the blocks if one has a row with an ID.
func (r *numberedReader) splitAt(id uint64) {
	if first := r.InFlight.NextNumbered(id); first != 0 && first <= id {
		r.split()
	}
}

func (r *numberedReader) split() {
	r.leaveRows()
	r.InFlight.SplitNumbered(r.Answers, r.Out.Random)
}

// leaveRows sends the results so far, before their anchor changes.
func (r *numberedReader) leaveRows() {
	r.send()
	r.rows.Stamps = r.rows.Stamps[:0]
}

// emit adds the tuples of a message to the results, and reports whether it could.
func (r *numberedReader) emit(m *multilang.Message) bool {
	hasOneAnchor := len(m.Anchors) == 1 && m.BadAnchors == 0
	goesByGroupings := m.Stream == gstorm.DefaultStream && m.Task == 0 && !m.NeedTaskIDs
	hasValidValues := m.Invalid == nil && m.Tuple != nil && m.Arity == r.arity && r.arity > 0
	if !hasOneAnchor || !goesByGroupings || !hasValidValues {
		return false
	}
	id := m.Anchors[0]
	if !r.rows.Has(id) {
		if r.leaveRows(); !r.InFlight.FindRows(id, &r.rows) {
			return false
		}
		r.next[0], r.traced = r.rows.First, r.rows.Traced
	}
	stamp := r.rows.Stamps[id-r.rows.First]
	if m.Tuples <= 1 {
		r.emitArray(m.Tuple, stamp)
		return true
	}
	for rows := m.Rows; rows.More(); {
		r.emitArray(rows.Next(), stamp)
	}
	return true
}

// emitArray emits one result, given as the text of a tuple, or adds it to the block.
func (r *numberedReader) emitArray(text []byte, stamp acker.Stamp) {
	if r.packs {
		if _, added := r.block.AddScalars(text, r.given, nil); added {
			r.addedResult(stamp)
			return
		}
	}
	r.send()
	r.emitJSON(text, stamp)
}

// ack acks a range of IDs, in which rows of blocks may alternate with single tuples.
func (r *numberedReader) ack(m *multilang.Message) {
	r.leaveRows()
	r.NoteInitialized()
	now, singles := time.Now(), multilang.Message{Command: multilang.Ack, ID: m.ID, TupleIDOK: true}
	for id := m.TupleID; id <= m.LastID; id = singles.LastID + 1 {
		singles.TupleID, singles.LastID = id, m.LastID
		switch block := r.InFlight.NextNumbered(id); {
		case block == id:
			singles.LastID = id + uint64(max(r.ackRows(id, m.LastID, now), 1)) - 1
			r.noteAck(&singles)
			continue
		case block > id:
			singles.LastID = min(m.LastID, block-1)
		case block != 0: // it overtakes a row
			r.split()
		}
		r.answer(&singles)
	}
	r.answered(now)
}

func (r *numberedReader) ackRows(first, last uint64, now time.Time) (rows int) {
	r.progress.set()
	r.lastFailures = 0
	return r.InFlight.AnswerRows(first, last, func(block *intake.Tuple, rows int) {
		r.times.AddAll(rows, block.Since, now)
		r.Answers.CountAcked(block.Input, rows)
		if block.Len() == 0 {
			r.Answers.Answer(block, nil)
		}
	})
}
