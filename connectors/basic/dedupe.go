package basic

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/trait"
	"github.com/gstorm/gstorm/state"
)

func dedupeDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "dedupe", Kind: gstorm.BoltKind, Doc: "emits the first of several equal tuples, or of tuples with equal values of some fields",
		Traits:  trait.Set{trait.Scales},
		Details: "With several tasks, subscribe with the fields grouping on fields of `by`. Otherwise equal tuples can reach different tasks, which both emit them.",
		Options: []catalog.Option{
			{Name: "by", Type: catalog.Texts, Doc: "tuples with equal values of these fields are equal; without it, all fields count"},
			{Name: "within", Type: catalog.Seconds, Default: keys.RememberedSeconds, Doc: "how long after a tuple was emitted equal ones are dropped"},
		},
		Streams: []catalog.Stream{{Name: "default", Fields: "those of the input", Doc: "the first tuples"}},
		Promise: "The keys seen so far are [state](docs/concepts/state.md), and are included in checkpoints. A tuple that fails in a later bolt is redelivered to that bolt, " +
			"so it is not lost here as its own duplicate.",
		Example: "{by: word, within: 600}",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			by, within := v.Texts("by"), v.Duration("within")
			fields, known, err := passed(inputs)
			outline := catalog.Passing(fields)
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
				return &dedupeBolt{keys: keys.Reader{Fields: by}, emitted: state.NewTable(map[string]time.Duration{"": max(within, time.Millisecond)})}
			}}, errors.Join(err, catalog.CheckFields("by", by, inputs))
		},
	}
}

// dedupeBolt stores the keys that it has emitted. It implements gstorm.Keeper, spill.Keeper and spill.InPlaceRestorer.
type dedupeBolt struct {
	catalog.NoTicks
	keys     keys.Reader // its fields are nil before the first tuple if all fields count
	stored   keys.Stored
	task     *gstorm.TaskContext
	emitted  *state.Table // its only state has the time of each key, in milliseconds
	disk     *spill.Disk  // nil: it does not spill
	own      bool         // the task has its keys for itself
	willSave bool         // the host will call SaveState; only known with a disk
	saves    bool         // it has, so emitted has the changes since then
	unsaved  int          // keys that were added since the changes were discarded

	probe probe.Probe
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
	b.probe.In++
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
	now := b.task.Now().UnixMilli()
	if before := b.emitted.Get("", text, now); before != nil || b.disk.Err() != nil {
		return b.disk.Err()
	}
	values, err := t.Decode()
	if err != nil {
		return err
	}
	if b.probe.Out == 0 {
		b.probe.SetFields(t.Source.Fields)
	}
	b.probe.Result(values)
	out.Emit(values...)
	b.emitted.Put("", text, json.RawMessage(strconv.AppendInt(make([]byte, 0, 16), now, 10)), now)
	if b.unsaved++; !b.keepsChanges() && b.unsaved > 4096+b.emitted.Len()/256 {
		b.discardChanges()
	}
	return nil
}

// keepsChanges reports whether a checkpoint will store the changes. Before the first tuple it may be unknown whether the task owns its keys.
func (b *dedupeBolt) keepsChanges() bool { return b.saves && (b.own || b.keys.Fields == nil) }

// discardChanges also frees expired keys.
func (b *dedupeBolt) discardChanges() {
	b.emitted.DiscardChanges(b.task.Now().UnixMilli())
	b.unsaved = 0
}

// SaveState implements gstorm.Keeper.
func (b *dedupeBolt) SaveState(put func(key string, value json.RawMessage)) error {
	if !b.own {
		return nil
	}
	if put = b.stored.Put(put); b.saves {
		return b.emitted.Changes(b.task.Now().UnixMilli(), func(c state.Change) { put(c.Key, c.Value) })
	}
	b.saves = true
	b.discardChanges()
	b.emitted.Each(func(_, key string, value any) { put(key, value.(json.RawMessage)) })
	return nil
}

// RestoreState implements gstorm.Keeper.
func (b *dedupeBolt) RestoreState(key string, value json.RawMessage) error {
	at, err := strconv.ParseInt(string(value), 10, 64)
	if err != nil {
		return fmt.Errorf("%s is not a time in milliseconds", value)
	}
	b.saves = true
	b.emitted.Load(&state.Change{Key: b.stored.Restore(key), Value: value, Written: at})
	return nil
}

// RestoreInPlace implements spill.InPlaceRestorer, for keys in their canonical form.
func (b *dedupeBolt) RestoreInPlace(share spill.Share) error {
	b.saves, share.Reader = true, emittedTimes{share.Reader}
	b.emitted.State("").ReadInPlace(share)
	return b.disk.Err()
}

// emittedTimes is a spill.Reader whose entries count as written when their tuples were emitted, and not at the next checkpoint.
type emittedTimes struct{ spill.Reader }

func withEmittedTime(e *spill.Entry) *spill.Entry {
	if at, err := strconv.ParseInt(box.View(e.Row), 10, 64); err == nil {
		e.Written = at
	}
	return e
}

// Get implements spill.Reader.
func (r emittedTimes) Get(key string, visit func(*spill.Entry)) error {
	return r.Reader.Get(key, func(e *spill.Entry) { visit(withEmittedTime(e)) })
}

// Scan implements spill.Reader.
func (r emittedTimes) Scan(from string, visit func(*spill.Entry) bool) error {
	return r.Reader.Scan(from, func(e *spill.Entry) bool { return visit(withEmittedTime(e)) })
}

// SpillTo implements spill.Keeper.
func (b *dedupeBolt) SpillTo(d *spill.Disk, checkpointed bool) {
	b.disk, b.willSave = d, checkpointed
	b.emitted.State("").SpillTo(d)
}

// Resident implements spill.Holder.
func (b *dedupeBolt) Resident() (all, pending int64) {
	switch all, pending = b.emitted.Resident(); {
	case !b.own:
		return all, 0
	case !b.saves:
		return all, all
	}
	return all, pending
}

// Evict implements spill.Holder.
func (b *dedupeBolt) Evict(share float64) error {
	switch {
	case b.task == nil, b.willSave && b.own && !b.saves: // the first checkpoint stores what is in memory
		return nil
	case !b.keepsChanges():
		b.discardChanges()
	}
	return b.emitted.Evict(share)
}

// DropsRepeats tells the host that a replayed tuple changes no result.
func (b *dedupeBolt) DropsRepeats() {}

// Operators implements probe.Inspected.
func (b *dedupeBolt) Operators() []stats.Operator {
	o := b.probe.Report("", probe.Keyed("dedupe", b.keys.Fields))
	o.Entries = uint64(b.emitted.Len() + b.emitted.Unread())
	return []stats.Operator{o}
}
