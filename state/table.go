package state

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/maphash"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/cell"
)

// Table is the state of one task: the values of its states by key. Keys are canonical, as Key returns them. States that the table does not
// have are ignored. Several goroutines may read a table at a time (Get, Each, Len, State and the methods of Values that find and read), but
// not while another one writes. Once a state has spilled (Values.SpillTo), Get counts as a write.
type Table struct {
	states []*Values
	key    []byte // scratch memory

	prefetched uint32 // keeps the compiler from dropping the reads of Prefetch
}

// NewTable returns an empty table. ttl has the states of the table, and how long their values last after they were written; 0: they
// have no end.
func NewTable(ttl map[string]time.Duration) *Table {
	t, seed := &Table{}, maphash.MakeSeed()
	for _, name := range slices.Sorted(maps.Keys(ttl)) {
		t.states = append(t.states, &Values{name: name, ttl: ttl[name].Milliseconds(), seed: seed, heads: make([]uint32, 8)})
	}
	return t
}

// Get returns a value: what Put was given, or a json.RawMessage after Load. The caller must not change its text. It returns nil if there
// is none, or if it has ended by its ttl. now is in milliseconds since 1970.
func (t *Table) Get(state string, key []byte, now int64) any {
	v := t.State(state)
	if v == nil {
		return nil
	}
	return v.At(v.Fetch(key), now)
}

// Put writes a value: a json.RawMessage, which it copies, or a Go value, which only Changes encodes. nil deletes the value.
func (t *Table) Put(state string, key []byte, value any, now int64) {
	if v := t.State(state); v != nil {
		v.Put(key, value, now)
	}
}

// Load adds a stored value. It does not count as changed.
func (t *Table) Load(c *Change) {
	v := t.State(c.State)
	if v == nil {
		return
	}
	t.key = append(t.key[:0], c.Key...)
	i, hash := v.find(t.key)
	if i == none {
		i = v.add(hash)
	}
	v.set(i, t.key, c.Value)
	v.at(i).written, v.at(i).flags = c.Written, 0
}

// Decoded replaces the text of a value by what it stands for. That is no change of the value.
func (t *Table) Decoded(state string, key []byte, value any) {
	if v := t.State(state); v != nil {
		if i, _ := v.find(key); i != none && v.at(i).kind == text {
			v.set(i, key, value)
		}
	}
}

// Changes calls add once for each value that was written or deleted since the last call. It also deletes values that have ended by their
// ttl; in a large table it finds them within 64 calls. If values can't be encoded, the error names the first one. They are left out,
// so what is stored stays, and the others are added all the same. The changes have no Component.
func (t *Table) Changes(now int64, add func(Change)) error {
	t.Tidy(now)
	return t.changes(add, (*Values).remove)
}

// ChangesInUse is Changes for a table that another goroutine reads meanwhile. Places stay valid, because nothing is removed before Tidy.
func (t *Table) ChangesInUse(add func(Change)) error {
	return t.changes(add, func(v *Values, i uint32) { v.reported = append(v.reported, i) })
}

// Tidy does what ChangesInUse leaves out: it frees the memory of deleted values, and deletes those that have ended by their ttl.
func (t *Table) Tidy(now int64) {
	for _, v := range t.states {
		for _, i := range v.reported {
			if e := v.at(i); e.kind == deleted && !e.changed {
				v.remove(i)
			}
		}
		v.reported = v.reported[:0]
		v.sweep(now)
		v.sweepSpilled(now)
	}
}

func (t *Table) changes(add func(Change), remove func(*Values, uint32)) error {
	var failed error
	failures := 0
	for _, v := range t.states {
		for _, i := range v.changed {
			e := v.at(i)
			e.changed = false
			c := Change{State: v.name, Key: e.key(), Written: e.written}
			if e.kind == deleted {
				remove(v, i)
				add(c)
				continue
			}
			var err error
			if c.Value, err = v.encode(i); err == nil {
				add(c)
			} else if failures++; failures == 1 {
				failed = fmt.Errorf("state %q of key %s: %w", v.name, c.Key, err)
			}
		}
		v.clearChanged()
	}
	if failures > 1 {
		return fmt.Errorf("%w (and %d more)", failed, failures-1)
	}
	return failed
}

// clearChanged empties the list of changed entries.
func (v *Values) clearChanged() {
	if v.changed = v.changed[:0]; v.spilled != nil {
		v.spilled.pending = 0
	}
}

// Each calls f for every value in memory.
func (t *Table) Each(f func(state, key string, value any)) {
	for _, v := range t.states {
		for i := uint32(1); i <= v.used; i++ {
			if e := v.at(i); e.kind >= text {
				f(v.name, e.key(), v.value(i))
			}
		}
	}
}

// Len returns the number of values in memory.
func (t *Table) Len() int {
	n := 0
	for _, v := range t.states {
		n += v.live
	}
	return n
}

// State returns the values of a state; nil: the table does not have it.
func (t *Table) State(name string) *Values {
	for _, v := range t.states {
		if v.name == name {
			return v
		}
	}
	return nil
}

