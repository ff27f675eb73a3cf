package capture

import (
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/snapshotflag"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// Scope is what a spout has been told to emit. Offsets store it. The zero value is that of a new or released offset.
type Scope struct {
	Fields []string `json:"fields,omitempty"` // the option fields; nil: all columns
	Tables []string `json:"tables,omitempty"` // the option tables
	Former []string `json:"former,omitempty"` // the tables that the option no longer has
	// Types is the option types, if the spout feeds a table of a query; nil: it is not known.
	Types gstorm.Types `json:"types,omitempty"`
}

// Next returns the scope of a spout with some options. With start: first, it warns of edits that leave a copy behind, except for the tables
// that get a new snapshot.
func (s Scope) Next(task *gstorm.TaskContext, v catalog.Values, resnapshot []string) Scope {
	next := Scope{Fields: v.Texts("fields"), Tables: v.Texts("tables")}
	next.Former = without(slices.Concat(s.Former, s.Tables), next.Tables)
	if FeedsTable(v) {
		next.Types = typed.InOption(v[gstorm.TypesOption])
	}
	if v.Text("start") != "first" {
		return next
	}
	widensCopy := s.widens(v) && !FeedsTable(v) // the edit of a query is checked instead
	for _, table := range without(next.Tables, resnapshot) {
		fix := slog.String("fix", snapshotflag.Flags(table))
		switch {
		case slices.Contains(s.Former, table):
			task.Logger.Warn("the table is captured again, and a copy keeps the rows that were deleted in between", slog.String("table", table), fix)
		case s.replacesTable(v) && !slices.Contains(v.Texts("metadata"), "table"):
			task.Logger.Warn("the spout has read another table before, and a copy keeps the rows that this one lacks", slog.String("table", table), fix)
		case widensCopy && slices.Contains(s.Tables, table):
			task.Logger.Warn("the option fields has new columns, which the rows that were emitted before lack", slog.String("table", table), fix)
		}
	}
	return next
}

// Edit says how the fields of a query's table have changed since it was loaded; see Amend.
type Edit struct {
	Lacked  []string `json:"lacked,omitempty"` // they are new, or have other types
	Removed []string `json:"removed,omitempty"`
}

// Edit returns that of a spout with some options.
func (s Scope) Edit(v catalog.Values) Edit {
	return Edit{s.lackedFields(v), without(s.Fields, v.Texts("fields"))}
}

// WidensTable reports whether Edit has lacked fields.
func (s Scope) WidensTable(v catalog.Values) bool { return len(s.lackedFields(v)) > 0 }

// lackedFields returns the fields that are new or have other types, if a spout with some options feeds a table of a query. That table has null
// for them, so the rows of a refresh would differ from it although nothing has happened.
func (s Scope) lackedFields(v catalog.Values) []string {
	if !FeedsTable(v) {
		return nil
	}
	types := typed.InOption(v[gstorm.TypesOption])
	return slices.DeleteFunc(slices.Clone(v.Texts("fields")), func(field string) bool {
		was, hadType := s.Types[field]
		now, hasType := types[field]
		isNew := len(s.Fields) > 0 && !slices.Contains(s.Fields, field)
		isRetyped := hadType && hasType && was != now
		return !isNew && !isRetyped
	})
}

// NewFields is the cause of the refresh by which the table of a query gets the values of such fields.
const NewFields = "the job reads new fields, or reads them with other types"

// Succeeds reports whether the table of a query has the rows of another table than its spout reads now, as after a rename. A mark and sweep
// then brings the differences.
func (s Scope) Succeeds(v catalog.Values, p Policy) bool {
	return s.replacesTable(v) && FeedsTable(v) && p.Sweeps && p.Automatic
}

// Predecessor returns the table that a spout of one table has read last before that one; "": there is none.
func (s Scope) Predecessor(v catalog.Values) string {
	switch {
	case s.replacesTable(v):
		return s.Tables[0]
	case len(s.Tables) == 1 && len(s.Former) > 0:
		return s.Former[len(s.Former)-1]
	}
	return ""
}

func (s Scope) replacesTable(v catalog.Values) bool {
	tables := v.Texts("tables")
	return len(s.Tables) == 1 && len(tables) == 1 && s.Tables[0] != tables[0]
}

func (s Scope) widens(v catalog.Values) bool {
	fields := v.Texts("fields")
	return len(s.Fields) > 0 && (len(fields) == 0 || len(without(fields, s.Fields)) > 0)
}

// FeedsTable reports whether a spout with some options is the source of a table of a query.
func FeedsTable(v catalog.Values) bool {
	return slices.Contains(v.Texts("metadata"), rowkind.UnchangedColumns)
}

func without(names, others []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(others, name) })
}
