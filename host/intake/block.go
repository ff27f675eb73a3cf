package intake

import (
	"iter"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Block has the unanswered rows of a Tuple that stands for several. They share its ID and its edge, and are answered in their order. An
// answered row leaves the block together with its effects, so a checkpoint can have the others at any time.
type Block struct {
	// Projected is set if the component has got only the fields that it reads.
	Projected bool
	// Numbered is set if each row has an ID of its own; see numbered_rows.go.
	Numbered bool

	source *gstorm.Source
	rows   packed.Rows
	stamps []acker.Stamp

	allRows   []byte // the memory of the two above
	allStamps []acker.Stamp
}

var blocks = sync.Pool{New: func() any { return new(Block) }}

// NewBlock returns a block with a copy of packed rows, which have a stamp each.
func NewBlock(source *gstorm.Source, rows packed.Rows, stamps []acker.Stamp) *Block {
	b := blocks.Get().(*Block)
	b.Projected, b.Numbered = false, false
	b.allRows = append(b.allRows, rows.Bytes...)
	b.allStamps = append(b.allStamps, stamps...)
	b.source, b.rows, b.stamps = source, packed.Rows{Bytes: b.allRows}, b.allStamps
	return b
}

func (b *Block) release() {
	b.allRows, b.allStamps = box.Recycled(b.allRows, 0xff), b.allStamps[:0]
	blocks.Put(b)
}

// Len returns the number of unanswered tuples that t stands for.
func (t *Tuple) Len() int {
	if t.Block == nil {
		return 1
	}
	return len(t.Block.stamps)
}

// Redeliverable yields the unanswered tuples that t stands for, if they can be redelivered. They are valid until t is answered.
func (t *Tuple) Redeliverable() iter.Seq[gstorm.Tuple] {
	return func(yield func(gstorm.Tuple) bool) {
		if t.Block == nil {
			if t.Again != nil && !t.Input.Tick {
				yield(t.Again.Tuple)
			}
			return
		}
		rows := t.Block.rows
		for range t.Block.stamps {
			if !yield(gstorm.Tuple{Source: t.Block.source, Packed: rows.Next()}) {
				return
			}
		}
	}
}

// appendRows appends a copy of each row of a block.
func (t *Tuple) appendRows(list []transfer.Delivery) []transfer.Delivery {
	rows := packed.Rows{Bytes: slices.Clone(t.Block.rows.Bytes)}
	for _, stamp := range t.Block.stamps {
		d := transfer.Delivery{Tuple: gstorm.Tuple{Source: t.Block.source, Packed: rows.Next()}, Lineage: t.Lineage}
		d.Lineage.Restamp(stamp)
		list = append(list, d)
	}
	return list
}

// single returns a row of a block as a tuple with an edge of its own.
func (t *Tuple) single(row []byte, stamp acker.Stamp, random rand.Source) *Tuple {
	lineage := acker.Extend([]acker.Anchor{{Lineage: &t.Lineage, Acc: &t.acc}}, random)
	lineage.Restamp(stamp)
	again := &transfer.Delivery{Tuple: gstorm.Tuple{Source: t.Block.source, Packed: slices.Clone(row)}}
	return &Tuple{Lineage: lineage, Since: t.Since, Input: t.Input, Again: again}
}

// Split calls answer with t, or else with each row of its block and then acks the block's own edge.
func (a *Answers) Split(t *Tuple, random rand.Source, answer func(*Tuple)) {
	if t.Block == nil {
		answer(t)
		return
	}
	rows := t.Block.rows
	for _, stamp := range t.Block.stamps {
		answer(t.single(rows.Next(), stamp, random))
	}
	a.Ack(t.Input, 0, &t.Lineage, t.acc)
}

// Get returns a copy of the tuple with an ID. ok is false if it is not in the table.
func (f *InFlight) Get(id uint64) (t Tuple, ok bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.tuples.get(id); e != nil {
		return *e, true
	}
	return t, false
}

// TakeRows removes the first n rows of the block with an ID. It returns their stamps, and rows that begin with them. Both are valid until
// the block is answered, which the caller has to do when it is empty.
func (f *InFlight) TakeRows(id uint64, n int) (packed.Rows, []acker.Stamp) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.takeRows(f.tuples.get(id).Block, n)
}

// TakeRow is TakeRows for one row that has failed. It returns the row as a tuple that the caller has to answer.
func (f *InFlight) TakeRow(id uint64, random rand.Source) *Tuple {
	f.mu.Lock()
	defer f.mu.Unlock()
	e := f.tuples.get(id)
	rows, stamps := f.takeRows(e.Block, 1)
	return e.single(rows.Next(), stamps[0], random)
}

func (f *InFlight) takeRows(b *Block, n int) (packed.Rows, []acker.Stamp) {
	rows, stamps := b.rows, b.stamps[:n]
	b.stamps = b.stamps[n:]
	for i := 0; i < n && len(b.stamps) > 0; i++ {
		b.rows.Next()
	}
	f.more -= n
	return rows, stamps
}
