package checkpoint

// limitedRounds is after how many checkpoints in a row a spout counts as slowed down by its limit.
const limitedRounds = 30

// AckLimit notices a spout whose rate is one window of unacked messages for each checkpoint: it always falls silent at the same number of held
// acks, and has a tuple at the first poll after it gets them. It is for the log, whereas AckWindow times costly checkpoints.
type AckLimit struct {
	held   int  // acks at the last poll
	silent bool // that poll had no tuple
	limit  int  // held before the last release
	rounds int
}

// Polled takes the number of acks that were held when the spout was asked for tuples. It returns the spout's limit when that is found, and else 0.
func (l *AckLimit) Polled(held int, emitted bool) (limit int) {
	if held < l.held {
		if l.rounds++; !l.silent || !emitted || l.held != l.limit {
			l.rounds, l.limit = 0, l.held
		} else if l.rounds == limitedRounds {
			limit = l.limit
		}
	}
	l.held, l.silent = held, !emitted
	return limit
}
