package postgres

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/postgres/internal/slots"
	"github.com/gstorm/gstorm/connectors/postgres/internal/walstream"
	"github.com/gstorm/gstorm/internal/model/sibling"
)

// changesPart is the name of the offset in a checkpoint.
const changesPart = "changes"

// change is the place of a change of a row or of a row of the snapshot, or the end of a transaction, whose number is 0.
type change struct {
	at       pglogrepl.LSN // of its transaction; of an end, the position behind it
	number   int           // among those of the transaction, from 1
	half     bool          // it is the delete before an update of the key, which has the same number
	copied   bool          // it is of the snapshot or a mark, and at and number are those of the last change before that
	table    string
	segments *segments // the snapshot so far

	committed int64         // when the transaction at at has, in microseconds since 1970; 0: unknown
	read      pglogrepl.LSN // no change is missing before it, and the slot passes neither it nor at; 0: the slot may
	source    *source
}

// String implements fmt.Stringer.
func (c change) String() string {
	list := c.segments.all()
	if c.copied && (len(list) == 0 || list[len(list)-1].Last == nil) {
		return fmt.Sprintf("table %s, start of the snapshot", c.table)
	}
	if c.copied {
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
	task     *gstorm.TaskContext
	db       *pgconn.PgConn
	tables   []*relation // parents first
	parents  map[*relation][]*relation
	sent     change    // the last one that Receive has returned. The server sends earlier ones again after a lost connection
	snapshot *snapshot // nil: none is open
	replay   *replay   // nil: the spout reads changes
	failed   error     // for the next call of Receive
	offset   groupOffset
	progress progress
	primary  primaryCheck

	evidence *slots.Evidence // of the stored offset; nil: there is none
	siblings *sibling.Group  // nil: there are none
	share    *slots.Share    // nil before the first connection
	// These are for goroutines that Connect does not exclude.
	reader   atomic.Pointer[slots.Reader]
	assigned atomic.Pointer[slots.Share]

	source    *source         // for the next message
	shrunk    map[uint32]bool // the parts that have had deletes since their rows were looked for
	nextWatch time.Time
	marked    time.Time // when Receive last returned a mark
	unproven  bool      // see prove. The slot stays where it is, so that a stop repeats. Guarded by streaming
	diverged  bool      // prove has failed

	loadedAt pglogrepl.LSN // the end of the log when the run began
	loaded   bool          // Receive has said so

	unannounced []*relation // see announce

	warnedOfGoneRow bool // see reselect

	published map[uint32]*published
	begun     pglogrepl.BeginMessage
	number    int

	streaming sync.Mutex // Receive holds it, and Settle while Receive is not called
	streams   bool       // the spout reads the log
	isResumed bool       // the last call of Connect has checked the server
}

// Connect implements broker.Client.
func (c *changes) Connect(ctx context.Context, task *gstorm.TaskContext) (err error) {
	if task.Tasks > 1 {
		return broker.Permanent(errors.New("only one task can read changes: set the component's parallelism to 1"))
	}
	if broker.Groupless(c.values, task) {
		return broker.NeedsGroup(task, "consume a replication slot, which keeps the server's log until it is dropped; the connector postgres with 'once' = 'true' reads the current rows without one")
	}
	disconnect(c.db)
	c.task, c.streams, c.isResumed, c.snapshot = task, false, false, nil
	if c.db, err = connect(ctx, c.values.Text("url"), formats...); err != nil {
		if c.share != nil { // a server that shuts down waits for a replication that has not confirmed all its log
			_ = c.share.Cursor.Close() // the first error counts
		}
		return err
	}
	// The planner overestimates recursive queries of the catalog, and would compile them each time.
	if err := exec(ctx, c.db, "SET jit = off"); err != nil {
		return err
	}
	if err := c.primary.run(ctx, c.db); err != nil {
		return err
	}
	if c.replay != nil {
		c.slot = c.replay.slot(c.newReader(task))
		return c.connectReplay(ctx)
	}
	if err := c.assignSlot(ctx); err != nil {
		return err
	}
	if err := c.describeTables(ctx); err != nil {
		return err
	}
	if !c.opened {
		if err := c.open(ctx, task); err != nil {
			return err
		}
	}
	if err := c.claimAndResume(ctx); err != nil {
		return err
	}
	if c.isResumed = true; len(c.unread()) > 0 {
		return nil
	}
	return c.stream(ctx)
}

// open finds how far the snapshot is. Without checkpoints the database has that.
func (c *changes) open(ctx context.Context, task *gstorm.TaskContext) error {
	stores, err := c.storesInDatabase(ctx)
	if err != nil {
		return err
	}
	if stores {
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
		return !slices.ContainsFunc(c.tables, func(table *relation) bool { return table.name == strings.TrimSuffix(s.Table, earlierSuffix) })
	})}
	c.source, c.shrunk, c.opened = cmp.Or(c.source, &source{Unpadded: !c.known}), map[uint32]bool{}, true
	return nil
}

