package postgres

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"log/slog"
	"maps"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// job plays the host of a spout postgres_changes, whose tables are in a schema of its own.
type job struct {
	*testing.T
	conn        *pgconn.PgConn
	name        string // of the schema and the slot
	component   string // "": the usual one
	options     map[string]any
	offsets     connectortest.Positions
	checkpoints uint64
	spout       gstorm.Spout    // nil: it does not run
	log         strings.Builder // read it only while the spout does not run
	lastRow     map[string]any
}

func newJob(t *testing.T, s connectortest.Server, schema string, tables ...string) *job {
	name := fmt.Sprintf("s%x", crc32.ChecksumIEEE([]byte(t.Name())))
	url := at(s.Address) + "?search_path=" + name
	conn, err := connect(t.Context(), url)
	if err != nil {
		t.Fatal(err)
	}
	j := &job{T: t, conn: conn, name: name, offsets: connectortest.Positions{},
		options: map[string]any{"url": url, "tables": tables, "group": name, "start": "first", "metadata": []string{"operation", "table"}}}
	j.sql("CREATE SCHEMA SELF; " + schema)
	return j
}

// sql runs each text as a transaction. SELF stands for the job's name.
func (j *job) sql(texts ...string) (rows [][][]byte) {
	j.Helper()
	for _, text := range texts {
		rows = run(j.T, j.conn, strings.ReplaceAll(text, "SELF", j.name))
	}
	return rows
}

func (j *job) start(config gstorm.Config) {
	j.stop()
	task := connectortest.Task(j.T, 0, 1)
	task.Commits, task.Config, task.Component = true, config, cmp.Or(j.component, task.Component)
	task.Logger = slog.New(slog.NewMultiHandler(task.Logger.Handler(), slog.NewTextHandler(&j.log, nil)))
	j.spout = connectortest.NewSpout(j.T, changesDefinition(), j.options)
	j.spout.(interface{ CountCheckpoints(func() (uint64, uint64)) }).CountCheckpoints(func() (uint64, uint64) { return j.checkpoints, j.checkpoints })
	if err := j.offsets.OpenAs(j.T, j.spout, task); err != nil {
		j.Fatal(err)
	}
}

func (j *job) stop() {
	if j.spout != nil {
		connectortest.Close(j.T, j.spout)
		j.spout = nil
	}
	for len(j.sql("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'SELF' AND active")) > 0 {
		runtime.Gosched()
	}
}

func (j *job) end() {
	j.stop()
	j.sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'SELF'")
	disconnect(j.conn)
}

// next returns the next change as its operation, table and id; "" if done is true before. A checkpoint follows each call of the spout.
func (j *job) next(done func() bool) (string, error) {
	for begin := time.Now(); done == nil || !done(); {
		var r connectortest.Recorder
		if err := j.spout.Next(j.Context(), gstorm.NewSpoutCollector(&r)); err != nil {
			return "", err
		}
		j.offsets.Add(j.T, j.spout)
		j.checkpoints++
		if emitted := r.Emitted(); len(emitted) > 0 {
			j.spout.(gstorm.Acknowledger).Ack(emitted[0].ID)
			values := emitted[0].Values
			id := values[0]
			if row, ok := id.(map[string]any); ok {
				id, j.lastRow = row["id"], row
			}
			return strings.TrimSuffix(fmt.Sprintf("%v %v %v", values[len(values)-2], values[len(values)-1], id), " <nil>"), nil
		}
		if time.Since(begin) > time.Minute {
			j.Fatal("the spout neither emits nor stops")
		}
	}
	return "", nil
}

func (j *job) emits(changes ...string) {
	j.Helper()
	for _, want := range changes {
		if got, err := j.next(nil); got != want {
			j.Fatalf("got %q, %v; want %q", got, err, want)
		}
	}
}

