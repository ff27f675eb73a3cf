package tableschema

import (
	"fmt"
	"slices"
	"strings"
)

// Step is a statement by which a copy follows its source.
type Step struct {
	SQL string
	// Otherwise has the statements to run if the copy's values can't be converted. They keep these under another name; nil: there are none.
	Otherwise []string
	// Rounds says that the column took all values of the source before, and would round the new ones without the step.
	Rounds bool
	// ConvertsKey says that the step gives a column of the key another kind of type. It has no alternative.
	ConvertsKey bool
	// Retypes is the column that gets another type; "": none.
	Retypes string
}

// Copy is a table that follows a source.
type Copy struct {
	Table         // without columns if it does not exist
	Quoted string // its name for SQL
	// Collations has those of utf8mb4 that its server knows, if that is MySQL.
	Collations []string
}

// Follow returns the steps after which a copy takes the rows of a source. previous is the source's last definition, and may be nil.
// No step drops a column or narrows its type, and a type that the user has chosen stays as long as it holds the source's values.
func (c Copy) Follow(previous, source *Table) (steps []Step) {
	if len(c.Columns) == 0 {
		return append([]Step{{SQL: c.create(source)}}, c.indexes(source)...)
	}
	c.Columns = slices.Clone(c.Columns)
	for _, column := range source.Columns {
		steps = append(steps, c.rename(column, source)...)
	}
	for _, column := range source.Columns {
		switch own := c.Column(column.Name); {
		case own == nil:
			steps = append(steps, Step{SQL: c.add(column, source)})
		case !own.IsGenerated && c.Dialect != SQLite:
			steps = append(steps, c.alter(*own, column, previous, source)...)
		}
	}
	for _, own := range c.Columns {
		isDropped := previous.Column(own.Name) != nil && source.Column(own.Name) == nil
		if refusesRows := own.NotNull && !own.HasDefault && !own.IsGenerated; isDropped && refusesRows && c.Dialect != SQLite {
			steps = append(steps, Step{SQL: c.allowNull(own)})
		}
	}
	return append(steps, c.indexes(source)...)
}

// indexes returns the steps without which each cascading delete would read the whole copy.
func (c Copy) indexes(source *Table) (steps []Step) {
	for _, column := range source.Columns {
		own := c.Column(column.Name)
		leadsKey := len(source.Key) > 0 && source.Key[0] == column.Name
		if isIndexed := own == nil && leadsKey || own != nil && own.IsIndexed; isIndexed || !column.IsSearched {
			continue
		}
		switch name := c.quote(column.Name); {
		case c.Dialect == PostgreSQL:
			steps = append(steps, Step{SQL: fmt.Sprintf("CREATE INDEX ON %s (%s)", c.Quoted, name)})
		case c.Dialect == SQLite:
			index := c.quote(fmt.Sprintf("%s by %s", strings.Trim(c.Quoted, `"`), column.Name))
			steps = append(steps, Step{SQL: fmt.Sprintf("CREATE INDEX IF NOT EXISTS %s ON %s (%s)", index, c.Quoted, name)})
		case own != nil && (strings.HasSuffix(own.Type, "text") || strings.HasSuffix(own.Type, "blob")): // MySQL only indexes a prefix of these
			steps = append(steps, Step{SQL: c.alterTable("ADD INDEX (%s(60))", name)})
		default:
			steps = append(steps, Step{SQL: c.alterTable("ADD INDEX (%s)", name)})
		}
	}
	return steps
}

func (c Copy) quote(name string) string {
	mark := `"`
	if c.Dialect == MySQL {
		mark = "`"
	}
	return mark + strings.ReplaceAll(name, mark, mark+mark) + mark
}

func (c Copy) alterTable(format string, args ...any) string {
	return "ALTER TABLE " + c.Quoted + " " + fmt.Sprintf(format, args...)
}

