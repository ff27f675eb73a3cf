package gotask

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/gstorm/gstorm/internal/value/collection"
	"github.com/gstorm/gstorm/multilang"
)

// keyCollection is the copy of a list, map or set that the process has for one key.
type keyCollection struct {
	*collection.Collection
	kind    collection.Kind
	expires time.Time         // by the wall clock, like the host's; zero: never
	draft   *collection.Draft // of the call that is about the key; nil: it has not used the collection
}

// newKeyCollection returns the collection of a state in the host's answer for a key.
func newKeyCollection(name string, kind collection.Kind, answer map[string]json.RawMessage) (*keyCollection, error) {
	copied, err := collection.FromCopy(kind, answer[name])
	if err != nil {
		return nil, fmt.Errorf("state %q: %w", name, err)
	}
	c := &keyCollection{Collection: copied, kind: kind}
	var expires int64
	if json.Unmarshal(answer[multilang.ExpiresPrefix+name], &expires) == nil {
		c.expires = time.UnixMilli(expires)
	}
	return c, nil
}

// use returns the draft of the current call.
func (c *keyCollection) use() *collection.Draft {
	if c.draft == nil {
		if !c.expires.IsZero() && !time.Now().Before(c.expires) {
			c.Collection, c.expires = collection.New(c.kind), time.Time{}
		}
		c.draft = &collection.Draft{}
		c.draft.Begin(c.kind, c.Collection)
	}
	return c.draft
}

// keep applies the edits of a call that has succeeded, and returns them as the value of a put; nil: there are none.
func (c *keyCollection) keep(ttl time.Duration) []byte {
	if c.draft == nil {
		return nil
	}
	edits := c.draft.Edits()
	if c.draft = nil; len(edits) == 0 {
		return nil
	}
	_ = c.Apply(edits) // the edits of a draft are in range
	if ttl > 0 {
		c.expires = time.UnixMilli(time.Now().UnixMilli() + ttl.Milliseconds())
	}
	return collection.EditsText(c.kind, edits)
}

// Collection implements collection.Sink.
func (s *boltSink) Collection(name string) *collection.Draft {
	c := s.collectionOf(name)
	if c == nil {
		panic(fmt.Errorf("gstorm: the bolt does not declare the state %q as a list, map or set", name))
	}
	return c.use()
}

// collectionOf returns the collection of a state for the key of the current tuple; nil: the state is no collection.
func (s *boltSink) collectionOf(name string) *keyCollection {
	n := s.states.index(name)
	c, _ := s.states.now[n].value.(*keyCollection)
	return c
}
