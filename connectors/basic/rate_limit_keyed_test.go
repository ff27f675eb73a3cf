package basic

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// timedSink records when each tuple is emitted, and counts the held ones.
type timedSink struct {
	start   time.Time
	emitted []string
	held    int
}

func (s *timedSink) Emit(_ string, _ int, values gstorm.Values) {
	s.emitted = append(s.emitted, fmt.Sprintf("%v%v at %v", values[0], values[1], time.Since(s.start).Round(100*time.Millisecond)))
}

func (s *timedSink) EmitAnchored(_ []uint64, stream string, task int, values gstorm.Values) {
	s.Emit(stream, task, values)
}

func (s *timedSink) Hold() (uint64, func(error)) {
	s.held++
	return 1, func(error) { s.held-- }
}

func TestRateLimitByKey(t *testing.T) {
	for name, test := range map[string]struct {
		options options
		timeout int
		tasks   int
		grouped gstorm.Fields
		want    []string
	}{
		"a key delays no other": {options{}, 30, 1, nil, []string{"x0 at 0s", "y3 at 0s", "x1 at 1s", "x2 at 2s"}},
		"burst":                 {options{"burst": 2}, 30, 1, nil, []string{"x0 at 0s", "x1 at 0s", "y3 at 0s", "x2 at 1s"}},
		"tasks own their keys":  {options{}, 30, 2, gstorm.Fields{"a"}, []string{"x0 at 0s", "y3 at 0s", "x1 at 1s", "x2 at 2s"}},
		"tasks share the keys":  {options{}, 30, 2, nil, []string{"x0 at 0s", "y3 at 0s", "x1 at 2s", "x2 at 4s"}},
		"too many wait":         {options{"max_waiting": 1}, 30, 1, nil, []string{"x0 at 0s", "x1 at 1s", "y3 at 1s", "x2 at 2s"}},
		"one would time out":    {options{}, 2, 1, nil, []string{"x0 at 0s", "x1 at 1s", "y3 at 1s", "x2 at 2s"}},
	} {
		for _, ticks := range []int{0, 700} { // without ticks, Close emits what waits
			t.Run(fmt.Sprint(name, ticks), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					test.options["rate"], test.options["by"] = 1, "a"
					made, err := build("rate_limit", test.options)
					must := func(err error) {
						if err != nil {
							t.Fatal(err)
						}
					}
					must(err)
					b, task, sink := made.NewBolt().(*keyedLimitBolt), connectortest.Task(t, 0, test.tasks), &timedSink{start: time.Now()}
					task.GroupedBy, task.Config = test.grouped, task.Config.Merge(gstorm.Config{gstorm.TopologyMessageTimeout: test.timeout})
					out := gstorm.NewCollector(sink)
					must(b.Open(t.Context(), task))
					for i, key := range []string{"x", "x", "x", "y"} {
						must(b.Execute(t.Context(), in(fmt.Sprintf("[%q,%d]", key, i)), out))
					}
					for range ticks {
						time.Sleep(releaseEvery) // virtual time
						must(b.Tick(t.Context(), out))
					}
					if ticks > 0 && b.Keys() > 0 {
						t.Errorf("%d keys are still in memory", b.Keys())
					}
					must(b.Close(t.Context(), out))
					if diff := cmp.Diff(test.want, sink.emitted); diff != "" || sink.held != 0 {
						t.Errorf("%d tuples are not acked; -want +got:\n%s", sink.held, diff)
					}
				})
			})
		}
	}
}