// Values has the values of one state in a Table: a hash table whose buckets are lists of entries. A Go map of them needs almost twice the
// memory, and the garbage collector takes many times longer for it.
type Values struct {
	name string
	ttl  int64 // in milliseconds; 0: values have no end
	seed maphash.Seed

	heads    []uint32 // first entry of each bucket; the length is a power of two
	chunks   []*chunk // all entries
	used     uint32   // number of entries in chunks, free ones included
	free     uint32   // first of the free entries
	live     int      // number of values
	changed  []uint32 // entries to report
	reported []uint32 // entries of deleted values that ChangesInUse has reported
	swept    uint32   // where the sweep for expired values resumes

	spilled *spilled      // nil: all values stay in memory
	unread  *spill.Unread // nil: the state is not read in place
	varies  bool          // it can spill, and has had a Go value whose size does not follow from its type
}

// chunkSize is the number of entries that are allocated together.
const chunkSize = 256

type chunk struct {
	entries [chunkSize]entry
	objects []any    // Go values, by place; nil if there are none
	sizes   []uint32 // their bytes, if the state can spill
}

// entry is a key with its value. Entries are numbered from 1 on.
type entry struct {
	text    []byte // the key, followed by the value if that is a text; never modified, because Get returns parts of it
	written int64  // in milliseconds since 1970
	hash    uint32
	next    uint32 // in the bucket, or in the list of free entries
	length  uint32 // of the key
	kind    kind
	changed bool  // it is in values.changed
	plain   bool  // the key has one text as its only value, and no escape sequence
	flags   uint8 // for eviction
}

type kind uint8

const (
	unused kind = iota
	deleted
	text
	object
)

// none is the number of no entry.
const none = 0

func (e *entry) key() string { return string(e.text[:e.length]) }

func (e *entry) has(key []byte) bool { return bytes.Equal(e.text[:e.length], key) }

// place returns the chunk of an entry, and its index there.
func (v *Values) place(i uint32) (c *chunk, index uint32) {
	return v.chunks[(i-1)/chunkSize], (i - 1) % chunkSize
}

func (v *Values) at(i uint32) *entry { return &v.chunks[(i-1)/chunkSize].entries[(i-1)%chunkSize] }

func (v *Values) object(i uint32) *any { return &v.chunks[(i-1)/chunkSize].objects[(i-1)%chunkSize] }

// Place is where the value of a key is. It is valid until the next call of Table.Changes, Table.Tidy or Table.Evict. 0 is no place.
type Place uint32

// Find returns the place of a key; 0: there is no value in memory, and no deleted one that Table.Changes has not reported yet.
func (v *Values) Find(key []byte) Place {
	i, _ := v.find(key)
	return Place(i)
}

// FindText is Find for the key that has a text as its only value. It returns 0 for texts that need an escape sequence in JSON: use Find for those.
func (v *Values) FindText(text string) Place {
	place, _ := v.FindObject(text)
	return place
}

// At returns the value at a place, as Table.Get does.
func (v *Values) At(p Place, now int64) any {
	if p == none {
		return nil
	}
	c, i := v.place(uint32(p))
	if e := &c.entries[i]; v.ttl > 0 && v.ended(e, now) {
		return nil
	} else if e.kind == object {
		return c.objects[i]
	}
	return v.value(uint32(p))
}

// Put is Table.Put for the state.
func (v *Values) Put(key []byte, value any, now int64) {
	if i := v.toWrite(key, value == nil); i != none {
		v.set(i, key, value)
		v.at(i).written = now
		v.change(i)
	}
}

// PutText is Put for JSON text, which it copies. An empty text deletes the value.
func (v *Values) PutText(key []byte, text json.RawMessage, now int64) {
	if i := v.toWrite(key, len(text) == 0); i != none {
		v.setEither(i, key, text, nil)
		v.at(i).written = now
		v.change(i)
	}
}

// toWrite returns the entry of a key, which may be new; none if there is nothing to delete.
func (v *Values) toWrite(key []byte, deletes bool) uint32 {
	switch i, hash := v.find(key); {
	case i != none:
		return i
	case deletes:
		return uint32(v.Fetch(key))
	default:
		if i := v.loadUnread(key); i != none { // otherwise the stored value would come back after a delete
			return i
		}
		return v.add(hash)
	}
}

// Swap writes a Go value to a place, and returns the one that was there. ok is false if there was none, or if the new value is JSON text: Put
// has to write it then.
func (v *Values) Swap(p Place, value any, now int64) (before any, ok bool) {
	if _, isText := value.(json.RawMessage); isText || p == none {
		return nil, false
	}
	c, i := v.place(uint32(p))
	e := &c.entries[i]
	if e.kind != object {
		return nil, false
	}
	before, c.objects[i] = c.objects[i], value
	if e.written = now; v.varies {
		v.resized(uint32(p), v.size(uint32(p)))
	}
	if !e.changed {
		v.change(uint32(p))
	}
	return before, true
}

