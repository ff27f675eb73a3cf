package keyed

import (
	"errors"
	"iter"
	"maps"
	"reflect"
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
)

// Objects is a Table whose values are Go objects that change in place, and can be due at a time. Its owner encodes them for checkpoints. It
// implements spill.Keeper. After an error of the disk, its methods panic as spill.Check does, unless they return errors.
type Objects[T any] struct {
	store   Store
	table   *Table
	codec   Codec[T]
	unsaved bool // see NeverSaved
	writer  Writer
	decode  func(*spill.Entry) (T, error) // see ReadInPlace

	heap  []scheduled[T]
	queue *spill.Queue // the schedule of the objects that were evicted; nil: there is no disk
	key   []byte       // scratch memory
}

// Codec says how objects spill. Its records last for one run, so their form can change freely.
type Codec[T any] struct {
	// Write writes an object.
	Write func(*T, *Writer)
	// Read sets a zero object to what Write has written.
	Read func(*T, *Reader)
	// Size estimates the bytes that an object points to. It must be quick also for a large one.
	Size func(*T) int
}

// Item is a key with its object. It is valid until the next call of Evict or Take, or until it is deleted.
type Item[T any] struct {
	entry Entry
	row   [1]any // the item itself
	Value T
	at    int64
	place int32 // in the heap, from 1; or unscheduled or queued
	rank  uint8
}

// Key returns the key of the item.
func (i *Item[T]) Key() string { return i.entry.Key }

// objectCodec is what a Table needs of its Objects.
type objectCodec interface {
	size(*Entry) int
	// leave returns the record of an entry that is about to be evicted; nil: it has to stay.
	leave(*Entry) []byte
	read(key string, record []byte) *Entry
}

// NewObjects returns an empty table.
func NewObjects[T any](codec Codec[T]) *Objects[T] {
	o := &Objects[T]{codec: codec}
	o.table = o.store.NewTable()
	o.table.Unordered()
	o.table.objects = o
	return o
}

func newItem[T any](key string) *Item[T] {
	i := &Item[T]{}
	i.row[0] = i
	i.entry.Key, i.entry.Row = strings.Clone(key), i.row[:]
	return i
}

func itemOf[T any](e *Entry) *Item[T] {
	if e == nil {
		return nil
	}
	return e.Row[0].(*Item[T])
}

// Len returns the number of keys, also of those on disk.
func (o *Objects[T]) Len() int { return o.table.Len() }

// Get returns the item of a key, or nil. It does not keep the key.
func (o *Objects[T]) Get(key string) *Item[T] { return itemOf[T](o.table.entry(key)) }

// GetAll appends what Get returns for each of at most MostAtOnce keys, and is faster. The table must not have spilled.
func (o *Objects[T]) GetAll(items []*Item[T], keys []string) []*Item[T] {
	var entries [MostAtOnce]*Entry
	o.table.hashed.getAll(&entries, keys)
	for _, e := range entries[:len(keys)] {
		items = append(items, itemOf[T](e))
	}
	return items
}

// HasSpilled reports whether Get may have to read from disk.
func (o *Objects[T]) HasSpilled() bool { return o.table.HasSpilled() }

// Peek returns the object of a key, or nil, and leaves a spilled one on disk. The caller must not change it.
func (o *Objects[T]) Peek(key string) (_ *T, err error) {
	defer spill.Recover(&err)
	e := o.table.hashed.get(key)
	if e == nil && o.table.spilled != nil {
		e = o.table.read(key)
	}
	if e == nil {
		return o.peekUnread(key), nil
	}
	return &itemOf[T](e).Value, nil
}

// Add adds a zero object for a key that has none. It copies the key.
func (o *Objects[T]) Add(key string) *Item[T] {
	i := newItem[T](key)
	o.table.place(i.Key(), &i.entry)
	o.table.track(i.Key(), nil, &i.entry)
	return i
}

// Changed has the next checkpoint store an item.
func (o *Objects[T]) Changed(i *Item[T]) { o.table.Note(&i.entry) }

