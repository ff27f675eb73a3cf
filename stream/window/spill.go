package window

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"

	"github.com/gstorm/gstorm/internal/spill"
)

const (
	// updateBytes is the memory of an update for an early result, and deferredBytes that of a deferred tuple besides the items it will add.
	updateBytes, deferredBytes = 120, 400
	// samples is the number of groups over which mean sizes are taken.
	samples = 32
)

// spillable is the part of windows that spills. With checkpoints only saved groups do, so a checkpoint reads the disk only to delete. Once windows
// have spilled, all their methods panic as spill.Check does.
type spillable interface {
	// spillTo is called while there are no values.
	spillTo(d *spilled)
	// evict moves groups to disk until d.resident is at most a target, as far as it can.
	evict(target int64)
	// measure calls d.measured with the group that a number picks, if there is any.
	measure(pick int)
}

// tally counts what is in memory. Items are the values in aggregates that grow, and the samples of Counting.
type tally struct{ rows, items int }

// spilled is what all kinds of windows need to spill.
type spilled struct {
	disk         *spill.Disk
	windows      spillable
	checkpointed bool
	written      bool       // a group has spilled
	log          *spill.Log // changes of groups that have left memory before the next checkpoint
	early        saver      // writes to log

	all, changed        tally   // changed: since the last save
	rowBytes, itemBytes float64 // means
	rowsSeen, itemsSeen int     // number of samples in the means
	picks, calls        uint32
	limit               int64 // of resident within the current call

	// Stored values come in any order, and only a complete group can spill. So from the first eviction during a restore on, they are sorted first.
	restoring bool
	sorted    *spill.Queue // nil: they are loaded as they come

	head, chunk saver
	key         []byte
}

func (d *spilled) used() bool { return d != nil && d.written }

func (d *spilled) bytes(u tally) int64 {
	return int64(float64(u.rows)*d.rowBytes + float64(u.items)*d.itemBytes)
}

// resident estimates the bytes of the groups in memory.
func (d *spilled) resident() int64 { return d.bytes(d.all) }

// measure updates the mean sizes with a group, or with several at first. So a tuple costs only counting.
func (d *spilled) measure() {
	for i := 0; i == 0 || i < samples && d.rowsSeen < min(samples, d.all.rows); i++ {
		d.picks = d.picks*1664525 + 1013904223
		d.windows.measure(int(d.picks >> 4))
	}
}

// measured takes the size of a group without its items, and that of each item; 0: it has none.
func (d *spilled) measured(row, item int) {
	d.rowsSeen = min(d.rowsSeen+1, samples)
	d.rowBytes += (float64(row) - d.rowBytes) / float64(d.rowsSeen)
	if item > 0 {
		d.itemsSeen = min(d.itemsSeen+1, samples)
		d.itemBytes += (float64(item) - d.itemBytes) / float64(d.itemsSeen)
	}
}

// added counts what a value has added to a group. first: the group had not changed since the last save.
func (d *spilled) added(first bool, items int) {
	d.all.items, d.changed.items = d.all.items+items, d.changed.items+items
	if first {
		d.changed.rows++
	}
}

// begin begins a call that may read more groups than fit in memory.
func (d *spilled) begin() {
	if d.used() {
		d.limit = d.resident() + d.disk.Slack()
	}
}

// makeRoom evicts if the current call has read too many groups.
func (d *spilled) makeRoom() {
	if d.calls++; d.rowsSeen < samples || d.calls%64 == 0 {
		d.measure()
	}
	if d.resident() > d.limit {
		d.windows.evict(d.limit - d.disk.Slack())
		d.limit = max(d.limit, d.resident()+d.disk.Slack()/2)
		d.disk.Pace()
	}
}

// keyOf returns a key of the disk, which is valid until the next one is made. Those that begin with it sort right behind it.
func (d *spilled) keyOf(key string, numbers ...int64) []byte {
	d.key = spill.AppendText(d.key[:0], key)
	for _, n := range numbers {
		d.key = spill.AppendInt(d.key, n)
	}
	return d.key
}

// complete reports whether all stored values of a key with some numbers are loaded.
func (d *spilled) complete(key string, numbers ...int64) bool {
	if d.sorted == nil {
		return true
	}
	next, _ := d.sorted.First()
	name := d.keyOf(key, numbers...)
	return next == nil || bytes.Compare(name, next) < 0 && !bytes.HasPrefix(next, name)
}

// get returns the elements of a record; nil: there is none.
func (d *spilled) get(space *spill.Space, key []byte) *reader {
	record, err := space.Get(key)
	if spill.Check(err); record == nil {
		return nil
	}
	return d.read(record)
}

func (d *spilled) read(record []byte) *reader {
	elements, err := elementsOf(record)
	d.check(err)
	return &reader{elements: elements}
}

