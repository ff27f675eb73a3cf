package tree

import (
	"testing"

	"github.com/gstorm/gstorm/host/progress"
)

// A source that is empty, or resumes at the end of its file, ends without ever waiting for a tree. Others must not wait for it to catch up.
func TestNoSpoutWaitsForOneThatHasFinished(t *testing.T) {
	for _, times := range [][]int64{nil, {1000}} {
		tracker := NewTracker(1, 0, func() int64 { return 0 }, 1)
		tracker.Origin, tracker.Fields, tracker.Epoch = progress.NewOrigin(0), true, 1e9
		for _, at := range times {
			tracker.Open(Message{}, at, 0, nil)
		}
		spread := progress.NewSpread([]int{1, 2}, 0)
		spread.Set(progress.Report{Task: 2, Reached: 1000})
		spread.Set(progress.Report{Task: 2, Reached: 1e6})
		waits := func() bool {
			spread.Set(tracker.ReportTime(false))
			spread.Measure(0)
			return spread.Ahead(2, 60_000)
		}
		if !waits() {
			t.Errorf("after the times %v, nobody waits for the running spout", times)
		}
		if tracker.FinishTime(); waits() {
			t.Errorf("after the times %v, the other spout waits for the finished one", times)
		}
	}
}
