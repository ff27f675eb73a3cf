package sqlite

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"syscall"

	"modernc.org/sqlite"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
)

// Codes of SQLite's errors, without their upper bits.
const (
	codeTooBig     = 18
	codeConstraint = 19
	codeMismatch   = 20
	codeNoDatabase = 26
)

// codeUnique is the extended code SQLITE_CONSTRAINT_UNIQUE.
const codeUnique = 2067

// writer implements sinkcore.Database.
type writer struct {
	values  catalog.Values
	sources []gstorm.Source
	db      *sql.DB
	tx      *sql.Tx                      // nil: no transaction is open
	ready   map[string]map[string]string // statements that write rows, by their table, which exists, and their columns

	prepared map[string]*sql.Stmt // by their text; the end of the transaction closes them
}

// mayWrite is W_OK of access(2).
const mayWrite = 2

// Connect implements sinkcore.Database.
func (w *writer) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	path := w.values.Text("path")
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return broker.Permanent(fmt.Errorf("option path: %s is a directory", path))
	}
	// Opening the file for a test would release the locks of other tasks.
	if err := syscall.Access(path, mayWrite); err != nil && !errors.Is(err, os.ErrNotExist) {
		return broker.Permanent(fmt.Errorf("option path: %s can't be written: %w", path, err))
	}
	var err error
	if w.db, err = sql.Open("sqlite", address(path)); err != nil {
		return broker.Permanent(err)
	}
	w.db.SetMaxOpenConns(1)
	w.sources = task.Sources
	w.ready = map[string]map[string]string{}
	if _, err = w.db.ExecContext(ctx, "SELECT count(*) FROM sqlite_master"); err != nil {
		return explain(fmt.Errorf("open %s: %w", path, err))
	}
	return nil
}

// address returns the library's name for a file. Another program that writes to it at the same time is waited for.
func address(path string) string {
	return "file:" + (&url.URL{Path: path}).EscapedPath() + "?_pragma=busy_timeout(20000)&_txlock=immediate"
}

// ReadRecord implements sinkcore.Database.
func (w *writer) ReadRecord(ctx context.Context, writer string) (gstorm.Record, error) {
	path := w.values.Text("path")
	record := gstorm.Record{Target: broker.LocalTarget(path, w.values.Text("table")), Expires: path == ":memory:"}
	exists := false
	if err := w.db.QueryRowContext(ctx, "SELECT count(*) > 0 FROM pragma_table_info('gstorm_commits')").Scan(&exists); err != nil || !exists {
		return record, explain(err)
	}
	table := w.values.Text("table")
	if err := w.db.QueryRowContext(ctx, "SELECT count(*) > 0 FROM pragma_table_info(?)", table).Scan(&exists); err != nil {
		return record, explain(err)
	}
	if !exists && !sinkcore.SeveralTables(w.values) {
		record.Gone = fmt.Sprintf("table %s was dropped or renamed; it is created again, without the rows that were written before; --rebuild with --write brings them back", table)
	}
	err := w.db.QueryRowContext(ctx, broker.GetCommit, writer).Scan(&record.Number)
	if errors.Is(err, sql.ErrNoRows) {
		return record, nil
	}
	return record, explain(err)
}

// Describe implements sinkcore.Database. A missing table is created with its first row.
func (w *writer) Describe(ctx context.Context, name string) (*sinkcore.Table, error) {
	queryRow := w.db.QueryRowContext
	if w.tx != nil {
		queryRow = w.tx.QueryRowContext
	}
	var all, key []byte
	if err := queryRow(ctx, "SELECT json_group_object(name, type), json_group_array(name) FILTER (WHERE pk > 0) FROM pragma_table_xinfo(?)", name).Scan(&all, &key); err != nil {
		return nil, explain(err)
	}
	columns := map[string]column{}
	t := &sinkcore.Table{ID: name}
	var types map[string]string
	err := errors.Join(json.Unmarshal(all, &types), json.Unmarshal(key, &t.Key))
	for name, declared := range types {
		columns[strings.ToLower(name)] = newColumn(declared)
	}
	t.Details = withScales(columns, w.sources)
	if len(columns) > 0 {
		t.Has = func(name string) bool {
			_, has := columns[strings.ToLower(name)]
			return has || slices.Contains([]string{"rowid", "oid", "_rowid_"}, strings.ToLower(name))
		}
	}
	return t, err
}

// HasRows implements sinkcore.Database.
func (w *writer) HasRows(ctx context.Context, t *sinkcore.Table) (has bool, err error) {
	if t.Has == nil { // it does not exist yet
		return false, nil
	}
	err = w.tx.QueryRowContext(ctx, "SELECT EXISTS (SELECT 1 FROM "+broker.Quote("", t.ID)+")").Scan(&has)
	return has, explain(err)
}

