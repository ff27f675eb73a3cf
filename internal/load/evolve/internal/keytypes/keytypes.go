// Package keytypes converts the keys of stored state whose fields have got other types. Without a type, "1.5", "1.50" and 1.5 are three keys.
// With one they are the same, and are stored in its canonical form.
package keytypes

import (
	"encoding/json"
	"fmt"
	"slices"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/stream/saved"
)

// Of returns the declared types of a component's key fields; nil if they have none.
func Of(c *plan.Component, key []string) (types gstorm.Types) {
	for _, in := range slices.Backward(c.Typed) {
		for _, name := range key {
			if in.Types[name] == "" {
				continue
			}
			if types == nil {
				types = gstorm.Types{}
			}
			types[name] = in.Types[name]
		}
	}
	return types
}

// AreLost reports whether a key field no longer has a type by which its stored values differ from those that its sender emits.
func AreLost(key []string, before, after gstorm.Types) bool {
	return slices.ContainsFunc(key, func(name string) bool {
		kind := typed.Of(before, name).Kind
		return typed.Of(after, name).Kind != kind && (kind == value.Exact || kind >= value.TimestampKind)
	})
}

// Retyping converts the stored keys of a component. Any goroutine may use it.
type Retyping struct {
	fields    []string
	converter *typed.Converter
	fixed     bool // values have their keys inside, so no key may change

	mu     sync.Mutex
	before map[[2]string]string // the former key, by state and new key
}

// NewRetyping returns nil if the keys keep their types. isBuiltin is that of the component. With fixed, Convert refuses to change a key.
func NewRetyping(key []string, before, after gstorm.Types, isBuiltin, fixed bool) *Retyping {
	if !slices.ContainsFunc(key, func(name string) bool { return after[name] != "" && after[name] != before[name] }) {
		return nil
	}
	return &Retyping{fields: key, converter: typed.NewConverter(key, after, key, isBuiltin), before: map[[2]string]string{}, fixed: fixed}
}

// Convert changes the values with which a stored key begins, and reports whether any differs. r may be nil.
func (r *Retyping) Convert(state string, key []json.RawMessage) (changed bool, err error) {
	if r == nil || len(key) < len(r.fields) {
		return false, nil
	}
	const advice = "run it without the type, or empty this state with --reset-state"
	stored := saved.List(key[:len(r.fields)])
	tuple := gstorm.Tuple{Source: &gstorm.Source{Fields: r.fields}, JSON: stored}
	if err := r.converter.Tuple(&tuple); err != nil {
		return false, fmt.Errorf("%w: %s", err, advice)
	}
	converted, err := (&keys.Reader{Fields: r.fields}).Read(&tuple)
	if err != nil {
		return false, err
	}
	changed = string(converted) != string(stored)
	if changed && r.fixed {
		return false, fmt.Errorf("the type of its key would make it %s, and only those of declared state without timers and of count can be changed: %s", converted, advice)
	}
	if other := r.claim(state, string(converted), string(stored)); other != string(stored) {
		return false, fmt.Errorf("with the type of its key it is the same as %s, and their values can't be merged: %s", other, advice)
	}
	var values []json.RawMessage
	if err := json.Unmarshal(converted, &values); err != nil {
		return false, err
	}
	copy(key, values)
	return changed, nil
}

// claim returns the first stored key that has become a new one.
func (r *Retyping) claim(state, key, stored string) string {
	if r.fixed {
		return stored // no key changes, so none collides
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	place := [2]string{state, key}
	if r.before[place] == "" {
		r.before[place] = stored
	}
	return r.before[place]
}
