package mysql

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	past "github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/snapshotflag"
)

// describeTables reads the tables of the option from the catalog, and orders them parents first. It returns those that each one references.
func (c *changes) describeTables(ctx context.Context) (parents map[*table][]*table, err error) {
	c.tables, c.listed, c.referenced = nil, map[*table]string{}, map[*table]bool{}
	for _, name := range c.values.Texts("tables") {
		t, err := describe(ctx, c.db, c.db.nameOf(name))
		if code(err) == protocol.ER_NO_SUCH_TABLE {
			return nil, fmt.Errorf("%w. If it was dropped or renamed, change the option tables, or create it and start with %s or --accept-loss", err, snapshotflag.Flags(name))
		}
		if err == nil {
			err = c.checkTable(ctx, t)
		}
		if err != nil {
			return nil, err
		}
		if c.table(t.tableName) == nil {
			c.tables = append(c.tables, t)
			c.listed[t] = name
			capture.WarnOfSharedKey(c.task, name, c.declaredKey, slices.Collect(maps.Values(t.unique)))
		}
	}
	parents = map[*table][]*table{}
	for _, t := range c.tables {
		rows, err := c.db.query(ctx, "SELECT REFERENCED_TABLE_SCHEMA, REFERENCED_TABLE_NAME FROM information_schema.KEY_COLUMN_USAGE"+t.where("TABLE_SCHEMA"))
		if err != nil {
			return nil, err
		}
		for _, row := range rows {
			if parent := c.table(tableName{row[0], row[1]}); parent != nil {
				parents[t] = append(parents[t], parent)
				c.referenced[parent] = true
			}
		}
	}
	c.tables, c.parents = capture.ParentsFirst(c.tables, parents), parents
	capture.WarnOfNamesakes(c.task, c.tables, bareName)
	return parents, nil
}

func bareName(t *table) string { return t.name }

// checkCatalogTypes returns an error if the spout has its types from the catalog, and a description of its table no longer fits them.
func (c *changes) checkCatalogTypes(now *table) error {
	if !capture.HasCatalogTypes(c.values) {
		return nil
	}
	name := c.values.Texts("tables")[0] // there is no other
	for _, field := range c.fields {
		if now.column(field) == nil {
			return capture.LostColumn(name, field)
		}
	}
	return capture.CheckCatalogTypes(c.values, name, now.sqlTypes())
}

// columnPatience is how long a field may lack its column. A migration that replaces one has several statements, and no transaction.
const columnPatience = 5 * time.Second

// describeSettled describes a table, and waits a little for the columns of the option fields that it has lost.
func (c *changes) describeSettled(ctx context.Context, t *table) (*table, error) {
	for begun := time.Now(); ; {
		now, err := describe(ctx, c.db, t.tableName)
		isLost := func(field string) bool { return t.column(field) != nil && now.column(field) == nil }
		if err != nil || !slices.ContainsFunc(c.fields, isLost) || time.Since(begun) > columnPatience {
			return now, err
		}
		if err := broker.Wait(ctx, columnPatience/50); err != nil {
			return nil, err
		}
	}
}

// checkFields returns an error for a name in the option fields that no table has, and that of checkCatalogTypes.
func (c *changes) checkFields() error {
	if err := c.checkCatalogTypes(c.tables[0]); err != nil {
		return err
	}
	for _, field := range c.fields {
		if !slices.ContainsFunc(c.tables, func(t *table) bool { return t.column(field) != nil }) {
			return c.lostField(field)
		}
	}
	return nil
}

// lostField returns the error for a name in the option fields that no table has. No flag helps, because the job has to be edited.
func (c *changes) lostField(field string) error {
	tables := strings.Join(c.values.Texts("tables"), ", ")
	return broker.Permanent(fmt.Errorf("option fields: there is no column %q in %s: remove it from the job, or use its new name, and start again", field, tables))
}

