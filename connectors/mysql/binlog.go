package mysql

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/gstorm/gstorm/connectors/broker"
)

const (
	// markBytes is after how much of the binlog without a change of the tables the offset moves on. It must not follow each transaction, because
	// storing it is one.
	markBytes = 1 << 20
	// preparedXA is the flag of MariaDB's GTID event for the first phase of an XA transaction.
	preparedXA = 64
	// asReplica says which events the spout understands, and asks for a heartbeat each second.
	asReplica = "SET @master_binlog_checksum = 'NONE', @source_binlog_checksum = 'NONE', @mariadb_slave_capability = 4, @master_heartbeat_period = 1000000000, @source_heartbeat_period = 1000000000"
)

// binlog is a connection on which the server sends its binlog. The library's BinlogSyncer would read thousands of events ahead in a goroutine.
type binlog struct {
	*conn
	parser  *replication.BinlogParser
	layouts map[*table]*layout
	created uint32 // of the file

	// Of the current transaction:
	position
	timestamp int64
	number    int64 // of its last change
	changed   bool  // it has changed one of the tables
	prepared  bool  // it is an XA transaction, which may still be rolled back
}

// dump asks for the binlog from the offset on.
func (c *changes) dump(ctx context.Context) error {
	stream, err := connect(ctx, c.values)
	if err != nil {
		return err
	}
	c.log = &binlog{conn: stream, parser: replication.NewBinlogParser(), layouts: map[*table]*layout{}, position: c.sent.position}
	p := c.log.parser
	if p.SetFlavor(protocol.MySQLFlavor); stream.isMariaDB() {
		p.SetFlavor(protocol.MariaDBFlavor)
	}
	p.SetTimestampStringLocation(time.UTC)
	p.SetRenderJSONAsMySQLText(true)
	p.SetVerifyChecksum(true)
	p.SetPayloadDecoderConcurrency(1)
	p.SetRowsEventDecodeFunc(func(e *replication.RowsEvent, data []byte) error { // other tables cost nothing, and may have any type
		at, err := e.DecodeHeader(data)
		if err != nil || c.tableOf(e.Table) == nil {
			return err
		}
		return e.DecodeData(at, data)
	})
	if err := stream.exec(ctx, asReplica); err != nil {
		return err
	}
	command := binary.LittleEndian.AppendUint32([]byte{0, 0, 0, 0, protocol.COM_BINLOG_DUMP}, c.sent.At)
	command = binary.LittleEndian.AppendUint32(append(command, 0, 0), 1<<31|rand.Uint32()) // the server ends another replica's connection with the same ID
	stream.socket.patience = silence
	stream.ResetSequence()
	stream.EnableReadBuffering(stream.BufferSize)
	return explain(stream.WritePacket(append(command, c.sent.File...)))
}

// nextEvent begins the numbers of an event's changes. Their upper half counts events, so they do not depend on the option tables.
func (b *binlog) nextEvent() { b.number = (b.number>>32 + 1) << 32 }

func (b *binlog) close() {
	b.conn.close()
	b.parser.Close()
}

func (c *changes) tableOf(m *replication.TableMapEvent) *table {
	return c.table(tableName{string(m.Schema), string(m.Table)})
}

