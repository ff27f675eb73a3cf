package postgres

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/connectors/postgres/internal/misfit"
)

// writer implements sinkcore.Database.
type writer struct {
	values catalog.Values
	conn   *pgconn.PgConn
	target string // see gstorm.Record
	read   broker.LastRead
	log    *slog.Logger

	uncopied map[string]bool // the COPY statements that the server refuses because of row-level security
}

// Connect implements sinkcore.Database.
func (w *writer) Connect(ctx context.Context, task *gstorm.TaskContext) (err error) {
	w.target, w.log, w.uncopied = targetOf(w.values), task.Logger, map[string]bool{}
	if w.conn, err = connect(ctx, w.values.Text("url")); err != nil {
		return err
	}
	if task.Commits {
		return w.commits(ctx)
	}
	return nil
}

// commits creates the table of the last groups, unless there is one.
func (w *writer) commits(ctx context.Context) error {
	find := func() error {
		_, err := w.conn.Prepare(ctx, "", "SELECT FROM gstorm_commits", nil)
		return err
	}
	if find() == nil {
		return nil
	}
	_, err := w.conn.Exec(ctx, broker.CreateCommits).ReadAll()
	if err == nil || find() == nil { // another task has created it just now
		return nil
	}
	return fmt.Errorf("the table in which gstorm keeps what was written can't be created. A user with the right to do so can: %s; GRANT SELECT, INSERT, UPDATE, DELETE ON gstorm_commits TO the user of the option url: %w", broker.CreateCommits, explain(err))
}

// ReadRecord implements sinkcore.Database.
func (w *writer) ReadRecord(ctx context.Context, writer string) (gstorm.Record, error) {
	number, err := w.lastNumber(ctx, writer)
	w.read = broker.LastRead{Writer: writer, Number: number}
	return gstorm.Record{Number: number, Target: w.target}, err
}

// targetOf identifies the table. The search path decides which gstorm_commits is used.
func targetOf(v catalog.Values) string {
	config, err := pgconn.ParseConfig(v.Text("url"))
	if err != nil {
		return "" // connect reports it
	}
	address := fmt.Sprintf("%s %d %s", config.Host, config.Port, config.Database)
	return broker.ServerTarget(address, config.RuntimeParams["search_path"], config.RuntimeParams["options"], v.Text("table"))
}

// lastNumber returns the number of a writer's last group. A standby refuses the lock, so its lag is not taken for lost commits.
func (w *writer) lastNumber(ctx context.Context, writer string) (uint64, error) {
	row, err := one(ctx, w.conn, broker.GetCommit+" FOR UPDATE", writer)
	if row == nil {
		return 0, err
	}
	return strconv.ParseUint(string(row[0]), 10, 64)
}

// begin starts a transaction. If this machine dies before its end, the server does not notice. It would hold the name of the group for hours,
// and the next writer would wait for it.
const begin = "BEGIN; SET LOCAL idle_in_transaction_session_timeout = '10s'"

// Begin implements sinkcore.Database.
func (w *writer) Begin(ctx context.Context, c gstorm.Commit) (repeated bool, refused string, err error) {
	if err := exec(ctx, w.conn, begin); err != nil || c.Writer == "" {
		return false, "", err
	}
	if err := w.read.Confirm(ctx, c, w.lastNumber); err != nil {
		return false, "", err
	}
	parameters := [][]byte{[]byte(c.Writer), strconv.AppendUint(nil, c.Number, 10)}
	added := w.conn.ExecParams(ctx, broker.AddCommit, parameters, nil, nil, nil).Read()
	if added.Err != nil {
		return false, "", explain(added.Err)
	}
	if added.CommandTag.RowsAffected() > 0 {
		_, err := one(ctx, w.conn, broker.ForgetRefused, broker.Forgotten(c))
		return false, "", err
	}
	row, err := one(ctx, w.conn, broker.GetRefused, c.String())
	if row == nil {
		return true, "", err
	}
	return true, string(row[0]), nil
}

// HasRows implements sinkcore.Database.
func (w *writer) HasRows(ctx context.Context, t *sinkcore.Table) (bool, error) {
	row, err := one(ctx, w.conn, "SELECT 1 FROM "+t.Details.(*sinkTable).quoted+" LIMIT 1")
	return row != nil, err
}

// Find implements sinkcore.Finder.
func (w *writer) Find(ctx context.Context, t *sinkcore.Table, wanted, by []string, values [][]any) (rows [][]any, err error) {
	of := t.Details.(*sinkTable)
	var conditions []string
	var parameters [][]byte
	for _, one := range values {
		texts, err := of.parameters(&broker.Row{Columns: by, Values: one}, nil)
		if err != nil {
			return nil, sinkcore.Invalid(err)
		}
		equalities := make([]string, len(by))
		for i, name := range by {
			equalities[i] = fmt.Sprintf("%s = $%d", quoteAll(name), len(parameters)+i+1)
		}
		conditions, parameters = append(conditions, strings.Join(equalities, " AND ")), append(parameters, texts...)
	}
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE %s", quoteAll(wanted...), of.quoted, strings.Join(conditions, " OR "))
	result := w.conn.ExecParams(ctx, sql, parameters, nil, nil, nil).Read()
	if refused(result.Err) {
		return nil, sinkcore.Invalid(explain(result.Err))
	}
	for _, texts := range result.Rows {
		row := make([]any, len(texts))
		for i, text := range texts {
			if text != nil {
				row[i] = string(text)
			}
		}
		rows = append(rows, row)
	}
	return rows, explain(result.Err)
}

