package intake

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/host/acker"
)

// A tuple is kept if its handler has returned, and it is not answered. Its bolt may collect a batch, or may never ack.

// maxKept is maxUntracked for tuples that are redelivered and checkpointed.
const maxKept = 1 << 18

// AllowForgetting says that the bolt may never answer its tuples, so that the table has to limit even those that it would redeliver.
func (f *InFlight) AllowForgetting() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.omitsAcks = true
}

// mayForget reports whether a tuple without a tree is dropped from a table that has more than maxUntracked.
func (f *InFlight) mayForget(t *Tuple) bool {
	isRedelivered := t.Again != nil || t.Block != nil
	return !isRedelivered || f.omitsAcks && f.tuples.n > maxKept
}

// HasForgotten reports whether tuples were dropped to limit the table.
func (f *InFlight) HasForgotten() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.forgotTuple
}

// HasBefore reports whether a tuple with a lower ID is unanswered. Ticks do not count.
func (f *InFlight) HasBefore(id uint64) bool { return !f.OldestBefore(id).IsZero() }

// OldestBefore returns when the first such tuple was handed over; the zero time: there is none.
func (f *InFlight) OldestBefore(id uint64) time.Time {
	f.mu.Lock()
	defer f.mu.Unlock()
	for f.first = max(f.first, f.oldest); f.first < min(id, f.next); f.first++ {
		if e := f.tuples.get(f.first); e != nil && !e.Input.Tick {
			return e.Since
		}
	}
	return time.Time{}
}

// LastTuple returns the ID of the newest tuple, answered or not. Ticks do not count.
func (f *InFlight) LastTuple() uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.lastTuple
}

// Choose returns the IDs from first on and below end of the tuples for which chosen is true, in order. chosen must not use the table.
func (f *InFlight) Choose(first, end uint64, chosen func(*Tuple) bool) (ids []uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	first, end = max(first, f.oldest), min(end, f.next)
	look := func(e *Tuple) bool {
		inRange := e != nil && first <= e.id && e.id < end
		if inRange && !e.Input.Tick && chosen(e) {
			ids = append(ids, e.id)
		}
		return true
	}
	if end > first+uint64(len(f.tuples.places)) { // one tuple may stay while millions pass
		f.tuples.all(look)
		slices.Sort(ids)
		return ids
	}
	for id := first; id < end; id++ {
		look(f.tuples.get(id))
	}
	return ids
}

// Detach takes a tuple out of its trees, which no longer wait for it. It stays in flight, so it is still redelivered and checkpointed.
func (a *Answers) Detach(f *InFlight, id uint64) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if e := f.tuples.get(id); e != nil {
		a.Ack(e.Input, 0, &e.Lineage, e.acc)
		e.Partial, e.acc = e.HadEffects(), 0
		place := int64(acker.PlaceCarried)
		if e.Lineage.Unreliable() {
			place = acker.PlaceUnreliable
		}
		e.Lineage = acker.First(acker.Edge{}, e.Lineage.Time(), e.Lineage.Watermark(), place)
	}
}

// SetBusy records that a handler runs, although the component has got no new tuple.
func (f *InFlight) SetBusy() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.counted > 0 {
		f.busy.Start()
	}
}

// Reopen records that the component is told to work on its kept tuples. They are not Handled until it answers a later heartbeat.
func (f *InFlight) Reopen() {
	f.SetBusy()
	f.mu.Lock()
	defer f.mu.Unlock()
	f.added = f.next - 1
}
