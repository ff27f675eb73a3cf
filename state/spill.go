package state

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"math"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/cell"
)

const (
	// entryBytes is the memory of an entry besides its key and value: the entry, its bucket, and its place in the list of changes.
	entryBytes = 64
	// objectBytes is what a Go value needs in its chunk.
	objectBytes = 20
	// leastSwept is how many spilled values a sweep reads if none was evicted since the last one.
	leastSwept = 4096
)

// The flags of an entry.
const (
	hot    = 1 << iota // it was changed or fetched since eviction last passed it
	synced             // the disk has the same value
)

// spilled is the part of a state that is on disk. An entry in memory, also a deleted one, hides the record of its key. A record is the time
// of writing as a varint, followed by the value. Changes stay in memory until they are reported, so checkpoints need no record.
type spilled struct {
	space    *spill.Space
	resident int64  // estimated bytes of the entries in memory
	pending  int64  // the part of resident that has changed
	hand     uint32 // the entry that eviction has passed last
	inexact  string // what JSON would change in a value, which was not evicted for that
	record   []byte // scratch memory

	// The sweep for expired records.
	cursor   []byte // where it resumes
	evicted  int    // records written since the last one
	oldest   int64  // no record was written before
	passFrom int64  // the same for the records that the current pass has read, or that were written during it
}

// SpillTo lets Table.Evict move values of the state to a disk. It is called while the state is empty. If the disk fails, reads find no
// value, so the caller must check spill.Disk.Err before it acts on that.
func (v *Values) SpillTo(d *spill.Disk) { v.spilled = newSpilled(d) }

func newSpilled(d *spill.Disk) *spilled {
	return &spilled{space: d.NewSpace(), oldest: math.MaxInt64, passFrom: math.MaxInt64}
}

// used reports whether a record was ever written. It returns false for nil.
func (s *spilled) used() bool { return s != nil && s.space.Used() }

// HasSpilled reports whether a key for which Find returns no place may have a value on disk.
func (v *Values) HasSpilled() bool { return v.spilled.used() || !v.unread.IsEmpty() }

// Fetch is Find, but also reads a spilled value back into memory. It counts as a write of the table.
func (v *Values) Fetch(key []byte) Place {
	i, hash := v.find(key)
	if i != none || !v.HasSpilled() {
		return Place(i)
	}
	value, written := v.spilled.read(key)
	if value == nil {
		return Place(v.loadUnread(key))
	}
	i = v.add(hash)
	v.set(i, key, value)
	e := v.at(i)
	e.written, e.flags = written, hot|synced
	return Place(i)
}

// Peek is Get, but leaves a spilled value on disk. So it may run while another goroutine calls the methods of Values that find and read.
func (t *Table) Peek(state string, key []byte, now int64) any {
	v := t.State(state)
	if v == nil {
		return nil
	}
	if p := v.Find(key); p != none || !v.HasSpilled() {
		return v.At(p, now)
	}
	if value, written := v.spilled.read(key); value != nil && !v.ended(&entry{written: written}, now) {
		return value
	}
	if value := v.peekUnread(key, now); value != nil {
		return value
	}
	return nil
}

// read returns a spilled value; nil: there is none, or the disk has failed.
func (s *spilled) read(key []byte) (value json.RawMessage, written int64) {
	record, _ := s.space.Get(key) // the disk keeps the error
	if record == nil {
		return nil, 0
	}
	return s.parse(record)
}

func (s *spilled) write(key, value []byte, written int64) error {
	s.evicted, s.oldest, s.passFrom = s.evicted+1, min(s.oldest, written), min(s.passFrom, written)
	s.record = append(binary.AppendVarint(s.record[:0], written), value...)
	return s.space.Set(key, s.record)
}

func (s *spilled) parse(record []byte) (value json.RawMessage, written int64) {
	written, n := binary.Varint(record)
	if n <= 0 || n == len(record) {
		_ = s.space.Fail(errors.New("a record is damaged"))
		return nil, 0
	}
	return record[n:], written
}

// size returns the estimated memory of an entry.
func (v *Values) size(i uint32) int64 {
	c, index := v.place(i)
	switch e := &c.entries[index]; e.kind {
	case unused:
		return 0
	case object:
		return entryBytes + objectBytes + int64(len(e.text)) + int64(c.sizes[index])
	default:
		return entryBytes + int64(len(e.text))
	}
}

// resized accounts for the new value of an entry that had so many bytes.
func (v *Values) resized(i uint32, before int64) {
	c, index := v.place(i)
	e := &c.entries[index]
	if e.kind == object {
		if c.sizes == nil {
			c.sizes = make([]uint32, chunkSize)
		}
		size, fixed := cell.Size(c.objects[index])
		c.sizes[index], v.varies = uint32(min(size, math.MaxInt32)), v.varies || !fixed
	}
	grown := v.size(i) - before
	if v.spilled.resident += grown; e.changed {
		v.spilled.pending += grown
	}
}

