package keyed

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
	"github.com/gstorm/gstorm/internal/sql/value"
	testseed "github.com/gstorm/gstorm/internal/testkit/seed"
)

// Each form of a table is a map: after failed attempts and evictions too, while it is read in place, and in what its checkpoints add up to.
func TestATableIsAMap(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var store Store
		table, model, stored := store.NewTable(), map[string]any{}, map[string]any{}
		if table.Packs = rapid.Bool().Draw(t, "packs"); rapid.Bool().Draw(t, "hashed") {
			table.Unordered()
		}
		budget := rapid.SampledFrom([]int64{1, 1 << 30}).Draw(t, "budget")
		store.SpillTo(spill.NewDisk(*(&spilltest.Store{}).Options(budget), func(error) {}), true)
		keys := rapid.StringMatching(`[a-c][ab]{0,4}`)
		if rapid.Bool().Draw(t, "in place") {
			var entries []spill.Entry
			for _, key := range rapid.SliceOfNDistinct(keys, 0, 60, rapid.ID).Draw(t, "stored") {
				entries = append(entries, spill.Entry{Key: []byte(key), Row: value.AppendRow(nil, value.Row{int64(0)}), Hash: uint16(len(key) % 3)})
				if len(key)%3 > 0 { // the others belong to another task
					model[key], stored[key] = int64(0), int64(0)
				}
			}
			section := spilltest.Section(entries, rapid.IntRange(0, 500).Draw(t, "estimate"))
			share := spill.Share{Section: section, Reader: section.NewReader(), Tasks: 1, Owns: func(e *spill.Entry) bool { return e.Hash > 0 }}
			table.ReadInPlace(share, func(*spill.Entry) error { return nil })
		} else {
			keys = rapid.StringMatching(`[a-c][ab]?`)
		}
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
				if row := table.Edit([]byte(key)).Value(); row != nil && !table.Packs {
					store.Assign(&row[0], n)
					next[key] = n
				}
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"attempt": func(t *rapid.T) {
				next, fails := maps.Clone(model), rapid.Bool().Draw(t, "fails")
				if store.Attempt(func() {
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
				put := func(_ int, key string, text []byte) {
					if row, err := value.ReadRow(text); err == nil {
						stored[key] = row[0]
					} else if stored[key] == nil || text != nil {
						t.Fatalf("%s is deleted, and was not stored: %v", key, err)
					} else {
						delete(stored, key)
					}
				}
				for _, p := range store.Changes(put) {
					put(p.Table, p.Key, []byte(p.Row))
				}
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
				if row := table.Find([]byte(key)).Value(); row == nil != (model[key] == nil) || row != nil && row[0] != model[key] {
					t.Fatalf("%s has %v, want %v", key, row, model)
				}
			},
			"count": func(t *rapid.T) {
				n := rapid.IntRange(0, 2*len(model)+1).Draw(t, "n")
				isEstimated := table.inPlace != nil && len(model) > 0 && store.Len() > 0
				if !isEstimated && store.Len() != len(model) || table.HasAtLeast(n) != (len(model) >= n) {
					t.Fatalf("it counts %d of %d entries, or is wrong about %d", store.Len(), len(model), n)
				}
			},
			"first": func(t *rapid.T) {
				if table.hashed != nil || len(model) == 0 {
					t.Skip("it has no first key")
				}
				if got, want := table.NextKey(""), slices.Min(slices.Collect(maps.Keys(model))); got != want {
					t.Fatalf("the first key is %q, want %q", got, want)
				}
			},
		})
	})
}

