package rounds

import (
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// Tasks are away at random moments. Each round still has all of them, no message slips into another round, and nobody waits for ever.
func TestRoundsOutlastAbsences(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tasks, rounds = 4, 2000
		boxes := make([]*Mailbox, tasks)
		for from := range boxes {
			boxes[from] = NewMailbox(tasks, func(to int, message []byte) { boxes[to].Deliver(from, message) })
		}
		var all sync.WaitGroup
		for index, m := range boxes {
			random := seed.Rand(uint64(index))
			all.Go(func() {
				owes, paused := m.Return(), false
				for round := 0; round < rounds; {
					if random.IntN(6) == 0 {
						m.Leave(Declines)
						runtime.Gosched()
						owes = m.Return() || owes
					}
					if hasWork := round%tasks == index; !owes && !m.Called() && (paused || !hasWork) {
						<-m.Wake
						continue
					}
					sum, _ := m.Vote(t.Context(), Vote{Flags: HasTuples, Watermark: int64(round + index)})
					owes, paused = false, sum.Has(Declines)
					if paused {
						continue
					}
					sent := slices.Repeat([][]byte{{byte(round)}}, tasks)
					got, _ := m.Exchange(t.Context(), sent)
					if sum != (Vote{HasTuples, int64(round + tasks - 1), tasks}) || !slices.EqualFunc(got, sent, slices.Equal) {
						t.Errorf("task %d has %+v and %v in round %d", index, sum, got, round)
					}
					round++
				}
			})
		}
		all.Wait()
	})
}
