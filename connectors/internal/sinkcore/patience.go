package sinkcore

import "math"

// firstPatience is the number of refusals by deferred constraints after which a batch waits for more changes.
const firstPatience = 64

// patience chooses that number for apply. It doubles with each round that is postponed, so that many bad rows are found at last. Only the
// first batch of a round counts, because it has all unwritten changes: it is the one without earlier ones.
type patience struct {
	rounds int // that were postponed since all was written
	left   int // the changes that the last one has left; 0: it was not postponed
}

// of returns the patience for a batch with a number of changes.
func (p *patience) of(changes, earlier int) int {
	if earlier == 0 && changes == p.left { // no more changes have come
		return math.MaxInt
	}
	return firstPatience << p.rounds
}

// record notes the outcome of a batch.
func (p *patience) record(postponed bool, unwritten, earlier int) {
	switch {
	case earlier > 0:
	case postponed:
		p.rounds++
		p.left = unwritten
	case unwritten == 0:
		*p = patience{}
	default:
		p.left = 0
	}
}
