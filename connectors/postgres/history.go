package postgres

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/jackc/pglogrepl"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
)

// history is what the server has of the log that the spout reads.
type history struct {
	pglogrepl.IdentifySystemResult
	confirmed pglogrepl.LSN // the slot sends the commits from here on; 0: there is no slot
	broken    string        // why changes after the offset are missing, or emitted ones were undone; "": neither is known
	unusable  bool          // the slot must be made again
	isOwn     bool          // broken may not concern the spout's siblings

	newPublication uint32 // the OID of the one that has replaced that of the offset; 0: there is none
}

const restored = "the server's log lacks what was read from it, as after a restore from a backup or a failover to a standby that was behind"

// readHistory compares the offset with the server and its slot.
func (c *changes) readHistory(ctx context.Context) (h history, err error) {
	row, err := one(ctx, c.db, `SELECT current_setting('wal_level'), coalesce(s.confirmed_flush_lsn, '0/0'), to_jsonb(s)->>'wal_status', p.oid, `+publicationMark+`, s.active,
		to_jsonb(s)->>'invalidation_reason', current_setting('rds.logical_replication', true)
		FROM (SELECT) server LEFT JOIN pg_replication_slots s ON slot_name = $1 LEFT JOIN pg_publication p ON pubname = $1`, c.slot) // wal_status is new in PostgreSQL 13, invalidation_reason in 17
	if err != nil {
		return h, err
	}
	if string(row[0]) != "logical" {
		setting := fmt.Sprintf("wal_level = logical in postgresql.conf (it is %s)", row[0])
		if row[7] != nil {
			setting = "rds.logical_replication = 1 in its parameter group"
		}
		return h, broker.Permanent(fmt.Errorf("the server does not log what changes need: set %s, and start the server again", setting))
	}
	if h.confirmed, err = pglogrepl.ParseLSN(string(row[1])); err != nil {
		return h, err
	}
	if h.confirmed == 0 && isTrue(row[5]) {
		return h, fmt.Errorf("replication slot %s: an earlier connection is still creating it", c.slot)
	}
	end, err := c.identify(ctx, &h)
	if err != nil {
		return h, err
	}
	slot, reached := "replication slot "+c.slot+": ", max(c.sent.at, c.sent.read)
	switch {
	case row[6] != nil && string(row[6]) != "wal_removed":
		h.broken, h.unusable = fmt.Sprintf("%sthe server has invalidated it (%s)", slot, row[6]), true
	case string(row[2]) == "lost":
		h.broken, h.unusable = slot+"the server has removed changes before they were read, because they took more than max_slot_wal_keep_size", true
	case h.confirmed == 0 && (string(row[4]) == slotMade || c.known):
		h.broken = slot + "it was removed, and with it the changes that were not read"
	case c.source.System != "" && c.source.System != h.SystemID:
		h.broken = "the offset is from another server"
	case c.source.Publication != 0 && c.source.Publication != number(row[3]): // the slot can't decode what was written without it
		h.broken, h.unusable = "the publication "+c.slot+" was dropped, as by the restore of a dump", true
		h.newPublication = number(row[3])
	case reached > end || c.diverged:
		h.broken = restored
	case c.sent.read != 0 && h.confirmed > reached:
		h.broken = fmt.Sprintf("%sit is at %s, after the offset %s, so the state is older than the slot, another run has read from it, or the job has run without this spout", slot, h.confirmed, reached)
		h.isOwn = true
	}
	return h, nil
}

// identify sets the server's identity, and returns up to where its log is that of the offset's timeline.
func (c *changes) identify(ctx context.Context, h *history) (pglogrepl.LSN, error) {
	conn, err := connect(ctx, c.values.Text("url"), "replication", "database")
	if err != nil {
		return 0, err
	}
	defer disconnect(conn)
	h.IdentifySystemResult, err = pglogrepl.IdentifySystem(ctx, conn)
	switch {
	case err != nil, c.source.Timeline > h.Timeline:
		return 0, explain(err)
	case c.source.Timeline == 0, c.source.Timeline == h.Timeline:
		return h.XLogPos, nil
	}
	file, err := pglogrepl.TimelineHistory(ctx, conn, h.Timeline)
	if err != nil {
		return 0, explain(err)
	}
	for line := range strings.Lines(string(file.Content)) { // an ancestor, and where the next timeline has left it
		if words := strings.Fields(line); len(words) > 1 && words[0] == fmt.Sprint(c.source.Timeline) {
			return pglogrepl.ParseLSN(words[1])
		}
	}
	return 0, nil
}

// prove checks that the server sends the offset's transaction again, which it must if the slot is not past it. A restored disk has the same
// IDs and may have a longer log, and a crash sets a slot back too, so nothing else tells the two apart.
// The server has reached a position. committed is the time of the commit there; 0: it has only sent all earlier ones.
func (c *changes) prove(at pglogrepl.LSN, committed int64) error {
	switch {
	case !c.unproven, at < c.sent.at, at == c.sent.at && committed == 0:
		return nil
	case at == c.sent.at && (c.sent.committed == 0 || c.sent.committed == committed):
		c.unproven = false
		return nil
	}
	if !c.source.Reloads.ReadsAllBacklogs(c.tableNames()) {
		if err := capture.Stop(c.task, restored, c.share.AllTables()...); err != nil {
			return err
		}
	}
	c.diverged = true
	return errors.New(restored) // Connect returns to the changes that were skipped
}

// WatchCheckpoints returns the function that gets each mark when a checkpoint has it. The slot then never passes the stored offset, so a
// slot that has shows that the state is old.
func (c *changes) WatchCheckpoints() func(fmt.Stringer) {
	c.progress.bounded = true
	return func(place fmt.Stringer) {
		c.progress.checkpointed(place.(change).read)
		if share := c.assigned.Load(); share != nil {
			share.Claim.Checkpointed()
		}
	}
}
