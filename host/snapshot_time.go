package host

import (
	"math"
	"time"

	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// earliest is the first day of year 1, in ms since 1970. JSON has no times before that.
const earliest = -62135510400_000

// addTo adds to tasks of this worker how far time is there, and what keeps it from going on.
func (k *timekeeper) addTo(tasks []stats.Task) {
	times := make(map[int]*stats.TaskTime, len(tasks))
	for i := range tasks {
		t := &tasks[i]
		t.Time = &stats.TaskTime{}
		times[t.ID] = t.Time
		if f := k.worker.tasks[t.ID].inFlight; f != nil {
			t.Time.Unanswered = f.Oldest()
		}
	}
	for _, l := range k.worker.loops {
		t := times[l.id]
		setReached(t, l.tracker.describeTime(t))
		t.Empty, t.Asked = k.worker.moment(l.emptySince.Load()), k.worker.moment(l.called.Load())
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := range k.bolts {
		b := &k.bolts[i]
		t := times[b.task.id]
		b.tracker.describeTime(t)
		setReached(t, b.reached)
		t.Moved, t.WaitsFor = b.moved, b.clock.WaitsFor()
	}
}

// describeTime sets which trees the time of the task waits for, and returns its low time.
func (t *tracker) describeTime(to *stats.TaskTime) (low int64) {
	t.lock()
	defer t.unlock()
	open, failed, since := t.origin.Oldest()
	if to.Open, to.Failed = open, failed; open+failed > 0 {
		to.Since = time.UnixMilli(since)
	}
	return t.origin.Low()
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

// moment returns a time of Worker.clock as a time of day; 0: none.
func (w *Worker) moment(clock int64) time.Time {
	if clock == 0 {
		return time.Time{}
	}
	return w.started.Add(time.Duration(clock))
}
