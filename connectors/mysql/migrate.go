package mysql

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// This file has the spout describe its tables, and the sink follow these definitions.

// announce moves the offset to a place, with the definition that a table has there if the consumers take that. altered are the clauses of
// the statement that has led to it.
func (c *changes) announce(t *table, at offset, altered []columnChange) {
	if c.replay != nil || !capture.PolicyOf(c.task, c.values).Describes {
		c.mark(at)
		return
	}
	types := at.Source.Columns[t.String()]
	definition := tableschema.Table{Dialect: tableschema.MySQL, Key: t.unique[primary], FormerTables: at.Source.Scope.Former}
	if c.snapshots() {
		definition.Listed = c.listed[c.table(t.tableName)]
		definition.Continues = slices.ContainsFunc(at.Snapshot, func(s segment) bool { return s.Table == t.String() })
	}
	for _, name := range spelledNames(t, types, altered) {
		declared := types[strings.ToLower(name)]
		own := tableschema.Column{Name: name, Type: strings.TrimSuffix(string(declared), notNull), NotNull: declared.required()}
		if known := t.column(name); known != nil {
			own.CollationName = known.collation
		}
		for _, clause := range altered {
			if isRenamed := clause.from != "" && !strings.EqualFold(clause.from, name); isRenamed && strings.EqualFold(clause.to, name) {
				own.Former = append(own.Former, clause.from)
			}
		}
		own.Former = append(own.Former, at.Source.Namings[t.String()].FormerNames(name)...)
		definition.Columns = append(definition.Columns, own)
	}
	c.defineCascades(t, at.Source.Links, &definition)
	at.table = t.name
	old := record{&shape{names: []string{rowkind.Schema}, plain: true}, []any{definition.Only(c.fields).String()}}
	c.send(at, change{operation: rowkind.Schema, timestamp: time.Now().UnixMilli(), old: old, copied: true})
}

// withCurrentColumns returns a table for announce, with the columns that the catalog has now. A statement does not name their default collation.
func (c *changes) withCurrentColumns(ctx context.Context, t *table) (*table, error) {
	if !capture.PolicyOf(c.task, c.values).Describes {
		return t, nil
	}
	now, err := describe(ctx, c.db, t.tableName)
	if code(err) == protocol.ER_NO_SUCH_TABLE { // a later statement reports that
		return t, nil
	}
	if err != nil {
		return nil, err
	}
	current := *t
	current.columns = slices.Concat(now.columns, t.columns)
	return &current, nil
}

// spelledNames returns the names of the columns in types, in the order and case that the catalog or the clauses have.
func spelledNames(t *table, types columnTypes, altered []columnChange) (names []string) {
	var candidates []string
	for _, own := range t.columns {
		candidates = append(candidates, own.name)
	}
	for _, clause := range altered {
		candidates = append(candidates, clause.to)
	}
	listed := map[string]bool{}
	for _, name := range slices.Concat(candidates, slices.Sorted(maps.Keys(types))) {
		lower := strings.ToLower(name)
		if exists := types[lower] != "" && types[lower] != dropped; exists && !listed[lower] {
			names, listed[lower] = append(names, name), true
		}
	}
	return names
}

// ReadCopy implements sinkcore.Migrator.
func (w *writer) ReadCopy(ctx context.Context, name string) (tableschema.Copy, error) {
	target := tableschema.Copy{Table: tableschema.Table{Dialect: tableschema.MySQL}, Quoted: w.db.nameOf(name).quoted()}
	collations, err := w.db.query(ctx, "SHOW COLLATION LIKE 'utf8mb4%'")
	if err != nil {
		return target, err
	}
	for _, row := range collations {
		target.Collations = append(target.Collations, row[0])
	}
	t, err := describe(ctx, w.db, w.db.nameOf(name))
	if code(err) == protocol.ER_NO_SUCH_TABLE {
		return target, nil
	}
	if err != nil {
		return target, err
	}
	indexed, err := w.db.query(ctx, "SELECT COLUMN_NAME FROM information_schema.STATISTICS"+t.where("TABLE_SCHEMA")+" AND SEQ_IN_INDEX = 1")
	if err != nil {
		return target, err
	}
	for _, own := range t.columns {
		column := tableschema.Column{Name: own.name, Type: own.declared, NotNull: !own.nullable, HasDefault: !own.required, IsGenerated: own.generated}
		column.IsIndexed = slices.ContainsFunc(indexed, func(row []string) bool { return row[0] == own.name })
		if own.kind == asJSON {
			column.Type = "json"
		} else if own.collation != "" {
			column.Collation = " CHARACTER SET " + own.charset + " COLLATE " + own.collation
		}
		target.Columns = append(target.Columns, column)
	}
	return target, nil
}

// Migrate implements sinkcore.Migrator. New readers of a table queue behind a statement that waits for its lock, so that gives up soon.
func (w *writer) Migrate(ctx context.Context, statement string) error {
	if err := w.db.exec(ctx, "SET lock_wait_timeout = 5"); err != nil {
		return err
	}
	err := w.db.exec(ctx, statement)
	if refused(err) {
		return sinkcore.Invalid(err)
	}
	if err != nil {
		return err
	}
	return w.db.exec(ctx, "SET lock_wait_timeout = DEFAULT")
}
