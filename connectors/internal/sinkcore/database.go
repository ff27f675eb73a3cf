package sinkcore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/connectors/internal/timelimit"
)

// Database is the driver of a SQL database. A batch is one transaction: Begin, any calls of Describe and Apply, and Commit. After an error
// that is no *Refusal come Close, which has to roll back, and Connect.
type Database interface {
	Migrator
	Finder
	// Connect connects, and prepares the table of the record if the task takes checkpoints.
	Connect(ctx context.Context, task *gstorm.TaskContext) error
	// Describe reads a table. It may also be called outside of a transaction.
	Describe(ctx context.Context, name string) (*Table, error)
	// HasRows reports whether a table is not empty. It is called in a transaction.
	HasRows(ctx context.Context, t *Table) (bool, error)
	// ReadRecord is that of broker.RecordWriter.
	ReadRecord(ctx context.Context, writer string) (gstorm.Record, error)
	// Begin starts a transaction, and stores the number of a batch that has a name. If the record has the batch already, repeated is true, and
	// refused is what Commit got for it. Of two writers with the same name, one waits here for the other.
	Begin(ctx context.Context, c gstorm.Commit) (repeated bool, refused string, err error)
	// Apply is a Send that returns no gstorm.TupleErrors. It checks deferred constraints after the last change.
	Apply(ctx context.Context, changes []*Change) error
	// Commit stores refused under the name of the batch, unless it is "", and commits.
	Commit(ctx context.Context, c gstorm.Commit, refused string) error
	// Note returns the text that the table of the record has under a name; "": it has none. It is called in a transaction whose batch has a name.
	Note(ctx context.Context, name string) (string, error)
	// SetNote replaces such a text; "" deletes it.
	SetNote(ctx context.Context, name, text string) error
	// Exists reports whether there is a table. It is called outside of a transaction.
	Exists(ctx context.Context, name string) (bool, error)
	// NewKeySet returns an empty set for the keys of a table. Outside of a transaction, only the set and Close are used afterwards.
	NewKeySet(ctx context.Context, t *Table) (KeySet, error)
	// NewRowSet returns an empty set with a name, for some columns of a table. Only sets, Exists, Describe and Close are used afterwards.
	NewRowSet(ctx context.Context, t *Table, name string, columns []string) (RowSet, error)
	// Close disconnects. It may be called at any time.
	Close() error
}

// NewDatabaseSink returns the bolt of a driver, for the option table and broker.ColumnOptions.
func NewDatabaseSink(v catalog.Values, d Database) gstorm.Bolt {
	w := &databaseWriter{Database: d, changes: NewChanges(v, d.Describe), rounding: map[[2]string]bool{}}
	if v.Bool("changes") {
		w.changes.sources = &sources{db: d, tables: map[string]*tableschema.Table{}, missing: map[string]string{}}
	}
	return &databaseSink{RecordSink: broker.NewRecordSink(w), order: w.changes, writer: w}
}

// TableOption returns the option table of NewDatabaseSink. doc describes a name.
func TableOption(doc string) catalog.Option {
	return catalog.Option{Name: "table", Type: catalog.Text, Required: true, Doc: doc + ". With `changes`, `" + placeholder + "` in it stands for the field `table`, " +
		"so that one sink writes [several tables](docs/guides/change-data-capture.md#several-tables). Without `upsert`, their primary keys identify the rows"}
}

// CheckOptions returns the errors in the options of NewDatabaseSink. inputs are those of catalog.Definition.Make.
func CheckOptions(v catalog.Values, inputs []gstorm.Fields) error {
	lacksOld := slices.ContainsFunc(inputs, func(f gstorm.Fields) bool { return f != nil && !f.Contains("old") })
	if v.Bool(migrateOption) && (!v.Bool("changes") || lacksOld) {
		return errors.New("option migrate is for the copy of captured tables: set changes, and give the spout metadata: [operation, old, unchanged, table]")
	}
	if !SeveralTables(v) {
		return broker.CheckColumns(v, inputs)
	}
	if slices.ContainsFunc(inputs, func(f gstorm.Fields) bool { return f != nil && (!f.Contains(tableField) || !f.Contains("old")) }) {
		return fmt.Errorf("option table: %s needs the fields table and old: give the spout metadata: [operation, old, unchanged, table]", placeholder)
	}
	if !v.Has("upsert") {
		v = maps.Clone(v)
		v["upsert"] = []string{}
	}
	return broker.CheckColumns(v, inputs)
}

// longLimit is the time limit of a batch with a sweep or a migration, which can go through all rows of a table.
const longLimit = 30 * time.Minute

