// Package captured reads the fields that change capture and reloads add to the tuples of a query's input. It is pure.
package captured

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// Fields has the places of these fields in one input.
type Fields struct{ snapshot, unchanged, serverTime, reload int } // -1: it lacks one

// FieldsOf returns those of an input, which may have none of them.
func FieldsOf(fields gstorm.Fields) Fields {
	return Fields{fields.Index(rowkind.SnapshotRow), fields.Index(rowkind.UnchangedColumns), fields.Index(rowkind.ServerTime), fields.Index(rowkind.ReloadOperation)}
}

// Want marks these fields as needed.
func (f Fields) Want(wanted []bool) {
	for _, place := range []int{f.snapshot, f.unchanged, f.serverTime, f.reload} {
		if place >= 0 {
			wanted[place] = true
		}
	}
}

// IsReloaded reports whether the tuples are those of a table that is loaded again by difference.
func (f Fields) IsReloaded() bool { return f.reload >= 0 }

// ReloadOperation returns that field of the values of a tuple; nil: they lack it.
func (f Fields) ReloadOperation(values []any) any { return valueAt(values, f.reload) }

// MarksSnapshots reports whether the tuples say if they are of a snapshot.
func (f Fields) MarksSnapshots() bool { return f.snapshot >= 0 }

// IsSnapshot reports whether the values of a tuple are those of a snapshot's row.
func (f Fields) IsSnapshot(values []any) bool { return valueAt(values, f.snapshot) == true }

// ServerTime returns the field rowkind.ServerTime, and whether it has a time.
func (f Fields) ServerTime(values []any) (at int64, isTimed bool) {
	at, isTimed = value.Import(valueAt(values, f.serverTime)).(int64)
	return at, isTimed
}

// Unchanged returns the last value of a change for operator.Upserts: the places of the columns that the values of a tuple lack, or nil.
// columns is only called if they lack one.
func (f Fields) Unchanged(values []any, columns func() []string, isOutdated bool) any {
	names, _ := valueAt(values, f.unchanged).([]any)
	if len(names) == 0 {
		return nil
	}
	var places []any
	for place, column := range columns() {
		if slices.Contains(names, any(column)) {
			places = append(places, int64(place))
		}
	}
	if places == nil {
		return nil
	}
	if isOutdated {
		places = append(places, operator.Outdated)
	}
	return places
}

// Lacked returns the fields that the values of a tuple name by rowkind.LackedPrefix and by rowkind.ReplacedPrefix.
func (f Fields) Lacked(values []any) (lacked, replaced []string) {
	names, _ := valueAt(values, f.unchanged).([]any)
	for _, name := range names {
		text, _ := name.(string)
		if field, isLacked := strings.CutPrefix(text, rowkind.LackedPrefix); isLacked {
			lacked = append(lacked, strings.Clone(field))
		} else if field, isReplaced := strings.CutPrefix(text, rowkind.ReplacedPrefix); isReplaced {
			replaced = append(replaced, strings.Clone(field))
		}
	}
	return lacked, replaced
}

// ReplacesChanges reports whether the values of a tuple have rowkind.ReplacesChanges.
func (f Fields) ReplacesChanges(values []any) bool {
	names, _ := valueAt(values, f.unchanged).([]any)
	return slices.Contains(names, any(rowkind.ReplacesChanges))
}

// valueAt returns nil for a place that the values lack, as those of an older dead letter may.
func valueAt(values []any, place int) any {
	if place < 0 || place >= len(values) {
		return nil
	}
	return packed.Portable(values[place])
}
