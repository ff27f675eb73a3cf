package host

import (
	"slices"
	"time"

	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/load/plan"
)

// freeTuples is how many tuples a spout may emit while it is too far ahead in time. So few need little memory, and sources with long
// times between their tuples would otherwise wait for each other all the time. It is a variable for tests.
var freeTuples uint64 = 10_000

// newSpreads returns a spread for the spouts before each bolt that is told the time.
func newSpreads(p *plan.Plan) (spreads []*progress.Spread) {
	now := time.Now().UnixMilli()
	for i := range p.Components {
		if c := &p.Components[i]; c.ToldTime() {
			spreads = append(spreads, progress.NewSpread(p.SpoutsBefore(c.ID), now))
		}
	}
	return spreads
}

// holdBack holds back the spouts of this worker that are too far ahead of the slowest one (gstorm.time.ahead.secs): windows would
// have to keep all that they emit.
func (k *timekeeper) holdBack() {
	now := time.Now().UnixMilli()
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, r := range k.spreads {
		r.Measure(now)
	}
	for _, l := range k.worker.loops {
		limit := l.settings.timeAhead.Milliseconds()
		l.setAhead(limit > 0 && slices.ContainsFunc(k.spreads, func(r *progress.Spread) bool { return r.Ahead(l.id, limit) }))
	}
}

// setAhead records whether the spout is too far ahead. Only the timekeeper calls it.
func (l *spoutLoop) setAhead(ahead bool) {
	emitted := l.out.Emitted()
	if !ahead {
		l.freeFrom = emitted
	}
	held := emitted-l.freeFrom >= freeTuples
	if l.heldBack.Swap(held) && !held {
		l.tracker.signal()
	}
}
