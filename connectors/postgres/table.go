package postgres

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/postgres/internal/highwater"
	"github.com/gstorm/gstorm/connectors/postgres/internal/horizon"
	past "github.com/gstorm/gstorm/internal/model/history"
)

const (
	// atOnce is how many rows are read at once.
	atOnce = 1000
	// soon is the wait between two looks while the table may be incomplete.
	soon = 50 * time.Millisecond
)

// row is a row of a table, by its key.
type row struct{ table, key string }

// String implements fmt.Stringer.
func (r row) String() string { return fmt.Sprintf("table %s, row %s", r.table, r.key) }

// table reads the new rows of a table. It implements broker.Log.
type table struct {
	broker.GroupStart
	values   catalog.Values
	reader   *pgconn.PgConn
	begun    bool // it is known where to go on
	sought   bool // by Seek
	mark     bool // Receive has to say where it begins
	uuids    bool // the keys are UUIDs
	unpadded bool // see dropPadding
	pages    pager
	primary  primaryCheck
	loaded   bool // Receive has said so
	advanced bool // complete has grown in this run
	horizon.Horizon
	last     string // key of the last row that was read; empty: none
	complete string // key up to which the table is complete; empty: it has no rows

	task          *gstorm.TaskContext
	sequence      string // of the key; "": it has none
	highWater     highwater.Mark
	drift         highwater.Drift
	witness       highwater.Witness
	warnedOfLower bool      // see checkSequence
	isMarkChecked bool      // see checkMark; in this connection
	warnAt        time.Time // see warnOfBlockers; zero: no row waits

	offset groupOffset

	mu   sync.Mutex // guards rows
	rows broker.Sequence[string]
}

// StartsOver is the result of broker.Spout.StartsOver.
func (t *table) StartsOver(task *gstorm.TaskContext) bool { return broker.Groupless(t.values, task) }

// Connect implements broker.Client.
func (t *table) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	if task.Tasks > 1 {
		return broker.Permanent(errors.New("only one task can read a table: set the component's parallelism to 1"))
	}
	disconnect(t.reader)
	t.task, t.isMarkChecked = task, false
	var err error
	if t.reader, err = connect(ctx, t.values.Text("url")); err != nil {
		return err
	}
	if err := t.primary.run(ctx, t.reader); err != nil || t.begun {
		return err
	}
	t.pages.rowSecurity = askedRowSecurity(t.values.Text("url"))
	if err = t.checkKey(ctx); err == nil {
		err = t.begin(ctx, task)
	}
	t.begun, t.mark = err == nil, task.Commits
	return err
}

// Position implements broker.Log.
func (t *table) Position(at fmt.Stringer) any {
	if t.unpadded {
		return unpaddedOffset{Format: 2, Key: at.(row).key}
	}
	return at.(row).key
}

// Seek implements broker.Log.
func (t *table) Seek(positions map[string]json.RawMessage) (err error) {
	var into any = &t.last
	if t.unpadded = bytes.HasPrefix(positions[t.values.Text("table")], []byte("{")); t.unpadded {
		into = &struct{ Key *string }{&t.last}
	}
	if t.sought, err = broker.ReadPosition(positions, t.values.Text("table"), into); t.last != "" {
		t.rows.Receive(t.last) // the group may not have been told
		t.rows.Handle(t.last)
	}
	return err
}

// checkKey returns an error if rows could be skipped, because keys do not grow in the order in which they are taken.
func (t *table) checkKey(ctx context.Context) error {
	name, key := t.values.Text("table"), t.values.Text("key")
	found, err := one(ctx, t.reader, `SELECT a.atttypid = 'uuid'::regtype, pg_get_expr(d.adbin, d.adrelid), s.seqrelid::regclass, s.seqcache > 1, s.seqincrement < 0 OR s.seqcycle,
			format_type(a.atttypid, a.atttypmod) ||
			coalesce((SELECT format(' COLLATE %s.%I', collnamespace::regnamespace, collname) FROM pg_collation WHERE oid = a.attcollation), '')
		FROM pg_index i JOIN pg_attribute a ON a.attrelid = i.indrelid AND a.attnum = i.indkey[0]
		LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
		LEFT JOIN pg_sequence s ON s.seqrelid = pg_get_serial_sequence(a.attrelid::regclass::text, a.attname)::regclass
			OR s.seqrelid IN (SELECT refobjid FROM pg_depend WHERE classid = 'pg_attrdef'::regclass AND objid = d.oid)
		WHERE i.indrelid = $1::regclass AND i.indisunique AND i.indnkeyatts = 1 AND i.indpred IS NULL AND a.attname = $2`, quote(name), key)
	why := ""
	switch {
	case err != nil:
		return err
	case found == nil:
		return broker.Permanent(fmt.Errorf("option key: table %s has no column %q with a unique index", name, key))
	case isTrue(found[3]):
		why = fmt.Sprintf("each session caches values of its sequence: run ALTER SEQUENCE %s CACHE 1", found[2])
	case isTrue(found[4]):
		why = fmt.Sprintf("its sequence %s counts down or cycles: choose another column", found[2])
	case isTrue(found[0]):
		t.uuids = true
		if randomUUID.Match(found[1]) {
			why = unorderedUUIDs
		}
	}
	t.sequence, t.highWater.KeyType = string(found[2]), string(found[5])
	return t.refuse(why)
}