// stops checks that the spout stops before its next change, and again after a restart.
func (j *job) stops(want string) {
	j.Helper()
	for range 2 {
		if j.spout == nil {
			j.start(nil)
		}
		if got, err := j.next(nil); err == nil || !strings.Contains(err.Error(), want) {
			j.Fatalf("got %q, %v; want an error with %q", got, err, want)
		}
		j.stop()
	}
}

func resnapshot(tables ...string) gstorm.Config { return gstorm.Config{gstorm.Resnapshot: tables} }

const (
	plainTable  = "CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE t (id int PRIMARY KEY, n numeric(5, 2) DEFAULT 1.25, v varchar(5) DEFAULT 'a', m mood DEFAULT 'ok')"
	partedTable = `CREATE TABLE t (id int PRIMARY KEY) PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (5);
		CREATE TABLE high PARTITION OF t FOR VALUES FROM (5) TO (10); CREATE TABLE spare PARTITION OF t FOR VALUES FROM (10) TO (20); CREATE TABLE loose (LIKE t)`
	attachLoose = "ALTER TABLE t ATTACH PARTITION loose FOR VALUES FROM (20) TO (30)"
	swap        = "CREATE TABLE u (LIKE t INCLUDING ALL); INSERT INTO u TABLE t; ALTER TABLE t RENAME TO former; ALTER TABLE u RENAME TO t; TRUNCATE former"
)

// streaming returns a job that has emitted the snapshot of the table t, with the row 1, and the row 2 from the log.
func streaming(t *testing.T, s connectortest.Server, schema string) *job {
	j := newJob(t, s, schema+"; INSERT INTO t VALUES (1)", "t")
	j.start(nil)
	for _, row := range j.sql("SELECT id FROM t ORDER BY id") {
		j.emits("insert t " + string(row[0]))
	}
	j.sql("INSERT INTO t VALUES (2)")
	j.emits("insert t 2")
	return j
}

func TestTheSourceChanges(t *testing.T) {
	_, s := server(t)
	t.Run("drift stops the spout until a new snapshot", func(t *testing.T) { testDrift(t, s) })
	t.Run("harmless DDL stops nothing", func(t *testing.T) { testHarmlessColumns(t, s) })
	t.Run("empty partitions stop nothing", func(t *testing.T) { testHarmlessPartitions(t, s) })
	t.Run("a spout says when it is loaded", func(t *testing.T) { testLoaded(t, s) })
	t.Run("a replay has the rows up to the cut", func(t *testing.T) { testReplay(t, s) })
	t.Run("a replay and the later changes converge", func(t *testing.T) { testReplayConverges(t, s) })
	t.Run("rows have their declared key", func(t *testing.T) { testDeclaredKey(t, s) })
	t.Run("tables of one name stay whole", func(t *testing.T) { testNamesakes(t, s) })
	t.Run("a snapshot follows the publication", func(t *testing.T) { testPublishedRows(t, s) })
	t.Run("a table is altered at the start", func(t *testing.T) { testAlteredAtTheStart(t, s) })
	t.Run("an update shows that a partition has rows", func(t *testing.T) { testUpdatedPartition(t, s) })
	t.Run("a loss is accepted", func(t *testing.T) { testAcceptedSwap(t, s) })
	t.Run("a refresh repeats no change of the snapshot before it", func(t *testing.T) { testRefreshAfterSnapshot(t, s) })
	t.Run("older state keeps the padding of its keys", func(t *testing.T) { testPaddedState(t, s) })
	t.Run("fields are never null silently", func(t *testing.T) { testFields(t, s) })
	t.Run("the publication blocks no writes", func(t *testing.T) { testGeneratedColumns(t, s) })
	t.Run("foreign keys hold", func(t *testing.T) { testParentsFirst(t, s) })
	t.Run("the offset is in the server's history", func(t *testing.T) { testHistory(t, s) })
	t.Run("settings and widths do not change rows", func(t *testing.T) { testSettings(t, s) })
	t.Run("the spouts of a job share a slot", func(t *testing.T) { testSharing(t, s) })
	t.Run("a slot has an owner", func(t *testing.T) { testOwner(t, s) })
	t.Run("row-level security hides and blocks nothing", func(t *testing.T) { testPolicies(t, s) })
	t.Run("a paused spout measures its slot", func(t *testing.T) { testRetention(t, s) })
	t.Run("a stalled spout lets the server give up its slot", func(t *testing.T) { testLostSlotRetention(t, s) })
}

