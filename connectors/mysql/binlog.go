package mysql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

const (
	// markBytes is after how much of the binlog without a change of the tables the offset moves on. It must not follow each transaction, because
	// storing it is one.
	markBytes = 1 << 20
	// preparedXA is the flag of MariaDB's GTID event for the first phase of an XA transaction.
	preparedXA = 64
)

// binlog is the stream from which changes are emitted.
type binlog struct {
	*stream
	layouts map[*table]*layout
	// isBetweenTransactions says that the last event has ended one, or that the server has sent all.
	isBetweenTransactions bool

	// Of the current transaction:
	position
	timestamp int64
	number    int64            // of its last change
	row       rowID            // its last changed row
	rows      map[*table]int64 // how many it has changed
	changed   bool             // it has changed one of the tables
	prepared  bool             // it is an XA transaction, which may still be rolled back
}

// dump asks for the binlog from the offset on.
func (c *changes) dump(ctx context.Context) error {
	s, err := c.openStream(ctx, c.sent.position, func(m *replication.TableMapEvent) bool {
		t := c.tableOf(m)
		if watches := c.watchesUpdates(m); watches || t == nil {
			return watches
		}
		copied, _ := c.inSnapshot(ctx, t, c.log.position, record{}) // it does not fail without a row
		return !copied
	})
	if err != nil {
		return err
	}
	s.history = c.sent.History
	c.log = &binlog{stream: s, layouts: map[*table]*layout{}, rows: map[*table]int64{}, position: c.sent.position}
	return nil
}

// nextEvent begins the numbers of an event's changes. Their upper half counts events, so they do not depend on the option tables.
func (b *binlog) nextEvent() { b.number = (b.number>>32 + 1) << 32 }

func nameIn(m *replication.TableMapEvent) tableName {
	return tableName{string(m.Schema), string(m.Table)}
}

func (c *changes) tableOf(m *replication.TableMapEvent) *table {
	name := nameIn(m)
	if hadName := name == c.formerName || name == c.passingName; hadName && c.readsBacklog() {
		return c.tables[0]
	}
	return c.table(name)
}

// readBinlog waits for an event, and adds the messages of all that have arrived.
func (c *changes) readBinlog(ctx context.Context) error {
	if c.log == nil {
		if err := c.dump(ctx); err != nil {
			return err
		}
	}
	defer context.AfterFunc(ctx, c.log.conn.close)()
	for more := true; more; more = len(c.messages) < atOnce && c.log.BufferedPacketSize() >= 0 && !c.caughtUp() {
		before := c.log.history
		event, err := c.log.event(ctx)
		switch {
		case errors.Is(err, errUndecodable):
			err = c.gap(nil, c.log.position, err.Error())
		case err != nil:
			err = c.refusal(ctx, err)
		case c.log.began:
			c.begin(event, before)
		default:
			err = c.read(ctx, event)
		}
		if err != nil {
			return err
		}
		if c.sent.Source.Reloads.AwaitsMark() || c.isRepairDue() {
			break
		}
	}
	return nil
}

// refusal returns the error for one that the server sends instead of an event. If it can't read a file that it has, the next one is tried.
func (c *changes) refusal(ctx context.Context, err error) error {
	if code(err) != protocol.ER_MASTER_FATAL_ERROR_READING_BINLOG {
		return err
	}
	files, failed := c.db.query(ctx, "SHOW BINARY LOGS")
	i := slices.IndexFunc(files, func(file []string) bool { return file[0] == c.log.File })
	if failed != nil || i < 0 { // Connect says why
		return err
	}
	if i+1 == len(files) {
		return broker.Permanent(fmt.Errorf("the binlog of %s at %s can't be read: run FLUSH BINARY LOGS, and then --accept-loss skips the rest of the file: %w", c.db.host, c.log.position, err))
	}
	return cmp.Or(c.skipTo(position{files[i+1][0], firstEvent}, fmt.Sprintf("the server can't read the rest of %s (%v)", c.log.File, err)), err)
}