// randomUUID matches the default of a column whose UUIDs have no order.
var randomUUID = regexp.MustCompile(`gen_random_uuid|uuid_generate_v[1-5]|uuidv4`)

const unorderedUUIDs = "its UUIDs do not grow, as those of version 7 do: choose another column"

// refuse returns the error for a key by which rows would be skipped; nil if there is no reason.
func (t *table) refuse(why string) error {
	if why == "" {
		return nil
	}
	return broker.Permanent(fmt.Errorf("option key: rows of table %s would be skipped by its column %q, because %s, or use the spout postgres_changes", t.values.Text("table"), t.values.Text("key"), why))
}

func isTrue(value []byte) bool { return string(value) == "t" }

// begin finds where to go on.
func (t *table) begin(ctx context.Context, task *gstorm.TaskContext) (err error) {
	stored, known := "", false
	if t.StartsOver(task) {
		task.Logger.Warn("the query waits for new rows until you stop it, and misses updates and deletes: to read the current rows and finish, give the table 'once' = 'true'")
	} else if stored, known, err = t.offset.open(ctx, t.reader, task, t.values.Text("url"), broker.Group(t.values, task)); err != nil {
		return err
	}
	name, err := one(ctx, t.reader, `SELECT relnamespace::regnamespace || '.' || relname FROM pg_class WHERE oid = $1::regclass`, quote(t.values.Text("table")))
	if err != nil {
		return err
	}
	if err := t.offset.claim(ctx, t.reader, fmt.Sprintf("table %s by %s", name[0], t.values.Text("key"))); err != nil {
		return err
	}
	t.highWater.Group = t.offset.group
	t.witness = highwater.Witness{Group: t.offset.group, Table: quote(t.values.Text("table")), Key: quoteAll(t.values.Text("key")), Sequence: t.sequence}
	t.drift = highwater.Drift{Group: t.offset.group, Table: t.witness.Table, Sequence: t.sequence, Fields: t.values.Texts("fields")}
	if !t.sought {
		padded, err := paddedColumns(ctx, t.reader, quote(t.values.Text("table")))
		if err != nil {
			return err
		}
		t.unpadded = len(padded) > 0
	}
	switch {
	case t.sought, t.WasReset(t.values.Text("table")):
	case known:
		t.last = stored
		err = t.warnOfSkipped(ctx, task)
	case t.values.Text("start") == startNew:
		if t.last, err = t.highest(ctx); err == nil {
			err = t.offset.store(ctx, t.last)
		}
	}
	t.complete = t.last
	return err
}

// mostCounted limits how many rows warnOfSkipped counts, so that a large table does not delay the start.
const mostCounted = "100000"

// warnOfSkipped logs how many rows precede the offset of the group, if state lacks them.
func (t *table) warnOfSkipped(ctx context.Context, task *gstorm.TaskContext) error {
	if t.last == "" || !t.LacksHistory(task) {
		return nil
	}
	query := fmt.Sprintf("SELECT count(*) FROM (SELECT FROM %s WHERE %s <= $1 LIMIT %s) r", quote(t.values.Text("table")), quoteAll(t.values.Text("key")), mostCounted)
	found, err := one(ctx, t.reader, query, t.last)
	if err != nil {
		return err
	}
	switch rows := string(found[0]); rows {
	case "0":
	case mostCounted:
		broker.WarnOfSkipped(task, t.offset.group, "at least "+rows+" rows")
	default:
		broker.WarnOfSkipped(task, t.offset.group, rows+" rows")
	}
	return nil
}

// highest returns the highest visible key; empty: there are no rows.
func (t *table) highest(ctx context.Context) (string, error) {
	top, name := pager{limit: 1, rowSecurity: t.pages.rowSecurity}, quote(t.values.Text("table"))
	rows, _, err := top.read(ctx, t.reader, name, fmt.Sprintf(`SELECT r.%[1]s::text FROM %[2]s r WHERE r.%[1]s IS NOT NULL ORDER BY r.%[1]s DESC`, quoteAll(t.values.Text("key")), name))
	t.pages.rowSecurity = top.rowSecurity
	if len(rows) == 0 {
		return "", err
	}
	found := rows[0]
	if t.uuids && strings.ContainsRune("1345", rune(found[0][len("xxxxxxxx-xxxx-")])) { // the version
		return "", t.refuse(unorderedUUIDs)
	}
	return string(found[0]), nil
}

