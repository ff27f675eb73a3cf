package sinkcore

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

const (
	// tableField is the field of a change that names its source table.
	tableField = "table"
	// placeholder in the option table stands for that name.
	placeholder = "{" + tableField + "}"
)

// SeveralTables reports whether the table of a sink depends on the tuple.
func SeveralTables(v catalog.Values) bool {
	return v.Bool("changes") && strings.Contains(v.Text("table"), placeholder)
}

// Describe reads a table from the target.
type Describe func(ctx context.Context, name string) (*Table, error)

// Changes reads the tuples of a sink that has broker.ColumnOptions, and writes them in order. It implements sinkorder.Sink. One goroutine at a
// time uses it.
type Changes struct {
	values       catalog.Values
	name         string // the option table
	several      bool
	describe     Describe
	log          *slog.Logger
	times        []string // see Table
	warnedOfNull bool
	warned       bool
	tables       map[string]*Table
	earlier      []*gstorm.Tuple
	patience     patience
	sources      *sources        // nil: the sink follows no definitions
	marks        *marks          // of the current transaction; nil: the sink marks no rows
	captured     []string        // see SetCapturedTables; nil: the sink is no copy
	retired      map[string]bool // the names for which isRetired holds
}

// NewChanges returns the changes of a sink with some options.
func NewChanges(v catalog.Values, describe Describe) *Changes {
	return &Changes{values: v, name: v.Text("table"), several: SeveralTables(v), describe: describe, tables: map[string]*Table{}, retired: map[string]bool{}}
}

// Kind implements sinkorder.Sink.
func (s *Changes) Kind() sinkorder.Kind {
	if s.several || s.values.Has("upsert") {
		return sinkorder.Upserts
	}
	return sinkorder.Appends
}

// Follow implements sinkorder.Sink.
func (s *Changes) Follow(earlier []*gstorm.Tuple) { s.earlier = earlier }

// RowOf implements sinkorder.Sink, for the key of the option upsert.
func (s *Changes) RowOf(t *gstorm.Tuple) (key string, columns []string) {
	name, err := s.nameOf(t)
	if err != nil || !s.values.Has("upsert") {
		return "", nil
	}
	c := Change{Table: &Table{ID: name, Key: s.values.Texts("upsert"), times: s.times}}
	if err = c.readRow(s.values, t); err != nil || c.Moves() || c.isSweep() || len(c.rowKeys()) != 1 {
		return "", nil
	}
	if c.Removes() {
		return c.keys[0], nil
	}
	return c.keys[0], c.Columns
}

// Connected is called whenever the sink has connected. It describes the table again, and checks the options against it.
func (s *Changes) Connected(ctx context.Context, task *gstorm.TaskContext) error {
	if s.log == nil {
		broker.WarnOfOrder(s.values, task)
	}
	s.useTask(task)
	if s.several || s.values.Bool(migrateOption) { // the tables may not exist yet
		return nil
	}
	_, err := s.table(ctx, s.name)
	return err
}

// useTask takes the log and the types of a task, and forgets the tables.
func (s *Changes) useTask(task *gstorm.TaskContext) {
	s.log, s.times = task.Logger, nil
	for _, name := range s.values.Texts("upsert") {
		if slices.ContainsFunc(task.Sources, func(in gstorm.Source) bool { return typed.Of(in.Types, name).Kind == value.TimestampKind }) {
			s.times = append(s.times, name)
		}
	}
	clear(s.tables)
}

func (s *Changes) table(ctx context.Context, name string) (*Table, error) {
	if t := s.tables[name]; t != nil {
		return t, nil
	}
	t, err := s.describe(ctx, name)
	if err != nil {
		return nil, err
	}
	if s.values.Has("upsert") || !s.several {
		t.Key = s.values.Texts("upsert")
	} else if len(t.Key) == 0 {
		return nil, fmt.Errorf("table %s does not exist, or has no primary key: create the table with that of its source, or set the option upsert", t.ID)
	}
	if column := t.lacks(slices.Concat(s.values.Texts("fields"), t.Key)); column != "" {
		return nil, broker.Permanent(fmt.Errorf("table %s has no column %q: add the column, or correct the options fields and upsert", t.ID, column))
	}
	if !s.several {
		s.warnOfCascades(t)
		t.Cascades = slices.DeleteFunc(t.Cascades, func(id string) bool { return id != t.ID })
	}
	t.name, t.related, t.times = name, s.several, s.times
	t.options = maps.Clone(s.values)
	t.options["upsert"] = t.Key
	s.tables[name] = t
	return t, nil
}

func (s *Changes) warnOfCascades(t *Table) {
	other := slices.IndexFunc(t.Cascades, func(id string) bool { return id != t.ID })
	if other < 0 || s.warned || !s.values.Bool("changes") {
		return
	}
	s.warned = true
	s.log.Warn(fmt.Sprintf("changes of table %s cascade to table %s. If another sink writes that table, a cascade can undo its newer changes: write both with one sink that has table: %q",
		t.ID, t.Cascades[other], placeholder))
}

