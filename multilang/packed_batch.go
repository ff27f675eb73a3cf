package multilang

import (
	"math"
	"strconv"

	"github.com/gstorm/gstorm/internal/value/packed"
)

// packedDecoder returns the steps of packed batches as the equivalent messages.
type packedDecoder struct {
	runs    bool // see Reader.Runs
	steps   steps
	stream  string
	task    int
	anchors []uint64
	id      []byte
	fresh   bool // one of the above has changed since the last emit
}

// begin begins to read the content of another frame.
func (d *packedDecoder) begin(content []byte) error {
	if len(content) == 0 || content[0] != packedBatch {
		return packed.ErrMalformed
	}
	*d = packedDecoder{runs: d.runs, steps: steps{rest: content[1:]}, stream: defaultStream, anchors: d.anchors[:0], fresh: true}
	return nil
}

// more reports whether there are steps that were not returned yet.
func (d *packedDecoder) more() bool { return len(d.steps.rest) > 0 }

// take sets m to the next emit, answer or sync.
func (d *packedDecoder) take(m *Message, names *names) error {
	s := &d.steps
	for {
		step := s.step()
		switch {
		case s.err != nil:
		case step == stepEmit:
			return d.emit(m)
		case step == stepFail, step == stepAck:
			return d.answer(m, step)
		case step == stepSync:
			*m = Message{Command: Sync, Anchors: m.Anchors[:0]}
			d.fresh = true
			return nil
		case step == stepPut:
			*m = Message{Command: Put, Anchors: m.Anchors[:0], Name: names.of(s.text()), ID: s.text(), Tuple: s.text()}
			if d.fresh = true; len(m.Tuple) == 0 {
				m.Tuple = nil
			}
			return s.err
		case step == stepTimer:
			*m = Message{Command: Timer, Anchors: m.Anchors[:0], Name: names.of(s.text()), ID: s.text(), TupleID: s.uvarint(), After: int64(s.uvarint())}
			d.fresh, m.TupleIDOK = true, m.TupleID > 0
			return s.err
		case step == stepPosition:
			*m = Message{Command: Position, Anchors: m.Anchors[:0], Params: s.text()}
			if d.fresh = true; len(m.Params) == 0 {
				s.fail()
			}
			return s.err
		case step == stepStream:
			d.stream, d.task, d.fresh = names.of(s.text()), int(s.varint()), true
		case step == stepAnchors:
			d.readAnchors()
		case step == stepID:
			d.id, d.fresh = nil, true
			if id := s.uvarint(); id != 0 {
				d.id = strconv.AppendUint(nil, id, 10)
			}
		default:
			s.fail()
		}
		if s.err != nil {
			return s.err
		}
	}
}

func (d *packedDecoder) readAnchors() {
	s := &d.steps
	d.anchors, d.fresh = d.anchors[:0], true
	n := s.uvarint()
	if n > uint64(len(s.rest)) {
		s.fail()
		return
	}
	for range n {
		d.anchors = append(d.anchors, s.uvarint())
	}
}

// largestRun limits the tuples of one message, packed or not.
const largestRun = 100

func (d *packedDecoder) emit(m *Message) error {
	rows := d.steps.rest
	row := d.steps.text()
	arity, err := packed.Arity(row)
	if d.steps.err != nil || err != nil {
		d.steps.fail()
		return packed.ErrMalformed
	}
	if d.fresh { // else all but the values is as it was
		*m = Message{Command: Emit, Stream: d.stream, Task: d.task, ID: d.id, Anchors: append(m.Anchors[:0], d.anchors...)}
		d.fresh = false
	}
	m.Packed, m.Arity, m.Tuples = row, arity, 1
	if !d.runs || len(d.anchors) != 1 {
		return nil
	}
	texts := packed.OneText(row)
	if texts {
		m.Tuples += d.texts(largestRun - 1)
	}
	for m.Tuples < largestRun && d.another(arity) {
		m.Tuples++
		texts = false
	}
	m.Rows = packed.Rows{Bytes: rows[:len(rows)-len(d.steps.rest)], Texts: texts}
	return nil
}

// texts moves past the next steps, at most limit, that are emits of one short text. It returns their number.
func (d *packedDecoder) texts(limit int) (n int) {
	rest := d.steps.rest
	for ; n < limit && len(rest) > 2 && rest[0] == stepEmit && rest[1] < 0x80; n++ {
		end := 2 + int(rest[1])
		if end > len(rest) || !packed.OneText(rest[2:end]) {
			break
		}
		rest = rest[end:]
	}
	d.steps.rest = rest
	return n
}

// another moves past the next step if that is an emit of so many values.
func (d *packedDecoder) another(arity int) bool {
	if len(d.steps.rest) == 0 || d.steps.rest[0] != stepEmit {
		return false
	}
	after := steps{rest: d.steps.rest[1:]}
	if n, err := packed.Arity(after.text()); after.err != nil || err != nil || n != arity {
		return false // the next call reports what is wrong
	}
	d.steps = after
	return true
}

func (d *packedDecoder) answer(m *Message, step byte) error {
	s := &d.steps
	first, more := s.uvarint(), s.uvarint()
	if s.err != nil || more > math.MaxUint64-first {
		s.fail()
		return packed.ErrMalformed
	}
	*m = Message{Command: Ack, Anchors: m.Anchors[:0], TupleID: first, LastID: first + more, TupleIDOK: true}
	if step == stepFail {
		m.Command = Fail
	}
	m.ID = strconv.AppendUint(nil, first, 10)
	d.fresh = true
	return nil
}
