package native

import (
	"context"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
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
	block packed.Block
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
	block := &s.packs.block
	file, line := spout.NextRows(block, min(n, tree.MostShared)-1)
	if s.packs.note(block.Len()); block.Len() > 0 {
		stamps := make([]acker.Stamp, 0, block.Len())
		s.sink.emits += block.Len()
		s.sendRows(block.Take(), stamps, tree.Message{File: s.sink.fileNamed(file), Line: line}, now)
	}
	return nil
}

// sendRows sends rows as few runs. stamps is memory for theirs, and m is the message of the first.
func (s *nativeSpout) sendRows(rows packed.Rows, stamps []acker.Stamp, m tree.Message, now int64) {
	targets, together := s.Out.RouteBlock(rows)
	t := &s.sink.tuple
	m.Source = s.Out.Stream(gstorm.DefaultStream).Source()
	for rows.More() {
		rest, next := rows, rows
		for together && rest.More() {
			*t = gstorm.Tuple{Source: m.Source, Packed: next.Next()}
			at, err := s.loop.Time.EventTime(t)
			if err != nil {
				break
			}
			rest, stamps = next, append(stamps, acker.Stamp{Time: at, Watermark: s.loop.Time.Watermark(&m, at, now)})
		}
		if len(stamps) > 0 {
			s.Out.Lineages = s.shared.OpenAll(now, &m, stamps, len(targets), s.Out.Lineages[:0])
			s.Out.SendBlock(rows.Before(rest), stamps, targets, s.Out.Lineages)
		}
		if rows, stamps, m.Line = rest, stamps[len(stamps):], m.Line+int64(len(stamps)); rows.More() {
			s.sink.sendRow(rows.Next(), m)
			m.Line++
		}
	}
	*t = gstorm.Tuple{}
}

// sendRow sends a row by itself, or reports why it is lost.
func (s *nativeSpoutSink) sendRow(row []byte, m tree.Message) {
	if targets, err := s.routeRow(row); err != nil {
		s.refuse(err)
	} else {
		s.send(m, targets)
	}
}
