package postgres

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
	"github.com/gstorm/gstorm/connectors/postgres/internal/columns"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// published is a table as the server has described it for the changes that follow.
type published struct {
	oid      uint32
	name     string
	columns  []column
	defaults record    // see laterDefaults
	partial  bool      // its last truncate has left rows in other partitions of root
	root     *relation // of the option tables, which is this table or has it as a partition; nil: none
	tracked  *source   // in which its partition is known to have rows
	checked  bool      // by checkSent
	stray    bool      // it is in the spout's publication, but no part of a captured table, and that was not logged yet

	unidentified string // see checkDeclaredKey; "": there is none
	hasOldRows   bool   // the server sends them whole
}

// visibleWithin limits the wait for a commit that is in the log to show in the catalog. It may wait for a synchronous standby.
const visibleWithin = 2 * time.Second

// inIdentity is the flag of a column whose old value the server sends.
const inIdentity = 1

// describe returns the table of a Relation message. The server sends one before the first change after DDL, so this is where the spout stops in time.
func (c *changes) describe(ctx context.Context, m *pglogrepl.RelationMessage) (p *published, err error) {
	if err := c.awaitVisible(ctx); err != nil {
		return nil, err
	}
	suspects, err := c.suspects(ctx, m)
	if err != nil {
		return nil, err
	}
	if err := c.watch(ctx, suspects...); err != nil {
		return nil, err
	}
	p = &published{oid: m.RelationID, name: m.RelationName, columns: make([]column, len(m.Columns)), root: c.rootOf(m.RelationID)}
	if p.root == nil {
		p.stray = !c.foreign && !c.share.IsShared()
		return p, nil
	}
	if part := c.source.shape(p.root).part(p.oid); part != nil && part.Gone != 0 && part.Name != p.name { // it was swapped out before these changes
		p.root = nil
		return p, nil
	}
	types := dataTypes{}
	var identity []string
	for i, sent := range m.Columns {
		p.columns[i].name, p.columns[i].omitted = c.fieldFor(p.root, sent.Name, m), c.omits(p.root, sent.Name)
		if p.columns[i].dataType, err = types.of(ctx, c.db, sent.DataType); err != nil {
			return nil, err
		}
		p.columns[i].omitted = p.columns[i].omitted || c.isConvertedLater(p.root, sent)
		if sent.Flags&inIdentity != 0 && !p.columns[i].omitted {
			identity = append(identity, p.columns[i].name)
		}
	}
	c.checkDeclaredKey(p, identity)
	p.hasOldRows = m.ReplicaIdentity == identityFull
	p.defaults, err = c.laterDefaults(ctx, p)
	return p, err
}

// laterDefaults returns the fields of a query's table that were added after the changes of p, with the constant that all rows got then.
// The catalog has it as an array of one element, until the table is rewritten.
func (c *changes) laterDefaults(ctx context.Context, p *published) (r record, _ error) {
	lacked := c.source.Reloads.EditOf(broker.Update, false).Lacked
	for _, own := range p.root.columns {
		if !slices.Contains(lacked, own.name) || slices.Contains(namesOf(p.columns), own.name) {
			continue
		}
		row, err := one(ctx, c.db, "SELECT (attmissingval::text::text[])[1] FROM pg_attribute WHERE attrelid = $1 AND attname = $2 AND atthasmissing", fmt.Sprint(p.oid), own.name)
		if err != nil {
			return r, err
		}
		if row != nil {
			r.columns, r.values = append(r.columns, own), append(r.values, row[0])
		}
	}
	return r, nil
}

// fieldFor returns the name under which a column of a Relation message is emitted. If the option fields has the name that the column got
// later, the changes from before that rename have it too.
func (c *changes) fieldFor(table *relation, column string, m *pglogrepl.RelationMessage) string {
	if c.emits(column) {
		return column
	}
	for _, a := range c.source.shape(table).Columns {
		isSent := slices.ContainsFunc(m.Columns, func(sent *pglogrepl.RelationMessageColumn) bool { return sent.Name == a.Name })
		if wasRenamed := !a.Dropped && slices.Contains(a.Former, column); wasRenamed && !isSent && c.emits(a.Name) {
			return a.Name
		}
	}
	return cmp.Or(c.renamedBack(table, column, m), column)
}

