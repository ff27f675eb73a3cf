package host

import (
	"sync/atomic"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// timeConfig is what a component's configuration says about event time.
type timeConfig struct {
	reader *eventtime.Reader // nil: tuples have the time of their emission
	static bool              // gstorm.TimeStatic
	lag    time.Duration
	idle   time.Duration
	ahead  time.Duration // 0: no limit
}

// timedSpout is what watermarks need of a spout's task.
type timedSpout interface {
	// Emitted returns how many tuples it has emitted. Any goroutine may call it.
	Emitted() uint64
	// Resumes reports whether its next process continues at the offset of the last one.
	Resumes() bool
	// HasOffsets reports whether checkpoints store offsets of it.
	HasOffsets() bool
}

// spoutTime gives the tuples of a spout's task their event times and watermarks, and derives the watermark of the task. The goroutine
// that emits calls its methods.
type spoutTime struct {
	waiting  atomic.Bool // the spout emits nothing more, and only waits for trees to end
	heldBack atomic.Bool // it must not be asked for tuples, because it is too far ahead of other spouts

	task       *reporter
	spout      timedSpout
	tracker    *tracker
	config     timeConfig
	started    time.Time
	emptySince atomic.Int64     // since when the spout has had no tuple, as a duration since started; 0: it had one the last time
	freeFrom   uint64           // how many tuples it had emitted when it was last not too far ahead
	remote     gstorm.Remote    // nil: the source is always reachable
	partitions *partitions      // nil: each tuple moves the watermark
	watermarks *tupleWatermarks // nil: tuples have none
}

// addSpout registers a spout's task. If k is nil, the result gives no watermarks.
func (k *timekeeper) addSpout(task *reporter, spout timedSpout, t *tracker, config timeConfig) *spoutTime {
	l := &spoutTime{task: task, spout: spout, tracker: t, config: config}
	if k != nil {
		l.started, l.watermarks = k.started, newTupleWatermarks(l)
		k.spouts = append(k.spouts, l)
	}
	return l
}

// setSource has the watermark follow the partitions and outages that a spout in Go reports. It is called before the task runs.
func (l *spoutTime) setSource(spout gstorm.Spout) {
	l.remote, _ = spout.(gstorm.Remote)
	l.partitions = newPartitions(l, spout)
}

// polled records whether the spout has emitted a tuple when it was asked.
func (l *spoutTime) polled(emitted bool) { l.setEmpty(!emitted && !l.expectsTuples()) }

// eventTime returns the event time of a tuple that the spout emits; 0: the present.
func (l *spoutTime) eventTime(t *gstorm.Tuple) (int64, error) {
	if l.config.static {
		return eventtime.Beginning, nil
	}
	r := l.config.reader
	if l.tracker.origin == nil || r == nil || t.Source == nil || !r.In(t.Source.Fields) {
		return 0, nil
	}
	at, err := r.Read(t.Source.Fields, t)
	if err != nil {
		return 0, err
	}
	if at == 0 {
		at = 1 // 0 is the present, and a millisecond makes no difference
	}
	return at, nil
}

// expectsTuples reports whether a spout that has returned no tuple may have some all the same: its source is unreachable, or has lag.
func (l *spoutTime) expectsTuples() bool {
	return l.tracker.origin != nil && (l.remote != nil && !l.remote.Reachable() || l.partitions != nil && l.partitions.lagging)
}

// setEmpty records whether the spout had no tuple.
func (l *spoutTime) setEmpty(empty bool) {
	if !empty {
		if l.emptySince.Load() != 0 {
			l.emptySince.Store(0)
		}
	} else if l.tracker.origin != nil {
		l.emptySince.CompareAndSwap(0, max(int64(time.Since(l.started)), 1))
	}
}

// reportTime returns the watermark of the task.
func (l *spoutTime) reportTime() progress.Report {
	empty := l.emptySince.Load()
	idle := empty != 0 && time.Since(l.started)-time.Duration(empty) >= l.config.idle
	report := l.tracker.reportTime(idle)
	if l.waiting.Load() { // it emits nothing more
		report.Reached = progress.End
	}
	return report
}

// freeTuples is how many tuples a spout may emit while it is too far ahead in time. So few need little memory, and sources with long
// times between their tuples would otherwise wait for each other all the time. It is a variable for tests.
var freeTuples uint64 = 10_000

// setAhead records whether the spout is too far ahead. Only the timekeeper calls it.
func (l *spoutTime) setAhead(ahead bool) {
	emitted := l.spout.Emitted()
	if !ahead {
		l.freeFrom = emitted
	}
	held := emitted-l.freeFrom >= freeTuples
	if l.heldBack.Swap(held) && !held {
		l.tracker.signal()
	}
}