// plan fits the offset to the option tables and to --resnapshot.
func (c *changes) plan(ctx context.Context, parents map[*table][]*table) error {
	var source sourceState
	if c.sent.Source != nil {
		source = *c.sent.Source
	}
	request := capture.Requested(c.task, c.values.Texts("tables"), source.Requests)
	var named []*table
	for _, name := range request.Tables {
		named = append(named, c.table(c.db.nameOf(name)))
	}
	policy := capture.PolicyOf(c.task, c.values)
	isSuccessor := len(c.segments(c.tables[0])) == 0 && source.Scope.Succeeds(c.values, policy)
	if isSuccessor {
		named = c.tables
	}
	renamed, err := c.renamedTables(ctx, source)
	if err != nil {
		return err
	}
	again := capture.WithReferencing(slices.Concat(named, renamed), c.tables, capture.LinkNamesakes(c.tables, parents, bareName))
	next := sourceState{Requests: request.Record(source.Requests), Replicated: source.Replicated, Columns: map[string]columnTypes{}}
	if policy.Skips && len(again) > 0 {
		c.task.Logger.Info("the spout continues without a new snapshot, because it emits only new changes")
		c.acceptsGaps, again = true, nil
	}
	reloads, truncates := source.Reloads.Keep(c.tableNames(), policy)
	sweeps := !slices.ContainsFunc(again, func(t *table) bool { return !c.maySweep(t) })
	if next.Namings, err = c.namingsInBacklog(ctx, source, again); err != nil {
		return err
	}
	var segments []segment // a table that is no longer read gets a new snapshot if it is added again
	for _, t := range c.tables {
		name, renewed := t.String(), slices.Contains(again, t)
		if isSuccessor || slices.Contains(renamed, t) {
			capture.LogReload(c.task, c.listed[t], "the spout has read another table before")
		} else if renewed && len(named) == 0 {
			capture.LogReload(c.task, c.listed[t], "it references a table that was renamed")
		} else if renewed {
			c.task.Logger.Info("the table gets a new snapshot, because --resnapshot names it, a table that it references, or one of the same name", "table", c.listed[t])
		} else if source.Scope.WidensTable(c.values) && policy.Automatic && len(c.segments(t)) > 0 {
			capture.LogReload(c.task, c.listed[t], capture.NewFields)
			reloads = reloads.Start(name, false, true)
		} else if !slices.Contains(truncates, name) {
			segments = append(segments, c.segments(t)...)
		}
		if awaitsTruncate := slices.Contains(source.Truncate, name) || slices.Contains(truncates, name); awaitsTruncate || renewed && !sweeps {
			next.Truncate, reloads = append(next.Truncate, name), reloads.Without(name)
		} else if renewed {
			reloads = reloads.Start(name, true, !c.hasWholeSnapshot(t) && !isSuccessor)
		}
		if renewed || slices.Contains(source.Resnapshot, name) {
			next.Resnapshot = append(next.Resnapshot, name)
		}
		if slices.Contains(source.Stale, name) && !renewed && c.repairsTable(t) {
			next.Stale = append(next.Stale, name)
		}
		next.Columns[name] = source.Columns[name]
		if next.Columns[name] == nil {
			next.Columns[name] = typesOf(t)
		}
	}
	var renewed []string
	for _, t := range again {
		renewed = append(renewed, c.listed[t])
	}
	next.Reloads = reloads.After(source.Scope.Edit(c.values))
	if isSuccessor || source.Reloads.ReadsAllBacklogs(c.tableNames()) {
		if c.formerName, err = c.nameIfGone(ctx, source.Scope.Predecessor(c.values)); err != nil {
			return err
		}
	}
	for _, t := range again {
		if isSameTable := !isSuccessor || c.formerName.name != ""; isSameTable {
			next.Reloads = next.Reloads.AfterBacklog(t.String(), policy, false)
		}
	}
	c.widensTable = c.widensTable || source.Scope.WidensTable(c.values)
	next.Scope = source.Scope.Next(c.task, c.values, renewed)
	at := *c.sent
	at.Snapshot = segments
	if needsNoBacklog := len(again) == len(c.tables) && !slices.ContainsFunc(c.tableNames(), next.Reloads.ReadsBacklog); needsNoBacklog {
		now, err := visible(ctx, c.db)
		if err != nil {
			return err
		}
		at, next.Replicated = offset{position: now, Server: c.server}, replicated{}
	}
	next.Links = source.Links
	c.moveTo(at.with(next))
	if next, err = c.relink(ctx, next); err == nil {
		c.moveTo(at.with(next))
	}
	return err
}

// truncate adds the truncates that precede new snapshots, children first.
func (c *changes) truncate() error {
	for _, t := range c.unread() { // a copy must not be emptied in vain
		if err := checkSnapshot(t); err != nil {
			return err
		}
	}
	for _, t := range slices.Backward(c.tables) {
		source := *c.sent.Source
		if i := slices.Index(source.Truncate, t.String()); i >= 0 {
			source.Truncate = source.Truncate[:i]
			at := c.sent.with(source)
			at.table = t.name
			c.send(at, change{operation: broker.Truncate, timestamp: time.Now().UnixMilli(), copied: true})
		}
	}
	return nil
}

// gap returns the error for changes of a table that can't be read; nil if the user accepts the loss. Without t, all tables are affected.
func (c *changes) gap(t *table, at position, why string) error {
	names := c.values.Texts("tables")
	if t != nil {
		names = []string{c.listed[t]}
	}
	cause := fmt.Sprintf("the binlog of %s at %s: %s", c.db.host, at, why)
	if c.acceptsGaps && !c.loaded || c.readsBacklog() {
		capture.LogSkipped(c.task, cause)
		return nil
	}
	err := capture.Stop(c.task, cause, names...)
	if stopped, is := errors.AsType[*past.StoppedError](err); is {
		stopped.OfServer = t == nil
	}
	return err
}
