package state

import (
	"encoding/json"
	"fmt"
	"maps"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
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
