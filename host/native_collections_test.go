package host_test

import (
	"context"
	"errors"
	"reflect"
	"testing"
	"testing/synctest"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/state"
)

// The first run has a plain slice. The later ones declare it as a list, with other numbers of tasks, and fail each tuple once.
func TestCollectionsContinueAfterFailuresAndRescaling(t *testing.T) {
	plain, list := gstorm.State[[]int]{Name: "sizes"}, gstorm.ListState[int]{Name: "sizes"}
	counts := gstorm.MapState[int, int]{Name: "counts"}
	newBolt := func() gstorm.Bolt {
		calls := 0
		return gstorm.BoltFunc(func(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
			list.Append(out, list.Len(out))
			n, _ := counts.Get(out, 7)
			counts.Set(out, 7, n+1)
			if calls++; calls == 1 {
				list.Delete(out, 0, 1)
				counts.Set(out, 8, 0)
				return errors.New("the first call of a task fails")
			}
			return nil
		})
	}
	var store hosttest.Commits
	for _, tasks := range []int{1, 3, 2} {
		synctest.Test(t, func(t *testing.T) {
			b := gstorm.NewBuilder("sizes")
			// another spout in each run, so that it has no offsets
			id := string(rune('a' + tasks))
			b.Spout(id, func() gstorm.Spout { return &lines{todo: []string{"a", "b", "a", "c"}} }).Output("default", "line")
			if tasks == 1 {
				b.BoltFunc("book", func(_ context.Context, _ *gstorm.Tuple, out *gstorm.Collector) error {
					plain.Set(out, append(plain.Get(out), -1))
					return nil
				}).State(plain).From(id, "", gstorm.FieldsGrouping, "line")
			} else {
				b.Bolt("book", newBolt).Parallelism(tasks).State(list, counts).From(id, "", gstorm.FieldsGrouping, "line")
			}
			if err := newCommittingWorker(t, &store, b.Topology()).Run(t.Context()); err != nil {
				t.Fatal(err)
			}
		})
	}
	var all state.Assembler
	_, err := store.Load(func(c *state.Change) error {
		if c.Component == "book" && !all.Add(c) {
			t.Errorf("%s %s is still stored as %s", c.State, c.Key, c.Value)
		}
		return nil
	})
	got := map[string]string{}
	err = errors.Join(err, all.Each(func(c *state.Change) error {
		got[c.State+c.Key] = string(c.Value)
		return nil
	}))
	want := map[string]string{
		`sizes["a"]`: "[-1,-1,2,3,4,5]", `sizes["b"]`: "[-1,1,2]", `sizes["c"]`: "[-1,1,2]",
		`counts["a"]`: `{"7":4}`, `counts["b"]`: `{"7":2}`, `counts["c"]`: `{"7":2}`,
	}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%v, %v, want %v", got, err, want)
	}
}
