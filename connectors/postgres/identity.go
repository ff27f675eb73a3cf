package postgres

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"slices"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// A copy or query finds the row of an update or delete by its key, and other consumers compare with the old row. This file has the checks
// that the server sends these.

// keyDrift compares the columns that identify the rows.
func (c *changes) keyDrift(was, now *shape) string {
	isSwapped := c.refreshesFreely(now) && slices.Equal(was.keyNames(), now.keyNames()) // columnDrift finds that, as it does a converted key
	changed := was.Key != nil && !slices.Equal(was.Key, now.Key) && !isSwapped
	if changed || now.Identity != nil && !slices.Equal(was.Identity, now.Identity) && !now.identifiesByKey() {
		return capture.KeyChanged
	}
	return ""
}

// identifiesByKey reports whether the replica identity has all columns of the primary key.
func (s *shape) identifiesByKey() bool {
	return s.Identity == nil || !slices.ContainsFunc(s.Key, func(number int) bool { return !slices.Contains(s.Identity, number) })
}

// warnOfKeys warns if updates and deletes of a table lack its old primary key, or the declared key is not unique.
func (c *changes) warnOfKeys(ctx context.Context, table *relation, s *shape) error {
	if isPartitioned := s.part(s.OID) == nil; isPartitioned && s.Key == nil && slices.Contains(s.Actions, "update") {
		c.task.Logger.Warn("the server will refuse updates and deletes in each new partition until it gets REPLICA IDENTITY FULL, which partitions do not inherit: "+
			"give the table a primary key", slog.String("table", table.listed))
	}
	declared := c.values.Texts("primary_key")
	if len(declared) == 0 {
		if !s.identifiesByKey() {
			c.task.Logger.Warn(fmt.Sprintf("the replica identity lacks the primary key, so a copy by that key misses deletes and changes of the key: run ALTER TABLE %s REPLICA IDENTITY DEFAULT", table.name))
		}
		return nil
	}
	rows, err := query(ctx, c.db, `SELECT json_agg(attname) FROM pg_index JOIN pg_attribute ON attrelid = indrelid AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1])
		WHERE indrelid = $1 AND indisunique AND indimmediate AND indpred IS NULL GROUP BY indexrelid`, fmt.Sprint(s.OID))
	if err != nil {
		return err
	}
	unique := make([][]string, len(rows))
	for i, row := range rows {
		if err := json.Unmarshal(row[0], &unique[i]); err != nil {
			return fmt.Errorf("the indexes of table %s: %w", table.name, err)
		}
	}
	capture.WarnOfSharedKey(c.task, table.listed, declared, unique)
	return nil
}

// checkDeclaredKey notes the first column of the option primary_key whose old values the server does not send. identity has those that it does.
func (c *changes) checkDeclaredKey(p *published, identity []string) {
	declared := c.values.Texts("primary_key")
	lacking := slices.IndexFunc(declared, func(name string) bool { return !slices.Contains(identity, name) })
	if lacking < 0 || len(identity) == 0 { // without an identity there are only inserts
		return
	}
	p.unidentified = declared[lacking]
	c.task.Logger.Warn("the key of the sink or query is not in the table's replica identity, so an update of it leaves the old row, and a delete stops the spout: "+fullIdentity(p.root),
		slog.String("table", p.root.listed), slog.String("column", p.unidentified))
}

func fullIdentity(table *relation) string {
	return "use the table's key, or " + table.adviseFull(table.name)
}

// adviseFull says how to give the table, or a part of it, the replica identity FULL without blocking its updates and deletes.
func (r *relation) adviseFull(part string) string {
	advice := fmt.Sprintf("run ALTER TABLE %s REPLICA IDENTITY FULL (first check that no publication of the table has a column list or lacks its generated columns, "+
		"and repeat it for each new partition: otherwise the server refuses updates)", part)
	if r.hasVirtual {
		return "replace its virtual generated columns by STORED ones, without which the server would refuse its updates, and only then " + advice
	}
	return advice
}

// checkKey stops the spout if the row of a change can't be told from others. rekeyed says whether the change updates the table's key.
func (c *changes) checkKey(p *published, operation string, rekeyed bool) error {
	switch {
	case operation == broker.Delete && p.unidentified != "":
		return capture.Stop(c.task, fmt.Sprintf("a delete lacks the column %s of the sink's or query's key: %s", p.unidentified, fullIdentity(p.root)), p.root.listed)
	case (operation == broker.Update || operation == broker.Delete) && !p.hasOldRows && c.needsOldRows():
		cause := "a change lacks its old row, because " + p.name + " had no REPLICA IDENTITY FULL at that time; if it still has none, " + p.root.adviseFull(p.name)
		err := capture.Stop(c.task, cause, p.root.listed)
		p.hasOldRows = err == nil // the accepted loss is logged once
		return err
	case rekeyed && c.snapshots() && c.source.shape(p.root).Deferrable:
		return capture.Stop(c.task, "an update has changed its deferrable primary key, which two rows can share until the commit", p.root.listed)
	}
	return nil
}

// movesDeclaredKey reports whether an update changes a column of the option primary_key.
func (c *changes) movesDeclaredKey(p *published, row, old *record) bool {
	return p.unidentified == "" && slices.ContainsFunc(c.values.Texts("primary_key"), func(name string) bool {
		before, known := old.value(name)
		after, sent := row.value(name)
		return known && sent && !bytes.Equal(before, after)
	})
}

var oldOption = catalog.Option{Name: rowkind.OldOption, Type: catalog.Text, Choices: []string{rowkind.AllColumns, rowkind.KeyColumns},
	Doc: "what the topology needs in the metadata `old`. `all`: the whole row, so the spout refuses a table without `REPLICA IDENTITY FULL`; `key`: only a key that changes. " +
		"The default is `key` if only sinks with `changes` get the field, directly or through filters that do not read it, and otherwise `all`"}

// identityFull is REPLICA IDENTITY FULL in a Relation message.
const identityFull = 'f'

func (c *changes) needsOldRows() bool {
	return c.values.Text(rowkind.OldOption) == rowkind.AllColumns && slices.Contains(c.values.Texts("metadata"), rowkind.Old)
}

// checkOldRows returns a permanent error if the topology needs whole old rows, and the server does not log those of a table or of one of its parts.
func (c *changes) checkOldRows(ctx context.Context, table *relation) error {
	if !c.needsOldRows() {
		return nil
	}
	part, err := one(ctx, c.db, withChildren+"SELECT oid::regclass FROM tree JOIN pg_class USING (oid) WHERE relkind = 'r' AND relreplident <> 'f' ORDER BY oid LIMIT 1", table.name)
	if part == nil {
		return err
	}
	return broker.Permanent(fmt.Errorf("the topology reads the metadata old, but the server does not log the old rows of table %s: %s. If it only needs a key that changes, set the spout's option %s: %s",
		part[0], table.adviseFull(string(part[0])), rowkind.OldOption, rowkind.KeyColumns))
}