// databaseWriter implements broker.RecordWriter.
type databaseWriter struct {
	Database
	changes *Changes
	// begun has the IDs of the tables that were written since a start with empty state; nil: the run has resumed.
	begun       map[string]bool
	keepsState  bool
	timedOut    bool               // the last batch has met its usual time limit while it was marking or cascading
	hasWritten  bool               // the last attempt of this run has written its batch
	hasCascaded bool               // the current batch has repeated a cascade, which can have any number of rows
	rounding    map[[2]string]bool // the IDs of tables and their columns that warnOfRounding has named
	task        *gstorm.TaskContext
	marks       *marks // as the last transaction has left them; nil: they have to be read
}

// ReadRecord implements broker.RecordWriter.
func (w *databaseWriter) ReadRecord(ctx context.Context, writer string) (gstorm.Record, error) {
	record, err := w.Database.ReadRecord(ctx, writer)
	replacesRows := w.changes.values.Bool("changes") || len(w.changes.values.Texts("upsert")) > 0
	if err == nil && record.Number == 0 && w.begun == nil && replacesRows {
		w.begun = map[string]bool{}
	}
	return record, err
}

// warnOfOldRows warns of tables that have rows before their first change, because no change deletes those that the source has lost.
func (w *databaseWriter) warnOfOldRows(ctx context.Context, changes []*Change) error {
	for _, c := range changes {
		if w.begun == nil || w.begun[c.Table.ID] {
			continue
		}
		filled, err := w.HasRows(ctx, c.Table)
		if err != nil {
			return err
		}
		w.begun[c.Table.ID] = true
		switch {
		case !filled || c.Operation != broker.Insert || c.Reloaded:
		case !w.keepsState:
			w.changes.log.Warn("the table has rows before the sink's first batch, and those that this run's result lacks will stay: empty it first, and run the job with --state",
				slog.String("table", c.Table.ID))
		default:
			w.changes.log.Warn("the table has rows before the sink's first batch. If the job has started with empty state, those that its source no longer has will stay: one more run with --rebuild NAME --write, where NAME is this sink, removes them (with --accept deletes also those that are older than all results), or --resnapshot for a copy. "+
				"But if input has expired, these rows are all that is left of it, and totals are overwritten with those of the rest: restore the former state or that input, and rebuild",
				slog.String("table", c.Table.ID))
		}
	}
	return nil
}

// Connect implements broker.Writer.
func (w *databaseWriter) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	_ = w.Close() // the connection has failed
	w.marks, w.task = nil, task
	if err := w.Database.Connect(ctx, task); err != nil {
		return err
	}
	if w.keepsState = task.Commits; !w.keepsState && task.Tasks == 1 && w.begun == nil && w.changes.values.Bool("changes") {
		w.begun = map[string]bool{}
	}
	return w.changes.Connected(ctx, task)
}

// Write implements broker.Writer.
func (w *databaseWriter) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	announced, err := w.changes.announcements(tuples)
	if err != nil {
		return broker.Permanent(err)
	}
	if !w.hasWritten && w.changes.values.Bool(migrateOption) { // a table may be gone
		announced = w.changes.withUnannounced(announced, tuples)
	}
	mayMigrate := len(announced) > 0 && w.changes.values.Bool(migrateOption)
	if maySweep := w.marks != nil && len(w.marks.Tables) > 0; mayMigrate || maySweep || w.timedOut {
		var cancel context.CancelFunc
		ctx, cancel = timelimit.Extend(ctx, longLimit)
		defer cancel()
	}
	w.hasCascaded = false
	err = w.transact(ctx, c, tuples, announced)
	isMarking := w.marks != nil && len(w.marks.Tables) > 0
	w.timedOut = err != nil && ctx.Err() != nil && (isMarking || w.hasCascaded)
	if w.hasWritten = err == nil || errors.As(err, new(gstorm.TupleErrors)); !w.hasWritten {
		_ = w.Close() // at once, so that the transaction holds no locks until the next attempt
		w.marks = nil
	}
	return err
}

// prepareMarks has a batch of captured changes mark its rows while their table is loaded again.
func (w *databaseWriter) prepareMarks(ctx context.Context, c gstorm.Commit) (err error) {
	if w.changes.marks = nil; c.Writer == "" || !w.changes.values.Bool("changes") {
		return nil
	}
	if w.marks == nil || w.marks.writer != c.Writer {
		if w.marks, err = readMarks(ctx, w.Database, c.Writer, w.changes.log); err != nil {
			return err
		}
	}
	w.changes.marks = w.marks
	return nil
}

