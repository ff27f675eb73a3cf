// Package tree tracks the tuple trees that one task begins: their messages, their acks and timeouts, and the event times that they hold back.
// It puts a lock and a clock around the pure cores acker and progress.
package tree

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/notify"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/host/trace"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/value/cacheline"
)

// Tracker is the ledger of one spout task. The spout opens trees, and bolts of all tasks update them. Bolts never wait for the
// ledger: they post updates, which the next holder of the lock applies. That is the spout while it works, otherwise the bolt
// itself, unless it has manyUpdates. (With one plain lock, a spout and two bolts at full speed spent a third of their time waiting for it.)
type Tracker struct {
	task      int
	timeout   int64 // in us; 0: none
	Wake      chan struct{}
	Now       func() int64 // monotonic time in us
	waiting   atomic.Bool  // the spout waits for wake
	hasPosted atomic.Bool  // posted may not be empty

	mu      sync.Mutex // guards the fields up to the next empty line; see lock and unlock
	ledger  *acker.Ledger[Message]
	seq     uint64
	random  *rand.PCG
	Sample  *trace.Sampler   // nil: no tree is traced
	Origin  *progress.Origin // the watermark; nil: nobody wants to know
	Fields  bool             // times come from a field (gstorm.time.field); tuples without it do not move time
	settled int              // how many of the ledger's ended trees the origin has been told of
	Epoch   int64            // when now was 0, in ms since 1970
	fetched int              // how many outcomes Outcomes has returned
	spare   []acker.Update
	replays map[acker.Root]string // IDs of the dead letters whose replays have begun: see SealReplays
	// Ceiling is how far the event time of a tuple can advance the origin. Beyond it only reach does, for a bolt or a partitioned spout.
	Ceiling  int64
	advanced int64
	// untold is set while the task has not been told of a failure. What it emits then is not the failed tuple, unless message.again is set.
	untold atomic.Bool
	Final  bool // failed tuples are never emitted again
	Exact  bool // message.again is set for all tuples that have failed before

	post   sync.Mutex // guards posted
	posted []acker.Update
}

// NewTracker returns the tracker of a task. Trees fail after timeout; 0: never. now returns a monotonic time in microseconds.
func NewTracker(task int, timeout time.Duration, now func() int64, seed uint64) *Tracker {
	tick := ExpiryInterval(timeout)
	return &Tracker{
		task: task, timeout: timeout.Microseconds(), Wake: make(chan struct{}, 1), Now: now,
		ledger: acker.New[Message](acker.Options{Tick: tick.Microseconds()}),
		seq:    seed, random: cacheline.New(*rand.NewPCG(seed, uint64(task))), Ceiling: math.MaxInt64, advanced: math.MinInt64,
	}
}

// ExpiryInterval returns how often trees with a timeout have to be checked for it.
func ExpiryInterval(timeout time.Duration) time.Duration {
	return min(max(timeout/16, 10*time.Millisecond), time.Second)
}

// Open begins a tree with n tuples, and appends their lineages to edges. A tree without tuples is acked at
// once. at is the event time of the tuples; 0: the present.
func (t *Tracker) Open(m Message, at int64, n int, edges []acker.Lineage) []acker.Lineage {
	return t.OpenMarked(t.Now(), m, at, 0, n, edges)
}

// OpenMarked is open for tuples with a watermark; 0: none. now is the tracker's time.
func (t *Tracker) OpenMarked(now int64, m Message, at, watermark int64, n int, edges []acker.Lineage) []acker.Lineage {
	return t.open(now, m, at, watermark, n, edges, false)
}

// times returns the event time of a tuple for which at was given, and how far it advances the origin.
func (t *Tracker) times(now, at int64) (_, reached int64) {
	switch {
	case at == 0 && t.Fields:
		return t.Present(now), math.MinInt64
	case at == 0:
		at = t.Present(now)
	case acker.IsCall(at):
		return at, math.MinInt64
	}
	return at, min(at, t.Ceiling)
}

