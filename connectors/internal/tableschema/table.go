// Package tableschema has the definition of a captured table, and finds the statements by which a copy follows it. It is pure.
package tableschema

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
)

// format is the format of a Table in tuples and in the notes of sinks.
const format = 1

// Table is the definition of a table of a source or a copy.
type Table struct {
	Format  int      `json:"format"`
	Dialect Dialect  `json:"dialect"`
	Columns []Column `json:"columns"`
	Key     []string `json:"key,omitempty"`
	// Dropped has the columns that earlier definitions had, also under names that they have given up. A copy may keep them, and a later
	// column may get the name of one.
	Dropped []Column `json:"dropped,omitempty"`
	// Children has the foreign keys whose actions a copy has to repeat after a rowkind.CascadingDelete.
	Children []Child `json:"children,omitempty"`
	// Listed is its name for --resnapshot; "": the spout has no start: first, so a copy need not have all rows.
	Listed string `json:"listed,omitempty"`
	// FormerTables has the names that the spout's option tables no longer has. The table may have had one of them.
	FormerTables []string `json:"former_tables,omitempty"`
	// Continues says that the spout has emitted rows of the table before, and does not emit these again.
	Continues bool `json:"continues,omitempty"`
	// Request is the last ID of --resnapshot whose rows the copy has begun to get. Only the notes of sinks have it.
	Request string `json:"request,omitempty"`
}

// Child is a foreign key that references a Table. It deletes its rows with their parent, or sets its columns to null.
type Child struct {
	Table      string   `json:"table"` // as the field table has it
	Columns    []string `json:"columns"`
	Referenced []string `json:"referenced"` // the parent's columns, in the order of Columns
	SetsNull   bool     `json:"sets_null,omitempty"`
}

// Column is a column of a Table.
type Column struct {
	Name    string   `json:"name"`
	Type    string   `json:"type"`             // in the table's dialect. In a source, it names no type that a user has defined
	Labels  []string `json:"labels,omitempty"` // of an enum of PostgreSQL
	NotNull bool     `json:"not_null,omitempty"`
	Former  []string `json:"former,omitempty"` // its earlier names, the latest first
	// CollationName is that of a text column in MySQL; "": it is not known.
	CollationName string `json:"collation,omitempty"`
	// IsSearched says that the column is the first of a Child, so that a copy needs an index.
	IsSearched bool `json:"searched,omitempty"`

	// These are only known of a copy.
	HasDefault  bool   `json:"-"`
	IsGenerated bool   `json:"-"`
	IsIndexed   bool   `json:"-"` // an index begins with it
	EnumName    string `json:"-"` // the quoted name of the type that has Labels
	Collation   string `json:"-"` // the clauses that MySQL's MODIFY has to repeat
}

// String returns the table as Parse reads it.
func (t Table) String() string {
	t.Format = format
	text, _ := json.Marshal(t) // it has only strings and numbers
	return string(text)
}

// Parse returns the table of a text from Table.String.
func Parse(text string) (*Table, error) {
	var t Table
	if err := json.Unmarshal([]byte(text), &t); err != nil || t.Format != format {
		return nil, fmt.Errorf("the definition of a table is damaged, or from a later version of gstorm: %.100s", text)
	}
	return &t, nil
}

// Column returns the column with a name; nil: there is none, or t is nil. Only PostgreSQL tells the cases of names apart.
func (t *Table) Column(name string) *Column {
	if t == nil {
		return nil
	}
	isIt := func(c Column) bool {
		return c.Name == name || t.Dialect != PostgreSQL && strings.EqualFold(c.Name, name)
	}
	if i := slices.IndexFunc(t.Columns, isIt); i >= 0 {
		return &t.Columns[i]
	}
	return nil
}

// Renamed returns the column that once had a name; nil: there is none.
func (t *Table) Renamed(name string) *Column {
	hadIt := func(c Column) bool {
		return slices.ContainsFunc(c.Former, func(former string) bool { return strings.EqualFold(former, name) })
	}
	if i := slices.IndexFunc(t.Columns, hadIt); i >= 0 {
		return &t.Columns[i]
	}
	return nil
}

// predecessor returns what a column of a later definition was in this one; nil: it is new, or t is nil.
func (t *Table) predecessor(c Column) *Column {
	for _, name := range slices.Concat([]string{c.Name}, c.Former) {
		if found := t.Column(name); found != nil {
			return found
		}
	}
	return nil
}

// namesake returns the present or dropped column with the name of a later one, or else its predecessor; nil: there is none. That is the
// column whose type a copy has under this name.
func (t *Table) namesake(c Column) *Column {
	if t == nil {
		return nil
	}
	dropped := &Table{Dialect: t.Dialect, Columns: t.Dropped}
	return cmp.Or(t.Column(c.Name), dropped.Column(c.Name), t.predecessor(c))
}

// After returns the table with the former names and the dropped columns that an earlier definition knows. previous may be nil.
func (t Table) After(previous *Table) *Table {
	t.Columns = slices.Clone(t.Columns)
	for i, c := range t.Columns {
		was := previous.predecessor(c)
		if was == nil {
			continue
		}
		t.Columns[i].CollationName = cmp.Or(c.CollationName, was.CollationName)
		isKnown := func(name string) bool { return name == c.Name || slices.Contains(c.Former, name) }
		t.Columns[i].Former = slices.Concat(c.Former, slices.DeleteFunc(slices.Clone(was.Former), isKnown))
	}
	if previous != nil {
		remains := func(c Column) bool { return t.Column(c.Name) != nil }
		t.Dropped = slices.DeleteFunc(slices.Concat(previous.Dropped, previous.Columns), remains)
	}
	return &t
}

// Only returns the table with some of its columns; without names, with all.
func (t Table) Only(names []string) Table {
	if len(names) > 0 {
		t.Columns = slices.DeleteFunc(slices.Clone(t.Columns), func(c Column) bool {
			return !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, c.Name) })
		})
	}
	return t
}

// HasReplacedKey reports whether some columns were the key of an earlier definition, and are not that of the table. previous may be nil.
func (t *Table) HasReplacedKey(previous *Table, key []string) bool {
	if previous == nil || len(t.Key) == 0 {
		return false
	}
	present := func(names []string) (now []string) {
		for _, name := range names {
			if renamed := t.Renamed(name); renamed != nil && t.Column(name) == nil {
				name = renamed.Name
			}
			now = append(now, strings.ToLower(name))
		}
		return slices.Sorted(slices.Values(now))
	}
	return slices.Equal(present(key), present(previous.Key)) && !slices.Equal(present(key), present(t.Key))
}

// HasNumbers reports whether the table has a column with some name and a type of single numbers.
func (t *Table) HasNumbers(name string) bool { return t.hasScalars(name, integer, decimal, float) }

// HasDates reports whether the table has a column with some name and a type of single dates.
func (t *Table) HasDates(name string) bool { return t.hasScalars(name, date) }

// Scale returns how many digits after the point a column keeps, if it has single decimals with such a limit.
func (t *Table) Scale(name string) (scale int, isLimited bool) {
	if !t.hasScalars(name, decimal) {
		return 0, false
	}
	scale = t.Dialect.capacityOf(*t.Column(name)).scale
	return scale, scale != unlimited
}

func (t *Table) hasScalars(name string, families ...family) bool {
	column := t.Column(name)
	if column == nil {
		return false
	}
	c := t.Dialect.capacityOf(*column)
	return !c.array && slices.Contains(families, c.family)
}
