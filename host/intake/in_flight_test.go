package intake

import "testing"

func TestABoltThatIsFarBehindMayAnswerEachTupleOnce(t *testing.T) {
	const n = 2 * maxUntracked
	for _, step := range []uint64{1, n} {
		tuples, input := NewInFlight(0, nil), &Input{}
		for range n {
			tuples.Add(Tuple{Input: input})
		}
		for round, want := range []uint64{0, step} {
			for id := uint64(1); id <= n; id += step {
				if over, unknown := tuples.Answer(id, id+step-1, func(uint64, *Tuple) {}); over != want || unknown != 0 {
					t.Fatalf("round %d, %d answers from ID %d: %d over, %d unknown; want %d, 0", round, step, id, over, unknown, want)
				}
			}
		}
	}
}
