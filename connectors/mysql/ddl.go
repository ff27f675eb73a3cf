package mysql

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/tableschema"
)

// readStatement handles what the binlog has as SQL.
func (c *changes) readStatement(ctx context.Context, query *replication.QueryEvent) error {
	e := effectOf(string(query.Schema), string(query.Query))
	c.log.nextEvent()
	switch {
	case e.verb == beginsXA:
		c.log.prepared = true
	case e.verb == rollsBack && c.log.changed:
		return c.lose(nil, "changes that were emitted are rolled back, in a transaction that also changed a table without transactions")
	}
	if err := c.notePassingName(ctx, e); err != nil {
		return err
	}
	for _, t := range c.affected(e) {
		copied, err := c.inSnapshot(ctx, t, c.log.position, record{})
		if copied {
			c.skipStatement(t, e)
		} else if err == nil {
			err = c.affect(ctx, t, e, isStrict(query.StatusVars))
		}
		if err != nil {
			return err
		}
	}
	return c.followForeignKeys(ctx, e)
}

// affected returns those of the spout's tables that a statement names.
func (c *changes) affected(e effect) (tables []*table) {
	for _, name := range e.tables {
		for _, t := range c.tables {
			if c.table(tableName{name.database, cmp.Or(name.name, t.name)}) == t {
				tables = append(tables, t)
			}
		}
	}
	return tables
}

// isStrict reports whether the session of a statement refuses values that do not fit. Its variables begin with the flags and sql_mode.
func isStrict(variables []byte) bool {
	const modeAt, modeCode, strictModes = 5, 1, 1<<21 | 1<<22
	return len(variables) > modeAt+8 && variables[modeAt] == modeCode && binary.LittleEndian.Uint64(variables[modeAt+1:])&strictModes != 0
}

// affect handles what a statement does to one of the tables.
func (c *changes) affect(ctx context.Context, t *table, e effect, strict bool) error {
	switch {
	case e.verb == writes:
		return c.lose(t, fmt.Sprintf("a change of table %s was logged as a statement, by a session without binlog_format = ROW", t))
	case e.verb == replaces:
		return c.replace(ctx, t, e)
	case e.partition != "" && !capture.NamesPartitions(c.metadata):
		return c.lose(t, lostPartition(t, e))
	}
	at, fresh := c.next(t)
	what := change{operation: broker.Truncate, timestamp: c.log.timestamp}
	switch {
	case !fresh:
	case e.verb == alters:
		return c.alter(ctx, t, at, e, strict && !e.lenient)
	case c.readsBacklog():
	case e.partition != "":
		if c.snapshots() {
			if err := c.gap(t, at.position, lostPartition(t, e)); err != nil {
				return err
			}
		}
		what.old = record{&shape{names: []string{"partition"}, plain: true}, []any{e.partition}}
		c.send(at, what)
	default: // it removes the rows of later segments too, so these drop no more changes
		if c.snapshots() && len(capture.Namesakes(t, c.tables, bareName)) > 0 {
			if err := c.gap(t, at.position, capture.TruncatedNamesake); err != nil {
				return err
			}
		}
		at.Snapshot = expire(at.Snapshot, func(s segment) bool { return s.Table == t.String() })
		c.send(at, what)
	}
	return nil
}

func lostPartition(t *table, e effect) string {
	return fmt.Sprintf("the partition %s of table %s was dropped or truncated, and its rows are unknown", e.partition, t)
}

// emits reports whether tuples have a column.
func (c *changes) emits(column string) bool {
	return len(c.fields) == 0 || slices.ContainsFunc(c.fields, func(field string) bool { return strings.EqualFold(field, column) })
}

// columnTypes has the types of the columns of a table, by their names in lower case. The catalog can't tell them, because it may be
// ahead of the binlog.
type columnTypes map[string]columnType

// typesOf returns the types that the catalog has.
func typesOf(t *table) columnTypes {
	types := columnTypes{}
	for _, column := range t.columns {
		types[strings.ToLower(column.name)] = column.typeOf()
	}
	return types
}

// after adds the columns that only some earlier types have as dropped ones, and returns the types.
func (types columnTypes) after(earlier columnTypes) columnTypes {
	for name := range earlier {
		types[name] = cmp.Or(types[name], dropped)
	}
	return types
}

// alter notes the new types of a table, and reports values that have changed without a change of their rows.
func (c *changes) alter(ctx context.Context, t *table, at offset, e effect, strict bool) error {
	if capture.HasCatalogTypes(c.values) {
		now, err := c.describeSettled(ctx, t)
		if err == nil {
			err = c.checkCatalogTypes(now)
		}
		if isGone := code(err) == protocol.ER_NO_SUCH_TABLE; err != nil && !isGone { // a later statement reports that
			return err
		}
	}
	types := columnTypes{}
	maps.Copy(types, at.Source.Columns[t.String()])
	var causes []string
	altersKey := false
	if e.rekeys {
		causes = append(causes, capture.KeyChanged)
	}
	for _, column := range e.columns {
		how := types.apply(column, strict, len(c.fields) > 0)
		if dropsKey := column.to == "" && c.isKey(t, column.from); dropsKey && !column.conditional {
			how = "was dropped"
		}
		if how != "" && (c.emits(column.from) || c.emits(column.to)) {
			causes = append(causes, fmt.Sprintf("the column %s of table %s %s", cmp.Or(column.from, column.to), t, how))
			altersKey = altersKey || c.isKey(t, column.from) || c.isKey(t, column.to)
		}
	}
	why := strings.Join(causes, ", and ")
	if why != "" && !c.snapshots() {
		c.task.Logger.Warn("the table has changed, and no changes are emitted for that", "table", c.listed[t], "cause", why, "binlog", at.position.String())
	} else if why != "" {
		var err error
		if at, err = c.reloadOrStop(ctx, t, at, drift{cause: why, sweeps: altersKey, needsPerson: e.rekeys}); err != nil {
			return err
		}
	}
	described, err := c.withCurrentColumns(ctx, t)
	if err == nil {
		c.announce(described, at.withColumns(t, types), e.columns)
	}
	return err
}

