package rebuild

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/base64text"
)

// entryBytes is the memory of an entry besides its key and value.
const entryBytes = 96

// store is a map of a relay that checkpoints keep, and that can spill. Its keys are JSON, and its values are not empty. A key is in memory or on
// disk, never both. After an error of the disk its methods panic, as spill.Check does.
type store struct {
	prefix   string // of its keys in a checkpoint
	entries  map[string]*entry
	changed  map[string]*entry // since the last checkpoint; nil: the key was deleted
	space    *spill.Space      // nil: it does not spill
	cursor   []byte            // where take continues on disk
	resident int64
}

type entry struct {
	value   []byte
	changed bool
}

func newStore(name string) *store {
	return &store{prefix: `["` + name + `",`, entries: map[string]*entry{}, changed: map[string]*entry{}}
}

// get returns the value of a key; nil: there is none.
func (s *store) get(key string) []byte {
	if e := s.entries[key]; e != nil {
		return e.value
	}
	if !s.space.Used() {
		return nil
	}
	value, err := s.space.Get([]byte(key))
	spill.Check(err)
	return value
}

// put copies a key and its value.
func (s *store) put(key, value []byte) {
	e := s.entries[string(key)]
	if e == nil {
		if s.space.Used() {
			spill.Check(s.space.Delete(key))
		}
		e = s.add(string(key), nil)
	}
	s.resident += int64(len(value) - len(e.value))
	e.value = append(e.value[:0], value...)
	if !e.changed {
		e.changed = true
		s.changed[string(key)] = e
	}
}

func (s *store) add(key string, value []byte) *entry {
	e := &entry{value: value}
	s.entries[key] = e
	s.resident += int64(entryBytes + len(key) + len(value))
	return e
}

func (s *store) remove(key string) {
	s.forget(key)
	s.changed[key] = nil
}

// forget removes a key without a change for the checkpoint.
func (s *store) forget(key string) {
	if e := s.entries[key]; e != nil {
		s.resident -= int64(entryBytes + len(key) + len(e.value))
		delete(s.entries, key)
	} else if s.space.Used() {
		spill.Check(s.space.Delete([]byte(key)))
	}
}

// all visits the entries. A value is only valid during the visit. save may run at the same time.
func (s *store) all(visit func(key string, value []byte) bool) { s.scan(nil, visit) }

func (s *store) scan(from []byte, visit func(key string, value []byte) bool) {
	for key, e := range s.entries {
		if !visit(key, e.value) {
			return
		}
	}
	if s.space.Used() {
		spill.Check(s.space.Scan(from, nil, func(key, value []byte) bool { return visit(string(key), value) }))
	}
}

// take visits and removes up to most entries, and reports whether some may be left.
func (s *store) take(most int, visit func(key string, value []byte)) (more bool) {
	s.scan(s.cursor, func(key string, value []byte) bool {
		if s.entries[key] == nil {
			s.cursor = []byte(key) // so that the next scan does not pass the tombstones
		}
		visit(key, value)
		s.remove(key)
		most--
		return most > 0
	})
	if most > 0 {
		s.entries = map[string]*entry{} // a map does not shrink
	}
	return most == 0
}

// save is gstorm.Keeper.SaveState.
func (s *store) save(put func(key string, value json.RawMessage)) {
	for key, e := range s.changed {
		var text json.RawMessage
		if e != nil {
			e.changed, text = false, base64text.Append(nil, e.value)
		}
		put(s.prefix+key+"]", text)
	}
	s.changed = map[string]*entry{}
}

// restore takes a value of a checkpoint, and returns its key; "": it belongs to another store.
func (s *store) restore(stored string, text json.RawMessage) (key string, err error) {
	key, own := strings.CutPrefix(strings.TrimSuffix(stored, "]"), s.prefix)
	if !own {
		return "", nil
	}
	var value []byte
	if err := json.Unmarshal(text, &value); err != nil {
		return "", fmt.Errorf("the stored tuples of a rebuild are damaged: %w", err)
	}
	s.add(key, value)
	return key, nil
}

// sizes is spill.Holder.Resident.
func (s *store) sizes() (all, pending int64) {
	mean := max(s.resident/int64(max(len(s.entries), 1)), entryBytes)
	return s.resident, mean * int64(len(s.changed))
}

// evict is spill.Holder.Evict. Changes stay in memory until a checkpoint has them.
func (s *store) evict(share float64) error {
	type evicted struct {
		key   string
		value []byte
	}
	var chosen []evicted
	left := int64(share * float64(s.resident))
	for key, e := range s.entries {
		if left <= 0 {
			break
		}
		if !e.changed {
			chosen = append(chosen, evicted{key, e.value})
			left -= int64(entryBytes + len(key) + len(e.value))
		}
	}
	slices.SortFunc(chosen, func(a, b evicted) int { return strings.Compare(a.key, b.key) }) // the disk takes them faster in its own order
	for _, e := range chosen {
		if err := s.space.Set([]byte(e.key), e.value); err != nil {
			return err
		}
		s.forget(e.key)
		if e.key < string(s.cursor) {
			s.cursor = []byte(e.key)
		}
	}
	return nil
}
