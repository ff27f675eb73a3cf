package basic

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"sync"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/observe/probe"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/trait"
)

func countDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "count", Kind: gstorm.BoltKind, Doc: "counts all tuples, or tuples with equal values of some fields",
		Traits:  trait.Set{trait.Scales},
		Details: "With several tasks, subscribe with the fields grouping on the fields of `by`. Otherwise tasks count the same values separately.",
		Options: []catalog.Option{
			{Name: "by", Type: catalog.Texts, Doc: "tuples with equal values of these fields are counted together; without it, all tuples"},
			{Name: "count_as", Type: catalog.Text, Default: "count", Doc: "the name of the field with the count"},
			{Name: "every", Type: catalog.Seconds, Doc: "emit the changed counts at this interval, and at the end, instead of every count"},
		},
		Streams: []catalog.Stream{{Name: "default", Fields: "those of `by`, then that of `count_as`", Doc: "each new count; with `every`, the changed counts, in the order of their first change"}},
		Promise: "Counts are [state](docs/concepts/state.md): they start at 0 unless a checkpoint restores them. Without state in the topology, a replayed tuple is counted again. Without `every` each emitted count is anchored to its tuple. With `every`, tuples are acked when they are counted, and the emitted counts are not replayed.",
		Example: "by: word",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			by, as, every := v.Texts("by"), v.Text("count_as"), v.Duration("every")
			made := catalog.Made{Outline: catalog.Passing(by, as), NewBolt: func() gstorm.Bolt {
				b := &countBolt{by: by, keys: keys.Reader{Fields: by}, ticks: every > 0, counts: keyed.NewObjects(groupCodec)}
				b.probe.SetFields(append(slices.Clone(by), as))
				return b
			}}
			made.Keeps = append(gstorm.Fields{}, by...)
			made.Rows.Table, made.Rows.Key = true, made.Keeps
			if every > 0 {
				made.Config = gstorm.Config{gstorm.TopologyTickFreq: every.Seconds()}
			} else if v.Has("every") {
				return made, errors.New("option every must be more than 0")
			}
			if slices.Contains(by, as) {
				return made, errors.New("option count_as names a field of by: the count needs a name of its own")
			}
			return made, catalog.CheckFields("by", by, inputs)
		},
	}
}

// countBolt counts by the JSON text of the values. It implements gstorm.Teller, spill.Keeper, spill.InPlaceRestorer and spill.Advancer.
type countBolt struct {
	by     []string
	keys   keys.Reader // of the fields by, in the order of the keys
	stored keys.Stored
	ticks  bool
	own    bool // the task has its keys for itself
	behind bool // a tick has stopped early

	// scratch memory
	result []any
	batch  countBatch

	emitRow func(at int64, values []any) // see EmitBy; nil: the collector gets the results

	mu      sync.Mutex            // guards counts, for Tell. It is not held during an emit, which can wait for the caller of Tell
	counts  *keyed.Objects[group] // those that the next tick emits are scheduled
	changes int64                 // orders them

	probe probe.Probe
}

type group struct {
	values []any // of the fields
	n      int
}

var groupCodec = keyed.Codec[group]{
	Write: func(g *group, w *keyed.Writer) {
		w.Values(g.values)
		w.Int(g.n)
	},
	Read: func(g *group, r *keyed.Reader) { *g = group{r.Values(), r.Int()} },
	Size: func(g *group) int { return keyed.SizeOf(g.values) },
}

// Keys returns how many keys have a count.
func (b *countBolt) Keys() int { return b.counts.Len() }

// Open implements gstorm.Opener.
func (b *countBolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	b.keys.Fields, b.own = task.KeyFields(b.by)
	if !b.own {
		b.counts.NeverSaved()
	}
	return nil
}

// AnswersAtOnce tells the host that the bolt neither holds tuples nor waits, and copies the values that it keeps.
func (*countBolt) AnswersAtOnce() {}

// EmitBy has the bolt emit blocks, unless it emits at ticks.
func (b *countBolt) EmitBy(emit func(at int64, values []any)) {
	if !b.ticks {
		b.emitRow = emit
	}
}

// Execute implements gstorm.Bolt.
func (b *countBolt) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	b.probe.In++
	key, err := b.keys.Read(t)
	if err != nil {
		return err
	}
	if b.stored.Rounds() {
		key = []byte(b.stored.Resolve(string(key)))
	}
	g, err := b.count(box.View(key), t)
	if err == nil && !b.ticks {
		b.emit(g, out)
	}
	return err
}

func (b *countBolt) count(key string, t *gstorm.Tuple) (_ *group, err error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	i := b.counts.Get(key)
	if i == nil {
		values := make([]any, len(b.by))
		for k, name := range b.by {
			if values[k], err = t.Value(name); err != nil {
				return nil, err
			}
		}
		i = b.counts.Add(key)
		i.Value.values = values
	}
	i.Value.n++
	b.counts.Changed(i)
	if b.ticks && !i.Scheduled() {
		b.emitLater(i)
	}
	return &i.Value, nil
}

