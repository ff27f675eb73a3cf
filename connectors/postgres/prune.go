package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	past "github.com/gstorm/gstorm/internal/model/history"
)

// keySet implements sinkcore.KeySet and sinkcore.RowSet. It lives in one transaction, because a pooler may change the session after it.
type keySet struct {
	*writer
	table *sinkTable
	name  string
	key   []string // its columns
	// inBatch says that the transaction is that of a batch, and continues afterwards.
	inBatch bool
}

// idleStatus is the status of a connection without a transaction.
const idleStatus = 'I'

// Note implements sinkcore.Database.
func (w *writer) Note(ctx context.Context, name string) (string, error) {
	row, err := one(ctx, w.conn, broker.GetRefused, name)
	if row == nil {
		return "", err
	}
	return string(row[0]), nil
}

// SetNote implements sinkcore.Database.
func (w *writer) SetNote(ctx context.Context, name, text string) (err error) {
	if text == "" {
		_, err = one(ctx, w.conn, broker.ForgetRefused, name)
	} else {
		_, err = one(ctx, w.conn, broker.SetNote, name, text)
	}
	return err
}

// Exists implements sinkcore.Database.
func (w *writer) Exists(ctx context.Context, name string) (bool, error) {
	row, err := one(ctx, w.conn, "SELECT 1 WHERE to_regclass($1) IS NOT NULL", quote(name))
	return row != nil, err
}

// NewKeySet implements sinkcore.Database.
func (w *writer) NewKeySet(ctx context.Context, t *sinkcore.Table) (sinkcore.KeySet, error) {
	// Nothing may be deleted from a table that would refuse the new rows.
	upsert := fmt.Sprintf("EXPLAIN INSERT INTO %s DEFAULT VALUES ON CONFLICT (%s) DO NOTHING", t.Details.(*sinkTable).quoted, quoteAll(t.Key...))
	if err := exec(ctx, w.conn, upsert); err != nil {
		return nil, advise(err)
	}
	return w.newSet(ctx, t, "gstorm_keys", t.Key, "60s")
}

// NewRowSet implements sinkcore.Database. Its transaction locks no rows, so it may wait.
func (w *writer) NewRowSet(ctx context.Context, t *sinkcore.Table, name string, columns []string) (sinkcore.RowSet, error) {
	return w.newSet(ctx, t, name, columns, "10min")
}

// newSet begins a transaction unless one is open. The server ends it when it has been idle for a time.
func (w *writer) newSet(ctx context.Context, t *sinkcore.Table, name string, columns []string, idle string) (keySet, error) {
	s := keySet{w, t.Details.(*sinkTable), name, columns, w.conn.TxStatus() != idleStatus}
	if !s.inBatch {
		if err := exec(ctx, w.conn, "BEGIN"); err != nil {
			return s, err
		}
	}
	err := exec(ctx, w.conn, fmt.Sprintf(`SET LOCAL statement_timeout = 0; SET LOCAL idle_in_transaction_session_timeout = '%s';
		CREATE TEMPORARY TABLE %s ON COMMIT DROP AS SELECT %s FROM %s WITH NO DATA`, idle, name, quoteAll(columns...), s.table.quoted))
	if err != nil {
		return s, fmt.Errorf("create a temporary table, for which the user needs the right TEMPORARY on the database: %w", err)
	}
	return s, nil
}

// Names implements sinkcore.RowSet.
func (s keySet) Names() (own, table string) { return "pg_temp." + s.name, s.table.quoted }

// Column implements sinkcore.RowSet.
func (keySet) Column(name string) string { return quoteAll(name) }

// Text implements sinkcore.RowSet.
func (keySet) Text(expression string) string { return "(" + expression + `::text COLLATE "C")` }

// From implements sinkcore.RowSet.
func (s keySet) From(bound *past.Bound) (string, error) {
	texts, err := s.table.parameters(&broker.Row{Columns: []string{bound.Field}, Values: []any{bound.Value}}, nil)
	if err != nil {
		return "", err
	}
	column := "t." + quoteAll(bound.Field)
	return bound.WithNulls(column, fmt.Sprintf("%s >= '%s'", column, strings.ReplaceAll(string(texts[0]), "'", "''"))), nil
}