// Within a partition, a hashed table finds what a tree does: while partitions come and go, and while one outgrows its list.
func TestPartitionsKeepTheirOrder(t *testing.T) {
	partitions := []any{nil, true, int64(0), int64(-70), int64(1200), 0.5, "", "a", "a\x00", "\x00\x00b", value.Timestamp(0), []any{}, []any{"a", []any{nil}}, map[string]any{"k": int64(-1)}}
	for seed := range testseed.Range(uint64(20)) {
		random := rand.New(rand.NewPCG(seed, 1))
		h, tree, kinds := newHashed(2), index{}, 1+random.IntN(len(partitions))
		for step := range 3000 {
			prefix := string(value.AppendKey(value.AppendKey(nil, partitions[random.IntN(kinds)]), partitions[random.IntN(kinds)]))
			key := prefix + strings.Repeat("x", 8*random.IntN(2)) + strconv.Itoa(random.IntN(1+2*mostListed/kinds/kinds))
			if grows := step/1000 != 1; grows == (random.IntN(20) > 0) {
				if e := (&Entry{Key: key}); h.set(key, e) != tree.set(e) {
					t.Fatalf("seed %d: %q had another entry", seed, key)
				}
			} else if h.set(key, nil) != tree.delete(key) {
				t.Fatalf("seed %d: deleted %q had another entry", seed, key)
			}
			from := []string{prefix, key}[step%2]
			var got, want []*Entry
			h.ascend(from, func(e *Entry) bool { got = append(got, e); return true })
			tree.ascend(from, func(e *Entry) bool {
				if strings.HasPrefix(e.Key, prefix) {
					want = append(want, e)
				}
				return strings.HasPrefix(e.Key, prefix)
			})
			floor := tree.floor(key)
			if floor != nil && !strings.HasPrefix(floor.Key, prefix) {
				floor = nil
			}
			if !slices.Equal(got, want) || h.floor(key) != floor || h.get(key) != tree.get(key) || h.len() != tree.len() {
				t.Fatalf("seed %d: the partition of %q differs from the tree", seed, key)
			}
		}
		if n := len(slices.Collect(h.all())); n != tree.len() {
			t.Fatalf("seed %d: %d of %d entries are visited", seed, n, tree.len())
		}
	}
}

// A mark says that another table has the key, which a failed attempt may have taken back.
func TestAFailedAttemptLeavesNoMark(t *testing.T) {
	var store Store
	kept, undone := NewEntry([]byte("a"), nil), NewEntry([]byte("b"), nil)
	_ = store.Attempt(func() { store.Mark(kept) })
	_ = store.Attempt(func() { store.Mark(undone); value.Fail("no") })
	if !kept.Marked || undone.Marked {
		t.Errorf("the marks are %v and %v, want true and false", kept.Marked, undone.Marked)
	}
}

// A scan finds the spilled entries of its partition, also while the filter of the partitions grows, is full and is made again.
func TestSpilledPartitionsAreFound(t *testing.T) {
	for _, budget := range []int64{1, 1 << 30} {
		var store Store
		table, random := store.NewTable(), rand.New(rand.NewPCG(1, 1))
		table.Partition(1)
		store.SpillTo(spill.NewDisk(*(&spilltest.Store{}).Options(budget), func(error) {}), false)
		model := map[string][]string{}
		for step := range 5 * smallestFilter {
			partition := string(value.AppendKey(nil, int64(random.IntN(3000))))
			var got []string
			table.Scan(partition, "", func(key string, _ value.Row) bool { got = append(got, key); return true })
			last, _ := table.Last(partition, AfterAll)
			if want := model[partition]; !slices.Equal(got, want) || want != nil && last != want[len(want)-1] {
				t.Fatalf("budget %d, step %d: the scan finds %q and Last %q, want %q", budget, step, got, last, want)
			}
			if shrinks := step/(2*smallestFilter) == 1; shrinks && step%2 == 0 {
				table.Clear(partition)
				delete(model, partition)
			} else {
				key := partition + strconv.Itoa(100_000+step)
				table.Put(key, value.Row{int64(step)})
				model[partition] = append(model[partition], key)
			}
			if step%50 == 0 {
				if err := store.Evict(0.9); err != nil {
					t.Fatal(err)
				}
			}
		}
	}
}