// Begin implements sinkcore.Database.
func (w *writer) Begin(ctx context.Context, c gstorm.Commit) (repeated bool, refused string, err error) {
	w.prepared = map[string]*sql.Stmt{}
	w.tx, err = w.db.BeginTx(ctx, nil)
	if err != nil || c.Writer == "" {
		return false, "", explain(err)
	}
	if err := w.exec(ctx, broker.CreateCommits); err != nil {
		return false, "", err
	}
	added, err := w.tx.ExecContext(ctx, broker.AddCommit, c.Writer, int64(c.Number))
	if err != nil {
		return false, "", explain(err)
	}
	if rows, _ := added.RowsAffected(); rows > 0 { // SQLite always knows them
		return false, "", w.exec(ctx, broker.ForgetRefused, broker.Forgotten(c))
	}
	err = w.tx.QueryRowContext(ctx, broker.GetRefused, c.String()).Scan(&refused)
	if errors.Is(err, sql.ErrNoRows) {
		err = nil
	}
	return true, refused, explain(err)
}

// Find implements sinkcore.Finder.
func (w *writer) Find(ctx context.Context, t *sinkcore.Table, wanted, by []string, values [][]any) (found [][]any, err error) {
	var conditions, selected []string
	var parameters []any
	for _, one := range values {
		stored, err := storable(t.Details.(map[string]column), by, one)
		if err != nil {
			return nil, sinkcore.Invalid(err)
		}
		conditions, parameters = append(conditions, broker.Quote(" = ? AND ", by...)+" = ?"), append(parameters, stored...)
	}
	for _, name := range wanted {
		selected = append(selected, "+"+broker.Quote("", name)) // the driver would parse the texts in a column of dates
	}
	rows, err := w.tx.QueryContext(ctx, fmt.Sprintf("SELECT %s FROM %s WHERE %s", strings.Join(selected, ", "), broker.Quote("", t.ID), strings.Join(conditions, " OR ")), parameters...)
	if err != nil {
		return nil, explain(err)
	}
	defer func() { _ = rows.Close() }() // Err reports the same
	for rows.Next() {
		row, targets := make([]any, len(wanted)), make([]any, len(wanted))
		for i := range row {
			targets[i] = &row[i]
		}
		if err := rows.Scan(targets...); err != nil {
			return nil, err
		}
		found = append(found, row)
	}
	return found, explain(rows.Err())
}

// Execute implements sinkcore.Finder.
func (w *writer) Execute(ctx context.Context, statement string) error { return w.exec(ctx, statement) }

// Commit implements sinkcore.Database.
func (w *writer) Commit(ctx context.Context, c gstorm.Commit, refused string) error {
	if refused != "" {
		if err := w.exec(ctx, broker.AddRefused, c.String(), int64(c.Number), refused); err != nil {
			return err
		}
	}
	err := w.tx.Commit()
	w.tx = nil
	return explain(err)
}

func (w *writer) exec(ctx context.Context, statement string, values ...any) error {
	_, err := w.tx.ExecContext(ctx, statement, values...)
	return explain(err)
}

// execRow runs a statement that is repeated for many rows.
func (w *writer) execRow(ctx context.Context, text string, values ...any) (sql.Result, error) {
	if statement := w.prepared[text]; statement != nil {
		// The transaction has its lock by now, and ends with ctx. The driver would start a goroutine to watch ctx.
		return statement.ExecContext(context.WithoutCancel(ctx), values...)
	}
	statement, err := w.tx.PrepareContext(ctx, text)
	if err != nil {
		return nil, err
	}
	w.prepared[text] = statement
	return statement.ExecContext(ctx, values...)
}

// Apply implements sinkcore.Database.
func (w *writer) Apply(ctx context.Context, changes []*sinkcore.Change) error {
	if err := w.exec(ctx, "SAVEPOINT changes"); err != nil {
		return err
	}
	for _, c := range changes {
		err := w.row(ctx, *c)
		if errors.As(err, new(*sinkcore.Refusal)) {
			clear(w.ready) // a table that the changes have created is gone, too
			if undo := w.exec(ctx, "ROLLBACK TO changes; RELEASE changes"); undo != nil {
				return fmt.Errorf("a refusal has ended the transaction, so use ABORT instead of ROLLBACK in the table's constraints and triggers: %s: %w", err.Error(), undo)
			}
		}
		if err != nil {
			return err
		}
	}
	return w.exec(ctx, "RELEASE changes")
}

// row writes a change.
func (w *writer) row(ctx context.Context, c sinkcore.Change) (err error) {
	columns := c.Table.Details.(map[string]column)
	if c.Key, err = storable(columns, c.Table.Key, c.Key); err == nil && !c.Removes() {
		c.Values, err = storable(columns, c.Columns, c.Values)
	}
	if err != nil {
		return sinkcore.Invalid(err)
	}
	if c.Operation != broker.Insert {
		if done, err := w.change(ctx, &c); done || err != nil {
			return explain(err)
		}
	}
	statement, err := w.statement(ctx, &c)
	if err != nil {
		return explain(err)
	}
	_, err = w.execRow(ctx, statement, c.Values...)
	return explain(err)
}

