package emit

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/route"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Edges returns n new lineages, which are valid until its next call. n is at least 1. The caller replaces their stamps.
type Edges func(n int) []acker.Lineage

// splitter is the memory for cutting a block by target.
type splitter struct {
	route.Split
	parts   []*transfer.Block // by task ID
	targets []route.Target    // that have a part
}

// TakesBlocks reports whether EmitBlock can send rows together. Otherwise it costs more than single emits.
func (e *Emitter) TakesBlocks() bool {
	s := e.defaultStream
	return s != nil && !s.json && !s.direct && !e.watched(s)
}

// EmitBlock takes over a block with a stamp for each row, and emits its rows on the default stream, whatever the groupings are and
// wherever the tasks run. Each row must have a value for each field. The rows for one task keep their order, and share an edge where
// they can, so edges must not return traced lineages: see EmitEach. refuse gets the index and the error of each row that can't be routed.
// EmitBlock may wait while a target's queue is full.
func (e *Emitter) EmitBlock(b *transfer.Block, edges Edges, refuse func(row int, err error)) {
	split := &e.splitter.Split
	if b.Len() == 0 || !e.TakesBlocks() || !e.defaultStream.route.SplitRows(split, b.Rows(), b.Len()) {
		e.EmitEach(b, edges, refuse)
		return
	}
	e.count(e.defaultStream, b.Len(), len(split.Whole)+len(split.Each))
	for _, targets := range split.Each {
		e.sendParts(b, targets, edges)
	}
	e.sendBlock(b, split.Whole, edges.stamped(len(split.Whole), b.Stamps[0]))
}

// EmitEach is EmitBlock with a tuple and an edge for each row. The lineages may be traced.
func (e *Emitter) EmitEach(b *transfer.Block, edges Edges, refuse func(row int, err error)) {
	defer b.Discard()
	if b.Len() == 0 {
		return
	}
	rows := b.Rows()
	var t gstorm.Tuple
	for i, stamp := range b.Stamps {
		t = gstorm.Tuple{Packed: slices.Clone(rows.Next())}
		arity, _ := packed.Arity(t.Packed) // blocks have valid rows
		targets, err := e.Route(gstorm.DefaultStream, 0, &t, arity)
		if err != nil {
			refuse(i, err)
			continue
		}
		e.Send(&t, targets, edges.stamped(len(targets), stamp))
	}
}

// stamped returns n new lineages with a stamp.
func (edges Edges) stamped(n int, stamp acker.Stamp) []acker.Lineage {
	if n == 0 {
		return nil
	}
	lineages := edges(n)
	for i := range lineages {
		lineages[i].Restamp(stamp)
	}
	return lineages
}

// sendParts sends a copy of each row to the target at its index.
func (e *Emitter) sendParts(b *transfer.Block, targets []route.Target, edges Edges) {
	s := &e.splitter
	if s.parts == nil {
		s.parts = make([]*transfer.Block, len(e.options.Plan.Tasks)+1)
	}
	rows := b.Rows()
	for i, t := range targets {
		part := s.parts[t.Task]
		if part == nil {
			part = transfer.NewBlock()
			s.parts[t.Task] = part
			s.targets = append(s.targets, t)
		}
		part.AddRow(rows.Next())
		part.Stamps = append(part.Stamps, b.Stamps[i])
	}
	for i, t := range s.targets {
		part := s.parts[t.Task]
		e.sendBlock(part, s.targets[i:i+1], edges.stamped(1, part.Stamps[0]))
		s.parts[t.Task] = nil
	}
	s.targets = s.targets[:0]
}

// sendBlock takes over a block, and sends all its rows to each target, with the lineage at the target's index.
func (e *Emitter) sendBlock(b *transfer.Block, targets []route.Target, lineages []acker.Lineage) {
	source := e.defaultStream.source
	run := transfer.Run{Source: source, Tuples: int32(b.Len()), Arity: int32(len(source.Fields))}
	switch {
	case len(targets) == 0:
		b.Discard()
	case b.Len() == 1: // as at low rates; the lineages have its stamp
		run.Rows.Bytes = e.rows.Take(len(b.Rows().Bytes), textAtOnce)
		copy(run.Rows.Bytes, b.Rows().Bytes)
		b.Discard()
	default:
		run.Block = b.Seal(len(targets))
		run.Rows = run.Block.Rows()
	}
	for i, t := range targets {
		run.Lineage = lineages[i]
		e.outbox.Rows(t.Task, t.Feedback, run)
	}
}
