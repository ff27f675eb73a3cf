package intake

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Each row has its ID as its value and as its event time, so the model is the set of unanswered IDs.
func TestNumberedRowsAreLikeSingleTuples(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		tuples, input, source := NewInFlight(0, nil), &Input{}, &gstorm.Source{Fields: gstorm.Fields{"id"}}
		answers, open := NewAnswers(AnswersOptions{}), map[uint64]bool{}
		t.Repeat(map[string]func(*rapid.T){
			"add": func(t *rapid.T) {
				var rows packed.Block
				var stamps []acker.Stamp
				for i := range rapid.Uint64Range(1, 200).Draw(t, "rows") {
					id := tuples.NextID() + i
					if err := rows.Add([]any{id}); err != nil {
						t.Fatal(err)
					}
					stamps, open[id] = append(stamps, acker.Stamp{Time: int64(id)}), true
				}
				block := NewBlock(source, rows.Rows(), stamps)
				block.Numbered = true
				tuples.Add(Tuple{Input: input, Block: block})
			},
			"heartbeat": func(*rapid.T) { tuples.HeartbeatID() },
			"split":     func(*rapid.T) { tuples.SplitNumbered(answers, rand.NewPCG(1, 2)) },
			"answer": func(t *rapid.T) {
				id := rapid.Uint64Range(1, tuples.NextID()).Draw(t, "id")
				var rows NumberedRows
				if !tuples.FindRows(id, &rows) {
					over, unknown := tuples.Answer(id, id, func(uint64, *Tuple) {})
					if (over+unknown == 0) != open[id] {
						t.Fatalf("ID %d is over or unknown %d times, and open: %v", id, over+unknown, open[id])
					}
					delete(open, id)
					return
				}
				if at := rows.Stamps[id-rows.First].Time; at != int64(id) {
					t.Fatalf("row %d has the time %d", id, at)
				}
				answered := tuples.AnswerRows(rows.First, id, func(*Tuple, int) {})
				for i := range uint64(answered) {
					delete(open, rows.First+i)
				}
			},
			"": func(t *rapid.T) {
				var stored []uint64
				for _, d := range tuples.Deliveries() {
					id, _ := d.Tuple.Value("id")
					stored = append(stored, id.(uint64))
				}
				if want := slices.Sorted(maps.Keys(open)); !slices.Equal(stored, want) || tuples.Unanswered() != len(want) {
					t.Fatalf("a checkpoint has %v of %d tuples, want %v", stored, tuples.Unanswered(), want)
				}
			},
		})
	})
}
