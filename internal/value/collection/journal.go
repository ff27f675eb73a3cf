package collection

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"slices"
)

// Stored is an entry as a checkpoint has it. The value is an item of a list, a member of a set, or an object with one entry of a map.
type Stored struct {
	Position int64
	Value    json.RawMessage // nil: deleted
}

// Journal records which entries of its collections have changed since the last checkpoint. Its size is limited by the number of entries that
// exist or are stored. Its methods do not change what readers of the collections see. The zero value is empty.
type Journal struct {
	changed []*entry
	removed []removal
}

type removal struct {
	key      string
	position int64
}

// New returns an empty collection whose changes j reports under a key.
func (j *Journal) New(kind Kind, key string) *Collection {
	return &Collection{kind: kind, key: key, journal: j}
}

// Restore is New for a collection that a checkpoint has. It sorts entries and keeps their values.
func (j *Journal) Restore(kind Kind, key string, entries []Stored) (*Collection, error) {
	c := j.New(kind, key)
	sortStored(entries)
	for i, s := range entries {
		e := &entry{of: c, position: s.Position, stored: true}
		if err := e.parse(kind, s.Value); err != nil {
			return nil, fmt.Errorf("the entry at position %d is damaged: %w", s.Position, err)
		}
		switch {
		case kind != List:
			c.link(e)
		case i > 0 && s.Position != entries[i-1].Position+1:
			return nil, fmt.Errorf("the item at position %d is missing", entries[i-1].Position+1)
		default:
			c.items.push(e, false)
		}
	}
	return c, nil
}

func sortStored(entries []Stored) {
	slices.SortFunc(entries, func(a, b Stored) int { return cmp.Compare(a.Position, b.Position) })
}

// Join returns what Text returns for the collection that has these entries. It sorts them.
func Join(kind Kind, entries []Stored) (text json.RawMessage) {
	sortStored(entries)
	for _, s := range entries {
		if kind == Map {
			s.Value = bytes.TrimSuffix(bytes.TrimPrefix(s.Value, []byte("{")), []byte("}"))
		}
		text = append(append(text, ','), s.Value...)
	}
	return enclose(kind, text)
}

// Drain reports the changes and forgets them. Deletions come first, because a new entry can have the position of a deleted one.
func (j *Journal) Drain(report func(key string, s Stored)) {
	for _, r := range j.removed {
		report(r.key, Stored{Position: r.position})
	}
	for _, e := range j.changed {
		e.changed, e.stored = 0, true
		report(e.of.key, Stored{e.position, e.text()})
	}
	clear(j.removed)
	clear(j.changed)
	j.removed, j.changed = j.removed[:0], j.changed[:0]
}

// Len returns the number of changes that Drain would report.
func (j *Journal) Len() int { return len(j.changed) + len(j.removed) }

// Stored returns the entries of a collection, as Journal.Restore takes them.
func (c *Collection) Stored() iter.Seq[Stored] {
	return func(yield func(Stored) bool) {
		for e := range c.entries() {
			if !yield(Stored{e.position, e.text()}) {
				return
			}
		}
	}
}

// Size estimates the bytes of memory of a collection's entries, from a few of them.
func (c *Collection) Size() int {
	const entryBytes, slotBytes, nameBytes, mapBytes = 96, 12, 48, 256
	n := c.Len()
	switch {
	case n == 0:
		return 0
	case c.kind == List:
		return n * (entryBytes + slotBytes + (len(c.items.at(0).value)+len(c.items.at(n/2).value)+len(c.items.at(n-1).value))/3)
	}
	return mapBytes + n*(entryBytes+nameBytes+(len(c.first.name)+len(c.first.value)+len(c.last.name)+len(c.last.value))/2)
}

// Touch records the last entry of a collection as changed.
func (j *Journal) Touch(c *Collection) {
	if c.last != nil {
		j.change(c.last)
	} else if c.items.n > 0 {
		j.change(c.items.at(c.items.n - 1))
	}
}

// RemoveAll records all entries of a collection as deleted. The collection keeps them.
func (j *Journal) RemoveAll(c *Collection) {
	for e := range c.entries() {
		j.remove(e)
	}
}

// AddAll undoes RemoveAll.
func (j *Journal) AddAll(c *Collection) {
	for e := range c.entries() {
		j.change(e)
	}
}

func (j *Journal) change(e *entry) {
	if j != nil && e.changed == 0 {
		j.changed = append(j.changed, e)
		e.changed = len(j.changed)
	}
}

func (j *Journal) remove(e *entry) {
	if e.stored {
		j.removed, e.stored = append(j.removed, removal{e.of.key, e.position}), false
	}
	if e.changed > 0 {
		n := len(j.changed) - 1
		last := j.changed[n]
		j.changed[e.changed-1], last.changed = last, e.changed
		j.changed[n], j.changed, e.changed = nil, j.changed[:n], 0
	}
}

// text returns Stored.Value.
func (e *entry) text() json.RawMessage {
	switch e.of.kind {
	case List:
		return e.value
	case Set:
		return e.name.append(nil)
	}
	text := append(make([]byte, 0, len(e.name)+len(e.value)+len(`{":}`)), '{')
	return append(appendEntry(text, Map, e.name, e.value), '}')
}

// parse reads what text has returned.
func (e *entry) parse(kind Kind, text json.RawMessage) (err error) {
	switch kind {
	case List:
		e.value = text
		return nil
	case Set:
		e.name, err = nameOf(Set, text)
		return err
	}
	end := 2
	for ; end < len(text) && text[end] != '"'; end++ {
		if text[end] == '\\' {
			end++
		}
	}
	if end+3 >= len(text) || text[0] != '{' || text[end+1] != ':' {
		return fmt.Errorf("%.100s is not an object with one member", text)
	}
	e.value = text[end+2 : len(text)-1]
	e.name, err = nameOf(Map, text[1:end+1])
	return err
}
