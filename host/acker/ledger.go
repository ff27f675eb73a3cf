package acker

import (
	"errors"
	"math"
	"slices"
)

var (
	// ErrTaken is returned by Open for a root that is open already, or whose place another open root has. The caller goes on with
	// the next sequence number.
	ErrTaken = errors.New("the root's place is taken")
	// ErrNoRoot is returned by Open for the zero Root.
	ErrNoRoot = errors.New("no root")
)

// DefaultTick is the default of Options.Tick.
const DefaultTick = 100

// Options configure a Ledger. The zero value is valid.
type Options struct {
	// Tick is the granularity of timeouts, in the unit of the caller's times; 0: DefaultTick. If Advance is called at the times
	// that Next returns, a root times out less than one Tick after its deadline, and never before it.
	Tick int64
}

// Ledger holds the open roots of one task, whose sequence numbers should follow each other: the place of a root is its number
// modulo the number of places, so it is found without a search. O is what the caller gets back when a root ends, such as a
// spout's message. It is stored inline. One goroutine at a time uses a Ledger. The cost of a call does not depend on the number
// of open roots, except for Advance and FailAll. The memory of ended roots is reused.
type Ledger[O any] struct {
	tick    int64
	places  []int32 // slots by sequence number modulo their number, a power of two; 0: free
	open    int
	more    int        // sum of entry.more
	stalled int        // messages of the roots with retries
	retried int        // sum of entry.retried
	entries []entry[O] // entries[0] is unused, because slot 0 means none, here and in the wheel
	free    []int32
	wheel   wheel
	ended   []Outcome[O]
	counts  Counts
}

// minPlaces is the number of places of a new ledger.
const minPlaces = 64

type entry[O any] struct {
	root    Root
	xor     uint64
	opened  int64
	closed  bool
	more    int32 // see Outcome.More
	retried int32 // see Ledger.Retries
	owner   O
}

// New returns an empty ledger.
func New[O any](o Options) *Ledger[O] {
	if o.Tick <= 0 {
		o.Tick = DefaultTick
	}
	return &Ledger[O]{tick: o.Tick, places: make([]int32, minPlaces), entries: make([]entry[O], 1)}
}

// Open adds a root. The caller must do so before it sends any tuple of it. The root times out after deadline (0: never), and
// cannot be acked before Close. With an error, such as ErrTaken, Open has changed nothing.
func (l *Ledger[O]) Open(r Root, owner O, now, deadline int64) error {
	_, err := l.enter(r, owner, now, deadline)
	return err
}

// Begin combines Open, Xor for each edge, and Close, for callers that know all edges of the root's own tuples. xor is the XOR of
// their IDs. If it is 0, the root is acked at once.
func (l *Ledger[O]) Begin(r Root, xor uint64, owner O, now, deadline int64) error {
	slot, err := l.enter(r, owner, now, deadline)
	if err != nil {
		return err
	}
	e := &l.entries[slot]
	e.xor, e.closed = xor, true
	l.settle(slot, now)
	return nil
}

func (l *Ledger[O]) enter(r Root, owner O, now, deadline int64) (slot int32, err error) {
	if r == 0 {
		return 0, ErrNoRoot
	}
	if 2*(l.open+1) > len(l.places) {
		l.grow()
	}
	place := l.place(r)
	if *place != 0 {
		return 0, ErrTaken
	}
	slot = l.take()
	*place = slot
	l.open++
	l.entries[slot] = entry[O]{root: r, opened: now, owner: owner}
	if deadline != 0 {
		l.wheel.set(slot, l.ticksUp(deadline), l.ticks(now))
	}
	l.counts.Opened++
	return slot, nil
}

// Xor updates a root. The root's task passes the ID of each edge that it sends, and other tasks pass the result of an ack (see
// Lineage.Ack). It returns false if the root has ended, and counts the update as late.
func (l *Ledger[O]) Xor(r Root, v uint64, now int64) bool {
	slot := l.find(r)
	if slot == 0 {
		l.counts.Late++
		return false
	}
	l.entries[slot].xor ^= v
	l.settle(slot, now)
	return true
}

