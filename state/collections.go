package state

import (
	"cmp"
	"container/list"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/collection"
)

// Collections has the lists, maps or sets of one state of a task, by key. An empty collection is the same as none. Times are in milliseconds
// since 1970. Only one goroutine may use it at a time, but a collection that Get has returned may be read during Changes and Expire.
type Collections struct {
	kind    collection.Kind
	name    string
	ttl     int64 // 0: collections do not expire
	byKey   map[string]*Collection
	byAge   list.List // of *Collection, the least recently written first; empty without a ttl
	journal collection.Journal

	spilled *spilled      // nil: all collections stay in memory
	unread  *spill.Unread // nil: they are not read in place
	entries int64         // in memory, if they can spill
	drained []Change      // taken from journal by Evict
}

// Collection is the list, map or set of one key.
type Collection struct {
	*collection.Collection
	key     string
	written int64
	age     *list.Element

	size        int64 // as it is counted in Collections.spilled
	counted     int   // the same of its entries
	hot, synced bool  // as the flags of an entry of Values
}

// NewCollections returns a state without collections. ttl is how long a collection lasts after its last edit; 0: it does not expire.
func NewCollections(name string, kind collection.Kind, ttl time.Duration) *Collections {
	return &Collections{kind: kind, name: name, ttl: ttl.Milliseconds(), byKey: map[string]*Collection{}}
}

// Kind returns the kind of the collections.
func (s *Collections) Kind() collection.Kind { return s.kind }

// Get returns the collection of a key; nil: there is none, or it has expired.
func (s *Collections) Get(key []byte, now int64) *Collection {
	if c := s.find(key); c != nil && (s.ttl == 0 || now < c.written+s.ttl) {
		return c
	}
	return nil
}

// Text returns the collection of a key as a JSON array or object; nil if Get returns nil.
func (s *Collections) Text(key []byte, now int64) json.RawMessage {
	if c := s.Get(key, now); c != nil {
		return c.Text()
	}
	return nil
}

// Copy returns the collection of a key as a process gets it, and when it expires; 0: never. text is nil if Get returns nil.
func (s *Collections) Copy(key []byte, now int64) (text json.RawMessage, expires int64) {
	c := s.Get(key, now)
	if c == nil {
		return nil, 0
	}
	if s.ttl > 0 {
		expires = c.written + s.ttl
	}
	return c.Copy(), expires
}

// Put applies the edits in the value of a put. Also see Edit.
func (s *Collections) Put(key, value []byte, now int64) error {
	edits, err := collection.ParseEdits(s.kind, value)
	if err == nil {
		err = s.Edit(key, nil, edits, now)
	}
	if err != nil {
		return fmt.Errorf("state %q of key %s: %w", s.name, key, err)
	}
	return nil
}

// Edit applies edits, or none of them if it returns an error. It also edits a collection that has expired, because the bolt may have read it
// before; a bolt that has found none begins with an edit that clears it. read is what Get has returned to the bolt, or nil. If Expire has
// removed it since, it is added again.
func (s *Collections) Edit(key []byte, read *Collection, edits []collection.Edit, now int64) error {
	c := s.find(key)
	switch {
	case c != nil:
	case read != nil:
		c, read.synced = read, false
		s.journal.AddAll(c.Collection)
		s.add(c)
	default:
		c = s.newCollection(string(key))
	}
	err := c.Apply(edits)
	switch {
	case c.Len() == 0:
		s.remove(c)
	case err == nil && len(edits) > 0:
		c.hot, c.synced = true, false
		s.measure(c)
		if c.written = now; s.ttl > 0 {
			s.byAge.MoveToBack(c.age)
			s.journal.Touch(c.Collection) // an entry has to store the time, also if the edits only delete
		}
	}
	return err
}

func (s *Collections) newCollection(key string) *Collection {
	c := &Collection{Collection: s.journal.New(s.kind, key), key: key}
	s.add(c)
	return c
}

func (s *Collections) add(c *Collection) {
	s.measure(c)
	if s.byKey[c.key] = c; s.ttl > 0 {
		c.age = s.byAge.PushBack(c)
	}
}

func (s *Collections) remove(c *Collection) {
	s.journal.RemoveAll(c.Collection)
	if s.unlink(c); s.spilled != nil {
		_ = s.spilled.space.Delete([]byte(c.key)) // the disk keeps the error
	}
}

// unlink takes a collection out of memory.
func (s *Collections) unlink(c *Collection) {
	if s.spilled != nil {
		s.spilled.resident, s.entries, c.size, c.counted = s.spilled.resident-c.size, s.entries-int64(c.counted), 0, 0
	}
	if delete(s.byKey, c.key); s.ttl > 0 {
		s.byAge.Remove(c.age)
	}
}

// HasExpired reports whether Expire would remove a collection.
func (s *Collections) HasExpired(at int64) bool { return s.expired(at) != nil }

func (s *Collections) expired(at int64) *Collection {
	if oldest := s.byAge.Front(); oldest != nil {
		if c, _ := oldest.Value.(*Collection); c.written+s.ttl <= at {
			return c
		}
	}
	return nil
}