// Receive implements broker.Client.
func (t *table) Receive(ctx context.Context) ([]broker.Message, error) {
	if t.mark {
		t.mark = false
		name := t.values.Text("table")
		return []broker.Message{{Place: row{name, t.last}, Part: name, Mark: true}}, nil
	}
	if err := t.offset.check(); err != nil {
		return nil, err
	}
	if t.last == t.complete {
		highest, err := t.highest(ctx)
		if err != nil {
			return nil, err
		}
		if highest != t.complete && t.last != "" {
			if rewound, err := t.checkSequence(ctx, highest); rewound || err != nil {
				return nil, err
			}
		}
		if err := t.checkMark(ctx, highest); err != nil {
			return nil, err
		}
		if !t.loaded && (t.advanced || highest == t.complete || highest == "") {
			t.loaded = true
			return []broker.Message{{Loaded: true}}, nil
		}
		if highest == t.complete || highest == "" {
			return nil, broker.Wait(ctx, t.values.Duration("every"))
		}
		if err := t.advance(ctx, highest); err != nil || t.last == t.complete {
			return nil, err
		}
	}
	return t.read(ctx)
}

// advance raises complete towards the highest key, or else waits a moment for the transactions that can still add a lower one.
func (t *table) advance(ctx context.Context, highest string) error {
	writing, err := t.writers(ctx)
	if err != nil {
		return explain(err)
	}
	complete := t.Look(highest, writing)
	if complete == "" || complete == t.complete {
		t.warnOfBlockers(ctx)
		return broker.Wait(ctx, min(soon, t.values.Duration("every")))
	}
	storeMark := t.highWater.Raise
	if startsOver := t.last == ""; startsOver {
		storeMark = t.highWater.Set
	}
	if err := cmp.Or(storeMark(ctx, t.reader, complete), t.witness.Note(ctx, t.reader, complete)); err != nil {
		return explain(err)
	}
	t.complete, t.advanced, t.warnAt, t.isMarkChecked = complete, true, time.Time{}, false
	return nil
}

// writers returns the transactions that may have taken a key. One without a sequence can stem from any other table.
func (t *table) writers(ctx context.Context) ([]string, error) {
	if t.sequence == "" {
		return horizon.Writers(ctx, t.reader)
	}
	return horizon.WritersOf(ctx, t.reader, quote(t.values.Text("table")), t.sequence)
}

// warnOfBlockers names the transactions that new rows have long waited for.
func (t *table) warnOfBlockers(ctx context.Context) {
	const patience, interval = 10 * time.Second, 5 * time.Minute
	if t.warnAt.IsZero() {
		t.warnAt = time.Now().Add(patience)
	}
	if time.Now().Before(t.warnAt) {
		return
	}
	t.warnAt = time.Now().Add(interval)
	blockers, _ := t.Blockers(ctx, t.reader) // the next poll reports an error
	t.task.Logger.Warn("new rows wait for an open transaction, because it could still add a row with a lower key", "table", t.values.Text("table"), "transactions", strings.Join(blockers, "; "))
}

// checkMark returns an error if the table has other rows before the offset than were read, unless the user accepts that. It asks once for
// each connection, and before and after new rows.
func (t *table) checkMark(ctx context.Context, highest string) error {
	isIdle := t.isMarkChecked && highest == t.complete && !t.drift.Trails()
	if hasReadNothing := t.last == ""; isIdle || hasReadNothing {
		return nil
	}
	cause, err := t.whyRewritten(ctx)
	if cause == "" && err == nil {
		err = t.checkDrift(ctx)
	}
	if t.isMarkChecked = err == nil; cause == "" {
		return explain(err)
	}
	what := fmt.Sprintf("table %s was read up to the key %s, and %s: new rows with lower keys can't be told from those that were read", t.values.Text("table"), t.last, cause)
	if err := t.task.Missing(what); err != nil {
		return broker.Permanent(past.Changed(err))
	}
	return explain(cmp.Or(t.highWater.Set(ctx, t.reader, t.last), t.witness.Note(ctx, t.reader, t.last)))
}

// checkDrift returns an error for a change that highwater.Drift reports, unless the user accepts that.
func (t *table) checkDrift(ctx context.Context) error {
	accepts, _ := t.task.Config[gstorm.AcceptLoss].(bool)
	change, err := t.drift.Check(ctx, t.reader, t.last, accepts)
	if change == "" || err != nil {
		return err
	}
	what := fmt.Sprintf("table %s was read up to the key %s, and %s", t.values.Text("table"), t.last, change)
	if !accepts {
		return broker.Permanent(fmt.Errorf("%s. --accept-loss continues all the same", what))
	}
	t.task.Logger.Warn(what + ". The spout continues, because --accept-loss says so")
	return nil
}

