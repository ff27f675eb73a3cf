package state

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/value/collection"
)

// A state that is read in place is a map, also in what its checkpoints add up to. No deleted value comes back, whatever was loaded or evicted.
func TestAStateThatIsReadInPlaceIsAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		table := NewTable(map[string]time.Duration{"n": 0})
		table.State("n").SpillTo((&spilltest.Store{}).Disk())
		keys := rapid.Map(rapid.IntRange(0, 40), func(n int) string { return fmt.Sprintf("[%d]", n) })
		model := map[string]string{}
		var entries []spill.Entry
		for _, key := range rapid.SliceOfDistinct(keys, rapid.ID).Draw(t, "stored") {
			model[key], entries = "0", append(entries, spill.Entry{Key: []byte(key), Row: []byte("0")})
		}
		stored, section := maps.Clone(model), spilltest.Section(entries, rapid.IntRange(0, 300).Draw(t, "estimate"))
		table.State("n").ReadInPlace(spill.Share{Section: section, Reader: section.NewReader(), Tasks: 1, Owns: func(*spill.Entry) bool { return true }})
		read := func(get func(string, []byte, int64) any) func(*rapid.T) {
			return func(t *rapid.T) {
				key := keys.Draw(t, "key")
				if got, _ := get("n", []byte(key), 0).(json.RawMessage); string(got) != model[key] {
					t.Fatalf("%s has %q, want %q", key, got, model[key])
				}
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"get": read(table.Get), "peek": read(table.Peek),
			"put": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				model[key] = strconv.Itoa(rapid.IntRange(1, 9).Draw(t, "value"))
				table.Put("n", []byte(key), json.RawMessage(model[key]), 0)
			},
			"delete": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				table.Put("n", []byte(key), nil, 0)
				delete(model, key)
			},
			"checkpoint and evict": func(t *rapid.T) {
				err := table.Changes(0, func(c Change) {
					if stored[c.Key] = string(c.Value); c.Value == nil {
						delete(stored, c.Key)
					}
				})
				if err != nil || !maps.Equal(stored, model) || table.Evict(rapid.Float64Range(0, 1).Draw(t, "share")) != nil {
					t.Fatalf("stored: %v, want %v: %v", stored, model, err)
				}
			},
		})
	})
}

// Lists that are read in place have all their items, also the one whose first entry was loaded. No cleared one comes back.
func TestListsThatAreReadInPlaceAreLists(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		keys := rapid.SampledFrom(rapid.SampledFrom([][]string{{`[1]`, `[12]`, `[2]`, `["a,1"]`, `["a"]`, `["é"]`}, {`[]`}}).Draw(t, "keys"))
		name, model, stored := entryState(collection.List, "l"), map[string][]int{}, map[string]string{}
		var entries []spill.Entry
		for _, key := range rapid.SliceOfNDistinct(keys, 1, -1, rapid.ID).Draw(t, "stored") {
			first := rapid.IntRange(-3, 9).Draw(t, "first position")
			for i := range rapid.IntRange(1, 12).Draw(t, "length") {
				model[key], stored[entryKey(key, int64(first+i))] = append(model[key], i), strconv.Itoa(i)
			}
		}
		sorted := slices.Sorted(maps.Keys(stored))
		for _, key := range sorted[1:] {
			entries = append(entries, spill.Entry{Key: []byte(key), Row: []byte(stored[key])})
		}
		lists, section := NewCollections("l", collection.List, 0), spilltest.Section(entries, rapid.IntRange(0, 30).Draw(t, "estimate"))
		lists.SpillTo((&spilltest.Store{}).Disk())
		loader := Loader{Collections: map[string]*Collections{"l": lists}}
		err := loader.Load(&Change{State: name, Key: sorted[0], Value: []byte(stored[sorted[0]])})
		section.State = name
		loader.ReadInPlace(spill.Share{Section: section, Reader: section.NewReader(), Tasks: 1, Owns: func(*spill.Entry) bool { return true }})
		if _, failed := loader.Finish(); err != nil || failed != nil {
			t.Fatal(err, failed)
		}
		t.Repeat(map[string]func(*rapid.T){
			"get": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				want, _ := json.Marshal(model[key])
				if got := cmp.Or(string(lists.Text([]byte(key), 0)), "null"); got != string(want) {
					t.Fatalf("%s has %s, want %s", key, got, want)
				}
			},
			"clear": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				if delete(model, key); lists.Put([]byte(key), []byte("[[]]"), 0) != nil {
					t.Fatal("the list can't be cleared")
				}
			},
			"checkpoint and evict": func(t *rapid.T) {
				lists.Changes(0, func(c Change) { delete(stored, c.Key) })
				items := 0
				for _, list := range model {
					items += len(list)
				}
				if err := lists.Evict(1); err != nil || len(stored) != items {
					t.Fatalf("stored: %v, want %v: %v", stored, model, err)
				}
			},
		})
	})
}

// A value that is read in place expires like a loaded one, and is deleted once it is loaded.
func TestAValueExpiresInPlace(t *testing.T) {
	table := NewTable(map[string]time.Duration{"n": time.Second})
	table.State("n").SpillTo((&spilltest.Store{}).Disk())
	section := spilltest.Section([]spill.Entry{{Key: []byte("[1]"), Row: []byte("1"), Written: 5000}, {Key: []byte("[2]"), Row: []byte("2"), Written: 1000}}, 1000)
	table.State("n").ReadInPlace(spill.Share{Section: section, Reader: section.NewReader(), Tasks: 1, Owns: func(*spill.Entry) bool { return true }})
	for _, get := range []func(string, []byte, int64) any{table.Peek, table.Get} {
		if young, old := get("n", []byte("[1]"), 5999), get("n", []byte("[2]"), 5999); young == nil || old != nil {
			t.Errorf("the young value is %s, and the expired one %s", young, old)
		}
	}
	var changes []Change
	if err := table.Changes(5999, func(c Change) { changes = append(changes, c) }); err != nil || len(changes) != 1 || changes[0].Key != "[2]" || changes[0].Value != nil {
		t.Errorf("the checkpoint has %+v: %v", changes, err)
	}
}

// A short run has one or two checkpoints, so the first one deletes all loaded values that have expired.
func TestTheFirstCheckpointDeletesAllExpiredValues(t *testing.T) {
	const values = 20_000
	table := NewTable(map[string]time.Duration{"n": time.Second})
	for i := range values {
		table.Load(&Change{State: "n", Key: fmt.Sprintf("[%d]", i), Value: []byte("1"), Written: int64(i % 2 * 5000)})
	}
	deleted := 0
	if err := table.Changes(5000, func(Change) { deleted++ }); err != nil || deleted != values/2 {
		t.Errorf("%d values are deleted, want %d: %v", deleted, values/2, err)
	}
}
