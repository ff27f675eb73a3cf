package basic

import (
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// countRows gives packed rows to a new count, and returns its results and how many rows MapRows has taken, at most so many at a time.
func countRows(t *testing.T, by []any, rows packed.Rows, most int) (results []byte, mapped int) {
	t.Helper()
	source := &gstorm.Source{Fields: gstorm.Fields{"a", "b"}}
	b := open(t, "count", options{"by": by}, source.Fields).(*countBolt)
	var block packed.Block
	b.EmitBy(func(_ int64, values []any) {
		if err := block.Add(values); err != nil {
			t.Fatal(err)
		}
	})
	for rows.More() {
		if err := b.Execute(t.Context(), &gstorm.Tuple{Source: source, Packed: rows.Next()}, nil); err != nil {
			t.Fatal(err)
		}
		n, _ := b.MapRows(source, &rows, most, &block)
		mapped += n
	}
	return block.Rows().Bytes, mapped
}

func TestCountHasTheSameResultsForBlocksAndSingleTuples(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	values := []any{"x", "y", "", "1", "x\",\"y", "é", 1, 1.0, nil, true}
	var input packed.Block
	for range 2000 {
		if err := input.Add([]any{values[random.IntN(len(values))], values[random.IntN(len(values))]}); err != nil {
			t.Fatal(err)
		}
	}
	for _, by := range [][]any{{"a"}, {"b"}, {"b", "a"}} {
		want, _ := countRows(t, by, input.Rows(), 0)
		got, mapped := countRows(t, by, input.Rows(), 50)
		if diff := cmp.Diff(want, got); diff != "" || mapped == 0 {
			t.Errorf("by %v, with %d rows in blocks (-want +got):\n%s", by, mapped, diff)
		}
	}
}
