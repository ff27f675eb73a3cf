// Package watermark gives tuples their event times and watermarks ([Spout]), and delivers to each bolt the lowest watermark of all tasks
// upstream ([Keeper]). It puts locks and a clock around the pure core progress, and knows a task by its tracker and by [SpoutTask].
package watermark

import (
	"context"
	"math"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/state"
)

const (
	// timeInterval is how often bolts are given watermarks.
	timeInterval = 50 * time.Millisecond
	// reportAllEvery is after how many intervals the other workers get all reports, not only changed ones, because new workers need
	// them, and the metric behindMetric is set.
	reportAllEvery = 20
	// behindMetric is how many seconds the time of a bolt is behind the clock.
	behindMetric = "time_behind_secs"
)

// Keeper delivers watermarks to the bolts of one worker, and exchanges the progress of tasks with the other workers. It is nil in a
// topology without windows or timers; the methods for checkpoints and reports then do nothing.
type Keeper struct {
	plan    *plan.Plan
	started time.Time
	clock   *clock.Manual           // nil: the worker is not stepped
	send    func([]progress.Report) // to the other workers; nil: there are none
	spouts  []*Spout
	replay  *Replay                  // nil: the plan has no rebuild
	holds   []func() progress.Report // see Hold and watchTable
	tables  map[string]*tableWait    // by bolt
	relays  map[string]*tableWait    // by bolt: what it waits for before it reports; see awaitRelays

	delayed   delayedEnd
	catchesUp bool
	until     atomic.Int64 // see Settled; 0: it was not called

	mu      sync.Mutex // guards all below
	bolts   []boltClock
	stopped bool                    // bolts are told no other time, see stop
	spreads []*progress.Spread      // see holdBack
	told    map[int]progress.Report // by task: what the other workers know
}

// boltClock is a bolt with the clock of all that is before it.
type boltClock struct {
	task    *report.Reporter
	tracker *tree.Tracker
	tell    func(reached int64)
	clock   *progress.Clock
	last    int64      // what the bolt was told last
	reached int64      // the watermark at the last check
	moved   time.Time  // when that was another time than before
	stored  int64      // what the last checkpoint has of last
	ended   bool       // it has plan.EndOfInputKey
	floor   *taskFloor // nil: the bolt has no windows
	behind  []string   // its keys of the form plan.BehindKey
}

// NewKeeper returns nil if no component of the plan needs watermarks. started is when the clock of the trackers was 0. send passes
// reports to the other workers; nil: there are none.
func NewKeeper(p *plan.Plan, started time.Time, send func([]progress.Report)) *Keeper {
	if !p.Timed() {
		return nil
	}
	k := &Keeper{plan: p, started: started, send: send, told: map[int]progress.Report{}}
	k.findTables()
	for i := range p.Components {
		if c := &p.Components[i]; c.ToldTime() {
			k.spreads = append(k.spreads, progress.NewSpread(p.SpoutsBefore(c.ID), time.Now().UnixMilli()))
		}
	}
	return k
}

// Track has the tracker of a task follow the event times of its trees. It does nothing for nil.
func (k *Keeper) Track(t *tree.Tracker, config Config, bolt bool) {
	if k != nil {
		t.Origin, t.Epoch = progress.NewOrigin(config.Lag.Milliseconds()), k.started.UnixMilli()
		t.Fields = config.Reader != nil || config.Static || bolt
	}
}

// AddBolt registers a bolt's task. tell gets its watermarks, with the lock held.
func (k *Keeper) AddBolt(t *report.Reporter, trees *tree.Tracker, tell func(reached int64)) {
	origins := progress.NewClock(k.plan.Origins(t.Component.ID))
	k.bolts = append(k.bolts, boltClock{task: t, tracker: trees, tell: tell, clock: origins, last: math.MinInt64, reached: math.MinInt64, moved: time.Now()})
	k.watchRelay(t, trees)
}

