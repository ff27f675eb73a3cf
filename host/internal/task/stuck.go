package task

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"hash/maphash"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/intake"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sql/callrow"
)

// longestKey is how many bytes of a stuck tuple's key are shown.
const longestKey = 200

// stuckTuples follows the stuck tuples of a task from one attempt to the next, up to stats.KeptFailures. A tuple has no identity on
// the data path, so it is recognized by its values and its number of failures. Acks pass no code of this file: a tuple counts as
// handled when it was handed over, is not in flight, and has not come back.
type stuckTuples struct {
	count    atomic.Int64 // len(all)
	released atomic.Bool  // some are in the phase released

	mu       sync.Mutex // guards all below, and the tuples; it is taken after the lock of Task.InFlight
	all      []*stuckTuple
	byPrint  map[uint64][]*stuckTuple
	outcomes []stats.GivenUp // the newest ones, for requests that wait or are repeated
}

type stuckTuple struct {
	shown   stats.Failure
	print   uint64
	key     string
	cause   *acker.Cause
	phase   phase
	attempt int  // counts its releases
	skipped bool // it is to be given up
}

// phase is where a stuck tuple is.
type phase int

const (
	waiting  phase = iota // in Task.Redeliveries
	released              // in the batch that the component is getting
	handed                // in flight, or handled
)

var printSeed = maphash.MakeSeed()

// Fingerprint returns a hash of a tuple's stream and values, and the values as JSON; nil: they can't be encoded.
func Fingerprint(t *gstorm.Tuple) (hash uint64, text []byte) {
	kept := tree.Kept{JSON: t.JSON, Packed: t.Packed}
	if kept.JSON == nil && kept.Packed == nil {
		kept.Packed, _ = tree.Pack(t.Values) // Text then fails, too
	}
	text, _ = kept.Text()
	return maphash.Comparable(printSeed, [3]string{t.Source.Component, t.Source.Stream, string(text)}), text
}

// find returns the tuple with a fingerprint and a number of failures that waits, or that does not; nil: there is none.
func (s *stuckTuples) find(hash uint64, failures int, waits bool) *stuckTuple {
	for _, e := range s.byPrint[hash] {
		if e.shown.Times == uint64(failures) && (e.phase == waiting) == waits {
			return e
		}
	}
	return nil
}

// remove removes the tuples for which gone returns true.
func (s *stuckTuples) remove(gone func(*stuckTuple) bool) {
	s.all = slices.DeleteFunc(s.all, func(e *stuckTuple) bool {
		if !gone(e) {
			return false
		}
		if s.byPrint[e.print] = slices.DeleteFunc(s.byPrint[e.print], func(o *stuckTuple) bool { return o == e }); len(s.byPrint[e.print]) == 0 {
			delete(s.byPrint, e.print)
		}
		return true
	})
	s.count.Store(int64(len(s.all)))
}

// noteRedelivery records a tuple that is about to wait for another attempt, and reports whether it is to be given up. cause is nil if
// the last attempt was no failure.
func (t *Task) noteRedelivery(key string, d *transfer.Delivery, cause *acker.Cause) (skipped bool) {
	if d.Failures < stats.StuckAttempts {
		return false
	}
	hash, text := Fingerprint(&d.Tuple)
	before, behind := d.Failures, t.Redeliveries.Blocks(key)
	if cause != nil {
		before--
	}
	s, now := &t.stuck, time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.find(hash, before, false)
	if e == nil {
		if cause == nil || behind || len(s.all) >= stats.KeptFailures {
			return false
		}
		e = &stuckTuple{print: hash, key: key, shown: t.showStuck(key, &d.Tuple, text, now)}
		e.shown.ID = s.newID(t.ID, e.shown.Stream, t.Hide(string(text)))
		if s.byPrint == nil {
			s.byPrint = map[uint64][]*stuckTuple{}
		}
		s.all, s.byPrint[hash] = append(s.all, e), append(s.byPrint[hash], e)
		s.count.Add(1)
	}
	if e.phase = waiting; cause != nil {
		e.cause, e.shown.Times, e.shown.Last = cause, uint64(d.Failures), now
	}
	return e.skipped
}

// newID returns an unused ID for a tuple. It follows from the values, so that it is the same after a restart of the worker.
func (s *stuckTuples) newID(task int, stream, values string) string {
	used := map[string]bool{}
	for _, e := range s.all {
		used[e.shown.ID] = true
	}
	for _, o := range s.outcomes {
		used[o.ID] = true
	}
	for sum := sha256.Sum256(fmt.Appendln(nil, task, stream, values)); ; sum = sha256.Sum256(sum[:]) {
		if id := fmt.Sprintf("%x", sum[:6]); !used[id] {
			return id
		}
	}
}

// showStuck describes a tuple that has become stuck, without secrets.
func (t *Task) showStuck(key string, tuple *gstorm.Tuple, text []byte, now time.Time) stats.Failure {
	f := stats.Failure{
		Kind: stats.StuckTuple, Component: t.Component.ID, Task: t.ID, First: now,
		Stream: deadletters.InputStream(tuple.Source.Component, tuple.Source.Stream), Key: stats.Beginning([]byte(t.Hide(key)), longestKey), Refusal: t.refusal(),
	}
	text = callrow.Readable(text, redelivery.SignatureOf(t.Component))
	// Secrets are hidden first, because a shortened one would not be found. There are no values if that breaks the JSON.
	f.Values, f.More, _ = stats.ShowValues([]byte(t.Hide(string(text))), tuple.Source.Fields)
	return f
}

