package sqlite

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/internal/model/history"
)

// valuesInStatement is small, because the library's time to bind parameters is quadratic in their number.
const valuesInStatement = 100

// keySet implements sinkcore.KeySet and sinkcore.RowSet. Only DeleteOthers locks the file, so other sinks write to it until then.
type keySet struct {
	*writer
	table   *sinkcore.Table
	name    string
	columns []string
}

// Note implements sinkcore.Database.
func (w *writer) Note(ctx context.Context, name string) (text string, err error) {
	if err = w.tx.QueryRowContext(ctx, broker.GetRefused, name).Scan(&text); errors.Is(err, sql.ErrNoRows) {
		return "", nil
	}
	return text, explain(err)
}

// SetNote implements sinkcore.Database.
func (w *writer) SetNote(ctx context.Context, name, text string) error {
	if text == "" {
		return w.exec(ctx, broker.ForgetRefused, name)
	}
	return w.exec(ctx, broker.SetNote, name, text)
}

// execAnywhere runs a statement in the transaction of a batch, if one is open. That has the only connection.
func (w *writer) execAnywhere(ctx context.Context, statement string, values ...any) (sql.Result, error) {
	if w.tx != nil {
		return w.tx.ExecContext(ctx, statement, values...)
	}
	return w.db.ExecContext(ctx, statement, values...)
}

// Exists implements sinkcore.Database.
func (w *writer) Exists(ctx context.Context, name string) (exists bool, err error) {
	err = w.db.QueryRowContext(ctx, "SELECT count(*) > 0 FROM pragma_table_info(?)", name).Scan(&exists)
	return exists, explain(err)
}

// NewKeySet implements sinkcore.Database.
func (w *writer) NewKeySet(ctx context.Context, t *sinkcore.Table) (sinkcore.KeySet, error) {
	// Nothing may be deleted from a table that would refuse the new rows.
	nulls := strings.Repeat(", NULL", len(t.Key))[len(", "):]
	upsert := fmt.Sprintf("EXPLAIN INSERT INTO %s (%s) VALUES (%s)", broker.Quote("", t.ID), broker.Quote(", ", t.Key...), nulls)
	if _, err := w.execAnywhere(ctx, upsert+broker.OnConflict(t.Key, t.Key)); err != nil {
		return nil, explain(err)
	}
	return w.newSet(ctx, t, "gstorm_keys", t.Key)
}

// NewRowSet implements sinkcore.Database.
func (w *writer) NewRowSet(ctx context.Context, t *sinkcore.Table, name string, columns []string) (sinkcore.RowSet, error) {
	return w.newSet(ctx, t, name, columns)
}

func (w *writer) newSet(ctx context.Context, t *sinkcore.Table, name string, columns []string) (keySet, error) {
	_, err := w.execAnywhere(ctx, fmt.Sprintf("CREATE TEMP TABLE %s AS SELECT %s FROM %s LIMIT 0", name, broker.Quote(", ", columns...), broker.Quote("", t.ID)))
	return keySet{w, t, name, columns}, explain(err)
}

// Names implements sinkcore.RowSet.
func (s keySet) Names() (own, table string) { return "temp." + s.name, broker.Quote("", s.table.ID) }

// Column implements sinkcore.RowSet.
func (keySet) Column(name string) string { return broker.Quote("", name) }

// Text implements sinkcore.RowSet.
func (keySet) Text(expression string) string {
	return "(CAST(" + expression + " AS TEXT) COLLATE BINARY)"
}

// From implements sinkcore.RowSet. The texts of times can have any offset. A bound has no quotes.
func (s keySet) From(bound *history.Bound) (string, error) {
	column := "t." + s.Column(bound.Field)
	return bound.WithNulls(column, fmt.Sprintf("julianday(%s) >= julianday('%s')", column, bound.Value)), nil
}

// Query implements sinkcore.RowSet.
func (s keySet) Query(ctx context.Context, query string, visit func(texts [][]byte)) error {
	rows, err := s.db.QueryContext(ctx, query)
	if err != nil {
		return explain(err)
	}
	defer func() { _ = rows.Close() }() // Err has its error
	columns, err := rows.Columns()
	texts, into := make([][]byte, len(columns)), make([]any, len(columns))
	for i := range into {
		into[i] = &texts[i]
	}
	for err == nil && rows.Next() {
		if err = rows.Scan(into...); err == nil {
			visit(texts)
		}
	}
	return explain(cmp.Or(err, rows.Err()))
}

// Add implements sinkcore.KeySet.
func (s keySet) Add(ctx context.Context, keys [][]any) error {
	var values []any
	for _, key := range keys {
		stored, err := storable(s.table.Details.(map[string]column), s.columns, key)
		if err != nil {
			return sinkcore.Invalid(err)
		}
		values = append(values, stored...)
	}
	// A savepoint spares a commit for each statement. Unlike the sink's transaction, it does not lock the file.
	if _, err := s.execAnywhere(ctx, "SAVEPOINT fill"); err != nil {
		return explain(err)
	}
	width := len(s.columns)
	rowsAtOnce := max(valuesInStatement/width, 1)
	inFullStatements := len(keys) / rowsAtOnce * rowsAtOnce * width
	err := cmp.Or(s.insert(ctx, rowsAtOnce, values[:inFullStatements]), s.insert(ctx, 1, values[inFullStatements:]))
	_, released := s.execAnywhere(ctx, "RELEASE fill")
	return explain(cmp.Or(err, released))
}

// insert adds the values of rows to the set, with a statement for some rows each.
func (s keySet) insert(ctx context.Context, rows int, values []any) error {
	prepare := s.db.PrepareContext
	if s.tx != nil { // see execAnywhere
		prepare = s.tx.PrepareContext
	}
	row := ",(?" + strings.Repeat(",?", len(s.columns)-1) + ")"
	statement, err := prepare(ctx, "INSERT INTO temp."+s.name+" VALUES "+strings.Repeat(row, rows)[1:])
	if err != nil {
		return err
	}
	defer func() { _ = statement.Close() }() // the inserts have their own errors
	for part := range slices.Chunk(values, rows*len(s.columns)) {
		if _, err := statement.ExecContext(ctx, part...); err != nil {
			return err
		}
	}
	return nil
}

// DeleteOthers implements sinkcore.KeySet. IN has the collations of its left side. NOT IN would scan the set for nulls at each miss.
func (s keySet) DeleteOthers(ctx context.Context, from *history.Bound) (int64, error) {
	sql := fmt.Sprintf("DELETE FROM %s AS t WHERE CASE WHEN (%s) IN (SELECT * FROM temp.gstorm_keys) THEN 0 ELSE 1 END", broker.Quote("", s.table.ID), broker.Quote(", ", s.columns...))
	if from != nil {
		inRange, err := s.From(from)
		if err != nil {
			return 0, err
		}
		sql += " AND " + inRange
	}
	result, err := s.execAnywhere(ctx, sql)
	if _, dropped := s.execAnywhere(ctx, "DROP TABLE temp.gstorm_keys"); err != nil || dropped != nil {
		return 0, explain(cmp.Or(dropped, err))
	}
	return result.RowsAffected()
}
