package mysql

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/internal/model/snapshotflag"
)

// A snapshot reads the tables in the order of their keys, in one transaction whose position in the binlog is known. After a restart it resumes
// behind the last key in another one. Before a transaction's rows, the binlog is emitted up to its position, without the changes of the keys that are
// still to be read. So every change takes effect once, and no row precedes a row of another table that it references.

const (
	// pageBytes is about how much of a table Receive returns.
	pageBytes = 1 << 20
	// firstPage is the number of rows that are asked for while their size is unknown.
	firstPage = 16
)

// segment is a range of a table's keys that one transaction has read. It begins behind the table's segment before it.
type segment struct {
	Table string   `json:"table"`
	Key   []string `json:"key,omitempty"`  // the names of the primary key
	Last  []string `json:"last,omitempty"` // its last key; nil: it goes to the end, and the table is done
	Until position `json:"until,omitzero"` // only from format 0, which emitted the rows first: it has seen the transactions before; zero: none that is still to come
}

func (s segment) saw(transaction position) bool { return transaction.compare(s.Until) < 0 }

// expire returns segments in which those that match drop no more changes. Each table keeps the last of them, which says how far it was read.
func expire(all []segment, match func(segment) bool) (list []segment) {
	if !slices.ContainsFunc(all, func(s segment) bool { return s.Until.File != "" && match(s) }) {
		return all
	}
	for _, s := range all {
		if match(s) {
			s.Until = position{}
		}
		if last := len(list) - 1; last >= 0 && list[last].Table == s.Table && list[last].Until.File == "" && s.Until.File == "" {
			list = list[:last]
		}
		list = append(list, s)
	}
	return list
}

// segments returns those of a table, in order.
func (c *changes) segments(t *table) (list []segment) {
	name := t.String()
	for _, s := range c.sent.Snapshot {
		if s.Table == name {
			list = append(list, s)
		}
	}
	return list
}

// inSnapshot reports whether the snapshot has the effect of a transaction on a row; without one, on the whole table.
func (c *changes) inSnapshot(ctx context.Context, t *table, transaction position, row record) (bool, error) {
	if reloads := c.sent.Source.Reloads; len(reloads) > 0 && reloads.Refreshes(t.String()) {
		return false, nil
	}
	saw := func(s segment) bool { return s.saw(transaction) }
	unread := c.snapshot != nil && slices.Contains(c.snapshot.tables, t)
	if !unread && !slices.ContainsFunc(c.sent.Snapshot, saw) {
		return false, nil
	}
	list := c.segments(t)
	first := slices.IndexFunc(list, saw) // later segments have seen at least as much
	if first < 0 && unread {
		first = len(list)
	}
	if first <= 0 || row.shape == nil {
		return first == 0, nil
	}
	before, key := list[first-1], row.keyTexts()
	if len(key) != len(before.Key) || !slices.Equal(before.Key, t.unique[primary]) {
		return false, c.keyChanged(t)
	}
	behind, err := c.db.one(ctx, "SELECT "+greater(sortable(t, key), sortable(t, before.Last)))
	return err == nil && behind[0] == "1", err
}

func (c *changes) keyChanged(t *table) error {
	return broker.Permanent(fmt.Errorf("the primary key of table %s has changed during its snapshot: start with %s", t, snapshotflag.Flags(c.listed[t])))
}

// sortable returns the SQL for each part of a key.
func sortable(t *table, key []string) (parts []string) {
	for i, name := range t.unique[primary] {
		parts = append(parts, t.column(name).sortable(key[i]))
	}
	return parts
}

// greater returns the condition that one key is behind another. For a comparison of rows the server would not use its index.
func greater(a, b []string) string {
	if len(a) == 1 {
		return a[0] + " > " + b[0]
	}
	return fmt.Sprintf("(%s > %s OR %[1]s = %[2]s AND %s)", a[0], b[0], greater(a[1:], b[1:]))
}

func (c *changes) snapshots() bool { return c.replay != nil || c.values.Text("start") == startFirst }

// unread returns the tables whose snapshot is not done.
func (c *changes) unread() (tables []*table) {
	if c.log != nil && c.snapshot == nil && len(c.sent.Source.Reloads) == 0 {
		return nil
	}
	for _, t := range c.tables {
		if !c.snapshots() && !slices.Contains(c.sent.Source.Resnapshot, t.String()) {
			continue
		}
		if list := c.segments(t); len(list) == 0 || list[len(list)-1].Last != nil {
			tables = append(tables, t)
		}
	}
	return tables
}