// Resident estimates the bytes in memory of the states that can spill, and how many of them have changed since the last call of Changes.
func (t *Table) Resident() (all, pending int64) {
	for _, v := range t.states {
		if s := v.spilled; s != nil {
			all, pending = all+s.resident, pending+s.pending
		}
	}
	return all, pending
}

// Evict moves a share between 0 and 1 of the resident bytes to disk, cold values first. It leaves the values that Changes has not reported, and
// Go values that would come back from JSON as others. Places become invalid.
func (t *Table) Evict(share float64) error {
	for _, v := range t.states {
		if s := v.spilled; s != nil {
			if err := v.evict(int64(float64(s.resident) * (1 - share))); err != nil {
				return err
			}
		}
	}
	return nil
}

// evict is the clock algorithm: a hot entry stays until the hand passes it again.
func (v *Values) evict(target int64) error {
	s := v.spilled
	for steps := 2 * int64(v.used); steps > 0 && s.resident > max(target, s.pending); steps-- {
		s.hand = s.hand%v.used + 1
		switch e := v.at(s.hand); {
		case e.kind < text || e.changed:
		case e.flags&hot != 0:
			e.flags &^= hot
		default:
			if ok, err := v.sync(s.hand); err != nil {
				return err
			} else if ok {
				v.drop(s.hand)
			}
		}
	}
	return nil
}

// sync writes the value of an entry to disk, unless it is there. ok is false if it has to stay in memory.
func (v *Values) sync(i uint32) (ok bool, err error) {
	s, e := v.spilled, v.at(i)
	if e.flags&synced != 0 {
		return true, nil
	}
	value, unfit := v.encode(i) // a checkpoint reports it
	if unfit == nil && e.kind == object {
		if change := cell.Inexact(*v.object(i), value); change != "" {
			s.inexact = change
			return false, nil
		}
	}
	if unfit == nil {
		err = s.write(e.text[:e.length], value, e.written)
	}
	return unfit == nil, err
}

// drop frees an entry whose value is on disk.
func (v *Values) drop(i uint32) {
	v.spilled.resident -= v.size(i)
	if v.live--; v.at(i).kind == object {
		*v.object(i) = nil
	}
	v.unlink(i)
}

// Unevictable returns a state with Go values that Evict has left in memory, and what JSON would change in one; "": there is none.
func (t *Table) Unevictable() (state, change string) {
	for _, v := range t.states {
		if v.spilled != nil && v.spilled.inexact != "" {
			return v.name, v.spilled.inexact
		}
	}
	return "", ""
}

// DiscardChanges is Changes for a run without checkpoints.
func (t *Table) DiscardChanges(now int64) {
	t.Tidy(now)
	for _, v := range t.states {
		for _, i := range v.changed {
			e := v.at(i)
			if e.changed = false; e.kind == deleted {
				v.remove(i)
			}
		}
		v.clearChanged()
	}
}

// sweep calls expired with some of the records that have expired. It reads twice as many as were written since the last call, so it keeps up
// with any rate. It does nothing for nil.
func (s *spilled) sweep(ttl, now int64, expired func(key []byte, written int64)) {
	if !s.used() || ttl == 0 || now-ttl < s.oldest {
		return
	}
	left, from := leastSwept+2*s.evicted, s.cursor
	s.evicted, s.cursor = 0, nil
	_ = s.space.Scan(from, nil, func(key, record []byte) bool { // the disk keeps the error
		if left--; left < 0 {
			s.cursor = append(from[:0], key...)
			return false
		}
		if _, written := s.parse(record); now-written >= ttl {
			expired(key, written)
		} else {
			s.passFrom = min(s.passFrom, written)
		}
		return true
	})
	if s.cursor == nil {
		s.oldest, s.passFrom = s.passFrom, math.MaxInt64
	}
}

// sweepSpilled deletes spilled values that have expired.
func (v *Values) sweepSpilled(now int64) {
	v.spilled.sweep(v.ttl, now, func(key []byte, written int64) {
		i, hash := v.find(key)
		if i != none {
			v.at(i).flags &^= synced // if it is evicted, its time is noted again
			return
		}
		i = v.add(hash)
		v.set(i, key, nil)
		v.at(i).written = written
		v.change(i)
	})
}

// fetchAll reads all spilled values back into memory.
func (v *Values) fetchAll() {
	if v.HasSpilled() {
		_ = v.spilled.space.Scan(nil, nil, func(key, _ []byte) bool { // the disk keeps the error
			v.Fetch(key)
			return true
		})
	}
}
