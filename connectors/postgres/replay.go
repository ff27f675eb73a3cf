package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/postgres/internal/horizon"
	"github.com/gstorm/gstorm/connectors/postgres/internal/policies"
	"github.com/gstorm/gstorm/connectors/postgres/internal/slots"
	past "github.com/gstorm/gstorm/internal/model/history"
	"github.com/jackc/pglogrepl"
)

// replay is the state of a spout that only reads the current rows of its tables, as package capture describes. It uses no slot. The places
// of its rows have the number of those in earlier pages as change.number.
type replay struct {
	capture.Progress
	cut    *changes // the spout that continues, as of its offset
	readAt int64    // by the server's clock, in milliseconds: a time after the last page was read
}

// Replay implements history.Source.
func (c *changes) Replay(r past.Range) error {
	c.replay = &replay{cut: &changes{values: c.values}}
	return c.replay.cut.Seek(r.Cut)
}

// Replayed implements history.Source.
func (c *changes) Replayed() float64 { return c.replay.Fraction() }

// Survey implements history.Source.
func (c *changes) Survey(ctx context.Context, _ *gstorm.TaskContext) (_ past.Extent, err error) {
	if c.db, err = connect(ctx, c.values.Text("url")); err != nil {
		return past.Extent{}, err
	}
	defer disconnect(c.db)
	extent, err := c.survey(ctx)
	if err != nil {
		return extent, err
	}
	row, err := one(ctx, c.db, "SELECT pg_current_wal_lsn()")
	if err != nil {
		return extent, err
	}
	now, err := pglogrepl.ParseLSN(string(row[0]))
	extent.HasRead = func(offsets map[string]json.RawMessage) bool {
		return slices.ContainsFunc(slices.Collect(maps.Values(offsets)), func(text json.RawMessage) bool {
			var at offset
			return json.Unmarshal(text, &at) == nil && max(at.At, at.Read) >= now
		})
	}
	return extent, err
}

// survey describes the tables that have a past, and returns their size.
func (c *changes) survey(ctx context.Context) (past.Extent, error) {
	extent := past.Extent{Snapshot: true}
	if err := c.describeTables(ctx); err != nil {
		return extent, err
	}
	c.tables = slices.DeleteFunc(c.tables, c.replay.isNew)
	for _, table := range c.tables {
		if len(table.key) == 0 {
			return extent, broker.Permanent(fmt.Errorf("table %s can't be read again, because a snapshot needs a primary key: add one", table.name))
		}
		if err := policies.Check(ctx, c.db, table.name); err != nil {
			return extent, explain(err)
		}
		row, err := one(ctx, c.db, withChildren+`SELECT sum(greatest(reltuples, 0))::int8, sum(pg_table_size(oid))::int8
			FROM tree JOIN pg_class USING (oid) WHERE relkind = 'r'`, table.name)
		if err != nil {
			return extent, err
		}
		rows, _ := strconv.ParseInt(string(row[0]), 10, 64) // null is 0
		bytes, _ := strconv.ParseInt(string(row[1]), 10, 64)
		extent.Records += rows
		extent.Bytes += bytes
	}
	return extent, nil
}

// slot returns the name of the publication whose rows are read. own is what the spout would be by itself.
func (r *replay) slot(own *slots.Reader) string {
	own.Stored = r.cut.evidence
	return cmp.Or(own.StoredSlot(), own.Name)
}

// isNew reports whether the spout had emitted nothing of a table at the cut.
func (r *replay) isNew(table *relation) bool {
	return !r.cut.known || r.cut.snapshots() && len(r.cut.sent.segments.of(table.name)) == 0
}

// lastKey returns the key at which the replay of a table ends; nil: it has all rows, or r is nil.
func (r *replay) lastKey(table *relation) []string {
	if r == nil {
		return nil
	}
	list := r.cut.sent.segments.of(table.name)
	if len(list) == 0 {
		return nil
	}
	return list[len(list)-1].Last
}

// connectReplay is the rest of Connect for a replay.
func (c *changes) connectReplay(ctx context.Context) error {
	extent, err := c.survey(ctx)
	if err != nil {
		return err
	}
	c.replay.Estimated.Store(extent.Records)
	c.replay.Rows.Store(int64(c.sent.number))
	c.snapshot = &snapshot{at: time.Now().UnixMilli()}
	defer c.warnOfWait("the snapshot").Stop()
	// A transaction can have committed before the cut, and not be visible yet.
	return explain(horizon.Await(ctx, c.db, soon))
}

// noteRead is called after a page was read. r may be nil.
func (r *replay) noteRead(ctx context.Context, db *pgconn.PgConn) error {
	if r == nil {
		return nil
	}
	row, err := one(ctx, db, "SELECT (extract(epoch FROM clock_timestamp()) * 1000)::int8")
	if err == nil {
		r.readAt, err = strconv.ParseInt(string(row[0]), 10, 64)
	}
	return err
}

// serverTime returns the field rowkind.ServerTime of a change with a timestamp.
func (c *changes) serverTime(at change, timestamp int64) any {
	switch {
	case c.replay != nil:
		return c.replay.readAt
	case at.copied:
		return nil
	}
	return timestamp
}

// readReplay returns the next rows of a replay.
func (c *changes) readReplay(ctx context.Context) ([]broker.Message, error) {
	tables := c.unread()
	if len(tables) == 0 {
		c.replay.Done.Store(true)
		return nil, gstorm.ErrFinished
	}
	messages, _, err := c.readPage(ctx, tables[0])
	c.sent.number += len(messages)
	c.replay.Rows.Store(int64(c.sent.number))
	return messages, err
}
