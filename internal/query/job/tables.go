package job

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/model/tables"
	"github.com/gstorm/gstorm/internal/query/captured"
	"github.com/gstorm/gstorm/internal/query/changeform"
	"github.com/gstorm/gstorm/internal/query/reloaded"
	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/sql/operator"
	"github.com/gstorm/gstorm/internal/sql/planner"
	"github.com/gstorm/gstorm/internal/sql/syntax"
	"github.com/gstorm/gstorm/internal/sql/value"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowkind"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// This file has what is special about the tables of lookups, about snapshots, and about tables that are loaded again; see package reloaded.

// lookupTables is what the host has said about the tables of a query's lookups.
type lookupTables struct {
	inputs []eventtime.TableInput
	loaded func() bool // nil: they are, or the host does not say
}

func (t *lookupTables) loading() bool { return t.loaded != nil && !t.loaded() }

// staleLookupWarning is for the first row that a lookup of a query drops, if a later load of its table may have the key.
const staleLookupWarning = "the lookup drops a row, because its table had no row with that key when it was last loaded. " +
	"To add such a row once the table has its partner, join without FOR SYSTEM_TIME AS OF; to keep it at once, use a LEFT JOIN"

// AwaitTables implements eventtime.TableBolt.
func (k *keeper) AwaitTables(inputs []eventtime.TableInput, loaded func() bool) {
	k.tables = lookupTables{inputs, loaded}
	lags := slices.ContainsFunc(inputs, func(in eventtime.TableInput) bool { return in.Lags })
	isLoadedAgain := slices.ContainsFunc(inputs, func(in eventtime.TableInput) bool { return in.Reloads }) || slices.ContainsFunc(k.captured, captured.Fields.IsReloaded)
	mayGetRowLater := lags || isLoadedAgain && k.context != nil && k.context.Commits
	if mayGetRowLater && !k.isOfFlow && k.log != nil {
		k.plan.Context.OnFirstMiss = func(key value.Row) { k.log.Warn(staleLookupWarning, "key", fmt.Sprint(key)) }
	}
	k.flow.AwaitTables(k.tables.loading)
}

// Restored implements spill.Restorer.
func (k *keeper) Restored() error {
	k.warnOfArrival()
	k.flow.AwaitTables(k.tables.loading)                                  // the state may have brought another flow
	k.stale = k.restored && k.plan.NeedsTicks() && k.tables.loaded == nil // windows must not close before the rows that wait for tables
	for i, in := range k.tables.inputs {
		if !in.Reloads {
			continue
		}
		if err := k.flow.EmptyTable(i); err != nil {
			return err
		}
	}
	return nil
}

// skipsReloaded reports whether the query has no use for a tuple with a value of rowkind.ReloadOperation.
func (q *query) skipsReloaded(input int, operation any) bool {
	table := q.stage.Inputs[input].Table
	if isOnlyForTables := operation == rowkind.ReloadDelete || operation == rowkind.ReloadRestart || operation == rowkind.ReloadRepeat; !isOnlyForTables || table == nil {
		return false
	}
	if table.Changes {
		return operation == rowkind.ReloadRestart
	}
	if operation == rowkind.ReloadDelete && !q.keepsDeleted && q.context.Logger != nil {
		q.keepsDeleted = true
		if reloaded.UseOf(q.plan, table) == reloaded.Passed {
			q.context.Logger.Warn("rows were deleted from a table, and the query's result keeps them, because it only appends: "+
				"a sink that upserts by a PRIMARY KEY, and has one INSERT, gets the deletes", "table", table.Name.Text)
		}
	}
	return !q.flow.TakesRemovals(input)
}

// applyReload makes a delete or a removal of the change of a tuple that skipsReloaded has let pass, if its operation says so.
func (q *query) applyReload(input int, operation any, change *operator.Change) {
	table := q.stage.Inputs[input].Table
	switch {
	case table == nil:
	case operation == rowkind.ReloadRestart:
		change.Row, change.Sign = change.Row[:0], 0
	case operation == rowkind.ReloadDelete && table.Changes:
		change.Row[len(change.Row)-1] = "delete"
	case operation == rowkind.ReloadDelete:
		change.Sign = 0
	}
}

