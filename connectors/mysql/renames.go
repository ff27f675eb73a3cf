package mysql

import (
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/gstorm/gstorm/connectors/internal/capture"
)

// A snapshot replaces the changes that precede it, but it can't tell a renamed column from one that was dropped and one that was added.
// A copy would keep the former column with stale values. So this file finds the renames among the statements that a snapshot replaces.

// naming is a clause that gives a column its name.
type naming struct {
	From string `json:"from,omitempty"` // "": the column is added
	To   string `json:"to"`
}

// namings are those of a table in order, from its first rename on.
type namings []naming

// after returns the namings with those of an ALTER TABLE.
func (n namings) after(clauses []columnChange) namings {
	for _, clause := range clauses {
		isRename := clause.from != "" && clause.to != "" && !strings.EqualFold(clause.from, clause.to)
		mayReuseName := clause.from == "" && !clause.conditional && len(n) > 0
		if isRename || mayReuseName {
			n = append(slices.Clip(n), naming{clause.from, clause.to})
		}
	}
	return n
}

// formerNames returns the earlier names of a column, the latest first.
func (n namings) formerNames(column string) (names []string) {
	name := column
	for _, one := range slices.Backward(n) {
		if !strings.EqualFold(one.To, name) {
			continue
		}
		if name = one.From; name == "" {
			break
		}
		if !strings.EqualFold(name, column) && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	return names
}

// withNamings returns the offset with other namings of a table.
func (o *offset) withNamings(t *table, n namings) offset {
	source := *o.Source
	source.Namings = map[string]namings{}
	maps.Copy(source.Namings, o.Source.Namings)
	if source.Namings[t.String()] = n; len(n) == 0 {
		delete(source.Namings, t.String())
	}
	return o.with(source)
}

// skipStatement passes a statement whose effect on a table is in the snapshot. The numbers of the other tables do not depend on snapshots.
func (c *changes) skipStatement(t *table, e effect) {
	at, fresh := c.next(nil)
	before := at.Source.Namings[t.String()]
	if now := before.after(e.columns); fresh && len(now) > len(before) {
		c.mark(at.withNamings(t, now))
	}
}

// namingsInBacklog returns sourceState.Namings with those of the unread binlog, for some tables that get a new snapshot. It follows
// the tables through their own renames. What the server no longer has is left out.
func (c *changes) namingsInBacklog(ctx context.Context, source sourceState, tables []*table) (map[string]namings, error) {
	isNewOffset := source.Columns == nil
	if isNewOffset || len(tables) == 0 || c.sent.Server != c.server || !capture.PolicyOf(c.task, c.values).Describes {
		return source.Namings, nil
	}
	found := map[tableName]namings{}
	err := c.eachUnreadStatement(ctx, func(e effect) {
		if e.verb == alters {
			name := c.folded(e.tables[0])
			found[name] = found[name].after(e.columns)
		}
		for _, move := range e.moves {
			moved := found[c.folded(move.from)]
			delete(found, c.folded(move.from))
			found[c.folded(move.to)] = moved
		}
	})
	all := map[string]namings{}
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
