package keyed

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
)

func newLists() *Objects[[]any] {
	return NewObjects(Codec[[]any]{
		Write: func(list *[]any, w *Writer) { w.Values(*list) },
		Read:  func(list *[]any, r *Reader) { *list = r.Values() },
		Size:  func(list *[]any) int { return SizeOf(*list) },
	})
}

// Whatever has spilled, objects keep their Go types, are due in the same order, and add up to the same checkpoints.
func TestObjectsAreAMapWithASchedule(t *testing.T) {
	lists := rapid.SampledFrom([][]any{nil, {}, {1}, {int64(1), "\xff", json.Number("1.0")}, {map[string]any{"a": []any{0.5}}}, {struct{ N int }{1}}})
	keys := rapid.StringMatching(`[a-e][a-d]?`)
	rapid.Check(t, func(t *rapid.T) {
		o, checkpointed := newLists(), rapid.Bool().Draw(t, "checkpointed")
		o.SpillTo(new(spilltest.Store).Disk(), checkpointed)
		model, stored, times := map[string][]any{}, map[string][]any{}, map[string]int64{} // a time is 2*at + rank
		t.Repeat(map[string]func(*rapid.T){
			"set": func(t *rapid.T) {
				for _, key := range rapid.SliceOf(keys).Draw(t, "keys") {
					i := o.Get(key)
					if i == nil {
						i = o.Add(key)
					}
					model[key], times[key] = lists.Draw(t, "list"), rapid.Int64Range(-8, 8).Draw(t, "time")
					i.Value = model[key]
					o.Changed(i)
					o.ScheduleRanked(i, times[key]>>1, uint8(times[key]&1))
				}
			},
			"delete": func(t *rapid.T) {
				key := keys.Draw(t, "key")
				if i := o.Get(key); i != nil {
					o.Delete(i)
				}
				delete(model, key)
				delete(times, key)
			},
			"take": func(t *rapid.T) {
				to := rapid.Int64Range(-5, 4).Draw(t, "to")
				want := slices.DeleteFunc(slices.Sorted(maps.Keys(times)), func(key string) bool { return times[key]>>1 > to })
				slices.SortStableFunc(want, func(a, b string) int { return cmp.Compare(times[a], times[b]) })
				var got []string
				for done := false; !done; {
					done = o.Take(to, func(i *Item[[]any]) {
						got = append(got, i.Key())
						delete(times, i.Key())
						o.Unschedule(i)
					})
				}
				if !slices.Equal(got, want) {
					t.Fatalf("due are %q, want %q", got, want)
				}
			},
			"evict": func(t *rapid.T) {
				if err := o.Evict(1); err != nil {
					t.Fatal(err)
				}
			},
			"checkpoint": func(t *rapid.T) {
				if !checkpointed {
					t.Skip("there are none")
				}
				failing := keys.Draw(t, "failing")
				err := o.Changes(func(key string, i *Item[[]any]) error {
					switch {
					case key == failing:
						return errors.ErrUnsupported
					case i == nil:
						delete(stored, key)
					default:
						stored[key] = i.Value
					}
					return nil
				})
				if err == nil && !reflect.DeepEqual(stored, model) {
					t.Fatalf("stored: %v, want %v", stored, model)
				}
			},
			"": func(t *rapid.T) {
				for key, want := range model {
					if got, err := o.Peek(key); err != nil || !reflect.DeepEqual(got, &want) || o.Len() != len(model) {
						t.Fatalf("%s has %#v among %d keys, want %#v: %v", key, got, o.Len(), want, err)
					}
				}
			},
		})
	})
}

func TestTakingManyObjectsNeedsLittleMemory(t *testing.T) {
	for _, checkpointed := range []bool{false, true} {
		o, disk := newLists(), new(spilltest.Store)
		o.SpillTo(disk.Disk(), checkpointed)
		for n := range 100 {
			o.Schedule(o.Restore(strconv.Itoa(n), nil), 0)
		}
		spill.Check(o.Evict(1))
		if done := o.Take(0, o.Unschedule); done == checkpointed || o.table.InMemory() > 2 {
			t.Errorf("checkpointed %v: done is %v, and %d objects are in memory", checkpointed, done, o.table.InMemory())
		}
		disk.Break(syscall.EIO)
		if _, err := o.Peek("50"); !errors.Is(err, syscall.EIO) {
			t.Errorf("a broken disk gives %v", err)
		}
	}
}

func TestGetAllAgreesWithGet(t *testing.T) {
	o := NewObjects(Codec[int]{})
	const known = 300_000 // so many that some keys have the same hash
	for n := range known {
		o.Add(strconv.Itoa(2 * n))
	}
	var keys []string
	for n := range 2 * known {
		if keys = append(keys, strconv.Itoa(n)); len(keys) < MostAtOnce {
			continue
		}
		for i, item := range o.GetAll(nil, keys) {
			if item != o.Get(keys[i]) {
				t.Fatalf("another item for the key %s", keys[i])
			}
		}
		keys = keys[:0]
	}
}
