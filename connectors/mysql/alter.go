package mysql

import (
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/mysql/internal/cascade"
)

// columnChange is what a clause of ALTER TABLE does to a column.
type columnChange struct {
	from, to    string     // its names; "": it is added, or dropped
	declared    columnType // "": the clause has no type
	defaulted   bool       // it has a default other than null
	generated   bool
	conditional bool // by IF EXISTS or IF NOT EXISTS
}

// skipAny reads one of some keywords if it comes next.
func (w *words) skipAny(keywords ...string) bool {
	return slices.ContainsFunc(keywords, func(keyword string) bool { return w.skip(keyword) })
}

// has reports whether keywords follow each other anywhere.
func (w words) has(keywords ...string) bool { return w.seek(keywords...) }

// list reads items between commas, up to the end or including an unmatched closing parenthesis.
func (w *words) list() (items []words) {
	var item words
	for depth := 0; len(*w) > 0 && (depth > 0 || !w.skip(")")); *w = (*w)[1:] {
		switch word := (*w)[0]; {
		case word == "," && depth == 0:
			items, item = append(items, item), nil
			continue
		case word == "(":
			depth++
		case word == ")":
			depth--
		}
		item = append(item, (*w)[0])
	}
	return append(items, item)
}

// outer returns the words without those in parentheses.
func (w words) outer() (outer words) {
	for len(w) > 0 {
		outer = append(outer, w[0])
		if w.skip("(") {
			w.list()
		} else {
			w = w[1:]
		}
	}
	return outer
}

// alteration returns the effect of the rest of an ALTER TABLE. lenient says whether it has IGNORE.
func (w *words) alteration(database string, lenient bool) effect {
	tables := []tableName{w.table(database)}
	if w.skip("WAIT") {
		w.name()
	}
	w.skip("NOWAIT")
	switch {
	case w.has("TRUNCATE", "PARTITION", "ALL"):
		return effect{verb: empties, tables: tables}
	case w.seek("TRUNCATE", "PARTITION"), w.seek("DROP", "PARTITION"):
		names := []string{w.table("").name}
		for w.skip(",") {
			names = append(names, w.name())
		}
		return effect{verb: empties, tables: tables, partition: strings.Join(names, ", ")}
	case w.has("EXCHANGE", "PARTITION"), w.has("CONVERT", "PARTITION"), w.has("CONVERT", "TABLE"):
		w.seek("TABLE")
		return effect{verb: replaces, tables: append(tables, w.table(database)), how: "has exchanged the rows of a partition with another table"}
	case lenient && (w.has("UNIQUE") || w.has("PRIMARY") || w.has("CHECK") || w.has("PARTITION")):
		return effect{verb: replaces, tables: tables, how: "may have lost rows by ALTER IGNORE TABLE"}
	}
	e := effect{verb: alters, tables: tables, lenient: lenient, cascades: w.has("REFERENCES") && (w.action("DELETE") != "" || w.action("UPDATE") != "")}
	mayUnlink := w.has("DROP", "FOREIGN", "KEY") || w.has("DROP", "CONSTRAINT")
	var drops, others []columnChange // the server drops columns first
	var defaulted []string
	for _, clause := range w.list() {
		switch {
		case clause.dropsKey():
			e.rekeys = true
		case clause.has("SET", "DEFAULT") && !clause.has("DEFAULT", "NULL") && clause.skip("ALTER"):
			clause.skip("COLUMN")
			clause.skip("IF", "EXISTS")
			defaulted = append(defaulted, strings.ToLower(clause.name()))
		case clause.skip("RENAME", "COLUMN"):
			c := columnChange{conditional: clause.skip("IF", "EXISTS"), from: clause.name()}
			clause.skip("TO")
			c.to = clause.name()
			others = append(others, c)
		case clause.skip("RENAME", "INDEX"), clause.skip("RENAME", "KEY"):
		case clause.skip("RENAME"):
			clause.skipAny("TO", "AS", "=")
			return renaming(move{tables[0], clause.table(database)})
		case clause.skipAny("DISCARD", "IMPORT"):
			return effect{verb: replaces, tables: tables, how: "had its tablespace discarded or imported"}
		case clause.skip("ADD", "SYSTEM", "VERSIONING"):
			return effect{verb: replaces, tables: tables, how: "has become system-versioned"}
		case clause.skip("CONVERT", "TO") && clause.has("binary"):
			return effect{verb: replaces, tables: tables, how: "had its strings converted to bytes"}
		case clause.skip("ADD"):
			others = append(others, clause.added()...)
		case clause.skip("DROP"):
			if clause.isColumn() {
				drops = append(drops, columnChange{conditional: clause.skip("IF", "EXISTS"), from: clause.name()})
			}
		case clause.skip("CHANGE"):
			clause.skip("COLUMN")
			others = append(others, clause.definition(columnChange{conditional: clause.skip("IF", "EXISTS"), from: clause.name()}))
		case clause.skip("MODIFY"):
			clause.skip("COLUMN")
			c := clause.definition(columnChange{conditional: clause.skip("IF", "EXISTS")})
			c.from = c.to
			others = append(others, c)
		}
	}
	for i, c := range others {
		others[i].defaulted = c.defaulted || slices.Contains(defaulted, strings.ToLower(c.to))
	}
	e.columns = append(drops, others...)
	if changesKeys := e.rekeys || e.cascades || mayUnlink; e.columns == nil && !changesKeys {
		return effect{}
	}
	return e
}

