package watermark

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/gstorm/gstorm/host/progress"
)

// delayedEnd keeps the end of time from the bolts while tuples can still come that no spout knows of.
type delayedEnd struct {
	waits func() bool // nil: there are no such tuples
	over  atomic.Bool // the end was reported
}

// DelayEnd has the last windows stay open after all spouts have finished, until waits has returned false once. Any goroutine may call
// waits. DelayEnd is called before tasks run, and does nothing for nil.
func (k *Keeper) DelayEnd(waits func() bool) {
	if k != nil {
		k.delayed.waits = waits
	}
}

// apply changes the reports of the spouts.
func (d *delayedEnd) apply(reports []progress.Report) {
	if d.waits == nil || d.over.Load() || slices.ContainsFunc(reports, func(r progress.Report) bool { return r.Low != progress.End }) {
		return
	}
	if !d.waits() {
		d.over.Store(true)
		return
	}
	for i := range reports {
		reports[i].Low, reports[i].Idle = math.MinInt64, false
	}
}
