// Package rowkind has what a built-in bolt declares about its rows: whether they are events or a table, and whether later input can
// revise the results of its windows. Package tables passes that through a topology.
package rowkind

import (
	"slices"
	"time"
)

// Outline describes the default stream of a bolt. The zero value is for events.
type Outline struct {
	// Table says that rows replace or delete earlier ones.
	Table bool
	// Key has the fields that identify a row; nil: none are known to. It is empty if there is at most one row.
	Key []string
	// Filters says of a bolt without state that the number of its results for a row depends on the row's values.
	Filters bool
	// Nets says that the bolt can emit net changes.
	Nets bool
	// DropsLate says of a bolt without Window that an interval join leaves out late rows.
	DropsLate bool
	// InputKeys has for each input the fields by which its rows replace earlier ones; nil, also as an element: they only append.
	InputKeys [][]string
	// Window is nil unless the rows derive from windows of event time in this bolt, or from a join with allowed lateness.
	Window *Window
}

// Window describes the results of windows.
type Window struct {
	// Bounds are the fields of which each identifies the window.
	Bounds []string
	// Fixed are the fields that no further row of the window and its group can change, including Bounds.
	Fixed []string
	// Longest is the length of its longest window; 0: it is not known.
	Longest time.Duration
	// DiffersByDay says that no two windows begin on the same day, so that a DATE which a step computes from a result can identify it.
	DiffersByDay bool
	// Most is the highest Revision that the bolt can have without a declaration, or Always if it has one.
	Most Revision
	// Obstacle is a clause that says why Most is Never or AfterEnd.
	Obstacle string
	// Ordered says that another operator of the bolt leaves out the rows before the watermark.
	Ordered bool
	// Filters says that the bolt can drop a result that it has emitted with fewer rows.
	Filters bool
	// Appends says that late rows only add results, as in an inner join.
	Appends bool
	// Deletes says that the results are changes, whose last field is Operation.
	Deletes bool
	// Replaces says that a second, partial result of a window would take the place of the first, instead of adding to an aggregate or being another session.
	Replaces bool
}

// Revision says when a bolt emits the result of a window again. It is the value of gstorm.TimeRevises.
type Revision string

// Each revision includes those before it.
const (
	Never    Revision = ""
	AfterEnd Revision = "after-end" // if a later run has rows for a window that only the end of the input has closed
	Filtered Revision = "filtered"  // as AfterEnd, but a filter follows, so the first result may stay
	WhenLate Revision = "when-late" // for a row within the allowed lateness, if the run has checkpoints
	Always   Revision = "always"    // also without checkpoints, because the user has declared the lateness
)

// Guarded is Never for a bolt whose partial result would overwrite a row of a table. So rows for a window that the end of an earlier input has closed are late.
const Guarded Revision = "guarded"

// HasSessions is the Window.Obstacle of sessions.
const HasSessions = "its sessions have no allowed lateness; a row that is less late can split its session"

// MessageKey is the field in which a query passes the columns of its Outline.Key to a broker.
const MessageKey = "message key"

// Operation is the field of a change that says whether it is an insert or a delete.
const Operation = "operation"

// Old is the field of a change that has its row before an update or delete, as an object.
const Old = "old"

// OldOption is the option of the spout postgres_changes that says which columns its consumers need in Old.
const OldOption = "old_columns"

// The values of OldOption.
const (
	AllColumns = "all"
	KeyColumns = "key"
)

// IsNote reports whether an object in Old is no row, but the text that a truncate of a partition, a mark, a sweep or a definition has there.
func IsNote(old map[string]any) bool {
	if len(old) != 1 {
		return false
	}
	return slices.ContainsFunc([]string{"partition", MarkID, Schema}, func(name string) bool {
		_, isText := old[name].(string)
		return isText
	})
}

