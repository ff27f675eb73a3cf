package intake

import (
	"math"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/stopwatch"
	"github.com/gstorm/gstorm/host/transfer"
)

// maxUntracked limits how many unanswered tuples without a tree a task remembers to measure their latency. Otherwise a bolt that
// never acks would fill the memory.
const maxUntracked = 16384

// sweptPerTuple is how many old IDs are looked at for each new tuple. More than one, so that the search catches up.
const sweptPerTuple = 4

// Tuple is a tuple that a component has received and not yet answered.
type Tuple struct {
	Lineage acker.Lineage
	Since   time.Time // when it was handed over
	Input   *Input    // by which it came
	// Again is what the component gets if it fails the tuple or dies with it; nil: nothing. Its lineage is not set.
	Again *transfer.Delivery
	// Values is the tuple itself, if it may have to be shown and Again is nil; otherwise nil.
	Values *gstorm.Tuple
	// Block has the rows of a tuple that stands for several, in place of Again; otherwise nil.
	Block *Block
	// Partial is set if a part of its effects was applied before it came into the table.
	Partial bool
	acc     uint64 // XOR of the edges that were emitted from it
	id      uint64
}

// HadEffects reports whether something that derives from the tuple was sent or applied, which would be repeated with the tuple.
func (t *Tuple) HadEffects() bool { return t.Partial || t.acc != 0 && t.Block == nil }

// InFlight is the table of the unanswered tuples of one task's component, by ID. It may be used by any goroutine: for child
// processes the writer adds tuples and the reader removes them.
type InFlight struct {
	mu      sync.Mutex // guards all below
	next    uint64     // the next ID; IDs are never reused, not even after a restart
	oldest  uint64     // no lower ID is in tuples
	tuples  table
	counted int              // number of tuples without ticks
	more    int              // by how many the rows of blocks exceed the number of blocks
	busy    *stopwatch.Watch // runs while a handler may run for tuples; nil: not measured
	anchors []acker.Anchor   // scratch memory
	added   uint64           // ID of the newest tuple or tick
	ticks   int              // number of ticks since the newest tuple or answer
	asked   uint64           // ID of the newest heartbeat
	done    uint64           // handlers of all tuples with lower IDs have returned
	idle    uint64           // nothing works on tuples with lower IDs any more

	numbered []uint64 // the IDs of the numbered blocks, in order

	first     uint64 // no lower ID is in tuples, but for ticks
	lastTuple uint64 // ID of the newest tuple

	forgotten     uint64 // number of tuples that were dropped because of maxUntracked, and whose answers are still to come
	lastForgotten uint64 // ID of the newest of them
	forgotTuple   bool   // not all of them were ticks
	omitsAcks     bool   // see AllowForgetting

	timeouts timeouts
}

// NewInFlight returns an empty table. messageTimeout is the limit of Expire; 0: none. A tuple that has timed out is dropped after
// as long again. busy runs while there are tuples, until their handlers have returned; nil: it is not measured.
func NewInFlight(messageTimeout time.Duration, busy *stopwatch.Watch) *InFlight {
	return &InFlight{timeouts: timeouts{limit: messageTimeout}, busy: busy, next: 1, oldest: 1}
}

// NextID returns the ID that the next tuple will get, unless HeartbeatID is called first. Only the goroutine that adds tuples can rely on it.
func (f *InFlight) NextID() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.next
}

// Add records tuples that are about to be handed over. They get consecutive IDs, of which it returns the first.
func (f *InFlight) Add(tuples ...Tuple) (first uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	first = f.next
	for i := range tuples {
		t := &tuples[i]
		last := f.next + uint64(t.IDs()) - 1
		if t.Block != nil && t.Block.Numbered {
			f.numbered = append(f.numbered, f.next)
		}
		if t.Input.Tick {
			f.ticks++
		} else {
			f.counted++
			f.ticks, f.lastTuple = 0, last
		}
		f.tuples.add(f.next, t)
		f.more += t.Len() - 1
		f.added, f.next = last, last+1
	}
	if f.counted > 0 && len(tuples) > 0 {
		f.busy.StartAt(tuples[0].Since)
	}
	f.sweep(sweptPerTuple * len(tuples))
	return first
}

// Hold is Add for a tuple that the component already has. acc is the XOR of the edges that it has emitted from it.
func (f *InFlight) Hold(t Tuple, acc uint64) uint64 {
	t.acc = acc
	return f.Add(t)
}

// HeartbeatID returns an ID for a heartbeat. It is higher than those of all tuples before it.
func (f *InFlight) HeartbeatID() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	id := f.next
	f.next++
	f.asked = id
	return id
}

