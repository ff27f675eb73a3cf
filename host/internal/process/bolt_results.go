package process

import (
	"bytes"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

// resultBytes is the size at which a block of results is sent.
const resultBytes = 30 << 10

// resultReader handles the answers of a process to its blocks. The session's reader uses it.
type resultReader struct {
	*boltSession
	message session.Results
	calls   bool // the component is a function of SQL, whose results get the row of their call
	arity   int  // of the emitted tuples
	packs   bool // all consumers take blocks
	broken  bool // a message was invalid, so it is unknown which rows later ones answer

	frame  uint64    // the ID that the last message has named
	next   [1]uint64 // the ID of that frame's first part with unanswered rows
	traced bool      // that part is
	block  *transfer.Block
}

func newResultReader(s *boltSession) *resultReader {
	return &resultReader{
		boltSession: s, calls: s.Component.IsSQLFunction(), arity: len(s.Component.Outputs[gstorm.DefaultStream].Fields),
		packs: s.Env.Checkpoints != nil && s.AnsweredAtOnce(), block: transfer.NewBlock(),
	}
}

func (s *boltSession) handleBlockMessage(m *multilang.Message) {
	switch {
	case s.results == nil:
		s.warn("a bolt without blocks can't say " + m.Command.String())
	case m.Command == multilang.Results:
		s.results.read(m)
	case !s.results.calls:
		p, err := session.ParseProjection(m.Params, s.blocks.width, s.results.arity)
		if err != nil {
			s.warn("an invalid projection is ignored: " + err.Error())
		}
		s.blocks.projection.CompareAndSwap(nil, p)
	}
}

// read emits the results of a message, and answers their rows.
func (r *resultReader) read(m *multilang.Message) {
	if m.TupleID != r.frame {
		r.frame, r.next[0] = m.TupleID, m.TupleID
	}
	width := r.arity
	if r.calls {
		width = 1
	} else if t, _ := r.InFlight.Get(r.next[0]); t.Block != nil && t.Block.Projected { // then all parts of its frame are
		width = r.blocks.projection.Load().Width()
	}
	if err := r.message.Begin(m, width); err != nil {
		r.broken = true
		r.p.Kill("its results for a block are invalid: " + err.Error())
	}
	now := time.Now()
	for !r.broken && r.message.Left() {
		t, known := r.InFlight.Get(r.next[0])
		r.traced = t.Lineage.Traced()
		rows, reorders := t.Len(), r.reorders()
		if reorders {
			rows = 1
		}
		counts := r.message.Rows(rows)
		switch {
		case !known:
			r.skip(counts)
		case reorders && counts != nil && (t.Block == nil || r.isBlocked(&t)):
			r.answerInOrder(&t, counts[0], now)
		case t.Block != nil:
			r.answerRows(&t, counts, now)
		default:
			r.answerSingle(&t, counts, now)
		}
	}
	r.NoteInitialized()
	r.answered(now)
}

// skip drops the results of a tuple that was forgotten after its timeout.
func (r *resultReader) skip(counts []int) {
	for i := 0; counts != nil && i < counts[0]; i++ {
		r.message.JSON(nil)
	}
	r.next[0]++
}

// answerSingle answers a part that is one tuple. counts is nil if it has failed.
func (r *resultReader) answerSingle(t *intake.Tuple, counts []int, now time.Time) {
	if counts == nil {
		r.endPart(func(_ uint64, f *intake.Tuple) { r.fail(r.frame, f, now) })
		return
	}
	var row []byte
	if r.calls {
		row = rowOf(t)
	}
	r.emitResults(counts[0], t.Lineage.Stamp(), row)
	r.send()
	r.endPart(func(_ uint64, f *intake.Tuple) { r.ack(f, now) })
}

// answerInOrder answers a single call that may have to wait or has waited, or a block's first row that has to wait. See bolt_call_order.go.
func (r *resultReader) answerInOrder(t *intake.Tuple, results int, now time.Time) {
	id := r.next[0]
	if t.Block == nil {
		for range results {
			r.held.add(r.keepResult(t, now), r.next[:])
		}
		r.ackCall(id, now)
		r.next[0]++
		return
	}
	call := r.InFlight.TakeRow(id, r.Out.Random)
	for range results {
		if r.calls {
			r.withheld.add(call, r.keepResult(call, now))
		} else {
			r.message.JSON(nil)
		}
	}
	r.FailTuple(call, nil, id)
	if t.Len() == 0 {
		r.endPart(func(_ uint64, f *intake.Tuple) { r.Answers.Answer(f, nil) })
	}
}

// keepResult returns the next result, to be sent later.
func (r *resultReader) keepResult(call *intake.Tuple, now time.Time) *heldEmit {
	var row []byte
	if r.calls {
		row = rowOf(call)
	}
	result := &gstorm.Tuple{JSON: r.message.JSON(row)}
	targets, err := r.Out.Route(gstorm.DefaultStream, 0, result, r.arity)
	if err != nil {
		r.lose(0, err)
	}
	return &heldEmit{routed: r.Out.Keep(result, targets), bytes: len(result.JSON), since: now}
}

// rowOf returns the field row of a call.
func rowOf(t *intake.Tuple) []byte {
	var call gstorm.Tuple
	if t.Again != nil {
		call = t.Again.Tuple
	} else if t.Values != nil {
		call = *t.Values
	}
	if text, ok := bytes.CutSuffix(call.JSON, []byte(`"]`)); ok {
		quote := bytes.LastIndexByte(text, '"')
		if hasNoEscapes := quote > 0 && bytes.IndexByte(text[quote-1:], '\\') < 0; hasNoEscapes {
			return text[quote+1:]
		}
	}
	var row string // the query refuses an empty one
	if values, err := call.Decode(); err == nil && len(values) == 2 {
		row, _ = values[1].(string)
	}
	return []byte(row)
}

// answerRows answers the first rows of a block. counts is nil if the first one has failed.
func (r *resultReader) answerRows(t *intake.Tuple, counts []int, now time.Time) {
	if counts == nil {
		r.fail(r.frame, r.InFlight.TakeRow(r.next[0], r.Out.Random), now)
	} else {
		rows, stamps := r.InFlight.TakeRows(r.next[0], len(counts))
		var row []byte
		for i, n := range counts {
			if r.calls {
				row = packed.CallText(rows.Next())
			} else if t.Block.Projected {
				r.message.Complete(rows.Next(), r.blocks.projection.Load())
			}
			r.emitResults(n, stamps[i], row)
		}
		r.send()
		r.progress.set()
		r.lastFailures = 0
		r.times.AddAll(len(counts), t.Since, now)
		r.Answers.CountAcked(t.Input, len(counts))
	}
	if t.Len() == 0 {
		r.endPart(func(_ uint64, f *intake.Tuple) { r.Answers.Answer(f, nil) })
	}
}

func (r *resultReader) endPart(answer func(uint64, *intake.Tuple)) {
	r.InFlight.Answer(r.next[0], r.next[0], answer)
	r.next[0]++
}

// emitResults emits the next n results, or adds them to the block. row is that of their call; nil for a step of a flow.
func (r *resultReader) emitResults(n int, stamp acker.Stamp, row []byte) {
	for range n {
		if !r.packs || !r.message.Pack(&r.block.Block, row) {
			r.send()
			r.emitJSON(r.message.JSON(row), stamp)
			continue
		}
		r.addedResult(stamp)
	}
}

// addedResult gives the last row of the block its stamp, and sends the block if it is full.
func (r *resultReader) addedResult(stamp acker.Stamp) {
	r.block.Stamps = append(r.block.Stamps, stamp)
	if r.block.Len() == tree.MostShared || r.block.Size() >= resultBytes {
		r.send()
	}
}

func (r *resultReader) emitJSON(text []byte, stamp acker.Stamp) {
	r.emitted = gstorm.Tuple{JSON: text}
	targets, err := r.Out.Route(gstorm.DefaultStream, 0, &r.emitted, r.arity)
	if err != nil {
		r.lose(0, err)
		return
	}
	lineages := r.edges(len(targets))
	for i := range lineages {
		lineages[i].Restamp(stamp)
	}
	r.Out.Send(&r.emitted, targets, lineages)
}

// send emits the block, whose results derive from the current part.
func (r *resultReader) send() {
	switch {
	case r.block.Len() == 0:
		return
	case r.traced:
		r.Out.EmitEach(r.block, r.edges, r.lose)
	default:
		r.Out.EmitBlock(r.block, r.edges, r.lose)
	}
	r.block = transfer.NewBlock()
}

func (r *resultReader) edges(n int) []acker.Lineage {
	lineages, _ := r.Out.AnchorInFlight(r.InFlight, r.next[:], n)
	return lineages
}

// lose reports a result that a custom grouping refuses.
func (r *resultReader) lose(_ int, err error) { r.ReportLost(r.p.PID(), err.Error()) }