// open is OpenMarked. With sampled set, the sampler has chosen the tree already.
func (t *Tracker) open(now int64, m Message, at, watermark int64, n int, edges []acker.Lineage, sampled bool) []acker.Lineage {
	deadline := int64(0)
	if t.timeout > 0 {
		deadline = now + t.timeout
	}
	from := len(edges)
	t.lock()
	if t.Origin != nil {
		var reached int64
		if at, reached = t.times(now, at); m.Again || t.Origin.Owes() && !t.Exact && !t.untold.Load() {
			m.span, watermark = t.Origin.Begin(t.Present(now), reached), 0 // a retry is not late for what has come since
		} else {
			m.span = t.Origin.BeginNew(t.Present(now), reached)
		}
	}
	traced := sampled || n > 0 && t.Sample.Take(now, m.repeatKey)
	for {
		t.seq++
		root, xor := acker.NewRoot(t.task, t.seq), uint64(0)
		if traced {
			root = root.Mark()
		}
		edges = edges[:from]
		for range n {
			id, place := t.random.Uint64(), int64(0)
			if m.Returnable && n == 1 {
				id = acker.SoleEdge(root)
			} else if m.Unreliable {
				place = acker.PlaceUnreliable
			}
			xor ^= id
			edges = append(edges, acker.First(acker.Edge{Root: root, ID: id}, at, watermark, place))
		}
		if t.ledger.Begin(root, xor, m, now, deadline) == nil {
			if t.replays != nil && m.Replay() {
				t.replays[root] = m.Kept.Letter
			}
			break
		} // an old tree has the place of this number
	}
	t.unlock()
	if n == 0 {
		t.Signal()
	}
	return edges
}

// Ended tells the sampler how a tree has ended, for the next emission of its message.
func (t *Tracker) Ended(o *acker.Outcome[Message]) {
	if t.Sample == nil || o.Kind == acker.Acked && !o.Root.Traced() {
		return
	}
	t.lock()
	defer t.unlock()
	if o.Kind == acker.Acked {
		t.Sample.Acked(o.Owner.repeatKey())
	} else {
		t.Sample.Failed(o.Owner.repeatKey())
	}
}

// Refuse begins and fails a tree whose first tuple could not be sent.
func (t *Tracker) Refuse(m Message, cause *acker.Cause) {
	now := t.Now()
	t.lock()
	if t.Origin != nil {
		m.span = t.Origin.Begin(t.Present(now), math.MinInt64)
	}
	for {
		t.seq++
		root := acker.NewRoot(t.task, t.seq)
		if t.ledger.Open(root, m, now, 0) == nil {
			t.ledger.Fail(root, cause, now)
			break
		}
	}
	t.unlock()
	t.Signal()
}

// Present returns a time of the tracker's clock in milliseconds since 1970.
func (t *Tracker) Present(now int64) int64 { return t.Epoch + now/1000 }

// settleTimes tells the origin of the trees that have ended since the last call. It counts on failed tuples to be emitted again.
func (t *Tracker) settleTimes() {
	for _, o := range t.ledger.Ended()[t.settled:] {
		if o.Kind == acker.Acked || o.Owner.Silent() || o.Owner.Carried || o.Owner.Replay() || o.Owner.called() || t.Final {
			t.Origin.Ended(o.Owner.span)
		} else {
			t.Origin.Failed(o.Owner.span)
			t.untold.Store(true)
		}
		t.settled++
	}
}

// Notified records that the task has been told of all trees that outcomes has returned.
func (t *Tracker) Notified() {
	if t.untold.Load() {
		t.lock()
		defer t.unlock()
		t.untold.Store(slices.ContainsFunc(t.ledger.Ended()[:t.settled], func(o acker.Outcome[Message]) bool { return o.Kind != acker.Acked }))
	}
}

// Watermark returns the watermark of the task once all its trees have ended.
func (t *Tracker) Watermark() int64 {
	t.lock()
	defer t.unlock()
	return t.Origin.Watermark()
}

// Reached returns the latest event time that the task's watermark may follow; math.MinInt64: there is none.
func (t *Tracker) Reached() int64 {
	t.lock()
	defer t.unlock()
	return t.Origin.Reached()
}

// Forget records that a number of failed tuples will not be emitted again.
func (t *Tracker) Forget(n int) {
	if t.Origin != nil && n > 0 {
		t.lock()
		defer t.unlock()
		t.Origin.Forget(n)
	}
}

