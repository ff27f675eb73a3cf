package state

import (
	"bytes"
	"cmp"
	"fmt"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
)

// A section has an entry for each element of a collection. The keys of one collection begin with the same text, so they are neighbours.

// ReadInPlace adds the stored entries of a share to those of Load, and is called before Finish. See Values.ReadInPlace.
// Collections must be stored as the kind that they have now.
func (l *Loader) ReadInPlace(share spill.Share) {
	kind, name := CollectionOf(share.Section.State)
	if kind == "" {
		l.Table.State(share.Section.State).ReadInPlace(share)
		return
	}
	s := l.Collections[name]
	whole := &collectionReader{Reader: share.Reader, state: share.Section.State}
	err := whole.skipFirst(func(e *spill.Entry) { // Load may have got a part of that collection
		if share.Owns(e) {
			_ = l.Load(&Change{State: share.Section.State, Key: string(e.Key), Value: bytes.Clone(e.Row), Written: e.Written}) // an entry has no errors
		}
	})
	if err == nil {
		s.unread, err = spill.NewUnread(whole.shareOf(share), s.takeUnread)
	}
	_ = s.spilled.space.Fail(err) // the disk keeps the error
}

// takeUnread restores an entry of a collectionReader.
func (s *Collections) takeUnread(e *spill.Entry, _ bool) {
	if c := s.decode(collectionKey(e.Key), bytes.Clone(e.Row), e.Written); c != nil {
		s.add(c)
	}
}

// loadUnread returns the collection of a key that is not in memory, once it is loaded; nil if it has no unread one.
func (s *Collections) loadUnread(key []byte) *Collection {
	if s.unread.IsEmpty() {
		return nil
	}
	first := entryKey(box.View(key), 0)
	_ = s.spilled.space.Fail(s.unread.LoadKey(box.View(entryPrefix(box.Bytes(first))))) // the disk keeps the error
	return s.byKey[string(key)]
}

// entryPrefix returns what the key of an entry has before its position.
func entryPrefix(key []byte) []byte { return key[:max(bytes.LastIndexByte(key, ','), 0)+1] }

// collectionKey returns the key of the collection whose entries have a prefix.
func collectionKey(prefix []byte) string { return string(prefix[:max(len(prefix)-1, 1)]) + "]" }

// collectionReader is a spill.Reader with one entry for each collection. Its key is their entryPrefix, and its row the record of a spilled collection.
type collectionReader struct {
	spill.Reader
	state   string // see spill.Section.State
	lowest  string // the entries begin with this key
	current spill.Entry
}

// shareOf returns a share of the entries of collections as one of whole collections.
func (r *collectionReader) shareOf(entries spill.Share) spill.Share {
	whole := entries
	whole.Reader, whole.Owns = r, func(e *spill.Entry) bool {
		return entries.Owns(&spill.Entry{Key: fmt.Appendf(nil, "%s0]", e.Key)})
	}
	return whole
}

// skipFirst visits the entries of the first collection, which the reader then lacks.
func (r *collectionReader) skipFirst(visit func(*spill.Entry)) error {
	var first []byte
	err := r.Reader.Scan("", func(e *spill.Entry) bool {
		if first == nil {
			first = bytes.Clone(entryPrefix(e.Key))
		}
		isOfFirst := bytes.HasPrefix(e.Key, first)
		if isOfFirst {
			visit(e)
		}
		return isOfFirst
	})
	r.lowest = string(first) + "\xff" // no text in UTF-8 has this byte
	return err
}

// Get implements spill.Reader.
func (r *collectionReader) Get(key string, visit func(*spill.Entry)) error {
	return r.scan(key, key, func(e *spill.Entry) bool {
		visit(e)
		return false
	})
}

// Scan implements spill.Reader.
func (r *collectionReader) Scan(from string, visit func(*spill.Entry) bool) error {
	return r.scan(from, "", visit)
}

// scan is Scan for the collections whose keys have a prefix.
func (r *collectionReader) scan(from, prefix string, visit func(*spill.Entry) bool) error {
	whole, isBegun := &r.current, false
	var damaged error
	err := r.Reader.Scan(max(from, r.lowest), func(e *spill.Entry) bool {
		if isBegun && !bytes.HasPrefix(e.Key, whole.Key) {
			if isBegun = false; !visit(whole) {
				return false
			}
		}
		if !bytes.HasPrefix(e.Key, box.Bytes(prefix)) {
			return false
		}
		entry, ok := EntryOf(r.state, box.View(e.Key))
		if !ok {
			damaged = fmt.Errorf("%.100s is not the key of an entry", e.Key)
			return false
		}
		if !isBegun {
			*whole, isBegun = spill.Entry{Key: append(whole.Key[:0], entryPrefix(e.Key)...), Row: whole.Row[:0], Number: e.Number}, true
		}
		whole.Row, whole.Written = appendStored(whole.Row, entry.Position, e.Row), max(whole.Written, e.Written)
		return true
	})
	if err = cmp.Or(err, damaged); err == nil && isBegun {
		visit(whole)
	}
	return err
}
