package watermark

import (
	"encoding/json"
	"fmt"
	"math"
	"strconv"

	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/state"
)

// tupleWatermarks gives the tuples of a spout's task their watermarks (progress.Marks). It is used by the goroutine that emits, and
// by the coordinator while that is outside of the gate. All methods do nothing for nil.
type tupleWatermarks struct {
	of         *Spout
	marks      *progress.Marks
	partition  func() string // of the tuple that is being emitted; nil: the task has only one
	forgotten  []string      // partitions whose watermarks the next checkpoint deletes
	generation int32         // of the process whose tuples marks has seen
	progress   taskProgress
}

// newTupleWatermarks returns nil unless the spout has event times that a bolt depends on.
func newTupleWatermarks(l *Spout) *tupleWatermarks {
	if l.tracker.Origin == nil || l.config.Reader == nil || l.config.Static {
		return nil
	}
	return &tupleWatermarks{
		of: l, marks: progress.NewMarks(l.config.Lag.Milliseconds()),
		progress: taskProgress{stored: math.MinInt64, restored: map[int]map[int]int64{}},
	}
}

// Watermark records the tuple of a message and returns its watermark; 0: it has none. now is the tracker's time.
func (l *Spout) Watermark(m *tree.Message, at, now int64) int64 {
	w := l.watermarks
	if w == nil || at == 0 || acker.IsCall(at) || m.Replay() {
		return 0
	}
	if m.Generation != w.generation {
		if w.generation = m.Generation; !w.of.spout.Resumes() { // the new process may begin anywhere
			w.marks = progress.NewMarks(w.of.config.Lag.Milliseconds())
		}
	}
	return l.mark(l.partition(), at, l.tracker.Present(now))
}

// MarkBlock is Watermark and Note for the rows of a block, which are from one partition. It sets the watermarks of their stamps.
func (l *Spout) MarkBlock(stamps []acker.Stamp, now int64) {
	if len(stamps) == 0 || stamps[0].Time == 0 { // all rows of a stream have an event time, or none
		return
	}
	now = l.tracker.Present(now)
	if l.watermarks != nil {
		partition := l.partition()
		for i := range stamps {
			if s := &stamps[i]; !acker.IsCall(s.Time) {
				s.Watermark = l.mark(partition, s.Time, now)
			}
		}
	}
	if p := l.partitions; p != nil {
		part := p.spout.Part()
		for i := range stamps {
			p.parts.Note(part, stamps[i].Time, now)
		}
	}
}

// partition returns the partition of the tuple that is being emitted.
func (l *Spout) partition() string {
	switch {
	case l.files.active():
		return l.files.name
	case l.watermarks.partition != nil:
		return l.watermarks.partition()
	}
	return ""
}

// mark records an event time of a partition, and returns its watermark. now is in milliseconds since 1970.
func (l *Spout) mark(partition string, at, now int64) int64 {
	mark := l.watermarks.marks.Note(partition, at, now)
	if l.hasUnsortedVersions { // a price may be announced for a later month
		return 0
	}
	if !progress.Moves(now, at) {
		l.vitals.ahead(at-now, now)
		l.warnOfFuture(at, now)
	}
	if at < mark && mark != 0 {
		l.vitals.disorder(mark-at+l.config.Lag.Milliseconds(), now)
	}
	return mark
}

// forget discards the watermark of a partition.
func (w *tupleWatermarks) forget(partition string) {
	if stored := w.marks.Forget(partition); stored {
		w.forgotten = append(w.forgotten, partition)
	}
}

// key returns the key of a partition in a checkpoint. A task's only partition has no name, and is another one if the number of
// tasks changes.
func (w *tupleWatermarks) key(partition string) string {
	if partition == "" {
		return fmt.Sprintf("[%d,%d]", w.of.task.Index, len(w.of.task.Component.TaskIDs))
	}
	key, _ := json.Marshal([]string{partition}) // strings can always be encoded
	return string(key)
}

// changes calls add with the partitions that have advanced. A spout without offsets does not resume where it was, and stores none.
func (w *tupleWatermarks) changes(now int64, add func(state.Change)) {
	if w == nil || !w.of.spout.HasOffsets() {
		return
	}
	for _, partition := range w.forgotten {
		add(state.Change{Component: w.of.task.Component.ID, State: state.Time, Key: w.key(partition), Written: now})
	}
	w.forgotten = nil
	w.progressChange(now, add)
	w.marks.Changes(func(partition string, latest int64) {
		add(state.Change{Component: w.of.task.Component.ID, State: state.Time, Key: w.key(partition), Value: strconv.AppendInt(nil, latest, 10), Written: now})
	})
}

// restore takes a value that changes has given at any task of the spout.
func (w *tupleWatermarks) restore(change *state.Change, latest int64) {
	if w == nil || change.Component != w.of.task.Component.ID {
		return
	}
	w.progress.restore(change.Key, latest)
	var name []string
	if change.Key == w.key("") {
		w.marks.Resume("", latest)
	} else if json.Unmarshal([]byte(change.Key), &name) == nil && len(name) == 1 {
		w.marks.Resume(name[0], latest)
		w.of.restored = max(w.of.restored, latest)
	}
}
