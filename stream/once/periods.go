package once

import (
	"math"
	"slices"

	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/sql/keyed"
)

// never is the time of the last pass of a key that has had none.
const never = math.MinInt64

// mostEarlier limits period.earlier, because a key is stored whole at each change.
const mostEarlier = 256

// periods decides which tuples pass. It is pure. Times are in milliseconds.
//
// Tuples are judged in the order of their watermarks, which is that of their source. Retries and parallel bolts change the order of arrival, so
// a tuple that may pass is held until the bolt's watermark has reached its own: all tuples before it have arrived then. Waiting for its event
// time instead would delay each alert by the lag.
type periods struct {
	within  int64
	lag     int64 // the largest distance of a tuple from its watermark
	reached int64 // the bolt's watermark
	lastDue int64 // of all tuples that were held
	// policy is set if later windows take late tuples, for up to its Allowed after their time. The watermark then expires no pass, because a
	// wrong clock moves it, and a late duplicate would be counted.
	policy *late.Policy
	keys   *keyed.Objects[period] // each is due with its first held tuple, or when its last pass expires
}

// period is the state of a key.
type period struct {
	last    int64  // event time of the last tuple that has passed
	arrived int64  // what last would be if the held tuples were judged in the order of their arrival
	held    []held // by due
	// earlier has the times of other passes, in order, while windows would count their duplicates.
	earlier []int64
}

// held is a tuple that waits for the watermark due.
type held struct {
	at, due int64
	values  []any // nil: it was late, and has passed already
}

// drops reports whether a pass at last drops a tuple. The pass has expired if the tuple's watermark says so.
func (p *periods) drops(last, at, watermark int64) bool {
	isValid := last != never && (p.policy != nil || last+p.within > watermark)
	return isValid && at < last+p.within && at > last-p.within
}

// repeatsEarlier reports whether a pass before a key's last one drops a tuple.
func (p *periods) repeatsEarlier(k *period, at int64) bool {
	i, _ := slices.BinarySearch(k.earlier, at-p.within+1)
	return i < len(k.earlier) && k.earlier[i] < at+p.within
}

// pass records that a tuple has passed.
func (p *periods) pass(k *period, at int64) {
	if other := min(k.last, at); p.policy != nil && k.last != never {
		i, _ := slices.BinarySearch(k.earlier, other)
		k.earlier = slices.Insert(k.earlier, i, other)
		expired, _ := slices.BinarySearch(k.earlier, p.policy.Settled()-p.memory())
		k.earlier = slices.Delete(k.earlier, 0, max(expired, len(k.earlier)-mostEarlier))
	}
	k.last = max(k.last, at)
}

// memory returns for how long after a pass its duplicate would be counted. It needs a policy.
func (p *periods) memory() int64 { return max(p.within, p.policy.Allowed.Milliseconds()) }

// add takes a tuple, and reports whether it passes now. watermark is never if it has none. values is called if the tuple is needed. Without wait, no tuple is held.
func (p *periods) add(key string, at, watermark int64, wait bool, values func() ([]any, error)) (passed []any, ok bool, err error) {
	due := watermark
	if watermark == never { // a retry, or processing time
		due = at - p.lag
	} else {
		p.lag = max(p.lag, at-watermark)
	}
	i, k := p.keys.Get(key), &period{last: never, arrived: never}
	if i != nil {
		k = &i.Value
	}
	isLate := at < due // it passes with its own watermark, so that it is also late downstream
	// A tuple before it in the source may be a whole period later, and may become the last pass before its turn.
	awaitsTurn := wait && due > p.reached && at+p.within <= due+p.lag
	repeatsLast := isLate && p.drops(k.arrived, at, due) || !isLate && !awaitsTurn && p.drops(k.last, at, due)
	if repeatsLast || p.repeatsEarlier(k, at) {
		return nil, false, nil
	}
	if passed, err = values(); err != nil {
		return nil, false, err
	}
	if i == nil {
		i = p.keys.Add(key)
		i.Value, k = *k, &i.Value
	}
	p.keys.Changed(i)
	defer p.schedule(i)
	if !p.drops(k.arrived, at, due) {
		k.arrived = max(k.arrived, at)
	}
	switch {
	case !wait || due <= p.reached || isLate && len(k.held) == 0:
		p.pass(k, at)
	case isLate:
		k.hold(held{at, due, nil}, false)
	default:
		k.hold(held{at, due, append([]any{}, passed...)}, watermark == never)
		return nil, false, nil
	}
	return passed, true, nil
}

