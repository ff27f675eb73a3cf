package state_test

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/state"
	"pgregory.net/rapid"
)

func changes(t *testing.T, table *state.Table, now int64) map[string]string {
	t.Helper()
	all := map[string]string{}
	err := table.Changes(now, func(c state.Change) {
		name := c.State + " " + c.Key
		if _, twice := all[name]; twice {
			t.Errorf("%s is reported twice", name)
		}
		all[name] = string(c.Value)
	})
	if err != nil {
		t.Errorf("Changes: %v", err)
	}
	return all
}

func TestChangesAreReportedOnce(t *testing.T) {
	table := state.NewTable(map[string]time.Duration{"items": 0, "n": 0})
	table.Load(&state.Change{State: "items", Key: `["u0"]`, Value: json.RawMessage(`[]`)})
	table.Put("items", []byte(`["u1"]`), json.RawMessage(`["a"]`), 1)
	table.Put("items", []byte(`["u1"]`), json.RawMessage(`["a","b"]`), 2)
	table.Put("n", []byte(`["u1"]`), 1, 2)
	table.Put("n", []byte(`["u2"]`), 2, 2)
	table.Put("n", []byte(`["u2"]`), nil, 2)
	table.Put("other", []byte(`["u1"]`), 1, 2)
	want := map[string]string{`items ["u1"]`: `["a","b"]`, `n ["u1"]`: `1`, `n ["u2"]`: ``}
	if got := changes(t, table, 3); !reflect.DeepEqual(got, want) {
		t.Errorf("changes: %v, want %v", got, want)
	}
	if got := changes(t, table, 4); len(got) > 0 {
		t.Errorf("changes without a change: %v", got)
	}
	if n := table.Len(); n != 3 {
		t.Errorf("%d values, want 3", n)
	}
}

func TestValuesEndAfterTheirTTL(t *testing.T) {
	table := state.NewTable(map[string]time.Duration{"seen": time.Minute})
	table.Load(&state.Change{State: "seen", Key: `[1]`, Value: json.RawMessage(`1`), Written: 1_000})
	table.Put("seen", []byte(`[2]`), 2, 2_000)
	if table.Get("seen", []byte(`[1]`), 60_999) == nil || table.Get("seen", []byte(`[1]`), 61_000) != nil {
		t.Error("a value of one minute does not last one minute")
	}
	want := map[string]string{`seen [1]`: "", `seen [2]`: "2"}
	if got := changes(t, table, 61_000); !reflect.DeepEqual(got, want) {
		t.Errorf("changes: %v, want %v", got, want)
	}
	table.Put("seen", []byte(`[2]`), 3, 61_500)
	if got := table.Get("seen", []byte(`[2]`), 62_000); got != 3 {
		t.Errorf("a value that was written again: %v, want 3", got)
	}
}

func TestAllEndedValuesOfALargeTableAreDeleted(t *testing.T) {
	const keys = 1_000_000
	table := state.NewTable(map[string]time.Duration{"seen": time.Minute})
	for i := range keys {
		table.Load(&state.Change{State: "seen", Key: fmt.Sprintf("[%d]", i), Value: json.RawMessage(`1`)})
	}
	deleted := 0
	for range 64 {
		deleted += len(changes(t, table, 60_000))
	}
	if deleted != keys || table.Len() > 0 {
		t.Errorf("%d of %d values were deleted, %d are left", deleted, keys, table.Len())
	}
}

func TestValuesThatCannotBeStoredAreNamed(t *testing.T) {
	table := state.NewTable(map[string]time.Duration{"a": 0, "b": 0})
	table.Put("a", []byte(`["u1"]`), math.NaN(), 1)
	table.Put("a", []byte(`["u2"]`), math.NaN(), 1)
	table.Put("b", []byte(`["u1"]`), 1, 1)
	var added []string
	err := table.Changes(1, func(c state.Change) { added = append(added, c.State) })
	if err == nil || !strings.Contains(err.Error(), `state "a" of key ["u1"]`) || !strings.Contains(err.Error(), "and 1 more") {
		t.Errorf("Changes: %v", err)
	}
	if !reflect.DeepEqual(added, []string{"b"}) {
		t.Errorf("added %v, want b", added)
	}
}