// storesInDatabase reports whether the spout uses the table gstorm_positions. With start: new it does from its first --resnapshot on.
func (c *changes) storesInDatabase(ctx context.Context) (bool, error) {
	if c.task.Commits || c.snapshots() || len(capture.Requested(c.task, c.values.Texts("tables"), nil).Tables) > 0 {
		return !c.task.Commits, nil
	}
	found, err := one(ctx, c.db, "SELECT 1 FROM to_regclass('gstorm_positions') t WHERE has_table_privilege(t, 'SELECT')")
	if found != nil {
		found, err = one(ctx, c.db, `SELECT 1 FROM gstorm_positions WHERE "group" = $1 AND position LIKE '%"requests":%'`, c.slot)
	}
	return found != nil, err
}

// place returns a new place after the last message, for what is not in the log.
func (c *changes) place() change {
	at := c.sent
	at.copied, at.segments = true, &segments{at.segments.all()}
	return at
}

// mark returns the message for a place that has no tuple.
func (c *changes) mark(at change) broker.Message {
	at.source = c.source
	c.sent, c.marked = at, time.Now()
	c.progress.receive(at, true)
	return broker.Message{Place: at, Part: changesPart, Mark: true}
}

// Receive implements broker.Client.
func (c *changes) Receive(ctx context.Context) ([]broker.Message, error) {
	c.streaming.Lock()
	defer c.streaming.Unlock()
	if c.share != nil && c.failed == nil {
		c.failed = c.share.Claim.Lost()
	}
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
	if err := c.giveWay(ctx); err != nil {
		return nil, err
	}
	if c.replay != nil {
		return c.readReplay(ctx)
	}
	if c.source != c.sent.source {
		return []broker.Message{c.mark(c.place())}, nil
	}
	if len(c.unannounced) > 0 {
		return c.announce(ctx)
	}
	if len(c.source.Truncates) > 0 {
		return []broker.Message{c.truncateForSnapshot()}, nil
	}
	if messages, isDue, err := c.advanceReloads(ctx); isDue {
		return messages, err
	}
	if !c.streams {
		if tables := c.unread(); len(tables) > 0 {
			return c.readSnapshot(ctx, tables)
		}
		return nil, c.stream(ctx)
	}
	if err := c.watchAtTimes(ctx); err != nil {
		return nil, err
	}
	if !c.loaded && c.snapshot == nil && c.progress.sent() >= c.loadedAt {
		c.loaded = true
		return []broker.Message{{Loaded: true}}, nil
	}
	if c.progress.bounded && !c.unproven && time.Since(c.marked) >= walstream.ConfirmEvery && c.progress.sent() > c.sent.read {
		at := c.place()
		at.read = c.progress.sent()
		return []broker.Message{c.mark(at)}, nil
	}
	return c.readLog(ctx)
}

// SendsLoaded declares that Receive sets broker.Message.Loaded, after the snapshots and the changes that precede the run.
func (*changes) SendsLoaded() bool { return true }

// Settle implements broker.Client. It also answers the server while a slow bolt keeps Receive from being called.
func (c *changes) Settle(ctx context.Context, handled []fmt.Stringer) error {
	for _, at := range handled {
		c.progress.handle(at.(change))
	}
	if c.streaming.TryLock() {
		if c.failed == nil {
			c.failed = c.giveWay(ctx)
		}
		c.streaming.Unlock()
	}
	if c.replay != nil {
		return nil
	}
	if len(handled) > 0 { // acks follow checkpoints
		c.progress.checkpointed(handled[len(handled)-1].(change).at)
		c.share.Claim.Checkpointed()
	}
	if c.streaming.TryLock() {
		c.noteHandled()
		c.streaming.Unlock()
	}
	c.share.Cursor.Confirm(ctx)
	if at := c.progress.reached(); at.source != nil && c.offset.group != "" {
		return c.offset.store(ctx, at.groupText())
	}
	return c.confirmClaim(ctx)
}

// Close implements broker.Client.
func (c *changes) Close() (err error) {
	if c.share != nil {
		c.noteHandled()
		err = c.share.Cursor.Close()
	}
	disconnect(c.db, c.offset.conn)
	if errors.Is(err, net.ErrClosed) { // see Measure
		return nil
	}
	return err
}
