package mysql

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
)

const (
	// createCommits is broker.CreateCommits with types that can be a key here, and that compare bytes.
	createCommits = "CREATE TABLE IF NOT EXISTS gstorm_commits (name varbinary(767) PRIMARY KEY, number bigint NOT NULL, refused longblob) ENGINE = InnoDB"
	// impatient is set during a transaction. If this machine dies, the server does not notice, and the next writer would wait for the
	// lock of the group for days.
	impatient = "SET wait_timeout = 10"
	// statementBytes is the size up to which rows are joined into one statement.
	statementBytes = 256 << 10
	// packetSpare is what a packet needs beside its statement.
	packetSpare = 64
)

// writer implements sinkcore.Database.
type writer struct {
	values catalog.Values
	db     *conn
	log    *slog.Logger
	warned map[tableName]bool
	packet int // the size of the largest statement
	read   broker.LastRead

	unchecked bool // the session has foreign_key_checks = 0
}

// Connect implements sinkcore.Database.
func (w *writer) Connect(ctx context.Context, task *gstorm.TaskContext) (err error) {
	if w.warned == nil {
		w.log, w.warned = task.Logger, map[tableName]bool{}
	}
	if w.db, err = connect(ctx, w.values); err != nil {
		return err
	}
	limit, err := w.db.one(ctx, "SELECT @@max_allowed_packet")
	if err != nil {
		return err
	}
	w.packet, _ = strconv.Atoi(limit[0]) // the server has written it
	w.packet -= packetSpare
	// Without gap locks, tasks that write different rows do not deadlock.
	if err := w.db.exec(ctx, "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED"); err != nil {
		return err
	}
	if w.values.Has("upsert") || w.values.Bool("changes") { // a key of 0 is a key
		err = w.db.exec(ctx, "SET sql_mode = CONCAT(@@sql_mode, ',NO_AUTO_VALUE_ON_ZERO')")
	}
	if err == nil && task.Commits {
		err = w.db.ensure(ctx, "gstorm_commits", createCommits)
	}
	return err
}

// Describe implements sinkcore.Database.
func (w *writer) Describe(ctx context.Context, name string) (*sinkcore.Table, error) {
	t, err := describe(ctx, w.db, w.db.nameOf(name))
	if err != nil {
		return nil, err
	}
	if err := w.check(t); err != nil {
		return nil, broker.Permanent(err)
	}
	if !w.warned[t.tableName] {
		w.warned[t.tableName] = true
		w.warn(t)
	}
	described := &sinkcore.Table{ID: t.String(), Key: t.unique[primary], Details: t, Has: func(name string) bool { return t.column(name) != nil }}
	described.IsDate = func(name string) bool { return t.column(name) != nil && t.column(name).kind == asDate }
	if w.values.Bool("changes") {
		described.Cascades, err = w.cascades(ctx, t.tableName)
	}
	return described, err
}

// cascades returns sinkcore.Table.Cascades, within the table's database.
func (w *writer) cascades(ctx context.Context, name tableName) (reached []string, err error) {
	edges, err := w.db.query(ctx, `SELECT CONCAT(UNIQUE_CONSTRAINT_SCHEMA, '.', REFERENCED_TABLE_NAME), CONCAT(CONSTRAINT_SCHEMA, '.', TABLE_NAME)
		FROM information_schema.REFERENTIAL_CONSTRAINTS WHERE (DELETE_RULE IN ('CASCADE', 'SET NULL') OR UPDATE_RULE IN ('CASCADE', 'SET NULL'))
		AND CONSTRAINT_SCHEMA = `+quoteText(name.database))
	for before := -1; before < len(reached); {
		before = len(reached)
		for _, edge := range edges {
			parent, child := edge[0], edge[1]
			if (parent == name.String() || slices.Contains(reached, parent)) && !slices.Contains(reached, child) {
				reached = append(reached, child)
			}
		}
	}
	return reached, err
}

// check returns an error if the options do not fit a table.
func (w *writer) check(t *table) error {
	if !t.transactional {
		return fmt.Errorf("table %s has the engine %s, which has no transactions: run ALTER TABLE %s ENGINE = InnoDB", t, t.engine, t.quoted())
	}
	key := w.values.Texts("upsert")
	for _, name := range key {
		if t.column(name) == nil {
			return fmt.Errorf("table %s has no column %q", t, name)
		}
	}
	for _, index := range t.unique {
		if len(index) == len(key) && !slices.ContainsFunc(key, func(name string) bool { return !slices.Contains(index, t.column(name).name) }) {
			return nil
		}
	}
	if len(key) > 0 {
		return fmt.Errorf("option upsert: table %s has no unique index of these columns: run ALTER TABLE %s ADD UNIQUE (%s)", t, t.quoted(), quote(key...))
	}
	return nil
}

