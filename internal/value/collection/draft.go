package collection

import (
	"encoding/json"
	"iter"
)

// Sink is implemented by sinks of bolts in Go that have collections.
type Sink interface {
	// Collection returns the draft of a state for the key of the tuple that the current call is about. Its edits are applied if the call returns
	// no error. Collection panics if there is no key, and if the bolt does not declare the state as a collection.
	Collection(state string) *Draft
}

// Draft is a collection as one call of a bolt sees it. It only reads the collection, so a failed call has nothing to undo, and a checkpoint
// during the call has none of its changes.
type Draft struct {
	kind    Kind
	base    *Collection // nil: the call began without entries, or has cleared them
	cleared bool        // the call has removed entries by Clear

	// A list has the indexes from low to high-1, counted as in base. items has those that were written.
	low, high int
	items     map[int]json.RawMessage

	// The changes of a map or set.
	edits   []Edit
	written map[Name]written
	more    int // entries than base has
}

// written is the last change of an entry of a map or set.
type written struct {
	value json.RawMessage // nil: deleted
	added int             // the index in Draft.edits that has added it, plus one; 0: it has its place in base
}

// Begin discards all changes, and makes d a draft of base, which can be nil.
func (d *Draft) Begin(kind Kind, base *Collection) {
	if base.Len() == 0 {
		base = nil
	}
	clear(d.edits)
	*d = Draft{kind: kind, base: base, items: emptied(d.items), edits: d.edits[:0], written: emptied(d.written)}
	if kind == List {
		d.high = base.Len()
	}
}

// emptied returns an empty map. A large one is not used again, because clearing it would take as long after every later call.
func emptied[K comparable, V any](m map[K]V) map[K]V {
	if m == nil || len(m) > 8 {
		return map[K]V{}
	}
	clear(m)
	return m
}

// Kind returns the kind of the collection.
func (d *Draft) Kind() Kind { return d.kind }

// Len returns the number of entries.
func (d *Draft) Len() int {
	if d.kind == List {
		return d.high - d.low
	}
	return d.base.Len() + d.more
}

// Clear removes all entries.
func (d *Draft) Clear() {
	cleared := d.cleared || d.base != nil
	d.Begin(d.kind, nil)
	d.cleared = cleared
}

// At returns an item of a list. The index must be in range.
func (d *Draft) At(index int) json.RawMessage {
	if item, ok := d.items[d.low+index]; ok {
		return item
	}
	return d.base.items.at(d.low + index).value
}

// Splice replaces items of a list, as Edit describes it. They must be in range.
func (d *Draft) Splice(index, remove int, items ...json.RawMessage) {
	more, after := len(items)-remove, d.Len()-index-remove
	if more != 0 {
		from, n, by := index+remove, after, more
		if index < after {
			from, n, by = 0, index, -more
		}
		for i := range n {
			if by > 0 {
				i = n - 1 - i
			}
			d.items[d.low+from+i+by] = d.At(from + i)
		}
		if index < after {
			d.low -= more
		} else {
			d.high += more
		}
	}
	for i, item := range items {
		d.items[d.low+index+i] = item
	}
}

// member is the value of an entry of a set.
var member = json.RawMessage("true")

// Get returns the value of a map's entry, or true for a member of a set. It returns nil if there is no such entry.
func (d *Draft) Get(name Name) json.RawMessage {
	if w, ok := d.written[name]; ok {
		return w.value
	}
	return d.valueOf(d.base.find(name))
}

func (d *Draft) valueOf(e *entry) json.RawMessage {
	switch {
	case e == nil:
		return nil
	case d.kind == Set:
		return member
	}
	return e.value
}

// Add adds a member to a set, and reports whether it is new.
func (d *Draft) Add(name Name) bool {
	isNew := d.Get(name) == nil
	if isNew {
		d.Put(name, member)
	}
	return isNew
}

// Put sets the value of a map's entry. nil deletes an entry of a map or set.
func (d *Draft) Put(name Name, value json.RawMessage) {
	w := written{value, d.written[name].added}
	switch had := d.Get(name) != nil; {
	case !had && value == nil:
		return
	case !had:
		w.added = len(d.edits) + 1
		d.more++
	case value == nil:
		d.more--
	}
	d.edits, d.written[name] = append(d.edits, Edit{Name: name, Value: value}), w
}

// All returns the entries in their order. Those of a list have no names. Entries may be changed meanwhile; those that are added to a map or
// set are left out.
func (d *Draft) All() iter.Seq2[Name, json.RawMessage] {
	if d.kind != List {
		return d.named
	}
	return func(yield func(Name, json.RawMessage) bool) {
		for i := 0; i < d.Len() && yield("", d.At(i)); {
			i++
		}
	}
}

func (d *Draft) named(yield func(Name, json.RawMessage) bool) {
	edits := len(d.edits)
	for e := range d.base.entries() {
		w, changed := d.written[e.name]
		if !changed {
			w.value = d.valueOf(e)
		}
		if d.base == nil || w.value != nil && w.added == 0 && !yield(e.name, w.value) {
			return
		}
	}
	for i := 0; i < min(edits, len(d.edits)); i++ {
		name := d.edits[i].Name
		if w := d.written[name]; w.value != nil && w.added == i+1 && !yield(name, w.value) {
			return
		}
	}
}

// Text is Collection.Text with the changes.
func (d *Draft) Text() json.RawMessage { return textOf(d.kind, d.All()) }

// Edits returns the changes; none: nothing has changed. If the draft began empty, the first one clears the collection, because it may have
// entries that have expired.
func (d *Draft) Edits() []Edit {
	edits := d.edits
	if d.kind == List {
		edits = d.listEdits()
	}
	if d.base == nil && (d.cleared || len(edits) > 0) {
		return append([]Edit{{Clear: true}}, edits...)
	}
	return edits
}

func (d *Draft) listEdits() (edits []Edit) {
	splice := func(index, remove, from, to int) {
		e := Edit{Index: index, Remove: remove}
		for i := from; i < to; i++ {
			e.Items = append(e.Items, d.items[i])
		}
		if remove > 0 || from < to {
			edits = append(edits, e)
		}
	}
	n := d.base.Len()
	low, high := max(d.low, 0), min(d.high, n) // what remains of base
	if low >= high {
		splice(0, n, d.low, d.high)
		return edits
	}
	for i := range d.items {
		if low <= i && i < high {
			splice(i, 1, i, i+1)
		}
	}
	splice(high, n-high, high, d.high)
	splice(0, low, d.low, low)
	return edits
}
