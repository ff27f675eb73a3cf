package native

import (
	"fmt"

	"github.com/gstorm/gstorm"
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
		r.Stamps = append(r.Stamps, b.cursor.Lineage.Stamp())
	} else {
		r.Stamps = append(r.Stamps, acker.Stamp{Time: at, Watermark: b.sink.watermarkOf(at)})
	}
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
	rows, stamps := r.Rows(), r.Stamps
	b.results = transfer.NewBlock()
	if targets, ok := b.Out.RouteBlock(rows); ok && (b.time != nil || !b.cursor.Lineage.Traced()) {
		b.Out.SendBlock(r, targets, b.lineagesOf(stamps, len(targets)))
		return
	}
	for i := range stamps {
		targets, err := b.sink.routeRow(rows.Next())
		if err != nil {
			b.sink.Lost(err)
			continue
		}
		b.Out.Send(&b.sink.tuple, targets, b.lineagesOf(stamps[i:i+1], len(targets)))
	}
	b.sink.tuple = gstorm.Tuple{}
	r.Discard()
}

// lineagesOf returns a lineage for each of so many tasks that get the results with some stamps.
func (b *nativeBolt) lineagesOf(stamps []acker.Stamp, targets int) []acker.Lineage {
	if targets == 0 {
		return nil
	}
	if t := b.time; t != nil {
		b.Out.Lineages = t.shared.OpenAll(t.tracker.Now(), &tree.Message{}, stamps, targets, b.Out.Lineages[:0])
		return b.Out.Lineages
	}
	lineages := b.Out.Anchor(b.sink.anchors, targets)
	for i := range lineages {
		lineages[i].Restamp(stamps[0])
	}
	return lineages
}
