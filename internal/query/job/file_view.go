package job

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/query/tablefile"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// A file can't replace one row. So a table in a file is a materialized view that writes all its rows. The file follows from the state, and
// needs no record of what was written: after a crash, the next run writes it again. Edits, resets and rebuilds treat it as any view.

// replaceOption is the option of a table by which its file holds the current rows.
const replaceOption = "replace"

// replacesFile reports whether the sink of a table is a file with the current rows. It fails if such a file is needed and not supported.
func replacesFile(t *syntax.Table, p *planner.Plan) bool {
	o := optionsOf(t)
	connector := o.connector(t)
	if connector == "filesystem" {
		_, o["format"] = o.file(t)
	}
	isParquet := connector == parquet || o["format"] == parquet
	replaces := isParquet && t.Key != nil && p.Updating
	if o[replaceOption] != nil {
		replaces = truth(syntax.Option{Name: syntax.Name{Text: replaceOption, At: t.Name.At}, Value: o[replaceOption]})
	}
	const toAppend = "set '" + replaceOption + "' = 'false' to append each change"
	switch {
	case !replaces:
	case connector != "filesystem" && connector != parquet:
		syntax.Fail(t.Name.At, "only the connector filesystem can replace the rows of %s in a file: use that, or %s", t.Name.Text, toAppend)
	case t.Key == nil:
		syntax.Fail(t.Name.At, "the option %s needs a PRIMARY KEY by which the rows of %s are replaced", replaceOption, t.Name.Text)
	case t.Partitioned != nil:
		syntax.Fail(t.Partitioned[0].At, "the current rows of %s are in one file: remove PARTITIONED BY, or %s", t.Name.Text, toAppend)
	}
	return replaces
}

// warnOfRepeatedKeys names a table in a file that gets each row appended, although it has a key or is a Parquet file of changes. Released jobs rely on that default.
func (c *compiler) warnOfRepeatedKeys(t *syntax.Table, p *planner.Plan, at int) {
	o := optionsOf(t)
	connector := o.connector(t)
	if connector == "filesystem" {
		_, o["format"] = o.file(t)
	}
	if o[replaceOption] != nil {
		return
	}
	isFile, isParquet := connector == "filesystem" || connector == parquet, connector == parquet || o["format"] == parquet
	switch {
	case isParquet && p.Updating:
		c.warn(at, "the result updates and "+t.Name.Text+" has no PRIMARY KEY, so its files get each change as a row",
			"declare the key to keep the current rows, or set '"+replaceOption+"' = 'false' if that is meant")
	case isFile && t.Key != nil && (p.Updating || p.RepeatsKeys()):
		c.warn(at, "rows are appended to the file of "+t.Name.Text+", so it keeps all rows with the same PRIMARY KEY",
			"set '"+replaceOption+"' = 'true' to keep the latest, or 'false' if that is meant")
	}
}

// addFileView adds the view of a table for which replacesFile holds. query is the ID of the bolt that emits its rows.
func (c *compiler) addFileView(t *syntax.Table, p *planner.Plan, query string, at int) {
	if other := c.component(t.Name.Text); other != nil {
		syntax.Fail(at, "the file of %s is replaced, so no other statement can read or write that table: use a view, or UNION ALL", t.Name.Text)
	}
	o := optionsOf(t)
	delete(o, replaceOption)
	if o.connector(t) == parquet {
		o["format"] = parquet
	}
	if o["path"], o["format"] = o.file(t); o["format"] == parquet && o["columns"] == nil {
		o["columns"] = parquetColumns(t, p)
	}
	if !hasBoundedInput(p) && o["max_age"] == nil {
		o["max_age"] = defaultFileAge
	}
	bolt := c.addView(t.Name, p, query)
	bolt.Inputs = from(query) // one task writes the file, so a grouping by key would only invite more
	maps.Copy(bolt.Implementation.Options, o)
}

const (
	// defaultFileAge is after how many seconds a changed table is written, if its sources do not end.
	defaultFileAge = 60
	// restPerWrite is how many times as long as a write has taken the next one waits.
	restPerWrite = 10
)

