package mysql

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// This file loads tables again by difference, as package capture describes.

// drift is a statement that has changed the content of a table without changes in the binlog.
type drift struct {
	cause       string
	sweeps      bool // rows may be gone, or have other keys
	needsPerson bool
}

// tableNames returns the names of all tables, parents first.
func (c *changes) tableNames() (names []string) {
	for _, t := range c.tables {
		names = append(names, t.String())
	}
	return names
}

// maySweep reports whether a table can get a mark and sweep. A copy merges namesakes.
func (c *changes) maySweep(t *table) bool {
	return capture.PolicyOf(c.task, c.values).Sweeps && len(capture.Namesakes(t, c.tables, bareName)) == 0
}

// isKey reports whether consumers identify the rows of a table by a column.
func (c *changes) isKey(t *table, column string) bool {
	return slices.ContainsFunc(slices.Concat(t.unique[primary], c.declaredKey), func(name string) bool { return strings.EqualFold(name, column) })
}

func (c *changes) hasWholeSnapshot(t *table) bool {
	list := c.segments(t)
	return len(list) > 0 && list[len(list)-1].Last == nil
}

// readsBacklog reports whether the spout is emitting the changes that precede a new snapshot; see capture.Reloads.ReadsBacklog.
func (c *changes) readsBacklog() bool {
	return c.sent.Source != nil && len(c.sent.Source.Reloads) > 0 && c.sent.Source.Reloads.ReadsAllBacklogs(c.tableNames())
}

// renamedTables returns the new tables for which a copy may already have rows. If a table that the spout has read is gone, that is each new
// table: the same deploy can have changed its columns, and a needless sweep deletes no row that the source has. Otherwise it is each table
// whose entry in the option tables has meant another database before.
func (c *changes) renamedTables(ctx context.Context, source sourceState) ([]*table, error) {
	if !capture.PolicyOf(c.task, c.values).Automatic {
		return nil, nil
	}
	added := slices.DeleteFunc(slices.Clone(c.tables), func(t *table) bool { return source.Columns[t.String()] != nil || !c.maySweep(t) })
	for _, former := range source.Scope.Tables {
		if slices.Contains(c.values.Texts("tables"), former) {
			continue
		}
		gone, err := c.nameIfGone(ctx, former)
		if err != nil {
			return nil, err
		}
		if gone.name != "" {
			return added, nil
		}
	}
	isNewlyListed := func(t *table) bool { return !slices.Contains(source.Scope.Tables, c.listed[t]) }
	return slices.DeleteFunc(added, isNewlyListed), nil
}

// notePassingName sets passingName after a statement that renames the only table. A swap, which has several moves, leaves none.
func (c *changes) notePassingName(ctx context.Context, e effect) (err error) {
	isOwn := func(name tableName) bool {
		return c.table(name) != nil || name == c.formerName || name == c.passingName
	}
	if len(e.moves) == 0 || len(c.tables) != 1 || !slices.ContainsFunc(e.tables, isOwn) {
		return nil
	}
	if len(e.moves) > 1 || !isOwn(e.moves[0].from) {
		c.passingName = tableName{}
		return nil
	}
	c.passingName, err = c.ifGone(ctx, e.moves[0].to)
	return err
}

// nameIfGone returns the table that the option tables had under a name, if that no longer exists; otherwise the zero value.
func (c *changes) nameIfGone(ctx context.Context, former string) (tableName, error) {
	if former == "" {
		return tableName{}, nil
	}
	return c.ifGone(ctx, c.db.nameOf(former))
}

// ifGone returns a name if no table has it; otherwise the zero value.
func (c *changes) ifGone(ctx context.Context, name tableName) (tableName, error) {
	exists, err := c.db.one(ctx, "SELECT 1 FROM information_schema.TABLES"+name.where("TABLE_SCHEMA")+" AND TABLE_TYPE = 'BASE TABLE'")
	if exists != nil || err != nil {
		return tableName{}, err
	}
	return name, nil
}

// dropBacklog moves the offset to the end of a binlog that does not continue it. The snapshots then replace the unread changes.
func (c *changes) dropBacklog(ctx context.Context) error {
	now, err := visible(ctx, c.db)
	if err != nil {
		return err
	}
	at, source := offset{position: now, Server: c.server}, *c.sent.Source
	source.Reloads, source.Replicated = source.Reloads.WithoutBacklogs(), replicated{}
	c.moveTo(at.with(source))
	return nil
}

