package intake

import (
	"math"
	"math/rand/v2"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/value/cacheline"
)

// Answers collect the acks and fails of a bolt's task until Flush. Every tuple that a task has received is answered by them,
// whatever runs the component. They are sorted by the spout's task that they go to, so that its ledger is locked once for many of
// them. One goroutine at a time uses them.
type Answers struct {
	options   AnswersOptions
	updates   []*acker.Updates // by task ID; nil: none so far
	waiting   []int            // tasks with updates
	uncounted bool             // tuples were acked since the last flush
	before    time.Time        // see SetBefore
}

// AnswersOptions say where answers go. Update and Tasks are required.
type AnswersOptions struct {
	// Update sends updates to the ledger of a spout's task. The slice is only valid during the call.
	Update func(task int, updates []acker.Update)
	Tasks  int     // highest task ID
	Inputs *Inputs // of the task, for the counts; nil if nothing is ever acked
	// Lost is called for each tuple without a tree that fails, because no spout will send it again. nil: it is not counted.
	Lost   func(*acker.Cause)
	Traces *trace.Recorder // nil: no tree is traced
}

// NewAnswers returns an empty collection.
func NewAnswers(o AnswersOptions) *Answers {
	return cacheline.New(Answers{options: o, updates: make([]*acker.Updates, o.Tasks+1)})
}

// SetBefore sets when the task's process gave its previous answer, for traces; zero: it has given none yet.
func (a *Answers) SetBefore(t time.Time) { a.before = t }

// Ack acks a number of tuples that came by an input and share a lineage. acc is the XOR of the edges that were emitted from them.
func (a *Answers) Ack(by *Input, tuples int, l *acker.Lineage, acc uint64) {
	a.CountAcked(by, tuples)
	if l.Traced() {
		a.options.Traces.Answered(time.Now(), a.before, l, nil)
	}
	for e := range l.Edges() {
		a.of(e.Root).Add(e.Root, e.ID^acc)
	}
}

// Postpone returns a tuple in flight as what the component is given again. It goes on in an edge of its own, as if it had been emitted
// from itself, because its old edge may have others below it.
func (a *Answers) Postpone(t *Tuple, random rand.Source) transfer.Delivery {
	d := *t.Again
	d.Lineage = t.successor(random)
	d.Lineage.Restamp(t.Lineage.Stamp()) // a detached tuple has no tree, but an event time
	a.Ack(t.Input, 0, &t.Lineage, t.acc)
	return d
}

// Release lets the trees of a tuple in flight continue without it. It does not count as acked.
func (a *Answers) Release(t *Tuple) { a.Ack(t.Input, 0, &t.Lineage, t.acc) }

// CountAcked counts tuples as acked without answering their lineage, because others that share it have failed or are held.
func (a *Answers) CountAcked(by *Input, tuples int) {
	if tuples > 0 { // Answers that count nothing may be used beside the task's own
		by.newAcked += uint64(tuples)
		a.uncounted = true
	}
}

// Fail fails a tuple that came by an input, because of what its component did.
func (a *Answers) Fail(by *Input, l *acker.Lineage, cause *acker.Cause) {
	by.CountFailed()
	a.GiveUp(by, l, cause)
}

// Answer acks a tuple that was in flight, or fails it if cause is not nil.
func (a *Answers) Answer(t *Tuple, cause *acker.Cause) {
	if cause == nil {
		a.Ack(t.Input, t.Len(), &t.Lineage, t.acc)
	} else {
		a.Fail(t.Input, &t.Lineage, cause)
	}
}

// GiveUp fails the trees of a tuple that its component can no longer answer. That does not count as a failure of the component. A
// tuple without a tree is lost, unless it is a tick or cause.Unanswered is set. by may be nil if AnswersOptions.Lost is.
func (a *Answers) GiveUp(by *Input, l *acker.Lineage, cause *acker.Cause) {
	if !l.Tracked() {
		if a.options.Lost != nil && !by.Tick && !cause.Unanswered {
			a.options.Lost(cause)
		}
		return
	}
	if l.Traced() {
		a.options.Traces.Answered(time.Now(), a.before, l, cause)
	}
	for e := range l.Edges() {
		a.of(e.Root).Fail(e.Root, cause)
	}
}

// TimeOut fails the trees of a tuple that its component still has. The tuple does not count as answered.
func (a *Answers) TimeOut(l *acker.Lineage, cause *acker.Cause) {
	for e := range l.Edges() {
		a.of(e.Root).Fail(e.Root, cause)
	}
}

// GiveUpAll gives up every tuple in flight, oldest first, and flushes.
func (a *Answers) GiveUpAll(tuples *InFlight, cause *acker.Cause) {
	tuples.AnswerBefore(math.MaxUint64, func(t *Tuple) { a.GiveUp(t.Input, &t.Lineage, cause) })
	a.Flush()
}

// of returns the updates for the ledger that has a root.
func (a *Answers) of(r acker.Root) *acker.Updates {
	task := r.Task()
	u := a.updates[task]
	if u == nil {
		u = cacheline.New(acker.Updates{})
		a.updates[task] = u
	}
	if u.Len() == 0 {
		a.waiting = append(a.waiting, task)
	}
	return u
}

// Flush publishes the counts of acks and sends the answers to the ledgers.
func (a *Answers) Flush() {
	if a.uncounted {
		a.options.Inputs.publishAcked()
		a.uncounted = false
	}
	for _, task := range a.waiting {
		u := a.updates[task]
		a.options.Update(task, u.All())
		u.Reset()
	}
	a.waiting = a.waiting[:0]
}