func (w *writer) warn(t *table) {
	if w.values.Bool(exactKeysOption) {
		return
	}
	key := w.values.Texts("upsert")
	if key == nil && sinkcore.SeveralTables(w.values) {
		key = t.unique[primary]
	}
	for _, name := range key {
		if c := t.column(name); strings.HasSuffix(c.collation, "_ci") && c.dataType != "enum" {
			w.log.Warn("keys that differ only in case overwrite each other: to keep them apart, give the column the collation "+c.charset+"_bin; to add them up, group by the text in lower case",
				slog.String("table", t.String()), slog.String("column", c.name), slog.String("collation", c.collation))
		}
	}
}

// ReadRecord implements sinkcore.Database.
func (w *writer) ReadRecord(ctx context.Context, writer string) (gstorm.Record, error) {
	server, err := parseURL(w.values.Text("url"))
	if err != nil {
		return gstorm.Record{}, err
	}
	number, err := w.lastNumber(ctx, writer)
	w.read = broker.LastRead{Writer: writer, Number: number}
	return gstorm.Record{Number: number, Target: broker.ServerTarget(server.host, server.database, w.values.Text("table"))}, err
}

// lastNumber returns the number of a writer's last group. A read-only replica refuses the lock, so its lag is not taken for lost commits.
func (w *writer) lastNumber(ctx context.Context, writer string) (uint64, error) {
	row, err := w.db.one(ctx, "SELECT number FROM gstorm_commits WHERE name = "+quoteText(writer)+" FOR UPDATE")
	if row == nil {
		return 0, err
	}
	return strconv.ParseUint(row[0], 10, 64)
}

// Begin implements sinkcore.Database.
func (w *writer) Begin(ctx context.Context, c gstorm.Commit) (repeated bool, refused string, err error) {
	if c.Writer == "" {
		return false, "", w.db.exec(ctx, "BEGIN")
	}
	if err := w.db.exec(ctx, impatient, "BEGIN"); err != nil {
		return false, "", err
	}
	if err := w.read.Confirm(ctx, c, w.lastNumber); err != nil {
		return false, "", err
	}
	changed, err := w.db.change(ctx, fmt.Sprintf("INSERT INTO gstorm_commits (name, number) VALUES (%s, %d) ON DUPLICATE KEY UPDATE number = GREATEST(number, %[2]d)", quoteText(c.Writer), c.Number))
	if err != nil {
		return false, "", err
	}
	if changed > 0 {
		return false, "", w.db.exec(ctx, "DELETE FROM gstorm_commits WHERE name = "+quoteText(broker.Forgotten(c)))
	}
	before, err := w.db.one(ctx, "SELECT refused FROM gstorm_commits WHERE name = "+quoteText(c.String()))
	if before == nil {
		return true, "", err
	}
	return true, before[0], nil
}

// HasRows implements sinkcore.Database.
func (w *writer) HasRows(ctx context.Context, t *sinkcore.Table) (bool, error) {
	row, err := w.db.one(ctx, "SELECT 1 FROM "+t.Details.(*table).quoted()+" LIMIT 1")
	return row != nil, err
}

// Find implements sinkcore.Finder.
func (w *writer) Find(ctx context.Context, t *sinkcore.Table, wanted, by []string, values [][]any) (rows [][]any, err error) {
	of := t.Details.(*table)
	var selected, conditions []string
	for _, name := range wanted {
		selected = append(selected, of.column(name).selected())
	}
	searched := newForm(of, nil, by, nil).key
	for _, one := range values {
		condition, err := assignments(searched, one, " AND ")
		if err != nil {
			return nil, sinkcore.Invalid(err)
		}
		conditions = append(conditions, condition)
	}
	err = w.db.each(ctx, fmt.Sprintf("SELECT %s FROM %s WHERE %s", strings.Join(selected, ", "), of.quoted(), strings.Join(conditions, " OR ")), func(texts [][]byte) {
		row := make([]any, len(texts))
		for i, text := range texts {
			if text != nil {
				row[i] = of.column(wanted[i]).kind.value(string(text))
			}
		}
		rows = append(rows, row)
	})
	return rows, err
}

// Execute implements sinkcore.Finder.
func (w *writer) Execute(ctx context.Context, statement string) error {
	return w.db.exec(ctx, statement)
}

// Commit implements sinkcore.Database.
func (w *writer) Commit(ctx context.Context, c gstorm.Commit, refused string) error {
	if c.Writer == "" {
		return w.db.exec(ctx, "COMMIT")
	}
	if refused != "" {
		if err := w.db.exec(ctx, fmt.Sprintf("INSERT INTO gstorm_commits (name, number, refused) VALUES (%s, %d, %s)", quoteText(c.String()), c.Number, quoteText(refused))); err != nil {
			return err
		}
	}
	return w.db.exec(ctx, "COMMIT", "SET wait_timeout = "+idleSeconds)
}

// Apply implements sinkcore.Database.
func (w *writer) Apply(ctx context.Context, changes []*sinkcore.Change) error {
	statements, err := w.statements(changes)
	if err != nil {
		return sinkcore.Invalid(err)
	}
	size := min(statementBytes, w.packet)
	several := joinable(statements, size) < len(statements) // the server undoes a single statement by itself
	if several {
		err = w.db.exec(ctx, "SAVEPOINT changes")
	}
	for err == nil && len(statements) > 0 {
		n := joinable(statements, size)
		err = w.execute(ctx, statements[:n])
		statements = statements[n:]
	}
	if !refused(err) {
		return err
	}
	if several {
		if err := w.db.exec(ctx, "ROLLBACK TO changes"); err != nil {
			return err
		}
	}
	return w.classify(err, changes)
}

