package operator

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// Each form of a table is a map: after failed attempts and evictions too, and in what its checkpoints add up to.
func TestATableIsAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var store Store
		table, model, stored := store.NewTable(), map[string]any{}, map[string]any{}
		if table.packs = rapid.Bool().Draw(t, "packs"); rapid.Bool().Draw(t, "hashed") {
			table.hashed = newHashed()
		}
		store.SpillTo((&spilltest.Store{}).Disk(), true)
		keys := rapid.StringMatching(`[a-c][ab]?`)
		change := func(t *rapid.T, next map[string]any) {
			key, n := keys.Draw(t, "key"), rapid.Int64().Draw(t, "n")
			switch rapid.SampledFrom([]string{"put", "delete", "edit"}).Draw(t, "change") {
			case "put":
				table.Put(key, value.Row{n})
				next[key] = n
			case "delete":
				table.Put(key, nil)
				delete(next, key)
			default:
				if _, row := table.edit([]byte(key)); row != nil {
					store.assign(&row[0], n)
					next[key] = n
				}
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"attempt": func(t *rapid.T) {
				next, fails := maps.Clone(model), rapid.Bool().Draw(t, "fails")
				if store.attempt(func() {
					for range rapid.IntRange(1, 4).Draw(t, "changes") {
						change(t, next)
					}
					if fails {
						value.Fail("no")
					}
				}) == nil {
					model = next
				}
			},
			"checkpoint": func(t *rapid.T) {
				store.changes(func(_ int, key string, text []byte) {
					if row, err := value.ReadRow(text); err == nil {
						stored[key] = row[0]
					} else if stored[key] == nil || text != nil {
						t.Fatalf("%s is deleted, and was not stored: %v", key, err)
					} else {
						delete(stored, key)
					}
				})
				if !maps.Equal(stored, model) {
					t.Fatalf("stored: %v, want %v", stored, model)
				}
			},
			"evict": func(t *rapid.T) {
				if err := store.Evict(1); err != nil {
					t.Fatal(err)
				}
			},
			"scan": func(t *rapid.T) {
				if table.hashed != nil {
					t.Skip("it has no order")
				}
				prefix, from := rapid.StringMatching(`[a-c]?`).Draw(t, "prefix"), rapid.StringMatching(`[ab]?`).Draw(t, "from")
				var got, want []any
				var last any
				for _, key := range slices.Sorted(maps.Keys(model)) {
					if strings.HasPrefix(key, prefix) && key >= prefix+from {
						want = append(want, key, model[key])
					}
					if strings.HasPrefix(key, prefix) && key <= prefix+from {
						last = model[key]
					}
				}
				table.Scan(prefix, from, func(key string, row value.Row) bool {
					table.Get(keys.Draw(t, "key"))
					got = append(got, key, row[0])
					return true
				})
				if _, row := table.Last(prefix, from); !slices.Equal(got, want) || row == nil != (last == nil) || row != nil && row[0] != last {
					t.Fatalf("the scan finds %v and Last %v, want %v and %v", got, row, want, last)
				}
			},
			"find": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				if row := table.find([]byte(key)).value(); row == nil != (model[key] == nil) || row != nil && row[0] != model[key] || store.Len() != len(model) {
					t.Fatalf("%s has %v among %d entries, want %v", key, row, store.Len(), model)
				}
			},
		})
	})
}

func TestKeysWithTheSameHashStayApart(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		h, model := newHashed(), map[string]*entry{}
		for _, key := range rapid.SliceOf(rapid.StringMatching(`[ab]{1,2}`)).Draw(t, "keys") {
			var e *entry
			if rapid.Bool().Draw(t, "set") {
				e = &entry{key: key}
			}
			if h.set(uint64(len(key)), key, e) != model[key] {
				t.Fatalf("%s had another entry", key)
			}
			if delete(model, key); e != nil {
				model[key] = e
			}
			for key, want := range model {
				if findHashed(h, uint64(len(key)), key) != want {
					t.Fatalf("%s has another entry", key)
				}
			}
			if n := len(slices.Collect(h.all())); n != len(model) || h.len() != n {
				t.Fatalf("%d entries, of which %d are visited, want %d", h.len(), n, len(model))
			}
		}
	})
}