// sweep drops entries that nobody will answer any more, oldest first. It looks at no more than most IDs.
func (f *InFlight) sweep(most int) {
	for range most {
		e := f.tuples.get(f.oldest)
		switch {
		case f.oldest >= f.next:
			return
		case e == nil:
		case e.Lineage.Tracked():
			if f.oldest > f.timeouts.forget {
				return
			}
			f.drop(e)
		case f.tuples.n > maxUntracked && f.mayForget(e):
			f.forgotten++
			f.forgotTuple = f.forgotTuple || !e.Input.Tick
			f.lastForgotten = f.oldest
			f.drop(e)
		default:
			return
		}
		f.oldest++
	}
}

func (f *InFlight) drop(e *Tuple) {
	if !e.Input.Tick {
		if f.counted--; f.counted == 0 {
			f.busy.Stop()
		}
	}
	if e.Block != nil {
		f.more -= e.Len() - 1
		f.numbered = slices.DeleteFunc(f.numbered, func(id uint64) bool { return id == e.id })
		e.Block.release()
	}
	f.tuples.remove(e)
}

// Answer removes the tuples with the IDs first to last and calls answered for each, which must neither use the table nor keep e. It returns how
// many of the IDs belong to tuples that are over, because they were answered or dropped before, and how many are unknown, because
// they were never given out. An answer to a tuple that was dropped only to limit the table counts as neither.
func (f *InFlight) Answer(first, last uint64, answered func(id uint64, e *Tuple)) (over, unknown uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if first == 0 { // IDs begin with 1
		unknown, first = 1, 1
	}
	if last >= f.next {
		unknown += last - max(first, f.next) + 1
		last = f.next - 1
	}
	if first < f.oldest && first <= last {
		over = min(last, f.oldest-1) - first + 1
		if first <= f.lastForgotten {
			expected := min(min(last, f.lastForgotten)-first+1, f.forgotten)
			f.forgotten -= expected
			over -= expected
		}
		first = f.oldest
	}
	for id := first; id <= last; id++ {
		if e := f.tuples.get(id); e != nil {
			if !e.Input.Tick {
				f.timeouts.answer(id)
				f.ticks = 0
			}
			answered(id, e)
			f.drop(e)
		} else {
			over++
		}
	}
	if first == f.oldest && first <= last { // answers mostly come in order; sweep can then skip their IDs
		f.oldest = last + 1
	}
	return over, unknown
}

// AnswerBefore is Answer for all tuples with lower IDs, oldest first.
func (f *InFlight) AnswerBefore(id uint64, answered func(e *Tuple)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for ; f.oldest < min(id, f.next); f.oldest++ {
		if e := f.tuples.get(f.oldest); e != nil {
			answered(e)
			f.drop(e)
		}
	}
}

// Drain is AnswerBefore for all tuples, with their IDs.
func (f *InFlight) Drain(answered func(id uint64, e *Tuple)) {
	f.AnswerBefore(math.MaxUint64, func(e *Tuple) { answered(e.id, e) })
}

// Succeed is Extend for the only tuple that is emitted from an anchor, to one task: see acker.Anchor.Successor.
func (f *InFlight) Succeed(id uint64, random rand.Source) acker.Lineage {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.tuples.get(id); e != nil {
		return e.successor(random)
	}
	return acker.Lineage{}
}

func (t *Tuple) successor(random rand.Source) acker.Lineage {
	anchor := acker.Anchor{Lineage: &t.Lineage, Acc: &t.acc}
	return acker.Extend([]acker.Anchor{anchor}, anchor.Successor(random))
}

// Extend appends the lineages of a tuple that is emitted to n tasks with these anchors, one for each task. unknown is the number
// of anchors that are not in the table.
func (f *InFlight) Extend(anchors []uint64, n int, random rand.Source, dst []acker.Lineage) (lineages []acker.Lineage, unknown int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.anchors = f.anchors[:0]
	for _, id := range anchors {
		if e := f.tuples.get(id); e != nil {
			f.anchors = append(f.anchors, acker.Anchor{Lineage: &e.Lineage, Acc: &e.acc})
		} else {
			unknown++
		}
	}
	for range n {
		dst = append(dst, acker.Extend(f.anchors, random))
	}
	return dst, unknown
}

// Time returns the event time of a tuple; 0: it has none, or is not in the table.
func (f *InFlight) Time(id uint64) int64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.tuples.get(id); e != nil {
		return e.Lineage.Time()
	}
	return 0
}

// TracedEdges appends those edges of the given tuples that belong to traced trees.
func (f *InFlight) TracedEdges(ids []uint64, dst []acker.Edge) []acker.Edge {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, id := range ids {
		if e := f.tuples.get(id); e != nil {
			dst = e.Lineage.AppendTraced(dst)
		}
	}
	return dst
}

// Untraced reports whether the given tuples are still in the table and none belongs to a traced tree.
func (f *InFlight) Untraced(ids []uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !slices.ContainsFunc(ids, func(id uint64) bool {
		e := f.tuples.get(id)
		return e == nil || e.Lineage.Traced()
	})
}

// Has reports whether all of the given tuples are still in the table.
func (f *InFlight) Has(ids []uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !slices.ContainsFunc(ids, func(id uint64) bool { return f.tuples.get(id) == nil })
}

