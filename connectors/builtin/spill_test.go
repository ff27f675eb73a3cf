package builtin_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
)

// keyedTask is what the host is to a bolt with state.
type keyedTask struct {
	gstorm.BoltSink // nil: the bolts call only the methods below
	t               *rapid.T
	made            catalog.Made
	spills          bool
	stored          map[string]json.RawMessage // nil: there are no checkpoints
	bolt            gstorm.Bolt
	at, watermark   int64
	results         []string
}

var keyedSource = gstorm.Source{Component: "in", Stream: "default", Fields: gstorm.Fields{"key", "n"}}

func (k *keyedTask) EventTime() int64                                { return k.at }
func (k *keyedTask) Watermark() int64                                { return k.watermark }
func (k *keyedTask) Emit(stream string, _ int, values gstorm.Values) { k.EmitAt(0, stream, values) }
func (k *keyedTask) EmitAt(at int64, stream string, values gstorm.Values) {
	k.results = append(k.results, fmt.Sprintf("%d %s %T %v", at, stream, values[0], values))
}

func (k *keyedTask) must(err error) {
	if err != nil {
		k.t.Fatal(err)
	}
}

func (k *keyedTask) start() {
	k.bolt = k.made.NewBolt()
	if k.spills {
		k.bolt.(spill.Keeper).SpillTo(new(spilltest.Store).Disk(), k.stored != nil)
	}
	k.must(k.bolt.(gstorm.Opener).Open(k.t.Context(), &gstorm.TaskContext{Tasks: 1, Sources: []gstorm.Source{keyedSource}, Subscribers: map[string][]string{"late": {"log"}}}))
	for _, key := range slices.Sorted(maps.Keys(k.stored)) {
		k.must(k.bolt.(gstorm.Keeper).RestoreState(key, k.stored[key]))
		k.evict()
	}
}

func (k *keyedTask) evict() {
	if k.spills {
		k.must(k.bolt.(spill.Keeper).Evict(1))
	}
}

func (k *keyedTask) checkpoint() {
	if k.stored != nil {
		k.must(k.bolt.(gstorm.Keeper).SaveState(func(key string, value json.RawMessage) { k.stored[key] = value }))
		maps.DeleteFunc(k.stored, func(_ string, value json.RawMessage) bool { return value == nil })
	}
	k.evict()
}

// advance gives the bolt a watermark, or else a tick. With restarts, a bolt with watermarks is restarted after each portion.
func (k *keyedTask) advance(to int64, restarts bool) {
	for behind := true; behind; {
		timed, isTimed := k.bolt.(gstorm.TimeBolt)
		if isTimed {
			k.must(timed.Advance(k.t.Context(), time.UnixMilli(to), gstorm.NewCollector(k)))
		} else {
			k.must(k.bolt.(gstorm.Ticker).Tick(k.t.Context(), gstorm.NewCollector(k)))
		}
		behind = k.bolt.(spill.Advancer).Behind()
		k.checkpoint()
		if behind && isTimed && restarts {
			k.start()
		}
	}
}

// A bolt whose state spills at once has the results of one whose state does not, in the same order, and stores the same keys.
func TestSpillingChangesNoResult(t *testing.T) {
	const pattern = `{"by": "key", "within": 0.03, "sides": ["in"], "fields": [{"key": "a.key"}, {"n": "a.n"}], "steps": `
	for _, c := range [][2]string{
		{"count", `{"by": "key"}`}, {"count", `{"by": "key", "every": 1}`}, {"once", `{"by": "key", "within": 0.01}`},
		{"match", pattern + `[{"name": "a", "when": "n < 2", "least": 2}, {"when": "n > a.n", "next": true}]}`},
		{"match", pattern + `[{"name": "a"}, {"not": true, "when": "n == a.n", "for": 0.01}]}`},
	} {
		t.Run(c[0], func(t *testing.T) {
			var options map[string]any
			err := json.Unmarshal([]byte(c[1]), &options)
			all := builtin.All()
			definition := all[slices.IndexFunc(all, func(d catalog.Definition) bool { return d.Name == c[0] })]
			made, refused := definition.Build(options, []gstorm.Fields{keyedSource.Fields})
			if err := errors.Join(err, refused); err != nil {
				t.Fatal(err)
			}
			rapid.Check(t, func(t *rapid.T) { compareWithSpilling(t, made) })
		})
	}
}

func compareWithSpilling(t *rapid.T, made catalog.Made) {
	plain, spilling := &keyedTask{t: t, made: made}, &keyedTask{t: t, made: made, spills: true}
	if rapid.Bool().Draw(t, "checkpoints") {
		plain.stored, spilling.stored = map[string]json.RawMessage{}, map[string]json.RawMessage{}
	}
	both := func(f func(*keyedTask)) {
		f(plain)
		f(spilling)
		if !slices.Equal(plain.results, spilling.results) || !slices.Equal(slices.Sorted(maps.Keys(plain.stored)), slices.Sorted(maps.Keys(spilling.stored))) {
			t.Fatalf("in memory: %q, %s\nspilled:   %q, %s", plain.results, plain.stored, spilling.results, spilling.stored)
		}
	}
	both((*keyedTask).start)
	watermark := int64(1000)
	t.Repeat(map[string]func(*rapid.T){
		"tuples": func(t *rapid.T) {
			for _, key := range rapid.SliceOf(rapid.SampledFrom([]any{"a", "b", 1, uint8(2), 0.5, nil})).Draw(t, "keys") {
				at, n := watermark+rapid.Int64Range(-2, 12).Draw(t, "at"), rapid.IntRange(0, 3).Draw(t, "n")
				both(func(k *keyedTask) {
					k.at, k.watermark = at, watermark+1
					k.must(k.bolt.Execute(t.Context(), &gstorm.Tuple{Source: &keyedSource, Values: gstorm.Values{key, n}}, gstorm.NewCollector(k)))
					k.evict()
				})
			}
		},
		"advance": func(t *rapid.T) {
			watermark += rapid.Int64Range(0, 15).Draw(t, "by")
			restarts := rapid.Bool().Draw(t, "restarts")
			both(func(k *keyedTask) { k.advance(watermark, restarts) })
		},
		"checkpoint": func(*rapid.T) { both((*keyedTask).checkpoint) },
		"restart": func(*rapid.T) {
			if plain.stored != nil {
				both((*keyedTask).checkpoint)
				both((*keyedTask).start)
			}
		},
	})
	// A restart during the end of the input can leave an expired key of once to the next run, so only the results are compared.
	plain.advance(math.MaxInt64, true)
	spilling.advance(math.MaxInt64, true)
	if !slices.Equal(plain.results, spilling.results) {
		t.Fatalf("at the end, in memory: %q\nspilled: %q", plain.results, spilling.results)
	}
}
