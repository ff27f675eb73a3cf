package tree

import "testing"

// TestBacklog takes and fetches in turn: what comes out is what went in, in its order, and memory does not grow.
func TestBacklog(t *testing.T) {
	tr := NewTracker(1, 0, func() int64 { return 0 }, 1)
	var b Backlog
	begun, taken := 0, 0
	for round := range 1000 {
		for range 10 + round%7 {
			begun++
			tr.Open(Message{Value: begun}, 0, 0, nil) // ends at once
		}
		b.Fetch(tr)
		if b.Len() != begun-taken {
			t.Fatalf("round %d: %d wait, want %d", round, b.Len(), begun-taken)
		}
		for _, o := range b.Take(min(b.Len(), 13)) {
			taken++
			if got := o.Owner.Value; got != taken {
				t.Fatalf("round %d: %v, want %d", round, got, taken)
			}
		}
	}
	if most := 4 * (begun - taken + 100); cap(b.list) > most {
		t.Errorf("room for %d, want at most %d", cap(b.list), most)
	}
}