// whyRewritten returns a clause for checkMark; "": nothing has happened.
func (t *table) whyRewritten(ctx context.Context) (string, error) {
	lower, err := t.highWater.Below(ctx, t.reader, t.last)
	if err != nil {
		return "", err
	}
	if lower != "" {
		return "the database has gone back to a time when that was " + lower + ", as after a restore", nil
	}
	if isRefilled, err := t.witness.IsRefilled(ctx, t.reader, t.last); !isRefilled {
		return "", err
	}
	return "it has another sequence and other rows now, as after RESTART IDENTITY", nil
}

// checkSequence returns an error if new rows get keys that the offset has passed. If the user accepts that, the spout continues after the
// highest key, and rewound is true. A lower highest key alone says nothing, because rows can be deleted.
func (t *table) checkSequence(ctx context.Context, highest string) (rewound bool, err error) {
	isBelow := func(key string) bool {
		n, _ := strconv.ParseInt(key, 10, 64) // 0 for none
		last, err := strconv.ParseInt(t.last, 10, 64)
		return err == nil && n < last
	}
	if t.sequence == "" || !isBelow(highest) {
		return false, nil
	}
	found, err := one(ctx, t.reader, `SELECT has_sequence_privilege($1::regclass::oid, 'SELECT, USAGE'), last_value FROM pg_class c
		JOIN pg_namespace n ON n.oid = relnamespace JOIN pg_sequences ON schemaname = nspname AND sequencename = relname WHERE c.oid = $1::regclass`, t.sequence)
	if found == nil || !isBelow(string(found[1])) {
		return false, err
	}
	what := fmt.Sprintf("table %s was read up to the key %s", t.values.Text("table"), t.last)
	if maySeeSequence := isTrue(found[0]); !maySeeSequence {
		if !t.warnedOfLower && highest != "" {
			t.warnedOfLower = true
			t.task.Logger.Warn(what + ", and now has only lower ones. If it was restored or restarted, new rows are skipped: to have that checked, run GRANT SELECT ON " + t.sequence)
		}
		return false, nil
	}
	if err := t.task.Missing(what + ", and its sequence has gone back below that, as after a restore or RESTART IDENTITY: the rows that were added since can't be told from those that were read"); err != nil {
		return false, errors.Join(broker.Permanent(past.Changed(err)), t.highWater.Set(ctx, t.reader, cmp.Or(highest, "0"))) // the gap has to outlast a sequence that passes the offset again
	}
	t.last, t.complete, t.Horizon, t.mark = highest, highest, horizon.Horizon{}, t.task.Commits
	t.mu.Lock()
	defer t.mu.Unlock()
	t.rows.Receive(highest)
	t.rows.Handle(highest)
	return true, nil
}

// SendsLoaded declares that Receive sets broker.Message.Loaded.
func (*table) SendsLoaded() bool { return true }

// read reads rows behind the last one.
func (t *table) read(ctx context.Context) ([]broker.Message, error) {
	name, key := t.values.Text("table"), quoteAll(t.values.Text("key"))
	after, parameters := "", []string{t.complete}
	if t.last != "" {
		after, parameters = fmt.Sprintf(" AND %s > $2", key), append(parameters, t.last)
	}
	rows, more, err := t.pages.read(ctx, t.reader, quote(name), fmt.Sprintf("SELECT r.%[1]s::text, row_to_json(r.*)::text FROM %[2]s r WHERE %[1]s <= $1%[3]s ORDER BY r.%[1]s", key, quote(name), after), parameters...)
	if err != nil {
		return nil, err
	}
	if t.unpadded && len(rows) > 0 {
		padded, err := paddedColumns(ctx, t.reader, quote(name)) // a migration may have added one
		if err != nil {
			return nil, err
		}
		for _, r := range rows {
			r[1] = withoutPadding(r[1], padded)
		}
	}
	t.last = t.complete
	if more {
		t.last = string(rows[len(rows)-1][0])
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	messages := make([]broker.Message, len(rows))
	for i, r := range rows {
		t.rows.Receive(string(r[0]))
		messages[i] = broker.Message{Data: r[1], Place: row{name, string(r[0])}, Part: name}
	}
	return messages, nil
}

// Settle implements broker.Client.
func (t *table) Settle(ctx context.Context, handled []fmt.Stringer) error {
	t.mu.Lock()
	for _, at := range handled {
		t.rows.Handle(at.(row).key)
	}
	reached, ok := t.rows.Reached()
	t.mu.Unlock()
	if !ok {
		return nil
	}
	return t.offset.store(ctx, reached)
}

// Close implements broker.Client.
func (t *table) Close() error {
	disconnect(t.reader, t.offset.conn)
	return nil
}
