package rebuild

import (
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/task"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/model/plan"
)

// Workers exchange fronts as reports of watermarks, for tasks that do not exist: the task plus reportOffset. Low and Idle are the front,
// and Reached is the phase that the sender knows.

func (r *Rebuild) reportOffset() int { return 2 * len(r.env.Plan.Tasks) }

// Receive takes the reports of another worker.
func (r *Rebuild) Receive(reports []progress.Report) {
	if r == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, report := range reports {
		id := report.Task - r.reportOffset()
		if id < 1 || id > len(r.env.Plan.Tasks) {
			r.finished[report.Task] = report.Low == progress.End
			continue
		}
		r.barrier.fronts[id] = front{report.Low, report.Idle}
		if report.Reached > r.phase.Load() {
			r.phase.Store(report.Reached)
		}
	}
}

// share sends the fronts of this worker's tasks to the other workers.
func (r *Rebuild) share(reports []progress.Report) {
	for i := range reports {
		reports[i].Reached = r.phase.Load()
	}
	if r.env.Network != nil && len(reports) > 0 {
		r.env.Network.Times(reports)
	}
}

// observe updates the fronts of this worker's tasks, producers first, and returns them.
func (r *Rebuild) observe() (reports []progress.Report) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, c := range slices.Concat(r.env.Plan.Stages()...) {
		producers, covered := r.barrier.producers[c.ID]
		for _, id := range c.TaskIDs {
			if !covered || !r.env.Has(id) {
				continue
			}
			f := r.barrier.of(id)
			if !f.settled {
				f = r.frontOf(r.env.Tasks[id], r.barrier.join(producers))
			}
			r.barrier.fronts[id] = f
			reports = append(reports, progress.Report{Task: id + r.reportOffset(), Low: f.low, Idle: f.settled})
		}
	}
	return reports
}

// frontOf returns the front of a task, given that of its producers.
func (r *Rebuild) frontOf(t *task.Task, in front) front {
	c, trees := t.Component, r.env.Trackers[t.ID]
	switch {
	case c.Kind == gstorm.SpoutKind:
		return r.frontOfSpout(t)
	case t.HasCarried():
		return front{low: plan.NoWatermark}
	case t.Memory.Outbox != nil: // the batches of the former version come before the pruning
		unwritten, _ := t.Memory.Outbox.Waiting()
		return front{in.low, in.settled && unwritten == 0 && t.Memory.Outbox.Uncompared() == ""}
	case c.Hidden != nil && (c.Hidden.Role == plan.Buffer || c.Hidden.Role == plan.Tap):
		return r.frontOfBuffer(t, in)
	case !c.ToldTime():
		return in
	}
	target, _ := r.watermarkOf(c)
	// An answer can make a timer due, and a due timer begins a tree.
	settled := in.settled && trees.Advanced() >= target && trees.Pending() == 0 && !t.OwesResults() && trees.Pending() == 0
	return front{trees.ReportTime(false).Low, settled}
}

func (r *Rebuild) frontOfSpout(t *task.Task) front {
	loop := r.loopOf(t)
	f := front{low: plan.NoWatermark}
	if t.Component.Hidden != nil {
		f.settled = t.Over() && loop.Finished && loop.Tracker.Pending() == 0
	} else {
		f.settled = loop.Time.Loaded()
	}
	switch {
	case t.Component.Config[gstorm.TimeStatic] != true:
		f.low = min(loop.Tracker.ReportTime(false).Low, loop.Tracker.Watermark()) // the end of the history is not the end of time
	case f.settled:
		f.low = plan.EndOfInput
	}
	if f.settled && !loop.Tracker.Fields {
		f.low++ // its last tuples have this processing time
	}
	return f
}

func (r *Rebuild) loopOf(t *task.Task) *task.SpoutLoop {
	return r.env.Loops[slices.IndexFunc(r.env.Loops, func(l *task.SpoutLoop) bool { return l.Task == t })]
}

func (r *Rebuild) frontOfBuffer(t *task.Task, in front) front {
	b := r.buffers[slices.IndexFunc(r.buffers, func(b *buffer) bool { return b.Task == t })]
	if !b.entry.Replayed { // no reader tells how old its tuples are
		return front{plan.NoWatermark, true}
	}
	settled := !b.entry.Table || in.settled && b.released()
	if b.entry.Versions && !settled { // they may be backdated
		return front{low: plan.NoWatermark}
	}
	return front{plan.EndOfInput, settled}
}

// watermark returns the watermark of a bolt; ok is false if the rebuild does not decide it.
func (r *Rebuild) watermark(c *plan.Component) (_ int64, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.watermarkOf(c)
}

func (r *Rebuild) watermarkOf(c *plan.Component) (_ int64, ok bool) {
	phase := r.Phase()
	switch {
	case c.Hidden == nil && (phase == plan.Rebuilt || !slices.Contains(r.plan.Branch, c.ID)):
		return plan.NoWatermark, false
	case phase == plan.Rebuilt: // the valve drops what a copy emits, and its state is freed
		return plan.EndOfInput, true
	case phase > plan.Replaying:
		return plan.NoWatermark, true
	}
	former, hasFormer := r.plan.Watermarks[c.Visible().ID]
	if hasFormer && slices.Contains(r.plan.Rereading, c.Visible().ID) {
		return min(former, r.barrier.watermark(c.ID, 0, false)), true
	}
	return r.barrier.watermark(c.ID, former, hasFormer), true
}

// settled reports whether all tasks of a component are.
func (r *Rebuild) settled(id string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.barrier.join(r.env.Plan.Component(id).TaskIDs).settled
}

// awaited returns the first component that is not settled; nil: the cut is reached.
func (r *Rebuild) awaited() *plan.Component {
	for _, c := range slices.Concat(r.env.Plan.Stages()...) {
		if _, covered := r.barrier.producers[c.ID]; covered && !r.settled(c.ID) {
			return c
		}
	}
	return nil
}

// inputHasEnded reports whether the time of all tasks before the buffers has ended.
func (r *Rebuild) inputHasEnded() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, b := range r.buffers {
		for _, id := range r.env.Plan.Origins(b.Component.ID) {
			if !r.finished[id] && (!r.env.Has(id) || r.env.Trackers[id].ReportTime(false).Low != progress.End) {
				return false
			}
		}
	}
	return true
}
