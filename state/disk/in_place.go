package disk

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"io/fs"
	"math/bits"
	"slices"
	"sync"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/state"
)

const (
	// smallSection is the size up to which a section is loaded at once. That takes some milliseconds, and the run has its full speed from the start.
	smallSection = 256 << 10
	// mostSampled is about how many entries of a section's sample a start reads at most.
	mostSampled = 8192
	// cacheBytes is the size of the cache for the blocks of the sections.
	cacheBytes = 16 << 20
)

// InPlace says which state a run reads in place.
type InPlace struct {
	// Selects is asked about each large section.
	Selects spill.Selector
	// Memory is how many bytes the store may use to sort changes.
	Memory int64
	// Section gets each section that is left in the files.
	Section func(*spill.Section)
}

// LoadSections is Load, but leaves the large sections of some states in the files, if these are sorted. They can be read until the next
// call, or Close. From now on the store sorts a large state, so the directory gets format 3.
func (s *Store) LoadSections(o InPlace, f func(*state.Change) error) (number uint64, err error) {
	s.finish(true)
	s.shared.close()
	s.shared, s.memory, s.keepsLog = nil, int(max(o.Memory, s.leastMemory)), false
	if len(s.files.tables) > 0 && s.files.end == 0 {
		s.sortLogs() // there are some after a crash
	}
	if len(s.files.tables) == 0 || s.files.logBytes() > 0 {
		return s.Load(f)
	}
	if s.shared, err = openShared(s.files); err != nil {
		return 0, err
	}
	defer s.shared.closeIfUnread()
	d := &decoder{keepsValues: true}
	load := func(c *state.Change, key []byte) error {
		c.Key = string(key)
		return f(c)
	}
	return s.files.number, scanTables(s.files.tables, d, load, func(first *entry) (bool, error) {
		_, form, _, _ := splitValue(first.value) // it was decoded
		size := s.shared.sizeOf(d.prefix)
		if isSearchable := form == d.section.valueForm() && s.shared.allList(d.section); size.Bytes <= s.smallSection || !isSearchable {
			return false, nil
		}
		section := d.section.describe(size)
		if err := s.shared.addSample(section, d.section); err != nil || !o.Selects(section) {
			return false, err
		}
		prefix, from := d.section.prefix(), string(first.key)+"\x00"
		section.NewReader = func() spill.Reader { return s.shared.newReader(prefix, form, from[len(prefix):]) }
		o.Section(section)
		return true, nil
	})
}

// sharedTables are the tables from which a run reads its sections. They are open a second time, because a merge may replace them meanwhile.
type sharedTables struct {
	mu      sync.RWMutex // a reader holds it during a call
	tables  []*table     // nil: they are closed
	cache   *blockCache
	readers []*sectionReader // that are not released
}

func openShared(c *contents) (*sharedTables, error) {
	s := &sharedTables{tables: []*table{}, cache: newBlockCache(cacheBytes)}
	for _, own := range c.tables {
		p, _, err := openPart(c.folder, own.name)
		if err != nil {
			s.close()
			return nil, err
		}
		t, err := openTable(p, own.path, own.from, s.cache)
		if err != nil {
			s.close()
			return nil, errors.Join(err, p.Close())
		}
		s.tables = append(s.tables, t)
	}
	return s, nil
}

// allList reports whether each table that has a section also has it in its summary.
func (s *sharedTables) allList(id sectionID) bool {
	return !id.isOfKeeper() || !slices.ContainsFunc(s.tables, func(t *table) bool { return !t.summary.ListsKeepers })
}

// sizeOf returns the sums of a section's numbers.
func (s *sharedTables) sizeOf(prefix []byte) (sum sectionSize) {
	for _, t := range s.tables {
		size := t.sizeOf(prefix)
		sum.Entries, sum.Values, sum.Bytes = sum.Entries+size.Entries, sum.Values+size.Values, sum.Bytes+size.Bytes
		sum.HasOldSpellings = sum.HasOldSpellings || size.HasOldSpellings
	}
	return sum
}

// describe returns the section without its first entry.
func (s *sectionID) describe(size sectionSize) *spill.Section {
	return &spill.Section{
		Component: s.component, State: s.state, Format: s.format, Table: s.table, HasOldSpellings: size.HasOldSpellings,
		Entries: size.Values - 1, Most: size.Values - 1, Numbers: size.Entries,
	}
}

// addSample gives a result of describe its sample.
func (s *sharedTables) addSample(section *spill.Section, id sectionID) error {
	id.space = sampleSpace
	samplePrefix, m := id.prefix(), mergeTables(s.tables)
	withReplaced := s.sizeOf(samplePrefix).Values
	halvings := bits.Len(uint(withReplaced / mostSampled))
	section.SampleZeros = spill.SampleBits + halvings
	err := m.each(samplePrefix, func(e *entry, _ int) bool {
		hash, isOfSection := bytes.CutPrefix(e.key, samplePrefix)
		isInSample := isOfSection && len(hash) == 8 && bits.LeadingZeros64(binary.BigEndian.Uint64(hash)) >= section.SampleZeros
		if isInSample && !e.isDelete {
			size, n := binary.Uvarint(e.value) // they are only for estimates
			written, _ := binary.Varint(e.value[max(n, 0):])
			section.Sample = append(section.Sample, spill.Sampled{Hash: binary.BigEndian.Uint64(hash), Size: int(size), Written: written})
		}
		return isInSample
	})
	if withReplaced > 0 { // as many others are replaced or deleted as in the sample
		section.Entries = min(section.Most, section.Most*(len(section.Sample)<<halvings)/withReplaced)
	}
	return cmp.Or(err, m.close())
}

