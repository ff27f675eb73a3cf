package mysql

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// server is a running server. Tests change and read it by its own client.
type server struct {
	connectortest.Server
	client  string
	mariaDB bool
}

func start(t *testing.T) *server {
	t.Helper()
	s := &server{}
	s.Server, s.client = connectortest.MySQL(t, porttest.Address(t))
	s.mariaDB = strings.Contains(s.run(t, "SELECT VERSION()"), "MariaDB")
	return s
}

func at(address string) string { return "mysql://app:" + connectortest.Secret + "@" + address + "/app" }

// run returns what the client prints for statements.
func (s *server) run(t *testing.T, sql string) string {
	t.Helper()
	host, port, _ := net.SplitHostPort(s.Address)
	c := exec.Command(s.client, "--no-defaults", "-h", host, "-P", port, "-u", "app", "-NB", "--comments", "--default-character-set=utf8mb4", "app")
	var errs strings.Builder
	c.Env, c.Stdin, c.Stderr = append(c.Environ(), "MYSQL_PWD="+connectortest.Secret), strings.NewReader(sql), &errs
	out, err := c.Output()
	if err != nil {
		t.Fatalf("%v: %s", err, &errs)
	}
	return strings.TrimSuffix(string(out), "\n")
}

func (s *server) want(t *testing.T, sql, want string) {
	t.Helper()
	if diff := cmp.Diff(want, s.run(t, sql)); diff != "" {
		t.Errorf("%s (-want +got):\n%s", sql, diff)
	}
}

// texts returns the column value of a table.
func (s *server) texts(t *testing.T, table string) (texts []string) {
	for text := range strings.FieldsSeq(s.run(t, "SELECT CONCAT('x', HEX(value)) FROM "+table+" ORDER BY n")) {
		data, _ := hex.DecodeString(text[1:])
		texts = append(texts, string(data))
	}
	return texts
}

// name returns a name for a table or group of a test.
func name(t *testing.T) string { return fmt.Sprintf("t%x", crc32.ChecksumIEEE([]byte(t.Name()))) }

// options returns those of a component from pairs of a name and a value.
func (s *server) options(pairs ...any) map[string]any {
	all := map[string]any{"url": at(s.Address)}
	for i := 0; i < len(pairs); i += 2 {
		all[pairs[i].(string)] = pairs[i+1]
	}
	return all
}

func (s *server) spout(t *testing.T, pairs ...any) gstorm.Spout {
	return connectortest.NewSpout(t, changesDefinition(), s.options(append([]any{"group", name(t)}, pairs...)...))
}

func (s *server) bolt(t *testing.T, pairs ...any) gstorm.Bolt {
	return connectortest.NewBolt(t, boltDefinition(), s.options(pairs...))
}

func TestMySQL(t *testing.T) {
	s := start(t)
	goesOn := abandon(t, s)
	for _, test := range []struct {
		name string
		run  func(*testing.T, *server)
	}{
		{"sink by the kit", testSinkKit},
		{"binlog by the kit", testBinlogKit},
		{"snapshot by the kit", testSnapshotKit},
		{"rows have their declared key", testDeclaredKey},
		{"tables of one name stay whole", testNamesakes},
		{"refused rows fail alone", testRefused},
		{"values fit their columns", testTypedColumns},
		{"values are exact or refused", testValues},
		{"prune compares keys as the table does", testPrune},
		{"snapshot and binlog have the same values", testTypes},
		{"each change takes effect once", testCopy},
		{"a spout says when it is loaded", testLoaded},
		{"an ad-hoc query starts over", testAdHoc},
		{"a replay has the rows up to the cut", testReplay},
		{"tables are altered", testAltered},
		{"a table is described whole while it is altered", testDescribedWhileAltered},
		{"rows that change without row events stop the spout", testStops},
		{"other statements stop nothing", testHarmless},
		{"a table gets a new snapshot", testResnapshot},
		{"a snapshot has all rows of any width", testWideRows},
		{"a released offset loads", testReleasedOffset},
		{"what the binlog lacks is a gap", testUnreadable},
		{"two runs have one group", testSameGroup},
		{"mistakes are named", testMistakes},
		{"a slow statement is not taken for a dead connection", testSlowStatement},
		{"few rights suffice", testRights},
		{"a writer dies with its machine", goesOn},
		{"the binlog is purged", testPurged},
		{"the server is killed", testKilled},
	} {
		t.Run(test.name, func(t *testing.T) { test.run(t, s) })
	}
}