// snapshot is the open transaction of a snapshot.
type snapshot struct {
	until   position
	at      int64    // when it began, in milliseconds since 1970
	tables  []*table // that it reads
	reading bool     // the binlog was emitted up to until
	page    int      // the number of rows to ask for
}

// beginSnapshot begins the transaction that reads some tables.
func (c *changes) beginSnapshot(ctx context.Context, tables []*table) error {
	if !c.db.isMariaDB() {
		locker, err := c.lock(ctx, tables)
		if err != nil {
			return err
		}
		defer locker.quit()
	}
	if err := c.db.exec(ctx, "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ", "START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY"); err != nil {
		return err
	}
	until, err := visible(ctx, c.db)
	if err != nil {
		return err
	}
	for _, t := range tables {
		if err := c.db.exec(ctx, "SELECT 1 FROM "+t.quoted()+" LIMIT 1"); err != nil { // from now on ALTER TABLE and TRUNCATE wait
			return err
		}
	}
	if order := until.compare(c.sent.position); order < 0 || order == 0 && c.sent.Number != 0 {
		return fmt.Errorf("the snapshot waits until the transaction at %s is visible", c.sent.position)
	}
	c.snapshot = &snapshot{until: until, at: time.Now().UnixMilli(), tables: tables, page: firstPage}
	return nil
}

// longestStall is for how long backpressure may keep a snapshot open.
const longestStall = 5 * time.Second

// endStalledSnapshot ends a snapshot whose rows nobody takes. A migration would wait for its locks, and the application behind that migration.
// The server only shows such a wait to a user with the right PROCESS. The next call of Receive resumes after the last key.
func (c *changes) endStalledSnapshot(ctx context.Context) {
	if !c.receiving.TryLock() {
		return
	}
	defer c.receiving.Unlock()
	isReading := c.snapshot != nil && c.snapshot.reading && c.replay == nil
	if isReading && c.failed == nil && time.Since(c.received) > longestStall {
		c.snapshot, c.failed = nil, c.db.exec(ctx, "ROLLBACK")
	}
}

// checkSnapshot returns an error if a table can't have a snapshot.
func checkSnapshot(t *table) error {
	switch key := t.unique[primary]; {
	case len(key) == 0:
		return broker.Permanent(fmt.Errorf("option start: a snapshot of table %s needs a primary key: %s, or remove the table from the option tables", t, capture.AddKey(t.String())))
	case slices.ContainsFunc(key, func(name string) bool { return t.column(name).dataType == "set" }):
		return broker.Permanent(fmt.Errorf("option start: a snapshot of table %s needs a primary key without a SET: change the key, or set start: new", t))
	case !t.transactional:
		return broker.Permanent(fmt.Errorf("option start: a snapshot of table %s needs transactions, which the engine %s lacks: change it to InnoDB, or set start: new", t, t.engine))
	}
	return nil
}

// caughtUp reports whether the binlog was read up to the position of an open snapshot.
func (c *changes) caughtUp() bool {
	return c.snapshot != nil && c.log.end.compare(c.snapshot.until) >= 0
}

// catchUp adds the next changes that precede the snapshot. After the last, it describes the snapshot's tables.
func (c *changes) catchUp(ctx context.Context) error {
	if c.log != nil || c.sent.position != c.snapshot.until {
		if err := c.readBinlog(ctx); err != nil || !c.caughtUp() {
			return err
		}
		c.markEnd()
		c.log.close()
		c.log = nil
	}
	at := *c.sent
	for _, t := range c.snapshot.tables {
		now, err := describe(ctx, c.db, t.tableName)
		if err == nil {
			err = checkSnapshot(now)
		}
		if err != nil {
			return err
		}
		*t = *now
		if len(c.segments(t)) == 0 {
			at = at.withColumns(t, typesOf(t).after(at.Source.Columns[t.String()]))
			c.announce(t, at, nil)
			at = at.withNamings(t, nil)
		}
	}
	c.mark(at)
	c.snapshot.reading = true
	return c.checkFields()
}

