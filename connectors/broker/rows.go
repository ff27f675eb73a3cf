package broker

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/keys"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// The operations of change data capture, and the values of its field operation.
const (
	Insert   = "insert"
	Update   = "update"
	Delete   = "delete"
	Truncate = "truncate"
)

// ChangeFields are the fields of a change that are no columns of its row.
var ChangeFields = []string{"operation", "old", "unchanged"}

// Row is what a tuple does to a table.
type Row struct {
	Operation string   // Insert, unless the option changes is set
	Columns   []string // that are written
	Values    []any
	Unchanged []string // columns that an update leaves alone
	Key       []any    // of an update or delete: the values of the option upsert that the row has before it
	Rekeyed   bool     // an update changes them
	Reloaded  bool     // it is an insert that may repeat the row that the table has
	Cascades  bool     // it is a delete whose foreign keys the sink has to follow
	MarkID    string   // of the operations rowkind.MarkRows and rowkind.SweepRows, which have no row
}

// ReadRow returns the row of a tuple, as the values of ColumnOptions configure.
func ReadRow(v catalog.Values, t *gstorm.Tuple) (Row, error) {
	r := Row{Operation: Insert, Columns: v.Texts("fields")}
	if v.Bool("changes") {
		return r, r.readChange(v.Texts("upsert"), t)
	}
	if len(r.Columns) == 0 {
		r.Columns = t.Source.Fields
	}
	r.Values = make([]any, len(r.Columns))
	for i, name := range r.Columns {
		var err error
		if r.Values[i], err = t.Value(name); err != nil {
			return r, err
		}
	}
	r.Values = packed.PortableValues(r.Values)
	return r, nil
}

// inValue reports whether changes with some fields have their rows as objects in the field value.
func inValue(fields gstorm.Fields, key []string) bool {
	return fields.Contains("value") && !slices.ContainsFunc(key, fields.Contains)
}

func (r *Row) readChange(key []string, t *gstorm.Tuple) error {
	values, err := t.Decode()
	if err != nil {
		return err
	}
	row := map[string]any{}
	for i, name := range t.Source.Fields[:min(len(values), len(t.Source.Fields))] {
		row[name] = packed.Portable(values[i])
	}
	r.Operation, _ = row["operation"].(string)
	old, _ := row["old"].(map[string]any)
	switch r.Operation {
	case rowkind.Reloaded:
		r.Operation, r.Reloaded = Insert, true
	case rowkind.CascadingDelete:
		r.Operation, r.Cascades = Delete, true
	case rowkind.MarkRows, rowkind.SweepRows:
		if r.MarkID, _ = old[rowkind.MarkID].(string); r.MarkID != "" {
			r.Columns = nil
			return nil
		}
	}
	if !slices.Contains([]string{Insert, Update, Delete, Truncate}, r.Operation) {
		return fmt.Errorf("the operation %v is none of insert, update, delete and truncate", row["operation"])
	}
	unchanged, _ := row["unchanged"].([]any)
	all := slices.DeleteFunc(slices.Clone(t.Source.Fields), func(name string) bool { return slices.Contains(ChangeFields, name) })
	if inValue(t.Source.Fields, key) {
		row, _ = row["value"].(map[string]any)
		all = slices.AppendSeq(make([]string, 0, len(row)), maps.Keys(row))
		slices.Sort(all)
	}
	if len(r.Columns) > 0 {
		all, r.Columns = r.Columns, nil
	}
	r.Columns, r.Values = slices.Grow(r.Columns, len(all)), slices.Grow(r.Values, len(all))
	for _, name := range all {
		if r.Operation == Insert && slices.Contains(unchanged, any(name)) { // Debezium sends a change of the key as a delete and an insert
			return fmt.Errorf("the insert lacks the value of %q, as after a change of the key: give the table REPLICA IDENTITY FULL, and update the row in the source", name)
		}
		if value, has := row[name]; has && !slices.Contains(unchanged, any(name)) {
			r.Columns, r.Values = append(r.Columns, name), append(r.Values, value)
		} else {
			r.Unchanged = append(r.Unchanged, name)
		}
	}
	if r.Operation == Truncate && old != nil {
		return fmt.Errorf("only the partition %v was truncated, and its rows are unknown: delete them from the copy, and drop this dead letter", old["partition"])
	} else if r.Operation == Truncate {
		return nil
	}
	var after []any
	for _, name := range key {
		before := old[name]
		if before == nil {
			before = row[name]
		}
		if _, isNull := row[name]; before == nil && isNull && r.Operation != Delete {
			return fmt.Errorf("the key column %q is null, which a primary key can't be: give it a default first, with COALESCE or map, or filter such rows out", name)
		}
		if _, isNull := row[name]; before == nil && isNull && old == nil {
			return fmt.Errorf("the delete has null in the key column %q. If that is its key, it has no row to delete, and can be dropped; "+
				"if it is captured, use the primary key of the source table, or give that table REPLICA IDENTITY FULL", name)
		}
		if before == nil {
			return fmt.Errorf("the %s has no value for the key column %q: use the primary key of the source table, or give that table REPLICA IDENTITY FULL", r.Operation, name)
		}
		r.Key, after = append(r.Key, before), append(after, row[name])
	}
	from, err := keys.Append(nil, r.Key)
	to, _ := keys.Append(nil, after) // the sink reports a value that can't be written
	r.Rekeyed = string(from) != string(to)
	return err
}

// Set returns the positions in Columns of what an update sets, for a table with the columns key.
func (r *Row) Set(key []string) (positions []int) {
	for i, name := range r.Columns {
		if r.Rekeyed || !slices.Contains(key, name) {
			positions = append(positions, i)
		}
	}
	return positions
}
