package join_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/stream/join"
)

// task runs the bolt as the host does.
type task struct {
	gstorm.BoltSink // nil: the bolt calls only the methods that are defined below
	options         map[string]any
	sources         []gstorm.Source
	store           *spilltest.Store // nil: there is no budget
	checkpointed    bool
	finite          []bool // see eventtime.VersionedBolt. The stream late has no subscriber then
	bolt            gstorm.Bolt
	stored          map[string]string
	at, watermark   int64
	results         []string
	between         func() error // is called between two portions
}

func (h *task) EventTime() int64 { return h.at }
func (h *task) Watermark() int64 { return h.watermark }
func (h *task) EmitAt(at int64, stream string, values gstorm.Values) {
	h.results = append(h.results, fmt.Sprintf("%s %d %#v", stream, at, values))
}
func (h *task) Emit(stream string, _ int, values gstorm.Values) { h.EmitAt(h.at, stream, values) }

// start restores the stored keys in an order, and evicts after each so many.
func (h *task) start(order []string, evictEvery int) error {
	fields := make([]gstorm.Fields, len(h.sources))
	for i := range fields {
		fields[i] = h.sources[i].Fields
	}
	definition := join.Definition()
	made, err := definition.Build(h.options, fields)
	if err != nil {
		return err
	}
	if h.bolt = made.NewBolt(); h.store != nil {
		h.store = &spilltest.Store{}
		h.bolt.(spill.Keeper).SpillTo(h.store.Disk(), h.checkpointed)
	}
	opened := &gstorm.TaskContext{Tasks: 1, Sources: h.sources, Subscribers: map[string][]string{"late": {"late"}}}
	if h.finite != nil {
		opened.Subscribers = nil
	}
	err = h.bolt.(gstorm.Opener).Open(context.Background(), opened)
	h.bolt.(eventtime.VersionedBolt).KeepVersions(h.finite)
	for i, key := range order {
		if err = errors.Join(err, h.bolt.(gstorm.Keeper).RestoreState(key, json.RawMessage(h.stored[key]))); i%evictEvery == evictEvery-1 {
			err = errors.Join(err, h.evict(0.5))
		}
	}
	return errors.Join(err, h.bolt.(spill.Restorer).Restored())
}

func (h *task) evict(share float64) error {
	if h.store == nil {
		return nil
	}
	return h.bolt.(spill.Holder).Evict(share)
}

func (h *task) save() error {
	return h.bolt.(gstorm.Keeper).SaveState(func(key string, value json.RawMessage) {
		if h.stored[key] = string(value); value == nil {
			delete(h.stored, key)
		}
	})
}

func (h *task) give(side int, at, watermark int64, values ...any) error {
	h.at, h.watermark = at, watermark
	return h.bolt.Execute(context.Background(), &gstorm.Tuple{Source: &h.sources[side], Values: values}, gstorm.NewCollector(h))
}

// advance advances until the bolt is not behind.
func (h *task) advance(to int64) error {
	for next := to; ; {
		err := h.bolt.(gstorm.TimeBolt).Advance(context.Background(), time.UnixMilli(next), gstorm.NewCollector(h))
		if err != nil || !h.bolt.(spill.Advancer).Behind() {
			return err
		}
		before := h.bolt
		if err := h.between(); err != nil {
			return err
		}
		if next = math.MinInt64; h.bolt != before { // it has an earlier watermark
			next = to
		}
	}
}

func newTask(options map[string]any, sides []any, store *spilltest.Store, checkpointed bool) *task {
	h := &task{options: options, store: store, checkpointed: checkpointed, stored: map[string]string{}, between: func() error { return nil }}
	options["on"], options["sides"] = "key", sides
	for _, side := range sides {
		h.sources = append(h.sources, gstorm.Source{Component: side.(string), Fields: gstorm.Fields{"key", "v"}})
	}
	return h
}

// point would come back from JSON as a map.
type point struct{ X int }

