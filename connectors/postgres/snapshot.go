package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/postgres/internal/horizon"
)

// A snapshot reads the tables in the order of their keys, in one transaction that begins after the slot was made. After a restart it goes
// on behind the last key in another one. The slot has changes that these transactions have seen already: each is dropped if the
// transaction that has read its key has seen it. So every change takes effect once, whenever the snapshot was interrupted.

// segment is a range of a table's keys that one transaction has read. It begins behind the table's segment before it.
type segment struct {
	Table string        `json:"table"`
	Last  []string      `json:"last,omitempty"`  // its last key; nil: it goes to the end, and the table is done
	Seen  string        `json:"seen,omitempty"`  // what the transaction has seen, as pg_snapshot; "": nothing that is still to come
	Until pglogrepl.LSN `json:"until,omitempty"` // it has seen no commit after this
}

// segments are those of all tables. They are shared by changes, and replaced instead of changed.
type segments struct{ list []segment }

// of returns the segments of a table, in order.
func (s *segments) of(table string) (list []segment) {
	for _, one := range s.all() {
		if one.Table == table {
			list = append(list, one)
		}
	}
	return list
}

func (s *segments) all() []segment {
	if s == nil {
		return nil
	}
	return s.list
}

// without returns the segments in which those that match drop no more changes. Each table keeps the last of them, which says how far it was read.
func (s *segments) without(match func(segment) bool) *segments {
	if !slices.ContainsFunc(s.all(), func(one segment) bool { return one.Seen != "" && match(one) }) {
		return s
	}
	var list []segment
	for _, one := range s.list {
		if match(one) {
			one.Seen, one.Until = "", 0
		}
		if last := len(list) - 1; last >= 0 && list[last].Table == one.Table && list[last].Seen == "" && one.Seen == "" {
			list = list[:last]
		}
		list = append(list, one)
	}
	return &segments{list}
}

// earlierSuffix follows the name of a table in the segments of the snapshot before its reload.
const earlierSuffix = " before"

// restart returns the segments with which a table is read from its first row again. Those that still drop changes stay under another name,
// because a refresh emits the log from the offset on, and the consumers already have the effects of these changes.
func (s *segments) restart(table string) *segments {
	dropsChanges := slices.ContainsFunc(s.of(table), func(one segment) bool { return one.Seen != "" })
	var list []segment
	for _, one := range s.all() {
		switch {
		case one.Table == table && !dropsChanges, one.Table == table+earlierSuffix && dropsChanges:
			continue
		case one.Table == table:
			one.Table += earlierSuffix
		}
		list = append(list, one)
	}
	return &segments{list}
}

// saw reports whether the segment has the effects of a transaction.
func (s *segment) saw(xid uint32, commit pglogrepl.LSN) bool {
	if s.Seen == "" || commit > s.Until {
		return false
	}
	// It is xmin:xmax:running, in 64 bits. The log has the lower 32, which wrap around.
	for i, text := range strings.FieldsFunc(s.Seen, func(r rune) bool { return r == ':' || r == ',' }) {
		n, _ := strconv.ParseUint(text, 10, 64) // the server has written it
		if after := int32(xid - uint32(n)); i == 1 && after >= 0 || i > 1 && after == 0 {
			return false
		}
	}
	return true
}

// inSnapshot reports whether the snapshot has the effect of the current transaction on a row. key is nil for the whole table.
func (c *changes) inSnapshot(ctx context.Context, table *relation, key []string) (bool, error) {
	list := c.sent.segments.of(table.name)
	if c.source.Reloads.Refreshes(table.name) {
		list = c.sent.segments.of(table.name + earlierSuffix)
	} else if c.snapshot != nil && c.isUnread(table) { // the open transaction will read the rest
		list = append(list, c.snapshot.segment)
	}
	for i, s := range list {
		saw := s.saw(c.begun.Xid, c.begun.FinalLSN)
		if saw || key == nil || !slices.ContainsFunc(list[i+1:], func(later segment) bool { return later.saw(c.begun.Xid, c.begun.FinalLSN) }) {
			return saw, nil // later segments have seen at least as much
		}
		within, err := one(ctx, c.db, fmt.Sprintf("SELECT %s <= %s", table.keyParameters(0), table.keyParameters(len(key))), slices.Concat(key, s.Last)...)
		if err != nil || isTrue(within[0]) {
			return false, err
		}
	}
	return false, nil
}

// unread returns the tables whose snapshot is not done.
func (c *changes) unread() (tables []*relation) {
	for _, table := range c.tables {
		if c.isUnread(table) {
			tables = append(tables, table)
		}
	}
	return tables
}