// definition returns a new column. Only the key is required, because the changes from before a migration lack the column.
func (c Copy) definition(column Column, source *Table) string {
	isKey := slices.Contains(source.Key, column.Name)
	declared := c.Dialect.typeFor(column, source.Dialect, isKey)
	switch {
	case c.Dialect == MySQL && !isKey:
		declared += c.collationFor(column, declared) + " NULL"
	case c.Dialect == MySQL && MySQL.capacityOf(Column{Type: declared}).family == text: // keys that differ in case are different rows
		declared += " CHARACTER SET utf8mb4 COLLATE utf8mb4_bin"
	}
	return strings.TrimSpace(c.quote(column.Name) + " " + declared)
}

// collationFor returns the clauses by which a column with some type compares texts like its source in MySQL; "": it has the default.
// The copy has utf8mb4, so another character set gets the collation with the same rules.
func (c Copy) collationFor(column Column, declared string) string {
	_, rules, isKnown := strings.Cut(column.CollationName, "_")
	if c.Dialect != MySQL || !isKnown || MySQL.capacityOf(Column{Type: declared}).family != text {
		return ""
	}
	const clauses = " CHARACTER SET utf8mb4 COLLATE "
	switch name := "utf8mb4_" + rules; {
	case slices.Contains(c.Collations, name):
		return clauses + name
	case strings.HasSuffix(name, "_bin") || strings.HasSuffix(name, "_cs"):
		return clauses + "utf8mb4_bin"
	}
	return ""
}

func (c Copy) create(source *Table) string {
	var parts, key []string
	for _, column := range source.Columns {
		parts = append(parts, c.definition(column, source))
	}
	for _, name := range source.Key {
		key = append(key, c.quote(name))
	}
	if len(key) > 0 {
		parts = append(parts, "PRIMARY KEY ("+strings.Join(key, ", ")+")")
	}
	sql := fmt.Sprintf("CREATE TABLE %s (%s)", c.Quoted, strings.Join(parts, ", "))
	if c.Dialect == MySQL {
		sql += " ENGINE = InnoDB CHARACTER SET utf8mb4"
	}
	return sql
}

func (c Copy) add(column Column, source *Table) string {
	return c.alterTable("ADD COLUMN %s", c.definition(column, source))
}

// rename returns the step for a column that the copy has under a former name, and notes the new one. A column of the key keeps its name if
// another one has taken that in the source's key, as when an id is swapped for a wider one.
func (c Copy) rename(column Column, source *Table) []Step {
	if c.Column(column.Name) != nil {
		return nil
	}
	own := c.predecessor(column)
	if own == nil || slices.Contains(source.Key, own.Name) {
		return nil
	}
	step := Step{SQL: c.alterTable("RENAME COLUMN %s TO %s", c.quote(own.Name), c.quote(column.Name))}
	own.Name = column.Name
	return []Step{step}
}

// alter returns the steps for a column that the copy has.
func (c Copy) alter(own, column Column, previous, source *Table) (steps []Step) {
	isKey := slices.Contains(source.Key, column.Name)
	has, needs := c.Dialect.capacityOf(own), c.stored(column, source, own)
	was := previous.namesake(column)
	var needed capacity
	if was != nil {
		needed = c.stored(*was, previous, own)
	}
	rounds := was != nil && has.rounds(needs) && !has.rounds(needed)
	becomesJSONB := was != nil && was.Type == "json" && column.Type == "jsonb"
	switch isAlike := has.family == needs.family && has.array == needs.array; {
	case becomesJSONB && own.Type == "json" && c.Dialect == PostgreSQL: // for the operators of jsonb
		own.Type = column.Type
		steps = []Step{{SQL: c.retype(own, "")}}
	case isAlike && has.holds(needs):
	case isAlike && has.family == enum && c.Dialect == PostgreSQL:
		steps = addLabels(own, needs.labels)
	case isAlike:
		if own.Type = c.Dialect.declaration(has.union(needs), isKey); needs.holds(has) && has.labels == nil {
			own.Type = c.Dialect.typeFor(column, source.Dialect, isKey)
		}
		steps = []Step{{SQL: c.retype(own, ""), Rounds: rounds}}
	case was != nil && needed.family == decimal && has.lacksDigitsFor(needs):
		has.size = needs.digits()
		own.Type = c.Dialect.declaration(has, isKey)
		steps = []Step{{SQL: c.retype(own, "")}}
	case has.rounds(needs), was != nil && isConverted(has, needed, needs):
		own.Type, own.Collation = c.Dialect.typeFor(column, source.Dialect, isKey), ""
		if !isKey {
			own.Collation = c.collationFor(column, own.Type)
		}
		steps = []Step{{SQL: c.retype(own, fmt.Sprintf(" USING %s::%s", c.quote(own.Name), own.Type)), Rounds: rounds, ConvertsKey: isKey}}
		if !isKey {
			steps[0].Otherwise = c.setAside(own, column, source)
		}
	}
	if isRetyped := len(steps) > 0 && own.Type != c.Column(own.Name).Type; isRetyped {
		steps[0].Retypes = own.Name
	}
	if own.NotNull && !column.NotNull && !isKey {
		steps = append(steps, Step{SQL: c.allowNull(own)})
	}
	return steps
}

