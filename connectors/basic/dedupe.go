package basic

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/keys"
)

func dedupeDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "dedupe", Kind: gstorm.BoltKind, Doc: "emits the first of several equal tuples, or of tuples with equal values of some fields",
		Details: "With several tasks, subscribe with the fields grouping on fields of `by`. Otherwise equal tuples can reach different tasks, which both emit them.",
		Options: []catalog.Option{
			{Name: "by", Type: catalog.Texts, Doc: "tuples with equal values of these fields are equal; without it, all fields count"},
			{Name: "within", Type: catalog.Seconds, Default: 3600, Doc: "how long after a tuple was emitted equal ones are dropped"},
		},
		Streams: []catalog.Stream{{Name: "default", Fields: "those of the input", Doc: "the first tuples"}},
		Promise: "The keys seen so far are [state](docs/concepts/state.md), and are included in checkpoints. A tuple that fails in a later bolt is redelivered to that bolt, " +
			"so it is not lost here as its own duplicate.",
		Example: "{by: word, within: 600}",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			by, within := v.Texts("by"), v.Duration("within")
			fields, known, err := passed(inputs)
			outline := catalog.OnDefault(fields...)
			outline.Config = gstorm.Config{gstorm.States: map[string]any{}} // so failed tuples do not come again from their spouts
			switch {
			case len(by) > 0:
				outline.Keeps = by
			case known:
				outline.Keeps = fields
			}
			if within == 0 {
				err = errors.Join(err, errors.New("option within must be more than 0"))
			}
			return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
				return &dedupeBolt{keys: keys.Reader{Fields: by}, within: within, emitted: map[string]time.Time{}}
			}}, errors.Join(err, catalog.CheckFields("by", by, inputs))
		},
	}
}

// dedupeBolt remembers what it has emitted. It implements gstorm.Keeper.
type dedupeBolt struct {
	catalog.NoTicks
	keys    keys.Reader // its fields are nil before the first tuple if all fields count
	stored  keys.Stored
	within  time.Duration
	task    *gstorm.TaskContext
	emitted map[string]time.Time // by key
	oldest  []string             // the keys of emitted, by time
	begun   bool                 // oldest is in order
	saves   bool                 // the host stores the state
	own     bool                 // the task has its keys for itself
	changed []string             // keys to save
}

// Open implements gstorm.Opener.
func (b *dedupeBolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	b.task = task
	if b.keys.Fields != nil {
		b.keys.Fields, b.own = task.KeyFields(b.keys.Fields)
	}
	return nil
}

// Execute implements gstorm.Bolt.
func (b *dedupeBolt) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	if b.keys.Fields == nil {
		b.keys.Fields, b.own = b.task.KeyFields(t.Source.Fields)
	}
	text, err := b.keys.Read(t)
	if err != nil {
		return err
	}
	if b.stored.Rounds() {
		text = []byte(b.stored.Resolve(string(text)))
	}
	now := b.task.Now()
	b.forget(now.Add(-b.within))
	if _, duplicate := b.emitted[string(text)]; duplicate {
		return nil
	}
	key := string(text)
	values, err := t.Decode()
	if err != nil {
		return err
	}
	out.Emit(values...)
	b.emitted[key] = now
	b.oldest = append(b.oldest, key)
	b.change(key)
	return nil
}

// forget removes what was emitted at a time or before it.
func (b *dedupeBolt) forget(until time.Time) {
	if !b.begun {
		b.begun = true
		slices.SortFunc(b.oldest, func(x, y string) int { return b.emitted[x].Compare(b.emitted[y]) })
	}
	for len(b.oldest) > 0 && !b.emitted[b.oldest[0]].After(until) {
		key := b.oldest[0]
		delete(b.emitted, key)
		b.oldest[0] = "" // do not keep it alive
		b.oldest = b.oldest[1:]
		b.change(key)
	}
}

func (b *dedupeBolt) change(key string) {
	if b.saves {
		b.changed = append(b.changed, key)
	}
}

// SaveState implements gstorm.Keeper.
func (b *dedupeBolt) SaveState(put func(key string, value json.RawMessage)) error {
	if !b.own {
		return nil
	}
	put = b.stored.Put(put)
	b.forget(b.task.Now().Add(-b.within))
	if !b.saves {
		b.saves, b.changed = true, slices.Clone(b.oldest)
	}
	for _, key := range b.changed {
		if at, remembered := b.emitted[key]; remembered {
			put(key, strconv.AppendInt(nil, at.UnixMilli(), 10))
		} else {
			put(key, nil)
		}
	}
	clear(b.changed)
	b.changed = b.changed[:0]
	return nil
}

// RestoreState implements gstorm.Keeper.
func (b *dedupeBolt) RestoreState(key string, value json.RawMessage) error {
	key = b.stored.Restore(key)
	at, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		return fmt.Errorf("%s is not a time in milliseconds", value)
	}
	b.saves = true
	b.emitted[key] = time.UnixMilli(at)
	b.oldest = append(b.oldest, key)
	return nil
}