func testDrift(t *testing.T, s connectortest.Server) {
	for _, c := range []struct{ schema, ddl, want string }{
		{plainTable, swap, "another table has its name"},
		{plainTable, "DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY)", "--resnapshot t"},
		{plainTable, "ALTER PUBLICATION SELF DROP TABLE t; DELETE FROM t; ALTER PUBLICATION SELF ADD TABLE t", "removed from the publication"},
		{plainTable, "ALTER PUBLICATION SELF SET (publish = 'insert, update')", "no longer has the operation delete"},
		{plainTable, "DROP PUBLICATION SELF; DELETE FROM t; CREATE PUBLICATION SELF FOR TABLE t", "--resnapshot t"},
		{plainTable, "ALTER TABLE t RENAME v TO w", "v was renamed to w"},
		{plainTable, "ALTER TABLE t ADD x int; UPDATE t SET x = 1; ALTER TABLE t RENAME x TO y", "x has had its name only"},
		{plainTable, "ALTER TABLE t ADD x int; UPDATE t SET x = 1; ALTER TABLE t DROP x, ADD x int", "x may have been dropped and added again"},
		{plainTable, "ALTER TABLE t ADD w int DEFAULT 1", "w was added with a default"},
		{plainTable, "ALTER TABLE t ADD s serial", "s was added with a default"},
		{plainTable, "ALTER TABLE t DROP m, ADD m mood", "m was dropped and added again"},
		{plainTable, "ALTER TABLE t ALTER n TYPE numeric(9, 1)", "n was converted"},
		{plainTable, "ALTER TABLE t ALTER v TYPE varchar(5) USING upper(v)", "v was rewritten"},
		{plainTable, "ALTER TYPE mood RENAME VALUE 'ok' TO 'fine'; CREATE INDEX ON t (m)", "m has an enum"},
		{plainTable, "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id, v)", "its key has changed"},
		{plainTable, "CREATE TABLE child (PRIMARY KEY (id)) INHERITS (t); INSERT INTO child VALUES (3)", "child inherits from it"},
		{partedTable, "ALTER TABLE low SET UNLOGGED; UPDATE low SET id = 3 WHERE id = 2; ALTER TABLE low SET LOGGED", "low has been UNLOGGED"},
		{partedTable, "ALTER TABLE spare SET UNLOGGED", "spare has been UNLOGGED"},
		{"CREATE TABLE t (id int PRIMARY KEY DEFERRABLE); ALTER TABLE t REPLICA IDENTITY FULL", "UPDATE t SET id = id + 1", "deferrable primary key"},
		{partedTable, "ALTER TABLE t DETACH PARTITION low", "low had rows"},
		{partedTable + "; INSERT INTO t VALUES (6)", "TRUNCATE high", "high was truncated"},
		{partedTable, "INSERT INTO t VALUES (11); DROP TABLE spare", "spare had rows"},
		{partedTable, "INSERT INTO loose VALUES (21); " + attachLoose, "loose was attached"},
		{partedTable + "; INSERT INTO loose VALUES (21)", attachLoose, "attached with rows"},
	} {
		t.Run(c.want, func(t *testing.T) {
			j := streaming(t, s, c.schema)
			defer j.end()
			j.sql(c.ddl, "INSERT INTO t VALUES (7)")
			j.stops(c.want)
			j.start(resnapshot("t"))
			j.emits("truncate t")
			for _, row := range j.sql("SELECT id FROM t ORDER BY id") {
				j.emits("insert t " + string(row[0]))
			}
			j.sql("DELETE FROM t WHERE id = 7")
			j.emits("delete t 7")
		})
	}
}