// classify returns the error of Apply for one for which refused is true.
func (w *writer) classify(err error, changes []*sinkcore.Change) error {
	refusal := &sinkcore.Refusal{Err: errors.New(err.Error())} // some are marked as permanent
	switch first := changes[0]; code(err) {
	case protocol.ER_SUBQUERY_NO_1_ROW: // see otherRow
		if causes := w.collisions(first.Table); causes != nil {
			refusal.Err, refusal.Cause = errors.New(strings.Join(causes, ", or ")), sinkcore.Conflict
		}
	case protocol.ER_DUP_ENTRY, protocol.ER_NO_REFERENCED_ROW, protocol.ER_NO_REFERENCED_ROW_2, protocol.ER_ROW_IS_REFERENCED, protocol.ER_ROW_IS_REFERENCED_2:
		refusal.Cause = sinkcore.Conflict
	case protocol.ER_NO_DEFAULT_FOR_FIELD:
		if len(changes) == 1 && first.Operation == broker.Insert {
			return sinkcore.MissingField(refusal.Err)
		}
	case protocol.ER_WARN_DATA_OUT_OF_RANGE, protocol.ER_DATA_TOO_LONG, protocol.WARN_DATA_TRUNCATED, protocol.ER_TRUNCATED_WRONG_VALUE:
		for i, name := range first.Columns {
			c := first.Table.Details.(*table).column(name)
			if len(changes) == 1 && c != nil && namesColumn(err, c.name) {
				refusal.Err = convert.Misfit(name, first.Values[i], c.declared, refusal.Err)
			}
		}
	}
	return refusal
}

// collisions returns the ways in which an upsert can hit the row of another key; nil: there are none.
func (w *writer) collisions(t *sinkcore.Table) (causes []string) {
	of := t.Details.(*table)
	if len(t.Key) > 0 && len(of.unique) > 1 {
		causes = append(causes, "a row with another key has the same values in a unique index of table "+t.ID)
	}
	for _, name := range t.Key {
		if c := of.column(name); w.values.Bool(exactKeysOption) && c.isCollated() {
			causes = append(causes, fmt.Sprintf("table %s has a row whose %s differs only in case, accents or trailing spaces, which the collation %s ignores: "+
				"to keep both rows, give the column a collation such as %s_bin. To add them up, group by the trimmed text in lower case, delete the table's rows, and rebuild",
				t.ID, c.name, c.collation, c.charset))
		}
	}
	return causes
}

// namesColumn reports whether an error is about a column. MariaDB has some with their tables.
func namesColumn(err error, name string) bool {
	return strings.Contains(err.Error(), "column '"+name+"' at row") || strings.Contains(err.Error(), "."+quote(name)+" at row")
}

// statements returns the statement of each change. The error is about a value.
func (w *writer) statements(changes []*sinkcore.Change) ([]statement, error) {
	all := make([]statement, len(changes))
	forms := map[*sinkcore.Table]*form{}
	for i, c := range changes {
		f := forms[c.Table]
		if f == nil || !c.Removes() && !slices.Equal(f.fields, c.Columns) {
			fields := c.Columns
			if c.Removes() {
				fields = nil
			}
			f = newForm(c.Table.Details.(*table), fields, c.Table.Key, w.values)
			forms[c.Table] = f
		}
		s, err := f.statement(&c.Row)
		if err != nil {
			return nil, err
		}
		// Dumps, fixtures and snapshots of cycles have children before their parents. The source has accepted the row, and nothing holds back its parent.
		s.unchecked = s.unchecked || c.InOrder && c.Operation == broker.Insert
		if s.size() > w.packet {
			return nil, fmt.Errorf("the row takes %d bytes, and the server's max_allowed_packet is %d", s.size(), w.packet+packetSpare)
		}
		all[i] = s
	}
	return all, nil
}

// execute executes statements as one.
func (w *writer) execute(ctx context.Context, s []statement) error {
	sql := join(s)
	if s[0].find != "" {
		if found, err := w.db.one(ctx, s[0].find); found != nil {
			sql = s[0].update
		} else if err != nil && !refused(err) {
			return err
		}
	}
	if err := w.checkForeignKeys(ctx, !s[0].unchecked); err != nil {
		return err
	}
	return w.db.exec(ctx, sql)
}

// checkForeignKeys sets whether the session checks and follows foreign keys.
func (w *writer) checkForeignKeys(ctx context.Context, check bool) error {
	if check != w.unchecked {
		return nil
	}
	w.unchecked = !check
	if check {
		return w.db.exec(ctx, "SET foreign_key_checks = @@global.foreign_key_checks")
	}
	return w.db.exec(ctx, "SET foreign_key_checks = 0")
}

// Close implements sinkcore.Database.
func (w *writer) Close() error {
	w.db.quit()
	w.db, w.unchecked = nil, false
	return nil
}
