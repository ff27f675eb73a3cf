package process

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/session"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/multilang"
)

// A process with multilang.FeatureBlock gets the values of many tuples in one frame. Each part of a frame, a single tuple or the rows
// of a transfer.Block, is one entry of InFlight, and their IDs are consecutive. Whatever does not fit such a frame is split into single
// tuples, which the process gets as any other does.

// mostRows is how many unanswered rows a process with blocks gets.
const mostRows = 4096

// blockWriter is what the writer of a session needs for blocks.
type blockWriter struct {
	on     bool // the process takes blocks
	rows   session.RowEncoder
	width  int                   // the number of fields of the inputs
	parts  []session.BlockValues // of the current batch, for the parts with stamps
	single session.BlockValues
}

func (s *boltSession) prepareBlocks() {
	if !s.p.Extension().Has(multilang.FeatureBlock) {
		return
	}
	in := s.Component.Inputs[0]
	s.blocks.on, s.blocks.rows.Calls = true, s.Component.IsSQLFunction()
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
	if !w.on || s.lifetime.most > 0 || s.bolt.suspects > 0 {
		return false
	}
	for len(w.parts) < len(batch.Runs) {
		w.parts = append(w.parts, session.BlockValues{})
	}
	for i := range batch.Runs {
		run, part := &batch.Runs[i], &w.parts[i]
		*part = session.BlockValues{Text: part.Text[:0]}
		types := s.ConverterOf(run.Source)
		if run.Block == nil {
			t := gstorm.Tuple{}
			batch.Tuple(i, 0, &t)
			if run.Tuples > 1 || types != nil && session.WithJSON(&t, types) != nil {
				return false
			}
			continue
		}
		for rows := run.Rows; rows.More(); {
			if !w.rows.Packed(part, rows.Next(), types) {
				return false
			}
		}
	}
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

// addBlock appends the current part of the batch, which has stamps, to the next write.
func (s *boltSession) addBlock(id uint64, now time.Time) {
	c := &s.bolt.cursor
	run := &c.Batch.Runs[c.Part]
	block := intake.NewBlock(run.Source, run.Rows, run.Block.Stamps)
	s.added = append(s.added, intake.Tuple{Lineage: *c.Lineage, Input: c.Input, Since: now, Block: block})
	s.out = s.frames.AddRows(s.out, id, run.Source, s.blocks.parts[c.Part])
	c.TakePart()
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
	w.single = session.BlockValues{Text: w.single.Text[:0]}
	fits := w.on && len(t.Source.Fields) == w.width && !s.bolt.cursor.Input.Tick // a dead letter has the fields of its time
	if !fits || !w.rows.JSON(&w.single, t.JSON, w.width) {
		s.out, err = s.frames.Add(s.out, id, t)
		return err
	}
	s.out = s.frames.AddRows(s.out, id, t.Source, w.single)
	if s.bolt.suspects > 0 {
		s.bolt.suspects--
		s.out = s.frames.End(s.out)
	}
	return nil
}
