package queries

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/stream/saved"
)

// Each component of a query saves its state as if it were a bolt of its own. Its keys become parts of those that the host gets: a list of the
// query's name and number, the number of the component, and the component's key as a text.

// SaveState implements gstorm.Keeper. It is called at each commit, so changes of the list take effect now.
func (b *bolt) SaveState(put func(key string, value json.RawMessage)) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.next != nil {
		b.adopt()
	}
	for _, key := range b.dropped { // before the others are saved, because a query whose state was reset can have the same keys again
		put(key, nil)
	}
	b.dropped = nil
	var errs []error
	for _, r := range b.queries {
		if c := r.chain; c != nil && c.changed {
			c.changed = false
			errs = append(errs, c.save(r, put))
		}
	}
	return errors.Join(errs...)
}

// clockKey is the key under which windows store what belongs to no group.
const clockKey = "[]"

// save saves what has changed in the components. r is one of the queries that have them.
func (c *chain) save(r *running, put func(key string, value json.RawMessage)) error {
	var errs []error
	moved := false // c.clock has to be stored
	for i, s := range c.stages {
		if s.keeper == nil {
			continue
		}
		errs = append(errs, s.keeper.SaveState(func(key string, value json.RawMessage) {
			of := c.query
			if s.owned != nil {
				if s.owned.Owner() == "" {
					c.clock, moved = value, true
					return
				}
				if of = c.bolt.byOwner[s.owned.Owner()]; of == nil { // it was dropped, with all that was stored of it
					return
				}
			}
			errs = append(errs, of.store(i, key, value, put))
		}))
		if s.owned == nil || c.clock == nil {
			continue
		}
		if c.carrier == nil || c.bolt.byOwner[c.carrier.owner] == nil {
			c.carrier, moved = r, true
		}
		if moved {
			errs = append(errs, c.carrier.store(i, clockKey, c.clock, put))
		}
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("query %s: %w", r.Name, err)
	}
	return nil
}

// store stores a value of the component with an index. key is that of the component.
func (r *running) store(index int, key string, value json.RawMessage, put func(key string, value json.RawMessage)) error {
	whole, err := json.Marshal([]any{r.Name, r.Number, index, key})
	if err != nil {
		return err
	}
	if value == nil {
		delete(r.keys, string(whole))
	} else {
		r.remember(string(whole))
	}
	put(string(whole), value)
	return nil
}

func (r *running) remember(key string) {
	if r.keys == nil {
		r.keys = map[string]bool{}
	}
	r.keys[key] = true
}

// end ends a query that was dropped.
func (b *bolt) end(r *running) {
	if r.chain != nil {
		r.chain.changed = true // another query of the chain may have to store what this one has
	}
	r.chain = nil
	r.forget()
	delete(b.byOwner, r.owner)
}

// forget has the host delete what it has of a query.
func (r *running) forget() {
	for key := range r.keys {
		r.bolt.dropped = append(r.bolt.dropped, key)
	}
	r.keys = nil
}

// RestoreState implements gstorm.Keeper. What belongs to a query that was dropped or changed is deleted.
func (b *bolt) RestoreState(key string, value json.RawMessage) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	var parts []json.RawMessage
	var name, inner string
	var number uint64
	var index int
	err := json.Unmarshal([]byte(key), &parts)
	if err == nil && len(parts) != 4 {
		err = saved.ErrMalformed
	}
	if err == nil {
		err = errors.Join(json.Unmarshal(parts[0], &name), json.Unmarshal(parts[1], &number), json.Unmarshal(parts[2], &index), json.Unmarshal(parts[3], &inner))
	}
	if err != nil {
		return fmt.Errorf("the stored state of a query has a key that can't be read: %w", err)
	}
	r := b.named[name]
	if r == nil || r.Number != number || r.reset || r.chain == nil || index >= len(r.chain.stages) || r.chain.stages[index].keeper == nil {
		b.dropped = append(b.dropped, key)
		return nil
	}
	b.current = r
	r.remember(key)
	if r.chain.owned != nil {
		r.chain.owned.SetOwner(r.owner)
	}
	if err := r.chain.stages[index].keeper.RestoreState(inner, value); err != nil {
		b.restart(r, err)
		return nil
	}
	if r.chain.owned != nil && inner == clockKey {
		r.chain.clock, r.chain.carrier = value, r
	}
	if r.chain.resumed = true; r.chain.timed {
		r.chain.activate()
	}
	return nil
}

// restart resets a query that can't resume from its stored state, because the streams of the topology have changed.
func (b *bolt) restart(r *running, because error) {
	b.end(r)
	fresh := b.start(context.Background(), r.Query)
	if fresh.reset, fresh.state = true, r.state; fresh.chain != nil && fresh.chain.standard != nil {
		fresh.chain.activate()
	}
	fresh.failure = "its state was reset: " + because.Error()
	b.task.Logger.Warn("the state of a query is reset, because the topology has changed", "query", r.Name, "error", because)
	b.queries[slices.Index(b.queries, r)] = fresh
	b.named[r.Name] = fresh
	b.stale = true
}
