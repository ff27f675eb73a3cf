package native

import (
	"context"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// rowSpout is a spout that has the tuples of many lines at once. It is only asked for them where they can share a tree.
type rowSpout interface {
	// NextRows adds the next tuples to an empty block, if they are for the default stream and their lines follow each other. It returns
	// the file and the line of the first. It does not wait, and Next is called between two calls.
	NextRows(to *packed.Block, most int) (file string, line int64)
}

const (
	// fewRows is the size below which a block does not pay for giving up bursts.
	fewRows = 8
	// rowAttempts is after how many such blocks in a row the spout has rowPause turns without any.
	rowAttempts, rowPause = 8, 64
)

// packing decides in which turns a rowSpout is asked for blocks. Some files never have any.
type packing struct {
	small int // blocks in a row
	pause int // turns that are left
}

func (p *packing) due() bool {
	p.pause = max(p.pause-1, 0)
	return p.pause == 0
}

func (p *packing) note(rows int) {
	if p.small++; rows >= fewRows {
		p.small = 0
	} else if p.small == rowAttempts {
		p.small, p.pause = 0, rowPause
	}
}

// turnOfRows is turn with one call of Next, which deals with all that is unusual and may be traced, and one block. now is the tracker's time.
func (s *nativeSpout) turnOfRows(ctx context.Context, spout rowSpout, n int, now int64) error {
	if err := s.spout.Next(ctx, s.out); err != nil || s.sink.emits == 0 || n == 1 {
		return err
	}
	block := transfer.NewBlock()
	file, line := spout.NextRows(&block.Block, min(n, tree.MostShared)-1)
	if s.packs.note(block.Len()); block.Len() == 0 {
		block.Discard()
		return nil
	}
	s.sink.emits += block.Len()
	m := tree.Message{File: s.sink.fileNamed(file), Line: line, Source: s.Out.Stream(gstorm.DefaultStream).Source()}
	if s.Out.TakesBlocks() && s.stamp(block, &m, now) {
		s.shared.Add(now, &m, block.Stamps)
		s.loop.Blocks.Store(true)
		s.Out.EmitBlock(block, s.shared.Edges, s.sink.loseRow)
	} else {
		s.sink.sendEach(block.Rows(), m)
		block.Discard()
	}
	s.sink.tuple = gstorm.Tuple{}
	return nil
}

// stamp gives the rows of a block their event times and watermarks. It returns false, and has recorded nothing, if a time is invalid.
func (s *nativeSpout) stamp(block *transfer.Block, m *tree.Message, now int64) bool {
	t := &s.sink.tuple
	t.Source, t.JSON = m.Source, nil
	for rows := block.Rows(); rows.More(); {
		t.Values, t.Packed = nil, rows.Next()
		at, err := s.loop.Time.EventTime(t)
		if err != nil {
			return false
		}
		block.Stamps = append(block.Stamps, acker.Stamp{Time: at})
	}
	for i := range block.Stamps {
		block.Stamps[i].Watermark = s.loop.Time.Watermark(m, block.Stamps[i].Time, now)
	}
	return true
}

// sendEach sends rows one by one, or reports why they are lost. m is the message of the first.
func (s *nativeSpoutSink) sendEach(rows packed.Rows, m tree.Message) {
	for ; rows.More(); m.Line++ {
		if targets, err := s.routeRow(rows.Next()); err != nil {
			s.refuse(err)
		} else {
			s.send(m, targets)
		}
	}
}
