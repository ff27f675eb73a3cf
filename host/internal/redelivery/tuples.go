package redelivery

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/sys/clock"
)

// Tuples are the tuples that one bolt task gets again, and those that wait behind them. A failed tuple blocks its key until it is
// redelivered, so that later tuples of the key can't overtake it. Keys are canonical JSON; "" is no key, and blocks nothing.
//
// A child process may already have later tuples of the key when the host learns of the failure. It returns them unhandled
// (multilang.FeatureOrder), and the key stays blocked until all of them are back: see Fence.
//
// Any goroutine may use Tuples. A nil value is empty.
type Tuples struct {
	// Separates has Take return each tuple with Delivery.Alone by itself. It is set before the task runs.
	Separates bool

	delayed     *Queue[*lane]
	size, bytes atomic.Int64
	lanes       atomic.Int64 // some may have no tuples
	blocking    atomic.Bool  // byKey is not empty

	mu       sync.Mutex // guards all below, and the lanes
	byKey    map[string]*lane
	due      []*lane // their delay is over
	unfenced []*lane
	failed   []uint64 // for each of these, the ID of the tuple whose failure has blocked the key
	made     uint64   // number of lanes so far
}

// lane is tuples that are redelivered together, in the order of its lists.
type lane struct {
	key     string
	number  uint64 // later lanes have higher ones
	lists   [places][]transfer.Delivery
	cause   *acker.Cause // why the first tuple has failed; nil: it has not
	returns bool         // the process returns the later tuples of the key
	fenced  bool         // the process was told, or need not be
	awaited []uint64     // IDs of the tuples of the key that the process may still return
}

// Place is how far a tuple had come when its key was blocked. The further it had come, the older it is.
type Place int

// The places of a tuple.
const (
	Handed     Place = iota // the component had it
	Admitted                // it was about to be handed to the component
	Unadmitted              // it was not yet ordered with the timers of its key
	places
)

// Released is what was waiting, and no longer has to.
type Released struct {
	Tuples     []transfer.Delivery // for the component, in order
	Unadmitted []transfer.Delivery // they come next, before the tuples of the task's queue
	Keys       []string            // that are no longer blocked
	Failed     []Failed            // those of Tuples that had blocked the others
	More       bool                // others are due, and were left because of Tuples.Separates
}

// admits reports whether the tuples of a lane can be in one batch with those that are released.
func (r *Released) admits(l *lane) bool {
	next := l.lists[Handed]
	if len(r.Tuples) == 0 || len(next) == 0 {
		return true
	}
	return !r.Tuples[0].Alone && !next[0].Alone
}

// Failed is a tuple that its component has failed.
type Failed struct {
	transfer.Delivery
	Key    string
	Cause  *acker.Cause // of the last failure
	Behind int          // number of tuples of its key that wait for it
	Index  int          // in Released.Tuples
}

// failed returns the first tuple of a lane; ok is false if it has not failed.
func (l *lane) failed() (f Failed, ok bool) {
	if l.cause == nil {
		return f, false
	}
	behind := len(l.lists[Handed]) + len(l.lists[Admitted]) + len(l.lists[Unadmitted]) - 1
	return Failed{Delivery: l.lists[Handed][0], Key: l.key, Cause: l.cause, Behind: behind}, true
}

// NewTuples returns an empty set.
func NewTuples() *Tuples { return &Tuples{delayed: NewQueue[*lane](), byKey: map[string]*lane{}} }

// UseClock has delays pass by a manual clock. It is called before the task runs.
func (t *Tuples) UseClock(c *clock.Manual) { t.delayed.clock = c }

// Next returns when the next delay is over; the zero time: there is none.
func (t *Tuples) Next() time.Time {
	if t.Empty() {
		return time.Time{}
	}
	return t.delayed.next()
}