// begin begins the transaction of a batch, after the migrations that it announces. A repeated batch has none.
func (w *databaseWriter) begin(ctx context.Context, c gstorm.Commit, announced []announcement) (migrations []migration, repeated bool, refused string, err error) {
	if repeated, refused, err = w.Begin(ctx, c); repeated || err != nil {
		return nil, repeated, refused, err
	}
	if s := w.changes.sources; s != nil && s.writer != c.Writer {
		s.writer = c.Writer
		clear(s.tables)
	}
	if migrations, err = w.planMigrations(ctx, announced); err != nil {
		return nil, false, "", err
	}
	hasSteps := slices.ContainsFunc(migrations, func(m migration) bool { return len(m.steps) > 0 })
	if !hasSteps || !w.changes.values.Bool(migrateOption) {
		return migrations, false, "", w.advise(migrations)
	}
	if err := w.Connect(ctx, w.task); err != nil { // this ends the transaction
		return nil, false, "", err
	}
	if err := w.migrate(ctx, migrations); err != nil {
		return nil, false, "", err
	}
	repeated, refused, err = w.Begin(ctx, c)
	return migrations, repeated, refused, err
}

func (w *databaseWriter) transact(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple, announced []announcement) error {
	migrations, repeated, refused, err := w.begin(ctx, c, announced)
	if err != nil {
		return err
	}
	if repeated {
		w.forgetNotes() // another process has written the batch
		if err := w.Commit(ctx, c, ""); err != nil {
			return err
		}
		return broker.ParseRefused(refused)
	}
	isCommitted := false
	if len(migrations) > 0 {
		undo, err := w.changes.sources.adopt(ctx, migrations)
		defer func() {
			if !isCommitted {
				undo()
			}
		}()
		if err != nil {
			return err
		}
	}
	if err := w.prepareMarks(ctx, c); err != nil {
		return err
	}
	failed, err := w.changes.Write(ctx, tuples, func(changes []*Change) error { return w.apply(ctx, changes) })
	if err != nil {
		return err
	}
	if c.Writer != "" && len(failed) > 0 {
		refused = broker.FormatRefused(failed)
	}
	if err := w.Commit(ctx, c, refused); err != nil {
		return err
	}
	isCommitted = true
	return broker.Refused(failed)
}

// forgetNotes has the next batch read them from the target.
func (w *databaseWriter) forgetNotes() {
	if w.marks = nil; w.changes.sources != nil {
		clear(w.changes.sources.tables)
	}
}

// applyMarking is applyCascading, and marks the rows of the tables that are loaded again.
func (w *databaseWriter) applyMarking(ctx context.Context, changes []*Change) error {
	keepsMarks := w.changes.marks != nil
	switch {
	case changes[0].beginsMarks() && keepsMarks:
		return w.marks.begin(ctx, changes[0])
	case changes[0].beginsMarks():
		return nil
	case !keepsMarks || len(w.marks.Tables) == 0:
		return w.applyCascading(ctx, changes)
	}
	err := w.applyCascading(ctx, changes)
	if err != nil {
		w.marks.mark(changes, false)
	}
	if refusal, is := errors.AsType[*Refusal](err); is && refusal.Cause != Content && len(changes) == 1 {
		hasDeleted, failure := w.marks.sweepEarly(ctx, w.changes.table, changes[0], refusal.Err)
		if failure != nil {
			return failure
		}
		if hasDeleted {
			err = w.applyCascading(ctx, changes)
		}
	}
	if refusal, is := errors.AsType[*Refusal](err); is && refusal.Cause != Content && w.marks.supersede(changes) {
		return nil
	}
	if err == nil {
		w.marks.mark(changes, true)
	}
	return err
}

// apply names the table in a refusal if the sink has several, and the fix for changes that may never get through.
func (w *databaseWriter) apply(ctx context.Context, changes []*Change) error {
	if err := w.warnOfOldRows(ctx, changes); err != nil {
		return err
	}
	if err := w.warnOfRounding(ctx, changes); err != nil {
		return err
	}
	err := w.applyMarking(ctx, changes)
	refusal, ok := errors.AsType[*Refusal](err)
	if !ok {
		return err
	}
	last := changes[len(changes)-1]
	if w.changes.several {
		refusal.Err = fmt.Errorf("table %s: %w", last.Table.ID, refusal.Err)
	}
	if refusal.Cause != Content && last.Moves() {
		refusal.Err = fmt.Errorf("%w; if the copy already has the new key because changes are replayed, start with --resnapshot", refusal.Err)
	}
	if refusal.Cause != Content && (last.Operation == broker.Truncate || last.Moves() && !w.changes.several) {
		refusal.Err = fmt.Errorf("%w; if a foreign key keeps refusing this, drop it until the copy has caught up, and write both tables with one sink that has table: %q", refusal.Err, placeholder)
	}
	return err
}