func (c *changes) isUnread(table *relation) bool {
	if !c.snapshots() && !c.source.shape(table).Resnapshot {
		return false
	}
	list := c.sent.segments.of(table.name)
	return len(list) == 0 || list[len(list)-1].Last != nil
}

// untouched reports whether a table's snapshot has not begun.
func (c *changes) untouched(table *relation) bool {
	return c.isUnread(table) && len(c.sent.segments.of(table.name)) == 0
}

func (c *changes) snapshots() bool { return c.replay != nil || c.values.Text("start") == "first" }

// snapshot is the open transaction of a snapshot.
type snapshot struct {
	segment                 // Table is that of the segment that it has begun last
	at        int64         // when it began, in milliseconds since 1970
	flushed   pglogrepl.LSN // how far the log was on disk then
	passed    bool          // the stream has reached a transaction that it has not seen
	tables    []*relation   // that it has locked
	pages     pager
	looked    time.Time // see giveWay
	selection           // of segment.Table
}

// selection is what a publication has of a table.
type selection struct {
	columns []column
	filter  string // a condition in SQL
}

// selectionOf reads the column list and the row filter of a table, which are new in PostgreSQL 15. Changes follow them, so the snapshot must too.
func (c *changes) selectionOf(ctx context.Context, table *relation) (selection, error) {
	all := selection{columns: table.columns, filter: "true"}
	row, err := one(ctx, c.db, `SELECT to_jsonb(p)->'attnames', to_jsonb(p)->>'rowfilter' FROM pg_publication_tables p
		WHERE pubname = $1 AND format('%I.%I', schemaname, tablename) = $2`, c.slot, table.name)
	if row == nil || row[0] == nil {
		return all, err
	}
	var names []string
	if err := json.Unmarshal(row[0], &names); err != nil {
		return all, fmt.Errorf("the columns of table %s in the publication: %w", table.name, err)
	}
	if row[1] != nil {
		all.filter = "(" + string(row[1]) + ")"
	}
	all.columns = slices.DeleteFunc(slices.Clone(table.columns), func(own column) bool {
		return !slices.Contains(names, own.name) && !slices.Contains(namesOf(table.key), own.name)
	})
	return all, nil
}

func needsKey(table *relation) error {
	return broker.Permanent(fmt.Errorf("option start: a snapshot of table %s needs a primary key: %s, "+
		"or name a unique index with ALTER TABLE %[1]s REPLICA IDENTITY USING INDEX, or remove the table from the option tables", table.name, capture.AddKey(table.name)))
}

// beginSnapshot begins the transaction that reads some tables.
func (c *changes) beginSnapshot(ctx context.Context, tables []*relation) error {
	sql := "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL row_security = off; SET LOCAL idle_in_transaction_session_timeout = 0"
	for _, table := range tables {
		if len(table.key) == 0 {
			return needsKey(table)
		}
		sql += "; LOCK " + table.name + " IN ACCESS SHARE MODE" // against TRUNCATE, which an older snapshot would see
	}
	defer c.warnOfWait("the snapshot").Stop()
	// A transaction can have committed before the slot's start, and not be visible yet.
	if err := horizon.Await(ctx, c.db, soon); err != nil {
		return explain(err)
	}
	if err := exec(ctx, c.db, sql); err != nil {
		return err
	}
	row, err := one(ctx, c.db, "SELECT txid_current_snapshot(), pg_current_wal_insert_lsn(), pg_current_wal_flush_lsn()")
	if err != nil {
		return err
	}
	c.snapshot = &snapshot{segment: segment{Seen: string(row[0])}, at: time.Now().UnixMilli(), tables: tables}
	if c.snapshot.Until, err = pglogrepl.ParseLSN(string(row[1])); err != nil {
		return err
	}
	if c.snapshot.flushed, err = pglogrepl.ParseLSN(string(row[2])); err != nil {
		return err
	}
	return c.watch(ctx, tables...) // they may have changed before they were locked
}

// giveWayEvery is the time between two looks for statements that wait for a snapshot.
const giveWayEvery = 250 * time.Millisecond

// giveWay ends the open snapshot if a migration waits for its locks, because all other statements of the application queue behind that one.
// The error has the spout connect again, and the snapshot resumes after the migration.
func (c *changes) giveWay(ctx context.Context) error {
	if c.snapshot == nil || time.Since(c.snapshot.looked) < giveWayEvery {
		return nil
	}
	c.snapshot.looked = time.Now()
	waiting, err := one(ctx, c.db, "SELECT 1 FROM pg_locks WHERE NOT granted AND locktype = 'relation' AND pg_backend_pid() = ANY (pg_blocking_pids(pid)) LIMIT 1")
	if waiting == nil {
		return err
	}
	c.snapshot = nil
	return cmp.Or(exec(ctx, c.db, "ROLLBACK"), errors.New("the snapshot gives up its locks for a migration, and resumes after it"))
}

