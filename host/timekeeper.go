package host

import (
	"context"
	"math"
	"strconv"
	"sync"
	"time"

	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/state"
)

const (
	// timeInterval is how often bolts are told how far time is.
	timeInterval = 50 * time.Millisecond
	// reportAllEvery is after how many intervals the other workers get all reports, not only changed ones, because new workers need
	// them, and the metric behindMetric is set.
	reportAllEvery = 20
	// behindMetric is how many seconds the time of a bolt is behind the clock.
	behindMetric = "time_behind_secs"
)

// timekeeper tells the time bolts of this worker how far time is, and the other workers how far it is at the tasks of this one.
type timekeeper struct {
	worker *Worker

	mu      sync.Mutex // guards all below
	bolts   []toldBolt
	stopped bool                    // bolts are told no other time, see stop
	spreads []*progress.Spread      // see holdBack
	told    map[int]progress.Report // by task: what the other workers know
}

// toldBolt is a bolt with the clock of all that is before it.
type toldBolt struct {
	task    *task
	tracker *tracker
	tell    func(reached int64)
	clock   *progress.Clock
	last    int64     // what the bolt was told last
	reached int64     // how far time was when it was looked at last
	moved   time.Time // when that was another time than before
	stored  int64     // what the last commit has of last
}

func newTimekeeper(w *Worker) *timekeeper {
	return &timekeeper{worker: w, told: map[int]progress.Report{}, spreads: newSpreads(w.plan)}
}

// add has a bolt's task told how far time is.
func (k *timekeeper) add(t *task, tell func(reached int64)) {
	clock := progress.NewClock(k.worker.plan.Origins(t.component.ID))
	k.bolts = append(k.bolts, toldBolt{task: t, tracker: k.worker.trackers[t.id], tell: tell, clock: clock, last: math.MinInt64, reached: math.MinInt64, moved: time.Now()})
}

// changes calls add with how far time is at the bolts, if that has changed. The caller holds the lock.
func (k *timekeeper) changes(now int64, add func(state.Change)) {
	for _, l := range k.worker.loops {
		l.watermarks.changes(now, add)
	}
	for i := range k.bolts {
		b := &k.bolts[i]
		if k.worker.plan.Tasks[b.task.id-1].Index > 0 || b.last == b.stored || b.last == math.MinInt64 || b.last == progress.End {
			continue // all tasks are told the same
		}
		b.stored = b.last
		add(state.Change{Component: b.task.component.ID, State: state.Time, Key: "[]", Value: strconv.AppendInt(nil, b.last, 10), Written: now})
	}
}

// restore takes over how far time was at a bolt at the last commit.
func (k *timekeeper) restore(change *state.Change) error {
	at, err := strconv.ParseInt(string(change.Value), 10, 64)
	if err != nil {
		return err
	}
	for _, l := range k.worker.loops {
		l.watermarks.restore(change, at)
	}
	for i := range k.bolts {
		if b := &k.bolts[i]; change.Key == "[]" && b.task.component.ID == change.Component {
			b.clock.Resume(at)
			b.stored = at
		}
	}
	return nil
}

// run tells the time until ctx ends.
func (k *timekeeper) run(ctx context.Context) {
	every := time.NewTicker(timeInterval)
	defer every.Stop()
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-every.C:
		}
		reports := k.reports()
		k.receive(reports)
		if k.worker.share != nil {
			k.share(reports, n%reportAllEvery == 0)
		}
		k.tell(n%reportAllEvery == 0)
		k.holdBack()
	}
}

// reports returns how far time is at the tasks of this worker.
func (k *timekeeper) reports() (list []progress.Report) {
	for _, l := range k.worker.loops {
		list = append(list, l.reportTime())
	}
	for i := range k.bolts {
		list = append(list, k.bolts[i].tracker.reportTime(false))
	}
	return list
}

// receive takes over reports, also those of other workers.
func (k *timekeeper) receive(reports []progress.Report) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, b := range k.bolts {
		for _, r := range reports {
			b.clock.Set(r)
		}
	}
	for _, spread := range k.spreads {
		for _, r := range reports {
			spread.Set(r)
		}
	}
}

// share sends the other workers the reports that have changed, or all.
func (k *timekeeper) share(reports []progress.Report, all bool) {
	var changed []progress.Report
	for _, r := range reports {
		if before, known := k.told[r.Task]; all || !known || before != r {
			k.told[r.Task] = r
			changed = append(changed, r)
		}
	}
	if len(changed) > 0 {
		k.worker.share.network.Times(changed)
	}
}

// tell tells the bolts how far time is. With measure set, it also sets behindMetric.
func (k *timekeeper) tell(measure bool) {
	clock := time.Now()
	now := clock.UnixMilli()
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := range k.bolts {
		b := &k.bolts[i]
		reached := b.clock.Reached(now)
		if b.reached != reached {
			b.reached, b.moved = reached, clock
		}
		if !k.stopped {
			b.last = reached
			b.tell(reached)
		}
		if measure && reached != math.MinInt64 && reached != progress.End {
			key := metricKey{b.task.component.ID, b.task.id, behindMetric}
			k.worker.metrics.set(key, strconv.AppendInt(nil, max(0, now-reached)/1000, 10), false)
		}
	}
}

// reportTime returns how far time is at a spout's task.
func (l *spoutLoop) reportTime() progress.Report {
	empty := l.emptySince.Load()
	idle := empty != 0 && l.worker.clock()-time.Duration(empty) >= l.settings.timeIdle
	report := l.tracker.reportTime(idle)
	if l.waiting.Load() { // it emits nothing more
		report.Reached = progress.End
	}
	return report
}