// renamedBack returns the field of a column that has had another name only for a while, as when a migration was rolled back; "": it is none.
// A Relation message has all columns that existed then, in their order. So if it has as many unknown names as it lacks columns of the shape,
// the first unknown name stands for the first of those columns, and so on.
func (c *changes) renamedBack(table *relation, column string, m *pglogrepl.RelationMessage) string {
	s := c.source.shape(table)
	unknown := slices.DeleteFunc(slices.Clone(m.Columns), func(sent *pglogrepl.RelationMessageColumn) bool { return s.column(sent.Name) != nil })
	lacked := slices.DeleteFunc(slices.Clone(s.Columns), func(a attribute) bool {
		isSent := slices.ContainsFunc(m.Columns, func(sent *pglogrepl.RelationMessageColumn) bool { return sent.Name == a.Name })
		isPublished := !a.Dropped && !a.Generated
		existedThen := a.Since < c.begun.FinalLSN
		return isSent || !isPublished || !existedThen
	})
	mayListColumns := c.foreign
	i := slices.IndexFunc(unknown, func(sent *pglogrepl.RelationMessageColumn) bool { return sent.Name == column })
	if mayListColumns || i < 0 || len(unknown) != len(lacked) {
		return ""
	}
	if unknown[i].DataType != lacked[i].Type || !c.emits(lacked[i].Name) {
		return ""
	}
	return lacked[i].Name
}

// isConvertedLater reports whether changes have a column with a type that their copies no longer have. These could refuse its values, and
// with them a part of each transaction. The refresh brings the converted ones.
func (c *changes) isConvertedLater(table *relation, sent *pglogrepl.RelationMessageColumn) bool {
	now := c.source.shape(table).column(sent.Name)
	if isCopyRefreshed := c.policy().Describes && c.source.Reloads.Refreshes(table.name); !isCopyRefreshed || now == nil || now.Dropped {
		return false
	}
	hasSameType := slices.ContainsFunc(table.columns, func(own column) bool { return own.name == sent.Name && own.typeOID == sent.DataType })
	isKey := slices.Contains(namesOf(table.key), sent.Name) || slices.Contains(c.values.Texts("primary_key"), sent.Name)
	isWidened := widens(attribute{Type: sent.DataType, Modifier: sent.TypeModifier}, *now)
	return !hasSameType && !isKey && !isWidened && !c.values.Has("fields")
}

// omits reports whether the spout drops a column that the server sends only because of publishStored. Snapshots lack it too.
func (c *changes) omits(table *relation, name string) bool {
	column := c.source.shape(table).column(name)
	return !c.foreign && column != nil && column.Generated
}

// suspects returns the captured tables that the table of a Relation message may be, or be a part of.
func (c *changes) suspects(ctx context.Context, m *pglogrepl.RelationMessage) ([]*relation, error) {
	if root := c.rootOf(m.RelationID); root != nil {
		return []*relation{root}, nil
	}
	child, err := one(ctx, c.db, "SELECT 1 FROM pg_inherits WHERE inhrelid = $1", fmt.Sprint(m.RelationID))
	return slices.DeleteFunc(slices.Clone(c.tables), func(table *relation) bool { return child == nil && table.bare != m.RelationName }), err
}

// awaitVisible waits until queries see the current transaction. The server sends it as soon as its commit is in the log, which is earlier.
func (c *changes) awaitVisible(ctx context.Context) error {
	for begin := time.Now(); time.Since(begin) < visibleWithin; {
		running, err := one(ctx, c.db, "SELECT 1 FROM pg_locks WHERE transactionid = $1::xid", fmt.Sprint(c.begun.Xid))
		if running == nil {
			return err
		}
		if err := broker.Wait(ctx, soon); err != nil {
			return err
		}
	}
	return nil
}

