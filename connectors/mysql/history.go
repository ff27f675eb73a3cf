package mysql

import (
	"context"
	"fmt"
	"slices"
	"strconv"

	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/gstorm/gstorm/connectors/mysql/internal/gtid"
)

// history says which transactions precede an offset, or contain it. It is not changed once an offset has it.
type history struct {
	GTIDs   gtid.Set    `json:"gtids"`
	Partial bool        `json:"partial,omitempty"` // some have no known GTID, so GTIDs is empty
	Last    transaction `json:"last,omitzero"`     // zero: the file has none yet
}

// transaction identifies a transaction. Its GTID alone does not, because a restored server assigns the same ones again.
type transaction struct {
	position
	Source    string `json:"source"`
	Sequence  uint64 `json:"sequence"`  // 0: it has no GTID
	Committed int64  `json:"committed"` // in microseconds since 1970
}

func (t transaction) gtid() gtid.Span {
	return gtid.Span{Source: t.Source, First: t.Sequence, Last: t.Sequence}
}

// purged returns the transactions that MySQL has executed, and that none of its binlog files has. The first event of a file lists earlier
// ones only if they were logged, which those of a dump were not (SET gtid_purged). The result is empty for MariaDB.
func purged(ctx context.Context, db *conn) (gtid.Set, error) {
	if db.isMariaDB() {
		return gtid.Set{}, nil
	}
	row, err := db.one(ctx, "SELECT @@global.gtid_purged")
	if err != nil {
		return gtid.Set{}, err
	}
	return gtid.Parse(row[0])
}

// historyAt reads a file up to a position, and returns when the file was begun and the history there. Neither server tells these exactly.
func (c *changes) historyAt(ctx context.Context, at position) (created uint32, before *history, err error) {
	s, err := c.openStream(ctx, position{at.File, firstEvent}, nil)
	if err != nil {
		return 0, nil, err
	}
	before = &history{Partial: true}
	err = s.scan(ctx, func(*replication.BinlogEvent) bool {
		if s.end.File != at.File || s.began && s.history.Last.At >= at.At {
			return true
		}
		created = s.created
		if s.history != nil {
			before = s.history
		}
		return s.history != nil && s.end.At >= at.At
	})
	if unreadable(err) { // the spout does not need that part
		return created, &history{Partial: true}, nil
	}
	return created, before, err
}

// adopt gives its history to an offset that has none: a new one, or one of format 0. One of 0.4 may lack some of before, the result of
// purged at a time when the server had the offset's file.
func (c *changes) adopt(ctx context.Context, before gtid.Set) (err error) {
	at := *c.sent
	switch {
	case at.History == nil:
		if at.Created, at.History, err = c.historyAt(ctx, at.position); err != nil {
			return err
		}
	case !at.History.Partial && len(at.History.GTIDs.Missing(before.Spans())) > 0:
		at.History = &history{GTIDs: at.History.GTIDs.Union(before), Last: at.History.Last}
	default:
		return nil
	}
	c.moveTo(at)
	return nil
}

// retentionAdvice names both settings, because Amazon RDS has MySQL's too, and purges files regardless of it.
const retentionAdvice = "binlog_expire_logs_seconds says how long files are kept; on Amazon RDS and Aurora, run CALL mysql.rds_set_configuration('binlog retention hours', 168)"

// checkOffset looks for the offset in the server's binlog.
func (c *changes) checkOffset(ctx context.Context) error {
	files, err := c.db.query(ctx, "SHOW BINARY LOGS")
	if err != nil || len(files) == 0 {
		return withGrant(err)
	}
	oldest := position{files[0][0], firstEvent}
	i := slices.IndexFunc(files, func(file []string) bool { return file[0] == c.sent.File })
	size := uint64(0)
	if i >= 0 {
		size, _ = strconv.ParseUint(files[i][1], 10, 64) // the server has written it
	}
	switch {
	case c.sent.Server != c.server:
		return c.failOver(ctx, files)
	case i < 0 && c.sent.compare(oldest) < 0:
		if isNext, err := c.continuesAt(ctx, oldest); isNext || err != nil {
			return err
		}
		return c.skipTo(oldest, fmt.Sprintf("it was purged, and the oldest file is %s (%s)", oldest.File, retentionAdvice))
	case size < uint64(c.sent.At):
		return c.skipToNewer(ctx, files, "the binlog ends before the offset, so it was reset, the server was restored from a backup, or it has crashed without sync_binlog = 1")
	}
	same, err := c.sameHistory(ctx)
	if same || err != nil {
		return err
	}
	return c.skipToNewer(ctx, files, "the file is not the one that the spout has read, so the binlog was reset, or the server was restored from a backup")
}