// Redeliverable reports whether all of the given tuples are in the table, and come again if they fail. Ticks and calls do not.
func (f *InFlight) Redeliverable(ids []uint64) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return !slices.ContainsFunc(ids, func(id uint64) bool {
		e := f.tuples.get(id)
		return e == nil || e.Again == nil || e.Input.Tick || acker.IsCall(e.Lineage.Time())
	})
}

// Partial reports whether an unanswered tuple has had effects, which it would have again if its component got it again.
func (f *InFlight) Partial() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	for e := range f.tuples.all {
		if !e.Input.Tick && e.HadEffects() {
			return true
		}
	}
	return false
}

// Deliveries returns the tuples that their component can get again, oldest first, with their lineages.
func (f *InFlight) Deliveries() []transfer.Delivery {
	f.mu.Lock()
	defer f.mu.Unlock()
	list := make([]transfer.Delivery, 0, f.counted+f.more)
	add := func(e *Tuple) {
		if e != nil && e.Block != nil {
			list = e.appendRows(list)
		}
		if e != nil && e.Again != nil && !e.Input.Tick {
			list = append(list, transfer.Delivery{Tuple: e.Again.Tuple, Lineage: e.Lineage})
		}
	}
	recent := f.next - min(f.next, uint64(len(f.tuples.places))) // most tuples are among these, and need no sorting
	var older []uint64
	for e := range f.tuples.all {
		if e.id < recent {
			older = append(older, e.id)
		}
	}
	slices.Sort(older)
	for _, id := range older {
		add(f.tuples.get(id))
	}
	for id := max(recent, f.oldest); id < f.next; id++ {
		add(f.tuples.get(id))
	}
	return list
}

// AnswerHandled is Answer for the tuples whose handlers have returned, oldest first.
func (f *InFlight) AnswerHandled(answered func(e *Tuple)) {
	f.mu.Lock()
	done := f.done
	f.mu.Unlock()
	f.AnswerBefore(done, answered)
}

// Oldest returns when the oldest of the tuples was handed over, or the zero time if there is none. Ticks do not count.
func (f *InFlight) Oldest() (since time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for e := range f.tuples.all {
		if !e.Input.Tick && (since.IsZero() || e.Since.Before(since)) {
			since = e.Since
		}
	}
	return since
}

// Each calls do with all tuples and ticks, in no particular order. do must neither use the table nor keep e.
func (f *InFlight) Each(do func(id uint64, e *Tuple)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for e := range f.tuples.all {
		do(e.id, e)
	}
}

// Unhandled returns the lineages of the remaining tuples. With returned set, they include tuples whose handlers have returned.
func (f *InFlight) Unhandled(returned bool) (list []acker.Lineage) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for e := range f.tuples.all {
		if !e.Input.Tick && (returned || e.id >= f.done) {
			for range e.Len() {
				list = append(list, e.Lineage)
			}
		}
	}
	return list
}

// SetHandled records that the handlers of all tuples with lower IDs have returned. With idle set, there is no background work for
// them either.
func (f *InFlight) SetHandled(id uint64, idle bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.done = max(f.done, id); f.done > f.added {
		f.busy.Stop()
	}
	if idle {
		f.idle = max(f.idle, id)
	}
}

// Handled reports whether every tuple was answered or its handler has returned.
func (f *InFlight) Handled() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.counted == 0 || f.done > f.added
}

// Abandoned reports whether nobody will answer the remaining tuples before another tuple comes: nothing works on them, and the
// given number of ticks has passed without an answer. It is true if there are no tuples.
func (f *InFlight) Abandoned(ticks int) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.counted == 0 || f.idle > f.added && f.ticks >= ticks
}

// NeedsHeartbeat reports whether no heartbeat was written after the newest tuple.
func (f *InFlight) NeedsHeartbeat() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.asked <= f.added && f.added > 0
}

// Newest returns the ID of the newest tuple, unless all tuples are answered: then it is 0.
func (f *InFlight) Newest() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.counted == 0 {
		return 0
	}
	return f.lastTuple
}

// Tracked returns how many tuples belong to a tree.
func (f *InFlight) Tracked() (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for e := range f.tuples.all {
		if e.Lineage.Tracked() {
			n += e.Len()
		}
	}
	return n
}

// Unanswered returns the number of tuples, without ticks.
func (f *InFlight) Unanswered() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.counted + f.more
}

// Waiting reports whether there are tuples, not counting ticks.
func (f *InFlight) Waiting() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.counted > 0
}

// Unreached returns about how many tuples wait for their turn: those after the newest one that was answered, or whose handler has returned.
func (f *InFlight) Unreached() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.counted == 0 {
		return 0
	}
	return int(f.next - max(f.timeouts.answered+1, f.done))
}

// Len returns the number of tuples and ticks.
func (f *InFlight) Len() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.tuples.n + f.more
}
