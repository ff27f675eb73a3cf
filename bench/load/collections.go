package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/bench/native"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// The shapes in which each tuple updates one collection of -keys entries.
const (
	listShape = "list" // appends a name, and removes the first one
	mapShape  = "map"  // counts a name
)

// names is a spout that emits the names of a collection's entries in turn, each with the size of the collection.
type names struct {
	placed
	size int
}

// Next implements gstorm.Spout.
func (n names) Next(_ context.Context, out *gstorm.SpoutCollector) error {
	out.Emit(strconv.FormatUint(n.emitted%uint64(n.size), 10), n.size)
	n.emitted++
	return nil
}

func (t *topology) updatesCollection() bool { return t.shape == listShape || t.shape == mapShape }

// collectionBolt declares the bolt that has the collection.
func (t *topology) collectionBolt(b *gstorm.Builder) error {
	if t.keys == 0 || t.state == "" {
		return fmt.Errorf("the shape %s needs -keys and -state", t.shape)
	}
	update, declared := native.UpdateList, gstorm.AnyState(native.List)
	if t.shape == mapShape {
		update, declared = native.UpdateMap, native.Map
	}
	bolt := b.BoltFunc(t.shape, update).From("spout", "", gstorm.Global)
	if t.count == inProcess {
		bolt.State(declared)
	}
	return nil
}

// checkCollection compares the stored collection with what was emitted, and removes the state.
func (t *topology) checkCollection(emitted uint64, k *kept) (err error) {
	defer func() { err = errors.Join(err, os.RemoveAll(k.folder)) }()
	if err := k.store.Close(); err != nil {
		return err
	}
	var stored state.Assembler
	if _, _, err := disk.Read(k.folder, func(c *state.Change) error { stored.Add(c); return nil }); err != nil {
		return err
	}
	var list []string
	var counts map[string]uint64
	err = stored.Each(func(c *state.Change) error {
		if t.shape == listShape {
			return json.Unmarshal(c.Value, &list)
		}
		return json.Unmarshal(c.Value, &counts)
	})
	size := uint64(t.keys) // a run is only measured after so many tuples
	if n := len(list) + len(counts); err != nil || n != t.keys {
		return errors.Join(err, fmt.Errorf("the %s has %d entries, want %d", t.shape, n, size))
	}
	for i := range size {
		name := strconv.FormatUint((emitted+i)%size, 10)
		if list != nil && list[i] != name || counts != nil && counts[name] != (emitted+i)/size {
			return fmt.Errorf("after %d updates the %s is wrong at the name %s", emitted, t.shape, name)
		}
	}
	return nil
}
