package clustertest

import (
	"container/heap"
	"fmt"
	"math/rand/v2"
	"time"
)

// world is a cluster and everything that happens to it. It is a discrete-event simulation that depends only on the seed.
type world struct {
	*rand.Rand
	character
	now    time.Duration // the real time, which nothing in the cluster knows
	events events
	order  uint64
	out    *lines // destination of the trace; nil: none

	machines []*machine
	cut      map[[2]*machine]bool // from, to
	healing  bool                 // no more faults
	made     int                  // number of machines created
	truth    truth
	storage  *storage // nil: topologies have no state
}

// character has the parameters of a history.
type character struct {
	loss, twice, late float64       // fractions of the messages
	slowest           time.Duration // maximum delay of late messages
	unrest            time.Duration // average time between faults
	requests          time.Duration // average time between requests of users
	trust             time.Duration // how long a leader without answers believes that it leads
	haste             bool          // the leader loop doesn't wait for the outcome of its decisions
	proxy             bool          // some questions take long ways
	checkpoints       bool          // topologies move like those with checkpoints
}

// base is the time of wall clocks at the beginning.
var base = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)

func newWorld(seed uint64, out *lines) *world {
	w := &world{Rand: rand.New(rand.NewPCG(seed, 7)), out: out, cut: map[[2]*machine]bool{}}
	w.truth.init(w)
	w.character = character{
		loss: w.Float64() * w.Float64() * 0.2, twice: w.Float64() * 0.1, late: w.Float64() * w.Float64() * 0.2,
		slowest: w.between(0, 6*time.Second), unrest: w.between(400*time.Millisecond, 6*time.Second),
		requests: w.between(300*time.Millisecond, 3*time.Second), haste: w.one(3), proxy: w.one(2),
		checkpoints: seed%2 == 1,            // not drawn, so that the histories that have failed stay the same
		trust:       700 * time.Millisecond, // as in hashicorp/raft
	}
	if w.one(3) { // Raft doesn't guarantee this time
		w.trust = w.between(time.Second, 20*time.Second)
	}
	return w
}

func (w *world) between(least, most time.Duration) time.Duration {
	return least + time.Duration(w.Int64N(int64(most-least)+1))
}

// one returns true once in n times on average.
func (w *world) one(n int) bool { return w.IntN(n) == 0 }

// chance returns true with a probability.
func (w *world) chance(p float64) bool { return w.Float64() < p }

func pick[T any](w *world, list []T) T { return list[w.IntN(len(list))] }

// tell writes a line of the trace.
func (w *world) tell(format string, args ...any) {
	if w.out != nil {
		*w.out = append(*w.out, fmt.Sprintf("%9.3f  %s", w.now.Seconds(), fmt.Sprintf(format, args...)))
	}
}

// violation is the error for something that must never happen.
type violation struct{ what string }

// wrong ends the history with a violation.
func (w *world) wrong(format string, args ...any) {
	v := violation{fmt.Sprintf("at %.3f s: ", w.now.Seconds()) + fmt.Sprintf(format, args...)}
	w.tell("WRONG: %s", v.what)
	panic(v)
}

// after schedules an event.
func (w *world) after(d time.Duration, what func()) {
	w.order++
	heap.Push(&w.events, event{w.now + max(d, 0), w.order, what})
}

// run lets time pass.
func (w *world) run(until time.Duration) {
	for len(w.events) > 0 && w.events[0].at <= until {
		e := heap.Pop(&w.events).(event)
		w.now = e.at
		e.what()
	}
	w.now = until
}

// event is a scheduled event.
type event struct {
	at    time.Duration
	order uint64
	what  func()
}

// events is a heap with the next event on top.
type events []event

func (q events) Len() int { return len(q) }

func (q events) Less(i, j int) bool {
	return q[i].at < q[j].at || q[i].at == q[j].at && q[i].order < q[j].order
}

func (q events) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *events) Push(e any)   { *q = append(*q, e.(event)) }

func (q *events) Pop() any {
	last := (*q)[len(*q)-1]
	*q = (*q)[:len(*q)-1]
	return last
}

// actor decides when a process acts: a dead process no longer acts, and a frozen one acts later.
type actor struct {
	w      *world
	m      *machine
	dead   bool
	frozen time.Duration // the end of the freeze
	wake   func()        // runs first when the process continues; can be nil
}

// do runs a function, or postpones it until the process continues. Postponed functions run in any order.
func (a *actor) do(what func()) {
	switch {
	case a.dead:
	case a.w.now < a.frozen:
		a.w.after(a.frozen-a.w.now+a.w.between(1, 20*time.Millisecond), func() { a.do(what) })
	default:
		what()
	}
}

// after runs a function when the process's own clock has advanced by this time.
func (a *actor) after(d time.Duration, what func()) {
	a.w.after(a.m.clock.true(d), func() { a.do(what) })
}

// freeze stops the process for a while, like SIGSTOP or the migration of a virtual machine.
func (a *actor) freeze(d time.Duration) {
	until := a.w.now + d
	if a.dead || until <= a.frozen {
		return
	}
	a.frozen = until
	a.w.after(d, func() {
		if !a.dead && a.frozen == until && a.wake != nil {
			a.wake()
		}
	})
}

func (a *actor) clock() time.Duration { return a.m.clock.at(a.w.now) }

// clock is the clock of a machine. Nothing stops it.
type clock struct {
	speed  float64
	offset time.Duration
	wall   time.Duration // the error of the wall clock
}

// newClock returns a clock. The speeds of two clocks never differ by more than lease.Drift.
func newClock(w *world) clock {
	const slowest, fastest = 0.9535, 1.0487
	return clock{slowest + w.Float64()*(fastest-slowest), w.between(0, 1000*time.Hour), w.between(-2*time.Second, 2*time.Second)}
}

func (c *clock) at(now time.Duration) time.Duration {
	return c.offset + time.Duration(float64(now)*c.speed)
}

// true returns the real time in which the clock advances by this time.
func (c *clock) true(d time.Duration) time.Duration { return time.Duration(float64(d) / c.speed) }

func (c *clock) date(now time.Duration) time.Time { return base.Add(now + c.wall) }
