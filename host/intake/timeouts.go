package intake

import (
	"slices"
	"time"
)

// Moment is a time of one task, since any origin.
type Moment struct {
	Wall time.Duration
	Own  time.Duration // Wall without the time in which backpressure has blocked the task
	// Initializing is set while the component may not have begun to read. No clock starts then.
	Initializing bool
}

// span is the clock of all tuples up to an ID that had none before.
type span struct {
	upTo  uint64
	since Moment
	next  uint64 // the first ID that was unused when the clock first started
	// fence is the first ID that was given out a whole timeout after since, by the wall clock; 0: none yet.
	fence uint64
}

// timeouts decide which tuples of an InFlight time out.
//
// A tuple that only waits for its turn must not: a process has some 900 in its pipe, and a replay would wait behind all of them. So a
// tuple's clock starts when the component is known to have reached it:
//
//   - a later tuple was answered;
//   - or it is the next one after the newest answered tuple;
//   - or its handler has returned, and the component answers nothing. Each answer resets these clocks, because a component may
//     read ahead and answer in order.
//
// Backpressure stops the clocks, because the answer may be unread behind a blocked emit. That can't be so once the component has
// answered a tuple that it got a whole timeout later, and then the wall clock counts.
//
// A component that collects batches answers them in any order. So its answer to a tuple resets the clocks that had started when it had that tuple.
//
// The data path only records answers. Expire starts the clocks of many tuples at once.
type timeouts struct {
	limit    time.Duration // 0: none
	batches  bool
	lowest   uint64        // ID of the oldest tuple that was answered since the last call of Expire, if heard is set
	answered uint64        // highest ID of an answered tuple; ticks do not count
	heard    bool          // a tuple was answered since the last call of Expire
	quiet    time.Duration // wall time since when none was

	reached  []span // all lists are in the order of their IDs
	returned []span
	overdue  []span // timed out, and kept for late answers and emits

	expired uint64 // no tuple up to this ID can time out any more
	forget  uint64 // tuples up to this ID may be dropped
}

// answer records the answer to a tuple.
func (t *timeouts) answer(id uint64) {
	if !t.heard || id < t.lowest {
		t.heard, t.lowest = true, id
	}
	t.answered = max(t.answered, id)
}

// SetTimeout replaces the message timeout. batches says that the component may collect tuples, and then handle them in any order.
func (f *InFlight) SetTimeout(limit time.Duration, batches bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.timeouts.limit, f.timeouts.batches = limit, batches
}

// start starts the clock of the tuples up to an ID.
func (t *timeouts) start(list []span, upTo uint64, now Moment, next uint64) []span {
	if upTo <= t.expired || len(list) > 0 && upTo <= list[len(list)-1].upTo {
		return list
	}
	return append(list, span{upTo: upTo, since: now, next: next})
}

// due removes the spans whose time is over, and returns the highest ID in them; 0: there is none. next is the next unused ID.
func (t *timeouts) due(list *[]span, now Moment, next uint64) (upTo uint64) {
	over := 0
	for i := range *list {
		s := &(*list)[i]
		if now.Wall-s.since.Wall < t.limit {
			break
		}
		if s.fence == 0 {
			s.fence = next
		}
		if now.Own-s.since.Own >= t.limit || t.answered >= s.fence {
			upTo, over = s.upTo, i+1
		}
	}
	*list = slices.Delete(*list, 0, over)
	return upTo
}

// Expire calls timedOut once for each tuple of a tree that the component has not answered within the message timeout, oldest first.
// Time that a tuple waits for its turn does not count. The tuples stay in the table. timedOut must neither use the table nor keep e.
// Expire is to be called many times within a timeout. It reports whether the component should get a heartbeat, whose answer shows how
// far it has read.
func (f *InFlight) Expire(now Moment, timedOut func(id uint64, e *Tuple)) (ask bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	t := &f.timeouts
	if t.limit == 0 {
		return false
	}
	for i := range t.reached {
		if s := &t.reached[i]; t.batches && t.heard && t.lowest < s.next {
			s.since, s.fence = now, 0
		}
	}
	if t.heard || f.counted == 0 {
		t.heard, t.quiet, t.returned = false, now.Wall, t.returned[:0]
	}
	if f.counted == 0 {
		t.reached, t.overdue, t.expired = t.reached[:0], t.overdue[:0], f.next-1
		return false
	}
	handled := max(f.done, 1) - 1
	if !now.Initializing {
		t.reached = t.start(t.reached, f.inTurn(), now, f.next)
		t.returned = t.start(t.returned, handled, now, f.next)
	}
	upTo := max(t.due(&t.reached, now, f.next), t.due(&t.returned, now, f.next))
	if upTo > t.expired {
		for _, id := range f.trackedBetween(t.expired+1, upTo) {
			timedOut(id, f.tuples.get(id))
		}
		t.overdue = t.start(t.overdue, upTo, now, f.next)
		t.expired = upTo
	}
	// A tuple that the component still works on stays, or the clock of the next one would start.
	if len(t.overdue) > 0 && t.overdue[0].upTo <= max(t.answered, handled) {
		t.forget = max(t.forget, min(t.due(&t.overdue, now, f.next), max(t.answered, handled)))
	}
	return now.Wall-t.quiet >= t.limit/4 && f.asked < f.added
}

// Awaited returns how many tuples belong to a tree and have not timed out.
func (f *InFlight) Awaited() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	return len(f.trackedBetween(f.timeouts.expired+1, f.next))
}

// inTurn returns the ID of the first tuple after the newest answered one, or that of the answered one if there is no such tuple.
func (f *InFlight) inTurn() uint64 {
	for id := max(f.timeouts.answered+1, f.oldest); id < f.next; id++ {
		if e := f.tuples.get(id); e != nil && !e.Input.Tick {
			return id
		}
	}
	return f.timeouts.answered
}

// trackedBetween returns the IDs of the tuples of trees from first to last, in order.
func (f *InFlight) trackedBetween(first, last uint64) (ids []uint64) {
	if last < f.oldest {
		return nil
	}
	for e := range f.tuples.all {
		if first <= e.id && e.id <= last && e.Lineage.Tracked() {
			ids = append(ids, e.id)
		}
	}
	slices.Sort(ids)
	return ids
}