// lock returns a connection that keeps writers from the tables until it is closed. Only then is the end of MySQL's binlog the position
// of a snapshot. New writers queue behind a lock that waits, so it gives up soon.
func (c *changes) lock(ctx context.Context, tables []*table) (*conn, error) {
	locker, err := connect(ctx, c.values)
	if err != nil {
		return nil, err
	}
	var locks []string
	for _, t := range tables {
		locks = append(locks, t.quoted()+" READ")
	}
	if err = locker.exec(ctx, "SET lock_wait_timeout = 2, wait_timeout = 60", "LOCK TABLES "+strings.Join(locks, ", ")); err == nil {
		return locker, nil
	}
	if locker.quit(); code(err) == protocol.ER_LOCK_WAIT_TIMEOUT {
		return nil, fmt.Errorf("the snapshot waits for a long transaction that writes to its tables: %w", err)
	}
	return nil, fmt.Errorf("a snapshot of MySQL locks its tables for a moment, which needs the right LOCK TABLES: %w", err)
}

// selected returns the SQL that gives a column's exact value: without ZEROFILL, a BIT as a number, and a FLOAT with all its digits.
func (c *column) selected() string {
	switch {
	case c.kind == asNumber:
		return quote(c.name) + " + 0"
	case c.kind == asFloat || c.kind == asDouble:
		return quote(c.name) + " * 1e0"
	}
	return quote(c.name)
}

// readSnapshot adds the next rows of the first of the tables that are not done.
func (c *changes) readSnapshot(ctx context.Context, tables []*table) error {
	if err := c.makeWayForSnapshot(ctx, tables); err != nil {
		return err
	}
	if c.snapshot == nil {
		if err := c.beginSnapshot(ctx, tables); err != nil {
			return err
		}
	}
	if !c.snapshot.reading {
		return c.catchUp(ctx)
	}
	done, err := c.readPage(ctx, tables[0])
	if !done || len(tables) > 1 {
		return err
	}
	c.snapshot = nil
	return c.db.exec(ctx, "COMMIT")
}

// readPage adds the next rows of a table's snapshot, and reports whether they are the last.
func (c *changes) readPage(ctx context.Context, t *table) (bool, error) {
	key, where := t.unique[primary], " WHERE TRUE"
	var names, selected, quoted []string
	for _, name := range key {
		quoted = append(quoted, quote(name))
	}
	if list := c.segments(t); len(list) > 0 {
		last := list[len(list)-1]
		if !slices.Equal(last.Key, key) {
			return false, c.keyChanged(t)
		}
		where += " AND " + greater(quoted, sortable(t, last.Last))
	}
	if end := c.replay.lastSegment(t); end.Last != nil {
		if !slices.Equal(end.Key, key) {
			return false, c.keyChanged(t)
		}
		where += " AND NOT (" + greater(quoted, sortable(t, end.Last)) + ")"
	}
	for _, column := range t.columns {
		names, selected = append(names, column.name), append(selected, column.selected())
	}
	form := newShape(names, key, c.fields, slices.ContainsFunc(t.columns, func(c *column) bool { return c.kind == asJSON }))
	name, rows, size, limit := t.String(), 0, 0, c.snapshot.page
	before := slices.DeleteFunc(slices.Clone(c.sent.Snapshot), func(s segment) bool { return s.Table == name })
	operation := broker.Insert
	if c.replay == nil {
		operation = c.sent.Source.Reloads.RowOperation(name)
	}
	upTo := func(last []string) offset {
		at := *c.sent
		at.table, at.copied, at.Snapshot = t.name, true, append(slices.Clip(before), segment{Table: name, Key: key, Last: last})
		return at
	}
	err := c.db.each(ctx, fmt.Sprintf("SELECT %s FROM %s%s ORDER BY %s LIMIT %d", strings.Join(selected, ", "), t.quoted(), where, quote(key...), limit), func(texts [][]byte) {
		if size > 2*pageBytes { // the rows have become wider, and the next page has the rest
			return
		}
		r := record{form, make([]any, len(texts))}
		for i, text := range texts {
			if text != nil {
				r.values[i] = t.columns[i].kind.value(string(text))
				size += len(text)
			}
		}
		rows++
		c.send(upTo(r.keyTexts()), change{operation: operation, timestamp: c.snapshot.at, row: r, copied: true})
	})
	if err != nil || rows == limit || size > 2*pageBytes {
		c.snapshot.page = min(1+rows*pageBytes/(size+1), 4*limit, atOnce)
		return false, err
	}
	c.snapshot.page = firstPage
	c.mark(upTo(nil))
	return true, nil
}