// readSnapshot returns the next rows of the first of the tables that are not done.
func (c *changes) readSnapshot(ctx context.Context, tables []*relation) (messages []broker.Message, err error) {
	if before := c.source; c.snapshot == nil {
		if err := c.beginSnapshot(ctx, tables); err != nil {
			return nil, err
		}
		if c.needsCatchUp(tables) {
			return nil, c.stream(ctx)
		}
		if len(c.source.Reloads)+len(c.unannounced) > 0 && c.source != before { // a reload or a definition comes first
			return nil, nil
		}
	}
	messages, done, err := c.readPage(ctx, tables[0])
	if done && len(tables) == 1 {
		c.snapshot = nil
		err = exec(ctx, c.db, "COMMIT")
	}
	return messages, err
}

// readPage returns the next rows of a table's snapshot, and whether they are the last.
func (c *changes) readPage(ctx context.Context, table *relation) (messages []broker.Message, done bool, err error) {
	if c.snapshot.Table != table.name {
		c.snapshot.selection, err = c.selectionOf(ctx, table)
		if err != nil {
			return nil, false, err
		}
	}
	columns, where, key := c.snapshot.columns, c.snapshot.filter, quoteAll(namesOf(table.key)...)
	var bounds []string
	if list := c.sent.segments.of(table.name); len(list) > 0 {
		bounds = list[len(list)-1].Last
		where += fmt.Sprintf(" AND (%s) > %s", key, table.keyParameters(0))
	}
	if last := c.replay.lastKey(table); last != nil {
		where += fmt.Sprintf(" AND (%s) <= %s", key, table.keyParameters(len(bounds)))
		bounds = slices.Concat(bounds, last)
	}
	rows, more, err := c.snapshot.pages.read(ctx, c.db, table.name, fmt.Sprintf("SELECT %s FROM %s WHERE %s ORDER BY %s", quoteAll(namesOf(columns)...), table.name, where, key), bounds...)
	if err == nil {
		err = c.replay.noteRead(ctx, c.db)
	}
	if err != nil {
		return nil, false, err
	}
	before := c.sent.segments.all()
	if c.snapshot.Table == table.name { // the last segment grows
		before = before[:len(before)-1]
	}
	c.snapshot.Table = table.name
	var reloads capture.Reloads
	if c.replay == nil {
		reloads = c.source.Reloads
	}
	upTo := func(last []string) change {
		s := c.snapshot.segment
		if s.Last = last; reloads.Refreshes(table.name) {
			s.Seen, s.Until = "", 0
		}
		at := c.sent
		at.table, at.segments, at.copied = table.bare, &segments{append(slices.Clip(before), s)}, true
		return at
	}
	for _, texts := range rows {
		r := record{columns: columns, values: texts}
		messages = append(messages, c.message(upTo(r.key(table)), reloads.RowOperation(table.name), c.snapshot.at, r, nil))
	}
	if more {
		return messages, false, nil
	}
	messages = append(messages, c.mark(upTo(nil)))
	c.snapshot.pages = pager{}
	return messages, true, nil
}

// truncateForSnapshot returns the next of the truncates that new snapshots begin with.
func (c *changes) truncateForSnapshot() broker.Message {
	next, at := *c.source, c.place()
	at.table = c.tables[slices.IndexFunc(c.tables, func(table *relation) bool { return table.name == next.Truncates[0] })].bare
	next.Truncates = next.Truncates[1:]
	c.source = &next
	return c.message(at, broker.Truncate, time.Now().UnixMilli(), record{}, nil)
}

// needsCatchUp reports whether a snapshot of tables is a refresh, or may reference rows that only the log has, because their parents were read earlier.
// The spout then first emits the changes that the snapshot's transaction has seen.
func (c *changes) needsCatchUp(tables []*relation) bool {
	return slices.ContainsFunc(tables, func(table *relation) bool {
		return c.source.Reloads.Refreshes(table.name) || slices.ContainsFunc(c.parents[table], func(parent *relation) bool { return !c.untouched(parent) })
	})
}

// caughtUp reports whether the server has sent all that the snapshot has seen. The end of the log may stay unflushed for long, but not a commit.
func (s *snapshot) caughtUp(sent pglogrepl.LSN) bool {
	return s.passed || sent >= s.Until || sent >= s.flushed && time.Since(time.UnixMilli(s.at)) > time.Second
}
