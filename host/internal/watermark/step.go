package watermark

import (
	"math"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/sys/clock"
)

// UseClock has the keeper of a stepped worker read a manual clock. It is called before tasks are added, and does nothing for nil.
func (k *Keeper) UseClock(c *clock.Manual) {
	if k != nil && c != nil {
		k.clock, k.started = c, c.Origin()
		k.tables = nil // the test decides when tables get their rows
	}
}

// Step delivers the watermarks once, in place of Run. It reports whether any has changed since the last call, or can't be
// delivered because of a checkpoint.
func (k *Keeper) Step() (changed bool) {
	if k == nil {
		return false
	}
	now, reports := k.clock.Now().UnixMilli(), k.reports()
	for i := range reports {
		r := &reports[i]
		if r.Low == now+1 && k.inclusive(r.Task) {
			r.Low = now
		}
		if before, known := k.told[r.Task]; !known || before != *r {
			k.told[r.Task], changed = *r, true
		}
	}
	k.Receive(reports)
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.stopped {
		return true
	}
	for i := range k.bolts {
		b := &k.bolts[i]
		reached := b.clock.Reached(now)
		changed = changed || reached != b.reached
		b.reached, b.last = reached, reached
		if reached == now && k.inclusive(b.task.ID) {
			reached++
		}
		b.tell(reached)
	}
	return changed
}

// inclusive reports whether a task has timers in processing time. A timer fires when its time has passed. A real clock is past it
// a moment later, but a manual one stands still, so these tasks are told the next millisecond.
func (k *Keeper) inclusive(task int) bool {
	if task > len(k.plan.Tasks) { // see Hold
		return false
	}
	c := k.plan.Component(k.plan.Tasks[task-1].Component)
	if !c.HasTimers() {
		return false
	}
	before := k.plan.SpoutsBefore(c.ID)
	return !slices.ContainsFunc(k.spouts, func(l *Spout) bool { return l.config.Reader != nil && slices.Contains(before, l.task.ID) })
}

// NextIdle returns when the next spout becomes idle, if none emits until then; the zero time: all are idle.
func (k *Keeper) NextIdle() (next time.Time) {
	if k == nil {
		return next
	}
	for _, l := range k.spouts {
		empty := l.emptySince.Load()
		if at := l.started.Add(time.Duration(empty) + l.config.Idle); empty != 0 && at.After(k.clock.Now()) && (next.IsZero() || at.Before(next)) {
			next = at
		}
	}
	return next
}

// SetWatermark raises the watermark of the task as a tuple would, which also ends its idleness. It returns false, and does nothing,
// if the task has no event time that a bolt depends on. The spout must not emit meanwhile.
func (l *Spout) SetWatermark(at int64) bool {
	if l.watermarks == nil {
		return false
	}
	latest := at + l.config.Lag.Milliseconds()
	l.watermarks.marks.Note("", latest, math.MaxInt64/2) // it may be ahead of the clock
	l.tracker.Reach(latest)
	l.emptySince.Store(int64(l.clock.Now().Sub(l.started)))
	return true
}

// End says that the task emits nothing more. Its watermark is the end of time once its trees have ended.
func (l *Spout) End() { l.tracker.FinishTime() }
