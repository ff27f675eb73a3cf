package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
)

const (
	// confirmEvery is how often the server is told what was handled. It ends connections that say nothing for wal_sender_timeout.
	confirmEvery = 500 * time.Millisecond
	// changesPart is the name of the offset in a checkpoint.
	changesPart = "changes"
)

// change is the place of a change of a row or of a row of the snapshot, or the end of a transaction, whose number is 0.
type change struct {
	at       pglogrepl.LSN // of its transaction; of an end, the position behind it
	number   int           // among those of the transaction, from 1
	half     bool          // it is the delete before an update of the key, which has the same number
	copied   bool          // it is of the snapshot, and at and number are those of the last change before that
	table    string
	segments *segments // the snapshot so far
}

// String implements fmt.Stringer.
func (c change) String() string {
	if list := c.segments.all(); c.copied {
		return fmt.Sprintf("table %s, row %v of the snapshot", c.table, list[len(list)-1].Last)
	}
	return fmt.Sprintf("table %s, change %d of transaction %s", c.table, c.number, c.at)
}

// after reports whether a change, or its second half, is behind another place.
func (c change) after(other change) bool {
	order := cmp.Or(cmp.Compare(c.at, other.at), cmp.Compare(c.number, other.number))
	return order > 0 || order == 0 && other.half
}

// changes reads the changes of tables by logical replication. It implements broker.Log.
type changes struct {
	values   catalog.Values
	slot     string
	foreign  bool // the publication is not the spout's own, and may have other tables
	known    bool // the slot has existed
	opened   bool // the offset to resume from is known
	marked   bool // Receive has said where it begins
	db       *pgconn.PgConn
	tables   []*relation
	sent     change    // the last one that Receive has returned. The server sends earlier ones again after a lost connection
	snapshot *snapshot // nil: none is open
	failed   error     // for the next call of Receive
	offset   groupOffset
	progress progress

	published map[uint32]*published
	begun     pglogrepl.BeginMessage
	number    int

	streaming sync.Mutex     // guards the two below. Receive holds it, and Settle while Receive is not called
	conn      *pgconn.PgConn // nil: the changes are not streamed yet
	told      time.Time
}

// formats are the settings by which types.go reads values.
var formats = []string{"DateStyle", "ISO"}

// Connect implements broker.Client.
func (c *changes) Connect(ctx context.Context, task *gstorm.TaskContext) (err error) {
	if task.Tasks > 1 {
		return broker.Permanent(errors.New("only one task can read changes: set the component's parallelism to 1"))
	}
	disconnect(c.conn, c.db)
	c.slot, c.conn, c.snapshot, c.tables = c.slotName(task), nil, nil, nil
	if c.db, err = connect(ctx, c.values.Text("url"), formats...); err != nil {
		return err
	}
	for _, name := range c.values.Texts("tables") {
		table, err := describe(ctx, c.db, quote(name))
		if err != nil {
			return err
		}
		c.tables = append(c.tables, table)
	}
	if !c.opened {
		if err := c.open(ctx, task); err != nil {
			return err
		}
	}
	if err := c.prepare(ctx, task); err != nil || len(c.unread()) > 0 {
		return err
	}
	return c.stream(ctx)
}

// open finds how far the snapshot is. Without checkpoints the database has that.
func (c *changes) open(ctx context.Context, task *gstorm.TaskContext) error {
	if c.snapshots() && !task.Commits {
		text, known, err := c.offset.open(ctx, c.db, task, c.values.Text("url"), c.slot)
		if known {
			err = c.Seek(map[string]json.RawMessage{changesPart: json.RawMessage(text)})
		}
		if err != nil {
			return err
		}
	}
	// A table that is no longer read gets a new snapshot if it is added again.
	c.sent.segments = &segments{slices.DeleteFunc(c.sent.segments.all(), func(s segment) bool {
		return !slices.ContainsFunc(c.tables, func(table *relation) bool { return table.name == s.Table })
	})}
	c.opened = true
	return nil
}

// stream begins the replication.
func (c *changes) stream(ctx context.Context) error {
	conn, err := connect(ctx, c.values.Text("url"), append([]string{"replication", "database"}, formats...)...)
	if err != nil {
		return err
	}
	err = pglogrepl.StartReplication(ctx, conn, quote(c.slot), 0, pglogrepl.StartReplicationOptions{PluginArgs: []string{"proto_version '1'", `publication_names '"` + c.slot + `"'`}})
	if err != nil {
		disconnect(conn)
		return explain(err)
	}
	c.conn, c.published = conn, map[uint32]*published{}
	return nil
}

// Position implements broker.Log.
func (c *changes) Position(place fmt.Stringer) any {
	at := place.(change)
	return offset{at.at, at.number, at.half, at.segments.all()}
}

// Seek implements broker.Log.
func (c *changes) Seek(positions map[string]json.RawMessage) (err error) {
	var at offset
	c.known, err = broker.ReadPosition(positions, changesPart, &at)
	c.sent = change{at: at.At, number: at.Number, half: at.Half, segments: &segments{at.Snapshot}}
	return err
}

