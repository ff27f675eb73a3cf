package spill

import "github.com/gstorm/gstorm/internal/value/box"

// State that is read in place restores an entry when it is first needed, so a start does not wait for the whole state, and a short run reads
// little of it. Before any access to a key, its stored entry is loaded, and from then on it is like all others: it can change, spill or be deleted.
// A bit for each stored entry keeps it from being loaded twice.
//
// Reads in place are slower than a load in bulk, and each new key needs one to find that it is new. So Unread counts what these reads have cost.
// When that would have paid for loading all, each further read also loads some of the lowest keys, until nothing is left. A long run then
// has its former speed, and has never paused for long.

// The costs are in entries that are loaded in bulk.
const (
	seekCost = 8
	// bulkShare is how many entries are loaded for each that a read has cost, once the section is being loaded.
	bulkShare = 8
	// BulkPortion is the number of entries that are loaded together.
	BulkPortion = 256
	// largeRow is for how many bytes an entry counts as one more, so that a portion of large ones stays within the memory budget.
	largeRow = 4 << 10
)

// Share is a task's part of a Section.
type Share struct {
	Section *Section
	Reader  Reader
	// Tasks is the number of tasks among which the entries are divided, and Owns selects those of this one.
	Tasks int
	Owns  func(*Entry) bool
}

// Unread has the entries of a Share that are not loaded yet. Only one goroutine may use it at a time. Its errors are those of the reader.
type Unread struct {
	share Share
	take  func(e *Entry, isAsked bool)

	isEmpty  bool
	low      string   // the lowest key that is not loaded
	isLoaded []uint64 // a bit for each Entry.Number
	loaded   int      // the number of those that are set

	spent, credit int
	lastKey       []byte // was looked up last; nil: none
}

// NewUnread returns all entries of a share. take gets each one that is loaded; isAsked says that LoadKey has asked for it. It releases the reader
// when none is left.
func NewUnread(share Share, take func(e *Entry, isAsked bool)) (*Unread, error) {
	u := &Unread{share: share, take: take, isLoaded: make([]uint64, share.Section.Numbers/64+1)}
	_, err := u.Load("", "", 0)
	return u, err
}

// IsEmpty reports whether no entry is left. It returns true for nil. The methods that load must not be called then.
func (u *Unread) IsEmpty() bool { return u == nil || u.isEmpty }

// Len estimates the number of entries. It returns 0 only if IsEmpty holds.
func (u *Unread) Len() int {
	if u.IsEmpty() {
		return 0
	}
	return max(1, u.share.Section.Entries/u.share.Tasks-u.loaded)
}

// Most returns an upper bound of the number of entries.
func (u *Unread) Most() int { return u.share.Section.Most - u.loaded }

// Lowest returns the lowest key.
func (u *Unread) Lowest() string { return u.low }

func (u *Unread) has(e *Entry) bool {
	return u.isLoaded[e.Number/64]&(1<<(e.Number%64)) == 0 && u.share.Owns(e)
}

func (u *Unread) hand(e *Entry, isAsked bool) {
	u.isLoaded[e.Number/64] |= 1 << (e.Number % 64)
	u.loaded++
	u.take(e, isAsked)
}

// Load loads the entries from a key on and below end, which is "" for no limit. It looks at most at so many, and returns the key from which
// on some may be left; "": none is. It may load other entries too.
func (u *Unread) Load(from, end string, most int) (next string, err error) {
	isLowest, passed, hasStopped := from <= u.low, 0, false
	err = u.share.Reader.Scan(max(from, u.low), func(e *Entry) bool {
		isUnread := u.has(e)
		if isLowest && !isUnread {
			return true
		}
		if hasStopped = passed >= most || end != "" && box.View(e.Key) >= end; hasStopped {
			next = string(e.Key)
			return false
		}
		if passed += 1 + len(e.Row)/largeRow; isUnread {
			u.hand(e, false)
		}
		return true
	})
	switch {
	case err != nil:
	case isLowest && hasStopped:
		u.low = next
	case isLowest:
		u.share.Reader.Release()
		u.isEmpty, u.isLoaded = true, nil
	default:
		err = u.Pay(seekCost + passed)
	}
	if end != "" && next >= end {
		return "", err
	}
	return next, err
}

// Pay counts a cost that the state has only because it is read in place, and loads more entries if that is due.
func (u *Unread) Pay(cost int) error {
	if u.spent += cost; u.spent < u.share.Section.Entries/u.share.Tasks {
		return nil
	}
	if u.credit += cost * bulkShare; u.credit < BulkPortion {
		return nil
	}
	portion := u.credit
	u.credit = 0
	_, err := u.Load("", "", portion)
	return err
}

// LoadKey loads the entry of a key, if there is one. It may load other entries too.
func (u *Unread) LoadKey(key string) error {
	if key < u.low || u.lastKey != nil && key == string(u.lastKey) {
		return nil
	}
	if key == u.low {
		_, err := u.Load("", "", 1)
		return err
	}
	if err := u.Peek(key, func(e *Entry) { u.hand(e, true) }); err != nil {
		return err
	}
	u.lastKey = append(u.lastKey[:0], key...)
	return u.Pay(seekCost)
}

// Peek visits the entry of a key, if there is one, and does not load it.
func (u *Unread) Peek(key string, visit func(*Entry)) error {
	return u.share.Reader.Get(key, func(e *Entry) {
		if u.has(e) {
			visit(e)
		}
	})
}