// find returns the entry of a key, or none, and the key's hash.
func (v *Values) find(key []byte) (i, hash uint32) {
	hash = v.hashOf(key)
	for i = v.heads[hash&uint32(len(v.heads)-1)]; i != none; {
		e := v.at(i)
		if e.hash == hash && e.has(key) {
			return i, hash
		}
		i = e.next
	}
	return none, hash
}

func (v *Values) hashOf(key []byte) uint32 { return uint32(maphash.Bytes(v.seed, hashed(key))) }

// hashed returns the part of a key that is hashed. Of a key that is a text it is the text, so that FindText needs no key.
func hashed(key []byte) []byte {
	if n := len(key); n >= len(`[""]`) && key[1] == '"' && key[n-2] == '"' {
		return key[2 : n-2]
	}
	return key
}

// add returns a new entry in the bucket of hash.
func (v *Values) add(hash uint32) uint32 {
	i := v.free
	if i != none {
		v.free = v.at(i).next
	} else {
		if v.used%chunkSize == 0 {
			v.chunks = append(v.chunks, new(chunk))
		}
		v.used++
		i = v.used
		if int(v.used) > len(v.heads) {
			v.grow()
		}
	}
	head := &v.heads[hash&uint32(len(v.heads)-1)]
	e := v.at(i)
	e.hash, e.next, *head = hash, *head, i
	return i
}

// grow doubles the number of buckets.
func (v *Values) grow() {
	v.heads = make([]uint32, 2*len(v.heads))
	for i := uint32(1); i < v.used; i++ {
		e := v.at(i)
		head := &v.heads[e.hash&uint32(len(v.heads)-1)]
		e.next, *head = *head, i
	}
}

// remove frees the entry of a deleted value.
func (v *Values) remove(i uint32) {
	if s, e := v.spilled, v.at(i); s != nil {
		s.resident -= v.size(i)
		_ = s.space.Delete(e.text[:e.length]) // the disk keeps the error
	}
	v.unlink(i)
}

// unlink moves an entry from its bucket to the free ones.
func (v *Values) unlink(i uint32) {
	e := v.at(i)
	link := &v.heads[e.hash&uint32(len(v.heads)-1)]
	for *link != i {
		link = &v.at(*link).next
	}
	*link = e.next
	*e = entry{next: v.free}
	v.free = i
}

// set changes the value of an entry.
func (v *Values) set(i uint32, key []byte, value any) {
	if raw, isText := value.(json.RawMessage); isText {
		v.setEither(i, key, raw, nil)
	} else {
		v.setEither(i, key, nil, value)
	}
}

// setEither is set for a text or a Go value. Without both it deletes.
func (v *Values) setEither(i uint32, key []byte, raw json.RawMessage, value any) {
	e := v.at(i)
	was := e.kind
	if v.spilled != nil {
		defer v.resized(i, v.size(i))
	}
	switch was {
	case unused:
		inner := hashed(key)
		e.plain = len(inner) < len(key) && bytes.IndexByte(inner, '"') < 0 && bytes.IndexByte(inner, '\\') < 0
	case object:
		*v.object(i) = nil
	}
	switch {
	case len(raw) > 0:
		e.kind = text
	case value == nil:
		e.kind = deleted
	default:
		e.kind = object
		if c := v.chunks[(i-1)/chunkSize]; c.objects == nil {
			c.objects = make([]any, chunkSize)
		}
		*v.object(i) = value
	}
	if e.kind == text || len(e.text) != len(key) {
		e.text = append(append(make([]byte, 0, len(key)+len(raw)), key...), raw...)
		e.length = uint32(len(key))
	}
	v.live += e.kind.values() - was.values()
}

// values returns how many values an entry has.
func (k kind) values() int {
	if k >= text {
		return 1
	}
	return 0
}

func (v *Values) value(i uint32) any {
	switch e := v.at(i); e.kind {
	case text:
		return json.RawMessage(e.text[e.length:])
	case object:
		return *v.object(i)
	}
	return nil
}

func (v *Values) encode(i uint32) (json.RawMessage, error) {
	if e := v.at(i); e.kind == text {
		return e.text[e.length:], nil
	}
	return cell.Marshal(*v.object(i))
}

// change notes that an entry has to be reported.
func (v *Values) change(i uint32) {
	if e := v.at(i); !e.changed {
		e.changed = true
		v.changed = append(v.changed, i)
		if e.flags = hot; v.spilled != nil {
			v.spilled.pending += v.size(i)
		}
	}
}

func (v *Values) ended(e *entry, now int64) bool { return v.ttl > 0 && now-e.written >= v.ttl }

// sweep deletes values that have ended. It looks at a part of a large table, so that no call takes long. The first call looks at all, because
// a short run would otherwise never get beyond the same first values.
func (v *Values) sweep(now int64) {
	if v.ttl == 0 || v.used == 0 {
		return
	}
	portion := min(v.used, max(8192, v.used/64+1))
	if isFirst := v.swept == none; isFirst {
		portion = v.used
	}
	for range portion {
		if v.swept++; v.swept > v.used {
			v.swept = 1
		}
		if e := v.at(v.swept); e.kind >= text && v.ended(e, now) {
			v.set(v.swept, e.text[:e.length], nil)
			v.change(v.swept)
		}
	}
}
