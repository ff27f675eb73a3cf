package mysql

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	past "github.com/gstorm/gstorm/internal/model/history"
)

// replay is the state of a spout that only reads the current rows of its tables, as package capture describes. It takes no lock. The places
// of its rows have the number of those in earlier pages as offset.Number.
type replay struct {
	capture.Progress
	cut *changes // the spout that continues, as of its offset
}

// Replay implements history.Source.
func (c *changes) Replay(r past.Range) error {
	c.replay, c.sent = &replay{cut: newChanges(c.values)}, &offset{}
	return c.replay.cut.Seek(r.Cut)
}

// Replayed implements history.Source.
func (c *changes) Replayed() float64 { return c.replay.Fraction() }

// Survey implements history.Source.
func (c *changes) Survey(ctx context.Context, task *gstorm.TaskContext) (_ past.Extent, err error) {
	if c.db, err = connect(ctx, c.values); err != nil {
		return past.Extent{}, err
	}
	defer c.disconnect()
	c.task = task
	extent, err := c.survey(ctx)
	if err != nil {
		return extent, err
	}
	now, unknown := visible(ctx, c.db) // a rebuild needs no right for this
	extent.HasRead = func(offsets map[string]json.RawMessage) bool {
		live := newChanges(c.values)
		areComparable := unknown == nil && live.Seek(offsets) == nil && live.sent != nil
		return areComparable && live.sent.compare(now) >= 0
	}
	return extent, nil
}

// survey describes the tables that have a past, and returns their size.
func (c *changes) survey(ctx context.Context) (past.Extent, error) {
	extent := past.Extent{Snapshot: true}
	if _, err := c.describeTables(ctx); err != nil {
		return extent, err
	}
	c.tables = slices.DeleteFunc(c.tables, c.replay.isNew)
	for _, t := range c.tables {
		if err := checkSnapshot(t); err != nil {
			return extent, err
		}
		sizes, err := c.db.query(ctx, "SELECT TABLE_ROWS, DATA_LENGTH FROM information_schema.TABLES"+t.where("TABLE_SCHEMA"))
		if err != nil {
			return extent, err
		}
		for _, size := range sizes {
			rows, _ := strconv.ParseInt(size[0], 10, 64) // null is 0
			bytes, _ := strconv.ParseInt(size[1], 10, 64)
			extent.Records += rows
			extent.Bytes += bytes
		}
	}
	return extent, nil
}

// isNew reports whether the spout had emitted nothing of a table at the cut.
func (r *replay) isNew(t *table) bool {
	return r.cut.sent == nil || r.cut.snapshots() && len(r.cut.segments(t)) == 0
}

// lastSegment returns the segment with which the replay of a table ends. It has no last key if the replay has all rows, or r is nil.
func (r *replay) lastSegment(t *table) segment {
	if r == nil {
		return segment{}
	}
	list := r.cut.segments(t)
	if len(list) == 0 {
		return segment{}
	}
	return list[len(list)-1]
}

// connectReplay is the rest of Connect for a replay.
func (c *changes) connectReplay(ctx context.Context) error {
	extent, err := c.survey(ctx)
	if err != nil {
		return err
	}
	c.replay.Estimated.Store(extent.Records)
	c.replay.Rows.Store(c.sent.Number)
	c.snapshot = &snapshot{at: time.Now().UnixMilli(), page: firstPage}
	return c.db.exec(ctx, "SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
}

// readReplay adds the next rows of the first of the tables that are not done.
func (c *changes) readReplay(ctx context.Context, tables []*table) error {
	if len(tables) == 0 {
		c.replay.Done.Store(true)
		return gstorm.ErrFinished
	}
	// The rows of a page are sent while it is read, so their time is taken just before.
	now, err := c.db.query(ctx, "SELECT CAST(UNIX_TIMESTAMP(NOW(3)) * 1000 AS SIGNED)")
	if err != nil {
		return err
	}
	if c.snapshot.at, err = strconv.ParseInt(now[0][0], 10, 64); err != nil {
		return fmt.Errorf("read the server's time: %w", err)
	}
	_, err = c.readPage(ctx, tables[0])
	next := *c.sent
	next.Number = c.replay.Rows.Add(int64(len(c.messages)))
	c.sent = &next
	return err
}