// Due reports whether there are tuples whose delay is over.
func (t *Tuples) Due() bool {
	if t.Empty() {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	next := t.delayed.next()
	return len(t.due) > 0 || !next.IsZero() && !next.After(t.delayed.clock.Now())
}

// Len returns the number of tuples.
func (t *Tuples) Len() int {
	if t == nil {
		return 0
	}
	return int(t.size.Load())
}

// Empty reports whether there are neither tuples nor blocked keys.
func (t *Tuples) Empty() bool { return t == nil || t.lanes.Load() == 0 }

// Exceeds reports whether there are at least so many tuples, or bytes of encoded values.
func (t *Tuples) Exceeds(tuples, bytes int) bool {
	return t.Len() >= tuples || t.bytes.Load() >= int64(bytes)
}

// Ready returns a channel that yields when a delay may be over.
func (t *Tuples) Ready() <-chan time.Time {
	if t == nil {
		return nil
	}
	return t.delayed.Ready()
}

// Blocking reports whether any key is blocked. It is cheap enough to be called for each tuple.
func (t *Tuples) Blocking() bool { return t != nil && t.blocking.Load() }

// Blocks reports whether a key is blocked.
func (t *Tuples) Blocks(key string) bool {
	if !t.Blocking() {
		return false
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.byKey[key] != nil
}

// Add adds a tuple that the component had, and blocks its key until due. If the key is blocked already, the tuple waits with the
// others. With a nil tuple it only blocks the key. id is that of the tuple in flight if its process now returns the later tuples of
// the key; otherwise 0. cause is why it has failed; nil: it has not.
func (t *Tuples) Add(key string, d *transfer.Delivery, due time.Time, id uint64, cause *acker.Cause) {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.byKey[key]
	if l == nil {
		t.made++
		l = &lane{key: key, number: t.made, fenced: true}
		t.lanes.Add(1)
		t.delayed.Add(l, due)
		if key != "" {
			t.byKey[key] = l
			t.blocking.Store(true)
		}
	}
	if id != 0 && !l.returns {
		l.returns, l.fenced, t.unfenced, t.failed = true, false, append(t.unfenced, l), append(t.failed, id)
	}
	if d != nil {
		if len(l.lists[Handed]) == 0 {
			l.cause = cause
		}
		t.append(l, Handed, d)
	}
}

// Restore adds tuples that are due at once, in their order. It is called before the task runs.
func (t *Tuples) Restore(list []transfer.Delivery) {
	if len(list) == 0 {
		return
	}
	l := &lane{fenced: true}
	for i := range list {
		t.append(l, Handed, &list[i])
	}
	t.lanes.Add(1)
	t.due = append(t.due, l)
}

// Withhold adds a tuple behind the others of its key. It returns false, and does nothing, if the key is not blocked.
func (t *Tuples) Withhold(key string, place Place, d *transfer.Delivery) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	l := t.byKey[key]
	if l != nil {
		t.append(l, place, d)
	}
	return l != nil
}

func (t *Tuples) append(l *lane, place Place, d *transfer.Delivery) {
	l.lists[place] = append(l.lists[place], *d)
	t.count(d, 1)
}

func (t *Tuples) count(d *transfer.Delivery, sign int64) {
	t.size.Add(sign)
	t.bytes.Add(sign * int64(len(d.Tuple.JSON)+len(d.Tuple.Packed)))
}

// Fence records which tuples of the keys that are blocked now the process may still return: inFlight returns their IDs by key. The
// goroutine that hands tuples to the process calls it between two of them. It returns the IDs of the tuples whose failures have blocked keys
// since the last call. The process has to be told of each before it gets another tuple, so that it stops returning the tuples of these keys.
func (t *Tuples) Fence(inFlight func() map[string][]uint64) (failed []uint64) {
	t.mu.Lock()
	lanes, failed := t.unfenced, t.failed
	t.unfenced, t.failed = nil, nil
	t.mu.Unlock()
	if len(lanes) == 0 {
		return nil
	}
	ids := inFlight() // without the lock, because Add is called with that of the tuples in flight
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range lanes {
		l.fenced, l.awaited = true, ids[l.key]
	}
	return failed
}

// Take removes the tuples whose delay is over, or with all set those with any delay, unless the process may still return some of
// their key. inFlight reports whether the tuple with an ID is unanswered. The goroutine that calls Fence calls it.
func (t *Tuples) Take(all bool, inFlight func(id uint64) bool) (r Released) {
	t.mu.Lock()
	t.due = append(t.due, t.delayed.Take(all)...)
	due := t.due
	t.mu.Unlock()
	for _, l := range due {
		for len(l.awaited) > 0 && !inFlight(l.awaited[0]) {
			l.awaited = l.awaited[1:]
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.due = slices.DeleteFunc(t.due, func(l *lane) bool {
		if !l.fenced || len(l.awaited) > 0 {
			return false
		}
		if t.Separates && !r.admits(l) {
			r.More = true
			return false
		}
		if f, ok := l.failed(); ok {
			f.Index = len(r.Tuples)
			r.Failed = append(r.Failed, f)
		}
		r.Tuples = append(append(r.Tuples, l.lists[Handed]...), l.lists[Admitted]...)
		r.Unadmitted = append(r.Unadmitted, l.lists[Unadmitted]...)
		if l.key != "" {
			r.Keys = append(r.Keys, l.key)
			delete(t.byKey, l.key)
		}
		t.lanes.Add(-1)
		return true
	})
	for _, list := range [][]transfer.Delivery{r.Tuples, r.Unadmitted} {
		for i := range list {
			t.count(&list[i], -1)
		}
	}
	t.blocking.Store(len(t.byKey) > 0)
	return r
}

// Lists returns all tuples by their places, in order within each key, without removing them. Nobody changes the lists later.
func (t *Tuples) Lists() (lists [places][][]transfer.Delivery) {
	t.each(func(l *lane) {
		for place, list := range l.lists {
			if len(list) > 0 {
				lists[place] = append(lists[place], list)
			}
		}
	})
	return lists
}

// Values returns all tuples in no particular order, without removing them.
func (t *Tuples) Values() (all []transfer.Delivery) {
	t.each(func(l *lane) { all = append(all, slices.Concat(l.lists[:]...)...) })
	return all
}

// Failed returns the tuples that wait for another attempt after a failure.
func (t *Tuples) Failed() (all []Failed) {
	t.each(func(l *lane) {
		if f, ok := l.failed(); ok {
			all = append(all, f)
		}
	})
	return all
}

// Hurry ends the delay of the failed tuples for which chosen returns true.
func (t *Tuples) Hurry(chosen func(*Failed) bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.delayed.Hurry(func(l *lane) bool {
		f, ok := l.failed()
		return ok && chosen(&f)
	})
}

// each calls f with all lanes, oldest first.
func (t *Tuples) each(f func(*lane)) {
	if t.Empty() {
		return
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	lanes := append(t.delayed.Values(), t.due...)
	slices.SortFunc(lanes, func(a, b *lane) int { return cmp.Compare(a.number, b.number) })
	for _, l := range lanes {
		f(l)
	}
}
