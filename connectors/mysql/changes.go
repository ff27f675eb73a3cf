package mysql

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/capture"
	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/mysql/internal/cascade"
)

const (
	// changesPart is the name of the offset in a checkpoint.
	changesPart = "changes"
	// atOnce is about how many messages Receive returns.
	atOnce = 1000
)

// changes reads the changes of tables from the binlog. It implements broker.Log.
type changes struct {
	values           catalog.Values
	fields, metadata []string
	declaredKey      []string // the option primary_key
	task             *gstorm.TaskContext
	group            *groupOffset // nil: checkpoints have the offset

	db       *conn
	server   string
	anyCase  bool              // the server ignores the case of the names of tables
	tables   []*table          // parents first
	listed   map[*table]string // their names in the option
	charsets charsets
	// formerName is that of the only table before a rename. The backlog of its new snapshot has both.
	formerName tableName
	// passingName is a temporary name of the only table: it has that name at this point of the binlog, and no table has it now.
	passingName tableName

	parents    map[*table][]*table // those that each one references
	referenced map[*table]bool     // the tables that captured ones reference
	knownLinks cascade.Links       // those that this run has checked
	repairs    repairs

	unlogged       string // the setting by which the server would not log what it replicates; "": it does
	replicaChecked time.Time

	acceptsGaps       bool // until it is loaded, see capture.Policy.Skips
	hasSkippedKeyless bool // the log has said that the backlog has changes without the key

	opened      bool     // the offset to resume from is known
	marked      bool     // Receive has said where it begins
	widensTable bool     // see capture.Scope.WidensTable; it concerns the migrations before loadedAt
	loaded      bool     // it has said that it has passed loadedAt
	loadedAt    position // the end of the binlog on connecting
	sent        *offset  // the last one that Receive has returned. The server sends earlier changes again after a lost connection
	messages    []broker.Message
	batches     broker.Batches
	failed      error      // for the next call of Receive
	snapshot    *snapshot  // nil: none is open
	receiving   sync.Mutex // Receive holds it, and Settle while Receive is not called
	received    time.Time  // when Receive last returned
	replay      *replay    // nil: the spout reads changes
	log         *binlog    // nil: it is not read yet

	lastOrigin   origin
	lastMetadata []any
}

func newChanges(v catalog.Values) *changes {
	return &changes{values: v, fields: v.Texts("fields"), metadata: v.Texts("metadata"), declaredKey: v.Texts("primary_key")}
}

// Connect implements broker.Client.
func (c *changes) Connect(ctx context.Context, task *gstorm.TaskContext) (err error) {
	if task.Tasks > 1 {
		return broker.Permanent(errors.New("only one task can read changes: set the component's parallelism to 1"))
	}
	c.disconnect()
	if c.db, err = connect(ctx, c.values); err != nil {
		return err
	}
	c.task, c.charsets = task, charsets{db: c.db}
	if err := c.checkSettings(ctx); err != nil {
		return err
	}
	if c.replay != nil {
		return c.connectReplay(ctx)
	}
	if !c.opened {
		if err := c.open(ctx); err != nil {
			return err
		}
	}
	before, err := purged(ctx, c.db)
	if err != nil {
		return err
	}
	if err := c.checkOffset(ctx); err != nil {
		return err
	}
	if err := c.checkReplica(ctx); err != nil {
		return err
	}
	if err := c.adopt(ctx, before); err != nil {
		return err
	}
	if c.loadedAt, err = visible(ctx, c.db); err != nil {
		return err
	}
	if c.group != nil && c.group.stored == nil { // from now on no change is missed
		return c.group.store(ctx, c.sent)
	}
	return nil
}

// StartsOver is the result of broker.Spout.StartsOver.
func (c *changes) StartsOver(task *gstorm.TaskContext) bool { return broker.Groupless(c.values, task) }

// open describes the tables and finds the offset.
func (c *changes) open(ctx context.Context) error {
	parents, err := c.describeTables(ctx)
	if err != nil {
		return err
	}
	if err := c.checkFields(); err != nil {
		return err
	}
	if c.sent == nil {
		if c.sent, err = c.firstOffset(ctx); err != nil {
			return err
		}
	}
	if err := c.plan(ctx, parents); err != nil {
		return err
	}
	if !c.task.Commits && !c.StartsOver(c.task) {
		c.group = &groupOffset{values: c.values, group: broker.Group(c.values, c.task)}
	}
	c.opened = true
	return nil
}

// firstOffset returns the offset of a run that has none from a checkpoint. One with checkpoints resumes where runs without them have
// stopped, unless it takes a snapshot for its new state.
func (c *changes) firstOffset(ctx context.Context) (*offset, error) {
	if c.StartsOver(c.task) {
		return c.currentOffset(ctx)
	}
	if !c.task.Commits {
		if err := c.db.ensure(ctx, "gstorm_positions", createPositions); err != nil {
			return nil, fmt.Errorf("without --state the offset is kept in the database: %w", err)
		}
	}
	if !c.task.Commits || !c.snapshots() {
		stored, err := readOffset(ctx, c.db, broker.Group(c.values, c.task))
		if noTable := c.task.Commits && code(err) != 0 && broker.IsPermanent(err); stored != nil || err != nil && !noTable {
			return stored, err
		}
	}
	return c.currentOffset(ctx)
}

// currentOffset returns the offset after the transactions that are visible now.
func (c *changes) currentOffset(ctx context.Context) (*offset, error) {
	now, err := visible(ctx, c.db)
	if err != nil {
		return nil, err
	}
	return &offset{position: now, Server: c.server}, nil
}

