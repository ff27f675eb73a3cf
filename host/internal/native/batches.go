package native

import (
	"context"
	"errors"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/gosdk/guard"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
)

// batchScratch is memory for a call with a batch, kept for the next call.
type batchScratch struct {
	store   []gstorm.Tuple
	tuples  []*gstorm.Tuple
	anchors []acker.Anchor // one for each part of the batch
	accs    []uint64
}

// handleBatch hands over a batch of tuples and answers it: an error or a panic fails all of them, or those that a
// gstorm.TupleErrors names. The others are acked.
func (b *nativeBolt) handleBatch(ctx context.Context, batch *transfer.Batch) {
	s := &b.scratch
	s.store, s.accs = append(s.store[:0], make([]gstorm.Tuple, batch.Len())...), append(s.accs[:0], make([]uint64, batch.Parts())...)
	s.tuples, s.anchors = s.tuples[:0], s.anchors[:0]
	c := &b.cursor
	c.Begin(batch)
	for c.NextPart(0) {
		s.anchors = append(s.anchors, acker.Anchor{Lineage: c.Lineage, Acc: &s.accs[c.Part]})
		for c.Left > 0 {
			t := &s.store[len(s.tuples)]
			c.Next(t)
			s.tuples = append(s.tuples, t)
		}
	}
	b.sink.beginCall(s.anchors)
	start := b.Env.Clock()
	if b.Gate != nil && b.time == nil {
		b.stepOut(batch.Len())
	}
	execute := func() error { return b.batches.ExecuteBatch(ctx, s.tuples, b.collector) }
	err := guard.Call(func() error {
		if b.direct != nil {
			return b.writeDirect(len(s.tuples), execute)
		}
		return execute()
	})
	b.stepIn()
	b.sink.gathered.Settle()
	err = b.sink.outcome(err)
	b.Count.Handled(b.Env.Clock()-start, batch.Len(), report.QueuedFor(batch, start), batch.Len())
	var some gstorm.TupleErrors // nil: all have failed, or none
	var cause *acker.Cause
	if failure := sinkorder.Failure(err); failure != nil {
		b.Failed(failure, "")
	}
	if err != nil && !errors.As(err, &some) {
		cause = b.causeOf(err)
		cause.Action = b.decide(err, batch.Len())
	}
	at := 0
	for i := range batch.Parts() {
		source, lineage, tuples := batch.Part(i)
		by, acked, failed := b.Inputs.Of(source), 0, false
		for range tuples {
			why, own := cause, some[at]
			if own != nil {
				why = b.causeOf(own)
			}
			d := batch.Again(i, &s.store[at])
			at++
			switch {
			case why == nil:
				acked++
			case b.reject(&d.Tuple, lineage, own):
				by.CountFailed()
			case !b.postponeOfBatch(d, by, s.anchors[i:i+1], why, own):
				b.Answers.Fail(by, lineage, why)
				failed = true
			}
		}
		if failed {
			b.Answers.CountAcked(by, acked)
		} else {
			b.Answers.Ack(by, acked, lineage, s.accs[i])
		}
	}
	clear(s.store) // do not keep the values alive
	b.Inputs.PublishExecuted()
}
