package keyed

import (
	"encoding/json"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/value"
)

const (
	// entryBytes is the memory of an entry besides its key and row: the entry, and its place in the tree or map.
	entryBytes = 128
	// samples is the number of entries over which the mean size of a table's entries is taken.
	samples = 64
	// sampleEvery is at how many calls of Resident one more is taken. Finding a random entry costs several cache misses. Objects
	// are sampled at each call, because they grow.
	sampleEvery = 8
)

// spilled is the part of a table that is on disk. An entry in memory hides the record of its key, which is the encoded row. Only entries that
// the last checkpoint has are evicted, so checkpoints never read the disk. After an error of the disk the methods of a table panic as spill.Check does, because the
// run can't continue.
type spilled struct {
	space *spill.Space
	only  int    // number of keys that are not in memory
	low   string // no record has a lower key
	high  string // or a higher one
	hand  string // the key at which eviction resumes
}

// SpillTo implements spill.Keeper.
func (s *Store) SpillTo(d *spill.Disk, checkpointed bool) { s.disk, s.checkpointed = d, checkpointed }

// HasSpilled is Table.HasSpilled for any table.
func (s *Store) HasSpilled() bool { return slices.ContainsFunc(s.tables, (*Table).HasSpilled) }

// Resident implements spill.Holder. It measures a few entries, so that changes cost nothing.
func (s *Store) Resident() (all, pending int64) {
	s.looks++
	for _, t := range s.tables {
		n := t.tree.len() + t.hashed.len()
		for due := s.looks%sampleEvery == 0 || t.objects != nil; n > 0 && (due || t.sampled < min(n, samples)); due = false {
			t.sampled = min(t.sampled+1, samples)
			t.mean += (float64(t.sizeOf(t.Sample())) - t.mean) / float64(t.sampled)
		}
		if all += int64(float64(n) * t.mean); t.partitions != nil {
			all += t.partitions.bytes
		}
		pending += int64(float64(len(t.dirty))*t.mean) + int64(len(t.deleted)+len(t.expired))*entryBytes
	}
	if !s.tracked {
		pending = all
	}
	s.resident = all
	return all, pending
}

// Sample returns a random entry in memory. There must be one.
func (t *Table) Sample() *Entry {
	for e := range t.hashed.all() {
		return e
	}
	return t.tree.nth(rand.IntN(t.tree.len()))
}

func (t *Table) sizeOf(e *Entry) int {
	if t.objects != nil {
		return t.objects.size(e)
	}
	return entryBytes + len(e.Key) + len(e.Packed) + SizeOf(e.Row)
}

// SizeOf estimates the memory that a value points to. Of a long list it measures some elements.
func SizeOf(v any) (size int) {
	switch v := v.(type) {
	case nil, bool:
		return 0
	case string:
		return 16 + len(v)
	case json.Number:
		return 16 + len(v)
	case []byte:
		return 24 + len(v)
	case []any:
		step := len(v)/32 + 1
		for i := 0; i < len(v); i += step {
			size += SizeOf(v[i]) * step
		}
		return 24 + 16*cap(v) + size
	case map[string]any:
		for name, member := range v {
			size += 48 + len(name) + SizeOf(member)
		}
		return 256 + size
	case *value.Decimal:
		return 48
	case *value.Tally:
		return 24
	}
	return 8
}

// Evict implements spill.Holder. It takes the keys of each table in turn. It must not be called during an attempt.
func (s *Store) Evict(share float64) error {
	if s.checkpointed && !s.tracked {
		return nil // the first checkpoint stores what is in memory
	}
	s.Commit()
	for _, t := range s.tables {
		t.order()
		for _, e := range t.cold(int(float64(t.tree.len()+t.hashed.len())*share + rand.Float64())) {
			if err := t.evict(e); err != nil {
				return err
			}
		}
	}
	return nil
}

// cold returns up to n entries that have not changed since the last checkpoint.
func (t *Table) cold(n int) (list []*Entry) {
	add := func(e *Entry) bool {
		if len(list) < n && e.dirty == 0 {
			list = append(list, e)
		}
		return len(list) < n
	}
	for e := range t.hashed.scattered() {
		if !add(e) {
			break
		}
	}
	hand := ""
	if t.spilled != nil {
		hand = t.spilled.hand
	}
	t.tree.ascend(hand, add)
	t.tree.ascend("", func(e *Entry) bool { return e.Key < hand && add(e) })
	return list
}

func (t *Table) evict(e *Entry) error {
	var record []byte
	if t.objects == nil {
		record = t.Store.encode(e)
	} else if record = t.objects.leave(e); record == nil {
		return nil
	}
	if err := t.writeRecord(e.Key, record); err != nil {
		return err
	}
	t.place(e.Key, nil)
	t.spilled.hand = e.Key
	if t.objects == nil {
		e.Row, e.Packed = nil, "" // another table may share the key, which keeps the entry alive: see NewEntry
	}
	return nil
}

// writeRecord spills an entry that will not be in memory.
func (t *Table) writeRecord(key string, record []byte) error {
	if t.spilled == nil {
		t.spilled = &spilled{space: t.Store.disk.NewSpace(), low: key}
	}
	d := t.spilled
	if err := d.space.Set([]byte(key), record); err != nil {
		return err
	}
	d.only, d.low, d.high = d.only+1, min(d.low, key), max(d.high, key)
	return t.notePartition(key)
}