// hold inserts a tuple. A retried one precedes the older tuples that have got their watermark from it.
func (k *period) hold(h held, retried bool) {
	i := len(k.held)
	if i > 0 && k.held[i-1].due > h.due {
		i, _ = slices.BinarySearchFunc(k.held, h.due, func(other held, due int64) int {
			if other.due > due {
				return 1
			}
			return -1
		})
	}
	for retried && i > 0 && k.held[i-1].due == h.due && k.held[i-1].at < h.at {
		i--
	}
	k.held = slices.Insert(k.held, i, h)
}

// advance judges the tuples that are due at a watermark, calls emit for those that pass, and forgets keys whose next tuple will pass. It returns
// false if it has stopped early, as keyed.Objects.Take does.
func (p *periods) advance(to int64, emit func(at int64, values []any)) (done bool) {
	p.reached = max(p.reached, to)
	if to = p.reached; to == math.MaxInt64 { // the end of the input leaves the passes that a later run needs
		to = p.lastDue
	}
	return p.keys.Take(to, func(i *keyed.Item[period]) {
		k := &i.Value
		if len(k.held) > 0 && k.held[0].due == i.At() {
			p.release(k, emit)
		} else if wait := p.keptFor(k); wait > 0 {
			p.keys.Schedule(i, k.dueBefore(to+wait))
			return
		} else {
			k.last, k.earlier = never, nil
		}
		if len(k.held) == 0 {
			k.held, k.arrived = nil, k.last
		}
		p.keys.Changed(i)
		p.schedule(i)
	})
}

// keptFor returns how far the settled time has to advance until no duplicate of a key's last pass can correct a window.
func (p *periods) keptFor(k *period) int64 {
	if p.policy == nil {
		return 0
	}
	return min(k.last+p.memory()-p.policy.Settled(), p.memory())
}

// dueBefore returns a time, or that of the first held tuple if that is earlier.
func (k *period) dueBefore(at int64) int64 {
	if len(k.held) > 0 {
		return min(at, k.held[0].due)
	}
	return at
}

// release judges the first held tuple of a key, and skips the following ones that are due and dropped. So results keep their order across keys.
func (p *periods) release(k *period, emit func(at int64, values []any)) {
	if h := k.held[0]; h.values == nil {
		p.pass(k, h.at)
	} else if !p.drops(k.last, h.at, h.due) && !p.repeatsEarlier(k, h.at) {
		emit(h.at, h.values)
		p.pass(k, h.at)
	}
	n := 1
	for n < len(k.held) && k.held[n].due <= p.reached && p.drops(k.last, k.held[n].at, k.held[n].due) {
		n++
	}
	clear(k.held[:n])
	k.held = k.held[n:]
}

// schedule is called after each change of a key. It deletes one that has nothing left.
func (p *periods) schedule(i *keyed.Item[period]) {
	k := &i.Value
	if len(k.held) > 0 {
		p.lastDue = max(p.lastDue, k.held[len(k.held)-1].due)
	}
	switch {
	case len(k.held) > 0 && (k.last == never || k.held[0].due < k.last+p.within):
		p.keys.Schedule(i, k.held[0].due)
	case k.last != never:
		p.keys.Schedule(i, k.last+p.within)
	default:
		p.keys.Delete(i)
	}
}

// restore adds a key from a checkpoint.
func (p *periods) restore(key string, k *period) { p.schedule(p.keys.Restore(key, *k)) }
