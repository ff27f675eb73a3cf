package gstorm

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"reflect"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/collection"
)

// ListState is a list that a bolt in Go keeps for each key. An update costs the same whatever the length of the list, and a checkpoint writes
// only the items that have changed.
//
//	var items = gstorm.ListState[string]{Name: "items"}
//
//	items.Append(out, "book")
//	for i, item := range items.All(out) { ... }
//
// It is declared and used like a State. Items are stored as JSON, so a method that reads one returns a copy. The methods panic if the bolt does
// not declare the list, if an index is out of range, and if an item can't be converted.
type ListState[T any] struct {
	Name string
	TTL  time.Duration // how long a list is kept after its last change; 0: until it is empty
}

// Len returns the number of items.
func (s ListState[T]) Len(out *Collector) int { return s.draft(out, 0, 0).Len() }

// Get returns the item at an index.
func (s ListState[T]) Get(out *Collector, i int) T {
	return decodeEntry[T](s.Name, s.draft(out, i, i+1).At(i))
}

// Set replaces the item at an index.
func (s ListState[T]) Set(out *Collector, i int, item T) { s.replace(out, i, i+1, item) }

// Append adds items to the end.
func (s ListState[T]) Append(out *Collector, items ...T) { s.Insert(out, s.Len(out), items...) }

// Insert adds items before an index. Its cost grows with the distance to the nearer end of the list.
func (s ListState[T]) Insert(out *Collector, i int, items ...T) { s.replace(out, i, i, items...) }

// Delete removes the items from index i to j-1. Its cost grows with the distance to the nearer end of the list.
func (s ListState[T]) Delete(out *Collector, i, j int) { s.replace(out, i, j) }

// Clear removes all items.
func (s ListState[T]) Clear(out *Collector) { s.draft(out, 0, 0).Clear() }

// All returns the indexes and items in order. The iterator may only be used during the call.
func (s ListState[T]) All(out *Collector) iter.Seq2[int, T] {
	return func(yield func(int, T) bool) {
		for i := 0; i < s.Len(out) && yield(i, s.Get(out, i)); {
			i++
		}
	}
}

func (s ListState[T]) replace(out *Collector, i, j int, items ...T) {
	texts := make([]json.RawMessage, len(items))
	for n := range items {
		texts[n] = encodeEntry(s.Name, &items[n])
	}
	s.draft(out, i, j).Splice(i, j-i, texts...)
}

// draft returns the list, which must have the items from i to j-1.
func (s ListState[T]) draft(out *Collector, i, j int) *collection.Draft {
	d := draftOf(out, s.Name, collection.List)
	if i < 0 || j < i || j > d.Len() {
		panic(fmt.Errorf("gstorm: state %q: [%d:%d] is out of range: the list has %d items", s.Name, i, j, d.Len()))
	}
	return d
}

func (s ListState[T]) declare() (name string, options map[string]any, err error) {
	return declareCollection[T](s.Name, s.TTL, collection.List)
}

// StateKey has the types of the keys of a MapState and of the members of a SetState.
type StateKey interface {
	~string | ~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64
}

// MapState is a map that a bolt in Go keeps for each key, in the order of insertion. It is stored entry by entry: see ListState. Integer keys
// are stored as strings, as in encoding/json.
type MapState[K StateKey, V any] struct {
	Name string
	TTL  time.Duration // how long a map is kept after its last change; 0: until it is empty
}

// Len returns the number of entries.
func (s MapState[K, V]) Len(out *Collector) int { return s.draft(out).Len() }

// Get returns the value of a key, and reports whether the map has it. If not, the value is the zero value.
func (s MapState[K, V]) Get(out *Collector, key K) (value V, ok bool) {
	text := s.draft(out).Get(s.name(key))
	if text == nil {
		return value, false
	}
	return decodeEntry[V](s.Name, text), true
}

// Set sets the value of a key.
func (s MapState[K, V]) Set(out *Collector, key K, value V) {
	s.draft(out).Put(s.name(key), encodeEntry(s.Name, &value))
}

// Delete removes a key, if the map has it.
func (s MapState[K, V]) Delete(out *Collector, key K) { s.draft(out).Put(s.name(key), nil) }

// Clear removes all entries.
func (s MapState[K, V]) Clear(out *Collector) { s.draft(out).Clear() }