// fetch reads the entry of a key that is not in memory back into it; nil: there is none.
func (t *Table) fetch(key string) *Entry {
	e := t.read(key)
	if e != nil {
		e.stored = t.Store.tracked
		t.place(key, e)
		t.spilled.only--
	}
	return e
}

// read is fetch, but leaves the entry on disk.
func (t *Table) read(key string) *Entry {
	d := t.spilled
	if d.only == 0 || key < d.low || key > d.high {
		return nil
	}
	record, err := d.space.Get([]byte(key))
	if spill.Check(err); record == nil {
		return nil
	}
	if t.objects != nil {
		return t.objects.read(key, record)
	}
	return &Entry{Key: key, Packed: string(record)}
}

// fetchDue loads the next spilled entries that are due at the time to with one scan, instead of a scan and a read for each. The keys of the table
// must begin with a time. It does nothing while an entry in memory comes before them.
func (t *Table) fetchDue(to int64) {
	d := t.spilled
	if d == nil || d.only == 0 || value.IntAt(d.low) > to || t.tree.len() > 0 && t.tree.nth(0).Key < d.low {
		return
	}
	var keys []string
	room := min(t.Store.disk.Slack(), 64<<10)
	spill.Check(d.space.Scan([]byte(d.low), nil, func(found, record []byte) bool {
		if d.low = string(found); room < 0 || value.IntAt(d.low) > to {
			return false
		}
		if keys = append(keys, d.low); t.tree.get(d.low) == nil {
			t.place(d.low, &Entry{Key: d.low, Packed: string(record), stored: t.Store.tracked})
			d.only--
		}
		d.low, room = d.low+"\x00", room-int64(entryBytes+len(found)+len(record))
		return true
	}))
	for _, key := range keys {
		spill.Check(d.space.Delete([]byte(key)))
	}
}

// pullSpilled is scanSpilled without handing visit to the store. That would move it and its variables to the heap in every Scan, also of tables
// that have not spilled.
func (t *Table) pullSpilled(prefix, from string, visit func(*Entry) bool) {
	next, stop := iter.Pull2(func(yield func(string, value.Row) bool) { t.scanSpilled(prefix, from, yield) })
	defer stop()
	for key, row, ok := next(); ok && visit(&Entry{Key: key, Row: row}); {
		key, row, ok = next()
	}
}

// firstInTree returns the first entry in memory with a prefix from a key on; nil: there is none. Scans of a table that has spilled look up each
// entry with it, because a visit may fetch others.
func (t *Table) firstInTree(prefix, from string) (first *Entry) {
	t.tree.ascend(from, func(e *Entry) bool {
		if strings.HasPrefix(e.Key, prefix) {
			first = e
		}
		return false
	})
	return first
}

// scanSpilled is Scan for a tree that has spilled.
func (t *Table) scanSpilled(prefix, from string, visit func(key string, row value.Row) bool) {
	d, next, more := t.spilled, prefix+from, true
	// inMemory visits the entries in memory while their keys are in range.
	inMemory := func(inRange func(key string) bool) {
		for more {
			e := t.firstInTree(prefix, next)
			if e == nil || !inRange(e.Key) {
				return
			}
			next, more = e.Key+"\x00", visit(e.Key, e.Value())
		}
	}
	inMemory(func(key string) bool { return key < d.low })
	if first, end := max(next, d.low), endOf(prefix); more && d.only > 0 && first <= d.high && (end == nil || first < string(end)) {
		lowest := first == d.low
		spill.Check(d.space.Scan([]byte(first), end, func(found, record []byte) bool {
			key := string(found)
			if lowest { // so that the next scan does not pass the tombstones before it
				d.low, lowest = key, false
			}
			if inMemory(func(k string) bool { return k <= key }); more && next <= key {
				next, more = key+"\x00", visit(key, d.row(record))
			}
			return more
		}))
	}
	inMemory(func(string) bool { return true })
}

// lastSpilled returns the result of Last, given that of the entries in memory.
func (t *Table) lastSpilled(prefix, upTo, key string, row value.Row) (string, value.Row) {
	d, from := t.spilled, prefix
	if row != nil {
		from = key + "\x00"
	}
	if from = max(from, d.low); d.only == 0 || from > min(d.high, prefix+upTo) {
		return key, row
	}
	found, record, err := d.space.Last([]byte(from), []byte(prefix+upTo+"\x00"))
	if spill.Check(err); record == nil {
		return key, row
	}
	return string(found), d.row(record)
}

func (d *spilled) row(record []byte) value.Row {
	row, err := value.ReadRow(record)
	spill.Check(d.space.Fail(err))
	return row
}

// endOf returns the lowest key above all that begin with a prefix; nil: there is none.
func endOf(prefix string) []byte {
	end := []byte(prefix)
	for len(end) > 0 && end[len(end)-1] == 0xff {
		end = end[:len(end)-1]
	}
	if len(end) == 0 {
		return nil
	}
	end[len(end)-1]++
	return end
}
