package verify

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/gstorm/gstorm/internal/model/history"
)

// This file compares the records that a target has of its sink with the checkpoint, because a job does not start if they disagree.

// errOlderState is why a table is not compared if it has results of input that the checkpoint has not read.
var errOlderState = errors.New("its database has batches that are later than the checkpoint, so the state is an older copy, or another run writes it. " +
	"Put back the newest state; or run the job, which says how to continue from this one, and verify afterwards")

// checkRecords sets Output.isRestored. The error can be errOlderState.
func (v *verification) checkRecords(ctx context.Context, o *Output, result history.Result) error {
	for at, allowed := range v.writes.records {
		var writer [1]string
		if at.sink != o.id || json.Unmarshal([]byte(at.key), &writer) != nil {
			continue
		}
		last, err := result.Sink.(history.Comparer).LastBatch(ctx, result, writer[0])
		switch {
		case err != nil:
			return err
		case last < allowed.Least:
			o.isRestored = true
		case last > allowed.Most && !v.writes.hasLaterCheckpoint():
			return errOlderState
		}
	}
	return nil
}

// repairUncompared says how a table that was not compared gets the job's stored rows. If it shares the database of a restored table, the
// job only starts with that, so it is a part of the repair.
func (v *verification) repairUncompared() {
	database := func(o *Output) string {
		options := v.version.Component(o.id).Implementation.Options
		return fmt.Sprintln(options["url"], options["path"])
	}
	for _, o := range v.report.Outputs {
		isRestoredNeighbour := func(other *Output) bool { return other.isRestored && database(other) == database(o) }
		mayBeRestored := o.NotCompared != "" && !o.lacksTable && slices.ContainsFunc(v.report.Outputs, isRestoredNeighbour)
		switch {
		case mayBeRestored && o.storingSink != "":
			v.writeStoredRows(o)
		case mayBeRestored && o.hasGaps:
			v.report.IsRefused = true
			o.Notes = append(o.Notes, "its database was restored, so the repair does not start if this sink has lost a batch too. Restore its input, and verify again. "+
				"If that input is gone for good, run the repair from a savepoint, as its error says: the rows that this table has lost then stay missing")
		case mayBeRestored:
			o.Notes = append(o.Notes, "its database was restored, so the repair does not start if this sink has lost a batch too. "+
				"Then run the repair from a savepoint, as its error says: the rows that this sink has lost stay missing")
		case o.NotCompared != "" && o.storingSink != "" && !o.isComparableLater:
			o.Notes = append(o.Notes, fmt.Sprintf("if the table was edited by hand or restored, gstorm run with --reset-state %s writes the rows that the job has stored again", o.storingSink))
		}
	}
}

// writeStoredRows repairs a restored table from the job's state, which also has the rows whose input is gone.
func (v *verification) writeStoredRows(o *Output) {
	v.addRepair("--reset-state", o.storingSink)
	o.Notes = append(o.Notes, "its database was restored, so the repair writes the rows that the job has stored again. It deletes no extra row: verify again afterwards")
}
