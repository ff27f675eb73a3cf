package native

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/internal/timers"
	"github.com/gstorm/gstorm/internal/value/cacheline"
	"github.com/gstorm/gstorm/internal/value/cell"
	"github.com/gstorm/gstorm/state"
)

// stateCall has what the current call of a Go bolt has changed of its states (gstorm.State) and timers. The zero value is empty.
type stateCall struct {
	known  bool // key is that of the current tuple
	key    tupleKey
	states []callState // those that the bolt declares
	timers []changedTimer

	collections []callCollection // they are not in states
}

// callState is a state of a Go bolt during a call.
type callState struct {
	name   string
	values *state.Values
	found  bool         // place is that of the current key
	place  state.Place  // 0: the key had no value before the call
	object state.Object // at that place, if it was found with one
	change change
	next   any // the new value, if change is set; otherwise memory for the next one, or nil
}

// change is what a call has done with a state.
type change uint8

const (
	unchanged change = iota
	set
	deleted
)

type changedTimer struct {
	name    string
	at      int64 // in milliseconds since 1970
	deleted bool
}

// newStateCall returns the states that a bolt declares, for its first call.
func newStateCall(m *task.Memory) (c stateCall) {
	c.states = cacheline.Slice[callState](0, len(m.Names))
	for _, name := range m.Names {
		if of := m.Collections[name]; of != nil {
			c.collections = append(c.collections, callCollection{name: name, of: of})
			continue
		}
		c.states = append(c.states, callState{name: name, values: m.Table.State(name)})
	}
	return c
}

// begin forgets the last call.
func (c *stateCall) begin() {
	if !c.known {
		return
	}
	c.known = false
	for i := range c.states {
		c.states[i].found, c.states[i].change = false, unchanged
	}
	for i := range c.collections {
		c.collections[i].used = false
	}
	c.timers = c.timers[:0]
}

// settle makes the changes of a call that has ended well.
func (c *stateCall) settle(m *task.Memory) {
	if m.Shared {
		c.settleShared(m)
		return
	}
	c.write(m.Now)
}

// settleShared is settle for a table that other goroutines use at any time.
func (c *stateCall) settleShared(m *task.Memory) {
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	c.writeCollections(m)
	c.write(m.Now)
	for _, t := range c.timers {
		if id := (timers.ID{Name: t.name, Key: string(c.key.bytes())}); t.deleted {
			m.Timers.Delete(id)
		} else {
			m.Timers.Set(id, t.at)
		}
	}
	c.timers = c.timers[:0]
}

// write makes the changes of the states, and forgets the key.
func (c *stateCall) write(now int64) {
	for i := range c.states {
		s := &c.states[i]
		_, isText := s.next.(json.RawMessage)
		setsGoValue := s.change == set && !isText
		if setsGoValue && s.found && s.object.IsChanged() {
			s.next = s.object.Swap(s.next, now)
		} else if s.change != unchanged {
			s.write(&c.key, now)
		}
		s.found, s.change = false, unchanged
	}
	c.known = false
}

// write makes the change of a state, and keeps the memory of the old value.
func (s *callState) write(key *tupleKey, now int64) {
	if s.change == deleted {
		s.values.Put(key.bytes(), nil, now)
		return
	}
	before, ok := s.values.Swap(s.place, s.next, now)
	if !ok {
		s.values.Put(key.bytes(), s.next, now)
	}
	s.next = before
}

// Cell implements cell.Sink.
func (s *nativeSink) Cell(name string) any {
	switch of := s.plainState(name); {
	case of == nil:
		return nil
	case of.change == set:
		return of.next
	case of.change == deleted:
		return nil
	case of.object.Exists():
		return of.object.Value()
	default:
		return of.values.At(of.place, s.Memory.Now)
	}
}

// Change implements cell.Sink.
func (s *nativeSink) Change(name string) *any {
	of := s.stateOf(name)
	of.change = set
	return &of.next
}

// State implements gstorm.StateSink.
func (s *nativeSink) State(name string) any {
	if s.plainState(name) == nil {
		if text := s.Collection(name).Text(); text != nil {
			return text
		}
		return nil
	}
	value := s.Cell(name)
	if c, ok := value.(cell.Cell); ok {
		return c.Copy()
	}
	return value
}