// fileView is a view that keeps all rows, and writes them to a file.
type fileView struct {
	view
	options catalog.Values
	maxAge  time.Duration // 0: the file is only written at the end

	file    *tablefile.File
	source  gstorm.Source // of its rows
	task    *gstorm.TaskContext
	store   keyed.Store
	rows    *keyed.Table // the JSON of each, in the order of their keys
	written bool         // the file has all rows
	due     time.Time    // of the next write
}

// Open implements gstorm.Opener.
func (v *fileView) Open(ctx context.Context, task *gstorm.TaskContext) error {
	if task.Tasks > 1 {
		return fmt.Errorf("a table in a file has one task, not %d", task.Tasks)
	}
	v.task, v.due = task, task.Now().Add(v.maxAge)
	v.rows = v.store.NewTable()
	v.rows.Packs = true
	if len(task.Sources) == 0 { // it only shows a stored row
		return v.view.Open(ctx, task)
	}
	v.source.Fields = v.fieldsOf(task.Sources[0].Fields)
	var err error
	if v.file, err = tablefile.New(v.options, v.source.Fields); err == nil {
		err = v.file.Prepare()
	}
	if err != nil {
		return err
	}
	return v.view.Open(ctx, task)
}

// Execute implements gstorm.Bolt.
func (v *fileView) Execute(_ context.Context, t *gstorm.Tuple, _ *gstorm.Collector) error {
	values, err := t.Decode()
	if err != nil {
		return err
	}
	if key, is := history.ObsoleteKey(packed.PortableValues(values[:1])); is { // the rebuild deletes it from the state
		return v.put(key, nil)
	}
	key, row, err := v.changeOf(t)
	if err == nil && row != nil {
		err = badtuple.Mark(v.file.Check(&gstorm.Tuple{Source: &v.source, JSON: row}))
	}
	if err == nil {
		err = v.put(key, row)
	}
	if err == nil {
		v.changed[key] = row
	}
	return err
}

// put sets the row of a key in JSON; nil deletes it.
func (v *fileView) put(key string, row json.RawMessage) error {
	values, err := (&gstorm.Tuple{Source: &v.source, JSON: []byte(key)}).Decode()
	if err != nil {
		return err
	}
	var entry value.Row
	if row != nil {
		entry = value.Row{string(row)}
	}
	defer v.store.Commit()
	v.written = false
	return value.Catch(func() { v.rows.Put(string(value.AppendKey(nil, value.Import([]any(values))))+key, entry) })
}

// RestoreState implements gstorm.Keeper.
func (v *fileView) RestoreState(key string, row json.RawMessage) error {
	if err := v.view.RestoreState(key, row); err != nil {
		return err
	}
	return v.put(key, row)
}

// Tick implements gstorm.Ticker.
func (v *fileView) Tick(context.Context, *gstorm.Collector) error {
	began := v.task.Now()
	if v.written || v.maxAge == 0 || began.Before(v.due) {
		return nil
	}
	err := v.write()
	v.due = began.Add(max(v.maxAge, restPerWrite*v.task.Now().Sub(began)))
	return err
}

// Close implements gstorm.Closer. An error counts as a loss, because a stop would only log it.
func (v *fileView) Close(_ context.Context, out *gstorm.Collector) error {
	if v.written {
		return nil
	}
	if err := v.write(); err != nil {
		out.Lost(fmt.Errorf("the file of the table is not up to date: %w", err))
	}
	return nil
}

func (v *fileView) write() error {
	err := v.file.Replace(func(yield func(*gstorm.Tuple) bool) {
		v.rows.Entries("", "", func(e *keyed.Entry) bool {
			copied := *e // the entry stays packed
			return yield(&gstorm.Tuple{Source: &v.source, JSON: []byte(copied.Value()[0].(string))})
		})
	})
	v.written = err == nil
	return err
}

// SpillTo implements spill.Keeper. The checkpoints get the rows from the view, and not from the store.
func (v *fileView) SpillTo(d *spill.Disk, _ bool) { v.store.SpillTo(d, false) }

// Resident implements spill.Holder.
func (v *fileView) Resident() (all, pending int64) {
	all, _ = v.store.Resident()
	return all, 0
}

// Evict implements spill.Holder.
func (v *fileView) Evict(share float64) error { return v.store.Evict(share) }
