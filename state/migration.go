package state

import (
	"bytes"
	"encoding/json"
	"slices"

	"github.com/gstorm/gstorm/internal/value/collection"
)

// Migration replaces the stored values of one state of a task by those of a later version. The old values can have any form, whatever
// the state is declared as. All replacements and deletions are among the next changes of the state, together with those that Loader.Finish
// returns. The state must not be used before Finish.
type Migration struct {
	values      *Values
	collections *Collections // nil: the state is declared as a plain one
	total       int

	// The old values that Next has not returned.
	next, last uint32 // entries of values
	plain      []Change
	assembled  []*assembled
}

// Migration takes the values of a state out of the loader. It is called after the last value and before Finish.
func (l *Loader) Migration(name string) *Migration {
	v := l.Table.State(name)
	v.fetchAll() // the next checkpoint stores all values at once
	l.fetchAll()
	m := &Migration{values: v, collections: l.Collections[name], next: 1, last: v.used}
	l.deferred = slices.DeleteFunc(l.deferred, func(c Change) bool {
		if c.State == name {
			m.plain = append(m.plain, c)
		}
		return c.State == name
	})
	l.entries.all = slices.DeleteFunc(l.entries.all, func(a *assembled) bool {
		if a.state == name {
			m.assembled = append(m.assembled, a)
			l.discard(a)
		}
		return a.state == name
	})
	m.total = v.live + len(m.plain) + len(m.assembled)
	return m
}

// Len returns the number of old values, including those that have expired.
func (m *Migration) Len() int { return m.total }

// Next returns an old value, with a collection as one array or object; ok is false after the last one. It deletes those that have expired
// at now instead, because a longer ttl would bring them back with the wrong version.
func (m *Migration) Next(now int64) (old Change, ok bool) {
	for {
		if old, ok = m.take(); !ok || !isNull(old.Value) && (m.values.ttl == 0 || now-old.Written < m.values.ttl) {
			return old, ok
		}
		m.values.Put([]byte(old.Key), nil, old.Written)
	}
}

func (m *Migration) take() (old Change, ok bool) {
	switch {
	case m.next <= m.last:
		e := m.values.at(m.next)
		m.next++
		return Change{Key: e.key(), Value: e.text[e.length:], Written: e.written}, true
	case len(m.plain) > 0:
		old, m.plain[0], m.plain = m.plain[0], Change{}, m.plain[1:]
		return old, true
	case len(m.assembled) > 0:
		a := m.assembled[0]
		m.assembled[0], m.assembled = nil, m.assembled[1:]
		return Change{Key: a.key, Value: a.text(), Written: a.written}, true
	}
	return old, false
}

// Put replaces a value that Next has returned, and keeps its time of writing. nil or null deletes it. The entries of a map keep their order,
// and new ones follow them, because not all languages keep the order of an object's members. The error says that the value does not fit the collection.
func (m *Migration) Put(old *Change, value json.RawMessage) error {
	switch {
	case isNull(value):
		m.values.Put([]byte(old.Key), nil, old.Written)
	case m.collections == nil:
		m.values.Put([]byte(old.Key), value, old.Written)
	case m.collections.kind == collection.Map:
		return m.collections.fill(old.Key, inOrderOf(old.Value, value), old.Written)
	default:
		return m.collections.fill(old.Key, value, old.Written)
	}
	return nil
}

// Finish is called after the last Put.
func (m *Migration) Finish() {
	if m.collections != nil {
		m.collections.sortByAge()
	}
}

func isNull(value json.RawMessage) bool { return len(value) == 0 || string(value) == "null" }

// member is a member of a JSON object. text has its name and its value.
type member struct {
	name string
	text []byte
}

// inOrderOf returns an object with the members of value, those that old has first and in its order. If one is no object, it returns value.
func inOrderOf(old, value json.RawMessage) json.RawMessage {
	members := membersOf(value)
	if len(members) < 2 {
		return value
	}
	before := membersOf(old)
	places := make(map[string]int, len(before)) // below 0, so that new names sort after them
	for i, m := range before {
		places[m.name] = i - len(before)
	}
	slices.SortStableFunc(members, func(a, b member) int { return places[a.name] - places[b.name] })
	text := make([]byte, 0, len(value))
	for _, m := range members {
		text = append(append(text, ','), m.text...)
	}
	text[0] = '{'
	return append(text, '}')
}

// membersOf returns the members of an object in their order; nil for any other text.
func membersOf(text []byte) (members []member) {
	d := json.NewDecoder(bytes.NewReader(text))
	if first, err := d.Token(); err != nil || first != json.Delim('{') {
		return nil
	}
	var value json.RawMessage
	for d.More() {
		begin := d.InputOffset()
		token, err := d.Token()
		name, isName := token.(string)
		if err != nil || !isName || d.Decode(&value) != nil {
			return nil
		}
		members = append(members, member{name, bytes.TrimLeft(text[begin:d.InputOffset()], ", \t\r\n")})
	}
	return members
}
