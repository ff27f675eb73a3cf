package state

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/collection"
)

const (
	// collectionBytes is the memory of a collection besides its key and entries.
	collectionBytes = 256
	// changeBytes is the memory of a Change besides its key and value.
	changeBytes = 96
	// storedBytes is the memory of an entry in an Assembler besides its value.
	storedBytes = 48
)

// SpillTo lets Evict move collections to a disk, each as one record. It is called while there are none. If the disk fails, reads find no
// collection, so the caller must check spill.Disk.Err before it acts on that.
func (s *Collections) SpillTo(d *spill.Disk) { s.spilled = newSpilled(d) }

// find returns the collection of a key, and reads it back if it has spilled; nil: there is none.
func (s *Collections) find(key []byte) *Collection {
	c := s.byKey[string(key)]
	if c == nil && s.spilled.used() {
		c = s.fetch(key)
	}
	if c == nil {
		c = s.loadUnread(key)
	}
	if c != nil {
		c.hot = true
	}
	return c
}

func (s *Collections) fetch(key []byte) *Collection {
	record, written := s.spilled.read(key)
	if record == nil {
		return nil
	}
	c := s.decode(string(key), record, written)
	if c != nil {
		c.synced = true
		s.add(c) // as the youngest, which only delays its removal
	}
	return c
}

// appendStored appends an entry to the record of a collection.
func appendStored(record []byte, position int64, value []byte) []byte {
	return append(binary.AppendUvarint(binary.AppendUvarint(record, uint64(position)), uint64(len(value))), value...)
}

// decode returns the collection of a record, whose memory it keeps; nil: the record is damaged, and the disk has that error.
func (s *Collections) decode(key string, record []byte, written int64) *Collection {
	var entries []collection.Stored
	for r := (packed{record}); len(r.rest) > 0; {
		entries = append(entries, collection.Stored{Position: int64(r.uvarint()), Value: r.text(r.uvarint())})
	}
	c := &Collection{key: key, written: written}
	var err error
	if c.Collection, err = s.journal.Restore(s.kind, c.key, entries); err != nil {
		_ = s.spilled.space.Fail(err) // the disk keeps it
		return nil
	}
	return c
}

// measure accounts for the current size of a collection.
func (s *Collections) measure(c *Collection) {
	if s.spilled != nil {
		size := int64(collectionBytes + len(c.key) + c.Size())
		s.spilled.resident, c.size = s.spilled.resident+size-c.size, size
		s.entries, c.counted = s.entries+int64(c.Len()-c.counted), c.Len()
	}
}

// Resident implements spill.Holder.
func (s *Collections) Resident() (all, pending int64) {
	perEntry := int64(changeBytes)
	if s.entries > 0 {
		perEntry = s.spilled.resident / s.entries
	}
	return s.spilled.resident, s.spilled.pending + int64(s.journal.Len())*perEntry
}

// Evict implements spill.Holder. It leaves the collections that were used since it last passed them. The changes of the others wait in memory
// for Changes. A collection that Get has returned can still be read, and passed to Edit.
func (s *Collections) Evict(share float64) error {
	if s.journal.Len() > 0 { // the journal points to the collections
		s.drain(0, func(c Change) {
			s.drained = append(s.drained, c)
			s.spilled.pending += int64(changeBytes + len(c.Key) + len(c.Value))
		})
	}
	d := s.spilled
	target := int64(float64(d.resident) * (1 - share))
	for _, c := range s.byKey { // from a random place on
		if d.resident <= target {
			break
		}
		if c.hot {
			c.hot = false
			continue
		}
		if !c.synced {
			var record []byte
			for e := range c.Stored() {
				record = appendStored(record, e.Position, e.Value)
			}
			if err := d.write([]byte(c.key), record, c.written); err != nil {
				return err
			}
		}
		s.unlink(c)
	}
	return nil
}

// Sweep reads back some of the spilled collections that have expired, so that Expire finds them.
func (s *Collections) Sweep(now int64) {
	s.spilled.sweep(s.ttl, now, func(key []byte, _ int64) {
		if c := s.byKey[string(key)]; c != nil {
			c.synced = false // if it is evicted, its time is noted again
		} else if c = s.fetch(key); c != nil {
			c.synced = false
			s.byAge.MoveToFront(c.age)
		}
	})
}

// SpillTo lets Evict move the entries of collections to a disk, which sorts them for Finish.
func (l *Loader) SpillTo(d *spill.Disk) { l.sorted = d.NewSpace() }

// Resident implements spill.Holder for the entries that wait for Finish.
func (l *Loader) Resident() (all, pending int64) { return l.bytes, 0 }

// Evict implements spill.Holder. It evicts all entries. Their keys are the stored state's name, the key, a zero byte and the position.
func (l *Loader) Evict(float64) error {
	var key, record []byte
	for _, a := range l.entries.all {
		key = fmt.Appendf(key[:0], "%s\x00%s\x00", entryState(a.kind, a.state), a.key)
		for _, e := range a.entries {
			record = append(binary.AppendVarint(record[:0], a.written), e.Value...)
			if err := l.sorted.Set(binary.BigEndian.AppendUint64(key, uint64(e.Position)), record); err != nil {
				return err
			}
		}
	}
	l.entries, l.bytes = Assembler{}, 0
	return nil
}

// eachAssembled calls f with each collection, and forgets it. It stops at the first error.
func (l *Loader) eachAssembled(f func(*assembled) error) (err error) {
	if !l.sorted.Used() {
		all := l.entries.all
		l.entries, l.bytes = Assembler{}, 0
		for i := 0; i < len(all) && err == nil; i++ {
			err, all[i] = f(all[i]), nil
		}
		return err
	}
	if err := l.Evict(1); err != nil {
		return err
	}
	var a *assembled
	var id []byte
	failed := l.sorted.Scan(nil, nil, func(key, record []byte) bool {
		of, position := key[:len(key)-9], key[len(key)-8:]
		if !bytes.Equal(of, id) {
			if a != nil {
				err = f(a)
			}
			end := bytes.LastIndexByte(of, 0) // JSON has no zero byte
			kind, name := CollectionOf(string(of[:end]))
			a, id = &assembled{collectionID: collectionID{kind: kind, state: name, key: string(of[end+1:])}}, append(id[:0], of...)
		}
		written, n := binary.Varint(record)
		if n <= 0 {
			err = l.sorted.Fail(errors.New("a record is damaged"))
			return false
		}
		a.entries = append(a.entries, collection.Stored{Position: int64(binary.BigEndian.Uint64(position)), Value: bytes.Clone(record[n:])})
		a.written = max(a.written, written)
		return err == nil
	})
	if err = cmp.Or(err, failed); err == nil && a != nil {
		err = f(a)
	}
	return cmp.Or(err, l.sorted.Clear())
}

// fetchAll reads the evicted entries back into memory.
func (l *Loader) fetchAll() {
	if l.sorted.Used() {
		var all []*assembled
		_ = l.eachAssembled(func(a *assembled) error { all = append(all, a); return nil }) // the disk keeps the error
		l.entries.all = all
	}
}
