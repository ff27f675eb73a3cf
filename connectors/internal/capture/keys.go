package capture

import (
	"log/slog"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// KeyOption returns the spouts' option primary_key.
func KeyOption() catalog.Option {
	return catalog.Option{Name: "primary_key", Type: catalog.Texts, Doc: "the columns by which the topology identifies rows, if they are not the table's primary key. " +
		"An update of one of them is emitted as a delete and an update, unless `metadata` has `old`. It defaults to the `PRIMARY KEY` that SQL declares, or to the `upsert` of a sink that gets the changes of the only table directly"}
}

// WarnOfSharedKey warns if the option primary_key, declared, includes none of a table's unique keys. Names are compared without their case.
func WarnOfSharedKey(task *gstorm.TaskContext, table string, declared []string, unique [][]string) {
	isUndeclared := func(column string) bool {
		return !slices.ContainsFunc(declared, func(name string) bool { return strings.EqualFold(name, column) })
	}
	if len(declared) > 0 && !slices.ContainsFunc(unique, func(key []string) bool { return !slices.ContainsFunc(key, isUndeclared) }) {
		task.Logger.Warn("the key of the sink or query is not unique in the table, or only at commits, so rows that share it overwrite each other: use the table's primary key",
			slog.String("table", table), slog.String("key", strings.Join(declared, ", ")))
	}
}

// KeyChanged is the cause for Stop after a change of the columns that identify a table's rows.
const KeyChanged = "its key has changed, so a copy or query needs the new key"

// Namesakes returns the other tables that have the name of one, in another schema or database. Tuples can't tell them apart, so the truncate
// of one empties the copy of all.
func Namesakes[T comparable](table T, tables []T, name func(T) string) []T {
	return slices.DeleteFunc(slices.Clone(tables), func(other T) bool { return other == table || name(other) != name(table) })
}

// LinkNamesakes returns parents in which Namesakes reference each other, so that WithReferencing chooses them together.
func LinkNamesakes[T comparable](tables []T, parents map[T][]T, name func(T) string) map[T][]T {
	linked := make(map[T][]T, len(tables))
	for _, table := range tables {
		linked[table] = slices.Concat(parents[table], Namesakes(table, tables, name))
	}
	return linked
}

// WarnOfNamesakes warns of the first table that has Namesakes.
func WarnOfNamesakes[T comparable](task *gstorm.TaskContext, tables []T, name func(T) string) {
	first := slices.IndexFunc(tables, func(table T) bool { return len(Namesakes(table, tables, name)) > 0 })
	if first >= 0 {
		task.Logger.Warn("several tables have the same name, so a copy merges them, and rows with equal keys overwrite each other: to keep them apart, give each a spout of its own",
			slog.String("table", name(tables[first])))
	}
}

// TruncatedNamesake is the cause for Stop at the truncate of a table that has Namesakes.
const TruncatedNamesake = "it was truncated, and tuples can't tell it from another table of the same name"

// AddKey returns the advice for a table without a primary key, by its name for SQL. A new column also fits a join table with duplicate rows.
func AddKey(table string) string {
	return "add one with ALTER TABLE " + table + " ADD id serial PRIMARY KEY (in Rails: add_column TABLE, :id, :primary_key)"
}