// read adds the messages of an event.
func (c *changes) read(ctx context.Context, event *replication.BinlogEvent) error {
	log, header := c.log, event.Header
	switch e := event.Event.(type) {
	case *replication.RotateEvent:
		log.position = log.end
	case *replication.FormatDescriptionEvent:
		return c.beginFile()
	case *replication.TransactionPayloadEvent:
		for _, inner := range e.Events {
			if err := c.read(ctx, inner); err != nil {
				return err
			}
		}
	case *replication.TableMapEvent:
		return c.mapTable(ctx, e, event.RawData[replication.EventHeaderSize:])
	case *replication.RowsEvent:
		defer c.markUncommitted(len(c.messages))
		return c.readRows(ctx, e)
	case *replication.XIDEvent:
		c.commit()
	case *replication.QueryEvent:
		err := c.readStatement(ctx, e)
		if endsWithoutXID := string(e.Query) == "COMMIT" || string(e.Query) == "ROLLBACK"; endsWithoutXID && err == nil {
			c.commit()
		}
		return err
	case *replication.ExecuteLoadQueryEvent:
		return c.lose(nil, "LOAD DATA was logged as a statement, by a session without binlog_format = ROW")
	default:
		if header.EventType == replication.INCIDENT_EVENT {
			return c.lose(nil, "the server has logged an incident, so changes are missing")
		}
		log.isBetweenTransactions = log.isBetweenTransactions || isHeartbeat(event)
		if isHeartbeat(event) && c.sent.Number != 0 { // the transaction is complete, so another server need not have it in its binlog
			c.markEnd()
		}
	}
	return nil
}

// SendsCommits declares that Receive sets broker.Message.Uncommitted and Commit.
func (*changes) SendsCommits() {}

// markUncommitted says that the messages from an index on belong to the current transaction.
func (c *changes) markUncommitted(from int) {
	for i := from; i < len(c.messages); i++ {
		c.messages[i].Uncommitted = true
	}
}

// commit ends the current transaction. After a lost connection the binlog is read from the one that was open, so no earlier one ends it.
func (c *changes) commit() {
	c.log.isBetweenTransactions = true
	c.messages = append(c.messages, broker.Message{Commit: true})
}

// beginFile checks that a file is that of the offset, or moves the offset to it, so that the files before can be purged.
func (c *changes) beginFile() error {
	if c.log.File != c.sent.File {
		c.mark(c.here())
	} else if c.sent.Created != c.log.created {
		return errors.New("the binlog was replaced since the spout has connected") // Connect says more
	}
	return nil
}

// begin begins a transaction. before is the history without it.
func (c *changes) begin(event *replication.BinlogEvent, before *history) {
	log := c.log
	e, isMariaDB := event.Event.(*replication.MariadbGTIDEvent)
	log.At, log.timestamp = log.history.Last.At, log.history.Last.Committed/1000
	log.number, log.row, log.changed, log.prepared = 0, rowID{}, false, isMariaDB && e.Flags&preparedXA != 0
	log.isBetweenTransactions = false
	clear(log.rows)
	if log.At > c.sent.At+markBytes {
		at := c.here()
		at.History = before
		c.mark(at)
	}
}

// markEnd moves the offset past the last event, which must not be inside a transaction.
func (c *changes) markEnd() {
	c.commit() // an accepted loss may have skipped the event
	c.log.position = c.log.end
	c.mark(c.here())
}

// here returns the place of the current transaction.
func (c *changes) here() offset {
	at := c.log.position
	return offset{position: at, Server: c.server, Created: c.log.created, History: c.log.history, Source: c.sent.Source,
		Snapshot: expire(c.sent.Snapshot, func(s segment) bool { return !s.saw(at) })}
}

// next returns the place of the next change. fresh is false if it was sent before.
func (c *changes) next(t *table) (at offset, fresh bool) {
	at = c.here()
	c.log.number++
	at.Number, at.Row = c.log.number, c.log.row
	if t != nil {
		at.table = t.name
	}
	return at, at.after(c.sent)
}

// lose reports changes of the current transaction that can't be read; without t, of any table. If the loss is accepted, the offset moves behind them.
func (c *changes) lose(t *table, why string) error {
	at, fresh := c.next(nil)
	if !fresh {
		return nil
	}
	err := c.gap(t, at.position, why)
	if err == nil {
		c.mark(at)
	}
	return err
}