// All returns the keys and values in the order of insertion. The iterator may only be used during the call. The loop may change the map; it does
// not get the keys that it adds.
func (s MapState[K, V]) All(out *Collector) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) {
		for name, text := range s.draft(out).All() {
			if !yield(decodeName[K](s.Name, name), decodeEntry[V](s.Name, text)) {
				return
			}
		}
	}
}

func (s MapState[K, V]) name(key K) collection.Name {
	text, _ := nameOf(s.Name, key).Value()
	return collection.StringName(text)
}

func (s MapState[K, V]) draft(out *Collector) *collection.Draft {
	return draftOf(out, s.Name, collection.Map)
}

func (s MapState[K, V]) declare() (name string, options map[string]any, err error) {
	return declareCollection[V](s.Name, s.TTL, collection.Map)
}

// SetState is a set that a bolt in Go keeps for each key, in the order of insertion. It is stored member by member: see ListState.
type SetState[T StateKey] struct {
	Name string
	TTL  time.Duration // how long a set is kept after its last change; 0: until it is empty
}

// Len returns the number of members.
func (s SetState[T]) Len(out *Collector) int { return s.draft(out).Len() }

// Contains reports whether the set has a member.
func (s SetState[T]) Contains(out *Collector, member T) bool {
	return s.draft(out).Get(nameOf(s.Name, member)) != nil
}

// Add adds a member, and reports whether it is new.
func (s SetState[T]) Add(out *Collector, member T) bool {
	return s.draft(out).Add(nameOf(s.Name, member))
}

// Delete removes a member, if the set has it.
func (s SetState[T]) Delete(out *Collector, member T) { s.draft(out).Put(nameOf(s.Name, member), nil) }

// Clear removes all members.
func (s SetState[T]) Clear(out *Collector) { s.draft(out).Clear() }

// All returns the members, as MapState.All returns keys.
func (s SetState[T]) All(out *Collector) iter.Seq[T] {
	return func(yield func(T) bool) {
		for name := range s.draft(out).All() {
			if !yield(decodeName[T](s.Name, name)) {
				return
			}
		}
	}
}

func (s SetState[T]) draft(out *Collector) *collection.Draft {
	return draftOf(out, s.Name, collection.Set)
}

func (s SetState[T]) declare() (name string, options map[string]any, err error) {
	return declareCollection[T](s.Name, s.TTL, collection.Set)
}

func declareCollection[T any](name string, ttl time.Duration, kind collection.Kind) (string, map[string]any, error) {
	_, options, err := State[T]{Name: name, TTL: ttl}.declare()
	options[collection.Option] = string(kind)
	return name, options, err
}

func draftOf(out *Collector, state string, kind collection.Kind) *collection.Draft {
	sink, ok := out.sink.(collection.Sink)
	if !ok {
		panic(fmt.Errorf("gstorm: state %q can't be used here", state))
	}
	d := sink.Collection(state)
	if d.Kind() != kind {
		panic(fmt.Errorf("gstorm: state %q is declared as a %s, and used as a %s", state, d.Kind(), kind))
	}
	return d
}

// encodeEntry takes a pointer, because some types only write themselves by pointers.
func encodeEntry[T any](state string, value *T) json.RawMessage {
	text, err := collection.Marshal(value)
	if err != nil {
		panic(fmt.Errorf("gstorm: state %q can't store a value: %w", state, err))
	}
	return text
}

func decodeEntry[T any](state string, text json.RawMessage) (value T) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	if err := d.Decode(&value); err != nil {
		panic(fmt.Errorf("gstorm: a stored value of state %q is no %T: %w", state, value, err))
	}
	return value
}

func nameOf[K StateKey](state string, key K) collection.Name {
	switch v := reflect.ValueOf(key); {
	case v.CanInt():
		return collection.Name(strconv.FormatInt(v.Int(), 10))
	case v.CanUint():
		return collection.Name(strconv.FormatUint(v.Uint(), 10))
	case !utf8.ValidString(v.String()): // JSON would store another key
		panic(fmt.Errorf("gstorm: state %q: %q is not valid UTF-8: encode it, for example in hex", state, v.String()))
	default:
		return collection.StringName(v.String())
	}
}

func decodeName[K StateKey](state string, name collection.Name) (key K) {
	text, _ := name.Value()
	v := reflect.ValueOf(&key).Elem()
	if v.Kind() == reflect.String {
		v.SetString(text)
	} else if err := json.Unmarshal([]byte(text), &key); err != nil {
		panic(fmt.Errorf("gstorm: the stored key %q of state %q is no %T: %w", text, state, key, err))
	}
	return key
}
