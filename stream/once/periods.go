package once

import (
	"container/heap"
	"math"
	"slices"
)

// never is the time of the last pass of a key that has had none.
const never = math.MinInt64

// periods decides which tuples pass. It is pure. Times are in milliseconds.
//
// Tuples are judged in the order of their watermarks, which is that of their source. Retries and parallel bolts change the order of arrival, so
// a tuple that may pass is held until the bolt's watermark has reached its own: all tuples before it have arrived then. Waiting for its event
// time instead would delay each alert by the lag.
type periods struct {
	within  int64
	lag     int64 // the largest distance of a tuple from its watermark
	reached int64 // the bolt's watermark
	keys    map[string]*period
	due     moments          // the first held tuple of each key; some are out of date
	passes  moments          // for expiry
	changed func(key string) // is called for each change
}

// period is the state of a key.
type period struct {
	last    int64  // event time of the last tuple that has passed
	arrived int64  // what last would be if the held tuples were judged in the order of their arrival
	held    []held // by due
}

// held is a tuple that waits for the watermark due.
type held struct {
	at, due int64
	values  []any // nil: it was late, and has passed already
}

// drops reports whether a pass at last drops a tuple. The pass has expired if the tuple's watermark says so.
func (p *periods) drops(last, at, watermark int64) bool {
	return last != never && last+p.within > watermark && at < last+p.within && at > last-p.within
}

// add takes a tuple, and reports whether it passes now. watermark is never if it has none. values is called if the tuple is needed. Without wait, no tuple is held.
func (p *periods) add(key string, at, watermark int64, wait bool, values func() ([]any, error)) (passed []any, ok bool, err error) {
	due := watermark
	if watermark == never { // a retry, or processing time
		due = at - p.lag
	} else {
		p.lag = max(p.lag, at-watermark)
	}
	k := p.keys[key]
	if k == nil {
		k = &period{last: never, arrived: never}
	}
	late := at < due // it passes with its own watermark, so that it is also late downstream
	if late && p.drops(k.arrived, at, due) || !late && p.drops(k.last, at, due) {
		return nil, false, nil
	}
	if passed, err = values(); err != nil {
		return nil, false, err
	}
	p.keys[key] = k
	p.changed(key)
	if !p.drops(k.arrived, at, due) {
		k.arrived = max(k.arrived, at)
	}
	switch {
	case !wait || due <= p.reached || late && len(k.held) == 0:
		p.pass(key, k, at)
	case late:
		p.hold(key, k, held{at, due, nil}, false)
	default:
		p.hold(key, k, held{at, due, append([]any{}, passed...)}, watermark == never)
		return nil, false, nil
	}
	return passed, true, nil
}

// hold inserts a tuple. A retried one precedes the older tuples that have got their watermark from it.
func (p *periods) hold(key string, k *period, h held, retried bool) {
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
	if i == 0 {
		heap.Push(&p.due, moment{h.due, key})
	}
}

func (p *periods) pass(key string, k *period, at int64) {
	if at > k.last {
		k.last = at
		heap.Push(&p.passes, moment{at, key})
	}
}

// advance judges the tuples that are due at a watermark, calls emit for those that pass, and forgets keys whose next tuple will pass.
func (p *periods) advance(to int64, emit func(at int64, values []any)) {
	p.reached = max(p.reached, to)
	for len(p.due) > 0 && p.due[0].at <= to {
		next := heap.Pop(&p.due).(moment)
		if k := p.keys[next.key]; k != nil && len(k.held) > 0 && k.held[0].due == next.at {
			p.release(next.key, k, to, emit)
		}
	}
	for len(p.passes) > 0 && p.passes[0].at <= to-p.within {
		old := heap.Pop(&p.passes).(moment)
		if k := p.keys[old.key]; k != nil && k.last == old.at {
			k.last = never
			p.tidy(old.key, k)
		}
	}
}

// release judges the first held tuple of a key, and skips the following ones that are due and dropped. So results keep their order across keys.
func (p *periods) release(key string, k *period, to int64, emit func(at int64, values []any)) {
	if h := k.held[0]; h.values == nil {
		p.pass(key, k, h.at)
	} else if !p.drops(k.last, h.at, h.due) {
		emit(h.at, h.values)
		p.pass(key, k, h.at)
	}
	n := 1
	for n < len(k.held) && k.held[n].due <= to && p.drops(k.last, k.held[n].at, k.held[n].due) {
		n++
	}
	clear(k.held[:n])
	k.held = k.held[n:]
	if len(k.held) > 0 {
		heap.Push(&p.due, moment{k.held[0].due, key})
	}
	p.tidy(key, k)
}

// tidy is called after a change of a key by the watermark.
func (p *periods) tidy(key string, k *period) {
	p.changed(key)
	if len(k.held) > 0 {
		return
	}
	k.held, k.arrived = nil, k.last
	if k.last == never {
		delete(p.keys, key)
	}
}

// restore adds a key from a checkpoint.
func (p *periods) restore(key string, k *period) {
	p.keys[key] = k
	if k.last != never {
		heap.Push(&p.passes, moment{k.last, key})
	}
	if len(k.held) > 0 {
		heap.Push(&p.due, moment{k.held[0].due, key})
	}
}

// moment is a time of a key.
type moment struct {
	at  int64
	key string
}

// moments is a heap.
type moments []moment

func (m moments) Len() int      { return len(m) }
func (m moments) Swap(i, j int) { m[i], m[j] = m[j], m[i] }
func (m *moments) Push(x any)   { *m = append(*m, x.(moment)) }

func (m moments) Less(i, j int) bool {
	return m[i].at < m[j].at || m[i].at == m[j].at && m[i].key < m[j].key
}

func (m *moments) Pop() any {
	n := len(*m) - 1
	last := (*m)[n]
	(*m)[n], *m = moment{}, (*m)[:n]
	return last
}
