package watermark

import (
	"math"
	"time"

	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// earliest is the first day of year 1, in ms since 1970. JSON has no times before that.
const earliest = -62135510400_000

// AddTo adds to the statistics of tasks their watermarks, and what holds these back.
func (k *Keeper) AddTo(tasks []stats.Task) {
	times := make(map[int]*stats.TaskTime, len(tasks))
	for i := range tasks {
		tasks[i].Time = &stats.TaskTime{}
		times[tasks[i].ID] = tasks[i].Time
	}
	for _, l := range k.spouts {
		t := times[l.task.ID]
		setReached(t, l.tracker.DescribeTime(t))
		if empty := l.emptySince.Load(); empty != 0 {
			t.Empty = k.started.Add(time.Duration(empty))
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := range k.bolts {
		b := &k.bolts[i]
		t := times[b.task.ID]
		b.tracker.DescribeTime(t)
		setReached(t, b.reached)
		t.Moved, t.WaitsFor = b.moved, b.clock.WaitsFor()
		if tasks := len(k.plan.Tasks); t.WaitsFor > tasks { // see Hold
			t.WaitsFor -= tasks
		}
	}
}

func setReached(t *stats.TaskTime, reached int64) {
	switch reached {
	case math.MinInt64: // not known yet
	case progress.End:
		t.Ended = true
	default:
		t.Reached = time.UnixMilli(max(reached, earliest)).UTC()
	}
}