// readRows adds the messages of the rows that a statement has changed.
func (c *changes) readRows(ctx context.Context, e *replication.RowsEvent) error {
	t, cascades := c.tableOf(e.Table), c.noteCascades(e)
	if c.log.nextEvent(); t == nil {
		return nil
	}
	if copied, err := c.inSnapshot(ctx, t, c.log.position, record{}); copied || err != nil {
		return err
	}
	l := c.log.layouts[t]
	switch {
	case c.log.prepared:
		return c.lose(t, fmt.Sprintf("table %s was changed by an XA transaction, which is logged before its outcome is known and is not supported", t))
	case l == nil:
		return c.lose(t, fmt.Sprintf("a change of table %s was logged without binlog_row_metadata = FULL", t))
	case e.Type() == replication.EnumRowsEventTypeUnknown || slices.ContainsFunc(e.SkippedColumns, func(skipped []int) bool { return len(skipped) > 0 }):
		return c.lose(t, fmt.Sprintf("a change of table %s lacks values, because its session had not binlog_row_image = FULL and binlog_row_value_options = ''", t))
	}
	c.log.changed = true
	c.warnOfUncheckedRemoval(t, e)
	operation, images := operationOf(e)
	c.log.row = rowID{l.table, c.log.rows[t]}
	c.log.rows[t] += int64(len(e.Rows) / images)
	for rows := range slices.Chunk(e.Rows, images) {
		c.log.row.Number++
		at, fresh := c.next(t)
		if !fresh {
			continue
		}
		what := change{operation: operation, timestamp: c.log.timestamp}
		var err error
		if what.row, err = l.record(ctx, rows[images-1]); operation == broker.Delete {
			what.old = what.row
			if cascades {
				what.operation = rowkind.CascadingDelete
			}
		} else if operation == broker.Update && err == nil {
			what.old, err = l.record(ctx, rows[0])
		}
		if err == nil && c.readsBacklog() && c.lacksKey(what.row) {
			if !c.hasSkippedKeyless {
				capture.LogSkipped(c.task, fmt.Sprintf("changes of table %s lack its key", t))
			}
			c.hasSkippedKeyless = true
			return nil
		}
		if err == nil {
			err = c.take(ctx, t, at, what)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// lacksKey reports whether a row lacks a column of the option primary_key, as between the statements that replace one.
func (c *changes) lacksKey(row record) bool {
	return slices.ContainsFunc(c.declaredKey, func(key string) bool {
		return !slices.ContainsFunc(row.names, func(name string) bool { return strings.EqualFold(name, key) })
	})
}

// take adds the messages of a change, as far as the snapshot does not have it.
func (c *changes) take(ctx context.Context, t *table, at offset, what change) error {
	copied, err := c.inSnapshot(ctx, t, at.position, what.row)
	rekeyed, oldCopied := what.operation == broker.Update && !slices.Equal(what.row.keyTexts(), what.old.keyTexts()), copied
	if rekeyed && err == nil {
		oldCopied, err = c.inSnapshot(ctx, t, at.position, what.old)
	}
	if err != nil {
		return err
	}
	if (rekeyed || what.operation == broker.Update && what.row.differs(what.old, c.declaredKey)) && (copied != oldCopied || !slices.Contains(c.metadata, "old")) {
		if halfSent := at.position == c.sent.position && at.Number == c.sent.Number; !oldCopied && !halfSent {
			first := at
			first.Half = true
			c.send(first, change{operation: broker.Delete, timestamp: what.timestamp, row: what.old, old: what.old})
		}
		what.old = record{}
	}
	if !copied {
		c.send(at, what)
	}
	return nil
}

// operationOf returns the operation of an event, and how many images it has of each row.
func operationOf(e *replication.RowsEvent) (operation string, images int) {
	switch e.Type() {
	case replication.EnumRowsEventTypeUpdate:
		return broker.Update, 2
	case replication.EnumRowsEventTypeDelete:
		return broker.Delete, 1
	default:
		return broker.Insert, 1
	}
}
