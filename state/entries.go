package state

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/value/collection"
)

// Entry says which collection a stored value is an entry of.
//
// The entries of the list "items" are stored under the state "gstorm.list.items", those of maps and sets under "gstorm.map." and "gstorm.set.".
// Their key is the key of the collection with a position as one more value: ["u1",17].
type Entry struct {
	Kind     collection.Kind
	State    string // as the bolt declares it
	Key      string // of the collection
	Position int64
}

// CollectionOf returns the collection whose entries are stored under a state name. kind is "" for other names.
func CollectionOf(stored string) (kind collection.Kind, name string) {
	if rest, ok := strings.CutPrefix(stored, "gstorm."); ok {
		if first, name, ok := strings.Cut(rest, "."); ok && collection.Kind(first).Valid() {
			return collection.Kind(first), name
		}
	}
	return "", ""
}

// EntryOf returns the place of a stored value in its collection. ok is false if it is no entry.
func EntryOf(stored, key string) (e Entry, ok bool) {
	if e.Kind, e.State = CollectionOf(stored); e.Kind == "" || len(key) < len("[0]") {
		return e, false
	}
	comma := strings.LastIndexByte(key, ',')
	position, err := strconv.ParseInt(key[max(comma, 0)+1:len(key)-1], 10, 64)
	e.Key, e.Position = key[:max(comma, 1)]+"]", position
	return e, err == nil
}

// Declared returns the state and the key by which a bolt knows a stored value: for an entry, those of its collection.
func (c *Change) Declared() (state, key string) {
	if e, ok := EntryOf(c.State, c.Key); ok {
		return e.State, e.Key
	}
	return c.State, c.Key
}

func entryState(kind collection.Kind, name string) string {
	return "gstorm." + string(kind) + "." + name
}

func entryKey(key string, position int64) string {
	if key == "[]" {
		return "[" + strconv.FormatInt(position, 10) + "]"
	}
	return key[:len(key)-1] + "," + strconv.FormatInt(position, 10) + "]"
}

// Assembler gathers the entries of collections, which a checkpoint has in any order. The zero value is empty.
type Assembler struct {
	byID map[collectionID]*assembled
	all  []*assembled
}

type collectionID struct {
	kind                  collection.Kind
	component, state, key string
}

type assembled struct {
	collectionID
	entries []collection.Stored
	written int64 // of the latest entry
}

// Add copies a stored value if it is an entry, and reports whether it is one.
func (a *Assembler) Add(c *Change) bool {
	e, ok := EntryOf(c.State, c.Key)
	if !ok {
		return false
	}
	id := collectionID{e.Kind, c.Component, e.State, e.Key}
	to := a.byID[id]
	if to == nil {
		if a.byID == nil {
			a.byID = map[collectionID]*assembled{}
		}
		to = &assembled{collectionID: id}
		a.byID[id], a.all = to, append(a.all, to)
	}
	to.entries, to.written = append(to.entries, collection.Stored{Position: e.Position, Value: slices.Clone(c.Value)}), max(to.written, c.Written)
	return true
}

// Each calls f with each collection as one value, an array or an object, under the state and key that its bolt knows. It stops at the first error.
func (a *Assembler) Each(f func(*Change) error) error {
	for _, c := range a.all {
		if err := f(&Change{Component: c.component, State: c.state, Key: c.key, Value: c.text(), Written: c.written}); err != nil {
			return err
		}
	}
	return nil
}

func (c *assembled) text() json.RawMessage { return collection.Join(c.kind, c.entries) }