func testHarmlessColumns(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, plainTable)
	defer j.end()
	ddl := []string{
		"ALTER TABLE t ADD w int; ALTER TABLE t ALTER w SET DEFAULT 3", "CREATE INDEX ON t (v)", "VACUUM FULL t", "ALTER TABLE t DROP w", "ALTER TYPE mood ADD VALUE 'sad'",
		"ALTER TABLE t ALTER id TYPE bigint, ALTER v TYPE text, ALTER n TYPE numeric(9, 3), ALTER m SET NOT NULL", "ALTER TABLE t REPLICA IDENTITY FULL",
		"ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id)", "CLUSTER t USING t_pkey",
	}
	for _, statement := range ddl {
		j.sql(statement, "UPDATE t SET v = 'b' WHERE id = 1")
		j.emits("update t 1")
	}
	j.stop()
	j.sql("ALTER TABLE t ADD x int", "UPDATE t SET x = 1 WHERE id = 2", "ALTER TABLE t ALTER v SET NOT NULL", "VACUUM FULL t")
	j.start(nil)
	j.emits("update t 2")
	j.sql("TRUNCATE t; INSERT INTO t VALUES (3)")
	j.emits("truncate t", "insert t 3")
}

func testDeclaredKey(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, plainTable)
	defer j.end()
	j.options["primary_key"] = "v"
	j.start(nil)
	j.sql("DELETE FROM t WHERE id = 2")
	j.stops("REPLICA IDENTITY FULL")
	j.sql("ALTER TABLE t REPLICA IDENTITY FULL")
	j.start(resnapshot("t"))
	j.emits("truncate t", "insert t 1")
	j.sql("UPDATE t SET n = 0", "UPDATE t SET v = 'b'", "CREATE UNIQUE INDEX other ON t (v); ALTER TABLE t ALTER v SET NOT NULL")
	j.emits("update t 1", "delete t 1", "update t 1")
	j.sql("ALTER TABLE t REPLICA IDENTITY USING INDEX other")
	j.stops("its key has changed")
}

// A truncate empties the copy of all tables of its name.
func testNamesakes(t *testing.T, s connectortest.Server) {
	j := newJob(t, s, "CREATE TABLE t (id int PRIMARY KEY); CREATE SCHEMA shard; CREATE TABLE shard.t (id int PRIMARY KEY); INSERT INTO t VALUES (1); INSERT INTO shard.t VALUES (2)", "t", "shard.t")
	defer j.end()
	j.start(nil)
	j.emits("insert t 1", "insert t 2")
	j.sql("TRUNCATE shard.t; INSERT INTO shard.t VALUES (3)")
	j.stops("another table of the same name")
	j.start(resnapshot("shard.t"))
	j.emits("truncate t", "truncate t", "insert t 1", "insert t 3")
}

// A column that is added while the spout connects is in the snapshot.
func testAlteredAtTheStart(t *testing.T, s connectortest.Server) {
	j := newJob(t, s, "CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)", "t")
	defer j.end()
	c := &changes{values: catalog.Values{"url": j.options["url"], "tables": []string{"t"}, "start": "first", "group": j.name}, task: connectortest.Task(t, 0, 1), db: j.conn, source: &source{}}
	if err := errors.Join(c.assignSlot(t.Context()), c.describeTables(t.Context())); err != nil {
		t.Fatal(err)
	}
	j.sql("ALTER TABLE t ADD n int DEFAULT 7")
	if err := c.resume(t.Context()); err != nil {
		t.Fatal(err)
	}
	rows, err := c.readSnapshot(t.Context(), c.tables)
	if err != nil || string(rows[0].Data) != `{"id":1,"n":7}` {
		t.Errorf("the snapshot is %v, %v; want the new column", rows, err)
	}
}