// Reach records that no tuple older than at will be emitted.
func (t *Tracker) Reach(at int64) {
	t.lock()
	defer t.unlock()
	t.Origin.Reach(at)
	t.advanced = max(t.advanced, at)
}

// Advanced returns the highest argument of Reach; math.MinInt64: there was none.
func (t *Tracker) Advanced() int64 {
	t.lock()
	defer t.unlock()
	return t.advanced
}

// FinishTime records that nothing will be emitted any more.
func (t *Tracker) FinishTime() {
	if t.Origin == nil {
		return
	}
	t.lock()
	defer t.unlock()
	t.settleTimes()
	t.Origin.Finish()
}

// ReportTime returns the watermark. idle says that there has been no tuple for a while.
func (t *Tracker) ReportTime(idle bool) progress.Report {
	t.lock()
	defer t.unlock()
	t.settleTimes()
	if !t.Fields {
		t.Origin.Reach(t.Present(t.Now()))
	}
	if idle {
		t.Origin.Rest()
	}
	report := progress.Report{Task: t.task, Low: t.Origin.Low(), Idle: idle && t.Origin.Idle(), Reached: progress.End}
	if t.Fields && report.Low != progress.End { // others have no backlog to emit
		report.Reached = t.Origin.Reached()
	}
	return report
}

// A bolt that posts at least manyUpdates wakes a waiting spout instead of applying them itself. Such a bolt is busy, and often limits the rate.
const manyUpdates = 8

// Apply posts the updates of bolts.
func (t *Tracker) Apply(updates []acker.Update) {
	t.post.Lock()
	t.posted = append(t.posted, updates...)
	t.post.Unlock()
	// a holder of the lock that misses hasPosted here checks it again when it unlocks, and a spout when it begins to wait
	t.hasPosted.Swap(true)
	switch {
	case !t.waiting.Load():
	case len(updates) >= manyUpdates:
		t.Signal()
	case t.mu.TryLock():
		t.unlock()
	}
}

// BeginWait must be called before the spout's loop waits for wake, and EndWait after that.
func (t *Tracker) BeginWait() {
	t.waiting.Swap(true)
	if t.hasPosted.Load() {
		t.lock()
		t.unlock()
	}
}

// EndWait ends what BeginWait has begun.
func (t *Tracker) EndWait() { t.waiting.Store(false) }

// lock locks the ledger and applies the posted updates.
func (t *Tracker) lock() {
	t.mu.Lock()
	t.applyPosted()
}

// unlock unlocks the ledger. It first applies updates that nobody else would.
func (t *Tracker) unlock() {
	for {
		t.applyPosted()
		t.mu.Unlock()
		if !t.hasPosted.Load() || !t.waiting.Load() || !t.mu.TryLock() {
			return
		}
	}
}

// applyPosted applies the posted updates.
func (t *Tracker) applyPosted() {
	if !t.hasPosted.Load() {
		return
	}
	t.hasPosted.Store(false)
	t.post.Lock()
	t.posted, t.spare = t.spare[:0], t.posted
	t.post.Unlock()
	now, before := t.Now(), t.ledger.Len()
	_, stalled := t.ledger.Retries()
	for i := range t.spare {
		t.ledger.Apply(t.spare[i], now)
	}
	clear(t.spare) // do not keep the causes alive
	if _, more := t.ledger.Retries(); t.ledger.Len() < before || more > stalled {
		t.Signal()
	}
}

// Advance ends the trees whose timeout has passed.
func (t *Tracker) Advance() {
	now := t.Now()
	t.lock()
	before := t.ledger.Len()
	t.ledger.Advance(now)
	ended := t.ledger.Len() < before
	t.unlock()
	if ended {
		t.Signal()
	}
}

// Restart fails every tree, because the spout's process has died and another one continues.
func (t *Tracker) Restart(cause *acker.Cause) {
	t.FailAll(cause)
	if t.Origin != nil && t.Fields {
		t.lock()
		defer t.unlock()
		t.settleTimes()
		t.Origin.Restart()
	}
}

// Fail fails a tree, if it is open.
func (t *Tracker) Fail(root acker.Root, cause *acker.Cause) {
	t.lock()
	t.ledger.Fail(root, cause, t.Now())
	t.unlock()
	t.Signal()
}

