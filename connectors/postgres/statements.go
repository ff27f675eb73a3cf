package postgres

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/connectors/postgres/internal/columns"
	"github.com/gstorm/gstorm/connectors/postgres/internal/views"
)

// sinkTable is the sinkcore.Table.Details of a table that is written.
type sinkTable struct {
	quoted    string
	columns   map[string]sinkColumn
	generates bool // it has a generated column
}

type sinkColumn struct {
	*dataType
	declared  string
	generated bool
	required  bool // an insert needs a value for it
}

// cascadesQuery finds the tables that actions of foreign keys reach from the table $1. The codes a and r are NO ACTION and RESTRICT.
const cascadesQuery = `WITH RECURSIVE edges AS (SELECT confrelid, conrelid FROM pg_constraint WHERE contype = 'f' AND (confdeltype NOT IN ('a', 'r') OR confupdtype NOT IN ('a', 'r'))),
	reached AS (SELECT conrelid FROM edges WHERE confrelid = $1::regclass UNION SELECT e.conrelid FROM edges e JOIN reached r ON e.confrelid = r.conrelid)
	SELECT conrelid::regclass::text FROM reached`

// Describe implements sinkcore.Database.
func (w *writer) Describe(ctx context.Context, name string) (*sinkcore.Table, error) {
	details := &sinkTable{quoted: quote(name), columns: map[string]sinkColumn{}}
	rows, err := query(ctx, w.conn, `SELECT attrelid::regclass::text, attname, atttypid, coalesce(to_jsonb(a)->>'attgenerated', '') <> '',
			attnotnull AND NOT atthasdef AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = attrelid AND NOT tgisinternal),
			EXISTS (SELECT FROM pg_constraint WHERE conrelid = attrelid AND contype = 'p' AND attnum = ANY (conkey)), format_type(atttypid, atttypmod)
		FROM pg_attribute a WHERE attrelid = $1::regclass AND attnum > 0 AND NOT attisdropped ORDER BY attnum`, details.quoted)
	if err != nil {
		return nil, err
	}
	t := &sinkcore.Table{ID: name, Details: details, Has: func(column string) bool { return details.columns[column].dataType != nil }}
	t.IsDate = func(column string) bool { return t.Has(column) && details.columns[column].oid == pgtype.DateOID }
	types := dataTypes{}
	for _, row := range rows {
		c := sinkColumn{declared: string(row[6]), generated: string(row[3]) == "t", required: string(row[4]) == "t"}
		if c.dataType, err = types.of(ctx, w.conn, number(row[2])); err != nil {
			return nil, err
		}
		t.ID = string(row[0])
		details.columns[string(row[1])] = c
		details.generates = details.generates || c.generated
		if string(row[5]) == "t" {
			t.Key = append(t.Key, string(row[1]))
		}
	}
	if !w.values.Bool("changes") {
		return t, nil
	}
	restricted, err := one(ctx, w.conn, "SELECT 1 WHERE row_security_active($1::regclass)", details.quoted)
	if err != nil {
		return nil, err
	}
	if restricted != nil {
		w.log.Warn("row-level security applies to the user, so deletes miss the rows that no policy allows: give the user BYPASSRLS, or a policy for all commands", slog.String("table", t.ID))
	}
	rows, err = query(ctx, w.conn, cascadesQuery, details.quoted)
	for _, row := range rows {
		t.Cascades = append(t.Cascades, string(row[0]))
	}
	return t, err
}

// statement is what is executed for a change.
type statement struct {
	sql    string
	values [][]byte // nil: null
}

// statementsOf returns the statement of each change. captured is the option changes. The error is about a value.
func statementsOf(changes []*sinkcore.Change, captured bool) ([]statement, error) {
	statements := make([]statement, len(changes))
	last, sql := &sinkcore.Change{}, ""
	for i, c := range changes {
		t, r := c.Table.Details.(*sinkTable), &c.Row
		if captured && t.generates {
			r = t.withoutGenerated(r)
		}
		values, err := t.parameters(r, c.Table.Key)
		if err != nil {
			return nil, err
		}
		if c.Table != last.Table || c.Operation != last.Operation || c.Rekeyed != last.Rekeyed || c.Reloaded != last.Reloaded || !slices.Equal(c.Columns, last.Columns) {
			last, sql = c, sqlOf(r, t.quoted, c.Table.Key, captured)
		}
		statements[i] = statement{sql, values}
	}
	return statements, nil
}

// withoutGenerated leaves out the values that the table computes itself.
func (t *sinkTable) withoutGenerated(r *broker.Row) *broker.Row {
	kept := *r
	kept.Columns, kept.Values = nil, nil
	for i, name := range r.Columns {
		if !t.columns[name].generated {
			kept.Columns = append(kept.Columns, name)
			kept.Values = append(kept.Values, r.Values[i])
		}
	}
	return &kept
}

// parameters returns the values for the statement of sqlOf.
func (t *sinkTable) parameters(r *broker.Row, key []string) (texts [][]byte, err error) {
	columns, values := r.Columns, r.Values
	switch {
	case r.Operation == broker.Truncate:
		return nil, nil
	case r.Operation == broker.Delete:
		columns, values = key, r.Key
	case r.Operation == broker.Update && r.Rekeyed:
		columns, values = slices.Concat(columns, key), slices.Concat(values, r.Key)
	}
	texts = make([][]byte, len(values))
	for i, value := range values {
		c := t.columns[columns[i]]
		if !c.takesTags() {
			value = convert.Untagged(value)
		}
		if value == nil {
			continue
		}
		text, err := c.input(value)
		if err != nil {
			return nil, convert.Misfit(columns[i], value, c.declared, err)
		}
		if strings.ContainsRune(text, 0) {
			return nil, fmt.Errorf("the value of %q has a NUL character, which PostgreSQL does not store", columns[i])
		}
		texts[i] = []byte(text)
	}
	return texts, nil
}