// noteOrigin sets fromSnapshot for the values of a tuple and its row. It removes the mark from the answer of a call.
//
// A rebuild or a new query reads a captured table as it is now, and then gets the backlog of the spout, which is older. The table ends right,
// but goes back in time meanwhile. So such an outdated change counts as a part of the snapshot, and makes no event.
func (q *query) noteOrigin(input int, values []any, row value.Row) (isOutdated bool) {
	makesEvents, fields := q.form.IsEvents(), q.captured[input]
	if q.stage.Inputs[input].Table == nil && makesEvents {
		passed, _ := row[1].(string)
		row[1], q.fromSnapshot = strings.CutPrefix(passed, callrow.SnapshotMark)
		return false
	}
	if !fields.MarksSnapshots() {
		q.fromSnapshot = makesEvents && fields.ReloadOperation(values) == rowkind.ReloadSnapshot
		return false
	}
	isSnapshot := fields.IsSnapshot(values)
	if q.inSnapshot = isSnapshot; makesEvents {
		q.lacked, q.replaced = fields.Lacked(values)
	}
	at, isTimed := fields.ServerTime(values)
	if isSnapshot && isTimed {
		q.replayEnd = max(q.replayEnd, at)
		if makesEvents {
			q.flow.ReplayEnd = max(q.flow.ReplayEnd, at)
		}
	}
	isOutdated = isTimed && at <= max(q.replayEnd, q.flow.ReplayEnd)
	q.fromSnapshot = makesEvents && (isSnapshot || isOutdated)
	return isOutdated
}

// noteUnknownValues adds a change to q.doubts if it has null for a field that its table lacks. The result may not change at all then.
func (q *query) noteUnknownValues(input int, row value.Row) {
	if len(q.lacked)+len(q.replaced) == 0 {
		return
	}
	fields := inputFields(q.stage.Inputs[input])
	var unknown []string
	var key []int
	for place, field := range fields {
		if isLacked := slices.Contains(q.lacked, field) || slices.Contains(q.replaced, field); isLacked && row[place] == nil {
			unknown = append(unknown, field)
		}
		if slices.Contains(keyOf(q.stage.Inputs[input].Table.Table), field) {
			key = append(key, place)
		}
	}
	if unknown != nil {
		q.doubts.Add(unknown, row, key)
	}
}

// warnOfNetChanges gets the values of the tuple that begins a new snapshot, and warns if that takes the place of events.
func (q *query) warnOfNetChanges(input int, values []any) {
	if q.form == changeform.Changes && q.context != nil && q.captured[input].ReplacesChanges(values) {
		q.context.Logger.Warn("the new snapshot replaces changes that the job can't read from the database's log, so a row that has passed several states meanwhile makes one event, " +
			"and so does one that a restored backup has set back. If a migration swaps a table, pause its writers until the table is loaded again")
	}
}

// unlessReloadedDelete returns the error of a tuple, or nil if that is the delete of a reloaded table. Its key is invalid, so the query has never had the row.
func (q *query) unlessReloadedDelete(t *gstorm.Tuple, err error) error {
	if err == nil {
		return nil
	}
	if operation, _ := t.Value(rowkind.ReloadOperation); packed.Portable(operation) == rowkind.ReloadDelete {
		return nil
	}
	return err
}

// reloadedTable is a declared table that is loaded again by difference, or a log of its changes.
type reloadedTable struct {
	*planner.Table
	isLog     bool     // see reloaded.IsLog
	appending []string // see history.AppendingReadersOption
}

// readingDoubt is a warning about a table that applies only if a query reads it. The same declaration can be that of a sink.
type readingDoubt struct {
	table         *planner.Table
	message, hint string
}

// noteReloaded adds a table to c.reloaded if it is one.
func (c *compiler) noteReloaded(t *planner.Table) {
	hasOwnField := func(column syntax.Column) bool { return column.Name.Text == rowkind.ReloadOperation }
	isComputed := func(key string) bool {
		return !slices.ContainsFunc(t.StoredColumns(), func(c syntax.Column) bool { return c.Name.Text == key && c.Metadata == "" })
	}
	isKeyed := len(t.Key) > 0 && !slices.ContainsFunc(keyOf(t.Table), isComputed)
	isStream := t.Changes || t.HasEventTime()
	isReloadable := isKeyed && !isStream && !slices.ContainsFunc(t.Columns, hasOwnField)
	if !isReloadable || c.isReloaded(t) {
		return
	}
	o := optionsOf(t.Table)
	builtin := o.text("connector")
	isFile := builtin == "filesystem" || trait.OfSpout(builtin).Has(trait.Files) || trait.OfSpout(builtin).Has(trait.Objects)
	switch {
	case builtin == "filesystem":
		builtin, o["path"] = "csv", c.env.path(strings.TrimPrefix(o.text("path"), "file://"), false) // all formats are alike in this
	case builtin == "jdbc":
		builtin = "sqlite" // and so are all databases
	}
	if tables.PollsByDefault(builtin, o) && !c.env.Final {
		c.doubts = append(c.doubts, readingDoubt{t, "only the new rows of " + t.Name.Text + " are read, so its updates and deletes are missed",
			"give it 'once' = 'true' to have it loaded again by difference, or 'once' = 'false' if rows are only added"})
	}
	if reloaded.MayBeExports(builtin, o) && !c.env.Final {
		message, hint := reloaded.LogWarning(t.Name.Text)
		c.doubts = append(c.doubts, readingDoubt{t, message, hint})
	}
	readsOnlyOnce := c.env.Final && !isFile // a file may have a key twice
	if isLog := reloaded.IsLog(builtin, o); isLog || reloaded.Applies(builtin, o) && !readsOnlyOnce {
		c.reloaded = append(c.reloaded, &reloadedTable{Table: t, isLog: isLog})
	}
}