// continuesAt moves the offset to the start of a file, if their GTIDs show that no transaction lies between them. It reports whether it has.
func (c *changes) continuesAt(ctx context.Context, start position) (bool, error) {
	read := c.sent.History
	if read == nil || read.Partial || c.sent.Number != 0 {
		return false, nil
	}
	_, before, err := c.historyAt(ctx, start)
	if err != nil || before.Partial {
		return false, err
	}
	isSame := len(before.GTIDs.Missing(read.GTIDs.Spans()))+len(read.GTIDs.Missing(before.GTIDs.Spans())) == 0
	if !isSame || read.GTIDs.Spans() == nil { // without any, the server may not have GTIDs
		return false, nil
	}
	c.restartAt(start, true)
	return true, nil
}

// sameHistory reports whether the offset's file is the one that was read, and still has the last transaction.
func (c *changes) sameHistory(ctx context.Context) (bool, error) {
	at := c.sent
	if at.Created == 0 {
		return true, nil
	}
	if at.History == nil || at.History.Last.File != at.File {
		created, _, err := c.historyAt(ctx, position{at.File, firstEvent})
		return created == at.Created, err
	}
	s, err := c.openStream(ctx, at.History.Last.position, nil)
	if err != nil {
		return false, err
	}
	err = s.scan(ctx, func(*replication.BinlogEvent) bool { return s.began })
	if unreadable(err) { // no event begins there
		return false, nil
	}
	return s.began && s.created == at.Created && s.history.Last == at.History.Last, err
}

// skipToNewer reports a binlog that does not continue the offset. If the loss is accepted, the offset moves to the first transaction that is
// not older than the last one read, because the older ones would undo changes.
func (c *changes) skipToNewer(ctx context.Context, files [][]string, why string) error {
	if err := c.gap(nil, c.sent.position, why); err != nil {
		return err
	}
	if c.readsBacklog() { // a time is too coarse for events
		return c.dropBacklog(ctx)
	}
	since := int64(c.sent.Created) * 1e6
	if c.sent.History != nil {
		since = max(since, c.sent.History.Last.Committed)
	}
	from, _, err := c.newestFile(ctx, files, func(created uint32, _ *history) bool { return int64(created) < since/1e6 })
	if err != nil {
		return err
	}
	s, err := c.openStream(ctx, from, nil)
	if err != nil {
		return err
	}
	err = s.scan(ctx, func(*replication.BinlogEvent) bool { return s.began && s.history.Last.Committed >= since })
	switch {
	case unreadable(err):
		c.restartAt(position{files[len(files)-1][0], firstEvent}, false)
	case err != nil:
		return err
	case s.began:
		c.restartAt(s.history.Last.position, false)
	default:
		c.restartAt(s.end, false)
	}
	return nil
}

// newestFile returns the start of the newest file that matches, or else that of the oldest.
func (c *changes) newestFile(ctx context.Context, files [][]string, match func(created uint32, before *history) bool) (start position, found bool, err error) {
	for _, file := range slices.Backward(files) {
		start = position{file[0], firstEvent}
		created, before, err := c.historyAt(ctx, start)
		if err != nil || match(created, before) {
			return start, err == nil, err
		}
	}
	return start, false, nil
}

// skipTo reports a gap at the offset, and moves that to a later file if the loss is accepted.
func (c *changes) skipTo(next position, why string) error {
	if err := c.gap(nil, c.sent.position, why); err != nil {
		return err
	}
	c.restartAt(next, true)
	return nil
}

// restartAt moves the offset to a position whose history is unknown. same says whether the old positions are of the same binlog.
func (c *changes) restartAt(next position, same bool) {
	c.moveTo(offset{position: next, Server: c.server, Source: c.sent.Source, Snapshot: expire(c.sent.Snapshot, func(segment) bool { return !same })})
}

// moveTo replaces the offset between two calls of Receive.
func (c *changes) moveTo(at offset) { c.sent, c.marked = &at, false }