// Execute implements sinkcore.Finder.
func (w *writer) Execute(ctx context.Context, statement string) error {
	return exec(ctx, w.conn, statement)
}

// Commit implements sinkcore.Database.
func (w *writer) Commit(ctx context.Context, c gstorm.Commit, refused string) error {
	if refused != "" {
		if _, err := one(ctx, w.conn, broker.AddRefused, c.String(), strconv.FormatUint(c.Number, 10), refused); err != nil {
			return err
		}
	}
	return exec(ctx, w.conn, "COMMIT")
}

// Apply implements sinkcore.Database.
func (w *writer) Apply(ctx context.Context, changes []*sinkcore.Change) error {
	statements, err := statementsOf(changes, w.values.Bool("changes"))
	if err != nil {
		return sinkcore.Invalid(err)
	}
	if err := w.warnOfCascadingTruncates(ctx, changes); err != nil {
		return err
	}
	if err := exec(ctx, w.conn, "SAVEPOINT rows; SET CONSTRAINTS ALL DEFERRED"); err != nil {
		return err
	}
	if len(changes[0].Table.Key) > 0 {
		err = w.upsert(ctx, statements)
	} else {
		err = w.append(ctx, statements)
	}
	if errors.Is(err, errNoCopy) {
		if err := exec(ctx, w.conn, "ROLLBACK TO rows; RELEASE rows"); err != nil {
			return err
		}
		return w.Apply(ctx, changes)
	}
	deferred := err == nil
	if deferred {
		_, err = w.conn.Exec(ctx, "SET CONSTRAINTS ALL IMMEDIATE; RELEASE rows").ReadAll()
	}
	if !refused(err) {
		return advise(err)
	}
	if err := exec(ctx, w.conn, "ROLLBACK TO rows; RELEASE rows"); err != nil {
		return err
	}
	return classify(err, changes, deferred)
}

// warnOfCascadingTruncates warns of a truncate that deletes the rows of other tables, which the source has not emptied before.
func (w *writer) warnOfCascadingTruncates(ctx context.Context, changes []*sinkcore.Change) error {
	var emptied []string
	for _, c := range changes {
		if c.Operation != broker.Truncate {
			continue
		}
		emptied = append(emptied, c.Table.ID)
		for _, child := range c.Table.Cascades {
			if slices.Contains(emptied, child) {
				continue
			}
			row, err := one(ctx, w.conn, "SELECT 1 FROM pg_class WHERE oid = $1::regclass AND has_table_privilege(oid, 'SELECT')", child)
			if row != nil {
				row, err = one(ctx, w.conn, "SELECT 1 FROM "+child+" LIMIT 1") // the server has quoted the name
			}
			if err != nil {
				return err
			}
			if row != nil {
				w.log.Warn("a truncate cascades to another table of the copy, which then needs --resnapshot", slog.String("table", c.Table.ID), slog.String("child", child))
			}
		}
	}
	return nil
}

// advise returns the error of a target that takes no row, with the fix for the definitions that a copy inherits from its source's schema.
func advise(err error) error {
	answer, is := errors.AsType[*pgconn.PgError](err)
	switch {
	case is && answer.Code == generatedAlways:
		return fmt.Errorf("%w: to write an identity column, run ALTER TABLE with ALTER COLUMN and SET GENERATED BY DEFAULT", explain(err))
	case is && answer.Routine == "infer_arbiter_indexes":
		return fmt.Errorf("%w: give the table a primary key on the fields that gstorm validate shows as the key, or name its key in the option upsert", explain(err))
	case is && answer.Routine == "ExecCheckIndexConstraints":
		return fmt.Errorf("%w: create the constraint %s of table %s again without DEFERRABLE", explain(err), answer.ConstraintName, answer.TableName)
	}
	return explain(err)
}

// dataException is the class of the errors about a value.
const dataException = "22"

// Codes of PostgreSQL's errors about constraints.
const (
	restrictViolation   = "23001"
	notNullViolation    = "23502"
	foreignKeyViolation = "23503"
	uniqueViolation     = "23505"
	exclusionViolation  = "23P01"
	generatedAlways     = "428C9"
)