// Changes calls add with the watermarks that have changed. The caller holds the lock.
func (k *Keeper) Changes(now int64, add func(state.Change)) {
	if k == nil {
		return
	}
	for _, l := range k.spouts {
		l.watermarks.changes(now, add)
	}
	for i := range k.bolts {
		b := &k.bolts[i]
		k.noteEnd(b, now, add)
		b.floorChanges(now, add)
		if b.task.Index > 0 || b.last == b.stored || b.last == math.MinInt64 || b.last == progress.End {
			continue // all tasks are told the same
		}
		b.stored = b.last
		add(state.Change{Component: b.task.Component.ID, State: state.Time, Key: "[]", Value: strconv.AppendInt(nil, b.last, 10), Written: now})
	}
}

// Restore loads a watermark of the last checkpoint.
func (k *Keeper) Restore(change *state.Change) error {
	if k == nil {
		return nil
	}
	if isFloor, err := k.restoreFloor(change); isFloor {
		return err
	}
	at, err := strconv.ParseInt(string(change.Value), 10, 64)
	if err != nil {
		return err
	}
	for _, l := range k.spouts {
		l.watermarks.restore(change, at)
	}
	for i := range k.bolts {
		k.bolts[i].restoreBehind(change)
		k.noteForFloor(&k.bolts[i], change, at)
		if b := &k.bolts[i]; change.Key == "[]" && b.task.Component.ID == change.Component {
			b.clock.Resume(at)
			b.stored = at
		} else if change.Key == plan.EndOfInputKey && b.task.Component.ID == change.Component {
			b.ended = true
		}
	}
	return nil
}

// Hold holds back the watermark of a bolt, and of all bolts downstream, until one of its tasks has handled the tuples that the last
// checkpoint has carried, and all that derives from them. done reports that; nil: the task is in another worker, which reports it.
// All workers call Hold for the same tasks, before they run.
func (k *Keeper) Hold(bolt string, task int, done func() bool) {
	if k == nil {
		return
	}
	origin := task + len(k.plan.Tasks) // the task itself may be an origin, too
	k.awaitCarried(bolt, origin)
	for _, b := range k.bolts {
		if id := b.task.Component.ID; id == bolt || k.plan.LeadsTo(bolt, func(c *plan.Component) bool { return c.ID == id }) {
			b.clock.Add(origin)
		}
	}
	if done != nil {
		k.holds = append(k.holds, func() progress.Report {
			if done() {
				return progress.Report{Task: origin, Low: progress.End, Idle: true}
			}
			return progress.Report{Task: origin, Low: math.MinInt64}
		})
	}
}

// Run delivers watermarks until ctx ends, unless the worker is stepped.
func (k *Keeper) Run(ctx context.Context) {
	if k == nil || k.clock != nil {
		return
	}
	every := time.NewTicker(timeInterval)
	defer every.Stop()
	for n := 0; ; n++ { // the first round is at once, so that even the shortest run frees what the last one has left
		reports := k.reports()
		k.Receive(reports)
		if k.send != nil {
			k.share(reports, n%reportAllEvery == 0)
		}
		k.tell(n%reportAllEvery == 0)
		k.holdBack()
		select {
		case <-ctx.Done():
			return
		case <-every.C:
		}
	}
}

// Ended delivers the watermark at once. It reports whether all bolts of this worker have got the end of time, and their results are handled.
// It also returns true if a result has come back as failed, because no checkpoint can carry that, and for nil.
func (k *Keeper) Ended() bool {
	if k == nil {
		return true
	}
	k.Receive(k.reports())
	k.tell(false)
	ended := true
	for i := range k.bolts {
		trees := k.bolts[i].tracker
		if counts, _ := trees.Counts(); counts.Failed > 0 {
			return true
		}
		ended = ended && trees.ReportTime(false).Low == progress.End
	}
	return ended
}

// reports returns the watermark of the tasks of this worker.
func (k *Keeper) reports() (list []progress.Report) {
	for _, l := range k.spouts {
		if k.catchesUp && l.task.Component.Hidden == nil {
			list = append(list, k.reportCatchingUp(l))
		} else {
			list = append(list, l.reportTime())
		}
	}
	k.delayed.apply(list)
	for i := range k.bolts {
		list = append(list, k.bolts[i].tracker.ReportTime(false))
	}
	for _, report := range k.holds {
		list = append(list, report())
	}
	return list
}