func testPublishedRows(t *testing.T, s connectortest.Server) {
	j := newJob(t, s, "CREATE TABLE t (id int PRIMARY KEY, hidden text); INSERT INTO t VALUES (1, 'a'), (2, 'b'); CREATE TABLE u (id int PRIMARY KEY); CREATE PUBLICATION SELF FOR TABLE t (id) WHERE (id > 1), u", "t")
	defer j.end()
	j.start(nil)
	if got := fmt.Sprint(take(t, j.spout, first(1))); got != "[[map[id:2] insert t]]" {
		t.Errorf("the snapshot begins with %s, want only what is published", got)
	}
	if tables := j.sql("SELECT 1 FROM pg_publication_tables WHERE pubname = 'SELF'"); len(tables) != 2 {
		t.Errorf("the user's publication has %d tables, want both", len(tables))
	}
}

func testHarmlessPartitions(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, partedTable)
	defer j.end()
	j.stop()
	j.sql("DROP TABLE spare", attachLoose, "INSERT INTO t VALUES (21)", "CREATE TABLE fresh PARTITION OF t DEFAULT; INSERT INTO t VALUES (31)", "ALTER TABLE low RENAME TO lowest")
	j.start(nil)
	j.emits("insert t 21", "insert t 31")
	j.sql("DROP TABLE high", "DELETE FROM t WHERE id = 1")
	j.emits("delete t 1")
	j.sql("DROP TABLE fresh")
	j.stops("fresh had rows")
}

// A row that is updated before the spout has seen its partition arrives as that update.
func testUpdatedPartition(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, partedTable+"; INSERT INTO loose VALUES (21)")
	defer j.end()
	j.stop()
	j.sql(attachLoose, "UPDATE t SET id = id WHERE id = 21")
	j.start(nil)
	j.emits("update t 21")
	j.sql("ALTER TABLE t DETACH PARTITION loose")
	j.stops("loose had rows")
}

func testAcceptedSwap(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, plainTable)
	defer j.end()
	j.stop()
	j.sql("INSERT INTO t VALUES (3)", swap)
	j.start(gstorm.Config{gstorm.AcceptLoss: true})
	j.emits("insert t 3")
	j.sql("INSERT INTO t VALUES (4)")
	j.start(nil)
	j.emits("insert t 4")
}

func testFields(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, plainTable+"; ALTER TABLE t ADD twice int GENERATED ALWAYS AS (id * 2) STORED")
	defer j.end()
	j.stop()
	for field, want := range map[string]string{"twice": "twice of table t is generated", "typo": `table t has no column "typo"`} {
		j.options["fields"] = []string{"id", field}
		j.stops(want)
	}
	j.options["fields"] = []string{"id", "v"}
	j.sql("ALTER TABLE t RENAME n TO k; ALTER TABLE t ADD w int DEFAULT 1; INSERT INTO t VALUES (3)", "ALTER TABLE t RENAME v TO u; INSERT INTO t VALUES (4); ALTER TABLE t RENAME u TO v")
	j.start(nil)
	j.emits("insert t 3", "insert t 4")
	j.sql("ALTER TABLE t RENAME v TO u; ALTER TABLE t RENAME k TO l; INSERT INTO t VALUES (5); ALTER TABLE t RENAME u TO v; ALTER TABLE t RENAME l TO k")
	j.emits("insert t 5")
	j.stop()
	j.sql("ALTER TABLE t RENAME v TO u; ALTER TABLE t ADD passing text; INSERT INTO t VALUES (6); ALTER TABLE t RENAME u TO v; ALTER TABLE t DROP passing")
	j.stops("changes lack the column v")
}

