package statistics_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm/cluster/statistics"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

func TestSumOfWhatCheckpointsCarry(t *testing.T) {
	at := time.Date(2024, 5, 6, 7, 8, 9, 0, time.UTC)
	leading := stats.Snapshot{
		Commit:      &stats.Commit{Number: 8, Took: 3, Paused: 1, Written: 100, Carried: 1},
		Checkpoints: []stats.Checkpoint{{Round: 4, Number: 7, Written: 50}, {Round: 5, Number: 8, Took: 3, Paused: 1, Written: 100, Carried: 1}},
		States:      []stats.State{{Component: "count", Values: 1, Bytes: 10, Carried: 1}},
		Sinks:       []stats.Sink{{Component: "save", Unwritten: 5, Since: at}},
		Stuck:       []stats.Stuck{{Component: "count", Tuples: 1, Key: `["old"]`, Attempts: 9, Since: at}},
	}
	other := stats.Snapshot{
		Commit:      &stats.Commit{Took: 4, Paused: 2, Written: 20, Carried: 30},
		Checkpoints: []stats.Checkpoint{{Round: 5, Took: 4, Paused: 2, Written: 20, Carried: 30}, {Round: 6, Written: 1}},
		States:      []stats.State{{Component: "count", Values: 2, Bytes: 20, Carried: 30}},
		Sinks:       []stats.Sink{{Component: "save"}},
		Stuck:       []stats.Stuck{{Component: "count", Tuples: 2, Waiting: 28, Full: true, Key: `["hot"]`, Attempts: 3, Since: at.Add(time.Hour)}},
		Errors:      []stats.ComponentError{{Component: "save", Time: at.Add(time.Second), Message: "refused"}},
	}
	want := stats.Snapshot{
		Commit:      &stats.Commit{Number: 8, Took: 3, Paused: 2, Written: 120, Carried: 31},
		Checkpoints: []stats.Checkpoint{{Round: 4, Number: 7, Written: 50}, {Round: 5, Number: 8, Took: 3, Paused: 2, Written: 120, Carried: 31}},
		States:      []stats.State{{Component: "count", Values: 3, Bytes: 30, Carried: 31}},
		Sinks:       []stats.Sink{{Component: "save", Unwritten: 5, Since: at, Error: "refused"}},
		Stuck:       []stats.Stuck{{Component: "count", Tuples: 3, Waiting: 28, Full: true, Key: `["hot"]`, Attempts: 3, Since: at}},
	}
	for _, parts := range [][]statistics.Part{{{Stats: leading}, {Stats: other}}, {{Stats: other}, {Stats: leading}}} {
		sum, err := statistics.Sum(parts)
		if err != nil {
			t.Fatal(err)
		}
		got := stats.Snapshot{Commit: sum.Commit, Checkpoints: sum.LastCheckpoints(), States: sum.States, Sinks: sum.Sinks, Stuck: sum.Stuck}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}
