package process

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

// A process with multilang.FeatureBlock gets the values of many tuples in one frame. Each part of a frame, a single tuple or the rows
// of a transfer.Block, is one entry of InFlight, and their IDs are consecutive. Whatever does not fit such a frame is split into single
// tuples, which the process gets as any other does.

// mostRows is how many unanswered rows a process with blocks gets.
const mostRows = 4096

// blockWriter is what the writer of a session needs for blocks.
type blockWriter struct {
	on     bool // the process has multilang.FeatureBlock; see also boltSession.numbered
	binary bool // it has multilang.FeatureIntegers
	rows   session.RowEncoder
	width  int          // the number of fields of the inputs
	parts  []encodedRun // of the current batch
	single encodedRun
	alone  packed.Block // has a single tuple while it is projected

	projection atomic.Pointer[session.Projection] // nil: the process reads all fields. The reader sets it, once
}

// encodedRun is a run that is ready for a frame.
type encodedRun struct {
	values session.BlockValues
	block  *intake.Block // nil: it is a single tuple, which is not encoded yet
}

func (s *boltSession) prepareBlocks() {
	if s.takesNumberedRows() {
		s.blocks.rows.Arrays, s.numbered = true, newNumberedReader(s)
		return
	}
	if !s.p.Extension().Has(multilang.FeatureBlock) {
		return
	}
	in := s.Component.Inputs[0]
	s.blocks.on, s.blocks.rows.Calls = true, s.Component.IsSQLFunction()
	s.blocks.binary = s.p.Extension().Has(multilang.FeatureIntegers)
	isVectorized, _, _ := s.Component.Config.Bool(gstorm.Vectorized) // the validator has checked it
	s.frames.LargeBlocks = s.blocks.rows.Calls && !isVectorized
	s.blocks.width = len(s.Env.Plan.Component(in.From).Outputs[in.StreamID()].Fields)
	s.flow.most, s.flow.unanswered = mostRows, true
	s.results = newResultReader(s)
}

// nextBatch returns the next batch for the process, or nil. One with runs has to be written as a whole, because the next process could
// not continue it.
func (s *boltSession) nextBatch() *transfer.Batch {
	for {
		batch := s.TakeBatch(s.last)
		if batch == nil || len(batch.Runs) == 0 || s.encodeRuns(batch) {
			return batch
		}
		if singles := s.Convert(s.splitRuns(batch)); singles != nil {
			return singles
		}
	}
}

// encodeRuns sets blockWriter.parts. It returns false if the runs of the batch have to be split.
func (s *boltSession) encodeRuns(batch *transfer.Batch) bool {
	w := &s.blocks
	takesBlocks := w.on || s.numbered != nil
	needsSingleTuples := s.lifetime.most > 0 || s.isolation.on || s.Redeliveries.Blocking()
	if !takesBlocks || needsSingleTuples {
		return false
	}
	for len(w.parts) < len(batch.Runs) {
		w.parts = append(w.parts, encodedRun{})
	}
	for i := range batch.Runs {
		run, part := &batch.Runs[i], &w.parts[i]
		types := s.ConverterOf(run.Source)
		if p := w.projection.Load(); p != nil && w.project(part, run, p, types) {
			continue
		}
		part.reset()
		if run.Block == nil {
			t := gstorm.Tuple{}
			batch.Tuple(i, 0, &t)
			if run.Tuples > 1 || types != nil && session.WithJSON(&t, types) != nil {
				return false
			}
			continue
		}
		if !w.encodeRows(part, run.Rows, types) {
			return false
		}
		part.block = intake.NewBlock(run.Source, run.Rows, run.Block.Stamps)
		part.block.Numbered = w.rows.Arrays
	}
	return true
}

// encodeRows sets the values of a part that was reset, and reports whether it could. types may be nil.
func (w *blockWriter) encodeRows(part *encodedRun, rows packed.Rows, types *typed.Converter) bool {
	isBinary := w.binary && types == nil
	for rest := rows; isBinary && rest.More(); {
		isBinary = part.values.AddIntegers(rest.Next())
	}
	if isBinary {
		return true
	}
	part.reset()
	for rows.More() {
		if !w.rows.Packed(&part.values, rows.Next(), types) {
			return false
		}
	}
	return true
}

