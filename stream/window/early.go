package window

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/stream/window/internal/timescale"
)

// An early result is the result that an open window would have if no more tuples came. Nothing about early results is saved: after a
// restart, all open windows count as updated.

// update says that a key has got a value of some time.
type update struct {
	key string
	at  int64 // as windows.slot returns it
}

// earlyResults has the updates for which no early result was emitted yet. The zero value is for a bolt without early results.
type earlyResults struct {
	on       bool
	every    time.Duration // 0: after each tuple
	restored bool          // there are restored windows that had no early result in this run
	updates  []update      // in the order of arrival
	known    map[update]bool
}

func (e *earlyResults) add(u update) {
	if e.known[u] {
		return
	}
	if e.known == nil {
		e.known = map[update]bool{}
	}
	u.key = strings.Clone(u.key)
	e.known[u], e.updates = true, append(e.updates, u)
}

// updated notes that the windows have taken a value.
func (b *bolt) updated(key string, at int64) {
	if b.early.on {
		b.early.add(update{key, b.windows.slot(key, at)})
	}
}

// emitEarly emits the early results that are due. With tick set, the interval is over.
func (b *bolt) emitEarly(tick bool, out *gstorm.Collector) error {
	e := &b.early
	if !e.on || e.every > 0 && !tick && !e.restored {
		return nil
	}
	restored := e.restored
	e.restored = false
	return b.previewUpdates(restored, func(updates []update) error {
		return b.emitAll(false, out, func(emit func(*Closed)) { b.windows.preview(updates, emit) })
	})
}

// previewUpdates calls emit with the updates that wait, and forgets them. With ofAll set, they cover all open windows.
func (b *bolt) previewUpdates(ofAll bool, emit func(updates []update) error) error {
	e := &b.early
	if b.spilled.used() {
		return b.emitEarlySpilled(ofAll, emit)
	}
	if ofAll {
		b.windows.eachOpen(e.add)
	}
	if len(e.updates) == 0 {
		return nil
	}
	return emit(e.take())
}

// take returns the updates, which are valid until the next one is added, and forgets them.
func (e *earlyResults) take() []update {
	updates := e.updates
	if e.every > 0 || len(updates) > 1 {
		e.updates, e.known = nil, nil // clearing a map that has once been large takes long
	} else {
		e.updates = updates[:0]
		clear(e.known)
	}
	return updates
}

// slot implements windows. It returns the start of the pane, in units.
func (s *Sliding) slot(_ string, at int64) int64 { return timescale.Floor(s.scale.Unit(at), s.width) }

// eachOpen implements windows.
func (s *Sliding) eachOpen(f func(update)) {
	for _, p := range s.open() {
		for _, key := range p.keys {
			f(update{key, p.from})
		}
		p.eachSpilled(func(key string, _ []byte) { f(update{key, p.from}) })
	}
}

// preview implements windows.
func (s *Sliding) preview(updates []update, emit func(*Closed)) {
	slices.SortFunc(updates, func(a, b update) int { return cmp.Or(strings.Compare(a.key, b.key), cmp.Compare(a.at, b.at)) })
	var done int64 // the end of the key's last window that has been emitted, or has closed
	for i, u := range updates {
		if i == 0 || u.key != updates[i-1].key {
			done = s.closed
		}
		if last := s.lastEnd(u.at); last > done {
			s.previewPane(u, s.firstEnd(max(u.at, done)), last, emit)
			done = last
		}
	}
}

// previewPane emits the windows of a key that contain a pane, and end from first to last. Each window is merged from its
// part before the pane and the rest. These parts grow from one window to the next, so the time is linear in the number of panes.
func (s *Sliding) previewPane(u update, first, last int64, emit func(*Closed)) {
	pivot, found := s.find(u.at)
	if !found {
		return
	}
	result := func(end int64, t table, row int) {
		emit(&Closed{Key: u.key, Start: s.scale.Moment(end - s.length), End: s.scale.Moment(end), Results: t.results(row)})
	}
	if p := s.panes[pivot]; s.length == s.slide {
		row, _ := s.whole(p, u.key)
		result(first, p.table, row)
		return
	}
	const whole, rest = 0, 1 // rows of parts. The row rest+i has the panes from starts[i] up to the pivot.
	parts, starts := newGroups(s.aggregates).table, []int64{u.at}
	for i := pivot - 1; i >= 0 && s.panes[i].from >= first-s.length; i-- {
		if row, has := s.whole(s.panes[i], u.key); has {
			n := len(starts)
			parts.merge(rest+n, s.panes[i].table, row)
			if n > 1 {
				parts.merge(rest+n, parts, rest+n-1)
			}
			starts = append(starts, s.panes[i].from)
		}
	}
	next, before := pivot, len(starts)-1
	for end := first; end <= last; end += s.slide {
		for ; next < len(s.panes) && s.panes[next].from < end; next++ {
			if row, has := s.whole(s.panes[next], u.key); has {
				parts.merge(rest, s.panes[next].table, row)
			}
		}
		for starts[before] < end-s.length {
			before--
		}
		parts.clear(whole)
		if before > 0 {
			parts.merge(whole, parts, rest+before)
		}
		parts.merge(whole, parts, rest)
		result(end, parts, whole)
	}
}

// at returns the open session of a key that has a time; nil: there is none.
func (s *Sessions) at(key string, at int64) *session {
	all := s.of(key)
	i, _ := slices.BinarySearchFunc(all, at, func(o *session, at int64) int { return cmp.Compare(o.last, at) })
	if i == len(all) || all[i].first > at {
		return nil
	}
	return all[i]
}

// slot implements windows. It returns the time of the value that began the session.
func (s *Sessions) slot(key string, at int64) int64 { return s.at(key, at).id }

// eachOpen implements windows.
func (s *Sessions) eachOpen(f func(update)) {
	for _, o := range s.ends {
		f(update{o.key, o.id})
	}
	s.eachSpilled(f)
}

// preview implements windows.
func (s *Sessions) preview(updates []update, emit func(*Closed)) {
	done := map[*session]bool{} // the sessions of several updates may have been joined
	for _, u := range updates {
		if o := s.at(u.key, u.at); o != nil && !done[o] {
			done[o] = true
			emit(s.result(o))
		}
	}
}

// slot implements windows. Only the next window of a key has early results.
func (c *Counting) slot(string, int64) int64 { return math.MinInt64 }

// eachOpen implements windows.
func (c *Counting) eachOpen(f func(update)) {
	for _, key := range slices.Sorted(maps.Keys(c.keys)) {
		f(update{key, math.MinInt64})
	}
	c.eachSpilled(func(key string) { f(update{key, math.MinInt64}) })
}

// preview implements windows.
func (c *Counting) preview(updates []update, emit func(*Closed)) {
	for _, u := range updates {
		if r := c.of(u.key); r != nil && r.fresh > 0 {
			emit(c.result(u.key, r))
		}
	}
}
