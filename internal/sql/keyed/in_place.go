package keyed

import (
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
)

// A table that is read in place restores an entry when it is first needed, so a start does not wait for the whole state, and a short run reads
// little of it. Before any access to a key, its stored entry is loaded, and from then on it is like all others: it can change, spill or be deleted.
// A bit for each stored entry keeps it from being loaded twice.
//
// Reads in place are slower than a load in bulk, and each new key needs one to find that it is new. So a table counts what these reads have cost.
// When that would have paid for loading all, each further read also loads some of the lowest keys, until nothing is left. A long run then
// has its former speed, and has never paused for long.

// The costs are in entries that are loaded in bulk.
const (
	seekCost = 8
	// bulkShare is how many entries are loaded for each that a read has cost, once the table is being loaded.
	bulkShare = 8
	// bulkPortion is the number of entries that are loaded together, and the most that a scan collects at once.
	bulkPortion = 256
	// scanPortion is the least that a scan loads. Most partitions have fewer entries.
	scanPortion = 16
)

// InPlace is a table of the last checkpoint that stays in its files.
type InPlace struct {
	Section *spill.Section
	Reader  spill.Reader
	// Tasks is the number of tasks among which the entries are divided, and Owns selects those of this one.
	Tasks int
	Owns  func(*spill.Entry) bool
	// Check returns an error for an entry that does not fit the table.
	Check func(*spill.Entry) error
}

// inPlace is the part of a table that is not loaded yet. It has at least one entry.
type inPlace struct {
	InPlace
	low    string   // the lowest key that is not loaded
	isDone []uint64 // a bit for each spill.Entry.Number that was loaded
	loaded int      // the number of those

	spent, credit int
	lastKey       []byte // was looked up last; nil: none
	lastPrefix    string // was loaded whole last; "": none
}

// ReadInPlace adds the entries of a section to those that were restored. The store must have a disk, which gets the errors.
func (t *Table) ReadInPlace(stored InPlace) {
	t.Store.tracked = true
	t.inPlace = &inPlace{InPlace: stored, isDone: make([]uint64, stored.Section.Numbers/64+1)}
	t.load("", "", 0)
}

// len estimates the number of entries. It returns 0 only for nil.
func (p *inPlace) len() int {
	if p == nil {
		return 0
	}
	return max(1, p.Section.Entries/p.Tasks-p.loaded)
}

// HasAtLeast reports whether Len would be n or more if it were exact.
func (t *Table) HasAtLeast(n int) bool {
	for t.inPlace != nil && t.lenLoaded() < n {
		if mostLeft := t.inPlace.Section.Most - t.inPlace.loaded; t.lenLoaded()+mostLeft < n {
			return false
		}
		t.load("", "", bulkPortion)
	}
	return t.lenLoaded() >= n
}

func (p *inPlace) isPending(e *spill.Entry) bool {
	return p.isDone[e.Number/64]&(1<<(e.Number%64)) == 0 && p.Owns(e)
}

// isKnownLoaded reports whether a key needs no read.
func (p *inPlace) isKnownLoaded(key string) bool {
	return key < p.low || p.lastKey != nil && key == string(p.lastKey) || p.isInLastPrefix(key)
}

func (p *inPlace) isInLastPrefix(key string) bool {
	return p.lastPrefix != "" && strings.HasPrefix(key, p.lastPrefix)
}

// take restores an entry. One call of an operator can load any number of them, so those beyond the budget spill at once.
func (t *Table) take(e *spill.Entry, maySpill bool) {
	p, s := t.inPlace, t.Store
	if err := p.Check(e); err != nil {
		spill.Check(s.disk.Fail(err))
	}
	p.isDone[e.Number/64] |= 1 << (e.Number % 64)
	p.loaded++
	if maySpill && s.resident > s.disk.Resident() {
		t.order()
		spill.Check(t.writeRecord(string(e.Key), e.Row))
		if p.loaded%bulkPortion == 0 {
			s.disk.Pace()
		}
		return
	}
	s.resident += int64(entryBytes + len(e.Key) + len(e.Row))
	entry := NewPacked(e.Key, e.Row)
	entry.stored = true
	t.place(entry.Key, entry)
}