// Close records that the root's task sends no more tuples of it. The root is acked as soon as its XOR is zero, which may be at
// once. Close returns false if the root has ended. It may be called twice.
func (l *Ledger[O]) Close(r Root, now int64) bool {
	slot := l.find(r)
	if slot == 0 {
		return false
	}
	l.entries[slot].closed = true
	l.settle(slot, now)
	return true
}

// CloseShared combines Xor and Close for a root that stands for more messages than one, which all counts include. If the root has ended, these
// count as failed.
func (l *Ledger[O]) CloseShared(r Root, xor uint64, more int32, now int64) {
	l.counts.Opened += uint64(more)
	slot := l.find(r)
	if slot == 0 {
		l.counts.Failed += uint64(more)
		return
	}
	e := &l.entries[slot]
	e.xor, e.closed, e.more, l.more = e.xor^xor, true, e.more+more, l.more+int(more)
	if e.retried > 0 {
		l.stalled += int(more)
	}
	l.settle(slot, now)
}

// Fail ends a root as failed, or as timed out if the cause says so, whether it is closed or not. It returns false if the root has ended,
// and counts that as late.
func (l *Ledger[O]) Fail(r Root, cause *Cause, now int64) bool {
	slot := l.find(r)
	if slot == 0 {
		l.counts.Late++
		return false
	}
	kind := Failed
	if cause.TimedOut() {
		kind = TimedOut
	}
	l.end(slot, kind, cause, now)
	return true
}

// Apply carries out an Update by Fail or Xor, and returns their result.
func (l *Ledger[O]) Apply(u Update, now int64) bool {
	if u.Failed {
		return l.Fail(u.Root, u.Cause, now)
	}
	if u.Xor == 0 {
		l.noteRetry(u.Root)
	}
	return l.Xor(u.Root, u.Xor, now)
}

func (l *Ledger[O]) noteRetry(r Root) {
	slot := l.find(r)
	if slot == 0 {
		return
	}
	e := &l.entries[slot]
	if e.retried == 0 {
		l.stalled += 1 + int(e.more)
	}
	e.retried++
	l.retried++
}

// Retries returns how many tuples of open roots a bolt retries, and how many messages these roots stand for. A bolt
// reports each such tuple by an Update that has only a root.
func (l *Ledger[O]) Retries() (tuples, messages int) { return l.retried, l.stalled }

// Cancel removes a root without an outcome. It returns false if the root has ended.
func (l *Ledger[O]) Cancel(r Root) bool {
	slot := l.find(r)
	if slot == 0 {
		return false
	}
	l.counts.Canceled += 1 + uint64(l.entries[slot].more)
	l.release(slot)
	return true
}

// FailAll ends every open root as failed, in ascending order.
func (l *Ledger[O]) FailAll(cause *Cause, now int64) {
	roots := make([]Root, 0, l.open)
	for _, e := range l.entries {
		if e.root != 0 {
			roots = append(roots, e.root)
		}
	}
	slices.Sort(roots)
	for _, r := range roots {
		l.end(l.find(r), Failed, cause, now)
	}
}

// Advance ends the roots whose deadline has passed, the earliest first. Its cost depends only on how many these are. It does
// nothing if now is before that of an earlier call.
func (l *Ledger[O]) Advance(now int64) {
	to := l.ticks(now)
	for slot := l.wheel.pop(to); slot != 0; slot = l.wheel.pop(to) {
		l.end(slot, TimedOut, nil, now)
	}
}

// Next returns when Advance should be called next, which is never before now. ok is false if no open root has a deadline. That
// call may end nothing, because deadlines that are far away are approached in several steps.
func (l *Ledger[O]) Next(now int64) (at int64, ok bool) {
	start, ok := l.wheel.next()
	if !ok {
		return 0, false
	}
	if start > math.MaxInt64/uint64(l.tick) {
		return math.MaxInt64, true
	}
	return max(now, int64(start)*l.tick), true
}

