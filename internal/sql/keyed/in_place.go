package keyed

import (
	"errors"
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
)

// This file loads the entries of a table that is read in place before an access needs them; see spill.Unread.

// scanPortion is the least that a scan loads. Most partitions have fewer entries.
const scanPortion = 16

// inPlace is the part of a table that is not loaded yet. It has at least one entry.
type inPlace struct {
	*spill.Unread
	lastPrefix string // was loaded whole last; "": none
}

// ReadInPlace adds the entries of a share to those that were restored. check returns an error for one that does not fit the table. The store must have
// a disk, which gets the errors.
func (t *Table) ReadInPlace(share spill.Share, check func(*spill.Entry) error) {
	t.Store.tracked = true
	t.readShare(share, func(e *spill.Entry, isAsked bool) {
		spill.Check(t.Store.disk.Fail(check(e)))
		t.take(e, isAsked)
	})
}

// ReadInPlace adds the entries of a share to those that were restored. decode returns the object of one, and must keep no part of it. None
// of these objects is scheduled. The table must have a disk, which gets the errors.
func (o *Objects[T]) ReadInPlace(share spill.Share, decode func(*spill.Entry) (T, error)) {
	o.track()
	o.decode = decode
	o.table.readShare(share, func(e *spill.Entry, _ bool) {
		i := newItem[T](box.View(e.Key))
		var err error
		i.Value, err = decode(e)
		spill.Check(o.store.disk.Fail(err))
		i.entry.stored = true
		o.table.place(i.Key(), &i.entry)
	})
}

// peekUnread returns the object of a key that is not loaded yet, or nil.
func (o *Objects[T]) peekUnread(key string) (found *T) {
	if o.table.inPlace == nil {
		return nil
	}
	var undecoded error
	err := o.table.inPlace.Peek(key, func(e *spill.Entry) {
		found = new(T)
		*found, undecoded = o.decode(e)
	})
	spill.Check(o.store.disk.Fail(errors.Join(err, undecoded)))
	return found
}

func (t *Table) readShare(share spill.Share, take func(e *spill.Entry, isAsked bool)) {
	unread, err := spill.NewUnread(share, take)
	t.inPlace = &inPlace{Unread: unread}
	t.checkLoad(err)
}

// checkLoad follows each call that loads entries.
func (t *Table) checkLoad(err error) {
	if spill.Check(t.Store.disk.Fail(err)); t.inPlace.IsEmpty() {
		t.inPlace = nil
	}
}

// take restores an entry. One call of an operator can load any number of them, so those beyond the budget spill at once.
func (t *Table) take(e *spill.Entry, isAsked bool) {
	s := t.Store
	if !isAsked && s.resident > s.disk.Resident() {
		t.order()
		if spill.Check(t.writeRecord(string(e.Key), e.Row)); t.spilled.only%spill.BulkPortion == 0 {
			s.disk.Pace()
		}
		return
	}
	s.resident += int64(entryBytes + len(e.Key) + len(e.Row))
	entry := NewPacked(e.Key, e.Row)
	entry.stored = true
	t.place(entry.Key, entry)
}

// lenUnread is spill.Unread.Len.
func (t *Table) lenUnread() int {
	if t.inPlace == nil {
		return 0
	}
	return t.inPlace.Len()
}

// HasAtLeast reports whether Len would be n or more if it were exact.
func (t *Table) HasAtLeast(n int) bool {
	for t.inPlace != nil && t.lenLoaded() < n {
		if t.lenLoaded()+t.inPlace.Most() < n {
			return false
		}
		_, err := t.inPlace.Load("", "", spill.BulkPortion)
		t.checkLoad(err)
	}
	return t.lenLoaded() >= n
}

func (p *inPlace) isInLastPrefix(key string) bool {
	return p.lastPrefix != "" && strings.HasPrefix(key, p.lastPrefix)
}

// loadKey loads the entry of a key, if it has one that is not loaded. The table must be read in place.
func (t *Table) loadKey(key string) {
	if !t.inPlace.isInLastPrefix(key) {
		t.checkLoad(t.inPlace.LoadKey(key))
	}
}

// loadUpTo loads the entries with a prefix that are not above prefix+upTo.
func (t *Table) loadUpTo(prefix, upTo string) {
	for from, end := prefix, prefix+upTo+"\x00"; t.inPlace != nil; {
		if from = t.loadPortion(prefix, from, end, spill.BulkPortion); from == "" {
			return
		}
	}
}

// loadPortion is spill.Unread.Load for keys with a prefix. It reads nothing if it can return a key above from without that.
func (t *Table) loadPortion(prefix, from, end string, most int) (next string) {
	var err error
	switch p := t.inPlace; {
	case p.isInLastPrefix(prefix), end != "" && end <= p.Lowest():
		err = p.Pay(1)
	case from < p.Lowest():
		next = p.Lowest()
		err = p.Pay(1)
	default:
		next, err = p.Load(from, end, most)
	}
	t.checkLoad(err)
	return next
}

// entriesInPlace is Entries for a table that is read in place. It collects the entries in portions, because visit may load others.
func (t *Table) entriesInPlace(prefix, from string, visit func(*Entry) bool) {
	end, isWhole := string(endOf(prefix)), from == ""
	var portion []*Entry
	for size := 1; t.inPlace != nil; size = min(4*size, spill.BulkPortion) {
		bound := t.loadPortion(prefix, prefix+from, end, max(size, scanPortion))
		hasLoadedPrefix := bound == "" && isWhole
		if p := t.inPlace; hasLoadedPrefix && p != nil && !p.isInLastPrefix(prefix) {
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
