package redelivery

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// TestQueueYieldsValuesWhenDueAndInOrder compares the queue with a list. Its consumer waits only for Ready.
func TestQueueYieldsValuesWhenDueAndInOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		delays := rapid.SliceOf(rapid.IntRange(0, 5)).Draw(t, "delays")
		rapid.SyncTest(t, func(t *rapid.T) {
			q, began := NewQueue[int](), time.Now()
			var want, got []int
			for i, seconds := range delays {
				q.Add(i, began.Add(time.Duration(seconds)*time.Second))
				want = append(want, i)
			}
			if values := q.Values(); !slices.Equal(slices.Sorted(slices.Values(values)), want) {
				t.Fatalf("the queue has %v, want %v", values, want)
			}
			slices.SortStableFunc(want, func(a, b int) int { return delays[a] - delays[b] })
			for q.Len() > 0 {
				<-q.Ready()
				for _, i := range q.Take(false) {
					if waited := time.Since(began); waited != time.Duration(delays[i])*time.Second {
						t.Fatalf("a value with a delay of %d s came after %v", delays[i], waited)
					}
					got = append(got, i)
				}
			}
			if !slices.Equal(got, want) {
				t.Fatalf("got %v, want %v", got, want)
			}
		})
	})
}

func TestTakingAllDoesNotWait(t *testing.T) {
	q := NewQueue[string]()
	q.Add("later", time.Now().Add(2*time.Hour))
	q.Add("sooner", time.Now().Add(time.Hour))
	if due := q.Take(false); due != nil {
		t.Errorf("%v are due", due)
	}
	if all := q.Take(true); !slices.Equal(all, []string{"sooner", "later"}) || q.Len() != 0 {
		t.Errorf("got %v, and %d are left", all, q.Len())
	}
}
