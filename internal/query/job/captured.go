package job

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// capturedFields has the places of the fields that change capture adds to the rows of an input; -1: it lacks one.
type capturedFields struct{ snapshot, unchanged, serverTime int }

func capturedFieldsOf(fields gstorm.Fields) capturedFields {
	return capturedFields{fields.Index(rowkind.SnapshotRow), fields.Index(rowkind.UnchangedColumns), fields.Index(rowkind.ServerTime)}
}

// want marks these fields as needed.
func (c capturedFields) want(wanted []bool) {
	for _, place := range []int{c.snapshot, c.unchanged, c.serverTime} {
		if place >= 0 {
			wanted[place] = true
		}
	}
}

// valueAt returns nil for a place that the values lack, as those of an older dead letter may.
func valueAt(values []any, place int) any {
	if place < 0 || place >= len(values) {
		return nil
	}
	return packed.Portable(values[place])
}

// noteOrigin sets fromSnapshot for the values of a tuple and its row. It removes the mark from the answer of a call.
//
// A rebuild or a new query reads a captured table as it is now, and then gets the backlog of the spout, which is older. The table ends right,
// but goes back in time meanwhile. So such an outdated change counts as a part of the snapshot, and makes no event.
func (q *query) noteOrigin(input int, values []any, row value.Row) (isOutdated bool) {
	makesEvents, fields := q.form.IsEvents(), q.captured[input]
	if q.stage.Inputs[input].Table == nil && makesEvents {
		passed, _ := row[1].(string)
		row[1], q.fromSnapshot = strings.CutPrefix(passed, callrow.SnapshotMark)
		return false
	}
	if fields.snapshot < 0 {
		q.fromSnapshot = false
		return false
	}
	isSnapshot := valueAt(values, fields.snapshot) == true
	at, isTimed := value.Import(valueAt(values, fields.serverTime)).(int64)
	if isSnapshot && isTimed {
		q.replayEnd = max(q.replayEnd, at)
		if makesEvents {
			q.flow.ReplayEnd = max(q.flow.ReplayEnd, at)
		}
	}
	isOutdated = isTimed && at <= max(q.replayEnd, q.flow.ReplayEnd)
	q.fromSnapshot = makesEvents && (isSnapshot || isOutdated)
	return isOutdated
}

// unchangedColumns returns the last value of a change for operator.Upserts: the places of the columns that the values of a tuple lack.
func (q *query) unchangedColumns(input int, values []any, isOutdated bool) any {
	names, _ := valueAt(values, q.captured[input].unchanged).([]any)
	if len(names) == 0 {
		return nil
	}
	var columns []any
	for column, field := range inputFields(q.stage.Inputs[input]) {
		if slices.Contains(names, any(field)) {
			columns = append(columns, int64(column))
		}
	}
	if isOutdated {
		columns = append(columns, operator.Outdated)
	}
	return columns
}
