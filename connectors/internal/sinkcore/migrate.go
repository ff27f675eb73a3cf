package sinkcore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// This file has a copy follow the definitions of its source's tables.
//
// The statements of a batch run before its transaction, because MySQL commits at each, and PostgreSQL can't use a new label of an enum
// before a commit. So rows from before a migration can reach a table that has followed it. Their renamed columns get the new names. A
// refresh follows where values have changed.

// migrateOption is the name of MigrateOption.
const migrateOption = "migrate"

// MigrateOption returns the option of NewDatabaseSink by which it changes its tables.
func MigrateOption() catalog.Option {
	return catalog.Option{Name: migrateOption, Type: catalog.Truth, Default: false, Doc: "with `changes`: create the tables of a copy, and " +
		"[follow the migrations](docs/guides/change-data-capture.md#migrations) of its source. It drops no table or column. Without it, the log has the statements to run"}
}

// Migrator is the part of a Database that changes tables.
type Migrator interface {
	// ReadCopy returns the definition of a table, which may not exist. It is called in a transaction.
	ReadCopy(ctx context.Context, name string) (tableschema.Copy, error)
	// Migrate runs a statement outside of a transaction. A *Refusal says that the table's values can't be converted.
	Migrate(ctx context.Context, statement string) error
}

// Retyper is a Migrator whose views stand in the way of a column's new type.
type Retyper interface {
	// Retype is called instead of Migrate with the statements that change the type of a column, or replace the column. It runs all or none,
	// and the views then read the column of that name. table is that of ReadCopy. The errors are those of Migrate.
	Retype(ctx context.Context, table, column, statements string) error
}

// definitionOf returns the text of a tuple with the operation rowkind.Schema; "": it has another one.
func definitionOf(t *gstorm.Tuple) string {
	if !t.Source.Fields.Contains("old") {
		return ""
	}
	if operation, _ := t.String(rowkind.Operation); operation != rowkind.Schema { // reading the change reports an error
		return ""
	}
	old, _ := t.Value("old")
	members, _ := packed.Portable(old).(map[string]any)
	text, _ := members[rowkind.Schema].(string)
	return text
}

// announcement is the definitions that a batch has for one table.
type announcement struct {
	name        string // of the copy's table
	definitions []*tableschema.Table
}

// announcements returns the definitions in a batch.
func (s *Changes) announcements(tuples []*gstorm.Tuple) (all []announcement, err error) {
	if !s.values.Bool("changes") {
		return nil, nil
	}
	for _, t := range tuples {
		text := definitionOf(t)
		if text == "" {
			continue
		}
		name, err := s.nameOf(t)
		if err != nil {
			return nil, err
		}
		definition, err := tableschema.Parse(text)
		if err != nil {
			return nil, err
		}
		*definition = definition.Only(s.values.Texts("fields"))
		if s.values.Has("upsert") {
			definition.Key = s.values.Texts("upsert")
		}
		if !slices.ContainsFunc(all, func(a announcement) bool { return a.name == name }) {
			all = append(all, announcement{name: name})
		}
		own := &all[slices.IndexFunc(all, func(a announcement) bool { return a.name == name })]
		own.definitions = append(own.definitions, definition)
	}
	return all, nil
}

// sources has the definitions of the source's tables, by the names of their copies. With checkpoints they are notes of the target too.
type sources struct {
	db      Database
	writer  string
	tables  map[string]*tableschema.Table // nil as a value: none is known
	missing map[string]string             // the statements that the user has to run, by table
}

func (s *sources) noteName(table string) string { return s.writer + " source of " + table }

// of returns the definition for a table; nil: none is known. It is called in a transaction.
func (s *sources) of(ctx context.Context, table string) (*tableschema.Table, error) {
	if known, has := s.tables[table]; has || s.writer == "" {
		return known, nil
	}
	text, err := s.db.Note(ctx, s.noteName(table))
	if err != nil {
		return nil, err
	}
	if s.tables[table] = nil; text != "" {
		s.tables[table], err = tableschema.Parse(text)
	}
	return s.tables[table], err
}

// migration is what follows from an announcement.
type migration struct {
	name             string
	previous, source *tableschema.Table
	steps            []tableschema.Step
}

