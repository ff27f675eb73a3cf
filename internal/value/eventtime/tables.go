package eventtime

// The roles of a bolt's inputs in the setting gstorm.Lookups.
const (
	Stream      = "stream"      // it is not looked up
	Versions    = "versions"    // it is looked up by its event times
	Table       = "table"       // its current rows are looked up
	Replaceable = "replaceable" // it is a Table that the bolt can empty, because nothing else derives from it
)

// TableInput says how an input of a TableBolt gets its rows. It is zero for one that is no table.
type TableInput struct {
	// Reloads says that this run delivers the whole table, so the bolt discards the stored rows.
	Reloads bool
	// Untimed says that the table is awaited, and that its tuples have the time of their emission.
	Untimed bool
	// Lags says that the table has the rows that a database had at its last load, while other spouts run on.
	Lags bool
}

// TableBolt is a built-in bolt with lookup tables. It gets no watermark until they are loaded.
type TableBolt interface {
	// AwaitTables is called after Open and before state is restored, if at all. loaded reports whether the bolt has got all that the sources of
	// its tables had when the run began. A watermark says so too, and may come first.
	AwaitTables(inputs []TableInput, loaded func() bool)
}

// VersionedBolt is a built-in bolt that keeps only the current version of each key of a table, unless it is told that the table is finite.
type VersionedBolt interface {
	// KeepVersions is called after Open and before state is restored, if at all. inputs says which ones keep all their versions.
	KeepVersions(inputs []bool)
}

// MissWarning is for the first tuple that a flow's lookup in a changing table drops. Which ones it drops depends on timing.
const MissWarning = "the lookup drops a tuple, because its table has no row with that key now. The row may be deleted already, or still be on its way " +
	"through the source or a function. To keep such tuples, give the join the option left, and call functions after it"

// NoVersionWarning is for the first row that a temporal join drops because its table has no version of that time.
const NoVersionWarning = "the temporal join drops a row, because its table has no version for that key and time. " +
	"If one is missing, add it to the table, and rebuild the results with --rebuild NAME. A left join keeps such rows"

// BackdatedWarning is for the first version of a temporal join's table that arrives after the join has passed the time from which it is valid.
const BackdatedWarning = "a row of the table is valid from a time that the temporal join has passed, so the results since then were computed without it. " +
	"To correct them, run the job with --rebuild NAME for each table after the join, and --since with that time. gstorm verify shows which rows differ, but not those of open windows"

// EmptyKeyWarning is for the first rows that a join pairs because their only key is an empty text.
const EmptyKeyWarning = "the join pairs rows whose key is an empty text, as that of an empty cell of CSV is. " +
	"If that stands for a missing value, make it null before the join, as nullif(COLUMN, '') does in SQL"