// Whenever it evicts, and wherever it is killed, a join has the results and the checkpoints of one without a budget.
func TestSpillingChangesNothing(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		sides := []any{"a", "b", "c"}[:rapid.IntRange(2, 3).Draw(t, "sides")]
		options := map[string]any{"kind": rapid.SampledFrom([]string{"inner", "left"}).Draw(t, "kind")}
		if main := rapid.IntRange(-3, len(sides)-1).Draw(t, "main"); main < 0 {
			options["within"] = rapid.SampledFrom([]float64{0.001, 0.01, 0.05}).Draw(t, "within")
		} else {
			options["table"] = slices.Delete(slices.Clone(sides), main, main+1)
		}
		checkpointed := rapid.IntRange(0, 3).Draw(t, "checkpointed") > 0
		want, got := newTask(options, sides, nil, checkpointed), newTask(options, sides, &spilltest.Store{}, checkpointed)
		structs := rapid.Bool().Draw(t, "structs") // a restart changes these
		saved, restarted := false, false           // only got has done so, between two portions
		got.between = func() error {
			switch n := rapid.IntRange(0, 3).Draw(t, "between"); {
			case n == 0:
				return got.evict(1)
			case n == 1 && checkpointed:
				saved = true
				return got.save()
			case n == 2 && checkpointed && !structs:
				saved, restarted = true, true
				err := got.save()
				return errors.Join(err, got.start(slices.Sorted(maps.Keys(got.stored)), rapid.IntRange(1, 20).Draw(t, "every")))
			}
			return nil
		}
		both := func(f func(*task) error) {
			if err := errors.Join(f(want), f(got)); err != nil {
				t.Fatal(err)
			}
			if saved {
				saved = false
				if err := errors.Join(want.save(), got.save()); err != nil {
					t.Fatal(err)
				}
			}
			if order := slices.Sorted(maps.Keys(want.stored)); restarted { // both number their next rows alike
				restarted = false
				if err := errors.Join(want.start(order, 1), got.start(slices.Sorted(maps.Keys(got.stored)), 5)); err != nil {
					t.Fatal(err)
				}
			}
			if !slices.Equal(want.results, got.results) || !maps.Equal(want.stored, got.stored) {
				t.Fatalf("-without a budget +with one:\n%s%s", cmp.Diff(want.results, got.results), cmp.Diff(want.stored, got.stored))
			}
		}
		both(func(h *task) error { return h.start(nil, 1) })
		var reached int64
		for i := range rapid.IntRange(20, 150).Draw(t, "steps") {
			switch n := rapid.IntRange(0, 19).Draw(t, "step"); {
			case n < 11:
				side, at, mark := rapid.IntRange(0, len(sides)-1).Draw(t, "side"), reached+rapid.Int64Range(-5, 40).Draw(t, "at"), reached+rapid.Int64Range(0, 3).Draw(t, "mark")
				key := rapid.SampledFrom([]any{"x", "xy", 1, nil}).Draw(t, "key")
				v := rapid.SampledFrom([]any{i, json.Number(fmt.Sprint(i, ".0")), fmt.Sprint("\xff", i), []any{nil, float32(i)}, point{i}}).Draw(t, "v")
				if _, ok := v.(point); ok && !structs {
					v = i
				}
				both(func(h *task) error { return h.give(side, at, mark, key, v) })
			case n < 14:
				reached += rapid.Int64Range(0, 20).Draw(t, "by")
				both(func(h *task) error { return h.advance(reached) })
			case n < 17:
				share := rapid.SampledFrom([]float64{1, 0.5, 0.1}).Draw(t, "share")
				both(func(h *task) error { return h.evict(share) })
			case !checkpointed:
			case n < 19:
				both((*task).save)
			default:
				order, every := rapid.Permutation(slices.Sorted(maps.Keys(want.stored))).Draw(t, "order"), rapid.IntRange(1, 20).Draw(t, "every")
				both(func(h *task) error { return h.start(order, every) })
			}
		}
		both(func(h *task) error { return h.advance(math.MaxInt64) })
		if checkpointed {
			both((*task).save)
		}
		if keys, _, _ := got.store.Counts(); keys > 0 && options["table"] == nil {
			t.Fatalf("%d records are left on disk", keys)
		}
	})
}

// However late a row is, it gets the version of its time from a finite table, through evictions and restarts.
func TestALateRowFindsItsVersionInAFiniteTable(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h := newTask(map[string]any{"table": "b"}, []any{"a", "b"}, &spilltest.Store{}, true)
		h.finite = []bool{false, true}
		must := func(err error) {
			if err != nil {
				t.Fatal(err)
			}
		}
		versions := map[string]map[int64]int{"x": {2: -1}, "xy": {2: -2}}
		must(errors.Join(h.start(nil, 1), h.give(1, 2, 0, "x", -1), h.give(1, 2, 0, "xy", -2), h.advance(100)))
		for i := range rapid.IntRange(10, 80).Draw(t, "steps") {
			key, at := rapid.SampledFrom([]string{"x", "xy"}).Draw(t, "key"), rapid.Int64Range(2, 30).Draw(t, "at")
			switch n := rapid.IntRange(0, 9).Draw(t, "step"); {
			case n < 3:
				versions[key][at] = i
				must(h.give(1, at, 0, key, i))
			case n < 6:
				valid := slices.Max(slices.DeleteFunc(slices.Collect(maps.Keys(versions[key])), func(from int64) bool { return from > at }))
				h.results = nil
				must(h.give(0, at, 0, key, "row"))
				if want := regexp.MustCompile(fmt.Sprintf(`"row", "?%d"?}$`, versions[key][valid])); len(h.results) != 1 || !want.MatchString(h.results[0]) {
					t.Fatalf("the row of %s at %d gives %q, want %v", key, at, h.results, want)
				}
			case n < 8:
				must(h.evict(1))
			case n < 9:
				must(h.save())
			default:
				must(h.save())
				must(h.start(rapid.Permutation(slices.Sorted(maps.Keys(h.stored))).Draw(t, "order"), rapid.IntRange(1, 5).Draw(t, "every")))
			}
		}
	})
}

// A row that can't be read does not count as missing.
func TestABrokenDiskGivesNoResult(t *testing.T) {
	for _, options := range []map[string]any{{"kind": "left", "within": 1}, {"kind": "left", "table": "b"}} {
		h := newTask(options, []any{"a", "b"}, &spilltest.Store{}, false)
		if err := errors.Join(h.start(nil, 1), h.give(1, 0, 0, "x", 1), h.advance(1), h.evict(1), h.give(0, 2, 0, "x", 2)); err != nil {
			t.Fatal(err)
		}
		broken := errors.New("broken")
		h.store.Break(broken)
		if err := h.advance(math.MaxInt64); !errors.Is(err, broken) || h.results != nil {
			t.Errorf("%v: the error is %v, and the results are %q", options, err, h.results)
		}
	}
}
