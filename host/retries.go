package host

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"log/slog"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/retry"
	"github.com/gstorm/gstorm/host/tap"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/packed"
)

const (
	// maxFailureCounts limits for how many messages a task remembers the number of failures until they are emitted again.
	maxFailureCounts = 100_000
	// problemInterval is the minimum time between log messages about dead letters that cannot be stored.
	problemInterval = time.Minute
	// keepAfterFailure is how long after a failure tuples are kept, so that later failures can be recognised by their values.
	keepAfterFailure = time.Minute
)

// keptTuple is the tuple of a spout's message as it was emitted.
type keptTuple struct {
	json, packed []byte
	direct       int
	letter       string // ID of the dead letter that it replays; "": the spout emitted it
	hash         uint64 // of stream and values; 0: not computed yet
	failures     retry.FailureCount
}

// text returns the values as JSON; nil: unknown.
func (k *keptTuple) text() ([]byte, error) {
	switch {
	case k == nil:
		return nil, nil
	case k.json != nil:
		return k.json, nil
	}
	values, err := packed.Values(k.packed)
	if err != nil {
		return nil, err
	}
	return tap.Text(values), nil
}

// pack returns a packed row without its length.
func pack(values gstorm.Values) ([]byte, error) {
	row, err := packed.AppendValues(nil, values)
	if err != nil {
		return nil, err
	}
	_, length := binary.Uvarint(row)
	return row[length:], nil
}

// retries counts the failures in a row of one spout task's messages, turns messages into dead letters and replays them. Bolts that are
// told the time use it for the dead letters of their results. Unless they say otherwise, its methods are called by the task.
type retries struct {
	*task
	max            int               // failures in a row that make a dead letter; 0: there are none
	list           *deadletters.List // nil: there is no place for dead letters
	replaying      bool              // the task can have dead letters
	pendingLetters []pendingLetter
	lastLogged     time.Time // last log message about letters that cannot be stored
	replays        replays
	awaited        awaitedRetries

	emitting sync.Mutex   // held while the task's emitter is in use, because replays use it from another goroutine; unused if max is 0
	failing  atomic.Int64 // time of the last failure, in ns since 1970; 0: not recently
	counting atomic.Bool  // the pool is not empty
	mu       sync.Mutex   // guards pool
	pool     *retry.Pool[retry.FailureCount]
}

// hashSeed is the seed of keptTuple.hash.
var hashSeed = maphash.MakeSeed()

// pendingLetter is a message that has failed for the last time.
type pendingLetter struct {
	failures retry.FailureCount
	end      *acker.Outcome[message]
	letter   *deadletters.Letter
}

func newRetries(t *task) *retries {
	r := &retries{task: t, max: t.settings.retryMax, list: t.worker.options.Letters, pool: retry.NewPool[retry.FailureCount](maxFailureCounts)}
	if r.max > 0 && r.list == nil {
		t.log.Warn(gstorm.RetryMax + " has no effect: there is no place for dead letters here")
		r.max = 0
	}
	r.replaying = r.max > 0 || t.replaysInputs()
	return r
}

// lock must be held while the task's emitter is used. It does nothing for a bolt, whose retries are nil.
func (r *retries) lock() {
	if r != nil && r.max > 0 {
		r.emitting.Lock()
	}
}

func (r *retries) unlock() {
	if r != nil && r.max > 0 {
		r.emitting.Unlock()
	}
}

// keep stores the tuple of a message until its tree ends, if it may be needed. The goroutine that emits calls it.
func (r *retries) keep(m *message, t *gstorm.Tuple, direct int) {
	if t.Values == nil && (t.JSON != nil || t.Packed != nil) {
		m.content = trace.ContentOf(t.JSON, t.Packed)
	}
	r.awaited.emitted(m)
	if r.max == 0 && !r.failedRecently() {
		return
	}
	k := &keptTuple{direct: direct}
	switch {
	case t.Values != nil: // encoded now, because the receivers own the values from now on
		var err error
		if k.packed, err = pack(t.Values); err != nil {
			return
		}
	case t.JSON != nil || t.Packed != nil: // copied, because they are in the reader's memory
		k.json, k.packed = bytes.Clone(t.JSON), bytes.Clone(t.Packed)
	default:
		return
	}
	m.kept = k
	if !r.counting.Load() {
		return
	}
	id, hash := m.emissionKey(), k.sum(m.source)
	r.mu.Lock()
	defer r.mu.Unlock()
	k.failures, _ = r.pool.Take(id, hash)
	r.counting.Store(r.pool.Len() > 0)
}

// keepSilent is keep for a tuple without an ID. Only a bolt that gets its failed tuples again can give it up.
func (r *retries) keepSilent(m *message, t *gstorm.Tuple, direct int) {
	if r.max > 0 && r.worker.whole {
		r.keep(m, t, direct)
	}
}