func testSinkKit(t *testing.T, s *server) {
	proxy := connectortest.NewProxy(t, s.Address)
	connectortest.Sink(t, func(t *testing.T) connectortest.Target {
		s.run(t, "CREATE TABLE "+name(t)+" (value mediumtext CHECK (HEX(value) <> '00'), n serial)")
		return connectortest.Target{
			New:      func() gstorm.Bolt { return s.bolt(t, "url", at(proxy.Address), "table", name(t)) },
			Read:     func() []string { return s.texts(t, name(t)) },
			Refuses:  func(text string) bool { return text == "\x00" },
			Break:    func() func() { return proxy.Cut() },
			Freeze:   proxy.Freeze,
			CutAfter: proxy.CutAfter,
		}
	})
}

// spoutKit tests a spout whose table fill has filled.
func spoutKit(t *testing.T, s *server, begin string, fill func(t *testing.T, spout func() gstorm.Spout), want ...[]any) {
	proxy, filled := connectortest.NewProxy(t, s.Address), map[string]bool{}
	connectortest.Spout(t, connectortest.SpoutKit{
		New: func(t *testing.T) gstorm.Spout {
			spout := func() gstorm.Spout {
				return s.spout(t, "url", at(proxy.Address), "tables", name(t), "fields", []string{"id", "text"}, "metadata", "operation", "start", begin)
			}
			if !filled[t.Name()] {
				filled[t.Name()] = true
				s.run(t, "CREATE TABLE "+name(t)+" (id int PRIMARY KEY, text text, more bool)")
				fill(t, spout)
			}
			return spout()
		},
		Want: connectortest.Default(want...), Endless: true, Resumes: true, Alone: true,
		Break:  func(*testing.T) func() { return proxy.Cut() },
		Freeze: proxy.Freeze,
	})
}

func row(id string, text any, operation string) []any { return []any{json.Number(id), text, operation} }

func testBinlogKit(t *testing.T, s *server) {
	spoutKit(t, s, "new", func(t *testing.T, spout func() gstorm.Spout) {
		first := spout() // it stores where it begins
		connectortest.Connect(t, first, connectortest.Task(t, 0, 1))
		connectortest.Close(t, first)
		s.run(t, fmt.Sprintf(`INSERT INTO %[1]s (id, text) VALUES (1, 'a"b'), (2, NULL); UPDATE %[1]s SET id = 3 WHERE id = 2; DELETE FROM %[1]s WHERE id = 1`, name(t)))
	}, row("1", `a"b`, "insert"), row("2", nil, "insert"), row("2", nil, "delete"), row("3", nil, "update"), row("1", `a"b`, "delete"))
}

func testSnapshotKit(t *testing.T, s *server) {
	spoutKit(t, s, "first", func(t *testing.T, _ func() gstorm.Spout) {
		s.run(t, "INSERT INTO "+name(t)+" (id, text) VALUES (10, 'c'), (-1, 'a'), (2, NULL)")
	}, row("-1", "a", "insert"), row("2", nil, "insert"), row("10", "c", "insert"))
}

// abandon begins to write a group and does not go on, as if the machine had died. The test that it returns writes the group by another writer.
func abandon(t *testing.T, s *server) (goesOn func(*testing.T, *server)) {
	s.run(t, "CREATE TABLE abandoned (value text)")
	task, group := connectortest.Task(t, 0, 1), gstorm.Commit{Writer: "k3v9x2/save/0", Number: 1}
	task.Commits = true
	dead := &writer{values: catalog.Values{"url": at(s.Address), "table": "abandoned"}}
	if err := dead.Connect(t.Context(), task); err != nil {
		t.Fatal(err)
	}
	if written, _, err := dead.Begin(t.Context(), group); written || err != nil {
		t.Fatal(written, err)
	}
	return func(t *testing.T, _ *server) {
		next := sinkcore.NewDatabaseSink(dead.values, &writer{values: dead.values}).(gstorm.Writer)
		if err := next.(gstorm.Opener).Open(t.Context(), task); err != nil {
			t.Fatal(err)
		}
		if err := next.Write(t.Context(), group, []*gstorm.Tuple{connectortest.Tuple(gstorm.Fields{"value"}, "a")}, nil); err != nil {
			t.Error(err)
		}
		s.want(t, "SELECT value FROM abandoned", "a")
		connectortest.Close(t, next)
		dead.db.close()
	}
}

// write gives a sink tuples, and returns the errors of those that it refuses.
func write(t *testing.T, bolt gstorm.Bolt, fields gstorm.Fields, rows ...[]any) gstorm.TupleErrors {
	t.Helper()
	var tuples []*gstorm.Tuple
	for _, values := range rows {
		tuples = append(tuples, connectortest.Tuple(fields, values...))
	}
	err := bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), tuples, nil)
	failed, some := err.(gstorm.TupleErrors)
	if err != nil && !some {
		t.Fatal(err)
	}
	return failed
}

func open(t *testing.T, bolt gstorm.Bolt) gstorm.Bolt {
	connectortest.Open(t, bolt)
	t.Cleanup(func() { connectortest.Close(t, bolt) })
	return bolt
}

