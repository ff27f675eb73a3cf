package host_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// The snapshot says how far time is at the bolts that are told it, and which tuples of which task keep it from going on.
func TestTheSnapshotSaysWhatTimeWaitsFor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		b := gstorm.NewBuilder("stuck")
		emitted, handled := 0, 0
		b.SpoutFunc("events", func(_ context.Context, out *gstorm.SpoutCollector) error {
			if emitted < 4 {
				emitted++
				time.Sleep(time.Second) // virtual, like all times here
				out.Emit(time.Now().UnixMilli(), "a")
			}
			return nil
		}).Output("default", "at", "key").Set(gstorm.TimeField, "at")
		b.BoltFunc("hangs", func(_ context.Context, tuple *gstorm.Tuple, out *gstorm.Collector) error {
			values, err := tuple.Decode()
			if handled++; handled == 3 {
				time.Sleep(10 * time.Second) // virtual: time waits for this tuple
			}
			out.Emit(values...)
			return err
		}).Output("default", "at", "key").From("events", "", gstorm.Shuffle)
		b.Bolt("seconds", func() gstorm.Bolt { return &seconds{map[event]int{}} }).Output("default", "second", "key", "n").
			From("hangs", "", gstorm.Shuffle).Set(gstorm.ToldTime, true)
		w := worker(t, b)
		ended := make(chan error)
		go func() { ended <- w.Run(t.Context()) }()
		at := func(after time.Duration) (times []*stats.TaskTime) { // of events, hangs and seconds
			time.Sleep(time.Until(began.Add(after))) // virtual
			for _, task := range w.Snapshot().Tasks {
				times = append(times, task.Time)
			}
			return times
		}
		second := func(n int) time.Time { return began.Add(time.Duration(n) * time.Second).UTC() }
		spout := 1 // tasks are numbered by the components' names: events, hangs, seconds
		for _, step := range []struct {
			after time.Duration
			want  []*stats.TaskTime
		}{
			{6 * time.Second, []*stats.TaskTime{
				{Reached: second(2), Open: 1, Since: second(3), Empty: second(4)}, {}, {Reached: second(2), WaitsFor: spout},
			}},
			{20 * time.Second, []*stats.TaskTime{{Reached: second(4), Empty: second(4)}, {}, {Reached: second(4), WaitsFor: spout}}},
			{40 * time.Second, []*stats.TaskTime{{Reached: second(4), Empty: second(4)}, {}, {Reached: second(10)}}}, // idle for 6 s
		} {
			got := at(step.after)
			if moved := got[2].Moved; moved.Before(got[2].Reached) || moved.After(time.Now()) {
				t.Errorf("after %s: time has moved at %s", step.after, moved)
			}
			got[2].Moved = time.Time{}
			if diff := cmp.Diff(step.want, got, cmp.Comparer(func(a, b time.Time) bool { return a.Sub(b).Abs() <= 100*time.Millisecond })); diff != "" {
				t.Errorf("after %s (-want +got):\n%s", step.after, diff)
			}
		}
		w.Drain("seen")
		if err := <-ended; err != nil {
			t.Fatal(err)
		}
	})
}
