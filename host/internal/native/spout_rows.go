package native

import (
	"context"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/rowsource"
)

const (
	// singleEvery is after how many microseconds a spout with blocks emits a single tuple, because only those can be traced.
	singleEvery = 2000
	// fewRows is the size below which a spout's own block costs more than collecting its emits.
	fewRows = 8
	// rowAttempts is after how many such blocks in a row the host collects them for rowPause turns.
	rowAttempts, rowPause = 8, 64
)

// packing decides in which turns a spout is asked for blocks, if the host could also collect its emits. Some files never have any.
type packing struct {
	small int // blocks in a row
	pause int // turns that are left
}

func (p *packing) due() bool {
	p.pause = max(p.pause-1, 0)
	return p.pause == 0
}

func (p *packing) note(rows int) {
	p.small++
	if rows >= fewRows {
		p.small = 0
	} else if p.small == rowAttempts {
		p.small, p.pause = 0, rowPause
	}
}

// spoutBlocks sends the tuples of a spout in blocks; see package rowsource. A block never waits for more input, or for the next turn.
type spoutBlocks struct {
	*nativeSpout
	packer   rowsource.Packer // nil: the spout is none
	prompt   bool             // see rowsource.Prompter
	packs    packing
	source   *gstorm.Source  // of the default stream
	block    *transfer.Block // empty between turns
	row      gstorm.Tuple    // whose event time is read
	now      int64           // the tracker's time
	singleAt int64           // when the next single tuple is due
}

// newSpoutBlocks returns nil if an opened spout has to send single tuples.
func newSpoutBlocks(s *nativeSpout) *spoutBlocks {
	b := &spoutBlocks{nativeSpout: s}
	b.packer, _ = s.spout.(rowsource.Packer)
	if p, is := s.spout.(rowsource.Prompter); is {
		b.prompt = p.Prompt()
	}
	stream := s.Out.Stream(gstorm.DefaultStream)
	if s.shared == nil || len(s.Component.Consumers[gstorm.DefaultStream]) == 0 || b.packer == nil && !b.prompt {
		return nil
	}
	b.source, b.block = stream.Source(), transfer.NewBlock()
	return b
}

// turn is nativeSpout.turn with a block, a single tuple, or both. now is the tracker's time.
func (b *spoutBlocks) turn(ctx context.Context, n int, now int64) error {
	b.now, n = now, min(n, tree.MostShared)
	packs := b.packer != nil && (!b.prompt || b.packs.due())
	if now < b.singleAt && !packs {
		return b.collect(ctx, n)
	}
	if now < b.singleAt && b.pack(ctx, n) {
		return nil
	}
	err := b.spout.Next(ctx, b.out)
	if err != nil || b.sink.emits == 0 {
		return err
	}
	b.now = b.loop.Tracker.Now() // the call may have waited
	b.singleAt = b.now + singleEvery
	switch {
	case !packs:
		b.Out.FlushAt(b.now) // at low rates the next call finds nothing, and may look for new files
		return b.collect(ctx, n)
	case b.sink.emits < n:
		b.pack(ctx, n-b.sink.emits)
	}
	return nil
}

// pack sends a block that the spout fills, and reports whether it had any rows.
func (b *spoutBlocks) pack(ctx context.Context, most int) bool {
	from := b.packer.NextRows(ctx, &b.block.Block, most)
	rows := b.block.Len()
	if rows < most || rows >= fewRows {
		b.packs.note(rows)
	}
	if rows == 0 {
		return false
	}
	b.sink.emits += rows
	m := tree.Message{Source: b.source, Block: from.Messages}
	if from.Line > 0 {
		m.File, m.Line = b.sink.fileNamed(from.File), from.Line
	}
	b.readTimes(&m)
	for lost := rows - b.block.Len(); lost > 0; lost-- {
		if lost == 1 && b.block.Len() == 0 { // no row is left whose tree would ack the messages
			b.loop.Drop(m)
			return true
		}
		b.loop.Drop(tree.Message{Source: b.source})
	}
	b.track(&m, b.block.Stamps)
	b.sendCollected()
	return true
}

// readTimes gives the rows of the block stamps with their event times and indexes. It removes and rejects those whose time is invalid.
func (b *spoutBlocks) readTimes(m *tree.Message) {
	block, t := b.block, &b.row
	t.Source = b.source
	rows := block.Rows()
	for i := range int64(block.Len()) {
		t.Values, t.Packed = nil, rows.Next()
		at, err := b.loop.Time.EventTime(t)
		if err != nil {
			b.loop.Reject(t, 0, m.Position(i), 0, err)
			continue
		}
		block.Stamps = append(block.Stamps, acker.Stamp{Time: at, Place: i})
	}
	if len(block.Stamps) == block.Len() {
		return
	}
	b.block, rows = transfer.NewBlock(), block.Rows()
	b.block.Stamps = append(b.block.Stamps, block.Stamps...)
	for i := int64(0); b.block.Len() < len(block.Stamps); i++ {
		row := rows.Next()
		if block.Stamps[b.block.Len()].Place == i {
			b.block.AddRow(row)
		}
	}
	block.Discard()
}

// track gives rows of the current partition their watermarks and their tree.
func (b *spoutBlocks) track(m *tree.Message, stamps []acker.Stamp) {
	b.loop.Time.MarkBlock(stamps, b.now)
	b.shared.Add(b.now, m, stamps)
}

// collect calls the spout until the turn has n tuples or a full block, or until the spout has none, and sends them together.
func (b *spoutBlocks) collect(ctx context.Context, n int) error {
	b.sink.collecting = b
	defer func() {
		b.sink.collecting = nil
		b.sendCollected()
	}()
	for b.sink.emits < n && b.block.Size() < rowsource.BlockBytes {
		before := b.sink.emits
		if err := b.spout.Next(ctx, b.out); err != nil || b.sink.emits == before {
			return err
		}
	}
	return nil
}

// add adds a tuple of the default stream to the block. It returns false if the tuple has to be emitted alone, which reports what is wrong.
func (b *spoutBlocks) add(values gstorm.Values) bool {
	if len(values) != len(b.source.Fields) {
		return false
	}
	b.row.Source, b.row.Values, b.row.Packed = b.source, values, nil
	at, err := b.loop.Time.EventTime(&b.row)
	if err != nil {
		return false
	}
	m := tree.Message{Source: b.source}
	b.sink.locate(&m)
	if !b.shared.Fits(&m, 1) {
		b.sendCollected()
	}
	if b.block.Add(values) != nil {
		return false
	}
	b.sink.emits++
	b.block.Stamps = append(b.block.Stamps, acker.Stamp{Time: at})
	b.track(&m, b.block.Stamps[b.block.Len()-1:])
	return true
}

// sendCollected sends the block, whose rows are in the open tree, if it has any.
func (b *spoutBlocks) sendCollected() {
	if b.block.Len() == 0 {
		return
	}
	b.loop.Blocks.Store(true)
	full := b.block
	b.block = transfer.NewBlock()
	b.Out.EmitBlock(full, b.shared.Edges, b.sink.loseRow)
}
