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

// A bolt answers a part of its tuples at each tick.
func TestTuplesAreNotAbandonedWhileTicksBringAnswers(t *testing.T) {
	tuples, input, ticks := NewInFlight(0, nil), &Input{}, &Input{Tick: true}
	for range 10 {
		tuples.Add(Tuple{Input: input})
	}
	for id := uint64(1); id <= 8; id++ {
		tuples.Add(Tuple{Input: ticks})
		if id <= 5 {
			tuples.Answer(id, id, func(uint64, *Tuple) {})
		}
		tuples.SetHandled(tuples.HeartbeatID(), true)
		if got := tuples.Abandoned(3); got != (id == 8) {
			t.Errorf("after %d ticks, abandoned is %v", id, got)
		}
	}
}
