package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/gstorm/gstorm/connectors/broker"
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
	if table == nil {
		return false, nil
	}
	list := c.sent.segments.of(table.name)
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
		if list := c.sent.segments.of(table.name); c.snapshots() && (len(list) == 0 || list[len(list)-1].Last != nil) {
			tables = append(tables, table)
		}
	}
	return tables
}

func (c *changes) snapshots() bool { return c.values.Text("start") == "first" }

// snapshot is the open transaction of a snapshot.
type snapshot struct {
	segment       // Table is that of the segment that it has begun last
	at      int64 // when it began, in milliseconds since 1970
}

// beginSnapshot begins the transaction that reads some tables.
func (c *changes) beginSnapshot(ctx context.Context, tables []*relation) error {
	sql := "BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY; SET LOCAL row_security = off"
	for _, table := range tables {
		if len(table.key) == 0 {
			return broker.Permanent(fmt.Errorf("option start: a snapshot of table %s needs a primary key: add one, or set start: new", table.name))
		}
		sql += "; LOCK " + table.name + " IN ACCESS SHARE MODE" // against TRUNCATE, which an older snapshot would see
	}
	// A transaction can have committed before the slot's start, and not be visible yet.
	if err := awaitWriters(ctx, c.db); err != nil {
		return err
	}
	if err := exec(ctx, c.db, sql); err != nil {
		return err
	}
	row, err := one(ctx, c.db, "SELECT txid_current_snapshot(), pg_current_wal_insert_lsn()")
	if err != nil {
		return err
	}
	c.snapshot = &snapshot{segment: segment{Seen: string(row[0])}, at: time.Now().UnixMilli()}
	c.snapshot.Until, err = pglogrepl.ParseLSN(string(row[1]))
	return err
}

// readSnapshot returns the next rows of the first of the tables that are not done.
func (c *changes) readSnapshot(ctx context.Context, tables []*relation) (messages []broker.Message, err error) {
	if c.snapshot == nil {
		if err := c.beginSnapshot(ctx, tables); err != nil {
			return nil, err
		}
	}
	table, after, where := tables[0], []string(nil), ""
	key := quoteAll(namesOf(table.key)...)
	if list := c.sent.segments.of(table.name); len(list) > 0 {
		after, where = list[len(list)-1].Last, fmt.Sprintf(" WHERE (%s) > %s", key, table.keyParameters(0))
	}
	rows, err := query(ctx, c.db, fmt.Sprintf("SELECT %s FROM %s%s ORDER BY %s LIMIT %d", quoteAll(namesOf(table.columns)...), table.name, where, key, atOnce), after...)
	if err != nil {
		return nil, err
	}
	before := c.sent.segments.all()
	if c.snapshot.Table == table.name { // the last segment grows
		before = before[:len(before)-1]
	}
	c.snapshot.Table = table.name
	upTo := func(last []string) change {
		s := c.snapshot.segment
		s.Last = last
		return change{at: c.sent.at, number: c.sent.number, half: c.sent.half, table: table.bare, segments: &segments{append(slices.Clip(before), s)}, copied: true}
	}
	for _, texts := range rows {
		r := record{columns: table.columns, values: texts}
		messages = append(messages, c.message(upTo(r.key(table)), broker.Insert, c.snapshot.at, r, nil))
	}
	if len(rows) == atOnce {
		return messages, nil
	}
	messages = append(messages, c.mark(upTo(nil)))
	if len(tables) == 1 {
		c.snapshot = nil
		err = exec(ctx, c.db, "COMMIT")
	}
	return messages, err
}

// offset is how a change is stored.
type offset struct {
	At       pglogrepl.LSN `json:"at,omitempty"`
	Number   int           `json:"number,omitempty"`
	Half     bool          `json:"half,omitempty"`
	Snapshot []segment     `json:"snapshot,omitempty"`
}

// text returns the segments for the table gstorm_positions.
func (s *segments) text() string {
	text, _ := json.Marshal(offset{Snapshot: s.all()}) // it has only texts and numbers
	return string(text)
}
