package postgres

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/internal/model/dbtable"
)

// describeTables finds the tables of the option tables, and orders them parents first.
func (c *changes) describeTables(ctx context.Context) error {
	c.tables = nil
	for _, name := range c.values.Texts("tables") {
		table, err := describe(ctx, c.db, quote(name))
		if broker.IsPermanent(err) && c.known {
			return fmt.Errorf("table %s: %w. If it was dropped or renamed, change the option tables, or create it and start with --resnapshot %[1]s or --accept-loss", name, err)
		}
		if err != nil {
			return err
		}
		isStill, err := one(ctx, c.db, "SELECT 1 WHERE to_regclass($1) = to_regclass($2)", quote(name), table.name)
		if isStill == nil {
			return cmp.Or(err, fmt.Errorf("table %s was renamed while the spout connected", name))
		}
		table.listed = name
		c.tables = append(c.tables, table)
	}
	return c.orderTables(ctx)
}

func (c *changes) orderTables(ctx context.Context) (err error) {
	c.parents, err = references(ctx, c.db, c.tables)
	c.tables = capture.ParentsFirst(c.tables, c.parents)
	return err
}

// resume checks that the server and the tables are those of the offset, and prepares the slot and new snapshots. Apart from withdraw,
// it changes nothing before all checks have passed, so a stop repeats after a restart.
func (c *changes) resume(ctx context.Context) error {
	if err := c.refuseVirtual(ctx); err != nil {
		return err
	}
	request := capture.Requested(c.task, c.values.Texts("tables"), c.source.Requests)
	named := slices.DeleteFunc(slices.Clone(c.tables), func(table *relation) bool { return !slices.Contains(request.Tables, table.listed) })
	if c.isSuccessor(c.tables[0]) {
		named = c.tables
	}
	swapped, err := c.swapped(ctx)
	if err != nil {
		return err
	}
	c.keepReferences(swapped)
	reloads, truncates := c.source.Reloads.Keep(c.tableNames(), c.policy())
	h, err := c.readHistory(ctx)
	if h.broken != "" && reloads.ReadsAllBacklogs(c.tableNames()) {
		named = c.tables
	}
	again := capture.WithReferencing(slices.Concat(named, swapped), c.tables, capture.LinkNamesakes(c.tables, c.parents, bareName))
	if err == nil && h.broken != "" && len(again) < len(c.tables) {
		concerned := c.share.AllTables()
		if h.isOwn {
			concerned = c.values.Texts("tables")
		}
		err = capture.Stop(c.task, h.broken, concerned...)
	}
	if err != nil {
		return err
	}
	if h.broken != "" && len(swapped) == len(c.tables) && request.ID == "" {
		c.task.Logger.Warn("all tables were replaced, and are loaded again", slog.String("cause", h.broken))
	}
	next := source{System: h.SystemID, Timeline: h.Timeline, Requests: request.Record(c.source.Requests), Tables: make([]shape, len(c.tables)), Reloads: reloads}
	next.Parents = c.knownParents()
	verdicts := make([]verdict, len(c.tables))
	for i, table := range c.tables {
		if next.Tables[i], verdicts[i], err = c.examine(ctx, table, slices.Contains(again, table)); err != nil {
			return err
		}
	}
	if next.Publication, err = c.prepare(ctx, &h); err != nil {
		return err
	}
	if next.From, err = c.firstCommit(ctx, h); err != nil {
		return err
	}
	for i, table := range c.tables {
		now := &next.Tables[i]
		prepared, err := c.readShapeAgain(ctx, table, now)
		if err != nil {
			return err
		}
		if err := table.refresh(ctx, c.db); err != nil {
			return err
		}
		if followsLog := verdicts[i].remedy != accept; followsLog {
			if err := c.checkActions(table, prepared.Actions); err != nil {
				return err
			}
		}
		now.Entry, now.Actions, now.Unpublished = prepared.Entry, prepared.Actions, prepared.Unpublished
		if err := c.warnOfKeys(ctx, table, now); err != nil {
			return err
		}
		c.warnOfUnread(table, now)
		if err := c.warnOfComparisons(ctx, table, now); err != nil {
			return err
		}
		remedy := verdicts[i].remedy
		if h.broken != "" {
			remedy = accept
		}
		if err := c.adopt(ctx, cmp.Or(c.source.shape(table), &shape{}), now, remedy); err != nil {
			return err
		}
		if h.broken == "" && c.source.shape(table) == nil {
			c.keepFormerNames(now)
		}
	}
	var renewed []string
	sweeps := !slices.ContainsFunc(again, func(table *relation) bool { return !c.maySweep(table) })
	for i, table := range c.tables {
		isRenewed := slices.Contains(again, table)
		if isRenewed && c.policy().Skips {
			c.task.Logger.Info("the spout continues without a new snapshot, because it emits only new changes", slog.String("table", table.listed))
			continue
		}
		if isSwapped := slices.Contains(swapped, table) && c.source.shape(table) != nil; isSwapped && h.broken == "" {
			c.task.Logger.Warn("the table was swapped, and the new one was not published until now. So since the swap, readers can see parts of transactions: "+
				"pause the writers for such a migration, until the table is loaded", slog.String("table", table.listed))
		}
		if isRenewed {
			renewed = append(renewed, table.listed)
			c.task.Logger.Info("taking a new snapshot", slog.String("table", table.listed), slog.Bool("because_of_another_table", !slices.Contains(named, table) && !slices.Contains(swapped, table)))
		}
		switch awaitsTruncate := slices.Contains(c.source.Truncates, table.name) || slices.Contains(truncates, table.name); {
		case awaitsTruncate, isRenewed && !sweeps:
			next.Tables[i].Resnapshot, next.Truncates = true, slices.Insert(next.Truncates, 0, table.name)
			next.Reloads = next.Reloads.Without(table.name)
		case isRenewed:
			next.Tables[i].Resnapshot = true
			c.startReload(&next, table, verdict{remedy: sweep})
		case verdicts[i].reloads():
			capture.LogReload(c.task, table.listed, verdicts[i].cause)
			c.startReload(&next, table, verdicts[i])
		case c.source.Scope.WidensTable(c.values) && c.refreshesFreely(&next.Tables[i]) && !c.untouched(table):
			capture.LogReload(c.task, table.listed, capture.NewFields)
			c.startReload(&next, table, verdict{remedy: refresh})
		}
	}
	capture.WarnOfNamesakes(c.task, c.tables, bareName)
	next.Reloads = next.Reloads.After(c.source.Scope.Edit(c.values))
	for i, table := range c.tables {
		if isSwept := slices.Contains(again, table) || verdicts[i].remedy == sweep; isSwept && h.broken == "" {
			c.keepBacklog(&next, table)
		}
	}
	next.Scope = c.source.Scope.Next(c.task, c.values, renewed)
	next.Unpadded = c.source.Unpadded || len(renewed) == len(c.tables) // the new snapshots remove the padded keys
	c.source, c.unannounced = &next, nil
	c.noteUnannounced(c.tables...)
	needsNoBacklog := len(renewed) == len(c.tables) && !slices.ContainsFunc(c.tableNames(), next.Reloads.ReadsBacklog)
	c.resumeAt(h, h.broken != "" || needsNoBacklog)
	return nil
}