// readBinlog waits for an event, and adds the messages of all that have arrived.
func (c *changes) readBinlog(ctx context.Context) error {
	if c.log == nil {
		if err := c.dump(ctx); err != nil {
			return err
		}
	}
	defer context.AfterFunc(ctx, c.log.conn.close)()
	for more := true; more; more = len(c.messages) < atOnce && c.log.BufferedPacketSize() >= 0 {
		packet, err := c.log.ReadPacket()
		switch {
		case err != nil:
			return cmp.Or(ctx.Err(), explain(err))
		case len(packet) > 0 && packet[0] == protocol.ERR_HEADER:
			return c.refusal(ctx, explain(c.log.HandleErrorPacket(packet)))
		case len(packet) == 0 || packet[0] != protocol.OK_HEADER:
			return errors.New("the server has stopped sending its binlog")
		}
		event, err := c.log.parser.Parse(packet[1:])
		if err != nil {
			if failed, is := errors.AsType[*replication.EventError](err); is { // its text has the rows
				err = errors.New(failed.Err)
			}
			err = c.gap(c.log.position, fmt.Sprintf("an event can't be decoded (%.200s)", err))
		} else {
			err = c.read(ctx, event)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// refusal returns the error for one that the server sends instead of an event. If it can't read a file that it has, the next one is tried.
func (c *changes) refusal(ctx context.Context, err error) error {
	if code(err) != protocol.ER_MASTER_FATAL_ERROR_READING_BINLOG {
		return withGrant(err)
	}
	files, failed := c.db.query(ctx, "SHOW BINARY LOGS")
	i := slices.IndexFunc(files, func(file []string) bool { return file[0] == c.log.File })
	if failed != nil || i < 0 { // Connect says why
		return err
	}
	if i+1 == len(files) {
		return broker.Permanent(fmt.Errorf("the binlog of %s at %s can't be read: run FLUSH BINARY LOGS, and then --accept-loss skips the rest of the file: %w", c.db.host, c.log.position, err))
	}
	return cmp.Or(c.skipTo(position{files[i+1][0], firstEvent}, true, fmt.Sprintf("the server can't read the rest of %s (%v)", c.log.File, err)), err)
}

// read adds the messages of an event.
func (c *changes) read(ctx context.Context, event *replication.BinlogEvent) error {
	log, header := c.log, event.Header
	switch e := event.Event.(type) {
	case *replication.RotateEvent:
		log.position = position{string(e.NextLogName), uint32(e.Position)}
	case *replication.FormatDescriptionEvent:
		return c.beginFile(ctx, header.Timestamp)
	case *replication.MariadbGTIDEvent:
		c.begin(header, 0, e.Flags&preparedXA != 0)
	case *replication.GTIDEvent:
		c.begin(header, e.OriginalCommitTimestamp, false)
	case *replication.GtidTaggedLogEvent:
		c.begin(header, e.OriginalCommitTimestamp, false)
	case *replication.TransactionPayloadEvent:
		for _, inner := range e.Events {
			if err := c.read(ctx, inner); err != nil {
				return err
			}
		}
	case *replication.TableMapEvent:
		return c.mapTable(ctx, e, event.RawData[replication.EventHeaderSize:])
	case *replication.RowsEvent:
		return c.readRows(ctx, e)
	case *replication.QueryEvent:
		return c.readStatement(ctx, string(e.Schema), string(e.Query))
	case *replication.ExecuteLoadQueryEvent:
		return c.lose("LOAD DATA was logged as a statement, by a session without binlog_format = ROW")
	default:
		if header.EventType == replication.INCIDENT_EVENT {
			return c.lose("the server has logged an incident, so changes are missing")
		}
	}
	return nil
}

// beginFile checks that a file is that of the offset, or moves the offset to it, so that the files before can be purged.
func (c *changes) beginFile(ctx context.Context, created uint32) error {
	c.log.created = created
	if c.log.File != c.sent.File {
		c.mark(c.here())
		return nil
	}
	if c.sent.Created == 0 {
		at := *c.sent
		at.Created = created
		c.mark(at)
	}
	if c.sent.Created == created {
		return nil
	}
	oldest, err := c.db.one(ctx, "SHOW BINARY LOGS")
	if oldest != nil {
		err = c.skipTo(position{oldest[0], firstEvent}, false, "the file is another one of the same name, so the binlog was reset, or this is another server")
	}
	return cmp.Or(err, errors.New("the binlog is read again from its oldest file"))
}

// begin begins a transaction. committed is in microseconds since 1970; 0: unknown.
func (c *changes) begin(header *replication.EventHeader, committed uint64, prepared bool) {
	log := c.log
	log.At, log.number, log.changed, log.prepared = header.LogPos-header.EventSize, 0, false, prepared
	log.timestamp = cmp.Or(int64(committed/1000), int64(header.Timestamp)*1000)
	if log.At > c.sent.At+markBytes {
		c.mark(c.here())
	}
}

// here returns the place before the current transaction.
func (c *changes) here() offset {
	at := c.log.position
	return offset{position: at, Server: c.server, Created: c.log.created, Snapshot: expire(c.sent.Snapshot, func(s segment) bool { return !s.saw(at) })}
}

// next returns the place of the next change. fresh is false if it was sent before.
func (c *changes) next(t *table) (at offset, fresh bool) {
	at = c.here()
	c.log.number++
	if at.Number = c.log.number; t != nil {
		at.table = t.name
	}
	return at, at.after(c.sent)
}

// lose reports changes of the current transaction that can't be read. If the loss is accepted, the offset moves behind them.
func (c *changes) lose(why string) error {
	at, fresh := c.next(nil)
	if !fresh {
		return nil
	}
	err := c.gap(at.position, why)
	if err == nil {
		c.mark(at)
	}
	return err
}

// readRows adds the messages of the rows that a statement has changed.
func (c *changes) readRows(ctx context.Context, e *replication.RowsEvent) error {
	t := c.tableOf(e.Table)
	if c.log.nextEvent(); t == nil {
		return nil
	}
	if copied, err := c.inSnapshot(ctx, t, c.log.position, record{}); copied || err != nil {
		return err
	}
	l := c.log.layouts[t]
	switch {
	case c.log.prepared:
		return c.lose(fmt.Sprintf("table %s was changed by an XA transaction, which is logged before its outcome is known and is not supported", t))
	case l == nil:
		return c.lose(fmt.Sprintf("a change of table %s was logged without binlog_row_metadata = FULL", t))
	case e.Type() == replication.EnumRowsEventTypeUnknown || slices.ContainsFunc(e.SkippedColumns, func(skipped []int) bool { return len(skipped) > 0 }):
		return c.lose(fmt.Sprintf("a change of table %s lacks values, because its session had not binlog_row_image = FULL and binlog_row_value_options = ''", t))
	}
	c.log.changed = true
	operation, images := broker.Insert, 1
	if e.Type() == replication.EnumRowsEventTypeUpdate {
		operation, images = broker.Update, 2
	} else if e.Type() == replication.EnumRowsEventTypeDelete {
		operation = broker.Delete
	}
	for rows := range slices.Chunk(e.Rows, images) {
		at, fresh := c.next(t)
		if !fresh {
			continue
		}
		what := change{operation: operation, timestamp: c.log.timestamp}
		var err error
		if what.row, err = l.record(ctx, rows[images-1]); operation == broker.Delete {
			what.old = what.row
		} else if operation == broker.Update && err == nil {
			what.old, err = l.record(ctx, rows[0])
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
	if rekeyed && (copied != oldCopied || !slices.Contains(c.metadata, "old")) {
		if halfSent := at.position == c.sent.position && at.Number == c.sent.Number; !oldCopied && !halfSent {
			first := at
			first.Half = true
			c.send(first, change{broker.Delete, what.timestamp, what.old, what.old})
		}
		what.old = record{}
	}
	if !copied {
		c.send(at, what)
	}
	return nil
}

// readStatement handles what the binlog has as SQL.
func (c *changes) readStatement(ctx context.Context, database, sql string) error {
	e := effectOf(database, sql)
	c.log.nextEvent()
	switch {
	case e.verb == beginsXA:
		c.log.prepared = true
	case e.verb == rollsBack && c.log.changed:
		return c.lose("changes that were emitted are rolled back, in a transaction that also changed a table without transactions")
	}
	for _, name := range e.tables {
		for _, t := range c.tables {
			if c.table(tableName{name.database, cmp.Or(name.name, t.name)}) != t {
				continue
			}
			if err := c.affect(ctx, t, e); err != nil {
				return err
			}
		}
	}
	return nil
}

// affect handles what a statement does to one of the tables.
func (c *changes) affect(ctx context.Context, t *table, e effect) error {
	if copied, err := c.inSnapshot(ctx, t, c.log.position, record{}); copied || err != nil {
		return err
	}
	if e.verb == writes {
		return c.lose(fmt.Sprintf("a change of table %s was logged as a statement, by a session without binlog_format = ROW", t))
	}
	at, fresh := c.next(t)
	what := change{operation: broker.Truncate, timestamp: c.log.timestamp}
	switch {
	case !fresh:
	case e.verb == renames:
		c.task.Logger.Warn("a table was renamed: the changes of the table that has the name now are read, without a new snapshot", "table", t.String(), "binlog", at.position.String())
	case e.partition != "":
		what.old = record{&shape{names: []string{"partition"}, plain: true}, []any{e.partition}}
		c.send(at, what)
	default: // it removes the rows of later segments too, so these drop no more changes
		at.Snapshot = expire(at.Snapshot, func(s segment) bool { return s.Table == t.String() })
		c.send(at, what)
	}
	return nil
}
