package transfer

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// A new block has room for usualBlock bytes, and its memory is used again up to largestBlock.
const usualBlock, largestBlock = 48 << 10, 256 << 10

// Block has the rows of a run whose tuples differ in their stamps. Nobody changes it once it is sent.
type Block struct {
	packed.Block
	Stamps []acker.Stamp // one for each row

	runs atomic.Int32 // reference count: the runs that have it and were not recycled
}

// blocks is a pool, because newly allocated memory is not in the CPU's cache.
var blocks = sync.Pool{New: func() any { return &Block{Block: packed.NewBlock(usualBlock)} }}

// NewBlock returns an empty block.
func NewBlock() *Block { return blocks.Get().(*Block) }

// Seal ends the block, and returns the one that so many runs are to have. One that is mostly empty is replaced by a copy, because queues count
// only the bytes of its rows.
func (b *Block) Seal(runs int) *Block {
	if b.Size() < b.Cap()/8 {
		defer b.Discard()
		return &Block{Block: b.Clone(), Stamps: slices.Clone(b.Stamps)}
	}
	b.runs.Store(int32(runs))
	return b
}

// Recycle lets later rows overwrite those in the batch's blocks, unless it is pinned. A receiver that has kept nothing of the tuples
// may call it before Release.
func (b *Batch) Recycle() {
	for i := range b.Runs {
		if block := b.Runs[i].Block; block != nil && !b.pinned && block.runs.Add(-1) == 0 {
			block.Discard()
		}
	}
}

// Discard returns the block for reuse. Nobody may use it or its rows afterwards.
func (b *Block) Discard() {
	if b.Cap() >= usualBlock && b.Cap() <= largestBlock {
		b.Reset()
		b.Stamps = b.Stamps[:0]
		blocks.Put(b)
	}
}