// firstCommit returns source.From. It follows prepare, so that all later changes are published.
func (c *changes) firstCommit(ctx context.Context, h history) (pglogrepl.LSN, error) {
	if h.broken != "" {
		return 0, nil
	}
	if hasRun := c.source.System != ""; hasRun || !c.share.IsNewcomer() {
		return c.source.From, nil
	}
	row, err := one(ctx, c.db, "SELECT pg_current_wal_insert_lsn()")
	if err != nil {
		return 0, err
	}
	return pglogrepl.ParseLSN(string(row[0]))
}

// checkActions stops the spout if it misses, or has missed, updates and deletes. It publishes them only while a table has a replica identity.
func (c *changes) checkActions(table *relation, actions []string) error {
	had, has := slices.Contains(c.source.shape(table).Actions, "update"), slices.Contains(actions, "update")
	switch {
	case had && !has:
		return capture.Stop(c.task, "it has lost its replica identity, so its updates and deletes are no longer published", table.listed)
	case !had && has && c.snapshots() && !c.foreign:
		return capture.Stop(c.task, "its updates and deletes were not read until now", table.listed)
	}
	return nil
}

// warnOfUnread warns of the changes of a table that the server does not send.
func (c *changes) warnOfUnread(table *relation, s *shape) {
	if c.foreign && len(s.Actions) < allActions {
		c.task.Logger.Warn("the publication leaves out operations, so a copy misses them", slog.String("table", table.listed), slog.String("published", strings.Join(s.Actions, ", ")))
	}
	for _, p := range s.Parts {
		if p.Unlogged {
			c.task.Logger.Warn("changes of an UNLOGGED table are not emitted: run ALTER TABLE with SET LOGGED", slog.String("table", table.listed), slog.String("part", p.Name))
		}
	}
	for _, child := range s.Unpublished {
		c.task.Logger.Warn("changes of a table that inherits are not emitted: add it to the publication", slog.String("table", table.listed), slog.String("part", child))
	}
}

