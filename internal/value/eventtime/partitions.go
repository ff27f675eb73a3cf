package eventtime

import (
	"math"
	"time"
)

// Unknown is the bound of a file whose rows may have any event time, and Unbounded that of no file at all.
const (
	Unknown   = math.MinInt64
	Unbounded = math.MaxInt64
)

// Files is the host's side of a spout that reads several files, each of which is a partition. The bound of a file is the event time
// of one of its rows that was emitted, or of its first row: no later row of the file has a watermark before the bound minus the lag.
// Except for TimeOf, only the goroutine that emits may call the methods.
type Files interface {
	// TimeOf returns the event time of a tuple of the default stream. ok is false if it has none that can advance a watermark.
	TimeOf(values []any) (at int64, ok bool)
	// Enter says that the next tuples are from a file. others is the lowest bound of the other files that have rows left.
	Enter(name string, others int64)
	// Latest returns the latest event time that was emitted from a file, also by earlier runs; 0: there is none. The name is that of Enter,
	// of a partition, or "" if the spout has given neither.
	Latest(name string) int64
	// Replay calls emit, which emits a failed tuple of any file again.
	Replay(emit func())
	// Forget discards the watermark of a file that will never be read again.
	Forget(name string)
	// Idle says that the watermark need not wait for a partition of a gstorm.Partitioned spout, until it has another tuple.
	Idle(part string)
	// Finish says that all known files were read.
	Finish()
	// AwaitsFinish reports whether the watermark stands until Finish, so that a spout calls these methods also if it has only one file.
	AwaitsFinish() bool
}

// FileSpout is a spout that reads several files.
type FileSpout interface {
	// SetFiles is called before Open, if a bolt depends on the spout's event time.
	SetFiles(host Files)
}

// Growing is a gstorm.Partitioned spout whose source can get new partitions. They may have rows before the spout finds them, so the watermark
// only advances to where it was when the spout last knew all of them.
type Growing interface {
	// PartitionsKnown returns a moment such that Unread covers all partitions that existed then. ok is false if no new ones matter. waiting says
	// that the watermark waits for a later moment. The goroutine that emits calls it.
	PartitionsKnown(waiting bool) (at time.Time, ok bool)
}