// planMigrations returns the migrations of a batch. It is called in its transaction.
func (w *databaseWriter) planMigrations(ctx context.Context, announced []announcement) (all []migration, err error) {
	for _, a := range announced {
		if isRetired, err := w.changes.isRetired(ctx, a.name); err != nil {
			return nil, err
		} else if isRetired {
			continue
		}
		m := migration{name: a.name}
		if m.previous, err = w.changes.sources.of(ctx, a.name); err != nil {
			return nil, err
		}
		m.source = m.previous
		for _, definition := range a.definitions {
			m.source = definition.After(m.source)
		}
		if m.source == nil { // see withUnannounced
			continue
		}
		target, err := w.ReadCopy(ctx, a.name)
		if err != nil {
			return nil, err
		}
		if err := w.checkEarlierRows(&m, a, target); err != nil {
			return nil, err
		}
		if err := w.checkKey(ctx, m, target); err != nil {
			return nil, err
		}
		createsItself := target.Dialect == tableschema.SQLite && len(target.Columns) == 0 && w.changes.values.Has("upsert")
		if !createsItself || w.changes.values.Bool(migrateOption) {
			followed, err := w.changes.followedBy(ctx, m, target)
			if err != nil {
				return nil, err
			}
			m.steps = target.Follow(followed, m.source)
		}
		all = append(all, m)
	}
	return all, nil
}

// checkKey returns an error if a copy would identify its rows by a key that its source no longer has. The sink waits then.
func (w *databaseWriter) checkKey(ctx context.Context, m migration, target tableschema.Copy) error {
	isKeyUnchanged := m.previous != nil && slices.Equal(m.previous.Key, m.source.Key)
	if isKeyUnchanged || len(target.Columns) == 0 || w.changes.values.Has("upsert") {
		return nil
	}
	clear(w.changes.tables) // the user may have changed the key since
	table, err := w.changes.describe(ctx, m.name)
	if err != nil {
		return err
	}
	if m.previous == nil {
		w.warnOfOtherKey(m, table.Key)
	}
	if !m.source.HasReplacedKey(m.previous, table.Key) {
		return nil
	}
	fix := "give it the new key"
	if w.changes.values.Bool(migrateOption) {
		fix = "rename or drop that table of the copy, and the sink creates and fills it again"
	}
	return fmt.Errorf("table %s has the primary key (%s), and its source has (%s) now: %s", m.name, strings.Join(table.Key, ", "), strings.Join(m.source.Key, ", "), fix)
}

// warnOfOtherKey names a copy whose primary key lacks a column of its source's. That is no error, because it may be unique there too.
func (w *databaseWriter) warnOfOtherKey(m migration, key []string) {
	isMissing := func(name string) bool {
		return !slices.ContainsFunc(key, func(own string) bool { return strings.EqualFold(own, name) })
	}
	if w.changes.several && len(key) > 0 && slices.ContainsFunc(m.source.Key, isMissing) {
		w.changes.log.Warn(fmt.Sprintf("table %s has the primary key (%s), and its source has (%s), so different rows of the source can replace each other: give it the key of the source",
			m.name, strings.Join(key, ", "), strings.Join(m.source.Key, ", ")))
	}
}

// migrate runs the steps of migrations, outside of a transaction.
func (w *databaseWriter) migrate(ctx context.Context, migrations []migration) error {
	for _, m := range migrations {
		for _, step := range m.steps {
			err := w.runStatements(ctx, m.name, step.Retypes, step.SQL)
			if errors.As(err, new(*Refusal)) && step.Otherwise != nil {
				err = w.runStatements(ctx, m.name, step.Retypes, step.Otherwise...)
			}
			if errors.As(err, new(*Refusal)) && step.ConvertsKey {
				return fmt.Errorf("the key of table %s has values that its source's new type can't take: rename or drop that table of the copy, and the sink creates and fills it again: %s", m.name, err.Error())
			}
			if err != nil {
				return fmt.Errorf("table %s can't follow its source, and the sink continues once it can: %s", m.name, err.Error()) // neither a refusal nor permanent
			}
		}
	}
	clear(w.changes.tables)
	return nil
}

// runStatements runs statements of a step. retyped is its Retypes.
func (w *databaseWriter) runStatements(ctx context.Context, table, retyped string, statements ...string) error {
	run := w.Migrate
	if db, isRetyper := w.Database.(Retyper); isRetyper && retyped != "" {
		statements = []string{strings.Join(statements, "; ")}
		run = func(ctx context.Context, sql string) error { return db.Retype(ctx, table, retyped, sql) }
	}
	for _, sql := range statements {
		if err := run(ctx, sql); err != nil {
			return fmt.Errorf("%s: %w", sql, err)
		}
		w.changes.log.Info("the copy has followed its source", slog.String("statement", sql))
	}
	return nil
}