// Outcomes appends the roots that have ended since the last call to dst, in the order of their ends, and returns it.
func (l *Ledger[O]) Outcomes(dst []Outcome[O]) []Outcome[O] {
	dst = append(dst, l.ended...)
	clear(l.ended) // do not keep the owners alive
	l.ended = l.ended[:0]
	return dst
}

// Ended returns the roots that have ended since the last call of Outcomes. They are valid until the next call of any method.
func (l *Ledger[O]) Ended() []Outcome[O] { return l.ended }

// Has reports whether a root is open.
func (l *Ledger[O]) Has(r Root) bool { return l.find(r) != 0 }

// Owner returns the owner of an open root.
func (l *Ledger[O]) Owner(r Root) (owner O, ok bool) {
	if slot := l.find(r); slot != 0 {
		return l.entries[slot].owner, true
	}
	return owner, false
}

// Owners yields the open roots in no particular order, each with its owner, which the caller may change.
func (l *Ledger[O]) Owners(yield func(Root, *O) bool) {
	for i := range l.entries {
		if e := &l.entries[i]; e.root != 0 && !yield(e.root, &e.owner) {
			return
		}
	}
}

// Len returns the number of messages that the open roots stand for.
func (l *Ledger[O]) Len() int { return l.open + l.more }

// Counts returns the totals since the ledger was created.
func (l *Ledger[O]) Counts() Counts { return l.counts }

func (l *Ledger[O]) settle(slot int32, now int64) {
	if e := &l.entries[slot]; e.closed && e.xor == 0 {
		l.end(slot, Acked, nil, now)
	}
}

func (l *Ledger[O]) end(slot int32, kind Kind, cause *Cause, now int64) {
	e := &l.entries[slot]
	age := max(0, now-e.opened)
	l.ended = append(l.ended, Outcome[O]{Root: e.root, Owner: e.owner, Kind: kind, More: e.more, Cause: cause, Age: age})
	switch messages := 1 + uint64(e.more); kind {
	case Acked:
		l.counts.Acked += messages
	case Failed:
		l.counts.Failed += messages
	case TimedOut:
		l.counts.TimedOut += messages
	}
	l.release(slot)
}

// place returns the place of a root, which another root may have.
func (l *Ledger[O]) place(r Root) *int32 { return &l.places[uint64(r)&uint64(len(l.places)-1)] }

// find returns the slot of a root, or 0.
func (l *Ledger[O]) find(r Root) int32 {
	slot := *l.place(r)
	if l.entries[slot].root != r {
		return 0
	}
	return slot
}

// grow doubles the number of places. Roots that had different places still have.
func (l *Ledger[O]) grow() {
	l.places = make([]int32, 2*len(l.places))
	for slot := range l.entries {
		if r := l.entries[slot].root; r != 0 {
			*l.place(r) = int32(slot)
		}
	}
}

func (l *Ledger[O]) take() int32 {
	if n := len(l.free); n > 0 {
		slot := l.free[n-1]
		l.free = l.free[:n-1]
		return slot
	}
	l.entries = append(l.entries, entry[O]{})
	return int32(len(l.entries) - 1)
}

func (l *Ledger[O]) release(slot int32) {
	l.wheel.stop(slot)
	if e := &l.entries[slot]; e.retried > 0 {
		l.stalled -= 1 + int(e.more)
		l.retried -= int(e.retried)
	}
	*l.place(l.entries[slot].root) = 0
	l.open, l.more = l.open-1, l.more-int(l.entries[slot].more)
	l.entries[slot] = entry[O]{}
	l.free = append(l.free, slot)
}

// ticks returns a time in ticks, rounded down. Deadlines use ticksUp, because a root must not time out early.
func (l *Ledger[O]) ticks(at int64) uint64 { return uint64(max(0, at) / l.tick) }

func (l *Ledger[O]) ticksUp(at int64) uint64 {
	t := l.ticks(at)
	if at > 0 && at%l.tick != 0 {
		t++
	}
	return t
}
