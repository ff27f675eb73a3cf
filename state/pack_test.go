package state_test

import (
	"bytes"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/state"
)

func TestPiecesAreThePackedChanges(t *testing.T) {
	large := bytes.Repeat([]byte("0123456789"), 30_000)
	rapid.Check(t, func(t *rapid.T) {
		changes := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) state.Change {
			return state.Change{
				Component: rapid.SampledFrom([]string{"a", "b"}).Draw(t, "component"), Key: rapid.String().Draw(t, "key"), Written: rapid.Int64Range(0, 1<<50).Draw(t, "written"),
				Value: rapid.SampledFrom([][]byte{nil, large[:1], large[:100_000], large}).Draw(t, "value"),
			}
		}), 0, 8).Draw(t, "changes")
		pieces := state.Pieces(changes)
		for range 2 { // a store reads them twice
			var joined []byte
			for piece := range pieces {
				joined = append(joined, piece...)
			}
			if want := state.Pack(changes); !bytes.Equal(joined, want) {
				t.Fatalf("the pieces have %d bytes, and differ from the %d packed ones", len(joined), len(want))
			}
		}
	})
}
