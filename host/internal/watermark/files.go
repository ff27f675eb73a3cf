package watermark

import (
	"math"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/progress"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// files implements eventtime.Files. Tuples advance the task's watermark as those of a single partition do, but only up to the bound of the
// other files. So a tuple costs nothing more, and no clock is involved.
type files struct {
	of      *Spout
	source  *gstorm.Source // of the default stream
	ceiling int64          // of the tracker while no file is read
	reading bool           // between Enter and Finish
	name    string         // of the file that is read
}

// newFiles returns nil unless the spout reads files, and has event times that a bolt depends on. It is called after newPartitions.
func newFiles(l *Spout, spout gstorm.Spout) *files {
	reader, ok := spout.(eventtime.FileSpout)
	fields := l.task.Component.Outputs[gstorm.DefaultStream].Fields
	if !ok || l.watermarks == nil || !l.config.Reader.In(fields) {
		return nil
	}
	f := &files{of: l, source: &gstorm.Source{Fields: fields}, ceiling: l.tracker.Ceiling}
	reader.SetFiles(f)
	return f
}

// active reports whether the tuples that are emitted are from files. It returns false for nil.
func (f *files) active() bool { return f != nil && f.reading }

// TimeOf implements eventtime.Files.
func (f *files) TimeOf(values []any) (int64, bool) {
	t := f.of.tracker
	at, err := f.of.config.Reader.Read(f.source.Fields, &gstorm.Tuple{Source: f.source, Values: values})
	return at, err == nil && progress.Moves(t.Present(t.Now()), at)
}

// Enter implements eventtime.Files.
func (f *files) Enter(name string, others int64) {
	if f.of.hasUnsortedVersions {
		others = math.MinInt64
	}
	f.reading, f.name, f.of.tracker.Ceiling = true, name, others
}

// AwaitsFinish implements eventtime.Files.
func (f *files) AwaitsFinish() bool { return f.of.hasUnsortedVersions }

// Latest implements eventtime.Files.
func (f *files) Latest(name string) int64 { return max(f.of.watermarks.marks.LatestOf(name), 0) }

// Replay implements eventtime.Files.
func (f *files) Replay(emit func()) {
	name, others := f.name, f.of.tracker.Ceiling
	f.name, f.of.tracker.Ceiling = "", math.MinInt64
	emit()
	f.name, f.of.tracker.Ceiling = name, others
}

// Forget implements eventtime.Files.
func (f *files) Forget(name string) { f.of.watermarks.forget(name) }

// Idle implements eventtime.Files.
func (f *files) Idle(part string) {
	if p := f.of.partitions; p != nil {
		p.parts.Drop(part)
	}
}

// Finish implements eventtime.Files. The latest tuple need not be from the file that was read last.
func (f *files) Finish() {
	if f.reading {
		f.reading, f.of.tracker.Ceiling = false, f.ceiling
		f.of.tracker.Reach(f.of.watermarks.marks.Latest())
	}
}