// prepareJoin keeps the server from a nested loop, which would be quadratic, because the set has no index. Old statistics could choose one.
func (s keySet) prepareJoin(ctx context.Context) error {
	return exec(ctx, s.conn, "ANALYZE pg_temp."+s.name+"; SET LOCAL enable_nestloop = off")
}

// Query implements sinkcore.RowSet.
func (s keySet) Query(ctx context.Context, sql string, visit func(texts [][]byte)) error {
	if err := s.prepareJoin(ctx); err != nil {
		return err
	}
	rows := s.conn.ExecParams(ctx, sql, nil, nil, nil, nil)
	for rows.NextRow() {
		visit(rows.Values())
	}
	_, err := rows.Close()
	return explain(err)
}

// Add implements sinkcore.KeySet.
func (s keySet) Add(ctx context.Context, keys [][]any) error {
	rows := make([]statement, len(keys))
	for i, key := range keys {
		values, err := s.table.parameters(&broker.Row{Columns: s.key, Values: key}, s.key)
		if err != nil {
			return sinkcore.Invalid(err)
		}
		rows[i] = statement{"COPY pg_temp." + s.name + " FROM STDIN", values}
	}
	if err := exec(ctx, s.conn, "SAVEPOINT keys"); err != nil {
		return err
	}
	err := s.copy(ctx, rows)
	if err == nil {
		return exec(ctx, s.conn, "RELEASE keys")
	}
	if !refused(err) {
		return explain(err)
	}
	if err := exec(ctx, s.conn, "ROLLBACK TO keys; RELEASE keys"); err != nil {
		return err
	}
	return sinkcore.Invalid(err)
}

// DeleteOthers implements sinkcore.KeySet.
func (s keySet) DeleteOthers(ctx context.Context, from *past.Bound) (int64, error) {
	if err := s.prepareJoin(ctx); err != nil {
		return 0, err
	}
	same := make([]string, len(s.key))
	for i, name := range s.key {
		same[i] = fmt.Sprintf("k.%s = t.%[1]s", quoteAll(name))
	}
	sql := fmt.Sprintf("DELETE FROM %s t WHERE NOT EXISTS (SELECT FROM pg_temp.gstorm_keys k WHERE %s)", s.table.quoted, strings.Join(same, " AND "))
	if from != nil {
		inRange, err := s.From(from)
		if err != nil {
			return 0, err
		}
		sql += " AND " + inRange
	}
	if s.inBatch {
		return s.deleteInBatch(ctx, sql)
	}
	result := s.conn.ExecParams(ctx, sql, nil, nil, nil, nil).Read()
	if result.Err != nil {
		return 0, explain(result.Err)
	}
	return result.CommandTag.RowsAffected(), exec(ctx, s.conn, "COMMIT")
}

// deleteInBatch executes the statement of DeleteOthers, so that a refusal leaves the transaction usable.
func (s keySet) deleteInBatch(ctx context.Context, sql string) (int64, error) {
	const end = "RELEASE sweep; DROP TABLE pg_temp.gstorm_keys; SET LOCAL enable_nestloop = DEFAULT"
	if err := exec(ctx, s.conn, "SAVEPOINT sweep; SET CONSTRAINTS ALL IMMEDIATE"); err != nil {
		return 0, err
	}
	result := s.conn.ExecParams(ctx, sql, nil, nil, nil, nil).Read()
	if result.Err == nil {
		return result.CommandTag.RowsAffected(), exec(ctx, s.conn, end)
	}
	if !refused(result.Err) {
		return 0, explain(result.Err)
	}
	if err := exec(ctx, s.conn, "ROLLBACK TO sweep; "+end); err != nil {
		return 0, err
	}
	return 0, &sinkcore.Refusal{Err: explain(result.Err), Cause: sinkcore.Conflict}
}