// warnOfComparisons names the columns that a query compares as strings, and the server in another way.
func (c *changes) warnOfComparisons(ctx context.Context, table *relation, s *shape) error {
	ordered := c.values.Texts(dbtable.OrderedOption)
	for _, a := range s.Columns {
		isOrdered := slices.Contains(ordered, a.Name)
		if a.Dropped || !isOrdered && !slices.Contains(c.values.Texts(dbtable.EquatedOption), a.Name) {
			continue
		}
		log := c.task.Logger.With(slog.String("table", table.listed), slog.String("column", a.Name))
		if isOrdered && a.Labels != nil {
			log.Warn("a query orders the values of an enum as strings, and not as the enum does: map them to numbers first, as with CASE")
		}
		isCitext, err := one(ctx, c.db, "SELECT 1 FROM pg_type WHERE oid = $1 AND typname = 'citext'", fmt.Sprint(a.Type))
		if err != nil {
			return err
		}
		if isCitext != nil {
			log.Warn("a query compares the values of a citext with their case, unlike the server: convert them to lower case first")
		}
	}
	return nil
}

// examine returns the shape of a table and what follows from it, unless that stops the spout. again is true if --resnapshot concerns it.
func (c *changes) examine(ctx context.Context, table *relation, again bool) (now shape, v verdict, err error) {
	if again && len(table.key) == 0 && !c.policy().Skips {
		return now, v, broker.Permanent(fmt.Errorf("--resnapshot: a snapshot of table %s needs a primary key: add one", table.name))
	}
	if len(table.key) == 0 && c.snapshots() && c.untouched(table) { // before a slot and a publication exist that nobody would drop
		return now, v, needsKey(table)
	}
	if now, err = c.readShape(ctx, table); err != nil {
		return now, v, err
	}
	if err := c.checkOldRows(ctx, table); err != nil {
		return now, v, err
	}
	was := c.source.shape(table)
	if !again && c.followsSwap(table, was, &now) {
		return now, v, fmt.Errorf("table %s was swapped while the spout connected", table.listed)
	}
	awaitsAllRows := was != nil && c.untouched(table) && !c.source.Reloads.Refreshes(table.name)
	getsSweep := again || c.source.Reloads.ReadsBacklog(table.name)
	if getsSweep || was == nil || awaitsAllRows {
		v.remedy = accept
	} else if v, err = c.judge(ctx, table, was, &now); err != nil {
		return now, v, err
	}
	return now, v, c.checkFields(ctx, table, nil, &now)
}

// resumeAt sets the offset for a new connection. With forget it is the slot's position, because the former one may be from another history.
func (c *changes) resumeAt(h history, forget bool) {
	kept := &segments{slices.DeleteFunc(slices.Clone(c.sent.segments.all()), func(s segment) bool { return slices.Contains(c.source.Truncates, s.Table) })}
	if forget {
		c.sent, kept = change{}, kept.without(func(segment) bool { return true })
	}
	c.sent.segments = kept
	if c.progress.bounded {
		c.sent.read = max(c.sent.read, h.confirmed)
	} else {
		c.sent.read = 0
	}
	if c.loadedAt == 0 || forget {
		c.loadedAt = h.XLogPos
	}
	c.progress.resume(h.confirmed, forget)
	c.unproven, c.diverged = c.sent.at >= h.confirmed, false
}