// load loads the entries from a key on and below end, which is "" for no limit. It looks at most at so many, and returns the key from which
// on some may be left; "": none is.
func (t *Table) load(from, end string, most int) (next string) {
	p := t.inPlace
	isLowest, passed, hasStopped := from <= p.low, 0, false
	err := p.Reader.Scan(max(from, p.low), func(e *spill.Entry) bool {
		isPending := p.isPending(e)
		if isLowest && !isPending {
			return true
		}
		if hasStopped = passed == most || end != "" && box.View(e.Key) >= end; hasStopped {
			next = string(e.Key)
			return false
		}
		if passed++; isPending {
			t.take(e, true)
		}
		return true
	})
	spill.Check(t.Store.disk.Fail(err))
	switch {
	case isLowest && hasStopped:
		p.low = next
	case isLowest:
		p.Reader.Release()
		t.inPlace = nil
	default:
		t.pay(seekCost + passed)
	}
	if end != "" && next >= end {
		return ""
	}
	return next
}

// pay counts the cost of a read in place, and loads more entries if that is due.
func (t *Table) pay(cost int) {
	p := t.inPlace
	if p.spent += cost; p.spent < p.Section.Entries/p.Tasks {
		return
	}
	if p.credit += cost * bulkShare; p.credit >= bulkPortion {
		portion := p.credit
		p.credit = 0
		t.load("", "", portion)
	}
}

// loadKey loads the entry of a key, if it has one that is not loaded. The table must be read in place.
func (t *Table) loadKey(key string) {
	p := t.inPlace
	switch {
	case p.isKnownLoaded(key):
	case key == p.low:
		t.load("", "", 1)
	default:
		spill.Check(t.Store.disk.Fail(p.Reader.Get(key, func(e *spill.Entry) {
			if p.isPending(e) {
				t.take(e, false)
			}
		})))
		p.lastKey = append(p.lastKey[:0], key...)
		t.pay(seekCost)
	}
}

// loadUpTo loads the entries with a prefix that are not above prefix+upTo.
func (t *Table) loadUpTo(prefix, upTo string) {
	for from, end := prefix, prefix+upTo+"\x00"; t.inPlace != nil; {
		if from = t.loadPortion(prefix, from, end, bulkPortion); from == "" {
			return
		}
	}
}

// loadPortion is load for keys with a prefix. It reads nothing if it can return a key above from without that.
func (t *Table) loadPortion(prefix, from, end string, most int) (next string) {
	switch p := t.inPlace; {
	case p.isInLastPrefix(prefix), end != "" && end <= p.low:
	case from < p.low:
		next = p.low
	default:
		return t.load(from, end, most)
	}
	t.pay(1)
	return next
}

// entriesInPlace is Entries for a table that is read in place. It collects the entries in portions, because visit may load others.
func (t *Table) entriesInPlace(prefix, from string, visit func(*Entry) bool) {
	end, isWhole := string(endOf(prefix)), from == ""
	var portion []*Entry
	for size := 1; t.inPlace != nil; size = min(4*size, bulkPortion) {
		bound := t.loadPortion(prefix, prefix+from, end, max(size, scanPortion))
		if p := t.inPlace; p != nil && bound == "" && isWhole && !p.isInLastPrefix(prefix) {
			p.lastPrefix = strings.Clone(prefix)
		}
		portion = portion[:0]
		t.loadedEntries(prefix, from, func(e *Entry) bool {
			if bound != "" && e.Key >= bound {
				return false
			}
			if len(portion) == size {
				bound = e.Key
				return false
			}
			portion = append(portion, e)
			return true
		})
		for _, e := range portion {
			if !visit(e) {
				return
			}
		}
		if bound == "" {
			return
		}
		from = bound[len(prefix):]
	}
	t.loadedEntries(prefix, from, visit)
}