// table returns the table with a name; nil: it is not read.
func (c *changes) table(name tableName) *table {
	for _, t := range c.tables {
		if t.tableName == name || c.anyCase && strings.EqualFold(t.name, name.name) && strings.EqualFold(t.database, name.database) {
			return t
		}
	}
	return nil
}

// Position implements broker.Log.
func (c *changes) Position(place fmt.Stringer) any { return place }

// Seek implements broker.Log.
func (c *changes) Seek(positions map[string]json.RawMessage) error {
	_, err := broker.ReadPosition(positions, changesPart, &c.sent)
	return err
}

// Receive implements broker.Client.
func (c *changes) Receive(ctx context.Context) ([]broker.Message, error) {
	c.receiving.Lock()
	defer func() {
		c.received = time.Now()
		c.receiving.Unlock()
	}()
	if err := cmp.Or(c.failed, c.group.check()); err != nil {
		c.failed = nil
		return nil, err
	}
	c.messages = c.batches.Empty(2 * atOnce)
	var err error
	switch unread := c.unread(); {
	case c.replay != nil:
		err = c.readReplay(ctx, unread)
	case !c.marked:
		c.marked = true
		for _, t := range c.tables {
			c.announce(t, *c.sent, nil)
		}
	case c.unlogged != "" && time.Since(c.replicaChecked) > replicaCheckEvery:
		err = c.checkReplica(ctx)
	case len(c.sent.Source.Truncate) > 0:
		err = c.truncate()
	case c.emitReloadStep(unread):
	case len(unread) > 0:
		err = c.readSnapshot(ctx, unread)
	case c.isRepairDue():
		c.beginRepair()
	case !c.loaded && c.hasPassedStart() && !c.owesRepair():
		c.loaded = true
		c.messages = append(c.messages, broker.Message{Loaded: true})
	default:
		err = c.readBinlog(ctx)
	}
	if len(c.messages) > 0 { // they count as sent
		c.failed, err = err, nil
	}
	return c.batches.Filled(c.messages), err
}

// hasPassedStart reports whether the spout has read all changes that precede its connection.
func (c *changes) hasPassedStart() bool {
	return c.sent.compare(c.loadedAt) >= 0 || c.log != nil && c.log.end.compare(c.loadedAt) >= 0
}

// SendsLoaded declares that Receive sets broker.Message.Loaded, after the snapshots and the changes that precede the run.
func (*changes) SendsLoaded() bool { return true }

// mark adds the message for a place that has no tuple.
func (c *changes) mark(at offset) {
	c.sent = &at
	c.group.receive(c.sent, true)
	c.messages = append(c.messages, broker.Message{Place: c.sent, Part: changesPart, Mark: true})
}

// change is what a message says.
type change struct {
	operation string
	timestamp int64
	row, old  record
	copied    bool     // it is a part of a snapshot
	notes     []string // see capture.Step.Notes
}

// send adds the message of a change.
func (c *changes) send(at offset, what change) {
	c.sent = &at
	c.group.receive(c.sent, false)
	m := broker.Message{Place: c.sent, Part: changesPart}
	if m.Extra, m.Err = c.metadataOf(at.table, what); m.Err == nil {
		m.Values = what.row.fields()
	}
	if m.Err == nil && capture.HasNoRow(what.operation) && len(c.fields) > 0 { // the decoder would warn of an object without the fields
		m.Values = make([]any, len(c.fields))
	}
	if m.Values == nil {
		m.Data = what.row.json(c.values.Bool(convert.TagOption))
	}
	if at.Source != nil {
		if edit := at.Source.Reloads.EditOf(what.operation, what.copied); edit.Lacked != nil {
			edit.Amend(c.values, what.row.names, &m)
		}
	}
	c.messages = append(c.messages, m)
}

// origin is what the metadata of a change without an old row depends on.
type origin struct {
	table, operation string
	timestamp        int64
	copied           bool
}

// metadataOf returns the values of the option metadata. Successive changes share them where they can.
func (c *changes) metadataOf(table string, what change) (values []any, err error) {
	from, own := origin{table, what.operation, what.timestamp, what.copied}, what.old.values != nil
	if !own && from == c.lastOrigin {
		return c.lastMetadata, nil
	}
	values = make([]any, len(c.metadata))
	for i, name := range c.metadata {
		switch {
		case name == "operation":
			values[i] = what.operation
		case name == "table":
			values[i] = table
		case name == "timestamp":
			values[i] = what.timestamp
		case name == "server_time_ms":
			if c.replay != nil || !what.copied {
				values[i] = what.timestamp
			}
		case name == "snapshot_row":
			values[i] = what.copied && (c.replay != nil || !c.sent.Source.Reloads.IsDifference(what.operation))
		case name == "unchanged", name == "unchanged_columns":
			notes := []any{}
			for _, note := range what.notes {
				notes = append(notes, note)
			}
			values[i] = notes
		case !own:
		case name == "old":
			values[i], err = what.old.decoded(table, c.values.Bool(convert.TagOption))
		case what.operation == broker.Truncate:
			values[i] = what.old.values[0]
		}
	}
	if !own {
		c.lastOrigin, c.lastMetadata = from, values
	}
	return values, err
}

// Settle implements broker.Client.
func (c *changes) Settle(ctx context.Context, handled []fmt.Stringer) error {
	c.endStalledSnapshot(ctx)
	if c.group == nil {
		return nil
	}
	return c.group.settle(ctx, handled)
}

func (c *changes) disconnect() {
	c.db.quit()
	if c.log != nil {
		c.log.close()
	}
	c.db, c.log, c.snapshot = nil, nil, nil
}

// Close implements broker.Client.
func (c *changes) Close() error {
	if c.disconnect(); c.group != nil {
		c.group.db.quit()
	}
	return nil
}