func (c *compiler) isReloaded(t *planner.Table) bool {
	return slices.ContainsFunc(c.reloaded, func(r *reloadedTable) bool { return r.Table == t })
}

// planReloading is plan, with changes for each reloaded table of the statement that can have them. restore undoes that for the next statement.
func (c *compiler) planReloading(s *syntax.Statement) (p *planner.Plan, restore func()) {
	declarations := slices.Clone(c.declarations)
	restore = func() {
		for _, t := range c.reloaded {
			t.Changes = false
		}
		copy(c.declarations, declarations)
	}
	released := c.plan(s)
	p = released
	for _, t := range c.reloaded {
		hasOperation := slices.ContainsFunc(t.StoredColumns(), func(c syntax.Column) bool { return c.Name.Text == Operation })
		needsChanges := reloaded.UseOf(released, t.Table) > reloaded.LookedUp
		if t.isLog { // it has no deletes, so a sink that upserts is right without the state
			needsChanges = reloaded.UseOf(released, t.Table) == reloaded.Counted
		}
		if !needsChanges || hasOperation {
			continue
		}
		t.Changes = true
		var changing *planner.Plan
		if syntax.Catch(func() { changing = c.plan(s) }) != nil || !c.takes(s, released, changing) {
			t.Changes = false
			continue
		}
		p = changing
		i := slices.IndexFunc(c.declarations, func(d declaration) bool { return d.of == any(t.Table) })
		c.declarations[i].text = reloaded.WithChanges(c.declarations[i].text)
	}
	return p, restore
}

// takes reports whether the consumers of a statement take the result of another plan in place of the released one.
func (c *compiler) takes(s *syntax.Statement, released, changing *planner.Plan) bool {
	if changing.Updating == released.Updating {
		return true
	}
	if slices.ContainsFunc(changing.Columns, func(f value.Field) bool { return f.Name == Operation }) {
		return false
	}
	if s.Insert == nil {
		return s.View != nil
	}
	name := strings.ToLower(s.Insert.Table.Text)
	sink := c.catalog.Tables[name]
	if isKeyedSink := sink != nil && sink.Options != nil && sink.Key != nil; !isKeyedSink || c.inserts[name] > 1 {
		return false
	}
	o := optionsOf(sink.Table)
	connector := o.text("connector")
	upserts := connector == "jdbc" || connector == upsertKafka || trait.OfBolt(connector).Has(trait.Upserts)
	return upserts || o.text(replaceOption) == "true"
}

// noteAppending records the query with a plan, by its name, for each reloaded table whose rows it can't retract.
func (c *compiler) noteAppending(p *planner.Plan, query string) {
	for _, t := range c.reloaded {
		if !t.Changes && reloaded.UseOf(p, t.Table) == reloaded.Counted {
			t.appending = append(t.appending, plan.ShortName(query))
		}
	}
}

// finishReloaded sets the options of the spouts of the reloaded tables, and warns of those that may have been meant as such.
func (c *compiler) finishReloaded() {
	for _, doubt := range c.doubts {
		if _, isRead := c.sources[doubt.table]; isRead {
			c.warn(doubt.table.Name.At, doubt.message, doubt.hint)
		}
	}
	for _, t := range c.reloaded {
		in, isRead := c.sources[t.Table]
		if !isRead {
			continue
		}
		spout := c.component(in.From).Implementation
		options := spout.Options
		if t.isLog {
			if slices.Contains(history.LogReaders, spout.Name) {
				options[history.LogKeyOption] = keyOf(t.Table.Table)
			}
			continue
		}
		if options[history.ReloadKeyOption] = keyOf(t.Table.Table); t.appending != nil {
			options[history.AppendingReadersOption] = t.appending
		}
	}
}
