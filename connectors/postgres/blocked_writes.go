package postgres

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/postgres/internal/slots"
	"github.com/gstorm/gstorm/internal/model/snapshotflag"
)

// A publication can make the server refuse the application's updates and deletes. This file finds such tables, and withdraws them.

// warnOfBlockedWrites warns once of the blockedParts of a table. The spout continues, because the table may get only inserts, or the
// migration's next statement may unblock it.
func (c *changes) warnOfBlockedWrites(table *relation, withoutIdentity, withStored []byte) {
	cause := ""
	if withoutIdentity != nil {
		cause = "it has no replica identity: give it a primary key, or " + table.adviseFull(string(withoutIdentity))
	} else if withStored != nil {
		cause = fmt.Sprintf("it has a generated column: run ALTER PUBLICATION %s SET (%s)", quote(c.slot), publishStored)
	}
	if cause != "" && cause != table.blocked {
		c.task.Logger.Warn("the server refuses the application's updates and deletes of a published table, because "+cause, slog.String("table", table.listed))
	}
	table.blocked = cause
}

// From version 18 on, PostgreSQL refuses the application's updates and deletes of a table if a publication has these operations, but
// lacks a generated column of the replica identity. So the spout's publication has all stored generated columns, also for those that a
// later migration adds. Virtual ones can't be published.

// publishStored is the option of a publication that has stored generated columns.
const publishStored = "publish_generated_columns = stored"

// The kinds of generated columns, as in pg_attribute.attgenerated.
const (
	storedColumn  = "s"
	virtualColumn = "v"
)

// lacksStored reports whether the server has the option publishStored, and the publication does not exist or lacks it.
func (c *changes) lacksStored(ctx context.Context) (bool, error) {
	row, err := one(ctx, c.db, `SELECT 1 WHERE current_setting('server_version_num')::int >= 180000
		AND NOT EXISTS (SELECT FROM pg_publication p WHERE pubname = $1 AND to_jsonb(p)->>'pubgencols' = 's')`, c.slot)
	return row != nil, err
}

// generatedInIdentity returns a generated column of a kind that is in the replica identity of a table or of one of its parts. Both
// results are "" if there is none.
func (c *changes) generatedInIdentity(ctx context.Context, table *relation, kind string) (part, column string, err error) {
	row, err := one(ctx, c.db, withChildren+`SELECT c.oid::regclass, attname FROM tree JOIN pg_class c USING (oid)
		JOIN pg_attribute a ON attrelid = c.oid AND NOT attisdropped AND to_jsonb(a)->>'attgenerated' = $2
		WHERE c.relkind = 'r' AND (c.relreplident = 'f' OR EXISTS (SELECT FROM pg_index i WHERE indrelid = c.oid AND attnum = ANY ((indkey::int2[])[0:indnkeyatts - 1])
			AND CASE c.relreplident WHEN 'i' THEN indisreplident WHEN 'd' THEN indisprimary END)) LIMIT 1`, table.name, kind)
	if row == nil {
		return "", "", err
	}
	return string(row[0]), string(row[1]), nil
}

// refuseStored returns a permanent error if adding a table to the user's publication would block the table's updates and deletes.
func (c *changes) refuseStored(ctx context.Context, table *relation) error {
	lacksStored, err := c.lacksStored(ctx)
	if !lacksStored {
		return err
	}
	part, column, err := c.generatedInIdentity(ctx, table, storedColumn)
	if column == "" {
		return err
	}
	return broker.Permanent(fmt.Errorf("table %s has the generated column %s in its replica identity, so the server would refuse its updates and deletes "+
		"once it is published: run ALTER PUBLICATION %s SET (%s)", part, column, quote(c.slot), publishStored))
}

// refuseVirtual calls withdrawVirtual for all tables, because one migration may have blocked several.
func (c *changes) refuseVirtual(ctx context.Context) error {
	var first error
	for _, table := range c.tables {
		first = cmp.Or(first, c.withdrawVirtual(ctx, table))
	}
	if first == nil {
		return nil
	}
	// The refusal ends the topology before its other spouts repair their publications.
	cures, err := one(ctx, c.db, unblockingStatements, slotMade, publicationMade)
	if err != nil || cures[0] == nil {
		return first
	}
	return fmt.Errorf("%w. Publications of gstorm still block updates and deletes in this database: to unblock them, run %s", first, cures[0])
}

// unblockingStatements selects the statements that unblock all tables with generated columns in publications with the comment $1 or $2, or null.
const unblockingStatements = `SELECT string_agg(DISTINCT CASE attgenerated
		WHEN 's' THEN format('ALTER PUBLICATION %I SET (` + publishStored + `)', pubname)
		ELSE CASE WHEN EXISTS (SELECT FROM pg_index WHERE indrelid = c.oid AND indisprimary) THEN format('ALTER TABLE %s REPLICA IDENTITY DEFAULT', c.oid::regclass)
			ELSE format('ALTER PUBLICATION %I DROP TABLE %s', pubname, c.oid::regclass) END END, '; ')
	FROM pg_publication p JOIN pg_publication_tables t USING (pubname) JOIN pg_namespace n ON nspname = t.schemaname
		JOIN pg_class c ON relnamespace = n.oid AND relname = t.tablename JOIN pg_attribute ON attrelid = c.oid AND NOT attisdropped
	WHERE ` + publicationMark + ` IN ($1, $2) AND (pubupdate OR pubdelete) AND relreplident = 'f'
		AND (attgenerated = 'v' OR attgenerated = 's' AND pubgencols = 'n')`

// withdrawVirtual returns a permanent error if a table's replica identity has a virtual column, unless the user's publication has only inserts.
func (c *changes) withdrawVirtual(ctx context.Context, table *relation) error {
	part, column, err := c.generatedInIdentity(ctx, table, virtualColumn)
	if column == "" {
		return err
	}
	harmless, err := one(ctx, c.db, "SELECT 1 FROM pg_publication p WHERE pubname = $1 AND NOT (pubupdate OR pubdelete) AND ("+slots.IsOwnPublication+") IS NOT TRUE", c.slot)
	if harmless != nil || err != nil {
		return err
	}
	return c.withdraw(ctx, table, fmt.Errorf("table %s has REPLICA IDENTITY FULL and the virtual generated column %s, so the server refuses its updates and deletes while it is published: "+
		"replace the column by a STORED one, or run ALTER TABLE %[1]s REPLICA IDENTITY DEFAULT if it has a primary key", part, column))
}

// withdraw removes a blocked table from the spout's own publication, because the application's writes matter more than the capture. It returns
// stop as a permanent error, unless the server fails.
func (c *changes) withdraw(ctx context.Context, table *relation, stop error) error {
	blocks, err := one(ctx, c.db, `SELECT 1 FROM pg_publication p WHERE pubname = $1 AND (pubupdate OR pubdelete) AND `+slots.IsOwnPublication+`
		AND EXISTS (SELECT FROM pg_publication_rel WHERE prpubid = p.oid AND prrelid = $2::regclass)`, c.slot, table.name)
	if err != nil {
		return err
	}
	if blocks == nil {
		return broker.Permanent(stop)
	}
	if err := exec(ctx, c.db, "ALTER PUBLICATION "+quote(c.slot)+" DROP TABLE "+table.name); err != nil {
		return fmt.Errorf("%w; removing the table from the publication has failed: %w", stop, err)
	}
	return broker.Permanent(fmt.Errorf("%w. To unblock the table's updates and deletes, the spout has removed it from its publication: fix the table, and start with %s", stop, snapshotflag.Flags(table.listed)))
}