// apply changes the types, and says what happens to the values of existing rows; "": nothing. named says whether the option fields has
// the column.
func (types columnTypes) apply(c columnChange, strict, named bool) (how string) {
	from, to := strings.ToLower(c.from), strings.ToLower(c.to)
	before := types[cmp.Or(from, to)]
	exists := before != "" && before != dropped
	switch {
	case c.conditional && exists == (from == ""):
		return ""
	case to == "" && named:
		how = "was dropped"
	case to == "":
	case from == "" && before == dropped:
		how = "was dropped and added again"
	case c.generated:
		how = "was defined with generated values"
	case from == "" && (c.defaulted || c.declared.required()):
		how = "was added with a value for existing rows"
	case from == "":
	case from != to:
		how = "was renamed to " + c.to
	case c.declared != "" && !before.keepsValues(c.declared, strict):
		how = fmt.Sprintf("was converted from %s to %s", cmp.Or(before, "an unknown type"), c.declared)
	}
	if from != "" {
		types[from] = dropped
	}
	if to != "" {
		types[to] = cmp.Or(c.declared, before)
	}
	return how
}

// namingsAfter returns some namings with those of the statement.
func (e effect) namingsAfter(before tableschema.Namings) tableschema.Namings {
	for _, clause := range e.columns {
		if mayExist := clause.from == "" && clause.conditional; clause.to != "" && !mayExist {
			before = before.With(tableschema.Naming{From: clause.from, To: clause.to})
		}
	}
	return before
}

// skipStatement passes a statement whose effect on a table is in the snapshot. The numbers of the other tables do not depend on snapshots.
func (c *changes) skipStatement(t *table, e effect) {
	at, fresh := c.next(nil)
	before := at.Source.Namings[t.String()]
	if now := e.namingsAfter(before); fresh && len(now) > len(before) {
		c.mark(at.withNamings(t, now))
	}
}

// namingsInBacklog returns sourceState.Namings with those of the unread binlog, for some tables that get a new snapshot. A snapshot can't tell
// a renamed column from a dropped and an added one, so a copy would keep the former column with stale values. Tables are followed through their own renames.
func (c *changes) namingsInBacklog(ctx context.Context, source sourceState, tables []*table) (map[string]tableschema.Namings, error) {
	isNewOffset := source.Columns == nil
	if isNewOffset || len(tables) == 0 || c.sent.Server != c.server || !capture.PolicyOf(c.task, c.values).Describes {
		return source.Namings, nil
	}
	found := map[tableName]tableschema.Namings{}
	err := c.eachUnreadStatement(ctx, func(e effect) {
		if e.verb == alters {
			name := c.folded(e.tables[0])
			found[name] = e.namingsAfter(found[name])
		}
		for _, move := range e.moves {
			moved := found[c.folded(move.from)]
			delete(found, c.folded(move.from))
			found[c.folded(move.to)] = moved
		}
	})
	all := map[string]tableschema.Namings{}
	maps.Copy(all, source.Namings)
	for _, t := range tables {
		if own := found[c.folded(t.tableName)]; len(own) > 0 {
			all[t.String()] = slices.Concat(all[t.String()], own)
		}
	}
	return all, err
}

// folded returns the same value for all names that the server takes for one table.
func (c *changes) folded(name tableName) tableName {
	if c.anyCase {
		return tableName{strings.ToLower(name.database), strings.ToLower(name.name)}
	}
	return name
}

// eachUnreadStatement visits the statements between the offset and the end of the binlog, as far as these can be read. It decodes no rows.
func (c *changes) eachUnreadStatement(ctx context.Context, visit func(effect)) error {
	files, err := c.db.query(ctx, "SHOW BINARY LOGS")
	if err != nil || len(files) == 0 {
		return withGrant(err)
	}
	from := c.sent.position
	if oldest := (position{files[0][0], firstEvent}); from.compare(oldest) < 0 {
		from = oldest
	}
	end, err := visible(ctx, c.db)
	if err != nil || from.compare(end) >= 0 {
		return err
	}
	s, err := c.openStream(ctx, from, func(*replication.TableMapEvent) bool { return false })
	if err != nil {
		return err
	}
	err = s.scan(ctx, func(event *replication.BinlogEvent) bool {
		if query, isQuery := event.Event.(*replication.QueryEvent); isQuery {
			visit(effectOf(string(query.Schema), string(query.Query)))
		}
		return s.end.compare(end) >= 0
	})
	if unreadable(err) {
		return nil
	}
	return err
}