// Other fields of a change that are no columns of its row.
const (
	// TruncatedPartition names the partition of a truncate that has left others alone.
	TruncatedPartition = "truncated_partition"
	// SnapshotRow is true if the change is a part of a snapshot.
	SnapshotRow = "snapshot_row"
	// UnchangedColumns lists the long (TOAST) values that an update has not sent. A table takes them from the row that the update replaces.
	UnchangedColumns = "unchanged_columns"
	// ServerTime is the time of a commit by the database's clock, in milliseconds. For a row that a rebuild reads again it is the time of that
	// read, and for the rows of other snapshots null. A rebuild's snapshot already has the changes up to its latest time.
	ServerTime = "server_time_ms"
)

// One of these and the name of a field are an element of UnchangedColumns while a table lacks the former values of that field.
const (
	LackedPrefix   = "gstorm.lacked:"   // the table has null for it, unless its column was renamed
	ReplacedPrefix = "gstorm.replaced:" // the table may have the values of the column that it has replaced
)

// ReplacesChanges is an element of UnchangedColumns in a MarkRows whose snapshot takes the place of changes that were not emitted.
const ReplacesChanges = "gstorm.replaces_changes"

// ReloadOperation is the last field of a spout that loads a table again by difference. It is no column either.
const ReloadOperation = "reload_operation"

// The values of ReloadOperation.
const (
	ReloadInsert   = "insert"   // a new row, or one that was appended to a file, where it may replace another
	ReloadSnapshot = "snapshot" // a row of the first load from a database, or of its load for a rebuild
	ReloadUpdate   = "update"
	ReloadDelete   = "delete" // only the key has values
	// ReloadRestart has no values. The spout does not know which rows it has emitted before, and all rows follow.
	ReloadRestart = "restart"
	// ReloadRepeat is a row that a consumer may have counted before, in this or another version. Only tables take it.
	ReloadRepeat = "repeat"
)

// The values of Operation by which a spout of captured changes loads a table again by difference. Only consumers that know them get them.
const (
	// Reloaded is a row of the table. It is an insert that may repeat the row that the consumer has.
	Reloaded = "reload"
	// MarkRows begins a mark and sweep: from now on, the consumer marks each row that it gets. It has no row, and old has MarkID.
	MarkRows = "reload_mark"
	// SweepRows deletes the rows that were not marked. It has the same MarkID.
	SweepRows = "reload_sweep"
	// MarkID is the member of the field old that identifies a mark and sweep.
	MarkID = "reload"
	// Schema has no row. The member of old with this name has the table's definition, for a sink that follows it.
	Schema = "schema"
)

// CascadingDelete is the Operation of a delete whose foreign keys have changed other rows without a change in the log. Only sinks get it,
// after a Schema that names these foreign keys.
const CascadingDelete = "delete_cascade"

// CascadesOption is the option of the spout mysql_changes that says how its consumers get the changes by foreign keys.
const CascadesOption = "cascades"

// The values of CascadesOption. Without one, it is ReloadCascades.
const (
	RepeatCascades = "repeat" // the sinks repeat those of deletes where they can, and otherwise it is like ReloadCascades
	ReloadCascades = "reload" // the changed tables are loaded again by difference
	IgnoreCascades = "ignore"
)

// NewSnapshotOption is the option of a spout of captured changes that says what its consumers get of a new snapshot.
const NewSnapshotOption = "new_snapshot"

// The values of NewSnapshotOption.
const (
	AfterTruncate = "truncate"
	ByDifference  = "difference"
	NoSnapshot    = "none"
)

// IsColumn reports whether a field of a change belongs to its row.
func IsColumn(field string) bool {
	return !slices.Contains([]string{Operation, TruncatedPartition, SnapshotRow, UnchangedColumns, ServerTime, ReloadOperation}, field)
}

// Upstream is Never for a deduplication before windows that take rows for longer than its own period. It has to know a duplicate for as long as these would count it.
const Upstream Revision = "upstream"