// advise names the statements that the user has to run. The error says that the copy would round values until then.
func (w *databaseWriter) advise(migrations []migration) error {
	for _, m := range migrations {
		var statements []string
		for _, step := range m.steps {
			statements = append(statements, step.SQL+";")
		}
		advice := strings.Join(statements, " ")
		if slices.ContainsFunc(m.steps, func(step tableschema.Step) bool { return step.Rounds }) {
			return fmt.Errorf("table %s would round the values of its source. The sink continues by itself after: %s The option migrate has it run such statements", m.name, advice)
		}
		if advice != "" && advice != w.changes.sources.missing[m.name] {
			w.changes.log.Warn("the table differs from its source, and may refuse or round its rows, or be slow to delete them: run these statements, or set the option migrate",
				slog.String("table", m.name), slog.String("statements", advice))
		}
		w.changes.sources.missing[m.name] = advice
	}
	return nil
}

// adopt makes the definitions of migrations those of the source. It is called in the transaction of their batch, and undo after its failure.
func (s *sources) adopt(ctx context.Context, migrations []migration) (undo func(), err error) {
	before := maps.Clone(s.tables)
	undo = func() { s.tables = before }
	for _, m := range migrations {
		s.tables[m.name] = m.source
		if isSame := m.previous != nil && m.previous.String() == m.source.String(); isSame || s.writer == "" {
			continue
		}
		if err := s.db.SetNote(ctx, s.noteName(m.name), m.source.String()); err != nil {
			return undo, err
		}
	}
	return undo, nil
}

// adapt gives the columns of a change from before a migration the names that its table has now. It leaves out the columns that
// neither the source nor the copy has any more.
func (s *Changes) adapt(ctx context.Context, c *Change) error {
	if s.sources == nil || c.Removes() || c.Table.lacks(c.Columns) == "" {
		return nil
	}
	source, err := s.sources.of(ctx, c.Table.name)
	if source == nil {
		return err
	}
	var columns []string
	var values []any
	for i, name := range c.Columns {
		if isFormer := !c.Table.Has(name) && source.Column(name) == nil; isFormer {
			renamed := source.Renamed(name)
			if renamed != nil && c.Table.Has(renamed.Name) && !slices.Contains(c.Columns, renamed.Name) {
				name = renamed.Name
			} else if renamed == nil || s.values.Bool(migrateOption) {
				continue
			}
		}
		columns, values = append(columns, name), append(values, c.Values[i])
	}
	c.Columns, c.Values = columns, values
	return nil
}

// findDefinitions returns the places of the definitions among some tuples, and the last of them; 0: there is none.
func (s *Changes) findDefinitions(tuples []*gstorm.Tuple) (isDefinition map[int]bool, last int) {
	if s.sources == nil {
		return nil, 0
	}
	isDefinition = map[int]bool{}
	for i, t := range tuples {
		if definitionOf(t) != "" {
			isDefinition[i], last = true, i
		}
	}
	return isDefinition, last
}

// dropFormerTexts leaves out the texts of a change that a later migration of its batch has converted to numbers or dates. The copy has
// followed that already, and would refuse them. The refresh brings the converted values.
func (s *Changes) dropFormerTexts(c *Change) {
	source := s.sources.tables[c.Table.name]
	if source == nil || c.Removes() {
		return
	}
	var columns []string
	var values []any
	for i, name := range c.Columns {
		text, isText := packed.Portable(c.Values[i]).(string)
		_, err := strconv.ParseFloat(text, 64)
		isNoNumber := source.HasNumbers(name) && errors.Is(err, strconv.ErrSyntax)
		isNoDate := source.HasDates(name) && strings.Contains(text, ":")
		isFormer := isText && (isNoNumber || isNoDate)
		if !isFormer || slices.Contains(source.Key, name) {
			columns, values = append(columns, name), append(values, c.Values[i])
		}
	}
	c.Columns, c.Values = columns, values
}

// explainMissing adds the statements that a table needs to an error about it.
func (s *Changes) explainMissing(name string, err error) error {
	switch {
	case s.sources == nil:
	case s.sources.missing[name] != "":
		return fmt.Errorf("%w. The table follows its source with: %s", err, s.sources.missing[name])
	case s.values.Bool(migrateOption) && s.sources.tables[name] == nil:
		return fmt.Errorf("%w. The option migrate has no effect, because the spout does not describe its tables: see its option new_snapshot", err)
	}
	return err
}
