package sinkcore

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/rowdiff"
)

// The rows that a table should have go to a temporary table with the same types, and the database compares the two. So values are converted
// and rounded exactly as the sink's are, and only the differences are read.

// RowSet is a temporary table with some columns of another table. Its methods other than Add and Query return parts of SQL.
type RowSet interface {
	// Add adds rows, which have the values of tuples. A *Refusal says that one does not fit its columns.
	Add(ctx context.Context, rows [][]any) error
	// Query runs a query that may join the set. The texts of a row are valid during the visit; nil is null.
	Query(ctx context.Context, sql string, visit func(texts [][]byte)) error
	// Names returns the names of the set and of its table.
	Names() (own, table string)
	// Column returns the name of a column.
	Column(name string) string
	// Text returns the value of an expression as a text that is compared byte by byte.
	Text(expression string) string
	// From returns the condition that a row of the table, under the name t, is not before a bound.
	From(bound *history.Bound) (string, error)
}

// comparison is that of one table.
type comparison struct {
	table   *Table
	columns []rowdiff.Column
	rows    *batchedSet
	changed *batchedSet
	found   *rowdiff.Set
}

// comparer is one call of Compare.
type comparer struct {
	*databaseWriter
	types  gstorm.Types
	tables []*comparison
	sets   int
}

// Compare implements history.Comparer.
func (s *databaseSink) Compare(ctx context.Context, r history.Result, sources []string, written func() (history.Writes, error)) (tables []rowdiff.Table, err error) {
	defer func() { _ = s.writer.Close() }() // it has only made temporary tables
	c := &comparer{databaseWriter: s.writer, types: r.Task.Sources[0].Types}
	if err := c.Database.Connect(ctx, r.Task); err != nil {
		return nil, err
	}
	c.task = r.Task
	c.changes.useTask(r.Task)
	if err := c.fill(ctx, r.Rows, sources); err != nil {
		return nil, err
	}
	for _, t := range c.tables {
		if err := t.compare(ctx, r.From, r.Scope); err != nil {
			return nil, fmt.Errorf("table %s: %w", t.table.ID, err)
		}
	}
	if slices.ContainsFunc(c.tables, func(t *comparison) bool { return !t.found.IsEmpty() }) {
		writes, err := written()
		if err == nil && writes.Later != nil {
			err = cmp.Or(c.confirm(ctx, writes.Earlier), c.exclude(ctx, writes.Later))
		}
		if err != nil {
			return nil, err
		}
	}
	for _, t := range c.tables {
		found := t.found.Table()
		if isHiddenByRange := r.From != nil && r.Earliest != nil; isHiddenByRange {
			if found.HasOlderRows, err = t.hasRowBefore(ctx, r.Earliest); err != nil {
				return nil, fmt.Errorf("table %s: %w", t.table.ID, err)
			}
		}
		tables = append(tables, found)
	}
	return tables, nil
}

// LastBatch implements history.Comparer.
func (s *databaseSink) LastBatch(ctx context.Context, r history.Result, writer string) (uint64, error) {
	db := s.writer.Database
	defer func() { _ = db.Close() }() // it has only read
	if err := db.Connect(ctx, r.Task); err != nil {
		return 0, err
	}
	if exists, err := db.Exists(ctx, "gstorm_commits"); !exists {
		return 0, err
	}
	record, err := db.ReadRecord(ctx, writer)
	return record.Number, err
}

// read returns the change of a tuple; nil: it has no row, or the sink makes a dead letter of it.
func (c *comparer) read(ctx context.Context, t *gstorm.Tuple) (*Change, error) {
	name, invalid := c.changes.nameOf(t)
	if invalid != nil || definitionOf(t) != "" {
		return nil, nil //nolint:nilerr // the sink has reported it
	}
	table, err := c.describe(ctx, name)
	if err != nil {
		return nil, err
	}
	change := &Change{Table: table}
	if change.readRow(table.options, t) != nil {
		return nil, nil //nolint:nilerr // the sink has reported it
	}
	if c.changes.several {
		change.dropTableField()
	}
	return change, nil
}

// describe returns a table that exists.
func (c *comparer) describe(ctx context.Context, name string) (*Table, error) {
	if c.changes.tables[name] == nil {
		if exists, err := c.Exists(ctx, name); !exists {
			return nil, cmp.Or(err, error(&history.MissingTableError{Table: name}))
		}
	}
	return c.changes.table(ctx, name)
}