// rootOf returns the captured table that the table with an OID is, or is a part of in the current transaction; nil: none.
func (c *changes) rootOf(oid uint32) (root *relation) {
	for _, table := range c.tables {
		s := c.source.shape(table)
		switch part := s.part(oid); {
		case s.OID == oid, part != nil && part.Gone == 0:
			return table
		case part != nil && c.begun.FinalLSN < part.Gone:
			root = table
		}
	}
	return root
}

// skip logs once that the changes of a stray table are not emitted.
func (c *changes) skip(p *published) {
	if p.stray {
		p.stray = false
		c.task.Logger.Warn("changes are skipped, because their table is no longer one of the option tables or a partition of one", slog.String("table", p.name))
	}
}

// leavesToSnapshot reports whether the spout skips a change in the backlog that precedes a new snapshot; see capture.Reloads.ReadsBacklog.
func (c *changes) leavesToSnapshot(p *published, operation string) bool {
	if !c.source.Reloads.ReadsBacklog(p.root.name) {
		return false
	}
	s := c.source.shape(p.root)
	precedesSwap := slices.ContainsFunc(s.Parts, func(former part) bool { return former.Name == p.root.bare && c.begun.FinalLSN < former.Gone })
	if isBeingFilled := p.oid == s.OID && p.name != p.root.bare && precedesSwap; isBeingFilled {
		return true // for a swap, and a publication of all tables has that
	}
	lacked := c.source.Reloads.EditOf(operation, false).Lacked
	for _, name := range c.values.Texts("fields") {
		if !slices.Contains(namesOf(p.columns), name) && !slices.Contains(lacked, name) && operation != broker.Truncate {
			c.skipBacklog(p, "changes of table "+p.root.listed+" lack the column "+name)
			return true
		}
	}
	return operation == broker.Truncate
}

// skipBacklog skips the changes of a table until the server describes it again.
func (c *changes) skipBacklog(p *published, cause string) {
	capture.LogSkipped(c.task, cause)
	p.root = nil
}

// checkSent stops the spout if changes lack an emitted column that the catalog has, for example because it had another name for a while.
func (c *changes) checkSent(p *published) error {
	if p.checked {
		return nil
	}
	p.checked = true
	if name := c.renamedUnseen(p); name != "" {
		cause := "the column " + name + " has had its name only for a while"
		if !c.policy().Automatic {
			return capture.Stop(c.task, cause, p.root.listed)
		}
		if !c.untouched(p.root) {
			c.reloadNow(p.root, verdict{remedy: refresh, cause: cause})
		}
		return nil
	}
	for _, name := range c.values.Texts("fields") {
		a := c.source.shape(p.root).column(name)
		if a != nil && !a.Dropped && c.begun.FinalLSN > a.Since && !slices.Contains(namesOf(p.columns), name) {
			return capture.Stop(c.task, "changes lack the column "+name+", because it had another name or is not published", p.root.listed)
		}
	}
	return nil
}

// renamedUnseen returns a column of the changes that no shape has had, if the table has one that they lack; "": there is none.
func (c *changes) renamedUnseen(p *published) string {
	s, sent := c.source.shape(p.root), namesOf(p.columns)
	unknown := slices.IndexFunc(sent, func(name string) bool { return s.column(name) == nil })
	successor := slices.ContainsFunc(s.Columns, func(a attribute) bool {
		mayBeIt := a.Since >= c.begun.FinalLSN || !c.values.Has("fields") // as when a rename is rolled back; checkSent stops for one of fields
		isEmitted := !a.Dropped && !a.Generated && c.emits(a.Name)
		return isEmitted && mayBeIt && !slices.Contains(sent, a.Name)
	})
	if unknown < 0 || !successor || !c.snapshots() {
		return ""
	}
	return sent[unknown]
}