// replace handles a statement after which the name of a table stands for other rows.
func (c *changes) replace(ctx context.Context, t *table, e effect) error {
	at, fresh := c.next(nil)
	if !fresh {
		return nil
	}
	cause := fmt.Sprintf("table %s %s", t, e.how)
	if e.how == wasDropped {
		cause += ". If it is not created again, remove it from the option tables instead"
	}
	at, err := c.reloadOrStop(ctx, t, at, drift{cause: cause, sweeps: true, needsPerson: e.how != renamed})
	if err == nil {
		c.mark(at)
	}
	return err
}

// reloadOrStop returns the place of a statement with the reloads that follow from it. The error is that of gap.
func (c *changes) reloadOrStop(ctx context.Context, t *table, at offset, d drift) (offset, error) {
	tables := []*table{t}
	if d.sweeps {
		tables = capture.WithReferencing(tables, c.tables, c.parents)
	}
	lacksSweep := d.sweeps && slices.ContainsFunc(tables, func(t *table) bool { return !c.maySweep(t) })
	if d.needsPerson || lacksSweep || !capture.PolicyOf(c.task, c.values).Automatic {
		return at, c.gap(t, at.position, d.cause)
	}
	fits, err := c.stillFits(ctx, t)
	if err != nil {
		return at, err
	}
	if !fits && strings.HasSuffix(d.cause, renamed) {
		d.cause += ". If it has another name now, change the option tables instead"
	}
	if !fits {
		return at, c.gap(t, at.position, d.cause)
	}
	source := *at.Source
	for _, t := range tables {
		capture.LogReload(c.task, c.listed[t], d.cause)
		followsEdit := c.widensTable && !c.loaded
		if isFirst := !c.hasWholeSnapshot(t) || followsEdit; d.sweeps {
			source.Reloads = source.Reloads.Start(t.String(), true, isFirst).AfterBacklog(t.String(), capture.PolicyOf(c.task, c.values), false)
		} else {
			source.Reloads = source.Reloads.StartMigration(t.String(), isFirst)
		}
		at.Snapshot = slices.DeleteFunc(slices.Clone(at.Snapshot), func(s segment) bool { return s.Table == t.String() })
	}
	return at.with(source), nil
}

// stillFits reports whether the catalog has a table with its former key, and with the columns of the option fields. It returns an error
// if the job has to be edited.
func (c *changes) stillFits(ctx context.Context, t *table) (bool, error) {
	now, err := c.describeSettled(ctx, t)
	if broker.IsPermanent(err) || code(err) == protocol.ER_NO_SUCH_TABLE {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	if err := c.checkCatalogTypes(now); err != nil {
		return false, err
	}
	isLost := func(field string) bool { return t.column(field) != nil && now.column(field) == nil }
	for _, field := range c.fields {
		hasItToo := func(other *table) bool { return other != t && other.column(field) != nil }
		if isLost(field) && !slices.ContainsFunc(c.tables, hasItToo) {
			return false, c.lostField(field)
		}
	}
	return slices.Equal(now.unique[primary], t.unique[primary]) && checkSnapshot(now) == nil && !slices.ContainsFunc(c.fields, isLost), nil
}

// emitReloadStep adds the beginning or end of a reload, and reports whether one was due.
func (c *changes) emitReloadStep(unread []*table) bool {
	source := *c.sent.Source
	if len(source.Reloads) == 0 {
		return false
	}
	step, isDue := source.Reloads.Next(c.tableNames(), len(unread) == 0)
	if hasCaughtUp := c.snapshot != nil && c.snapshot.reading; !isDue && hasCaughtUp {
		step, isDue = source.Reloads.NextRepair()
	}
	if !isDue {
		return false
	}
	step.Log(c.task)
	if source.Reloads = step.After; len(step.After) == 0 {
		c.repairs.end()
	}
	at := c.sent.with(source)
	if at.table = c.tables[slices.Index(c.tableNames(), step.Table)].name; step.Operation == "" {
		c.mark(at)
		return true
	}
	id := record{&shape{names: []string{rowkind.MarkID}, plain: true}, []any{step.ID}}
	c.send(at, change{operation: step.Operation, timestamp: time.Now().UnixMilli(), old: id, copied: true, notes: step.Notes(capture.PolicyOf(c.task, c.values))})
	return true
}

// makeWayForSnapshot ends the stream and the open snapshot, unless that snapshot reads all of some tables.
func (c *changes) makeWayForSnapshot(ctx context.Context, tables []*table) error {
	if c.snapshot != nil && !slices.ContainsFunc(tables, func(t *table) bool { return !slices.Contains(c.snapshot.tables, t) }) {
		return nil
	}
	if c.log != nil {
		c.log.close()
		c.log = nil
	}
	if c.snapshot == nil {
		return nil
	}
	c.snapshot = nil
	return c.db.exec(ctx, "ROLLBACK")
}