func (e *encodedRun) reset() { *e = encodedRun{values: session.BlockValues{Text: e.values.Text[:0]}} }

// project encodes only the fields of a run that the process reads, and reports whether it could. A single tuple becomes a block too, because
// sources send one before each block, which would need a frame of its own. types may be nil.
func (w *blockWriter) project(part *encodedRun, run *transfer.Run, p *session.Projection, types *typed.Converter) bool {
	all, stamps := run.Rows, []acker.Stamp{run.Lineage.Stamp()}
	switch {
	case types != nil && !p.Typed:
		return false
	case run.Block != nil:
		stamps = run.Block.Stamps
	case run.Tuples > 1 || run.Lineage.Traced() || all.JSON:
		return false
	case !all.More():
		w.alone.Reset()
		if packed.KeepsTypes(run.Values) != nil || w.alone.Add(run.Values) != nil {
			return false
		}
		all = w.alone.Rows()
	}
	if types != nil {
		var converted bool
		if all, converted = types.Rows(all); !converted {
			return false
		}
	}
	part.reset()
	for rows := all; rows.More(); {
		if !w.rows.Projected(&part.values, rows.Next(), p) {
			return false
		}
	}
	part.block = intake.NewBlock(run.Source, all, stamps)
	part.block.Projected = true
	return true
}

// splitRuns returns the tuples of a batch of runs with an edge for each.
func (s *boltSession) splitRuns(batch *transfer.Batch) *transfer.Batch {
	list := slices.AppendSeq(make([]transfer.Delivery, 0, batch.Len()), batch.Pin(0))
	answers, rest := s.NewAnswers(), list // the task's own answers belong to the reader
	for i := range batch.Runs {
		run := &batch.Runs[i]
		if run.Tuples > 1 {
			var acc uint64
			for n := range run.Tuples {
				rest[n].Lineage = acker.Extend([]acker.Anchor{{Lineage: &rest[n].Lineage, Acc: &acc}}, s.bolt.random)
			}
			answers.Ack(nil, 0, &run.Lineage, acc)
		}
		rest = rest[run.Tuples:]
	}
	answers.Flush()
	return transfer.NewBatch(list, batch.Queued())
}

// addBlock appends the current part of the batch, which is encoded, to the next write. It returns how many IDs that takes.
func (s *boltSession) addBlock(id uint64, now time.Time) (ids int) {
	c := &s.bolt.cursor
	run, part := &c.Batch.Runs[c.Part], &s.blocks.parts[c.Part]
	s.added = append(s.added, intake.Tuple{Lineage: *c.Lineage, Input: c.Input, Since: now, Block: part.block})
	if part.block.Numbered {
		s.out = s.frames.AddArrays(s.out, id, run.Source, part.values)
	} else {
		s.out = s.frames.AddRows(s.out, id, run.Source, part.values)
	}
	c.TakePart()
	return s.added[len(s.added)-1].IDs()
}

// encode appends a single tuple to the next write.
func (s *boltSession) encode(id uint64, t *gstorm.Tuple) (err error) {
	if !s.frames.Packed && (t.JSON == nil || len(s.bolt.cursor.Batch.Runs) > 0) { // the queue converts no runs
		t = new(*t) // the cursor relies on its own
		if err := session.WithJSON(t, s.ConverterOf(t.Source)); err != nil {
			return err
		}
	}
	w := &s.blocks
	fits := w.on && len(t.Source.Fields) == w.width && !s.bolt.cursor.Input.Tick // a dead letter has the fields of its time
	if !fits || !w.encodeSingle(t, s.ConverterOf(t.Source)) {
		s.out, err = s.frames.Add(s.out, id, t)
		return err
	}
	s.out = s.frames.AddRows(s.out, id, t.Source, w.single.values)
	return nil
}

// encodeSingle is encodeRows for one tuple that has JSON. Sources send a single tuple before each block, so binary blocks could not
// share a frame if that tuple were always text.
func (w *blockWriter) encodeSingle(t *gstorm.Tuple, types *typed.Converter) bool {
	w.single.reset()
	if w.binary && types == nil && w.single.values.AddIntegers(t.Packed) {
		return true
	}
	w.single.reset()
	return w.rows.JSON(&w.single.values, t.JSON, w.width)
}
