package watermark

import (
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Config is what a component's configuration says about event time.
type Config struct {
	Reader *eventtime.Reader // nil: tuples have the time of their emission
	Static bool              // gstorm.TimeStatic
	Lag    time.Duration
	Idle   time.Duration
	Ahead  time.Duration // 0: no limit
}

// SpoutTask is what watermarks need of a spout's task.
type SpoutTask interface {
	// Emitted returns how many tuples it has emitted. Any goroutine may call it.
	Emitted() uint64
	// Resumes reports whether its next process continues at the offset of the last one.
	Resumes() bool
	// HasOffsets reports whether checkpoints store offsets of it.
	HasOffsets() bool
}

// Spout gives the tuples of a spout's task their event times and watermarks, and derives the watermark of the task. The goroutine
// that emits calls its methods.
type Spout struct {
	Waiting  atomic.Bool // the spout emits nothing more, and only waits for trees to end
	HeldBack atomic.Bool // it must not be asked for tuples, because it is too far ahead of other spouts, or lookups wait for their tables

	task       *report.Reporter
	spout      SpoutTask
	tracker    *tree.Tracker
	config     Config
	started    time.Time
	clock      *clock.Manual    // nil: the system's clock
	emptySince atomic.Int64     // since when the spout has had no tuple, as a duration since started; 0: it had one the last time
	vacant     atomic.Bool      // other tasks have all partitions of its source, so it is idle at once
	freeFrom   uint64           // how many tuples it had emitted when it was last not too far ahead
	remote     gstorm.Remote    // nil: the source is always reachable
	partitions *partitions      // nil: each tuple moves the watermark
	files      *files           // nil: the spout reads no files that are partitions
	watermarks *tupleWatermarks // nil: tuples have none
	clockWatch *clockWatch      // nil: there is nothing to warn of any more
	sawFuture  bool             // see warnOfFuture
	vitals     vitals
	loading    loading
	catching   catchingUp
	isTable    bool // lookups wait until it is loaded

	hasVersions bool  // see plan.Plan.OnlyFeedsVersions
	restored    int64 // the latest event time of its partitions in the last checkpoint; 0: none

	// hasUnsortedVersions says that the spout has the versions of a temporal join in files that end, such as a price list that is sorted by product. So none of them is late,
	// and the watermark waits for the last one.
	hasUnsortedVersions bool

	source *gstorm.Source // of the last tuple
	timed  bool           // its fields have an event time
	field  int            // the index of that; -1: it is no single field
	recent eventtime.Recent
}

// AddSpout registers a spout's task. If k is nil, the result gives no watermarks.
func (k *Keeper) AddSpout(task *report.Reporter, spout SpoutTask, t *tree.Tracker, config Config) *Spout {
	l := &Spout{task: task, spout: spout, tracker: t, config: config}
	if k != nil {
		l.started, l.clock, l.watermarks = k.started, k.clock, newTupleWatermarks(l)
		l.clockWatch = newClockWatch(k.plan, task, config.Reader)
		l.hasVersions = k.plan.Visible().OnlyFeedsVersions(task.Component.ID)
		original := task.Component.Visible() // of the reader of a rebuild
		l.hasUnsortedVersions = k.plan.Visible().FeedsVersions(original.ID) && original.EndsWithFiles()
		k.spouts = append(k.spouts, l)
		k.watchTable(l)
	}
	return l
}

// SetSource has the watermark follow the partitions and outages that a spout in Go reports. It is called before the task runs.
func (l *Spout) SetSource(spout gstorm.Spout) {
	l.remote, _ = spout.(gstorm.Remote)
	l.loading.source, _ = spout.(loader)
	l.partitions = newPartitions(l, spout)
	l.files = newFiles(l, spout)
}

// Polled records whether the spout has emitted a tuple when it was asked.
func (l *Spout) Polled(emitted bool) { l.SetEmpty(!emitted && !l.expectsTuples()) }

// EventTime returns the event time of a tuple that the spout emits; 0: the present.
func (l *Spout) EventTime(t *gstorm.Tuple) (int64, error) {
	if l.config.Static {
		return eventtime.Beginning, nil
	}
	r := l.config.Reader
	if l.tracker.Origin == nil || t.Source == nil {
		return 0, nil
	}
	if r != nil && t.Source != l.source {
		l.source, l.timed, l.field = t.Source, r.In(t.Source.Fields), r.Index(t.Source.Fields)
	}
	if !l.timed {
		if l.clockWatch != nil {
			l.watchClock(t)
		}
		return 0, nil
	}
	at, ok := int64(0), false
	if t.Packed != nil {
		text, _ := packed.String(t.Packed, l.field)
		at, ok = r.ReadISO(&l.recent, text)
	}
	if !ok {
		var err error
		if at, err = r.Read(t.Source.Fields, t); err != nil {
			return 0, withNearestKey(err, r, t)
		}
	}
	if at == 0 {
		at = 1 // 0 is the present, and a millisecond makes no difference
	}
	return at, nil
}

// expectsTuples reports whether a spout that has returned no tuple may have some all the same: its source is unreachable, or has lag.
func (l *Spout) expectsTuples() bool {
	return l.tracker.Origin != nil && (l.remote != nil && !l.remote.Reachable() || l.partitions != nil && l.partitions.lagging)
}

// SetEmpty records whether the spout had no tuple.
func (l *Spout) SetEmpty(empty bool) {
	if !empty {
		if l.emptySince.Load() != 0 {
			l.emptySince.Store(0)
		}
	} else if l.tracker.Origin != nil {
		l.emptySince.CompareAndSwap(0, max(int64(l.clock.Now().Sub(l.started)), 1))
	}
}

// ReportTime returns the watermark of the task.
func (l *Spout) reportTime() progress.Report {
	empty := l.emptySince.Load()
	idle := empty != 0 && l.clock.Now().Sub(l.started)-time.Duration(empty) >= l.config.Idle
	vacant := empty != 0 && l.vacant.Load()
	if idle {
		l.reachRestored()
	}
	report := l.tracker.ReportTime(idle || vacant)
	if l.Waiting.Load() || vacant { // it emits nothing more
		report.Reached = progress.End
	}
	return report
}

// reachRestored is called when no partition is waited for. The last run may have stopped while a quiet one still held the others back.
func (l *Spout) reachRestored() {
	if l.restored != 0 && l.partitions != nil {
		l.tracker.Reach(l.restored)
	}
}

// FreeTuples is how many tuples a spout may emit while it is too far ahead in time. So few need little memory, and sources with long
// times between their tuples would otherwise wait for each other all the time. It is a variable for tests.
var FreeTuples uint64 = 10_000

// setAhead records whether the spout is too far ahead, and whether it waits for lookup tables. Only the Keeper calls it.
func (l *Spout) setAhead(ahead, awaitsTables bool) {
	emitted := l.spout.Emitted()
	if !ahead || l.isTable && !l.Loaded() {
		l.freeFrom = emitted
	}
	held := awaitsTables || emitted-l.freeFrom >= FreeTuples
	if l.HeldBack.Swap(held) && !held {
		l.tracker.Signal()
	}
}
