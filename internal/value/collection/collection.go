// Package collection has the lists, maps and sets that bolts declare as state. Their values are JSON text. The host, the Storm bridge and
// components in Go apply the same edits to them. It does no input or output.
package collection

import (
	"encoding/json"
	"iter"
)

// Kind is the type of a collection. "" is a state that is no collection.
type Kind string

// The kinds of collections.
const (
	List Kind = "list"
	Map  Kind = "map" // its keys are strings
	Set  Kind = "set" // its members are strings and integers
)

// Option is the option of a declared state that has its Kind.
const Option = "collection"

// KindOf returns the kind that the options of a declared state name.
func KindOf(options any) Kind {
	o, _ := options.(map[string]any)
	kind, _ := o[Option].(string)
	return Kind(kind)
}

// Valid reports whether k is List, Map or Set.
func (k Kind) Valid() bool { return k == List || k == Map || k == Set }

// Collection is a list, or a map or set in the order of insertion. Several goroutines may read it at a time. The methods that read treat nil
// as empty.
type Collection struct {
	kind    Kind
	key     string
	journal *Journal // nil: changes are not recorded

	items       ring            // of a list
	byName      map[Name]*entry // of a map or set
	first, last *entry          // of a map or set
}

// entry is the unit that a checkpoint writes. Positions ascend in the order of the collection; those of a list have no gaps.
type entry struct {
	of         *Collection
	position   int64
	name       Name
	value      json.RawMessage // never modified; nil in a set
	prev, next *entry
	changed    int // its index in Journal.changed plus one; 0: it is not there
	stored     bool
}

// New returns an empty collection whose changes are not recorded.
func New(kind Kind) *Collection { return &Collection{kind: kind} }

// Len returns the number of entries.
func (c *Collection) Len() int {
	if c == nil {
		return 0
	}
	return c.items.n + len(c.byName)
}

// Text returns the collection as JSON: an object for a map, otherwise an array. It returns nil if the collection is empty.
func (c *Collection) Text() json.RawMessage {
	if c == nil {
		return nil
	}
	return textOf(c.kind, func(yield func(Name, json.RawMessage) bool) {
		for e := range c.entries() {
			if !yield(e.name, e.value) {
				return
			}
		}
	})
}

func (c *Collection) entries() iter.Seq[*entry] {
	return func(yield func(*entry) bool) {
		if c == nil {
			return
		}
		for i := range c.items.n {
			if !yield(c.items.at(i)) {
				return
			}
		}
		for e := c.first; e != nil && yield(e); {
			e = e.next
		}
	}
}

func (c *Collection) find(name Name) *entry {
	if c == nil {
		return nil
	}
	return c.byName[name]
}

func (c *Collection) clear() {
	for e := range c.entries() {
		c.journal.remove(e)
	}
	c.items, c.byName, c.first, c.last = ring{}, nil, nil, nil
}

// put sets an entry of a map or set.
func (c *Collection) put(name Name, value json.RawMessage) {
	e := c.byName[name]
	if e == nil {
		e = &entry{of: c, name: name}
		if c.last != nil {
			e.position = c.last.position + 1
		}
		c.link(e)
	}
	if c.kind == Map {
		e.value = value
	}
	c.journal.change(e)
}

// link adds the last entry of a map or set.
func (c *Collection) link(e *entry) {
	if c.byName == nil {
		c.byName = map[Name]*entry{}
	}
	if e.prev = c.last; e.prev == nil {
		c.first = e
	} else {
		e.prev.next = e
	}
	c.byName[e.name], c.last = e, e
}

func (c *Collection) delete(name Name) {
	e := c.byName[name]
	if e == nil {
		return
	}
	if e.prev == nil {
		c.first = e.next
	} else {
		e.prev.next = e.next
	}
	if e.next == nil {
		c.last = e.prev
	} else {
		e.next.prev = e.prev
	}
	delete(c.byName, name)
	c.journal.remove(e)
}

// splice replaces items of a list. If the length changes, it moves the items before or after them, whichever are fewer.
func (c *Collection) splice(index, remove int, items []json.RawMessage) {
	n, more := c.items.n, len(items)-remove
	after := n - index - remove
	front := index < after
	for range more {
		c.grow(front)
	}
	switch {
	case more > 0 && front:
		c.move(more, 0, index)
	case more < 0 && front:
		c.move(0, -more, index)
	case more != 0:
		c.move(n-after, n-after+more, after)
	}
	for range -more {
		c.journal.remove(c.items.pop(front))
	}
	for i, item := range items {
		c.set(index+i, item)
	}
}

// grow adds an entry without a value to an end of a list.
func (c *Collection) grow(front bool) {
	e := &entry{of: c}
	if n := c.items.n; n > 0 && front {
		e.position = c.items.at(0).position - 1
	} else if n > 0 {
		e.position = c.items.at(n-1).position + 1
	}
	c.items.push(e, front)
}

// move copies the values of n items of a list. The ranges may overlap.
func (c *Collection) move(from, to, n int) {
	for i := range n {
		if to > from {
			i = n - 1 - i
		}
		c.set(to+i, c.items.at(from+i).value)
	}
}

func (c *Collection) set(index int, value json.RawMessage) {
	e := c.items.at(index)
	e.value = value
	c.journal.change(e)
}

// ring is a double-ended queue.
type ring struct {
	slots   []*entry // the length is 0 or a power of two
	head, n int
}

func (r *ring) slot(i int) **entry { return &r.slots[(r.head+i)&(len(r.slots)-1)] }

func (r *ring) at(i int) *entry { return *r.slot(i) }

func (r *ring) push(e *entry, front bool) {
	if r.n == len(r.slots) {
		slots := make([]*entry, max(2, 2*r.n))
		for i := range r.n {
			slots[i] = r.at(i)
		}
		r.slots, r.head = slots, 0
	}
	i := r.n
	if front {
		r.head, i = (r.head-1)&(len(r.slots)-1), 0
	}
	*r.slot(i) = e
	r.n++
}

func (r *ring) pop(front bool) (e *entry) {
	r.n--
	slot := r.slot(r.n)
	if front {
		slot = r.slot(0)
		r.head = (r.head + 1) & (len(r.slots) - 1)
	}
	e, *slot = *slot, nil
	return e
}
