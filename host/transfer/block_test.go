package transfer

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm/host/acker"
)

func filled(rows int) *Block {
	b := NewBlock()
	for i := range rows {
		_ = b.Add([]any{strings.Repeat("x", 100)}) // a string has no errors
		b.Stamps = append(b.Stamps, acker.Stamp{Place: int64(i)})
	}
	return b
}

// A queue counts the bytes of rows, so thousands of small blocks must not hold more.
func TestASmallBlockHasLittleMemory(t *testing.T) {
	if b := filled(3).Seal(1); b.Cap() > 2*b.Size() || b.Len() != 3 || b.Stamps[2].Place != 2 {
		t.Errorf("%d rows of %d bytes have %d, and the stamps %v", b.Len(), b.Size(), b.Cap(), b.Stamps)
	}
}

// The rows of a block stay while a consumer or a checkpoint may read them, and each has its own stamp.
func TestABlockIsRecycledByItsLastReader(t *testing.T) {
	for _, pin := range []bool{false, true} {
		block := filled(200).Seal(2)
		var batches [2]Batch
		for i := range batches {
			batches[i].Runs = []Run{{Rows: block.Rows(), Block: block, Tuples: 200, Arity: 1}}
		}
		if batches[0].Recycle(); block.Len() != 200 {
			t.Fatal("the block is recycled before its second consumer has read it")
		}
		if pin {
			place := int64(50)
			for d := range batches[1].Pin(50) {
				if place++; d.Lineage.Place() != place-1 || len(d.Tuple.Packed) == 0 {
					t.Fatalf("tuple %d is carried as %+v", place-1, d)
				}
			}
		}
		if batches[1].Recycle(); (block.Len() == 200) != pin {
			t.Errorf("pinned: %t; the block has %d rows", pin, block.Len())
		}
	}
}