// failedRecently reports whether a message has failed recently.
func (r *retries) failedRecently() bool {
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

// emissionKey returns the key of a message among those of the same process. Another process may use the same ID for something
// else.
func (m *message) emissionKey() string { return strconv.Itoa(int(m.generation)) + " " + m.key() }

// sum returns the hash of a tuple's stream and values.
func (k *keptTuple) sum(source *gstorm.Source) uint64 {
	if k.hash != 0 {
		return k.hash
	}
	var h maphash.Hash
	h.SetSeed(hashSeed)
	if source != nil {
		_, _ = h.WriteString(source.Stream) // a hash never returns an error
	}
	_ = h.WriteByte(0)
	_, _ = h.Write(k.json)
	_, _ = h.Write(k.packed)
	k.hash = max(1, h.Sum64())
	return k.hash
}

// failed counts a failure and returns the key that the message keeps over all its failures. With finally set, it becomes a dead letter at
// once: no spout is left to emit the message again, or a bolt has had its tuple often enough. storeLetters stores the dead letters.
func (r *retries) failed(o *acker.Outcome[message], now time.Time, finally bool) (key string) {
	r.failing.Store(now.UnixNano())
	m := &o.Owner
	if m.kept == nil {
		if r.max > 0 {
			r.logProblem("a message has failed, and its tuple can't become a dead letter, because its values can't be encoded; the spout gets the failure",
				slog.String("message", m.text()))
		}
		return m.key()
	}
	count := m.kept.failures
	if count.Times == 0 {
		count.Key, count.First = m.key(), now
	}
	count.Times++
	if o.Cause != nil && o.Cause.GivenUp > 0 {
		count.Times, finally = uint64(o.Cause.GivenUp), true
	}
	if r.max > 0 && m.source != nil && (finally || count.Times >= uint64(r.max)) {
		text, err := m.kept.text()
		if err == nil {
			r.pendingLetters = append(r.pendingLetters, pendingLetter{count, o, &deadletters.Letter{
				Component: r.component.ID, Task: r.id, Stream: m.source.Stream, Direct: m.kept.direct, Message: m.text(), Fields: m.source.Fields,
				Values: text, Packed: m.kept.packed, Failures: count.Times, First: count.First, Last: now, Cause: causeOf(o.Kind, o.Cause),
			}})
			return count.Key
		}
		r.logProblem("a message has failed, and its tuple can't become a dead letter, because its values can't be read; the spout gets the failure", slog.String("message", m.text()), slog.Any("error", err))
	}
	r.storeCount(m, count)
	return count.Key
}

// storeCount stores the number of failures for the next emission of a message.
func (r *retries) storeCount(m *message, n retry.FailureCount) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.pool.Put(m.emissionKey(), m.kept.sum(m.source), n)
	r.counting.Store(true)
}

// storeLetters writes the new dead letters to the list and returns those that are on disk.
func (r *retries) storeLetters() []pendingLetter {
	if len(r.pendingLetters) == 0 {
		return nil
	}
	defer func() { r.pendingLetters = r.pendingLetters[:0] }()
	list := make([]*deadletters.Letter, len(r.pendingLetters))
	for i := range r.pendingLetters {
		list[i] = r.pendingLetters[i].letter
	}
	n := r.put(list, "the spout gets the failure instead")
	for _, d := range r.pendingLetters[n:] {
		r.storeCount(&d.end.Owner, d.failures)
	}
	return r.pendingLetters[:n]
}

// put writes letters to the list and returns how many are on disk. otherwise says what happens to the others.
func (r *retries) put(list []*deadletters.Letter, otherwise string) int {
	n, err := r.list.Put(r.settings.deadLetters, list...)
	if err != nil {
		text := "a dead letter can't be written; " + otherwise
		if errors.As(err, new(*deadletters.FullError)) {
			text = "the dead-letter list is full; " + otherwise + "; gstorm dead-letters replays or drops letters"
		}
		r.logProblem(text, slog.Any("error", err), slog.Int("letters", len(list)-n))
	}
	if n > 0 {
		first := list[0]
		r.log.Warn("failed tuples are now dead letters", slog.Int("letters", n), slog.String("first", first.ID),
			slog.String("message", first.Message), slog.Uint64("failures", first.Failures), slog.String("cause", first.Cause.Reason))
	}
	return n
}

// logProblem logs that letters cannot be stored, at most once per problemInterval.
func (r *retries) logProblem(text string, attrs ...any) {
	if now := time.Now(); now.Sub(r.lastLogged) >= problemInterval {
		r.lastLogged = now
		r.log.Error(text, attrs...)
	}
}
