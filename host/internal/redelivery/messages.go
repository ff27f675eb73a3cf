package redelivery

import (
	"bytes"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/retry"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/internal/service/deadletters"
)

const (
	// maxFailureCounts limits for how many messages a task keeps the number of failures until they are emitted again.
	maxFailureCounts = 100_000
	// keepAfterFailure is how long after a failure tuples are kept, so that later failures can be recognised by their values.
	keepAfterFailure = time.Minute
)

// Messages counts the consecutive failures of the messages of one spout task, and turns messages into dead letters. Unless they say
// otherwise, its methods are called by the task.
type Messages struct {
	*DeadLetters
	silent         bool // tuples without an ID can become dead letters too
	pendingLetters []pendingLetter
	awaited        awaitedRetries
	failures       failures

	emitting sync.Mutex   // held while the task's emitter is in use, because replays use it from another goroutine; unused without replays
	failing  atomic.Int64 // time of the last failure, in ns since 1970; 0: not recently
	counting atomic.Bool  // the pool is not empty
	mu       sync.Mutex   // guards pool
	pool     *retry.Pool[retry.FailureCount]
}

// pendingLetter is a message that has failed for the last time.
type pendingLetter struct {
	failures retry.FailureCount
	end      *acker.Outcome[tree.Message]
	letter   *deadletters.Letter
}

// NewMessages returns the retries of a spout's task. silent says that bolts get failed tuples again, and so can give up tuples without an ID.
func NewMessages(letters *DeadLetters, silent bool) *Messages {
	return &Messages{DeadLetters: letters, silent: silent, failures: newFailures(), pool: retry.NewPool[retry.FailureCount](maxFailureCounts)}
}

// Lock must be held while the task's emitter is used. It does nothing for a bolt, whose retries are nil.
func (r *Messages) Lock() {
	if r != nil && r.Replaying() {
		r.emitting.Lock()
	}
}

// TryLock is lock for a task that replays letters, but returns false instead of blocking.
func (r *Messages) TryLock() bool { return r.emitting.TryLock() }

// Unlock ends what lock or TryLock has begun.
func (r *Messages) Unlock() {
	if r != nil && r.Replaying() {
		r.emitting.Unlock()
	}
}

// Keep stores the tuple of a message until its tree ends, if it may be needed. The goroutine that emits calls it.
func (r *Messages) Keep(m *tree.Message, t *gstorm.Tuple, direct int) {
	if t.Values == nil && (t.JSON != nil || t.Packed != nil) {
		m.Content = trace.ContentOf(t.JSON, t.Packed)
	}
	r.awaited.emitted(m)
	if r.Max == 0 && !r.failedRecently() {
		return
	}
	k := &tree.Kept{Direct: direct}
	switch {
	case t.Values != nil: // encoded now, because the receivers own the values from now on
		var err error
		if k.Packed, err = tree.Pack(t.Values); err != nil {
			return
		}
	case t.JSON != nil || t.Packed != nil: // copied, because they are in the reader's memory
		k.JSON, k.Packed = bytes.Clone(t.JSON), bytes.Clone(t.Packed)
	default:
		return
	}
	m.Kept = k
	if !r.counting.Load() {
		return
	}
	id, hash := m.EmissionKey(), k.Sum(m.Source)
	r.mu.Lock()
	defer r.mu.Unlock()
	k.Failures, _ = r.pool.Take(id, hash)
	r.counting.Store(r.pool.Len() > 0)
}

// KeepSilent is keep for a tuple without an ID. Only a bolt that gets its failed tuples again can give it up.
func (r *Messages) KeepSilent(m *tree.Message, t *gstorm.Tuple, direct int) {
	if r.Max > 0 && r.silent {
		r.Keep(m, t, direct)
	}
}

// failedRecently reports whether a message has failed recently.
func (r *Messages) failedRecently() bool {
	at := r.failing.Load()
	if at == 0 {
		return false
	}
	if time.Since(time.Unix(0, at)) < keepAfterFailure {
		return true
	}
	r.failing.CompareAndSwap(at, 0)
	return false
}

// Failed counts and records a failure. With finally set, it becomes a dead letter at
// once: no spout is left to emit the message again, or a bolt has had its tuple often enough. StoreLetters stores the dead letters.
func (r *Messages) Failed(o *acker.Outcome[tree.Message], now time.Time, finally bool) {
	r.failing.Store(now.UnixNano())
	m := &o.Owner
	if m.Kept == nil {
		if r.Max > 0 {
			r.LogProblem("a message has failed, and its tuple can't become a dead letter, because its values can't be encoded; the spout gets the failure",
				slog.String("message", m.Text()))
		}
		r.failures.note(m.Key(), o, now)
		return
	}
	count := m.Kept.Failures
	if count.Times == 0 {
		count.Key, count.First = m.Key(), now
	}
	count.Times++
	r.failures.note(count.Key, o, now)
	if o.Cause != nil && o.Cause.GivenUp > 0 {
		count.Times, finally = uint64(o.Cause.GivenUp), true
	}
	if r.Max > 0 && m.Source != nil && (finally || Exhausted(int(count.Times), r.Max, false)) {
		letter, err := r.Letter(m.Source.Stream, m.Source.Fields, &gstorm.Tuple{JSON: m.Kept.JSON, Packed: m.Kept.Packed}, 0, report.CauseOf(o.Kind, o.Cause))
		if err == nil {
			letter.Direct, letter.Message, letter.Failures, letter.First, letter.Last = m.Kept.Direct, m.Text(), count.Times, count.First, now
			r.pendingLetters = append(r.pendingLetters, pendingLetter{count, o, letter})
			return
		}
		r.LogProblem("a message has failed, and its tuple can't become a dead letter, because its values can't be read; the spout gets the failure", slog.String("message", m.Text()), slog.Any("error", err))
	}
	r.storeCount(m, count)
}

// storeCount stores the number of failures for the next emission of a message.
func (r *Messages) storeCount(m *tree.Message, n retry.FailureCount) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pool.Put(m.EmissionKey(), m.Kept.Sum(m.Source), n)
	r.counting.Store(true)
}

// StoreLetters writes the new dead letters to the list and returns how many are on disk. The outcomes of these become acks,
// because the dead letter replaces the message.
func (r *Messages) StoreLetters() int {
	if len(r.pendingLetters) == 0 {
		return 0
	}
	defer func() { r.pendingLetters = r.pendingLetters[:0] }()
	list := make([]*deadletters.Letter, len(r.pendingLetters))
	for i := range r.pendingLetters {
		list[i] = r.pendingLetters[i].letter
	}
	n, _ := r.put(r.storeNow, list, "the spout gets the failure instead")
	for _, d := range r.pendingLetters[n:] {
		r.storeCount(&d.end.Owner, d.failures)
	}
	for _, d := range r.pendingLetters[:n] {
		d.end.Kind = acker.Acked
		r.failures.died(d.failures.Key)
		r.awaited.emitted(&d.end.Owner)
	}
	return n
}