func (b *countBolt) emitLater(i *keyed.Item[group]) {
	b.changes++
	b.counts.Schedule(i, b.changes)
}

func (b *countBolt) emit(g *group, out *gstorm.Collector) {
	b.result = append(append(b.result[:0], g.values...), g.n)
	b.probe.Result(b.result)
	if b.emitRow != nil {
		b.emitRow(0, b.result)
		return
	}
	out.Emit(b.result...)
}

// Tell returns the count of a key. It implements gstorm.Teller.
func (b *countBolt) Tell(key []any) (any, error) {
	text, err := keys.Append(nil, key)
	if err != nil {
		return nil, err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	g, err := b.counts.Peek(string(text))
	if g == nil {
		return nil, err
	}
	return g.n, nil
}

// ShowState emits all counts. It implements gstorm.Shower.
func (b *countBolt) ShowState(_ context.Context, out *gstorm.Collector) error {
	for i := range b.counts.InMemory() { // such a bolt has no disk
		out.Emit(append(slices.Clip(i.Value.values), i.Value.n)...)
	}
	return nil
}

// ordered returns the values of a key in the order of by.
func (b *countBolt) ordered(values []any) []any {
	ordered := make([]any, len(b.by))
	for i, name := range b.by {
		ordered[i] = keys.Output(values[slices.Index(b.keys.Fields, name)])
	}
	return ordered
}

// Tick emits the counts that have changed since the last tick. It implements gstorm.Ticker.
func (b *countBolt) Tick(_ context.Context, out *gstorm.Collector) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.behind = !b.counts.Take(b.changes, func(i *keyed.Item[group]) {
		b.counts.Unschedule(i)
		b.counts.Changed(i)
		b.mu.Unlock()
		defer b.mu.Lock()
		b.emit(&i.Value, out)
	})
	return nil
}

// Behind implements spill.Advancer.
func (b *countBolt) Behind() bool { return b.behind }

// Close emits the counts that have changed since the last tick. It implements gstorm.Closer.
func (b *countBolt) Close(ctx context.Context, out *gstorm.Collector) error { return b.Tick(ctx, out) }

// SaveState saves counts as numbers; those that the next tick emits are in a list. It implements gstorm.Keeper.
func (b *countBolt) SaveState(put func(key string, value json.RawMessage)) error {
	if !b.own {
		return nil
	}
	put = b.stored.Put(put)
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.counts.Changes(func(key string, i *keyed.Item[group]) error {
		if i.Scheduled() {
			put(key, fmt.Appendf(nil, "[%d]", i.Value.n))
		} else {
			put(key, strconv.AppendInt(nil, int64(i.Value.n), 10))
		}
		return nil
	})
}

// RestoreState implements gstorm.Keeper.
func (b *countBolt) RestoreState(key string, value json.RawMessage) error {
	key = b.stored.Restore(key)
	g, due, err := b.decode(key, value)
	if err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if i := b.counts.Restore(key, g); due {
		b.emitLater(i)
	}
	return nil
}

// RestoreInPlace implements spill.InPlaceRestorer, for a bolt without ticks and keys in their canonical form.
func (b *countBolt) RestoreInPlace(share spill.Share) (err error) {
	defer spill.Recover(&err)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.counts.ReadInPlace(share, func(e *spill.Entry) (group, error) {
		g, _, err := b.decode(box.View(e.Key), e.Row)
		return g, err
	})
	return nil
}

// decode returns a stored count, and whether the next tick has to emit it.
func (b *countBolt) decode(key string, value []byte) (_ group, due bool, _ error) {
	t := gstorm.Tuple{JSON: []byte(key), Source: &gstorm.Source{}}
	values, err := t.Decode()
	if err != nil || len(values) != len(b.by) {
		return group{}, false, fmt.Errorf("the option by has changed since the count of %s was stored", key)
	}
	text, due := bytes.CutPrefix(value, []byte("["))
	n, err := strconv.Atoi(string(bytes.TrimSuffix(text, []byte("]"))))
	if err != nil {
		return group{}, false, fmt.Errorf("%s is not a count", value)
	}
	return group{b.ordered(values), n}, due, nil
}

// SpillTo implements spill.Keeper.
func (b *countBolt) SpillTo(d *spill.Disk, checkpointed bool) { b.counts.SpillTo(d, checkpointed) }

// Resident implements spill.Holder.
func (b *countBolt) Resident() (all, pending int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.counts.Resident()
}

// Evict implements spill.Holder.
func (b *countBolt) Evict(share float64) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.counts.Evict(share)
}

// Operators implements probe.Inspected.
func (b *countBolt) Operators() []stats.Operator {
	o := b.probe.Report("", probe.Keyed("count", b.by))
	o.Entries = uint64(b.Keys())
	return []stats.Operator{o}
}