// mark returns the message for a place that has no tuple.
func (c *changes) mark(at change) broker.Message {
	c.sent = at
	c.progress.receive(at, true)
	return broker.Message{Place: at, Part: changesPart, Mark: true}
}

// Receive implements broker.Client.
func (c *changes) Receive(ctx context.Context) ([]broker.Message, error) {
	c.streaming.Lock()
	defer c.streaming.Unlock()
	if err := cmp.Or(c.failed, c.offset.check()); err != nil {
		c.failed = nil
		return nil, err
	}
	messages, err := c.receive(ctx)
	if len(messages) > 0 { // they count as sent
		c.failed, err = err, nil
	}
	return messages, err
}

func (c *changes) receive(ctx context.Context) (messages []broker.Message, err error) {
	if !c.marked {
		c.marked = true
		return []broker.Message{{Place: c.sent, Part: changesPart, Mark: true}}, nil
	}
	if c.conn == nil {
		if tables := c.unread(); len(tables) > 0 {
			return c.readSnapshot(ctx, tables)
		}
		return nil, c.stream(ctx)
	}
	for ended := false; len(messages) < atOnce && !(ended && len(messages) > 0); {
		if err := c.confirmAtTimes(ctx); err != nil {
			return messages, err
		}
		limited, cancel := context.WithTimeout(ctx, confirmEvery)
		received, err := c.conn.ReceiveMessage(limited)
		cancel()
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case pgconn.Timeout(err):
			return messages, nil
		case err != nil:
			return messages, err
		}
		switch m := received.(type) {
		case *pgproto3.ErrorResponse:
			return messages, explain(pgconn.ErrorResponseToPgError(m))
		case *pgproto3.CopyData:
			var more []broker.Message
			ended, more, err = c.read(ctx, m.Data)
			if messages = append(messages, more...); err != nil {
				return messages, err
			}
		}
	}
	return messages, nil
}

// read reads what the server has sent. ended is true at the end of a transaction.
func (c *changes) read(ctx context.Context, data []byte) (ended bool, messages []broker.Message, err error) {
	if data[0] == pglogrepl.PrimaryKeepaliveMessageByteID {
		alive, err := pglogrepl.ParsePrimaryKeepaliveMessage(data[1:])
		c.progress.sentAll(alive.ServerWALEnd)
		return false, nil, err
	}
	log, err := pglogrepl.ParseXLogData(data[1:])
	if err != nil {
		return false, nil, err
	}
	parsed, err := pglogrepl.Parse(log.WALData)
	if err != nil {
		return false, nil, err
	}
	switch m := parsed.(type) {
	case *pglogrepl.RelationMessage:
		c.published[m.RelationID], err = c.describe(ctx, m)
	case *pglogrepl.BeginMessage:
		c.begun, c.number = *m, 0
	case *pglogrepl.CommitMessage:
		c.progress.end(m.TransactionEndLSN)
		return true, nil, nil
	case *pglogrepl.InsertMessage:
		messages, err = c.take(ctx, m.RelationID, broker.Insert, m.Tuple, nil)
	case *pglogrepl.UpdateMessage:
		messages, err = c.take(ctx, m.RelationID, broker.Update, m.NewTuple, m.OldTuple)
	case *pglogrepl.DeleteMessage:
		messages, err = c.take(ctx, m.RelationID, broker.Delete, m.OldTuple, m.OldTuple)
	case *pglogrepl.TruncateMessage:
		for _, id := range m.RelationIDs {
			if err := c.notePartial(ctx, id, m.RelationIDs); err != nil {
				return false, messages, err
			}
			more, err := c.take(ctx, id, broker.Truncate, nil, nil)
			if messages = append(messages, more...); err != nil {
				return false, messages, err
			}
		}
	}
	return false, messages, err
}

// Settle implements broker.Client. It also answers the server while a slow bolt keeps Receive from being called.
func (c *changes) Settle(ctx context.Context, handled []fmt.Stringer) error {
	for _, at := range handled {
		c.progress.handle(at.(change))
	}
	if c.streaming.TryLock() {
		_ = c.confirmAtTimes(ctx) // Receive meets the same error
		c.streaming.Unlock()
	}
	if snapshot := c.progress.snapshot(); snapshot != nil {
		return c.offset.store(ctx, snapshot.text())
	}
	return nil
}

// confirmAtTimes tells the server up to where it can forget its log, if that is due.
func (c *changes) confirmAtTimes(ctx context.Context) error {
	if c.conn == nil || c.conn.IsClosed() || time.Since(c.told) < confirmEvery {
		return nil
	}
	c.told = time.Now()
	return pglogrepl.SendStandbyStatusUpdate(ctx, c.conn, pglogrepl.StandbyStatusUpdate{WALWritePosition: c.progress.done()})
}

// Close implements broker.Client.
func (c *changes) Close() error {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	c.told = time.Time{}
	err := c.confirmAtTimes(ctx)
	disconnect(c.conn, c.db, c.offset.conn)
	return err
}
