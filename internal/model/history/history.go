// Package history has what a rebuild needs of connectors: a source that reads its past again, and a sink that deletes obsolete rows.
package history

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"math"

	"github.com/gstorm/gstorm"
)

// Range is the past of a source: everything from its beginning up to the offsets of a checkpoint.
type Range struct {
	// Cut has the offsets of all tasks of the spout, as gstorm.Positioned has returned them. A partition without one has no past.
	Cut map[string]json.RawMessage `json:"cut"`
	// Table says that each record replaces the one with its key. A source may then read beyond the cut, and compaction is no loss.
	Table bool `json:"table,omitempty"`
}

// Extent is what a source still has of a Range.
type Extent struct {
	// Records and Bytes are estimates of what will be read; 0: unknown.
	Records, Bytes int64
	// Missing has a clause for each part that is gone, such as "retention has deleted the offsets 0 to 99 of orders/0".
	Missing []string
	// IsInSource says that the present options of the spout are known to match all that it has read.
	IsInSource bool
	// AnyEdited is one of these parts that is a file which is still there in another version, so it need not be old; "": none is.
	AnyEdited string
	// Edited is the earliest of those files, and EditedUntil the latest time that its rows had, in milliseconds since 1970: their event time, or
	// else that of the file. "" and 0: no such time is known.
	Edited      string
	EditedUntil int64
	// GoneUntil is the latest time that the other parts can have, in milliseconds since 1970; 0: it is not known.
	GoneUntil int64
	// GoneWritten is when the last of the oldest files that are gone was written, in the same unit, if GoneUntil is not known.
	// It is 0 too if all these files were written at about the time of one that is left, as after a copy of all.
	GoneWritten int64
	// Latest is the latest event time of what is left, in the same unit; 0: it is not known.
	Latest int64
	// LastWritten is when the newest of the files that are left was written, in the same unit; 0: it is not known.
	LastWritten int64
	// Hole is a clause about the latest of these parts that is newer than one which is left, so that retention has not removed it; "": there is none.
	// HoleWritten is when that part was last written, in milliseconds since 1970.
	Hole        string
	HoleWritten int64
	// HasExpired says that some of these parts are older than all that is left.
	HasExpired bool
	// Removed has a clause for each file that a spout would not read after a reset, not even in an edited version.
	Removed []string
	// Lost describes these files, and Expired those among them that are no holes; nil: there are none.
	Lost, Expired *LostFiles
	// Unread has the files with lines after the range, and New those among them that the range lacks altogether.
	Unread, New []string
	// KnowsUnread says that these two lists are complete. The source is a Postponer then.
	KnowsUnread bool
	// Snapshot says that the source has the current rows of a table in place of its changes.
	Snapshot bool
	// HasRead reports whether a spout with some offsets has emitted all changes before the survey; nil: the source has no such changes.
	HasRead func(offsets map[string]json.RawMessage) bool
}

// String returns how much will be read, such as "about 1200 records".
func (e Extent) String() string {
	switch {
	case e.Snapshot && e.Records > 0:
		return fmt.Sprintf("a snapshot of about %d rows", e.Records)
	case e.Snapshot:
		return "a snapshot"
	case e.Records > 0:
		return fmt.Sprintf("about %d records", e.Records)
	case e.Bytes > 0:
		return fmt.Sprintf("about %d bytes", e.Bytes)
	}
	return "the history"
}

// Source is a built-in spout that can read a Range while another instance continues after it. Both together emit each record once.
type Source interface {
	gstorm.Positioned
	// Replay is called before Open. The spout then has one task and checkpoints, emits the range whatever its option start says, and
	// returns gstorm.ErrFinished. It changes nothing in its server, and its own offsets resume the replay. A part that is gone is
	// passed to gstorm.TaskContext.Missing. Replay does no I/O; its error says why a spout with these options has no past.
	Replay(r Range) error
	// Survey is called after Replay on an instance that is never opened. It only reads metadata.
	Survey(ctx context.Context, task *gstorm.TaskContext) (Extent, error)
	// Replayed returns which fraction of the range has been emitted, also by earlier runs; -1: unknown. It is called between calls of Next.
	Replayed() float64
}

// Postponer is a built-in spout that can leave out files for a run.
type Postponer interface {
	// Postpone is called before Open, with the files of an Extent.New.
	Postpone(files []string)
}

// Pruner is a built-in sink that upserts, and can delete the rows of its target that a result no longer has.
type Pruner interface {
	// PruneKey returns the fields that identify a row of the target; nil: a sink with these options can't prune. It does no I/O.
	PruneKey() []string
	// Prune deletes each row whose key is that of none of the tuples, and returns how many. A tuple is one that the sink could get, with its
	// types converted, and is valid until the next one. If keep yields an error, nothing is deleted. A missing target has no rows.
	// Prune is called on an instance that is never opened, while the sink has nothing to write, and again after an error or a crash.
	// Rows before from stay, unless that is nil. Only the sinks of databases take one.
	Prune(ctx context.Context, task *gstorm.TaskContext, keep iter.Seq2[*gstorm.Tuple, error], from *Bound) (deleted int64, err error)
}

// Bound is the lowest value of a column with times or dates.
type Bound struct {
	Field string
	Value string // as in ISO 8601
	// HasNulls says that the rows without a value count as those from the bound on.
	HasNulls bool
}

// WithNulls returns a condition of SQL for the rows from the bound on, given one that compares a column with Value.
func (b *Bound) WithNulls(column, comparison string) string {
	if !b.HasNulls {
		return comparison
	}
	return "(" + comparison + " OR " + column + " IS NULL)"
}

// MissingTableError says that the target of a comparison does not exist.
type MissingTableError struct{ Table string }

// Error names the table.
func (e *MissingTableError) Error() string { return "there is no table " + e.Table }

// UnsupportedError says that a spout never has a past to read.
type UnsupportedError struct{ Cause error }

// Error returns a clause about the spout.
func (e *UnsupportedError) Error() string { return "it can't be read again: " + e.Cause.Error() }

// Replay calls Source.Replay of a spout. The error is an *UnsupportedError.
func Replay(spout gstorm.Spout, r Range) (Source, error) {
	source, can := spout.(Source)
	if !can {
		return nil, &UnsupportedError{errors.New("its source keeps no history")}
	}
	if err := source.Replay(r); err != nil {
		return nil, &UnsupportedError{err}
	}
	return source, nil
}

// PrunerOf returns a sink as a Pruner; nil: it can't prune.
func PrunerOf(sink gstorm.Bolt) Pruner {
	if pruner, is := sink.(Pruner); is && pruner.PruneKey() != nil {
		return pruner
	}
	return nil
}

// AnyTime is the Extent.EditedUntil of a file that concerns rows of any time.
const AnyTime = math.MaxInt64