// dropsKey reports whether a clause drops the primary key, which is also an index with that name.
func (w words) dropsKey() bool {
	if !w.skip("DROP") || w.skip("COLUMN") {
		return false
	}
	if w.skipAny("INDEX", "KEY", "CONSTRAINT") {
		w.skip("IF", "EXISTS")
		return strings.EqualFold(w.name(), primary)
	}
	return w.skip("PRIMARY")
}

// isColumn reports whether ADD or DROP is about a column.
func (w *words) isColumn() bool {
	return w.skip("COLUMN") || !w.skipAny("INDEX", "KEY", "UNIQUE", "PRIMARY", "FOREIGN", "CONSTRAINT", "CHECK", "FULLTEXT", "SPATIAL", "PARTITION") &&
		!w.skip("PERIOD", "FOR") && !w.skip("SYSTEM", "VERSIONING") && !w.skip("VECTOR", "INDEX") && !w.skip("VECTOR", "KEY")
}

// added reads what follows ADD.
func (w *words) added() (columns []columnChange) {
	if !w.isColumn() {
		return nil
	}
	c := columnChange{conditional: w.skip("IF", "NOT", "EXISTS")}
	w.skip("(")
	for _, item := range w.list() {
		if item.isColumn() {
			columns = append(columns, item.definition(c))
		}
	}
	return columns
}

// definition reads the name of a column and its definition into c.
func (w *words) definition(c columnChange) columnChange {
	c.to = w.name()
	attributes := w.outer()
	c.defaulted = attributes.has("DEFAULT") && !attributes.has("DEFAULT", "NULL")
	// Without explicit_defaults_for_timestamp, a TIMESTAMP is NOT NULL and has a default.
	c.defaulted = c.defaulted || len(attributes) > 0 && strings.EqualFold(attributes[0], "TIMESTAMP") && !attributes.has("NULL")
	c.generated = attributes.has("AS")
	c.declared = w.columnType()
	return c
}

// foreignKey is one that changes rows. Its link lacks the names of the tables.
type foreignKey struct {
	cascade.Link
	parent tableName
}

// foreignKeysOf returns those in the result of SHOW CREATE TABLE, for a table of a database.
func foreignKeysOf(database, created string) (keys []foreignKey) {
	w := wordsOf(created)
	w.seek("(")
	for _, item := range w.list() {
		if !item.seek("FOREIGN", "KEY", "(") {
			continue
		}
		var key foreignKey
		key.Columns = item.names()
		item.skip("REFERENCES")
		key.parent = item.table(database)
		item.skip("(")
		key.Referenced = item.names()
		if key.OnDelete, key.OnUpdate = item.action("DELETE"), item.action("UPDATE"); key.OnDelete != "" || key.OnUpdate != "" {
			keys = append(keys, key)
		}
	}
	return keys
}

// names reads a list of names, including its closing parenthesis.
func (w *words) names() (names []string) {
	for _, item := range w.list() {
		names = append(names, item.name())
	}
	return names
}

// action returns what a foreign key does ON DELETE or ON UPDATE.
func (w words) action(event string) cascade.Action {
	switch {
	case w.has("ON", event, "CASCADE"):
		return cascade.Cascade
	case w.has("ON", event, "SET", "NULL"):
		return cascade.SetNull
	}
	return ""
}