// FailAll fails every tree.
func (t *Tracker) FailAll(cause *acker.Cause) {
	t.lock()
	t.ledger.FailAll(cause, t.Now())
	t.unlock()
	t.Signal()
}

// Outcomes appends the trees that have ended since the last call to dst.
func (t *Tracker) Outcomes(dst []acker.Outcome[Message]) []acker.Outcome[Message] {
	t.lock()
	defer t.unlock()
	if t.Origin != nil {
		t.settleTimes()
		t.settled = 0
	}
	t.forgetFailedReplays()
	t.fetched += len(t.ledger.Ended())
	return t.ledger.Outcomes(dst)
}

// OutcomesSoFar returns how many outcomes Outcomes has returned or would return now.
func (t *Tracker) OutcomesSoFar() int {
	t.lock()
	defer t.unlock()
	return t.fetched + len(t.ledger.Ended())
}

// Has reports whether a tree is open.
func (t *Tracker) Has(root acker.Root) bool {
	t.lock()
	defer t.unlock()
	return t.ledger.Has(root)
}

// Owner returns the message of an open tree; the zero value if there is none.
func (t *Tracker) Owner(root acker.Root) Message {
	t.lock()
	defer t.unlock()
	m, _ := t.ledger.Owner(root)
	return m
}

// Carry sets Message.Carried for the open trees that are chosen and do not have it yet, and returns acks for them. Trees that a
// bolt may still return to the spout are left out, unless the checkpoint is the last one.
func (t *Tracker) Carry(last bool, chosen func(*Message) bool) (acks []acker.Outcome[Message]) {
	t.lock()
	defer t.unlock()
	for root, m := range t.ledger.Owners {
		if !m.Carried && chosen(m) && (last || !t.ledger.Sole(root)) {
			acks = append(acks, acker.Outcome[Message]{Root: root, Owner: *m, Kind: acker.Acked})
			m.Carried = true
		}
	}
	return acks
}

// Position returns where the tuple of an open tree is in its source; "": unknown. place is that of its lineage.
func (t *Tracker) Position(root acker.Root, place int64) string {
	t.lock() // a checkpoint asks while the tree can end, and its block be reused
	defer t.unlock()
	m, _ := t.ledger.Owner(root)
	return m.Position(place)
}

// Position returns where a tuple of the message is in its source; "": unknown. place is its index in a block.
func (m *Message) Position(place int64) string {
	switch placed, isPlaced := m.Value.(interface{ Place() string }); {
	case m.Replay():
		return m.Kept.Position
	case m.Source == nil || m.called():
		return ""
	case m.File != nil:
		return fmt.Sprintf("%s, line %d", *m.File, m.Line+place)
	case m.Block != nil:
		return m.Block.Place(int(place))
	case isPlaced:
		return placed.Place()
	case m.Silent():
		return ""
	}
	return "message " + m.Text()
}

// Pending returns how many trees are open.
func (t *Tracker) Pending() int {
	t.lock()
	defer t.unlock()
	return t.ledger.Len()
}

// Load returns the number of pending messages in trees without retries, and the number of those that are retried: see acker.Ledger.Retries.
func (t *Tracker) Load() (moving, retried int) {
	t.lock()
	defer t.unlock()
	retried, stalled := t.ledger.Retries()
	return t.ledger.Len() - stalled, min(retried, stalled)
}

// Unsettled returns how many trees are open, or have ended since the last call of outcomes.
func (t *Tracker) Unsettled() int {
	t.lock()
	defer t.unlock()
	return t.ledger.Len() + len(t.ledger.Ended())
}

// Counts returns the counts of the ledger, and the number of open trees.
func (t *Tracker) Counts() (acker.Counts, int) {
	t.lock()
	defer t.unlock()
	return t.ledger.Counts(), t.ledger.Len()
}

// Signal wakes the spout's loop, because trees may have ended.
func (t *Tracker) Signal() { notify.Send(t.Wake) }

// DescribeTime sets which trees the time of the task waits for, and returns its low time.
func (t *Tracker) DescribeTime(to *stats.TaskTime) (low int64) {
	t.lock()
	defer t.unlock()
	open, failed, since := t.Origin.Oldest()
	if to.Open, to.Failed = open, failed; open+failed > 0 {
		to.Since = time.UnixMilli(since)
	}
	return t.Origin.Low()
}
