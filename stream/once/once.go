// Package once has the built-in bolt once, which lets one tuple of each key pass in a time, so that an alert does not come again and again.
package once

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/model/late"
	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/value/trait"
	"github.com/gstorm/gstorm/stream/saved"
)

// Definition returns the built-in bolt once.
func Definition() catalog.Definition {
	return catalog.Definition{
		Name: "once", Kind: gstorm.BoltKind, Doc: "emits at most one tuple per key and period, such as one alert per user and hour",
		Traits:  trait.Set{trait.Scales},
		Details: "It uses [event time](docs/concepts/watermarks.md), whereas `dedupe` uses the clock. Tuples are judged in the order of their source, so a retry or a parallel bolt before it does not change which one passes, except among tuples of a key with the same time. For that, a tuple is emitted when all earlier ones have been processed and the other partitions have reached its time or are idle; it does not wait for the lag. With several tasks, subscribe with the fields grouping on the fields of `by`.",
		Options: []catalog.Option{
			{Name: "within", Type: catalog.Seconds, Required: true, Least: 0.001, Doc: "how long after a tuple was emitted others with the same key are dropped"},
			{Name: "by", Type: catalog.Texts, Doc: "fields whose values are the key; without it, all tuples have the same key"},
		},
		Streams: []catalog.Stream{{Name: "default", Fields: "those of the input", Doc: "the tuples that pass"}},
		Promise: "Tuples are acked when the bolt has them. Results are retried until they are acked. The last time of each key, with the tuples that wait, is [state](docs/concepts/state.md).",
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
	outline := catalog.Passing(fields)
	outline.Config = gstorm.Config{gstorm.ToldTime: true}
	outline.Keeps = append(gstorm.Fields{}, by...)
	return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
		return newBolt(by, within)
	}}, errors.Join(errs...)
}

// bolt is the shell of periods.
type bolt struct {
	catalog.NoTicks
	spill.Keeper
	by      []string // in the order of the keys (gstorm.Keeper)
	stored  keys.Stored
	own     bool // the task has its keys for itself
	periods periods
	behind  bool // an Advance has stopped early

	probe probe.Probe
}

func newBolt(by []string, within int64) *bolt {
	all := keyed.NewObjects(periodCodec)
	return &bolt{Keeper: all, by: by, periods: periods{within: within, reached: never, lastDue: never, keys: all}}
}

// SetLateness implements late.Bolt.
func (b *bolt) SetLateness(p *late.Policy) {
	if p.Keeps() {
		b.periods.policy = p
	}
}

// Open implements gstorm.Opener.
func (b *bolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	b.by, b.own = task.KeyFields(b.by)
	if !b.own {
		b.periods.keys.NeverSaved()
	}
	if len(task.Sources) > 0 {
		b.probe.SetFields(task.Sources[0].Fields)
	}
	return nil
}

// Execute implements gstorm.Bolt. A task that can't store its keys holds no tuples, because a crash would lose them.
func (b *bolt) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	b.probe.In++
	key, err := saved.KeyOf(t, b.by)
	if err != nil {
		return err
	}
	at := out.EventTime()
	if b.periods.policy != nil {
		b.periods.policy.Note(at.UnixMilli(), late.Watermark(out))
	}
	values, passes, err := b.periods.add(b.stored.Resolve(key), at.UnixMilli(), late.Watermark(out), b.own, func() ([]any, error) { return t.Decode() })
	if passes {
		b.probe.Result(values)
		out.EmitAt(at, "", values...)
	}
	return err
}

// Advance implements gstorm.TimeBolt.
func (b *bolt) Advance(_ context.Context, to time.Time, out *gstorm.Collector) error {
	if b.behind || to.UnixMilli() > never+b.periods.within {
		b.behind = !b.periods.advance(to.UnixMilli(), func(at int64, values []any) {
			b.probe.Result(values)
			out.EmitAt(time.UnixMilli(at), "", values...)
		})
	}
	return nil
}

// Behind implements spill.Advancer.
func (b *bolt) Behind() bool { return b.behind }

// SaveState implements gstorm.Keeper.
func (b *bolt) SaveState(put func(key string, value json.RawMessage)) error {
	if !b.own {
		return nil
	}
	put = b.stored.Put(put)
	return b.periods.keys.Changes(func(key string, i *keyed.Item[period]) error {
		if i == nil {
			put(key, nil)
			return nil
		}
		value, err := i.Value.encode()
		if err != nil {
			return fmt.Errorf("save the tuples of %s: %w", key, err)
		}
		put(key, value)
		return nil
	})
}

// RestoreState implements gstorm.Keeper.
func (b *bolt) RestoreState(key string, value json.RawMessage) error {
	key = b.stored.Restore(key)
	var values []any
	k, err := decodePeriod(value)
	err = errors.Join(json.Unmarshal([]byte(key), &values), err)
	if err == nil && len(values) != len(b.by) {
		err = saved.ErrMalformed
	}
	if err != nil {
		return fmt.Errorf("when %s has passed can't be read, perhaps because the option by has changed: %w", key, err)
	}
	b.periods.restore(key, k)
	return nil
}

// Keys returns how many keys it remembers.
func (b *bolt) Keys() int { return b.periods.keys.Len() }

// DropsRepeats tells the host that a replayed tuple changes no result.
func (b *bolt) DropsRepeats() {}

// EmitsOutOfOrder tells the host that a result of Advance may have an earlier event time than the one before.
func (b *bolt) EmitsOutOfOrder() {}

// Operators implements probe.Inspected.
func (b *bolt) Operators() []stats.Operator {
	o := b.probe.Report("", probe.Keyed("once", b.by))
	o.Entries = uint64(b.Keys())
	return []stats.Operator{o}
}