// change applies an update, delete or truncate. done is false if the table lacks the row of an update.
func (w *writer) change(ctx context.Context, r *sinkcore.Change) (done bool, err error) {
	name, key := r.Table.ID, r.Table.Key
	exists := w.ready[name] != nil
	if !exists {
		if err := w.tx.QueryRowContext(ctx, "SELECT count(*) > 0 FROM pragma_table_info(?)", name).Scan(&exists); err != nil || !exists {
			return r.Operation != broker.Update, err
		}
		w.ready[name] = map[string]string{}
	}
	table, where := broker.Quote("", name), " WHERE "+broker.Quote(" = ? AND ", key...)+" = ?"
	switch r.Operation {
	case broker.Truncate:
		_, err = w.tx.ExecContext(ctx, "DELETE FROM "+table)
		return true, err
	case broker.Delete:
		_, err = w.execRow(ctx, "DELETE FROM "+table+where, r.Key...)
		return true, err
	}
	var columns []string
	var values []any
	for _, i := range r.Set(key) {
		columns, values = append(columns, r.Columns[i]), append(values, r.Values[i])
	}
	if len(columns) == 0 {
		return len(r.Unchanged) > 0, nil
	}
	result, err := w.execRow(ctx, "UPDATE "+table+" SET "+broker.Quote(" = ?, ", columns...)+" = ?"+where, append(values, r.Key...)...)
	if err != nil {
		return false, err
	}
	rows, err := result.RowsAffected()
	return rows > 0, err
}

// statement returns the statement that inserts a row. Before the first time it creates the table, if there is none, also with
// the unchanged columns.
func (w *writer) statement(ctx context.Context, c *sinkcore.Change) (string, error) {
	name, columns, others := c.Table.ID, c.Columns, c.Unchanged
	key := strings.Join(columns, "\x00")
	if c.Reloaded {
		key += "\x00"
	}
	if known := w.ready[name][key]; known != "" {
		return known, nil
	}
	upsert, placeholders := c.Table.Key, strings.TrimSuffix(strings.Repeat("?, ", len(columns)), ", ")
	write := fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s)", broker.Quote("", name), broker.Quote(", ", columns...), placeholders)
	if len(upsert) > 0 {
		write += broker.OnConflict(columns, upsert)
	}
	if c.Reloaded && len(c.Set(upsert)) > 0 {
		write += fmt.Sprintf(" WHERE (%s COLLATE BINARY) IS NOT (excluded.%s)", broker.Quote(" COLLATE BINARY, ", columns...), broker.Quote(", excluded.", columns...))
	}
	if _, err := w.tx.ExecContext(ctx, createTable(name, slices.Concat(columns, others), upsert)); err != nil {
		return "", err
	}
	if w.ready[name] == nil {
		w.ready[name] = map[string]string{}
	}
	w.ready[name][key] = write
	return write, nil
}

// explain marks an error of SQLite as a refusal, or as permanent.
func explain(err error) error {
	var told *sqlite.Error
	if !errors.As(err, &told) {
		return err
	}
	switch told.Code() & 0xFF {
	case codeConstraint, codeMismatch, codeTooBig:
		if told.Code() == codeUnique {
			return &sinkcore.Refusal{Err: err, Cause: sinkcore.Conflict}
		}
		return &sinkcore.Refusal{Err: err}
	case codeNoDatabase:
		return broker.Permanent(err)
	}
	if strings.Contains(err.Error(), "ON CONFLICT clause does not match") { // it has no code of its own
		return fmt.Errorf("%w: the table has another key than the sink: give the sink the table's key (PRIMARY KEY, or the option upsert). "+
			"If gstorm has created the table for a former key, drop the table instead, and a rebuild fills a new one", err)
	}
	return err
}

// Close implements sinkcore.Database.
func (w *writer) Close() error {
	if w.db == nil {
		return nil
	}
	if w.tx != nil {
		_ = w.tx.Rollback() // its context may have ended it
		w.tx = nil
	}
	w.createEmptyTable()
	return w.db.Close()
}

// createEmptyTable creates a table with a key that has got no row, so that its readers find an empty result.
func (w *writer) createEmptyTable() {
	key, columns := w.values.Texts("upsert"), w.values.Texts("fields")
	hasWritten := len(w.ready) > 0
	knowsOneKeyedTable := len(w.sources) == 1 && len(key) > 0 && !sinkcore.SeveralTables(w.values)
	if hasWritten || !knowsOneKeyedTable {
		return
	}
	if len(columns) == 0 {
		columns = slices.DeleteFunc(slices.Clone(w.sources[0].Fields), func(name string) bool {
			return w.values.Bool("changes") && slices.Contains(broker.ChangeFields, name)
		})
	}
	lacksKeyColumn := slices.ContainsFunc(key, func(name string) bool { return !slices.Contains(columns, name) })
	if !lacksKeyColumn {
		// An error loses nothing: the first row of a later run creates the table.
		_, _ = w.db.ExecContext(context.Background(), createTable(w.values.Text("table"), columns, key))
	}
}

// createTable returns the statement that creates a table unless it exists. key may be empty.
func createTable(name string, columns, key []string) string {
	definition := broker.Quote(", ", columns...)
	if len(key) > 0 {
		definition += ", UNIQUE (" + broker.Quote(", ", key...) + ")"
	}
	return fmt.Sprintf("CREATE TABLE IF NOT EXISTS %s (%s)", broker.Quote("", name), definition)
}
