package transfer

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/packed"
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

// Another worker gets the rows and stamps of a block, and their acks end its trees. One of an earlier version gets single tuples without places.
func TestABlockCrossesALink(t *testing.T) {
	for _, receiver := range []string{"blocks", "tuples", "earlier"} {
		block := filled(50)
		for i := range block.Stamps {
			block.Stamps[i].Time, block.Stamps[i].Watermark = int64(1000-i*i), []int64{0, math.MinInt64, 7}[i%3]
		}
		edges := []acker.Edge{{Root: acker.NewRoot(1, 7), ID: 11}, {Root: acker.NewRoot(1, 8), ID: 12}}
		sent := &Batch{From: 1, tuples: 50, Runs: []Run{{Source: streamSource(1, 0), Lineage: acker.NewLineage(edges...), Rows: block.Rows(), Block: block, Tuples: 50}}}
		if receiver == "earlier" {
			sent.downgrade()
		}
		frame := AppendBatch(nil, 2, sent, streamNumber, nil)
		for size := range frame {
			if _, _, err := ReadBatch(frame[:size], streamSource); !errors.Is(err, ErrMalformed) {
				t.Fatalf("%s: %d of %d bytes: %v", receiver, size, len(frame), err)
			}
		}
		_, got, err := ReadBatch(frame, streamSource)
		if err != nil {
			t.Fatal(err)
		}
		if receiver == "tuples" {
			got.Unblock()
		}
		if got.Len() != 50 || (got.Parts() == 1) != (receiver == "blocks") {
			t.Fatalf("%s: %d tuples in %d parts", receiver, got.Len(), got.Parts())
		}
		rows := block.Rows()
		for i, d := range slices.Collect(got.Pin(0)) {
			want := block.Stamps[i]
			if receiver == "earlier" {
				want.Place = 0
			}
			if d.Lineage.Stamp() != want || !bytes.Equal(d.Tuple.Packed, rows.Next()) {
				t.Fatalf("%s: row %d arrives as %+v", receiver, i, d)
			}
		}
		acked := map[acker.Root]uint64{}
		for i := range got.Parts() {
			_, lineage, _ := got.Part(i)
			for e := range lineage.Edges() {
				acked[e.Root] ^= e.ID
			}
		}
		if acked[edges[0].Root] != 11 || acked[edges[1].Root] != 12 {
			t.Errorf("%s: the acks add up to %v", receiver, acked)
		}
	}
}

func TestARowThatOutlivesItsBlockIsPoisoned(t *testing.T) {
	if !box.Poisons {
		t.Skip("needs -race or -tags poison")
	}
	for _, size := range []int{3, 200} {
		block := filled(size).Seal(1)
		rows, stamps := block.Rows(), block.Stamps
		kept, _ := packed.String(rows.Next(), 0)
		(&Batch{Runs: []Run{{Block: block}}}).Recycle()
		filled(size)
		if kept[0] != box.PoisonByte || stamps[0].Time != box.PoisonInt {
			t.Errorf("a block of %d rows leaves %q and %v", size, kept, stamps[0])
		}
	}
}