// check ends the run if a record is damaged.
func (d *spilled) check(err error) {
	if err != nil {
		spill.Check(d.disk.Fail(err))
	}
}

// SpillTo implements spill.Keeper.
func (b *bolt) SpillTo(disk *spill.Disk, checkpointed bool) {
	d := &spilled{disk: disk, windows: b.windows, checkpointed: checkpointed, log: disk.NewLog(), head: saver{exact: true}, chunk: saver{exact: true}}
	d.early = saver{grouped: len(b.by) > 0, put: func(key string, value json.RawMessage) {
		d.log.Add(key, value)
		d.early.text = d.early.text[:0]
	}}
	b.spilled = d
	b.windows.spillTo(d)
}

// Resident implements spill.Holder.
func (b *bolt) Resident() (all, pending int64) {
	d := b.spilled
	d.measure()
	all = d.resident() + int64(len(b.early.updates))*updateBytes + int64(len(b.deferred.waiting))*(deferredBytes+int64(d.itemBytes))
	if d.checkpointed {
		pending = d.bytes(d.changed) + d.log.Bytes()
	}
	return all, pending
}

// Evict implements spill.Holder.
func (b *bolt) Evict(share float64) (err error) {
	defer spill.Recover(&err)
	switch d := b.spilled; {
	case !d.restoring:
		all, _ := b.Resident()
		b.windows.evict(d.resident() - int64(float64(all)*share+1))
	case d.sorted == nil:
		d.sorted = d.disk.NewQueue()
	}
	return nil
}

// sort keeps a stored value for Restored, and reports whether it has. windows and numbers are what its key stands for.
func (d *spilled) sort(key string, value []byte, windows string, numbers []int64) bool {
	if d == nil {
		return false
	}
	if d.restoring = true; d.sorted == nil {
		return false
	}
	// The stored key tells spellings of one key apart. The byte before it sorts a group before its parts.
	name := append(append(d.keyOf(windows, numbers...), 0), key...)
	d.sorted.Push(binary.BigEndian.AppendUint16(name, uint16(len(numbers))), value)
	return true
}

// Restored implements spill.Restorer.
func (b *bolt) Restored() (err error) {
	defer spill.Recover(&err)
	if err := b.loadSorted(); err != nil {
		return err
	}
	if s, is := b.windows.(*Sliding); is && b.policy != nil {
		s.resumeKept(b.policy)
	}
	if s := b.lateSessions; s != nil && b.policy.Restored && !b.policy.Unemitted {
		s.emittedTo = s.closed
	}
	return nil
}

// loadSorted loads the values that sort has kept.
func (b *bolt) loadSorted() error {
	d := b.spilled
	if d == nil {
		return nil
	}
	if d.restoring = false; d.sorted == nil {
		return nil
	}
	d.written = true
	d.begin()
	for name, value := d.sorted.Pop(); name != nil; name, value = d.sorted.Pop() {
		windows, rest := spill.Text(name[:len(name)-2])
		numbers := make([]int64, binary.BigEndian.Uint16(name[len(name)-2:]))
		for i := range numbers {
			numbers[i], rest = spill.Int(rest), rest[8:]
		}
		if err := b.load(windows, numbers, value); err != nil {
			return b.unreadable(string(rest[1:]), err)
		}
		d.makeRoom()
	}
	d.sorted = nil
	return nil
}

// emitEarlySpilled is the end of emitEarly for windows that have spilled. It takes one key at a time, because not all may fit in memory.
func (b *bolt) emitEarlySpilled(restored bool, emit func(updates []update) error) error {
	d, e := b.spilled, &b.early
	d.begin()
	if !restored && len(e.updates) <= 1 {
		return emit(e.take())
	}
	queue, n := d.disk.NewQueue(), int64(0)
	push := func(u update) {
		n++ // an update may come twice
		queue.Push(d.keyOf(u.key, u.at, n), nil)
		if n%1024 == 0 {
			d.disk.Pace()
		}
	}
	for _, u := range e.take() {
		push(u)
	}
	if restored {
		b.windows.eachOpen(push)
	}
	var updates []update
	var first error
	for name, _ := queue.Pop(); name != nil; name, _ = queue.Pop() {
		key, rest := spill.Text(name)
		if u := (update{key, spill.Int(rest)}); len(updates) == 0 || updates[len(updates)-1] != u {
			updates = append(updates, u)
		}
		if next, _ := queue.First(); !bytes.HasPrefix(next, d.keyOf(key)) {
			if err := emit(updates); first == nil {
				first = err
			}
			updates = updates[:0]
			d.makeRoom()
		}
	}
	return first
}

// errInexact says that a value would come back from the disk as another one.
var errInexact = errors.New("a value has a type that JSON does not keep")