// classify returns the error of Apply for one for which refused is true.
func classify(err error, changes []*sinkcore.Change, deferred bool) error {
	answer, _ := errors.AsType[*pgconn.PgError](err)
	refusal := &sinkcore.Refusal{Err: explain(err)}
	switch {
	case deferred:
		refusal.Cause = sinkcore.Deferred
	case slices.Contains([]string{restrictViolation, foreignKeyViolation, uniqueViolation, exclusionViolation}, answer.Code):
		refusal.Cause = sinkcore.Conflict
		if answer.Code == uniqueViolation && len(changes) == 1 && changes[0].Operation == broker.Update {
			refusal.Err = fmt.Errorf("%w; if rows swap these values, declare the constraint DEFERRABLE INITIALLY DEFERRED", refusal.Err)
		}
	case answer.Code == notNullViolation && len(changes) == 1 && changes[0].Operation == broker.Insert:
		c := changes[0]
		if c.Table.Details.(*sinkTable).columns[answer.ColumnName].required && !slices.Contains(c.Columns, answer.ColumnName) {
			return sinkcore.MissingField(refusal.Err)
		}
	case strings.HasPrefix(answer.Code, dataException) && len(changes) == 1:
		c := changes[0]
		t := c.Table.Details.(*sinkTable)
		typeOf := func(column string) string { return t.columns[column].declared }
		if i := misfit.Column(answer, c, typeOf, t.generates); i >= 0 {
			refusal.Err = convert.Misfit(c.Columns[i], c.Values[i], typeOf(c.Columns[i]), refusal.Err)
		}
	}
	return refusal
}

// append writes rows by one COPY for each list of columns.
func (w *writer) append(ctx context.Context, statements []statement) error {
	for len(statements) > 0 {
		n := 1
		for n < len(statements) && statements[n].sql == statements[0].sql {
			n++
		}
		if err := w.copyOrInsert(ctx, statements[:n]); err != nil {
			return err
		}
		statements = statements[n:]
	}
	return nil
}

// errNoCopy says that the server has refused a COPY, and that the next attempt uses INSERT.
var errNoCopy = errors.New("row-level security allows no COPY")

const featureNotSupported = "0A000"

// copyOrInsert writes the rows of one COPY statement. Where row-level security applies, the server only takes them by INSERT.
func (w *writer) copyOrInsert(ctx context.Context, rows []statement) error {
	sql := rows[0].sql
	if w.uncopied[sql] {
		return w.upsert(ctx, asInserts(rows))
	}
	err := w.copy(ctx, rows)
	if answer, is := errors.AsType[*pgconn.PgError](err); is && answer.Code == featureNotSupported && answer.Routine == "DoCopy" {
		w.uncopied[sql] = true
		return errNoCopy
	}
	return err
}

// asInserts returns an INSERT for each row of one COPY statement. Both write the given values to identity columns.
func asInserts(rows []statement) []statement {
	target := strings.TrimSuffix(strings.TrimPrefix(rows[0].sql, "COPY "), " FROM STDIN")
	parameters := make([]string, len(rows[0].values))
	for i := range parameters {
		parameters[i] = fmt.Sprint("$", i+1)
	}
	sql := fmt.Sprintf("INSERT INTO %s OVERRIDING SYSTEM VALUE VALUES (%s)", target, strings.Join(parameters, ", "))
	inserts := slices.Clone(rows)
	for i := range inserts {
		inserts[i].sql = sql
	}
	return inserts
}

// escapes are those of COPY's text format.
var escapes = strings.NewReplacer("\\", `\\`, "\n", `\n`, "\r", `\r`, "\t", `\t`)

// copy writes rows by COPY, which is faster than INSERT.
func (w *writer) copy(ctx context.Context, r []statement) error {
	var text strings.Builder
	for _, s := range r {
		for i, value := range s.values {
			if i > 0 {
				text.WriteByte('\t')
			}
			if value == nil {
				text.WriteString(`\N`)
			} else {
				_, _ = escapes.WriteString(&text, string(value)) // a strings.Builder takes everything
			}
		}
		text.WriteByte('\n')
	}
	_, err := w.conn.CopyFrom(ctx, strings.NewReader(text.String()), r[0].sql)
	return err
}

// upsert executes statements in order. They have no names, because a pooler in transaction mode changes the session between transactions.
func (w *writer) upsert(ctx context.Context, r []statement) error {
	same := len(r) > 1 && !slices.ContainsFunc(r, func(s statement) bool { return s.sql != r[0].sql })
	if same {
		if _, err := w.conn.Prepare(ctx, "", r[0].sql, nil); err != nil {
			return err
		}
	}
	batch := &pgconn.Batch{}
	for _, s := range r {
		if same {
			batch.ExecPrepared("", s.values, nil, nil)
		} else {
			batch.ExecParams(s.sql, s.values, nil, nil, nil)
		}
	}
	return w.conn.ExecBatch(ctx, batch).Close()
}

// Close implements sinkcore.Database.
func (w *writer) Close() error {
	if w.conn == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	return w.conn.Close(ctx)
}
