package history

import (
	"encoding/json"
	"strings"

	"github.com/gstorm/gstorm"
)

// The options of a spout that loads a table again by difference. gstorm sets all but the first two.
const (
	ReloadOption      = "reload"
	ReloadEveryOption = "reload_every"
	// ReloadKeyOption has the fields of the table's key. Only a spout with this option is a Reloader.
	ReloadKeyOption = "reload_key"
	// AppendingReadersOption has the queries whose state can't retract a row.
	AppendingReadersOption = "appending_readers"
	// OutdatedReadersOption has the names for --rebuild of the queries that can't either, but only because a release has stored their state.
	OutdatedReadersOption = "outdated_readers"
)

// LogKeyOption has the key of a table whose files are a log of changes, and are not loaded again. gstorm sets it for the spouts of LogReaders.
const LogKeyOption = "log_key"

// LogReaders are the built-in spouts that have LogKeyOption.
var LogReaders = []string{"csv", "json_lines", "s3"}

// Reloader is a built-in spout that loads a table again by difference. It has a stored value for each row, as a gstorm.Keeper has, and
// implements spill.Keeper. After gstorm.ErrFinished it has emitted the current table, and a further call of Next looks for a newer one.
type Reloader interface {
	gstorm.Positioned
	// Prepare is called before Open.
	Prepare(Reloading)
	// Busy reports whether the last call of Next has made progress, also if it has emitted nothing.
	Busy() bool
	// SaveState is that of gstorm.Keeper. Its keys begin with RowKeyPrefix.
	SaveState(put func(key string, value json.RawMessage)) error
	// RestoreState is that of gstorm.Keeper. It is called after Seek.
	RestoreState(key string, value json.RawMessage) error
}

// Reloading is what a Reloader has to know of its run.
type Reloading struct {
	// Watches says that Next may be called after gstorm.ErrFinished.
	Watches bool
	// Repair is the flags that compute all results of the spout again.
	Repair string
	// OnlyLookedUp says that all its consumers are lookups, which never need that.
	OnlyLookedUp bool
}

// RowKeyPrefix begins the keys of a Reloader's values, which tells them from offsets.
const RowKeyPrefix = `["reload",`

// IsRowKey reports whether a stored value of a spout is one of a Reloader, and no offset.
func IsRowKey(key string) bool { return strings.HasPrefix(key, RowKeyPrefix) }
