package capture

import (
	"math"
	"sync/atomic"
)

// A replay of a change spout is a snapshot without a position: its consumer afterwards gets all changes since the cut, and applies them by
// key. So its pages need no common transaction. If the cut is within the spout's own snapshot, the replay ends at the same key. The spout emits
// the other rows itself, and drops the deletes that precede them.

// Progress counts the rows of a replay. Any goroutine may use it. The zero value is ready.
type Progress struct {
	Rows      atomic.Int64 // that were read, also by earlier runs
	Estimated atomic.Int64 // rows of the tables, by the server's statistics; 0: unknown
	Done      atomic.Bool
}

// nearlyDone is the fraction of a replay that has more rows than were estimated.
const nearlyDone = 0.99

// Fraction returns the result of history.Source.Replayed.
func (p *Progress) Fraction() float64 {
	estimated := p.Estimated.Load()
	switch {
	case p.Done.Load():
		return 1
	case estimated <= 0:
		return -1
	}
	return math.Min(nearlyDone, float64(p.Rows.Load())/float64(estimated))
}