// Expire removes the collections that had expired at a time. A process that has read one before must not have edits in flight.
func (s *Collections) Expire(at int64) {
	for c := s.expired(at); c != nil; c = s.expired(at) {
		s.remove(c)
	}
}

// Changes calls add for each entry that was written or deleted since the last call. The changes have no Component.
func (s *Collections) Changes(now int64, add func(Change)) {
	for _, c := range s.drained {
		if c.Value == nil {
			c.Written = now
		}
		add(c)
	}
	if s.drained = nil; s.spilled != nil {
		s.spilled.pending = 0
	}
	s.drain(now, add)
}

// drain is Changes for the journal. now is the time of deletions.
func (s *Collections) drain(now int64, add func(Change)) {
	name := entryState(s.kind, s.name)
	s.journal.Drain(func(key string, e collection.Stored) {
		written := now
		if e.Value != nil {
			written = s.byKey[key].written
		}
		add(Change{State: name, Key: entryKey(key, e.Position), Value: e.Value, Written: written})
	})
}

// takeOver is fill for a value that was stored with another declaration.
func (s *Collections) takeOver(key string, text json.RawMessage, written int64) error {
	if err := s.fill(key, text, written); err != nil {
		return fmt.Errorf("state %q is declared as a %s, but the stored value of key %s can't be one: %w. Declare the state as before, or give it another name",
			s.name, s.kind, key, err)
	}
	return nil
}

// fill adds the collection that an array or object stands for. All its entries count as changed.
func (s *Collections) fill(key string, text json.RawMessage, written int64) error {
	c := s.newCollection(key)
	c.written = written
	if err := c.Fill(text); err != nil {
		return err
	}
	if s.measure(c); c.Len() == 0 {
		s.remove(c)
	}
	return nil
}

// sortByAge restores the order of byAge after a load.
func (s *Collections) sortByAge() {
	if s.ttl == 0 {
		return
	}
	all := make([]*Collection, 0, len(s.byKey))
	for _, c := range s.byKey {
		all = append(all, c)
	}
	slices.SortFunc(all, func(a, b *Collection) int { return cmp.Compare(a.written, b.written) })
	for _, c := range all {
		s.byAge.MoveToBack(c.age)
	}
}

// Loader gives the values of a checkpoint to the states of a task. It converts those that are stored in another form than the bolt declares
// now, such as an array for a list, or a list for a plain value.
type Loader struct {
	Table       *Table
	Collections map[string]*Collections // by the name of the state
	// MakeRoom is called by Finish after each collection, with its size. It may evict. nil: nothing is called.
	MakeRoom func(bytes int) error

	entries  Assembler
	bytes    int64        // of entries
	sorted   *spill.Space // the evicted entries; nil: none can be
	deferred []Change     // plain values of collections: only after the last value is it known whether they need a Migration
	obsolete []Change
}

// Load adds a stored value of a declared state.
func (l *Loader) Load(c *Change) error {
	if l.entries.Add(c) {
		l.bytes += int64(storedBytes + len(c.Key) + len(c.Value))
		return nil
	}
	if l.Collections[c.State] == nil {
		l.Table.Load(c)
		return nil
	}
	l.obsolete = append(l.obsolete, Change{State: c.State, Key: c.Key, Written: c.Written})
	l.deferred = append(l.deferred, Change{State: c.State, Key: c.Key, Value: slices.Clone(c.Value), Written: c.Written})
	return nil
}

// Finish is called after the last value. It returns the deletions of what was converted, which have to be in the same checkpoint as the next
// changes of the states.
func (l *Loader) Finish() (obsolete []Change, err error) {
	for _, c := range l.deferred {
		if err := l.Collections[c.State].takeOver(c.Key, c.Value, c.Written); err != nil {
			return nil, err
		}
	}
	if err := l.eachAssembled(func(a *assembled) error {
		if err := l.restore(a); err != nil || l.MakeRoom == nil {
			return err
		}
		return l.MakeRoom(len(a.entries) * (changeBytes + len(a.entries[0].Value)))
	}); err != nil {
		return nil, err
	}
	for _, s := range l.Collections {
		s.sortByAge()
	}
	return l.obsolete, nil
}

func (l *Loader) restore(a *assembled) error {
	s := l.Collections[a.state]
	if s != nil && s.kind == a.kind {
		c, err := s.journal.Restore(a.kind, a.key, a.entries)
		if err != nil {
			return fmt.Errorf("state %q of key %s: %w", a.state, a.key, err)
		}
		s.add(&Collection{Collection: c, key: a.key, written: a.written})
		return nil
	}
	l.discard(a)
	if s != nil {
		return s.takeOver(a.key, a.text(), a.written)
	}
	l.Table.Put(a.state, []byte(a.key), a.text(), a.written)
	return nil
}

// discard deletes the stored entries of a collection.
func (l *Loader) discard(a *assembled) {
	name := entryState(a.kind, a.state)
	for _, e := range a.entries {
		l.obsolete = append(l.obsolete, Change{State: name, Key: entryKey(a.key, e.Position), Written: a.written})
	}
}

// Expires returns when the value at a place expires; 0: never, or there is none.
func (v *Values) Expires(p Place) int64 {
	if p == none || v.ttl == 0 {
		return 0
	}
	return v.at(uint32(p)).written + v.ttl
}