// fill adds the rows that the tables should have to their sets.
func (c *comparer) fill(ctx context.Context, rows iter.Seq2[*gstorm.Tuple, error], sources []string) error {
	for t, err := range rows {
		if err != nil {
			return err
		}
		change, err := c.read(ctx, t)
		if err != nil {
			return err
		}
		if change == nil || change.Removes() {
			continue
		}
		own, err := c.of(ctx, change.Table, change.Columns)
		if err == nil {
			err = own.add(ctx, change, c.types)
		}
		if err != nil {
			return err
		}
	}
	names := []string{c.changes.name}
	if c.changes.several {
		names = nil
		for _, source := range sources {
			names = append(names, strings.ReplaceAll(c.changes.name, placeholder, source[strings.LastIndexByte(source, '.')+1:]))
		}
	}
	for _, name := range names { // a table that should be empty has had no row
		table, err := c.describe(ctx, name)
		if err == nil {
			_, err = c.of(ctx, table, c.columnsOfEmpty(table))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// columnsOfEmpty returns the columns by which the rows of a table that should be empty are shown.
func (c *comparer) columnsOfEmpty(t *Table) []string {
	if len(t.Key) > 0 {
		return t.Key
	}
	if fields := c.changes.values.Texts("fields"); len(fields) > 0 {
		return fields
	}
	return c.task.Sources[0].Fields
}

// of returns the comparison of a table, which compares some columns if it is new.
func (c *comparer) of(ctx context.Context, t *Table, columns []string) (*comparison, error) {
	if i := slices.IndexFunc(c.tables, func(known *comparison) bool { return known.table == t }); i >= 0 {
		return c.tables[i], nil
	}
	if column := t.lacks(columns); column != "" {
		return nil, fmt.Errorf("table %s has no column %q", t.ID, column)
	}
	own := &comparison{table: t}
	for _, name := range columns {
		own.columns = append(own.columns, rowdiff.Column{Name: strings.Clone(name), IsKey: slices.Contains(t.Key, name) || len(t.Key) == 0})
	}
	set, err := c.newSet(ctx, own)
	if err != nil {
		return nil, err
	}
	own.rows, c.tables = set, append(c.tables, own)
	return own, nil
}

func (c *comparer) newSet(ctx context.Context, t *comparison) (*batchedSet, error) {
	c.sets++
	set, err := c.NewRowSet(ctx, t.table, "gstorm_rows"+strconv.Itoa(c.sets), t.names())
	return &batchedSet{RowSet: set}, err
}

func (t *comparison) names() (names []string) {
	for _, c := range t.columns {
		names = append(names, c.Name)
	}
	return names
}

// valuesOf returns the values that some columns have in the compared ones.
func (t *comparison) valuesOf(columns []string, values []any) []any {
	row := make([]any, len(t.columns))
	for i, c := range t.columns {
		if i < len(columns) && columns[i] == c.Name {
			row[i] = values[i]
		} else if at := slices.Index(columns, c.Name); at >= 0 && at < len(values) {
			row[i] = values[at]
		}
	}
	return owned(row)
}

func (t *comparison) add(ctx context.Context, change *Change, types gstorm.Types) error {
	row := t.valuesOf(change.Columns, change.Values)
	const sampledRows = 1000 // some columns are mostly null
	for i := 0; i < len(row) && t.rows.count < sampledRows; i++ {
		t.columns[i].Form = max(t.columns[i].Form, rowdiff.FormOf(types, t.columns[i].Name, row[i]))
	}
	return t.rows.add(ctx, row)
}

// compare finds the differences between the set and the table.
func (t *comparison) compare(ctx context.Context, from *history.Bound, scope rowdiff.Scope) (err error) {
	if err := t.rows.flush(ctx); err != nil {
		return err
	}
	t.found = rowdiff.NewSet(t.table.ID, t.columns)
	t.found.Rows, t.found.Scope = t.rows.count, scope
	for _, row := range t.rows.refused {
		t.found.Add(textsOf(row), nil)
	}
	inRange := "1 = 1"
	if from != nil {
		if inRange, err = t.rows.From(from); err != nil {
			return err
		}
	}
	if len(t.table.Key) == 0 {
		return t.compareCounts(ctx, inRange)
	}
	others, err := t.compareByKey(ctx)
	if hasNoExtraRow := others == 0; err != nil || hasNoExtraRow {
		return err
	}
	return t.findExtra(ctx, inRange)
}

func (t *comparison) hasRowBefore(ctx context.Context, bound *history.Bound) (has bool, err error) {
	isLater, err := t.rows.From(bound)
	if err != nil {
		return false, err
	}
	_, table := t.rows.Names()
	err = t.rows.Query(ctx, fmt.Sprintf("SELECT %s FROM %s t WHERE NOT (%s) LIMIT 1", t.rows.Text("1"), table, isLater), func([][]byte) { has = true })
	return has, err
}

// texts returns an expression for each column of the rows with some name.
func (t *comparison) texts(alias string) (texts []string) {
	for _, c := range t.columns {
		texts = append(texts, t.rows.Text(alias+"."+t.rows.Column(c.Name)))
	}
	return texts
}

// sameKey returns the condition that joins the set, under the name w, with the table, under the name t.
func (t *comparison) sameKey() string {
	var same []string
	for _, name := range t.table.Key {
		same = append(same, fmt.Sprintf("t.%s = w.%[1]s", t.rows.Column(name)))
	}
	return strings.Join(same, " AND ")
}

// compareByKey finds the missing and the different rows, and returns how many other rows the table has. One statement does both, so that
// the count is of the same moment.
func (t *comparison) compareByKey(ctx context.Context) (others int64, err error) {
	own, table := t.rows.Names()
	wanted, had, width := t.texts("w"), t.texts("t"), len(t.columns)
	var differs []string
	for i := range t.columns {
		differs = append(differs, fmt.Sprintf("coalesce(%s <> %s, %[1]s IS NOT NULL OR %[2]s IS NOT NULL)", wanted[i], had[i]))
	}
	key := "t." + t.rows.Column(t.table.Key[0])
	differences := fmt.Sprintf("SELECT %s, %s, %s, NULL FROM %s w LEFT JOIN %s t ON %s WHERE %s IS NULL OR %s",
		strings.Join(wanted, ", "), strings.Join(had, ", "), t.rows.Text(key), own, table, t.sameKey(), key, strings.Join(differs, " OR "))
	count := fmt.Sprintf("SELECT %s%s FROM %s", strings.Repeat("NULL, ", 2*width+1), t.rows.Text("count(*)"), table)
	others = int64(len(t.rows.refused)) - t.rows.count
	err = t.rows.Query(ctx, differences+" UNION ALL "+count, func(texts [][]byte) {
		switch counted, isMissing := texts[2*width+1], texts[2*width] == nil; {
		case counted != nil:
			rows, _ := strconv.ParseInt(string(counted), 10, 64) // it is a count
			others += rows
		case isMissing:
			others++
			t.found.Add(rowOf(texts[:width]), nil)
		default:
			t.found.Add(rowOf(texts[:width]), rowOf(texts[width:2*width]))
		}
	})
	return others, err
}

// findExtra finds the rows whose keys the set lacks. That takes longer than compareByKey, because the set has no index.
func (t *comparison) findExtra(ctx context.Context, inRange string) error {
	own, table := t.rows.Names()
	extra := fmt.Sprintf("SELECT %s FROM %s t LEFT JOIN %s w ON %s WHERE w.%s IS NULL AND %s",
		strings.Join(t.texts("t"), ", "), table, own, t.sameKey(), t.rows.Column(t.table.Key[0]), inRange)
	return t.rows.Query(ctx, extra, func(texts [][]byte) { t.found.Add(nil, rowOf(texts)) })
}

// compareCounts compares how often the set and a table without a key have each row.
func (t *comparison) compareCounts(ctx context.Context, inRange string) error {
	own, table := t.rows.Names()
	wanted, names := t.texts("w"), make([]string, len(t.columns))
	for i := range wanted {
		names[i] = "c" + strconv.Itoa(i)
		wanted[i] += " AS " + names[i]
	}
	sql := fmt.Sprintf("SELECT sum(n), %s FROM (SELECT 1 AS n, %s FROM %s w UNION ALL SELECT -1, %s FROM %s t WHERE %s) u GROUP BY %[1]s HAVING sum(n) <> 0",
		strings.Join(names, ", "), strings.Join(wanted, ", "), own, strings.Join(t.texts("t"), ", "), table, inRange)
	return t.rows.Query(ctx, sql, func(texts [][]byte) {
		n, _ := strconv.Atoi(string(texts[0])) // it is a sum of integers
		for row := rowOf(texts[1:]); n > 0; n-- {
			t.found.Add(row, nil)
		}
		for row := rowOf(texts[1:]); n < 0; n++ {
			t.found.Add(nil, row)
		}
	})
}

// batchedSet adds rows to a set in batches.
type batchedSet struct {
	RowSet
	count   int64
	batch   [][]any
	refused [][]any // the table can't have these rows
}

func (s *batchedSet) add(ctx context.Context, row []any) error {
	s.count++
	if s.batch = append(s.batch, row); len(s.batch) < keysAtOnce {
		return nil
	}
	return s.flush(ctx)
}

func (s *batchedSet) flush(ctx context.Context) error {
	batch := s.batch
	s.batch = nil
	return addFitting(ctx, s.RowSet, batch, func(row []any) { s.refused = append(s.refused, row) })
}

func rowOf(texts [][]byte) rowdiff.Row {
	row := make(rowdiff.Row, len(texts))
	for i, text := range texts {
		if text != nil {
			row[i] = new(string(text))
		}
	}
	return row
}

// textsOf returns the row of values that no database has converted.
func textsOf(values []any) rowdiff.Row {
	row := make(rowdiff.Row, len(values))
	for i, value := range values {
		if text, err := broker.ValueText(value); value != nil && err == nil {
			row[i] = &text
		}
	}
	return row
}
