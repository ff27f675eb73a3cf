package capture

import (
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/snapshotflag"
)

// Stop returns the permanent error of a spout whose changes no longer add up to the content of tables. It names them, the cause, and both ways to
// continue. cause is a clause such as "the column note was renamed", and tables are names from the option tables.
// With --accept-loss, Stop logs a warning and returns nil: the spout adopts the source as it is now.
func Stop(task *gstorm.TaskContext, cause string, tables ...string) error {
	names := strings.Join(tables, ", ")
	if accepted, _ := task.Config[gstorm.AcceptLoss].(bool); accepted {
		task.Logger.Warn("change capture continues because of --accept-loss, and a copy may differ from its source", slog.String("tables", names), slog.String("cause", cause))
		return nil
	}
	return broker.Permanent(&history.StoppedError{Cause: fmt.Errorf("change capture of %s has stopped: %s. Start with %s to take a new snapshot, or with --accept-loss to continue without one",
		names, cause, snapshotflag.Flags(tables...))})
}

// NamesPartitions reports whether tuples with some metadata can tell the truncate of a partition from that of its table.
func NamesPartitions(metadata []string) bool {
	return slices.Contains(metadata, "truncated_partition") || slices.Contains(metadata, "old")
}