// Delete deletes an item.
func (o *Objects[T]) Delete(i *Item[T]) {
	o.Unschedule(i)
	o.table.Set(i.Key(), nil)
}

// InMemory returns the items that are not only on disk, in any order. The table must not change meanwhile.
func (o *Objects[T]) InMemory() iter.Seq[*Item[T]] {
	return func(yield func(*Item[T]) bool) {
		o.table.hashed.all()(func(e *Entry) bool { return yield(itemOf[T](e)) })
	}
}

// Restore sets the object of a key that the last checkpoint has.
func (o *Objects[T]) Restore(key string, value T) *Item[T] {
	i := o.Get(key)
	if i == nil {
		i = newItem[T](key)
		o.table.place(i.Key(), &i.entry)
	}
	i.Value, i.entry.stored = value, true
	o.track()
	return i
}

// track begins to note changes. All that the table has besides restored items is new.
func (o *Objects[T]) track() {
	if o.store.tracked || o.unsaved {
		return
	}
	o.store.tracked = true
	for e := range o.table.hashed.all() {
		if !e.stored {
			o.table.Note(e)
		}
	}
}

// Changes calls put with each item that has changed since the last call, and with nil for a deleted key that was stored. If put returns an
// error, the next call has that key again. put must not change the table.
func (o *Objects[T]) Changes(put func(key string, i *Item[T]) error) error {
	o.track()
	t := o.table
	var errs []error
	stores := func(key string, i *Item[T]) bool {
		err := put(key, i)
		if err != nil {
			errs = append(errs, err)
		}
		return err == nil
	}
	maps.DeleteFunc(t.deleted, func(key string, _ bool) bool { return stores(key, nil) })
	if len(t.deleted) == 0 {
		t.deleted = nil // a map does not shrink
	}
	dirty := t.dirty
	t.dirty = make([]*Entry, 0, len(dirty))
	for _, e := range dirty {
		e.dirty = 0
		if stores(e.Key, itemOf[T](e)) {
			e.stored = true
		} else {
			t.Note(e)
		}
	}
	return errors.Join(errs...)
}

// NeverSaved says, while the table is empty, that Changes will not be called, whatever SpillTo has said.
func (o *Objects[T]) NeverSaved() { o.unsaved, o.store.tracked = true, false }

// SpillTo implements spill.Keeper.
func (o *Objects[T]) SpillTo(d *spill.Disk, checkpointed bool) {
	o.store.disk, o.queue = d, d.NewQueue()
	if checkpointed {
		o.track()
	} else {
		o.NeverSaved()
	}
}

// Resident implements spill.Holder.
func (o *Objects[T]) Resident() (all, pending int64) {
	all, pending = o.store.Resident()
	if o.unsaved {
		return all, 0
	}
	return all, pending
}

// Evict implements spill.Holder.
func (o *Objects[T]) Evict(share float64) (err error) {
	defer spill.Recover(&err)
	return o.store.Evict(share)
}

// placeBytes is the memory of an item's places in the hash table and in the heap.
const placeBytes = 88

func (o *Objects[T]) size(e *Entry) int {
	return int(reflect.TypeFor[Item[T]]().Size()) + placeBytes + len(e.Key) + o.codec.Size(&itemOf[T](e).Value)
}

func (o *Objects[T]) leave(e *Entry) []byte {
	i, w := itemOf[T](e), &o.writer
	*w = Writer{record: w.record[:0]}
	w.Bool(i.Scheduled())
	w.Int64(i.at)
	w.Int(int(i.rank))
	o.codec.Write(&i.Value, w)
	if w.inexact {
		return nil
	}
	o.enqueue(i)
	return w.record
}

func (o *Objects[T]) read(key string, record []byte) *Entry {
	i, r := newItem[T](key), &Reader{record, o.store.disk}
	if r.Bool() {
		i.place = queued
	}
	i.at, i.rank = r.Int64(), uint8(r.Int())
	o.codec.Read(&i.Value, r)
	return &i.entry
}
