// Package changeform has the forms in which the steps of flows want the changes of a query's result, instead of rows with an operation. It only logs on request.
package changeform

import (
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"slices"
)

// Option is the option of the bolt sql that has its Form.
const Option = "form"

// Form is a form of changes. The zero value is that of SQL, which this package does not write.
type Form string

const (
	// Changes has a tuple with the old and the new row for each change, except for those that a snapshot causes.
	Changes Form = "changes"
	// AllChanges is Changes with those of a snapshot.
	AllChanges Form = "all_changes"
	// Counts has each new row, whose last column is a count. A deleted row has the count 0.
	Counts Form = "counts"
)

// Names returns those of all forms.
func Names() []string { return []string{string(Changes), string(AllChanges), string(Counts)} }

// IsEvents reports whether no tuple of the form replaces another.
func (f Form) IsEvents() bool { return f == Changes || f == AllChanges }

// Columns returns the columns of the form for those of a result.
func (f Form) Columns(result []value.Field) []value.Field {
	if !f.IsEvents() {
		return result
	}
	row := value.Type{Kind: value.Struct, Fields: result}
	return []value.Field{
		{Name: rowkind.Operation, Type: value.Text.Type()}, {Name: "old", Type: row}, {Name: "new", Type: row}, {Name: "initial", Type: value.Boolean.Type()},
	}
}

// Fields returns the names of Columns.
func (f Form) Fields(result []value.Field) (names []string) {
	for _, c := range f.Columns(result) {
		names = append(names, c.Name)
	}
	return names
}

// Writer makes the tuples of a form.
type Writer struct {
	Form    Form
	Columns []value.Field // of the result
	// Key has the columns by which a delete and an insert are one update; nil: there are none.
	Key []int
	// FromSnapshot says that a row of a snapshot has caused the changes.
	FromSnapshot bool
	// Lacked has the columns whose former values are not known where they are null, as after a migration. They count as unchanged, or its
	// backfill would make an event for each row.
	Lacked []string
	// Replaced is Lacked for columns whose former values are those of another column.
	Replaced []string
	// Doubts gets the changes that lack the old value of one of these columns. It is only needed with them.
	Doubts *Doubts
}

// Write emits the tuples for the changes of one step, the deletes first.
func (w *Writer) Write(changes []operator.Change, emit func(values []any, deletes bool)) {
	if w.Form == Changes && w.FromSnapshot {
		return
	}
	updates := w.pair(changes)
	w.fillLacked(updates)
	for _, deletes := range [...]bool{true, false} {
		for _, u := range updates {
			if (u.after == nil) == deletes && !u.isVoid() {
				emit(w.values(u), deletes)
			}
		}
	}
}

// update has the versions of a row; nil: the row does not exist.
type update struct{ before, after value.Row }

func (u update) isVoid() bool {
	if u.before == nil || u.after == nil {
		return u.before == nil && u.after == nil
	}
	return string(value.AppendRow(nil, u.before)) == string(value.AppendRow(nil, u.after))
}

// pair returns an update at the place of the first change of each row.
func (w *Writer) pair(changes []operator.Change) []update {
	updates := make([]update, len(changes))
	var firsts []int
	if w.Key != nil {
		firsts = operator.Firsts(nil, changes, w.Key)
	}
	for i, c := range changes {
		u := &updates[i]
		if firsts != nil {
			u = &updates[firsts[i]]
		}
		if c.Sign > 0 {
			u.after = c.Row
		} else {
			u.before = c.Row
		}
	}
	return updates
}

func (w *Writer) fillLacked(updates []update) {
	if len(w.Lacked)+len(w.Replaced) == 0 {
		return
	}
	for i := range updates {
		if fields := w.fill(&updates[i]); fields != nil {
			w.Doubts.Add(fields, updates[i].after, w.Key)
		}
	}
}

// fill gives the old row of an update the new values of the columns that it lacks, and returns the names of those that are in doubt.
func (w *Writer) fill(u *update) (doubtful []string) {
	if u.before == nil || u.after == nil {
		return nil
	}
	for column, c := range w.Columns {
		isLacked, isReplaced := slices.Contains(w.Lacked, c.Name), slices.Contains(w.Replaced, c.Name)
		if lacksOldValue := isReplaced || isLacked && u.before[column] == nil; !lacksOldValue {
			continue
		}
		u.before = slices.Clone(u.before)
		if u.before[column] = u.after[column]; u.after[column] != nil { // the caller has noted a null
			doubtful = append(doubtful, c.Name)
		}
	}
	return doubtful
}

func (w *Writer) values(u update) []any {
	operation := "update"
	if u.before == nil {
		operation = "insert"
	} else if u.after == nil {
		operation = "delete"
	}
	if w.Form.IsEvents() {
		return []any{operation, w.object(u.before), w.object(u.after), w.FromSnapshot}
	}
	var exporter value.Exporter
	if u.after == nil {
		return append(exporter.Append(nil, u.before[:len(u.before)-1]), int64(0))
	}
	return exporter.Append(nil, u.after)
}

func (w *Writer) object(row value.Row) any {
	if row == nil {
		return nil
	}
	object := make(map[string]any, len(w.Columns))
	for i, c := range w.Columns {
		object[c.Name] = value.Export(row[i])
	}
	return object
}