func (s *sharedTables) newReader(prefix []byte, form byte, lowest string) *sectionReader {
	s.mu.Lock()
	defer s.mu.Unlock()
	r := &sectionReader{shared: s, prefix: prefix, form: form, lowest: lowest}
	numbered := 0
	for _, t := range s.tables {
		if entries := t.sizeOf(prefix).Entries; entries > 0 {
			r.tables, r.firstNumbers = append(r.tables, t), append(r.firstNumbers, numbered)
			numbered += entries
		}
	}
	r.entries = mergeTables(r.tables)
	s.readers = append(s.readers, r)
	return r
}

// close closes the files. Readers fail from then on. It does nothing for nil.
func (s *sharedTables) close() {
	if s == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.tables == nil {
		return
	}
	for _, r := range s.readers {
		_ = r.entries.close() // its reads have returned the errors
	}
	for _, t := range s.tables {
		_ = t.Close() // it was only read
	}
	s.cache.close()
	s.tables, s.readers = nil, nil
}

// closeIfUnread closes the files if they have no reader, so that those which a merge replaces free their space.
func (s *sharedTables) closeIfUnread() {
	s.mu.RLock()
	isUnread := len(s.readers) == 0
	s.mu.RUnlock()
	if isUnread {
		s.close()
	}
}

// sectionReader implements spill.Reader.
type sectionReader struct {
	shared       *sharedTables
	prefix       []byte
	form         byte     // of the values
	lowest       string   // the entries begin with this key
	tables       []*table // that have the section
	firstNumbers []int    // what spill.Entry.Number counts from in each
	entries      *merged

	key     []byte
	deleted []uint16
	current spill.Entry
}

// begin begins a read from a key, which it puts into the field key. After nil, the caller releases the lock.
func (r *sectionReader) begin(key string) error {
	if r.shared.mu.RLock(); r.shared.tables == nil {
		r.shared.mu.RUnlock()
		return fs.ErrClosed
	}
	r.key = append(append(r.key[:0], r.prefix...), key...)
	return nil
}

// convert returns an entry of one of the tables.
func (r *sectionReader) convert(e *entry, table int) (*spill.Entry, error) {
	written, form, row, err := splitValue(e.value)
	if err != nil || form != r.form {
		return nil, r.tables[table].damaged(errEntry)
	}
	r.current = spill.Entry{Key: e.key[len(r.prefix):], Row: row, Written: written, Hash: e.hash, Number: r.firstNumbers[table] + e.number}
	return &r.current, nil
}

// Get implements spill.Reader. It asks the newest table first.
func (r *sectionReader) Get(key string, visit func(*spill.Entry)) error {
	if key < r.lowest {
		return nil
	}
	if err := r.begin(key); err != nil {
		return err
	}
	defer r.shared.mu.RUnlock()
	r.deleted = r.deleted[:0]
	for i := range slices.Backward(r.tables) {
		e, err := r.find(i)
		if err != nil {
			return err
		}
		if e != nil {
			found, err := r.convert(e, i)
			if err == nil {
				visit(found)
			}
			return err
		}
	}
	return nil
}

// find returns the value that one of the tables has for the field key, unless a newer one has deleted it; nil: there is none.
func (r *sectionReader) find(table int) (*entry, error) {
	if mayHave, err := r.tables[table].mayHave(r.key); !mayHave || err != nil {
		return nil, err
	}
	c := r.entries.cursors[table]
	e, err := c.seek(r.key)
	for ; e != nil && box.View(e.key) == box.View(r.key); e, err = c.next() {
		if e.isDelete {
			r.deleted = append(r.deleted, e.hash)
		} else if !slices.Contains(r.deleted, e.hash) {
			return e, nil
		}
	}
	return nil, err
}

// Scan implements spill.Reader.
func (r *sectionReader) Scan(from string, visit func(*spill.Entry) bool) error {
	if err := r.begin(max(from, r.lowest)); err != nil {
		return err
	}
	defer r.shared.mu.RUnlock()
	var failed error
	err := r.entries.each(r.key, func(e *entry, table int) bool {
		if isInSection := bytes.HasPrefix(e.key, r.prefix); !isInSection || e.isDelete {
			return isInSection
		}
		var found *spill.Entry
		found, failed = r.convert(e, table)
		return failed == nil && visit(found)
	})
	return cmp.Or(err, failed)
}

// Release implements spill.Reader.
func (r *sectionReader) Release() {
	s := r.shared
	s.mu.Lock()
	if i := slices.Index(s.readers, r); i >= 0 {
		_ = r.entries.close() // its reads have returned the errors
		s.readers = slices.Delete(s.readers, i, i+1)
	}
	s.mu.Unlock()
	s.closeIfUnread()
}