// checkTruncate stops the spout at a truncate whose tuple would remove too few or too many rows from a copy.
func (c *changes) checkTruncate(p *published) error {
	switch {
	case p.partial && (c.snapshots() || !capture.NamesPartitions(c.values.Texts("metadata"))):
		return capture.Stop(c.task, "the partition "+p.name+" was truncated, and its rows are unknown", p.root.listed)
	case c.snapshots() && len(capture.Namesakes(p.root, c.tables, bareName)) > 0:
		return capture.Stop(c.task, capture.TruncatedNamesake, p.root.listed)
	}
	return nil
}

// truncate returns the messages of a truncate of the tables with some OIDs, children first.
func (c *changes) truncate(ctx context.Context, oids []uint32) (messages []broker.Message, err error) {
	if len(oids) > 1 && c.snapshot == nil { // foreign keys may be new
		if err := c.orderTables(ctx); err != nil {
			return nil, err
		}
	}
	rank := map[uint32]int{}
	for _, oid := range oids {
		p := c.published[oid]
		if p == nil || p.root == nil {
			continue
		}
		s := c.source.shape(p.root)
		rank[oid] = slices.Index(c.tables, p.root)
		p.partial = s.part(oid) != nil && slices.ContainsFunc(s.Parts, func(other part) bool {
			comesLater := c.source.Reloads.Refreshes(s.Name) && other.Attached != 0 && int32(other.Attached-c.begun.Xid) > 0 // the refresh has its rows
			return (other.Filled || other.OID == s.OID) && other.Gone == 0 && !slices.Contains(oids, other.OID) && !comesLater
		})
	}
	slices.SortStableFunc(oids, func(a, b uint32) int { return rank[b] - rank[a] })
	for _, oid := range oids {
		more, err := c.take(ctx, oid, broker.Truncate, nil, nil)
		messages = append(messages, more...)
		if err != nil {
			return messages, err
		}
	}
	return messages, nil
}

// announce returns the messages with the definitions of those tables that the consumers do not know as they are.
func (c *changes) announce(ctx context.Context) (messages []broker.Message, err error) {
	for len(c.unannounced) > 0 {
		table := c.unannounced[0]
		definition, err := c.definitionOf(ctx, table)
		if err != nil {
			return messages, err
		}
		if c.unannounced = c.unannounced[1:]; len(definition.Columns) == 0 { // it was dropped, and the next comparison says so
			continue
		}
		at := c.place()
		at.table = table.bare
		old := record{columns: []column{{name: rowkind.Schema, dataType: &dataType{}}}, values: [][]byte{[]byte(definition.String())}}
		messages = append(messages, c.message(at, rowkind.Schema, time.Now().UnixMilli(), record{}, &old))
	}
	return messages, nil
}

// noteUnannounced has announce describe tables.
func (c *changes) noteUnannounced(tables ...*relation) {
	for _, table := range tables {
		if c.policy().Describes && !slices.Contains(c.unannounced, table) {
			c.unannounced = append(c.unannounced, table)
		}
	}
}

// definitionOf returns the emitted columns of a table. The catalog can be ahead of its shape.
func (c *changes) definitionOf(ctx context.Context, table *relation) (tableschema.Table, error) {
	definition := tableschema.Table{Dialect: tableschema.PostgreSQL, Key: namesOf(table.key), FormerTables: c.source.Scope.Former}
	if c.snapshots() {
		definition.Listed, definition.Continues = table.listed, !c.untouched(table)
	}
	published, err := c.selectionOf(ctx, table)
	if err != nil {
		return definition, err
	}
	defined, err := columns.Read(ctx, c.db, table.name)
	for _, own := range defined {
		isWithheld := slices.Contains(namesOf(table.columns), own.Name) && !slices.Contains(namesOf(published.columns), own.Name)
		if own.IsGenerated || isWithheld {
			continue
		}
		own.Former = c.source.shape(table).formerNames(own.Number, own.Name)
		if own.Portable != "" {
			own.Type = own.Portable
		}
		definition.Columns = append(definition.Columns, own.Column)
	}
	return definition.Only(c.values.Texts("fields")), explain(err)
}