// refusal returns why the task can't make dead letters of its stuck tuples; "": it can.
func (t *Task) refusal() string {
	switch {
	case t.keepsLetters():
		return ""
	case t.Env.Letters == nil:
		return "this run has no place for dead letters"
	case t.Env.Checkpoints == nil:
		return "the run takes no checkpoints; start it with --state, or set " + gstorm.RetryMax
	}
	return "it is a whole batch of a transactional sink; fix the sink, or set " + gstorm.RetryMax
}

// release records that tuples have left Task.Redeliveries. It returns those that are to be given up, by their index.
func (s *stuckTuples) release(due *redelivery.Released) (skipped map[int]*stuckTuple) {
	if s.count.Load() == 0 {
		return nil
	}
	skipped = map[int]*stuckTuple{}
	for i := range due.Tuples {
		d := &due.Tuples[i]
		if d.Failures < stats.StuckAttempts {
			continue
		}
		hash, _ := Fingerprint(&d.Tuple)
		s.mu.Lock()
		if e := s.find(hash, d.Failures, true); e != nil {
			e.phase, e.attempt = released, e.attempt+1
			s.released.Store(true)
			if e.skipped {
				skipped[i] = e
			}
		}
		s.mu.Unlock()
	}
	return skipped
}

// handedOver records that the component has got all tuples that were released.
func (s *stuckTuples) handedOver() {
	if !s.released.Load() {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.released.Store(false)
	for _, e := range s.all {
		if e.phase == released {
			e.phase = handed
		}
	}
}

// conclude records the outcome for a tuple that was to be given up: its dead letter, or else why there is none. It does nothing for nil.
func (s *stuckTuples) conclude(e *stuckTuple, letter, refusal string) {
	if e == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	outcome := stats.GivenUp{ID: e.shown.ID, Component: e.shown.Component, Outcome: stats.GiveUpRefused, Reason: refusal}
	if e.skipped = false; refusal == "" {
		outcome.Outcome, outcome.Letter = stats.GiveUpDone, letter
		s.remove(func(o *stuckTuple) bool { return o == e })
	}
	s.outcomes = append(s.outcomes[max(0, len(s.outcomes)-stats.KeptFailures+1):], outcome)
}

// forgetHandled removes the stuck tuples whose last attempt has succeeded.
func (t *Task) forgetHandled() {
	s, attempts := &t.stuck, map[*stuckTuple]int{}
	s.mu.Lock()
	for _, e := range s.all {
		if e.phase == handed {
			attempts[e] = e.attempt
		}
	}
	s.mu.Unlock()
	if len(attempts) == 0 {
		return
	}
	type place struct {
		key      string
		failures uint64
	}
	inFlight := map[place]int{}
	t.InFlight.Each(func(_ uint64, f *intake.Tuple) {
		if f.Again != nil && f.Again.Failures >= stats.StuckAttempts {
			inFlight[place{t.KeyOf(f.Again.Tuple), uint64(f.Again.Failures)}]++
		}
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	s.remove(func(e *stuckTuple) bool {
		if e.phase != handed || attempts[e] != e.attempt {
			return false // it has failed again meanwhile
		}
		at := place{e.key, e.shown.Times}
		inFlight[at]--
		return inFlight[at] < 0
	})
}

// StuckTuples returns the task's stuck tuples, the oldest first, and their summary. Any goroutine may call it.
func (t *Task) StuckTuples() (list []stats.Failure, sum stats.Stuck) {
	s := &t.stuck
	if s.count.Load() == 0 {
		return nil, sum
	}
	t.forgetHandled()
	behind := map[string]int{}
	for _, f := range t.Redeliveries.Failed() {
		if f.Failures >= stats.StuckAttempts {
			sum.Tuples++
			behind[f.Key] = f.Behind
		}
	}
	s.mu.Lock()
	for _, e := range s.all {
		if n, waits := behind[e.key]; waits { // during an attempt the last number stays
			e.shown.Waiting = n
		}
		f := e.shown
		f.Cause = report.CauseOf(acker.Failed, e.cause)
		f.Cause.Reason = t.Hide(f.Cause.Reason)
		f.CauseID = f.Cause.ID()
		list, sum.Waiting = append(list, f), sum.Waiting+f.Waiting
	}
	s.mu.Unlock()
	if len(list) == 0 || t.writesGroups { // the outbox reports a sink that is behind
		return list, stats.Stuck{}
	}
	worst := slices.MaxFunc(list, func(a, b stats.Failure) int { return cmp.Compare(a.Waiting, b.Waiting) })
	sum.Component, sum.Tuples, sum.Since = t.Component.ID, max(sum.Tuples, len(list)), list[0].First
	sum.Key, sum.Attempts, sum.Reason, sum.Refusal = worst.Key, int(worst.Times), worst.Cause.Reason, worst.Refusal
	sum.Full = t.blocksAll() || sum.Key != "" && sum.Tuples+sum.Waiting >= t.mostWaiting()
	return list, sum
}