// SetState implements gstorm.StateSink.
func (s *nativeSink) SetState(name string, value any) {
	if value == nil {
		s.stateOf(name).change = deleted
	} else {
		*s.Change(name) = value
	}
}

// StateDecoded implements gstorm.StateSink.
func (s *nativeSink) StateDecoded(name string, value any) {
	if s.plainState(name) == nil {
		return
	}
	s.Memory.Mutex.Lock()
	defer s.Memory.Mutex.Unlock()
	s.Memory.Table.Decoded(name, s.whole.states.key.bytes(), value)
}

// stateOf returns a state for the key of the current tuple. It panics if there is no key, or if the bolt does not declare the state.
func (s *nativeSink) stateOf(name string) *callState {
	of := s.plainState(name)
	if of == nil {
		panic(fmt.Errorf("gstorm: state %q is a list, map or set, which State can't change", name))
	}
	return of
}

// plainState is stateOf, but returns nil for a collection.
func (s *nativeSink) plainState(name string) *callState {
	states := s.whole.states.states
	for i := range states {
		if of := &states[i]; of.name == name {
			if !of.found {
				s.findPlace(of)
			}
			return of
		}
	}
	if s.Memory.Collections[name] != nil {
		return nil
	}
	panic(fmt.Errorf("gstorm: the bolt does not declare the state %q", name))
}

// findPlace finds the place of the current key. It needs no lock, because only the bolt's goroutine writes while the bolt is called.
func (s *nativeSink) findPlace(of *callState) {
	c := &s.whole.states
	if !c.known && s.hasKey() {
		// if FindObject finds the text, it has nothing to escape, so findKey need not scan it
		if text := c.key.onlyText(s.bolt); text != "" {
			if of.place, of.object = of.values.FindObject(text); of.place != 0 {
				c.key.set(text)
				c.known, of.found = true, true
				return
			}
		}
	}
	of.object = state.Object{}
	if !c.known {
		s.findKey("state", of.name)
	}
	if of.place = of.values.Find(c.key.bytes()); of.place == 0 && of.values.HasSpilled() {
		s.fetch(of)
	}
	of.found = true
}

// fetch reads the value of the current key from disk, if it has spilled. It panics if the disk has failed.
func (s *nativeSink) fetch(of *callState) {
	s.Memory.Mutex.Lock()
	defer s.Memory.Mutex.Unlock()
	of.place = of.values.Fetch(s.whole.states.key.bytes())
	checkSpilled(s.Task)
}

// checkSpilled panics if a read may have missed a spilled value.
func checkSpilled(t *task.Task) {
	if err := t.Env.Spiller.Err(); err != nil {
		panic(fmt.Errorf("gstorm: %w", err))
	}
}

// SetTimer implements gstorm.TimerSink.
func (s *nativeSink) SetTimer(name string, after time.Duration) {
	s.changeTimer(changedTimer{name: name, at: s.EventTime() + after.Milliseconds()})
}

// DeleteTimer implements gstorm.TimerSink.
func (s *nativeSink) DeleteTimer(name string) { s.changeTimer(changedTimer{name: name, deleted: true}) }

func (s *nativeSink) changeTimer(to changedTimer) {
	if s.Memory.Timers == nil {
		panic(fmt.Errorf("gstorm: the bolt sets the timer %q, and is declared without Timers", to.name))
	}
	if !s.whole.states.known {
		s.findKey("timer", to.name)
	}
	s.whole.states.timers = append(s.whole.states.timers, to)
}

// hasKey reports whether the current call is about one tuple.
func (s *nativeSink) hasKey() bool {
	return s.bolt != nil && s.bolt.batches == nil && len(s.anchors) > 0
}

// findKey finds the key of the tuple that the current call is about. It panics if there is none. what and name say what is used.
func (s *nativeSink) findKey(what, name string) {
	if !s.hasKey() {
		panic(fmt.Errorf("gstorm: %s %q can only be used by Execute, because it belongs to the key of a tuple", what, name))
	}
	if err := s.whole.states.key.find(s.bolt); err != nil {
		panic(fmt.Errorf("gstorm: %s %q: %w", what, name, err))
	}
	s.whole.states.known = true
}
