package native

import (
	"fmt"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
)

// rowBolt is a bolt that can emit on the default stream in blocks. It does so only in calls that succeed.
type rowBolt interface {
	// EmitBy is called after Open if all consumers answer at once. emit replaces Collector.Emit, or for a gstorm.TimeBolt Collector.EmitAt,
	// with the time in milliseconds. It keeps nothing of the values.
	EmitBy(emit func(at int64, values []any))
}

// blockBytes is the size at which the block of a rowBolt is sent.
const blockBytes = 30 << 10

// offerRows has the bolt emit blocks if it can.
func (b *nativeBolt) offerRows() {
	if bolt, can := b.bolt.(rowBolt); can && b.Env.Checkpoints != nil && b.AnsweredAtOnce() && (b.time == nil || b.time.shared != nil) {
		b.results, b.sink.whole.on = transfer.NewBlock(), false // a call that fails has emitted nothing
		bolt.EmitBy(b.emitRow)
	}
}

// emitRow adds a result to the current block.
func (b *nativeBolt) emitRow(at int64, values []any) {
	b.stepIn()
	r := b.results
	if err := r.Add(values); err != nil {
		b.sink.Lost(fmt.Errorf("a result can't be emitted: %w", err))
		return
	}
	if b.time == nil {
		b.addedRow(b.cursor.Lineage.Stamp())
	} else {
		b.addedRow(acker.Stamp{Time: at, Watermark: b.sink.watermarkOf(at)})
	}
}

// addedRow gives the last row of the current block its stamp.
func (b *nativeBolt) addedRow(stamp acker.Stamp) {
	r := b.results
	r.Stamps = append(r.Stamps, stamp)
	if r.Len() == tree.MostShared || r.Size() >= blockBytes {
		b.sendRows()
	}
	b.time.emitted()
}

// sendAnchoredRows is sendRows for results that derive from the current part.
func (b *nativeBolt) sendAnchoredRows() {
	if b.time == nil {
		b.sendRows()
	}
}

// sendRows sends the results so far, if there are any.
func (b *nativeBolt) sendRows() {
	r := b.results
	if r == nil || r.Len() == 0 {
		return
	}
	b.results = transfer.NewBlock()
	anchored := func(n int) []acker.Lineage { return b.Out.Anchor(b.sink.anchors, n) }
	switch t := b.time; {
	case t != nil:
		t.shared.Add(t.tracker.Now(), &tree.Message{}, r.Stamps)
		b.Out.EmitBlock(r, t.shared.Edges, b.sink.loseRow)
	case b.cursor.Lineage.Traced():
		b.Out.EmitEach(r, anchored, b.sink.loseRow)
	default:
		b.Out.EmitBlock(r, anchored, b.sink.loseRow)
	}
}

// loseRow reports a row of a block that can't be routed.
func (s *nativeSink) loseRow(_ int, err error) { s.Lost(err) }