func testParentsFirst(t *testing.T, s connectortest.Server) {
	j := newJob(t, s, `CREATE TABLE users (id int PRIMARY KEY); CREATE TABLE orders (id int PRIMARY KEY REFERENCES users); CREATE TABLE items (id int PRIMARY KEY REFERENCES orders)`, "items", "orders", "users")
	defer j.end()
	add := func(id int) {
		j.sql(fmt.Sprintf("INSERT INTO users VALUES (%d); INSERT INTO orders VALUES (%[1]d); INSERT INTO items VALUES (%[1]d)", id))
	}
	add(2)
	j.start(nil)
	j.emits("insert users 2", "insert orders 2", "insert items 2")
	j.stop()
	add(3)
	j.start(resnapshot("orders"))
	j.emits("truncate items")
	j.start(nil)
	j.emits("truncate orders", "insert users 3", "insert orders 2")
	j.stop()
	add(1)
	add(4)
	j.start(resnapshot("orders"))
	j.emits("insert users 1", "insert orders 1", "insert users 4", "insert orders 3", "insert orders 4", "insert items 1", "insert items 2", "insert items 3", "insert items 4")
	j.sql("TRUNCATE users CASCADE")
	j.emits("truncate items", "truncate orders", "truncate users")
}

func testHistory(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, plainTable)
	defer j.end()
	older := maps.Clone(j.offsets)
	j.sql("SELECT pg_copy_logical_replication_slot('SELF', 'behind')", "INSERT INTO t VALUES (3)")
	j.emits("insert t 3")
	end := j.sql("CREATE TABLE other ()", "SELECT pg_current_wal_flush_lsn()")[0][0]
	passed := func() bool {
		return len(j.sql(fmt.Sprintf("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'SELF' AND confirmed_flush_lsn >= '%s'", end))) > 0
	}
	if got, err := j.next(passed); got != "" || err != nil {
		t.Fatal(got, err)
	}
	j.stop()
	current := j.offsets[changesPart]
	j.offsets = older
	j.stops("the state is older than the slot")

	// A crash sets the slot back. So does a restore, but then the log has other transactions.
	j.sql("SELECT pg_drop_replication_slot('SELF')", "SELECT pg_copy_logical_replication_slot('behind', 'SELF')", "INSERT INTO t VALUES (4)")
	var stored offset
	for _, edit := range []func(){
		func() { stored.At -= 8 }, func() { stored.Committed++ }, func() { stored.Read += 1 << 40 }, func() { stored.Source.Timeline++ }, func() { stored.Source.System = "1" },
	} {
		if err := json.Unmarshal(current, &stored); err != nil {
			t.Fatal(err)
		}
		edit()
		j.offsets[changesPart], _ = json.Marshal(stored) // it was just decoded
		j.stops("--resnapshot t")
	}
	j.offsets[changesPart] = current
	j.start(nil)
	j.emits("insert t 4")
	j.stop()

	if err := json.Unmarshal(j.offsets[changesPart], &stored); err != nil {
		t.Fatal(err)
	}
	j.offsets[changesPart] = fmt.Appendf(nil, `{"at":%d,"number":1,"snapshot":[{"table":"%s.t"}]}`, uint64(stored.At), j.name) // format 1
	j.sql("INSERT INTO t VALUES (5)")
	j.start(nil)
	j.emits("insert t 5")
}

