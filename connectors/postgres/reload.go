package postgres

import (
	"context"
	"slices"
	"time"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// This file loads tables again by difference, as package capture describes.

func (c *changes) policy() capture.Policy { return capture.PolicyOf(c.task, c.values) }

// tableNames returns relation.name of all tables, parents first.
func (c *changes) tableNames() (names []string) {
	for _, table := range c.tables {
		names = append(names, table.name)
	}
	return names
}

// maySweep reports whether a table can get a mark and sweep. A copy merges namesakes.
func (c *changes) maySweep(table *relation) bool {
	return c.policy().Sweeps && len(capture.Namesakes(table, c.tables, bareName)) == 0
}

// reloadFor returns the reload by which a table follows new values of its rows without a person.
func (c *changes) reloadFor(table *relation, was, now *shape) remedy {
	switch {
	case !c.policy().Automatic || len(table.key) == 0:
		return noRemedy
	case !c.altersKey(was, now):
		return refresh
	case c.maySweep(table) && !c.isReferenced(table):
		return sweep
	}
	return noRemedy
}

// altersKey reports whether a column by which consumers identify rows may have other values now.
func (c *changes) altersKey(was, now *shape) bool {
	return slices.ContainsFunc(now.Columns, func(a attribute) bool {
		isKey := slices.Contains(now.Key, a.Number) || slices.Contains(c.values.Texts("primary_key"), a.Name)
		old := was.column(a.Name)
		isAltered := old == nil || old.Number != a.Number || !slices.Equal(old.Labels, a.Labels) || !widens(*old, a)
		return isKey && isAltered
	})
}

func (c *changes) isReferenced(table *relation) bool {
	return len(capture.WithReferencing([]*relation{table}, c.tables, c.parents)) > 1
}

// followsSwap reports whether another table has taken the name of one, with the same key, and can be loaded without a person.
func (c *changes) followsSwap(table *relation, was, now *shape) bool {
	isSwapped := was != nil && now.OID != 0 && now.OID != was.OID
	if !isSwapped || !c.policy().Automatic || !c.maySweep(table) {
		return false
	}
	return len(now.Key) > 0 && slices.Equal(was.keyNames(), now.keyNames())
}

// keyNames returns the sorted names of the primary key's columns.
func (s *shape) keyNames() (names []string) {
	for _, a := range s.Columns {
		if !a.Dropped && slices.Contains(s.Key, a.Number) {
			names = append(names, a.Name)
		}
	}
	return slices.Sorted(slices.Values(names))
}

// followsRename reports whether a table that is new to the spout is one that it has read under another name. A copy may have its rows.
func (c *changes) followsRename(table *relation, now *shape) bool {
	hadOtherName := slices.ContainsFunc(c.source.Tables, func(was shape) bool { return was.OID == now.OID && was.Name != table.name })
	return hadOtherName && c.maySweep(table) && len(table.key) > 0
}

// keepFormerNames gives the columns of a table that is new to the spout the names that they had, if it has read that table under another name.
func (c *changes) keepFormerNames(now *shape) {
	i := slices.IndexFunc(c.source.Tables, func(was shape) bool { return was.OID == now.OID })
	if i < 0 {
		return
	}
	for k, a := range now.Columns {
		now.Columns[k].Former = c.source.Tables[i].formerNames(a.Number, a.Name)
	}
}

// swapped returns the tables for which followsSwap or followsRename holds.
func (c *changes) swapped(ctx context.Context) (tables []*relation, err error) {
	if !c.policy().Automatic {
		return nil, nil
	}
	for _, table := range c.tables {
		now, err := c.readShape(ctx, table)
		if err != nil {
			return nil, err
		}
		if c.followsSwap(table, c.source.shape(table), &now) || c.followsRename(table, &now) {
			tables = append(tables, table)
		}
	}
	return tables, nil
}

// keepReferences adds the former foreign keys to swapped tables to c.parents. A migration moves these keys only after its swap, and the copy
// has them all the time.
func (c *changes) keepReferences(swapped []*relation) {
	for _, child := range c.tables {
		for _, parent := range swapped {
			if slices.Contains(c.source.Parents[child.name], parent.name) && !slices.Contains(c.parents[child], parent) {
				c.parents[child] = append(c.parents[child], parent)
			}
		}
	}
	c.tables = capture.ParentsFirst(c.tables, c.parents)
}

// knownParents returns source.Parents with the present foreign keys.
func (c *changes) knownParents() map[string][]string {
	known := map[string][]string{}
	for _, child := range c.tables {
		for _, parent := range c.tables {
			if slices.Contains(c.parents[child], parent) || slices.Contains(c.source.Parents[child.name], parent.name) {
				known[child.name] = append(known[child.name], parent.name)
			}
		}
	}
	return known
}

// startReload adds the reload of a table to a source that is about to replace c.source. The table's snapshot starts at its first row.
func (c *changes) startReload(next *source, table *relation, v verdict) {
	hasNoRowsYet := (c.source.shape(table) == nil || c.isUnread(table)) && !c.isSuccessor(table)
	if v.remedy == refresh && v.isOfColumns {
		next.Reloads = next.Reloads.StartMigration(table.name, hasNoRowsYet)
	} else {
		next.Reloads = next.Reloads.Start(table.name, v.remedy == sweep, hasNoRowsYet)
	}
	c.sent.segments = c.sent.segments.restart(table.name)
}

// keepBacklog has the unread changes of a table precede its new snapshot in next, which is about to replace c.source.
func (c *changes) keepBacklog(next *source, table *relation) {
	now := next.shape(table)
	wasPublished := slices.ContainsFunc(c.source.Tables, func(was shape) bool { return was.OID == now.OID && was.Entry == now.Entry })
	if wasPublished || !c.isSuccessor(table) { // after a swap, the log has the changes of the former table
		next.Reloads = next.Reloads.AfterBacklog(table.name, c.policy(), !wasPublished)
	}
}

// isSuccessor reports whether a table is new to the spout, and takes the place of the one whose rows its consumers have.
func (c *changes) isSuccessor(table *relation) bool {
	return c.source.shape(table) == nil && c.source.Scope.Succeeds(c.values, c.policy())
}

// reloadNow starts the reload of a table while the spout is connected.
func (c *changes) reloadNow(table *relation, v verdict) {
	capture.LogReload(c.task, table.listed, v.cause)
	next := *c.source
	c.startReload(&next, table, v)
	next.Reloads = next.Reloads.AfterBacklog(table.name, c.policy(), false)
	c.source = &next
}

// advanceReloads emits the beginning or end of a reload, or makes way for its snapshot. isDue is false if there was nothing to do.
func (c *changes) advanceReloads(ctx context.Context) (messages []broker.Message, isDue bool, err error) {
	if len(c.source.Reloads) == 0 {
		return nil, false, nil
	}
	unread := c.unread()
	isCovered := c.snapshot != nil && !slices.ContainsFunc(unread, func(table *relation) bool { return !slices.Contains(c.snapshot.tables, table) })
	step, isDue := c.source.Reloads.Next(c.tableNames(), len(unread) == 0)
	if hasCaughtUp := isCovered && !c.streams; !isDue && hasCaughtUp {
		step, isDue = c.source.Reloads.NextRepair()
	}
	switch {
	case isDue:
		step.Log(c.task)
		return []broker.Message{c.stepMessage(step)}, true, nil
	case isCovered:
		return nil, false, nil
	case c.streams:
		return nil, true, c.endStream(ctx)
	case c.snapshot != nil:
		c.snapshot = nil
		return nil, true, exec(ctx, c.db, "ROLLBACK")
	}
	return nil, false, nil
}

func (c *changes) stepMessage(step capture.Step) broker.Message {
	next, at := *c.source, c.place()
	at.table = c.tables[slices.Index(c.tableNames(), step.Table)].bare
	next.Reloads = step.After
	if c.source = &next; step.Operation == "" {
		return c.mark(at)
	}
	id := record{columns: []column{{name: rowkind.MarkID, dataType: &dataType{}}}, values: [][]byte{[]byte(step.ID)}}
	return c.message(at, step.Operation, time.Now().UnixMilli(), record{unchanged: step.Notes(c.policy())}, &id)
}