// warnOfNullKeys names a key that is null, once. It is no error, because the table may generate it.
func (s *Changes) warnOfNullKeys(changes []*Change) {
	for _, c := range changes {
		if c == nil || s.warnedOfNull {
			continue
		}
		for i, value := range c.Values {
			if value == nil && !c.Removes() && slices.Contains(c.Table.Key, c.Columns[i]) {
				s.warnedOfNull = true
				s.log.Warn(fmt.Sprintf("the key %s of a row for table %s is null, which equals no other, so each such row is added and none is replaced: filter them, or give them a value",
					c.Columns[i], c.Table.ID))
				return
			}
		}
	}
}

// lacks returns the first of some columns that the table does not have; "": it has all.
func (t *Table) lacks(columns []string) string {
	if t.Has == nil || slices.Equal(columns, t.checked) {
		return ""
	}
	for _, column := range columns {
		if !t.Has(column) {
			return column
		}
	}
	t.checked = columns
	return ""
}

// MissingColumn returns the error for tuples with a field that their table lacks.
func MissingColumn(table, column string) error {
	return fmt.Errorf("table %s has no column %q: add the column, and the sink continues by itself; or restart with the sink's option fields listing the columns to write. "+
		"Rolling back the topology is not enough, because the unwritten tuples keep the field", table, column)
}

// MissingField returns the error for a table that needs a column which the tuples lack. It would refuse all of them.
func MissingField(refusal error) error {
	return fmt.Errorf("the tuples have no field for a required column: give the column a default or allow null, and the sink continues by itself: %w", refusal)
}

// Write writes tuples by send, and returns the errors of those that it has not written. err is about the target.
func (s *Changes) Write(ctx context.Context, tuples []*gstorm.Tuple, send Send) (failed gstorm.TupleErrors, err error) {
	changes, failed, err := s.read(ctx, tuples)
	if err == nil && s.checkColumns(changes) != nil { // the column may be new
		clear(s.tables)
		changes, failed, err = s.read(ctx, tuples)
		err = errors.Join(err, s.checkColumns(changes))
	}
	if err != nil {
		return nil, err
	}
	s.warnOfNullKeys(changes)
	earlier, _, err := s.read(ctx, s.earlier)
	if err != nil {
		return nil, err
	}
	earlier = slices.DeleteFunc(earlier, func(c *Change) bool { return c == nil || c.isSweep() })
	result, err := apply(changes, earlier, failed, send, s.patience.of(len(changes), len(earlier)))
	if err == nil && s.marks != nil {
		err = s.marks.finish(ctx, changes, earlier, failed)
	}
	if err != nil {
		return nil, err
	}
	s.patience.record(result.postponed, len(failed), len(earlier))
	replaced := result.replaced
	if len(replaced) > 0 {
		s.log.Warn("the target has refused changes, and has taken later ones of the same rows in their place", slog.Int("rows", len(replaced)), slog.Any("error", replaced[0]))
	}
	if len(failed)+len(replaced) > 0 { // the table may have been altered
		clear(s.tables)
	}
	return failed, nil
}

func (s *Changes) checkColumns(changes []*Change) error {
	for _, c := range changes {
		if c == nil || c.Removes() {
			continue
		}
		if column := c.Table.lacks(c.Columns); column != "" {
			return s.explainMissing(c.Table.name, MissingColumn(c.Table.ID, column))
		}
	}
	return nil
}

// read returns the change of each tuple; nil for those in failed, for definitions, and for those of retired tables.
func (s *Changes) read(ctx context.Context, tuples []*gstorm.Tuple) (changes []*Change, failed gstorm.TupleErrors, err error) {
	store := make([]Change, len(tuples))
	changes, failed = make([]*Change, len(tuples)), gstorm.TupleErrors{}
	isDefinition, lastDefinition := s.findDefinitions(tuples)
	for i, t := range tuples {
		if isDefinition[i] {
			continue
		}
		name, invalid := s.nameOf(t)
		c := &store[i]
		if invalid == nil {
			if isRetired, err := s.isRetired(ctx, name); err != nil {
				return nil, nil, err
			} else if isRetired {
				continue
			}
			if c.Table, err = s.table(ctx, name); err != nil {
				return nil, nil, s.explainMissing(name, err)
			}
			invalid = c.readRow(c.Table.options, t)
		}
		if invalid != nil {
			failed[i] = badtuple.Mark(invalid)
			continue
		}
		if s.several {
			c.dropTableField()
		}
		if err := s.adapt(ctx, c); err != nil {
			return nil, nil, err
		}
		if c.Cascades && s.sources != nil {
			if c.reached, err = s.reachedFrom(ctx, c.Table); err != nil {
				return nil, nil, err
			}
		}
		if i < lastDefinition {
			s.dropFormerTexts(c)
		}
		c.awaitsParent = s.marks != nil && s.marks.awaitsParents(c.Table)
		changes[i] = c
	}
	return changes, failed, nil
}

func (s *Changes) nameOf(t *gstorm.Tuple) (string, error) {
	if !s.several {
		return s.name, nil
	}
	source, err := t.String(tableField)
	return strings.ReplaceAll(s.name, placeholder, source), err
}

// dropTableField leaves out the name of the source table, which is among the columns if they are fields of the tuple.
func (c *Change) dropTableField() {
	at := slices.Index(c.Columns, tableField)
	if at >= 0 && (c.Table.Has == nil || !c.Table.Has(tableField)) {
		c.Columns = slices.Delete(c.Columns, at, at+1)
		c.Values = slices.Delete(c.Values, at, at+1)
	}
}