func testSettings(t *testing.T, s connectortest.Server) {
	const insert = `INSERT INTO t SELECT i, '-1 day -2 hours', 0.1::float8 + 0.2, '\x00ff', '[2026-03-02,)', repeat('x', 1000000) FROM generate_series(%d, %d) i`
	j := newJob(t, s, `CREATE TABLE t (id int PRIMARY KEY, span interval, f float8, raw bytea, days daterange, wide text);
		ALTER ROLE app SET IntervalStyle = sql_standard; ALTER ROLE app SET extra_float_digits = -3; ALTER ROLE app SET bytea_output = escape; ALTER ROLE app SET DateStyle = German;`+fmt.Sprintf(insert, 1, 7), "t")
	defer j.end()
	defer j.sql("ALTER ROLE app RESET ALL")
	j.options["fields"] = []string{"id", "span", "f", "raw", "days"}
	j.start(nil)
	rows := take(t, j.spout, first(7))
	j.sql(fmt.Sprintf(insert, 8, 10))
	rows = append(rows, take(t, j.spout, first(3))...)
	polling := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": j.options["url"], "table": "t", "fields": j.options["fields"]})
	connectortest.Open(t, polling)
	defer connectortest.Close(t, polling)
	for i, row := range append(rows, take(t, polling, first(10))...) {
		if got, want := fmt.Sprint(row[:5]), fmt.Sprintf(`[%d -1 days -02:00:00 0.30000000000000004 \x00ff [2026-03-02,)]`, i%10+1); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func testRetention(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, plainTable)
	defer j.end()
	j.stop()
	j.sql("INSERT INTO t SELECT generate_series(3, 20000)")
	paused := connectortest.NewSpout(t, changesDefinition(), j.options) // the host never calls Next
	task := connectortest.Task(t, 0, 1)
	task.Commits = true
	if err := j.offsets.OpenAs(t, paused, task); err != nil {
		t.Fatal(err)
	}
	defer connectortest.Close(t, paused)
	metrics := task.Metrics.(*connectortest.Metrics)
	for look := time.Tick(10 * time.Millisecond); metrics.Value("retained_bytes_limit") == nil; {
		<-look
	}
	if retained, limit := metrics.Value("retained_bytes").(int64), metrics.Value("retained_bytes_limit"); retained < 1<<20 || limit != int64(-1) {
		t.Errorf("the slot retains %d bytes of %v; want over a megabyte, and no limit", retained, limit)
	}
}

// testLostSlotRetention must be the last test of its server, because it invalidates all slots.
func testLostSlotRetention(t *testing.T, s connectortest.Server) {
	j := streaming(t, s, plainTable)
	defer j.end()
	j.sql("INSERT INTO t SELECT generate_series(3, 100000)") // more than the spout reads ahead
	j.sql("ALTER SYSTEM SET max_slot_wal_keep_size = '1MB'", "SELECT pg_reload_conf()")
	for range 2 {
		j.sql("INSERT INTO t SELECT max(id) + 1 FROM t", "SELECT pg_switch_wal()")
	}
	look, limit := time.Tick(50*time.Millisecond), time.After(45*time.Second)
	for len(j.sql("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'SELF' AND active")) > 0 {
		select {
		case <-look:
		case <-limit:
			t.Fatal("the spout keeps a connection that can block the server's checkpoints")
		}
	}
	var lost [][][]byte
	for len(lost) == 0 {
		j.sql("INSERT INTO t SELECT max(id) + 1 FROM t", "SELECT pg_switch_wal()", "CHECKPOINT")
		lost = j.sql("SELECT slot_name FROM pg_replication_slots WHERE wal_status = 'lost' AND slot_name = 'SELF'")
	}
	metrics := connectortest.Task(t, 0, 1).Metrics.(*connectortest.Metrics)
	meter := slotMeter{url: j.options["url"].(string), slot: string(lost[0][0]), metrics: metrics}
	if err := meter.measure(t.Context()); err != nil {
		t.Fatal(err)
	}
	disconnect(meter.conn)
	if retained := metrics.Value("retained_bytes").(int64); retained <= 1<<20 {
		t.Errorf("a lost slot reports %d bytes, which would end its alert", retained)
	}
}

func testRefreshAfterSnapshot(t *testing.T, s connectortest.Server) {
	j := newJob(t, s, plainTable+"; INSERT INTO t VALUES (1)", "t")
	defer j.end()
	j.options["new_snapshot"] = "difference"
	j.start(nil)
	j.emits("insert t 1")
	j.sql("INSERT INTO t VALUES (2)")
	j.emits("insert t 2")
	j.stop()
	j.sql("INSERT INTO t VALUES (3)", "UPDATE t SET id = 4 WHERE id = 3")
	j.start(resnapshot("t"))
	j.emits("reload_mark t", "reload t 1", "reload t 2", "reload t 4", "reload_sweep t")
	j.stop()
	j.sql("ALTER TABLE t ADD flag int DEFAULT 1", "INSERT INTO t VALUES (5)")
	j.start(nil)
	j.emits("insert t 5", "reload t 1") // and none of the changes that the snapshot has had
}
