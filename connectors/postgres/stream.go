package postgres

import (
	"context"
	"encoding/binary"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/postgres/internal/walstream"
)

// stream begins to read the log.
func (c *changes) stream(ctx context.Context) error {
	c.streams, c.published = true, map[uint32]*published{}
	return c.explainStream(ctx, c.inTurn(ctx, c.share.Cursor.Start))
}

// endStream ends that, for a snapshot.
func (c *changes) endStream(ctx context.Context) error {
	c.streams = false
	return c.inTurn(ctx, c.share.Cursor.Stop)
}

// turnPatience is how long a spout with an open snapshot waits for the slot that it shares.
const turnPatience = 10 * time.Second

// inTurn calls a method of the cursor that waits for a sibling which is connecting. That one may wait for a migration, which waits for the
// locks of the snapshot. The server can't see this deadlock, so an error ends the snapshot.
func (c *changes) inTurn(ctx context.Context, call func(context.Context) error) error {
	if c.snapshot == nil || !c.share.IsShared() {
		return call(ctx)
	}
	limited, cancel := context.WithTimeout(ctx, turnPatience)
	defer cancel()
	err := call(limited)
	if err != nil && limited.Err() != nil && ctx.Err() == nil {
		return errors.New("the snapshot gives up its locks, because another spout of the job keeps their slot busy")
	}
	return err
}

// noteHandled lets the slot advance to what the spout has handled.
func (c *changes) noteHandled() {
	var handled pglogrepl.LSN
	if c.isResumed && !c.unproven {
		handled = c.progress.done()
	}
	c.share.Cursor.Handled(handled)
}

// readLog returns the next changes. It does not wait for another transaction.
func (c *changes) readLog(ctx context.Context) (messages []broker.Message, err error) {
	cursor := c.share.Cursor
	c.noteHandled()
	if err := c.inTurn(ctx, cursor.Start); err != nil {
		return nil, c.explainStream(ctx, err)
	}
	limited, cancel := context.WithTimeout(ctx, walstream.ConfirmEvery)
	defer cancel()
	for ended, size := false, 0; len(messages) < atOnce && size < bytesAtOnce; {
		if limited.Err() != nil || ended && !cursor.HasMore() {
			break
		}
		if c.snapshot != nil && c.snapshot.caughtUp(c.progress.sent()) {
			return messages, c.endStream(ctx)
		}
		data, err := cursor.Receive(limited)
		switch {
		case ctx.Err() != nil:
			return nil, ctx.Err()
		case data == nil:
			return messages, c.explainStream(ctx, err)
		}
		var more []broker.Message
		ended, more, err = c.read(ctx, data)
		for _, message := range more {
			size += max(len(data), len(message.Data))
		}
		if messages = append(messages, more...); err != nil {
			return messages, err
		}
	}
	return messages, nil
}

// undefinedObject is the code of the error for a dropped publication.
const undefinedObject = "42704"

// explainStream returns the error for one that has ended the replication. If the history is broken, it is not permanent, because Connect says
// how to continue. The server decodes the drop of a publication before queries see it. cause may be nil.
func (c *changes) explainStream(ctx context.Context, cause error) error {
	answer, isAnswer := errors.AsType[*pgconn.PgError](cause)
	if !isAnswer {
		return cause
	}
	for begin := time.Now(); ; {
		h, err := c.readHistory(ctx)
		if err == nil && h.broken != "" {
			return errors.New(h.broken)
		}
		if err != nil || answer.Code != undefinedObject || time.Since(begin) > visibleWithin || broker.Wait(ctx, soon) != nil {
			return explain(answer)
		}
	}
}

// read reads what the server has sent. ended is true at the end of a transaction, and after a keepalive.
func (c *changes) read(ctx context.Context, data []byte) (ended bool, messages []broker.Message, err error) {
	if data[0] == pglogrepl.PrimaryKeepaliveMessageByteID {
		alive, err := pglogrepl.ParsePrimaryKeepaliveMessage(data[1:])
		if err != nil {
			return false, nil, err
		}
		c.progress.sentAll(alive.ServerWALEnd)
		return true, nil, c.prove(alive.ServerWALEnd, 0)
	}
	log, err := pglogrepl.ParseXLogData(data[1:])
	if err != nil {
		return false, nil, err
	}
	if c.skipsUnparsed(log.WALData) {
		return false, nil, nil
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
		err = c.prove(m.FinalLSN, m.CommitTime.UnixMicro())
		if c.snapshot != nil {
			c.snapshot.passed = !c.snapshot.saw(m.Xid, m.FinalLSN)
		}
	case *pglogrepl.CommitMessage:
		c.progress.end(m.TransactionEndLSN)
		if isRepeated := m.CommitLSN < c.sent.at; isRepeated { // after a lost connection, a later transaction may still be open
			return true, nil, nil
		}
		return true, append([]broker.Message{{Commit: true}}, c.passBacklog()...), nil
	case *pglogrepl.InsertMessage:
		messages, err = c.take(ctx, m.RelationID, broker.Insert, m.Tuple, nil)
	case *pglogrepl.UpdateMessage:
		messages, err = c.take(ctx, m.RelationID, broker.Update, m.NewTuple, m.OldTuple)
	case *pglogrepl.DeleteMessage:
		messages, err = c.take(ctx, m.RelationID, broker.Delete, m.OldTuple, m.OldTuple)
	case *pglogrepl.TruncateMessage:
		messages, err = c.truncate(ctx, m.RelationIDs)
	}
	for i := range messages {
		messages[i].Uncommitted = true
	}
	return false, messages, err
}

// passBacklog returns a mark after the current transaction if the spout has skipped its last change for a snapshot that follows the backlog. The
// server sends the transaction again after that snapshot, whose segments drop nothing.
func (c *changes) passBacklog() []broker.Message {
	if len(c.source.Reloads) == 0 {
		return nil
	}
	at := c.place()
	at.at, at.number, at.half, at.committed = c.begun.FinalLSN, c.number, false, c.begun.CommitTime.UnixMicro()
	if at.number == 0 || !at.after(c.sent) || !slices.ContainsFunc(c.tableNames(), c.source.Reloads.ReadsBacklog) {
		return nil
	}
	return []broker.Message{c.mark(at)}
}

// skipsUnparsed counts the change of a row if its table is a sibling's, and reports whether it is. The table's OID follows the kind of message.
func (c *changes) skipsUnparsed(message []byte) bool {
	switch pglogrepl.MessageType(message[0]) {
	case pglogrepl.MessageTypeInsert, pglogrepl.MessageTypeUpdate, pglogrepl.MessageTypeDelete:
		if p := c.published[binary.BigEndian.Uint32(message[1:])]; p != nil && p.root == nil && !p.stray {
			c.number++
			return true
		}
	default:
	}
	return false
}

// SendsCommits declares that Receive sets broker.Message.Uncommitted and Commit.
func (*changes) SendsCommits() {}
