package watermark

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/progress"
)

// In a run that catches up, only data advances the watermark: a spout is neither idle nor at the end of time when it has no more tuples. The exception
// is a file of versions, such as prices: its last row holds until further notice, so a temporal join would otherwise wait for the next change.

// quietPeriod is how long a spout that can't tell whether it has caught up must have had no tuple. It may fetch them in the background.
const quietPeriod = time.Second

// catchingUp is how far a spout's task is in such a run.
type catchingUp struct {
	quietSince  time.Time // zero: the last poll had a tuple, an error or lag
	errors      uint64    // of the task, at the last poll
	done        atomic.Bool
	unreachable atomic.Bool
}

// CatchUp is called before tasks are added, if the run catches up. It does nothing for nil.
func (k *Keeper) CatchUp() {
	if k != nil {
		k.catchesUp = true
	}
}

// NoteCatchUp is called after each poll of the spout in a run that catches up, with its result. It reports whether the spout has emitted
// all that its source had when the run began.
func (l *Spout) NoteCatchUp(emitted, finished bool) bool {
	c := &l.catching
	c.unreachable.Store(l.remote != nil && !l.remote.Reachable())
	errors := l.task.Count.Errors.Load()
	if !l.caughtUp(emitted) || c.unreachable.Load() || errors != c.errors {
		c.quietSince, c.errors = time.Time{}, errors
	} else if c.quietSince.IsZero() {
		c.quietSince = time.Now()
	}
	isSure := !c.quietSince.IsZero() && (l.loading.source != nil || time.Since(c.quietSince) >= quietPeriod)
	if !finished && !isSure {
		return false
	}
	if p := l.partitions; p != nil && !l.files.active() { // no later poll would do it
		p.tracker.Reach(p.parts.Reached(nil, p.tracker.Present(p.tracker.Now())))
	}
	if hasNoNewLine := l.files != nil && l.spout.Emitted() == 0; hasNoNewLine {
		l.reachRestored()
	}
	c.done.Store(true)
	return true
}

// CatchUpStatus returns what NoteCatchUp has found. Any goroutine may call it.
func (l *Spout) CatchUpStatus() (caughtUp, unreachable bool) {
	return l.catching.done.Load(), l.catching.unreachable.Load()
}

// reportCatchingUp is Spout.reportTime. Like a partition, a task without new tuples does not hold back the others of its spout.
func (k *Keeper) reportCatchingUp(l *Spout) progress.Report {
	done := l.catching.done.Load()
	othersEmit := slices.ContainsFunc(k.spouts, func(other *Spout) bool { return other.task.Component == l.task.Component && other.spout.Emitted() > 0 })
	report := l.tracker.ReportTime(done && (l.hasVersions || othersEmit && l.spout.Emitted() == 0))
	if done {
		report.Reached = progress.End
	}
	if until := k.until.Load(); until != 0 && !l.tracker.Fields {
		report.Low = min(report.Low, until)
	}
	return report
}

// Settled is Ended for a run whose spouts have caught up: it reports whether all bolts have got the last watermark, and their results are
// handled. Processing time stops advancing the watermark at its first call.
func (k *Keeper) Settled() bool {
	if k == nil {
		return true
	}
	now := k.started.UnixMilli() + time.Since(k.started).Milliseconds() // as the trackers have it
	if k.until.CompareAndSwap(0, now+1); now <= k.until.Load() {
		return false
	}
	reports := k.reports()
	k.Receive(reports)
	k.tell(false)
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := range k.bolts {
		if b := &k.bolts[i]; b.tracker.Advanced() < b.reached || b.tracker.Pending() > 0 {
			return false
		}
	}
	return slices.Equal(reports, k.reports())
}
