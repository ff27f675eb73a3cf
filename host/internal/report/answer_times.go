package report

import "time"

// AnswerTimes measures how long a child takes to answer its tuples. Tuples that were written together and are answered together are
// recorded with one call, because a histogram costs more than all else that an ack does. The child's reader uses it.
type AnswerTimes struct {
	Count             *Counters
	tuples            int // added and not recorded yet; the next two fields are about them
	written, answered time.Time
	before            time.Time // when the child answered the tuple before them
}

// Add adds a tuple. record has to follow the last one of a message.
func (a *AnswerTimes) Add(written, answered time.Time) {
	if a.tuples > 0 && !written.Equal(a.written) {
		a.Record()
	}
	if a.tuples++; a.tuples == 1 {
		a.written, a.answered = written, answered
	}
}

// AddAll is Add for one or more tuples.
func (a *AnswerTimes) AddAll(tuples int, written, answered time.Time) {
	a.Add(written, answered)
	a.tuples += tuples - 1
}

// Record counts the tuples that were added.
func (a *AnswerTimes) Record() {
	if a.tuples > 0 {
		a.Count.answered(a.tuples, a.answered.Sub(a.written), max(a.before.Sub(a.written), 0))
		a.tuples, a.before = 0, a.answered
	}
}