func testRefused(t *testing.T, s *server) {
	s.run(t, `CREATE TABLE teams (id int PRIMARY KEY); INSERT INTO teams VALUES (1);
		CREATE TABLE users (id bigint PRIMARY KEY, mail varchar(5) CHARACTER SET latin1 NOT NULL UNIQUE, team int, mood enum('up'), born date, note longtext, FOREIGN KEY (team) REFERENCES teams (id))`)
	fields := gstorm.Fields{"id", "mail", "team", "mood", "born", "note"}
	good := func(id int, mail string) []any { return []any{id, mail, 1, "up", "2026-03-02", nil} }
	rows, wrong := [][]any{good(1, "ann"), good(2, "bob")}, map[int]string{}
	for _, bad := range []struct {
		column int
		value  any
		want   string
	}{
		{0, "no number", "id"}, {0, 1e30, "id"}, {1, "ann", "unique index"}, {1, "too long", "mail"}, {1, "🐄", "mail"}, {1, nil, "mail"}, {1, []byte{0xff}, "UTF-8"},
		{2, 7, "foreign key"}, {3, "down", "mood"}, {4, "2026-02-30", "born"}, {5, strings.Repeat("x", 65<<20), "max_allowed_packet"},
	} {
		r := good(3, "cy")
		r[bad.column], wrong[len(rows)] = bad.value, bad.want
		rows = append(rows, r)
	}
	failed := write(t, open(t, s.bolt(t, "table", "users", "upsert", "id")), fields, append(rows, good(2, "'\\"), good(4, "bob"))...)
	for i, want := range wrong {
		if !strings.Contains(fmt.Sprint(failed[i]), want) {
			t.Errorf("row %d: %v, want %q", i, failed[i], want)
		}
	}
	s.want(t, "SELECT id, mail FROM users ORDER BY id", "1\tann\n2\t'\\\\\n4\tbob")
	connectortest.Refused(t, func() gstorm.Bolt { return s.bolt(t, "table", "teams", "upsert", "id") }, 1, connectortest.Tuple(gstorm.Fields{"id"}, 2), connectortest.Tuple(gstorm.Fields{"id"}, "it's"))
	// An update needs no values for the columns that it leaves alone, and keys that a double can't tell apart are different.
	s.run(t, "INSERT INTO users (id, mail) VALUES (0, 'z'), (9007199254740992, 'x'), (9007199254740993, 'y')")
	failed = write(t, open(t, s.bolt(t, "table", "users", "upsert", "id", "changes", true)), gstorm.Fields{"id", "note", "operation"},
		[]any{1, "new", "update"}, []any{5, "no mail", "update"}, []any{"9007199254740993", nil, "delete"}, []any{2, nil, "delete"}, []any{4, nil, "delete"}, []any{"zero", nil, "delete"})
	if len(failed) != 2 || failed[1] == nil || failed[5] == nil {
		t.Errorf("%v, want errors of the second and the last change", failed)
	}
	s.want(t, "SELECT id, mail, note FROM users ORDER BY id", "0\tz\tNULL\n1\tann\tnew\n9007199254740992\tx\tNULL")
}

func testTypedColumns(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE typed (at timestamp(3) NULL, local datetime, day date, ok bool, flag bit, doc json, word json, data blob, code text, `a``b` text)")
	bolt := open(t, s.bolt(t, "table", "app.typed"))
	s.run(t, "ALTER TABLE typed ADD later varbinary(4)")
	if failed := write(t, bolt, gstorm.Fields{"at", "local", "day", "OK", "flag", "doc", "word", "data", "code", "a`b", "later"},
		[]any{int64(1772445600250), "2026-03-02T12:00:00+02:00", int64(1772445600), true, true, map[string]any{"a": []any{"b'"}}, "plain", []byte{0, 0xff}, "007", false, `\x01`}); failed != nil {
		t.Fatal(failed)
	}
	s.want(t, "SELECT UNIX_TIMESTAMP(at), local, day, ok, flag + 0, JSON_EXTRACT(doc, '$.a[0]'), word, HEX(data), code, `a``b`, HEX(later) FROM typed",
		"1772445600.250\t2026-03-02 10:00:00\t2026-03-02\t1\t1\t\"b'\"\t\"plain\"\t00FF\t007\tfalse\t01")
}