// TestTableIsLikeAMap does the same to a table and to plain maps.
func TestTableIsLikeAMap(t *testing.T) {
	type written struct {
		value any
		at    int64
	}
	const ttl = 50
	rapid.Check(t, func(t *rapid.T) {
		table := state.NewTable(map[string]time.Duration{"a": 0, "b": ttl * time.Millisecond})
		model := map[string]map[string]written{"a": {}, "b": {}}
		stored := map[string]string{} // as the changes tell it
		now := int64(0)
		keys := rapid.IntRange(1, 2000).Draw(t, "keys")
		get := func(name, key string) any {
			w := model[name][key]
			if name == "b" && now-w.at >= ttl {
				return nil
			}
			return w.value
		}
		for range rapid.IntRange(0, 300).Draw(t, "steps") {
			name := rapid.SampledFrom([]string{"a", "b"}).Draw(t, "state")
			text := strconv.Itoa(rapid.IntRange(0, keys).Draw(t, "key"))
			isText := rapid.Bool().Draw(t, "text")
			key := "[" + text + "]"
			if isText {
				key = `["` + text + `"]`
			}
			now += rapid.Int64Range(0, 10).Draw(t, "pause")
			switch rapid.IntRange(0, 9).Draw(t, "step") {
			case 0:
				if err := table.Changes(now, func(c state.Change) { stored[c.State+c.Key] = string(c.Value) }); err != nil {
					t.Fatal(err)
				}
				for name, all := range model {
					for key := range all {
						want, got := get(name, key), stored[name+key]
						if text, _ := json.Marshal(want); want == nil && got != "" || want != nil && got != string(text) {
							t.Fatalf("%s%s is stored as %q, want %v", name, key, got, want)
						}
					}
				}
			case 1, 2:
				table.Put(name, []byte(key), nil, now)
				delete(model[name], key)
			default:
				value := rapid.SampledFrom([]any{1, "x", json.RawMessage(`{"a":1}`), json.RawMessage(`[]`)}).Draw(t, "value")
				v, before := table.State(name), model[name][key].value
				place := v.Find([]byte(key))
				if isText && v.FindText(text) != place {
					t.Fatalf("FindText of %q and Find of %s differ", text, key)
				}
				got, swapped := any(nil), true
				_, isJSON := value.(json.RawMessage)
				if _, object := v.FindObject(text); isText && !isJSON && object.IsChanged() {
					got = object.Swap(value, now)
				} else {
					got, swapped = v.Swap(place, value, now)
				}
				if !swapped {
					v.Put([]byte(key), value, now)
				} else if !reflect.DeepEqual(got, before) {
					t.Fatalf("%s%s was %v, want %v", name, key, got, before)
				}
				model[name][key] = written{value, now}
			}
			if got, want := table.Get(name, []byte(key), now), get(name, key); !reflect.DeepEqual(got, want) {
				t.Fatalf("%s%s is %v, want %v", name, key, got, want)
			}
			if _, object := table.State(name).FindObject(text); isText && object.Exists() && object.Value() != get(name, key) {
				t.Fatalf("the object of %s%s is %v, want %v", name, key, object.Value(), get(name, key))
			}
		}
		if err := table.Changes(now, func(state.Change) {}); err != nil {
			t.Fatal(err)
		}
		n := 0
		table.Each(func(name, key string, value any) {
			if n++; !reflect.DeepEqual(value, get(name, key)) {
				t.Fatalf("Each has %s%s as %v, want %v", name, key, value, get(name, key))
			}
		})
		if n != table.Len() {
			t.Fatalf("Each has %d values, Len is %d", n, table.Len())
		}
	})
}

// BenchmarkTable reads and writes one counter for each of ten million users.
func BenchmarkTable(b *testing.B) {
	const keys = 10_000_000
	value := json.RawMessage(`4711`)
	table := state.NewTable(map[string]time.Duration{"n": 0})
	names := make([]string, 1_000_000)
	for i := range names {
		names[i] = fmt.Sprintf(`["user-%07d"]`, i*10)
	}
	before := heap()
	begin := time.Now()
	for i := range keys {
		table.Load(&state.Change{State: "n", Key: fmt.Sprintf(`["user-%07d"]`, i), Value: value})
	}
	load := time.Since(begin)
	size := heap() - before
	begin = time.Now()
	runtime.GC()
	collect := time.Since(begin)
	i := 0
	for b.Loop() {
		key := names[i%len(names)]
		i += 7919
		if table.Get("n", []byte(key), 1) == nil {
			b.Fatal(key)
		}
		table.Put("n", []byte(key), value, 1)
	}
	b.ReportMetric(float64(size)/keys, "bytes/key")
	b.ReportMetric(float64(load.Nanoseconds())/keys, "load-ns/key")
	b.ReportMetric(collect.Seconds(), "gc-s")
	runtime.KeepAlive(table)
}

func heap() uint64 {
	var m runtime.MemStats
	runtime.GC()
	runtime.ReadMemStats(&m)
	return m.HeapAlloc
}

func TestFindTextTakesNoTextForTheKeyThatLooksLikeIt(t *testing.T) {
	values := state.NewTable(map[string]time.Duration{"n": 0}).State("n")
	for _, key := range []string{`["a","b"]`, `["a\nb"]`, `["a",1,"b"]`, `[1234]`, `[["a"]]`, `["é"]`} {
		values.Put([]byte(key), 1, 0)
	}
	for _, text := range []string{`a","b`, `a\nb`, "a\nb", `a",1,"b`, `23`, `[1234]`, `"a"`, `[["a"]]`} {
		if place := values.FindText(text); place != 0 {
			t.Errorf("%q has the place %d", text, place)
		}
	}
	if got, want := values.FindText("é"), values.Find([]byte(`["é"]`)); got != want || got == 0 {
		t.Errorf("é has the place %d, want %d", got, want)
	}
}