// Receive applies the reports of tasks, also those of other workers.
func (k *Keeper) Receive(reports []progress.Report) {
	if k == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, b := range k.bolts {
		for _, r := range reports {
			b.clock.Set(r)
		}
	}
	for _, w := range k.tables {
		w.receive(reports)
	}
	for _, w := range k.relays {
		w.receive(reports)
	}
	for _, spread := range k.spreads {
		for _, r := range reports {
			spread.Set(r)
		}
	}
}

// share sends the other workers the reports that have changed, or all.
func (k *Keeper) share(reports []progress.Report, all bool) {
	var changed []progress.Report
	for _, r := range reports {
		if before, known := k.told[r.Task]; all || !known || before != r {
			k.told[r.Task] = r
			changed = append(changed, r)
		}
	}
	if len(changed) > 0 {
		k.send(changed)
	}
}

// tell delivers the watermark. With measure set, it also sets behindMetric.
func (k *Keeper) tell(measure bool) {
	wall := time.Now()
	now := wall.UnixMilli()
	k.mu.Lock()
	defer k.mu.Unlock()
	k.logTables(wall)
	for i := range k.bolts {
		b := &k.bolts[i]
		if k.tables[b.task.Component.ID].loading() {
			continue
		}
		reached := k.watermarkOf(b, now)
		if b.reached != reached {
			b.reached, b.moved = reached, wall
		}
		if !k.stopped {
			b.last = reached
			b.tell(reached)
		}
		if measure && reached != math.MinInt64 && reached != progress.End {
			b.task.SetMetric(behindMetric, strconv.AppendInt(nil, max(0, now-reached)/1000, 10), false)
		}
	}
}

// holdBack holds back the spouts of this worker that are too far ahead of the slowest one (gstorm.time.ahead.secs): windows would
// have to keep all that they emit.
func (k *Keeper) holdBack() {
	now := time.Now().UnixMilli()
	k.mu.Lock()
	defer k.mu.Unlock()
	for _, r := range k.spreads {
		r.Measure(now)
	}
	for _, l := range k.spouts {
		limit := l.config.Ahead.Milliseconds()
		l.setAhead(limit > 0 && slices.ContainsFunc(k.spreads, func(r *progress.Spread) bool { return r.Ahead(l.task.ID, limit) }), k.awaitsTables(l))
	}
}

// Suspend suspends the delivery of watermarks, and returns the last one of each bolt.
func (k *Keeper) Suspend() map[string]int64 {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.stopped = true
	times := map[string]int64{}
	for i := range k.bolts {
		if b := &k.bolts[i]; b.last != math.MinInt64 {
			times[b.task.Component.ID] = b.last
		}
	}
	return times
}

// Agree delivers the watermarks that the workers have agreed on for a checkpoint.
func (k *Keeper) Agree(times map[string]int64) {
	if k == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for i := range k.bolts {
		b := &k.bolts[i]
		if to, ok := times[b.task.Component.ID]; ok {
			b.last = to
			b.tell(to)
		}
	}
}

// Resume resumes the delivery of watermarks.
func (k *Keeper) Resume() {
	if k == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.stopped = false
}

// Lock blocks the delivery of watermarks until unlock is called, so that all tasks of a bolt have the same one.
func (k *Keeper) Lock() {
	if k != nil {
		k.mu.Lock()
	}
}

// Unlock ends what lock has begun.
func (k *Keeper) Unlock() {
	if k != nil {
		k.mu.Unlock()
	}
}

// LastWatermark returns the latest watermark of this worker's spouts upstream of a bolt. A run can end before the bolt has got it.
func (k *Keeper) LastWatermark(bolt string) int64 {
	last, before := int64(math.MinInt64), k.plan.SpoutsBefore(bolt)
	for _, l := range k.spouts {
		if l.watermarks != nil && slices.Contains(before, l.task.ID) {
			last = max(last, l.tracker.Watermark())
		}
	}
	return last
}