// stored returns the capacity that a column of the copy needs for one of a source. An enum only needs its labels in an enum.
func (c Copy) stored(column Column, source *Table, own Column) capacity {
	original := source.Dialect.capacityOf(column)
	if hasLabels := original.labels != nil; hasLabels && c.Dialect.capacityOf(own).family == original.family {
		return original
	}
	return c.Dialect.capacityOf(Column{Type: c.Dialect.typeFor(column, source.Dialect, slices.Contains(source.Key, column.Name))})
}

// isConverted reports whether a column of a copy had the family of its source, and does not hold the values of that source's new one.
func isConverted(has, needed, needs capacity) bool {
	followedSource := has.family == needed.family && has.array == needed.array
	holdsNumbers := has.family == decimal && needs.family == integer
	return followedSource && !holdsNumbers
}

// retype returns the statement that gives a column its Type. using is the clause by which PostgreSQL converts the values.
func (c Copy) retype(own Column, using string) string {
	if c.Dialect == MySQL {
		return c.modify(own)
	}
	return c.alterTable("ALTER COLUMN %s TYPE %s%s", c.quote(own.Name), own.Type, using)
}

func (c Copy) allowNull(own Column) string {
	if own.NotNull = false; c.Dialect == MySQL {
		return c.modify(own)
	}
	return c.alterTable("ALTER COLUMN %s DROP NOT NULL", c.quote(own.Name))
}

func (c Copy) modify(own Column) string {
	null := "NULL"
	if own.NotNull {
		null = "NOT NULL"
	}
	return c.alterTable("MODIFY COLUMN %s %s%s %s", c.quote(own.Name), own.Type, own.Collation, null)
}

// setAside returns the statements that rename a column, and add it again with its new type.
func (c Copy) setAside(own, column Column, source *Table) []string {
	kept := *c.Column(own.Name)
	for n := 1; c.Column(kept.Name) != nil; n++ {
		kept.Name = fmt.Sprintf("%.50s_former_%d", own.Name, n)
	}
	return []string{c.alterTable("RENAME COLUMN %s TO %s", c.quote(own.Name), c.quote(kept.Name)), c.allowNull(kept), c.add(column, source)}
}

// addLabels returns the steps that give an enum of PostgreSQL some labels, in their order.
func addLabels(own Column, labels []string) (steps []Step) {
	quoted := func(label string) string { return "E'" + mysqlEscapes.Replace(label) + "'" } // such a text has the same escapes
	for i, label := range labels {
		if slices.Contains(own.Labels, label) {
			continue
		}
		sql := fmt.Sprintf("ALTER TYPE %s ADD VALUE IF NOT EXISTS %s", own.EnumName, quoted(label))
		if i > 0 {
			sql += " AFTER " + quoted(labels[i-1])
		} else if len(own.Labels) > 0 {
			sql += " BEFORE " + quoted(own.Labels[0])
		}
		steps = append(steps, Step{SQL: sql})
	}
	return steps
}
