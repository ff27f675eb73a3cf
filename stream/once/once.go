// Package once has the built-in bolt once, which lets one tuple of each key pass in a time, so that an alert does not come again and again.
package once

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/keys"
	"github.com/gstorm/gstorm/stream/late"
	"github.com/gstorm/gstorm/stream/saved"
)

// Definition returns the built-in bolt once.
func Definition() catalog.Definition {
	return catalog.Definition{
		Name: "once", Kind: gstorm.BoltKind, Doc: "emits at most one tuple per key and period, such as one alert per user and hour",
		Details: "It uses [event time](docs/concepts/watermarks.md), whereas `dedupe` uses the clock. With several tasks, subscribe with the fields grouping on the fields of `by`.",
		Options: []catalog.Option{
			{Name: "within", Type: catalog.Seconds, Required: true, Least: 0.001, Doc: "how long after a tuple was emitted others with the same key are dropped"},
			{Name: "by", Type: catalog.Texts, Doc: "fields whose values are the key; without it, all tuples have the same key"},
		},
		Streams: []catalog.Stream{{Name: "default", Fields: "those of the input", Doc: "the tuples that pass"}},
		Promise: "Tuples are acked when the bolt has them. Results are retried until they are acked. The last time of each key is [state](docs/concepts/state.md).",
		Example: "{by: word, within: 3600}",
		Make:    makeOnce,
	}
}

func makeOnce(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
	by, within := v.Texts("by"), v.Duration("within").Milliseconds()
	errs := []error{catalog.CheckFields("by", by, inputs)}
	var fields gstorm.Fields
	for _, input := range inputs {
		if fields == nil {
			fields = input
		}
		if input != nil && input.String() != fields.String() {
			errs = append(errs, fmt.Errorf("its inputs have different fields: (%s) and (%s)", fields, input))
		}
	}
	outline := catalog.OnDefault(fields...)
	outline.Config = gstorm.Config{gstorm.ToldTime: true}
	outline.Keeps = append(gstorm.Fields{}, by...)
	return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
		return &bolt{by: by, within: within, passed: map[string]int64{}}
	}}, errors.Join(errs...)
}

// bolt remembers when the last tuple of each key has passed. Times are in milliseconds.
type bolt struct {
	catalog.NoTicks
	by      []string // in the order of the keys (gstorm.Keeper)
	stored  keys.Stored
	within  int64
	own     bool // the task has its keys for itself
	passed  map[string]int64
	oldest  []pass          // about by time
	changed map[string]bool // keys since the last save; nil: nothing is stored
}

// pass says when a tuple of a key has passed.
type pass struct {
	key string
	at  int64
}

// Open implements gstorm.Opener.
func (b *bolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	b.by, b.own = task.KeyFields(b.by)
	return nil
}

// Execute implements gstorm.Bolt.
func (b *bolt) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	key, err := saved.KeyOf(t, b.by)
	if err != nil {
		return err
	}
	key = b.stored.Resolve(key)
	at := out.EventTime().UnixMilli()
	last, known := b.passed[key] // it has expired if the tuple's watermark says so, although Advance may not have been told yet
	if known && last+b.within > late.Watermark(out) && at < last+b.within && at > last-b.within {
		return nil
	}
	values, err := t.Decode()
	if err != nil {
		return err
	}
	out.EmitAt(time.UnixMilli(at), "", values...)
	if !known || at > last {
		b.remember(key, at)
	}
	return nil
}

func (b *bolt) remember(key string, at int64) {
	b.passed[key] = at
	b.oldest = append(b.oldest, pass{key, at})
	b.change(key)
}

func (b *bolt) change(key string) {
	if b.changed != nil {
		b.changed[key] = true
	}
}

// Advance forgets keys whose next tuple will pass. It implements gstorm.TimeBolt.
func (b *bolt) Advance(_ context.Context, to time.Time, _ *gstorm.Collector) error {
	until := to.UnixMilli() - b.within
	for len(b.oldest) > 0 && b.oldest[0].at <= until {
		if old := b.oldest[0]; b.passed[old.key] == old.at {
			delete(b.passed, old.key)
			b.change(old.key)
		}
		b.oldest[0] = pass{}
		b.oldest = b.oldest[1:]
	}
	return nil
}

// SaveState implements gstorm.Keeper.
func (b *bolt) SaveState(put func(key string, value json.RawMessage)) error {
	if !b.own {
		return nil
	}
	put = b.stored.Put(put)
	if b.changed == nil {
		b.changed = map[string]bool{}
		for key := range maps.Keys(b.passed) {
			b.changed[key] = true
		}
	}
	for key := range b.changed {
		if at, known := b.passed[key]; known {
			put(key, fmt.Append(nil, at))
		} else {
			put(key, nil)
		}
	}
	clear(b.changed)
	return nil
}

// RestoreState implements gstorm.Keeper.
func (b *bolt) RestoreState(key string, value json.RawMessage) error {
	key = b.stored.Restore(key)
	var values []any
	var at int64
	err := errors.Join(json.Unmarshal([]byte(key), &values), json.Unmarshal(value, &at))
	if err == nil && len(values) != len(b.by) {
		err = saved.ErrMalformed
	}
	if err != nil {
		return fmt.Errorf("when %s has passed can't be read, perhaps because the option by has changed: %w", key, err)
	}
	if b.changed == nil {
		b.changed = map[string]bool{}
	}
	b.passed[key] = at
	b.oldest = append(b.oldest, pass{key, at})
	return nil
}

// Keys returns how many keys it remembers.
func (b *bolt) Keys() int { return len(b.passed) }
