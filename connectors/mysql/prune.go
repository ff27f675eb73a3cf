package mysql

import (
	"context"
	"fmt"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	past "github.com/gstorm/gstorm/internal/model/history"
)

// indexedCharacters fit into the 3,072 bytes of an entry of InnoDB's indexes.
const indexedCharacters = 700

// keySet implements sinkcore.KeySet and sinkcore.RowSet.
type keySet struct {
	*writer
	of   *table
	form *form // of the temporary table
}

// Note implements sinkcore.Database.
func (w *writer) Note(ctx context.Context, name string) (string, error) {
	row, err := w.db.one(ctx, "SELECT refused FROM gstorm_commits WHERE name = "+quoteText(name))
	if row == nil {
		return "", err
	}
	return row[0], nil
}

// SetNote implements sinkcore.Database.
func (w *writer) SetNote(ctx context.Context, name, text string) error {
	if text == "" {
		return w.db.exec(ctx, "DELETE FROM gstorm_commits WHERE name = "+quoteText(name))
	}
	return w.db.exec(ctx, fmt.Sprintf("INSERT INTO gstorm_commits (name, number, refused) VALUES (%s, 0, %s) ON DUPLICATE KEY UPDATE refused = VALUES(refused)", quoteText(name), quoteText(text)))
}

// Exists implements sinkcore.Database.
func (w *writer) Exists(ctx context.Context, name string) (bool, error) {
	err := w.db.exec(ctx, "SELECT 1 FROM "+w.db.nameOf(name).quoted()+" LIMIT 0")
	if code(err) == protocol.ER_NO_SUCH_TABLE {
		return false, nil
	}
	return err == nil, err
}

// NewKeySet implements sinkcore.Database.
func (w *writer) NewKeySet(ctx context.Context, t *sinkcore.Table) (sinkcore.KeySet, error) {
	return w.newSet(ctx, t, "gstorm_keys", t.Key)
}

// NewRowSet implements sinkcore.Database.
func (w *writer) NewRowSet(ctx context.Context, t *sinkcore.Table, name string, columns []string) (sinkcore.RowSet, error) {
	return w.newSet(ctx, t, name, columns)
}

// newSet makes a table that has a primary key, because sql_require_primary_key applies to it.
func (w *writer) newSet(ctx context.Context, t *sinkcore.Table, name string, fields []string) (keySet, error) {
	of := t.Details.(*table)
	keys := &table{tableName: w.db.nameOf(name), columns: of.columns}
	var columns, index []string
	for _, name := range fields {
		c := of.column(name)
		declaration := quote(name) + " " + c.declared
		if c.collation != "" {
			declaration += " CHARACTER SET " + c.charset + " COLLATE " + c.collation
		}
		columns = append(columns, declaration+" NULL")
	}
	for _, name := range t.Key {
		index = append(index, of.column(name).indexed(indexedCharacters/len(t.Key)))
	}
	if index != nil {
		columns = append(columns, "INDEX by_key ("+strings.Join(index, ", ")+")")
	}
	err := w.db.exec(ctx, fmt.Sprintf("CREATE TEMPORARY TABLE %s (gstorm_number bigint AUTO_INCREMENT PRIMARY KEY, %s) ENGINE = InnoDB", keys.quoted(), strings.Join(columns, ", ")))
	if err != nil {
		return keySet{}, fmt.Errorf("create a temporary table, for which the user needs the right CREATE TEMPORARY TABLES: %w", err)
	}
	return keySet{w, of, newForm(keys, fields, nil, nil)}, nil
}

// Names implements sinkcore.RowSet.
func (s keySet) Names() (own, table string) { return s.form.table.quoted(), s.of.quoted() }

// Column implements sinkcore.RowSet.
func (keySet) Column(name string) string { return quote(name) }

// Text implements sinkcore.RowSet.
func (keySet) Text(expression string) string { return "CAST(" + expression + " AS BINARY)" }

// From implements sinkcore.RowSet.
func (s keySet) From(bound *past.Bound) (string, error) {
	literal, err := s.of.column(bound.Field).literal(bound.Value)
	column := "t." + quote(bound.Field)
	return bound.WithNulls(column, column+" >= "+literal), err
}

// Query implements sinkcore.RowSet.
func (s keySet) Query(ctx context.Context, sql string, visit func(texts [][]byte)) error {
	return s.db.each(ctx, sql, visit)
}

// indexed returns the column as a part of an index that has at most some characters of it.
func (c *column) indexed(characters int) string {
	length := 0
	if strings.HasSuffix(c.dataType, "char") || strings.HasSuffix(c.dataType, "binary") {
		_, _ = fmt.Sscanf(c.declared, c.dataType+"(%d)", &length) // the server has written it
	}
	if strings.HasPrefix(c.dataType, "tiny") {
		characters = min(characters, 255/4)
	}
	if length > characters || strings.HasSuffix(c.dataType, "text") || strings.HasSuffix(c.dataType, "blob") {
		return fmt.Sprintf("%s(%d)", quote(c.name), characters)
	}
	return quote(c.name)
}

// Add implements sinkcore.KeySet.
func (s keySet) Add(ctx context.Context, keys [][]any) error {
	rows := make([]statement, 0, len(keys))
	for _, key := range keys {
		row, err := s.form.statement(&broker.Row{Operation: broker.Insert, Values: key})
		if err != nil {
			return sinkcore.Invalid(err)
		}
		if row.size() <= s.packet {
			rows = append(rows, row)
		}
	}
	for len(rows) > 0 {
		n := joinable(rows, min(statementBytes, s.packet))
		err := s.db.exec(ctx, join(rows[:n]))
		if refused(err) {
			return sinkcore.Invalid(err)
		}
		if err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// DeleteOthers implements sinkcore.KeySet. With autocommit, the statement of a killed worker could still delete rows that its successor writes.
func (s keySet) DeleteOthers(ctx context.Context, from *past.Bound) (int64, error) {
	same := make([]string, len(s.form.fields))
	for i, name := range s.form.fields {
		same[i] = fmt.Sprintf("k.%s = t.%[1]s", quote(name))
	}
	sql := fmt.Sprintf("DELETE t FROM %s t LEFT JOIN %s k FORCE INDEX (by_key) ON %s WHERE k.gstorm_number IS NULL",
		s.of.quoted(), s.form.table.quoted(), strings.Join(same, " AND "))
	if from != nil {
		inRange, err := s.From(from)
		if err != nil {
			return 0, err
		}
		sql += " AND " + inRange
	}
	if s.db.IsInTransaction() {
		return s.deleteInBatch(ctx, sql)
	}
	if err := s.db.exec(ctx, impatient, "BEGIN"); err != nil {
		return 0, err
	}
	deleted, err := s.db.change(ctx, sql)
	if err != nil {
		return 0, err
	}
	return int64(deleted), s.db.exec(ctx, "COMMIT")
}

// deleteInBatch executes the statement of DeleteOthers in the transaction of a batch. Like a truncate it ignores foreign keys, because
// rows may reference each other, and the tables that reference this one are swept too.
func (s keySet) deleteInBatch(ctx context.Context, sql string) (int64, error) {
	if err := s.checkForeignKeys(ctx, false); err != nil {
		return 0, err
	}
	deleted, err := s.db.change(ctx, sql)
	if err != nil && !refused(err) {
		return 0, err
	}
	if err := s.db.exec(ctx, "DROP TEMPORARY TABLE "+s.form.table.quoted()); err != nil {
		return 0, err
	}
	if err != nil {
		return 0, sinkcore.Invalid(err)
	}
	return int64(deleted), nil
}
