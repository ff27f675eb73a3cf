package native

import (
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// rowBolt is a bolt that can emit on the default stream in blocks. It does so only in calls that succeed.
type rowBolt interface {
	// EmitBy is called after Open if all consumers answer at once. emit replaces Collector.Emit, or for a gstorm.TimeBolt Collector.EmitAt,
	// with the time in milliseconds. It keeps nothing of the values.
	EmitBy(emit func(at int64, values []any))
}

// rowMapper is a rowBolt without event time that has at most one result for each tuple, and can handle the usual ones without a call for each.
type rowMapper interface {
	// MapRows does what Execute would for at most so many of the first rows, adds their results to a block, and removes them from rows.
	// It returns their number, and the places of those without a result, in order. It stops before a row that needs Execute, and never fails.
	MapRows(source *gstorm.Source, rows *packed.Rows, most int, results *packed.Block) (n int, filtered []int)
}

// mostRefusals is how often in a row a rowMapper may take no row. Then it is not asked until the next measured tuple.
const mostRefusals = 4

// mapping is what a task needs for a rowMapper.
type mapping struct {
	bolt     rowMapper   // nil: the bolt is none, or emits no blocks
	rows     packed.Rows // of the current call; a local variable would be allocated
	refusals int
}

func (m *mapping) isWorthAsking() bool { return m.bolt != nil && m.refusals < mostRefusals }

// blockBytes is the size at which the block of a rowBolt is sent.
const blockBytes = 30 << 10

// offerRows has the bolt emit blocks if it can.
func (b *nativeBolt) offerRows() {
	if bolt, can := b.bolt.(rowBolt); can && b.Env.Checkpoints != nil && b.AnsweredAtOnce() && (b.time == nil || b.time.shared != nil) {
		b.results, b.sink.whole.on = transfer.NewBlock(), false // a call that fails has emitted nothing
		bolt.EmitBy(b.emitRow)
		b.mapping.bolt, _ = b.bolt.(rowMapper)
	}
}

// mapRows hands the next untimed tuples of the current part to the rowMapper, as far as it takes them.
func (b *nativeBolt) mapRows() {
	source, rows := b.cursor.PackedRows()
	if !rows.More() || b.Redeliveries.Blocking() {
		return
	}
	r, m := b.results, &b.mapping
	m.rows = rows
	n, filtered := m.bolt.MapRows(source, &m.rows, min(b.untimed, tree.MostShared-r.Len()), &r.Block)
	before := len(r.Stamps)
	r.Stamps = b.cursor.TakeRows(n, m.rows, r.Stamps)
	r.Stamps = removeStamps(r.Stamps, before, filtered)
	if m.refusals++; n > 0 {
		m.refusals = 0
	}
	b.untimed -= n
	b.part.acked += n
	b.sendFullRows()
}

// removeStamps removes stamps in place. Their places are in ascending order, and count from the index first.
func removeStamps(stamps []acker.Stamp, first int, places []int) []acker.Stamp {
	if len(places) == 0 {
		return stamps
	}
	kept := stamps[:first]
	for i, stamp := range stamps[first:] {
		if len(places) > 0 && places[0] == i {
			places = places[1:]
		} else {
			kept = append(kept, stamp)
		}
	}
	return kept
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
	b.results.Stamps = append(b.results.Stamps, stamp)
	b.sendFullRows()
	b.time.emitted()
}

func (b *nativeBolt) sendFullRows() {
	if b.results.Len() == tree.MostShared || b.results.Size() >= blockBytes {
		b.sendRows()
	}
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
