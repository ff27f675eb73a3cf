package window

import (
	"container/heap"
	"math"
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
)

// sessionBytes is the memory of a session besides its key and aggregates.
const sessionBytes = 170

// spilledSessions are the sessions that are on disk. Those of a key are there together, in one record, or all in memory.
type spilledSessions struct {
	*spilled
	space *spill.Space // the records by key, and the chunks by key and id
	ends  *spill.Queue // the keys, by Sessions.firstDue
	only  int          // number of sessions
	// earliest is a lower bound for the ends of these sessions, so that Sessions.behind need not read the disk.
	earliest int64
}

func (s *Sessions) spillTo(d *spilled) {
	s.spilled, s.saving = &spilledSessions{spilled: d, space: d.disk.NewSpace(), ends: d.disk.NewQueue(), earliest: math.MaxInt64}, d.checkpointed
	s.hasItems = hasItems(s.aggregates)
}

func (s *Sessions) measure(pick int) {
	if len(s.ends) > 0 {
		o := s.ends[pick%len(s.ends)]
		s.spilled.measureRow(s.table, int(o.row), sessionBytes+len(o.key), pick)
	}
}

// items returns the number of items of a session, if they are counted.
func (s *Sessions) items(o *session) int {
	if !s.hasItems {
		return 0
	}
	return s.table.items(int(o.row))
}

// due returns when a session closes, or a kept one is looked at again.
func (s *Sessions) due(o *session) int64 {
	if o.stage == kept {
		return o.end
	}
	return o.last + s.gap
}

func (s *Sessions) firstDue(all []*session) int64 {
	first := int64(math.MaxInt64)
	for _, o := range all {
		first = min(first, s.due(o))
	}
	return first
}

func (s *Sessions) endKey(all []*session) []byte {
	d := s.spilled
	d.key = append(spill.AppendInt(d.key[:0], s.firstDue(all)), all[0].key...)
	return d.key
}

// evict implements spillable.
func (s *Sessions) evict(target int64) {
	for key, all := range s.byKey { // from a random place on
		if s.spilled.resident() <= target {
			return
		}
		if s.spilled.complete(key) && s.write(all) {
			for _, o := range all {
				heap.Remove(&s.ends, int(o.at))
				s.freeRow(o)
			}
			delete(s.byKey, key)
		}
	}
}

// write reports whether it has written the sessions of a key to disk.
func (s *Sessions) write(all []*session) bool {
	d, chunks := s.spilled, make([][]byte, len(all))
	d.head.restart()
	for i, o := range all {
		if o.mark&changed != 0 {
			return false
		}
		d.head.whole(o.id)
		d.head.whole(o.first)
		d.head.whole(o.last)
		if s.policy != nil {
			d.head.whole(int64(o.stage))
			d.head.whole(s.due(o))
		}
		var err error
		if chunks[i], err = d.writeRow(s.table, int(o.row), o.chunks); err != nil {
			return false
		}
	}
	for i, o := range all {
		if chunks[i] != nil {
			spill.Check(d.space.Set(d.keyOf(o.key, o.id, int64(o.chunks)), chunks[i]))
		}
	}
	spill.Check(d.space.Set(d.keyOf(all[0].key), d.head.list()))
	d.ends.Push(s.endKey(all), nil)
	d.written, d.only, d.earliest = true, d.only+len(all), min(d.earliest, s.firstDue(all))
	return true
}

// of returns the sessions of a key. It moves them from the disk if they are there.
func (s *Sessions) of(key string) []*session {
	all, d := s.byKey[key], s.spilled
	if all != nil || d == nil || d.only == 0 {
		return all
	}
	in := d.get(d.space, d.keyOf(key))
	if in == nil {
		return nil
	}
	spill.Check(d.space.Delete(d.key))
	key = strings.Clone(key)
	for len(in.elements) > 0 {
		o := &session{key: key, id: in.whole(), first: in.whole(), last: in.whole(), row: s.take()}
		if o.end = o.last + s.gap; s.policy != nil {
			o.stage, o.end = sessionStage(in.whole()), in.whole()
		}
		if o.chunks = d.readRow(s.table, int(o.row), in); s.saving {
			o.mark = stored
		}
		d.all.items += s.items(o)
		heap.Push(&s.ends, o)
		all = append(all, o)
	}
	d.ends.Remove(s.endKey(all))
	s.byKey[key], d.only = all, d.only-len(all)
	return all
}

// fetchNext loads the session that ends next into memory, if the watermark has passed its end.
func (s *Sessions) fetchNext() {
	d := s.spilled
	if d == nil || !d.written {
		return
	}
	d.makeRoom()
	next, _ := d.ends.First()
	if d.earliest = math.MaxInt64; next == nil {
		return
	}
	if d.earliest = spill.Int(next); d.earliest <= s.closed && (len(s.ends) == 0 || d.earliest < s.ends[0].end) {
		s.of(string(next[8:]))
	}
}

// gather moves the chunks of a session back into its row.
func (s *Sessions) gather(o *session) {
	if o.chunks > 0 {
		s.spilled.gather(s.spilled.space, s.aggregates, s.table, int(o.row), &o.chunks, o.key, o.id)
	}
}

// eachSpilled is eachOpen for the sessions on disk. Those with early results have no lateness.
func (s *Sessions) eachSpilled(f func(update)) {
	d := s.spilled
	if d == nil {
		return
	}
	scratch := newGroups(s.aggregates).table
	spill.Check(d.space.Scan(nil, nil, func(name, record []byte) bool {
		if key, chunk := spill.Text(name); len(chunk) == 0 {
			for in := d.read(record); len(in.elements) > 0; scratch.clear(0) {
				id, _, _ := in.whole(), in.whole(), in.whole()
				d.readRow(scratch, 0, in)
				f(update{key, id})
			}
		}
		return true
	}))
}