// sqlOf returns the statement for a row.
func sqlOf(r *broker.Row, table string, key []string, captured bool) string {
	if len(key) == 0 {
		return fmt.Sprintf("COPY %s (%s) FROM STDIN", table, quoteAll(r.Columns...))
	}
	var where, set, numbers []string
	for i, name := range key {
		if r.Operation == broker.Update && r.Rekeyed {
			i += len(r.Columns)
		} else if r.Operation == broker.Update {
			i = slices.Index(r.Columns, name)
		}
		where = append(where, fmt.Sprintf("%s = $%d", quoteAll(name), i+1))
	}
	for _, i := range r.Set(key) {
		set = append(set, fmt.Sprintf("%s = $%d", quoteAll(r.Columns[i]), i+1))
	}
	for i := range r.Columns {
		numbers = append(numbers, fmt.Sprintf("$%d", i+1))
	}
	insert, values, conflict := fmt.Sprintf("INSERT INTO %s (%s)", table, quoteAll(r.Columns...)), strings.Join(numbers, ", "), broker.OnConflict(r.Columns, key)
	if r.Reloaded && len(set) > 0 { // as texts, because json has no equality, and 1.5 equals 1.50
		own, sent := table+"."+broker.Quote(", "+table+".", r.Columns...), "excluded."+broker.Quote(", excluded.", r.Columns...)
		conflict += fmt.Sprintf(" WHERE ROW(%s)::text <> ROW(%s)::text", own, sent)
	}
	if captured {
		insert += " OVERRIDING SYSTEM VALUE"
	}
	switch condition := strings.Join(where, " AND "); {
	case r.Operation == broker.Truncate:
		return "DELETE FROM " + table
	case r.Operation == broker.Delete:
		return fmt.Sprintf("DELETE FROM %s WHERE %s", table, condition)
	case r.Operation == broker.Update && len(set) > 0: // an INSERT checks NOT NULL before it finds the conflict, also for unchanged columns
		return fmt.Sprintf("WITH updated AS (UPDATE %s SET %s WHERE %s RETURNING 1) %s SELECT %s WHERE NOT EXISTS (SELECT FROM updated)%s", table, strings.Join(set, ", "), condition, insert, values, conflict)
	case r.Operation == broker.Update:
		return fmt.Sprintf("WITH found AS (SELECT FROM %s WHERE %s) %s SELECT %s WHERE NOT EXISTS (SELECT FROM found)%s", table, condition, insert, values, conflict)
	}
	return fmt.Sprintf("%s VALUES (%s)%s", insert, values, conflict)
}

// ReadCopy implements sinkcore.Migrator.
func (w *writer) ReadCopy(ctx context.Context, name string) (tableschema.Copy, error) {
	target := tableschema.Copy{Table: tableschema.Table{Dialect: tableschema.PostgreSQL}, Quoted: quote(name)}
	defined, err := columns.Read(ctx, w.conn, target.Quoted)
	for _, own := range defined {
		target.Columns = append(target.Columns, own.Column)
	}
	return target, explain(err)
}

// Codes of the errors for types without a conversion.
const (
	cannotCoerce     = "42846"
	datatypeMismatch = "42804"
)

// migrationLimits has a statement give up soon if it waits for its lock, because new readers of the table queue behind it.
const migrationLimits = "SET LOCAL lock_timeout = '5s'; SET LOCAL statement_timeout = 0; "

// Migrate implements sinkcore.Migrator.
func (w *writer) Migrate(ctx context.Context, statement string) error {
	_, err := w.conn.Exec(ctx, migrationLimits+statement).ReadAll()
	answer, isAnswer := errors.AsType[*pgconn.PgError](err)
	if isAnswer && (strings.HasPrefix(answer.Code, dataException) || answer.Code == cannotCoerce || answer.Code == datatypeMismatch) {
		return sinkcore.Invalid(err)
	}
	return explain(err)
}

// Retype implements sinkcore.Retyper.
func (w *writer) Retype(ctx context.Context, table, column, statements string) error {
	if err := exec(ctx, w.conn, begin+"; SET TRANSACTION ISOLATION LEVEL READ COMMITTED; "+migrationLimits); err != nil {
		return err
	}
	names, err := views.Around(ctx, w.conn, quote(table), column, func() error { return w.Migrate(ctx, statements) })
	if ofView, isOfView := errors.AsType[*views.Error](err); isOfView {
		ofView.Err = explain(ofView.Err) // for the details, which name what depends on the view
	}
	if err != nil {
		_ = exec(ctx, w.conn, "ROLLBACK") // it only fails with the connection, which ends the transaction too
		return err
	}
	if err := exec(ctx, w.conn, "COMMIT"); err != nil || len(names) == 0 {
		return err
	}
	w.log.Info("the views that use a changed column were created again", slog.String("table", table), slog.String("column", column), slog.String("views", strings.Join(names, ", ")))
	return nil
}
