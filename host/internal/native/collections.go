package native

import (
	"fmt"

	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/internal/value/collection"
	"github.com/gstorm/gstorm/state"
)

// callCollection is a list, map or set of a Go bolt during a call.
type callCollection struct {
	name  string
	of    *state.Collections
	used  bool              // the current call has begun draft
	read  *state.Collection // what the key had then
	draft collection.Draft
}

// Collection implements collection.Sink.
func (s *nativeSink) Collection(name string) *collection.Draft {
	d := s.draftOf(name)
	if d == nil {
		panic(fmt.Errorf("gstorm: the bolt does not declare the state %q as a list, map or set", name))
	}
	return d
}

// draftOf returns the collection of a state for the key of the current tuple; nil: the state is no collection.
func (s *nativeSink) draftOf(name string) *collection.Draft {
	call := &s.whole.states
	for i := range call.collections {
		c := &call.collections[i]
		if c.name != name {
			continue
		}
		if !call.known {
			s.findKey("state", name)
		}
		if !c.used {
			c.begin(s.Task, call.key.bytes())
		}
		return &c.draft
	}
	return nil
}

func (c *callCollection) begin(t *task.Task, key []byte) {
	m := t.Memory
	m.Mutex.Lock()
	defer m.Mutex.Unlock()
	var base *collection.Collection
	if c.read = c.of.Get(key, m.Now); c.read != nil {
		base = c.read.Collection
	}
	checkSpilled(t)
	c.draft.Begin(c.of.Kind(), base)
	c.used = true
}

// writeCollections applies the edits of a call that has succeeded. The caller holds m.Mutex.
func (c *stateCall) writeCollections(m *task.Memory) {
	for i := range c.collections {
		if of := &c.collections[i]; of.used {
			if edits := of.draft.Edits(); len(edits) > 0 {
				_ = of.of.Edit(c.key.bytes(), of.read, edits, m.Now) // the edits of a draft are in range
			}
			of.used = false
			m.ExpireCollections(m.Now)
		}
	}
}
