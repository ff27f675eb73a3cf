package mysql

import (
	"context"
	"log/slog"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/connectors/mysql/internal/cascade"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// InnoDB runs the actions of foreign keys below the binlog, so only the change of the parent is logged. This file makes up for that.
//
// A sink that has the parent and the child repeats the action of a delete in the same transaction: the definitions name the foreign keys, and
// the delete has the operation rowkind.CascadingDelete. Any other consumer can't find the children, because it lacks the parent, a table in
// between, or an index. Their table is then stale, which the offset records, and gets a repair: a mark and sweep after all earlier changes.

const (
	// pauseFactor is how many times as long as a repair the spout reads changes before the next one.
	pauseFactor = 9
	// shortestPause is the least time between two repairs.
	shortestPause = time.Second
)

func cascadesOption() catalog.Option {
	return catalog.Option{
		Name: rowkind.CascadesOption, Type: catalog.Text, Choices: []string{rowkind.RepeatCascades, rowkind.ReloadCascades, rowkind.IgnoreCascades},
		Doc: "how the consumers get [the changes by foreign keys](docs/guides/cdc-mysql.md#foreign-keys-that-cascade), which the binlog lacks; gstorm chooses `repeat` or `reload` from the consumers. " +
			"With `ignore` they miss these changes",
	}
}

// repairs is the pace at which stale tables are loaded again.
type repairs struct {
	began    time.Time       // of the current one; zero: there is none
	next     time.Time       // the earliest start of another
	hasBegun bool            // this run has begun one
	logged   map[*table]bool // the log has said that the table misses changes
}

func (c *changes) ignoresCascades() bool {
	return c.values.Text(rowkind.CascadesOption) == rowkind.IgnoreCascades
}

// linkName returns the name of a table in cascade.Links.
func (c *changes) linkName(name tableName) string {
	if c.anyCase {
		return strings.ToLower(name.String())
	}
	return name.String()
}

// linked returns the captured table with a name of cascade.Links; nil: there is none.
func (c *changes) linked(name string) *table {
	if i := slices.IndexFunc(c.tables, func(t *table) bool { return c.linkName(t.tableName) == name }); i >= 0 {
		return c.tables[i]
	}
	return nil
}

// readLinks returns the foreign keys whose actions can reach the captured tables. MariaDB's information_schema hides these actions from a
// user who only has SELECT.
func (c *changes) readLinks(ctx context.Context) (links cascade.Links, err error) {
	var names []tableName
	for _, t := range c.tables {
		names = append(names, t.tableName)
	}
	for i := 0; i < len(names); i++ {
		created, err := c.db.one(ctx, "SHOW CREATE TABLE "+names[i].quoted())
		if created == nil && code(err) == 0 {
			return nil, err
		}
		if created == nil {
			if isDenied(err) {
				c.task.Logger.Warn("the spout can't read the foreign keys of a table that cascades to captured ones, so it misses the cascades that pass through that table: grant SELECT on it",
					slog.String("table", names[i].String()))
			}
			continue // a later statement in the binlog has dropped or renamed it
		}
		for _, key := range foreignKeysOf(names[i].database, created[1]) {
			key.Child, key.Parent = c.linkName(names[i]), c.linkName(key.parent)
			if links = append(links, key.Link); !slices.Contains(names, key.parent) {
				names = append(names, key.parent)
			}
		}
	}
	return links, nil
}

// relink returns a state with the foreign keys of the catalog. That can be ahead of the binlog, so one that is gone may have acted unnoticed.
func (c *changes) relink(ctx context.Context, source sourceState) (sourceState, error) {
	if c.ignoresCascades() {
		source.Links, source.Stale = nil, nil
		return source, nil
	}
	links, err := c.readLinks(ctx)
	if err != nil {
		return source, err
	}
	for _, gone := range source.Links.Without(links) {
		source = c.withStale(source, source.Links.Below(gone.Child))
	}
	for _, added := range links.Without(c.knownLinks) {
		if t := c.linked(added.Child); t != nil && !c.repairsTable(t) && (added.OnUpdate != "" || !c.repeats(added)) {
			c.task.Logger.Warn("rows that a foreign key deletes or changes by CASCADE or SET NULL are not in the binlog, so they are missed: "+c.repairAdvice(), slog.String("table", c.listed[t]))
		}
	}
	source.Links, c.knownLinks = links, links
	return source, nil
}

// followForeignKeys handles a statement that may have changed the foreign keys that reach the captured tables.
func (c *changes) followForeignKeys(ctx context.Context, e effect) error {
	before := *c.sent.Source
	var concerned []string
	for _, name := range e.tables {
		if c.table(name) != nil || before.Links.HasParent(c.linkName(name)) {
			concerned = append(concerned, c.linkName(name))
		}
	}
	if isDDL := e.verb == alters || e.verb == replaces; !isDDL || concerned == nil || c.ignoresCascades() {
		return nil
	}
	source, err := c.relink(ctx, before)
	if err != nil {
		return err
	}
	if e.cascades { // the spout may have applied it to earlier changes, or it may be gone again
		source = c.withStale(source, source.Links.Below(concerned[0]))
	}
	if reflect.DeepEqual(source, before) {
		return nil
	}
	c.mark(c.sent.with(source))
	for _, t := range c.tables {
		if c.definesCascades(t, before.Links.Without(source.Links)) || c.definesCascades(t, source.Links.Without(before.Links)) {
			c.announce(t, *c.sent, nil)
		}
	}
	return nil
}

// repeats reports whether the consumers can repeat what a link does after a delete.
func (c *changes) repeats(link cascade.Link) bool {
	if c.values.Text(rowkind.CascadesOption) != rowkind.RepeatCascades || !capture.PolicyOf(c.task, c.values).Describes {
		return false
	}
	hasOwnCopy := func(name string) bool {
		t := c.linked(name)
		return t != nil && len(capture.Namesakes(t, c.tables, bareName)) == 0
	}
	lacksColumn := slices.ContainsFunc(slices.Concat(link.Columns, link.Referenced), func(column string) bool { return !c.emits(column) })
	return link.OnDelete != "" && hasOwnCopy(link.Parent) && hasOwnCopy(link.Child) && !lacksColumn
}

// definesCascades reports whether the definition of a table depends on one of some links.
func (c *changes) definesCascades(t *table, links cascade.Links) bool {
	return slices.ContainsFunc(links, func(link cascade.Link) bool {
		return c.repeats(link) && (c.linked(link.Parent) == t || c.linked(link.Child) == t)
	})
}

// defineCascades adds to the definition of a table what a sink needs to repeat cascades. t may be a copy of one of c.tables.
func (c *changes) defineCascades(t *table, links cascade.Links, definition *tableschema.Table) {
	t = c.table(t.tableName)
	for _, link := range links {
		if !c.repeats(link) {
			continue
		}
		child := c.linked(link.Child)
		if c.linked(link.Parent) == t {
			definition.Children = append(definition.Children, tableschema.Child{Table: child.name, Columns: link.Columns, Referenced: link.Referenced, SetsNull: link.OnDelete == cascade.SetNull})
		}
		if column := definition.Column(link.Columns[0]); child == t && column != nil {
			column.IsSearched = true
		}
	}
}

// watchesUpdates reports whether the rows of a table have to be decoded, because an update of them can cascade.
func (c *changes) watchesUpdates(m *replication.TableMapEvent) bool {
	links := c.sent.Source.Links
	return len(links) > 0 && links.Watched(c.linkName(nameIn(m))) != nil
}

// noteCascades records the tables that the rows of an event make stale, and reports whether the consumers have to repeat its cascades.
func (c *changes) noteCascades(e *replication.RowsEvent) (isRepeated bool) {
	links := c.sent.Source.Links
	if len(links) == 0 || e.Flags&replication.NO_FOREIGN_KEY_CHECKS_F != 0 {
		return false
	}
	change := cascade.Change{Table: c.linkName(nameIn(e.Table))}
	if e.Type() == replication.EnumRowsEventTypeUpdate {
		change.Columns = updatedAmong(links.Watched(change.Table), e)
	}
	if e.Type() != replication.EnumRowsEventTypeDelete && change.Columns == nil {
		return false
	}
	var stale []string
	missed := links.Missed(change, func(link cascade.Link) bool {
		repeats := c.repeats(link)
		isRepeated = isRepeated || repeats
		return repeats && c.hasAllRows(c.linked(link.Parent))
	})
	for _, m := range missed {
		if m.Columns == nil || slices.ContainsFunc(m.Columns, c.emits) {
			stale = append(stale, m.Table)
		}
	}
	if source := c.withStale(*c.sent.Source, stale); len(source.Stale) > len(c.sent.Source.Stale) {
		c.mark(c.sent.with(source))
	}
	return isRepeated
}

// updatedAmong returns those of some columns that an update may have changed in one of its rows.
func updatedAmong(columns []string, e *replication.RowsEvent) []string {
	if columns == nil {
		return nil
	}
	names := e.Table.ColumnNameString()
	var updated []string
	for _, column := range columns {
		at := slices.IndexFunc(names, func(name string) bool { return strings.EqualFold(name, column) })
		for rows := range slices.Chunk(e.Rows, 2) {
			if at < 0 || !reflect.DeepEqual(rows[0][at], rows[1][at]) {
				updated = append(updated, column)
				break
			}
		}
	}
	return updated
}

// hasAllRows reports whether the consumers have each row of a table that exists at the current transaction.
func (c *changes) hasAllRows(t *table) bool {
	isBeingRead := c.snapshot != nil && slices.Contains(c.snapshot.tables, t)
	return !isBeingRead || c.sent.Source.Reloads.Refreshes(t.String())
}

// repairsTable reports whether a table can get a repair. A cascade is no loss, so --accept-loss does not prevent that.
func (c *changes) repairsTable(t *table) bool {
	return c.snapshots() && c.maySweep(t)
}

func (c *changes) repairAdvice() string {
	if policy := capture.PolicyOf(c.task, c.values); policy.Refreshes && c.snapshots() && !policy.Sweeps {
		return "run the job with --state, and the spout loads the table again after such changes"
	}
	return "change them by statements or triggers, or read them with a spout that has start: first and only feeds tables and copies"
}

// withStale returns a state in which the captured ones among some tables await a repair, unless a snapshot will replace all their rows anyway.
func (c *changes) withStale(source sourceState, names []string) sourceState {
	for _, name := range names {
		t := c.linked(name)
		if t == nil || slices.Contains(source.Stale, t.String()) {
			continue
		}
		isUnread := c.snapshots() && len(c.segments(t)) == 0 && !source.Reloads.Has(t.String())
		if isUnread || source.Reloads.AwaitsRepair(t.String()) {
			continue
		}
		if c.repairsTable(t) {
			source.Stale = append(slices.Clip(source.Stale), t.String())
		} else if c.repairs.isFirstFor(t) {
			c.task.Logger.Warn("a foreign key may have changed rows, and the consumers have missed that: "+c.repairAdvice(), slog.String("table", c.listed[t]))
		}
	}
	return source
}

func (r *repairs) isFirstFor(t *table) bool {
	if r.logged == nil {
		r.logged = map[*table]bool{}
	}
	isFirst := !r.logged[t]
	r.logged[t] = true
	return isFirst
}

// owesRepair reports whether the spout may not say yet that it has loaded its tables. One repair covers all changes that precede the run.
func (c *changes) owesRepair() bool { return len(c.sent.Source.Stale) > 0 && !c.repairs.hasBegun }

// isRepairDue reports whether the stale tables are to be loaded now: between two transactions, and not in a backlog that the snapshot would wait for.
func (c *changes) isRepairDue() bool {
	if len(c.sent.Source.Stale) == 0 || c.log == nil || c.snapshot != nil {
		return false
	}
	hasCaughtUp := c.log.isBetweenTransactions && c.log.end.compare(c.loadedAt) >= 0
	return hasCaughtUp && len(c.sent.Source.Reloads) == 0 && !time.Now().Before(c.repairs.next)
}

// beginRepair starts the reloads of the stale tables. Those that reference them get one too, in case a copy's foreign keys refuse the sweep.
func (c *changes) beginRepair() {
	c.markEnd()
	at, source := *c.sent, *c.sent.Source
	stale := slices.DeleteFunc(slices.Clone(c.tables), func(t *table) bool { return !slices.Contains(source.Stale, t.String()) })
	for _, t := range capture.WithReferencing(stale, c.tables, c.parents) {
		name := t.String()
		if !c.repairsTable(t) {
			continue
		}
		if c.repairs.isFirstFor(t) {
			capture.LogReload(c.task, c.listed[t], "a foreign key may have changed it or a parent, which the binlog lacks; later such loads are not logged")
		}
		source.Reloads = source.Reloads.StartRepair(name)
		at.Snapshot = slices.DeleteFunc(slices.Clone(at.Snapshot), func(s segment) bool { return s.Table == name })
	}
	source.Stale = nil
	c.repairs.began, c.repairs.hasBegun = time.Now(), true
	c.mark(at.with(source))
}

// end sets the time of the next repair, if one has just ended.
func (r *repairs) end() {
	if !r.began.IsZero() {
		r.next, r.began = time.Now().Add(max(shortestPause, pauseFactor*time.Since(r.began))), time.Time{}
	}
}