func testMistakes(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE plain (id int, text text); CREATE TABLE old (id int PRIMARY KEY) ENGINE = MyISAM; CREATE VIEW seen AS SELECT * FROM plain")
	wrong := strings.Replace(at(s.Address), connectortest.Secret, connectortest.WrongSecret, 1)
	for want, options := range map[string][]any{
		"Access denied": {"url", wrong}, "plian' doesn't exist": {"tables", "plian"}, "change the option tables": {"tables", "gone"}, "needs a primary key": {}, "MyISAM": {"tables", "old"}, "VIEW": {"tables", "seen"},
		"Unknown database": {"url", at(s.Address) + "le"},
	} {
		connectortest.SpoutFails(t, s.spout(t, append([]any{"tables", "plain", "start", "first"}, options...)...), want)
	}
	for want, options := range map[string][]any{
		"Access denied": {"url", wrong}, "plian' doesn't exist": {"table", "plian"}, "ADD UNIQUE (`id`)": {"upsert", "id"}, "ENGINE = InnoDB": {"table", "old"}, `no column "txet"`: {"fields", "txet"},
	} {
		bolt := s.bolt(t, append([]any{"table", "plain"}, options...)...)
		if err := bolt.(gstorm.Opener).Open(t.Context(), connectortest.Task(t, 0, 1)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%v, want %q", err, want)
		}
		connectortest.Close(t, bolt)
	}
	s.run(t, "SET GLOBAL binlog_format = MIXED, GLOBAL binlog_row_metadata = MINIMAL")
	connectortest.SpoutFails(t, s.spout(t, "tables", "plain"), "set binlog_format = ROW (it is MIXED), binlog_row_metadata = FULL (it is MINIMAL)")
	s.run(t, "SET GLOBAL binlog_format = ROW, GLOBAL binlog_row_metadata = FULL")
}

func testRights(t *testing.T, s *server) {
	s.run(t, `CREATE DATABASE theirs; CREATE TABLE theirs.docs (id int PRIMARY KEY, doc json); INSERT INTO theirs.docs VALUES (1, '[1]');
		CREATE USER guest IDENTIFIED BY 'p@ss/w#rd?'; GRANT SELECT, LOCK TABLES ON theirs.* TO guest`)
	url := "mariadb://guest:p@ss/w#rd?@" + s.Address + "/theirs"
	begin := func(p connectortest.Positions) *connectortest.Running {
		return connectortest.Begin(t, s.spout(t, "url", url, "tables", "docs", "start", "first", "fields", "doc"), p, connectortest.Task(t, 0, 1))
	}
	begin(connectortest.Positions{}).Fails("GRANT REPLICATION SLAVE, REPLICATION CLIENT")
	s.run(t, "GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO guest")
	begin(nil).Fails("--state", createPositions)
	r := begin(connectortest.Positions{})
	next(t, r, `[[1]]`)
	s.run(t, "INSERT INTO theirs.docs VALUES (2, '[2]')")
	next(t, r, `[[2]]`)
	bolt, task := s.bolt(t, "url", url, "table", "docs"), connectortest.Task(t, 0, 1)
	task.Commits = true
	if err := bolt.(gstorm.Opener).Open(t.Context(), task); !strings.Contains(fmt.Sprint(err), createCommits) {
		t.Errorf("%v, want the SQL to run", err)
	}
	connectortest.Close(t, bolt)
}

func testKilled(t *testing.T, s *server) {
	s.run(t, "CREATE TABLE from_here (id serial PRIMARY KEY, text text); CREATE TABLE to_there (value text, n serial)")
	spout := func() gstorm.Spout { return s.spout(t, "tables", "from_here", "fields", "text") }
	first := spout()
	connectortest.Connect(t, first, connectortest.Task(t, 0, 1))
	connectortest.Close(t, first)
	db := s.connect(t)
	connectortest.Killed(t, s.Server, spout(), s.bolt(t, "table", "to_there"), func(text string) {
		if err := db.exec(t.Context(), "INSERT INTO from_here (text) VALUES ('"+text+"')"); err != nil {
			t.Fatal(err)
		}
	}, func() []string { return s.texts(t, "to_there") })
}

func (s *server) connect(t *testing.T) *conn {
	db, err := connect(t.Context(), catalog.Values{"url": at(s.Address)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(db.close)
	return db
}

func TestURLs(t *testing.T) {
	for url, valid := range map[string]bool{
		"$secret:DB": true, "mysql://a:$secret:PASSWORD@db/shop": true, "mariadb://[::1]:3307/shop": true,
		"mysql://db": false, "postgres://db/shop": false, "db/shop": false, "mysql://a:hidden@db:port/shop": false, "mysql://db/shop?ssl=true": false,
	} {
		_, bolt := Definitions()[1].Build(map[string]any{"url": url, "table": "t"}, nil)
		_, spout := Definitions()[0].Build(map[string]any{"url": url, "tables": "t"}, nil)
		if (bolt == nil) != valid || (spout == nil) != valid || strings.Contains(fmt.Sprint(bolt, spout), "hidden") {
			t.Errorf("%s: %v, %v", url, bolt, spout)
		}
	}
}
