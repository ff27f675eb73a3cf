package postgres

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"runtime"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// server starts a server and returns a connection to it.
func server(t *testing.T) (*pgconn.PgConn, connectortest.Server) {
	t.Helper()
	s := connectortest.Postgres(t, porttest.Address(t))
	var conn *pgconn.PgConn
	for {
		var err error
		if conn, err = pgconn.Connect(t.Context(), at(s.Address)); err == nil {
			break
		}
		if !strings.Contains(err.Error(), "starting up") {
			t.Fatal(err)
		}
	}
	t.Cleanup(func() { _ = conn.Close(context.Background()) })
	return conn, s
}

func at(address string) string {
	return "postgres://app:" + connectortest.Secret + "@" + address + "/postgres"
}

func run(t *testing.T, conn *pgconn.PgConn, sql string) [][][]byte {
	t.Helper()
	results, err := conn.Exec(t.Context(), sql).ReadAll()
	if err != nil {
		t.Fatal(err)
	}
	return results[len(results)-1].Rows
}

func TestPostgres(t *testing.T) {
	conn, s := server(t)
	proxy := connectortest.NewProxy(t, s.Address)
	goesOn := abandon(t, conn, s)
	t.Run("spout by the kit", func(t *testing.T) {
		filled := map[string]bool{}
		connectortest.Spout(t, connectortest.SpoutKit{
			New: func(t *testing.T) gstorm.Spout {
				if !filled[t.Name()] {
					filled[t.Name()] = true
					run(t, conn, fmt.Sprintf(`CREATE TABLE %[1]s (id bigserial PRIMARY KEY, text text); INSERT INTO %[1]s (text) VALUES ('a'), ('b'), ('c'), ('d')`, quote(t.Name())))
				}
				return connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": at(proxy.Address), "table": t.Name(), "fields": []string{"text"}, "group": t.Name(), "every": 0.1})
			},
			Want: connectortest.Default([]any{"a"}, []any{"b"}, []any{"c"}, []any{"d"}), Endless: true, Resumes: true, Alone: true,
			Break:  func(*testing.T) func() { return proxy.Cut() },
			Freeze: proxy.Freeze,
		})
	})
	t.Run("a sequence that has gone back is a gap", func(t *testing.T) {
		run(t, conn, "CREATE TABLE restarted (id serial PRIMARY KEY, text text); INSERT INTO restarted (text) VALUES ('a'), ('b'), ('c')")
		begin := func(p connectortest.Positions, config gstorm.Config) gstorm.Spout {
			spout, task := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": at(s.Address), "table": "restarted", "group": "restarted", "fields": "text", "every": 0.05}), connectortest.Task(t, 0, 1)
			task.Commits, task.Config = true, config
			if err := p.OpenAs(t, spout, task); err != nil {
				t.Fatal(err)
			}
			t.Cleanup(func() { connectortest.Close(t, spout) })
			return spout
		}
		// next returns the first error or row, or nothing once the spout has caught up.
		next := func(spout gstorm.Spout, untilLoaded bool) string {
			var out connectortest.Recorder
			for len(out.Emitted()) == 0 && (!untilLoaded || !spout.(interface{ Loaded() bool }).Loaded()) {
				if err := spout.Next(t.Context(), gstorm.NewSpoutCollector(&out)); err != nil {
					return err.Error()
				}
			}
			if len(out.Emitted()) == 0 {
				return "[]"
			}
			return fmt.Sprint(out.Emitted()[0].Values)
		}
		read := connectortest.Positions{"restarted": json.RawMessage(`"3"`)}
		run(t, conn, "DELETE FROM restarted")
		if got := next(begin(read, nil), true); got != "[]" {
			t.Errorf("after deletes: %s", got)
		}
		run(t, conn, "TRUNCATE restarted RESTART IDENTITY")
		if got := next(begin(read, nil), true); !strings.Contains(got, "its sequence has gone back") {
			t.Errorf("after a restart of the sequence: %s", got)
		}
		run(t, conn, "INSERT INTO restarted (text) VALUES ('w'), ('x'), ('y'), ('z')")
		if got := next(begin(read, nil), true); !strings.Contains(got, "gone back") {
			t.Errorf("after the sequence has passed the offset again: %s", got)
		}
		run(t, conn, "TRUNCATE restarted RESTART IDENTITY")
		accepting := begin(read, gstorm.Config{gstorm.AcceptLoss: true})
		next(accepting, true)
		run(t, conn, "INSERT INTO restarted (text) VALUES ('d')")
		if got := next(accepting, false); got != "[d]" {
			t.Errorf("with --accept-loss: %s", got)
		}
	})
	t.Run("a restore is a gap", func(t *testing.T) { testRestoredTable(t, conn, at(s.Address)) })
	t.Run("a refill is a gap", func(t *testing.T) { testRefilledTable(t, conn, at(s.Address)) })
	t.Run("a table that drifts stops its spout", func(t *testing.T) { testDriftingTable(t, conn, at(s.Address)) })
	t.Run("rows wait only for their own writers", func(t *testing.T) { testOtherWriter(t, conn, at(s.Address)) })
	t.Run("sink by the kit", func(t *testing.T) {
		connectortest.Sink(t, func(t *testing.T) connectortest.Target {
			run(t, conn, fmt.Sprintf(`CREATE TABLE %s (value text, n bigserial)`, quote(t.Name())))
			return connectortest.Target{
				New: func() gstorm.Bolt {
					return connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(proxy.Address), "table": t.Name()})
				},
				Read: func() (texts []string) {
					for _, row := range run(t, conn, fmt.Sprintf(`SELECT value FROM %s ORDER BY n`, quote(t.Name()))) {
						texts = append(texts, string(row[0]))
					}
					return texts
				},
				Refuses:  func(text string) bool { return strings.Contains(text, "\x00") },
				Break:    func() func() { return proxy.Cut() },
				Freeze:   proxy.Freeze,
				CutAfter: proxy.CutAfter,
			}
		})
	})
	t.Run("changes by the kit", func(t *testing.T) {
		filled := map[string]bool{}
		connectortest.Spout(t, connectortest.SpoutKit{
			New: func(t *testing.T) gstorm.Spout {
				group := fmt.Sprintf("%x", crc32.ChecksumIEEE([]byte(t.Name())))
				options := map[string]any{"url": at(proxy.Address), "tables": t.Name(), "group": group, "fields": []string{"id", "text"}, "metadata": "operation"}
				if !filled[group] {
					filled[group] = true
					run(t, conn, fmt.Sprintf(`CREATE TABLE %s (id int PRIMARY KEY, text text, more bool); SELECT 1`, quote(t.Name())))
					first := connectortest.NewSpout(t, changesDefinition(), options) // the server keeps changes for those that it knows
					connectortest.Connect(t, first, connectortest.Task(t, 0, 1))
					connectortest.Close(t, first)
					run(t, conn, fmt.Sprintf(`INSERT INTO %[1]s VALUES (1, 'a"b'), (2, NULL); UPDATE %[1]s SET text = 'c' WHERE id = 2; DELETE FROM %[1]s WHERE id = 1; SELECT 1`, quote(t.Name())))
				}
				return connectortest.NewSpout(t, changesDefinition(), options)
			},
			Want:    connectortest.Default([]any{json.Number("1"), `a"b`, "insert"}, []any{json.Number("2"), nil, "insert"}, []any{json.Number("2"), "c", "update"}, []any{json.Number("1"), nil, "delete"}),
			Endless: true, Alone: true,
			Break:  func(*testing.T) func() { return proxy.Cut() },
			Freeze: proxy.Freeze,
		})
	})
	t.Run("a writer dies with its machine", goesOn)
	t.Run("changes whose slot is lost", func(t *testing.T) { testLostSlot(t, conn, s) })
	t.Run("a group has refused rows", func(t *testing.T) { testRefused(t, conn, s) })
	t.Run("the table of commits can't be created", func(t *testing.T) { testRights(t, conn, s) })
	t.Run("upsert", func(t *testing.T) { testUpsert(t, conn, s) })
	t.Run("rows of slow transactions are not skipped", func(t *testing.T) { testSlow(t, conn, s) })
	t.Run("a table is copied", func(t *testing.T) { testCopy(t, conn, s) })
	t.Run("both spouts have the same types", func(t *testing.T) { testTypes(t, conn, s) })
	t.Run("values fit their columns", func(t *testing.T) { testTypedColumns(t, conn, s) })
	t.Run("partitions", func(t *testing.T) { testPartitions(t, conn, s) })
	t.Run("publications", func(t *testing.T) { testPublications(t, conn, s) })
	t.Run("polling is exact or refuses", func(t *testing.T) { testPolling(t, conn, s) })
	t.Run("mistakes are named", func(t *testing.T) { testMistakes(t, conn, s) })
}

// abandon begins to write a group and does not go on, as if the machine had died. The test that it returns writes the group by another writer.
func abandon(t *testing.T, conn *pgconn.PgConn, s connectortest.Server) (goesOn func(*testing.T)) {
	run(t, conn, `CREATE TABLE abandoned (value text)`)
	task, group := connectortest.Task(t, 0, 1), gstorm.Commit{Writer: "k3v9x2/save/0", Number: 1}
	task.Commits = true
	values := catalog.Values{"url": at(s.Address), "table": "abandoned"}
	dead := &writer{values: values}
	if err := dead.Connect(t.Context(), task); err != nil {
		t.Fatal(err)
	}
	if written, _, err := dead.Begin(t.Context(), group); written || err != nil {
		t.Fatal(written, err)
	}
	return func(t *testing.T) {
		next := sinkcore.NewDatabaseSink(values, &writer{values: values}).(gstorm.Writer)
		if err := next.(gstorm.Opener).Open(t.Context(), task); err != nil {
			t.Fatal(err)
		}
		if err := next.Write(t.Context(), group, []*gstorm.Tuple{connectortest.Tuple(gstorm.Fields{"value"}, "a")}, nil); err != nil {
			t.Error(err)
		}
		if rows := run(t, conn, `SELECT value FROM abandoned`); len(rows) != 1 {
			t.Errorf("%q", rows)
		}
		connectortest.Close(t, next)
		_ = dead.Close() // the server has ended it
	}
}

// The server keeps changes in a slot. If that was removed, changes are missing.
func testLostSlot(t *testing.T, conn *pgconn.PgConn, s connectortest.Server) {
	run(t, conn, `CREATE TABLE slots (n int PRIMARY KEY); SELECT 1`)
	begin := func() gstorm.Spout {
		return connectortest.NewSpout(t, changesDefinition(), map[string]any{"url": at(s.Address), "tables": "slots", "group": "slots", "fields": []string{"n"}})
	}
	first := begin()
	connectortest.Connect(t, first, connectortest.Task(t, 0, 1))
	connectortest.Close(t, first)
	for string(run(t, conn, `SELECT active FROM pg_replication_slots WHERE slot_name = 'slots'`)[0][0]) == "t" { // the server notices the end later
		runtime.Gosched()
	}
	run(t, conn, `SELECT pg_drop_replication_slot('slots')`)
	connectortest.SpoutFails(t, begin(), "replication slot slots: it was removed")
	connectortest.SpoutFails(t, begin(), "--accept-loss")
	task := connectortest.Task(t, 0, 1)
	task.Config = gstorm.Config{gstorm.AcceptLoss: true}
	next := begin()
	connectortest.Connect(t, next, task)
	connectortest.Close(t, next)
	connectortest.Connect(t, begin(), connectortest.Task(t, 0, 1)) // all is well again
}

// A row that exists is changed, and one that the table refuses fails alone.
func testUpsert(t *testing.T, conn *pgconn.PgConn, s connectortest.Server) {
	run(t, conn, `CREATE TABLE totals ("user" text PRIMARY KEY, n int, more jsonb)`)
	bolt := connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(s.Address), "table": "totals", "upsert": "user"})
	connectortest.Open(t, bolt)
	fields := gstorm.Fields{"user", "n", "more"}
	err := bolt.(gstorm.BatchBolt).ExecuteBatch(t.Context(), []*gstorm.Tuple{
		connectortest.Tuple(fields, "ann", int64(1), map[string]any{"a": "b'"}),
		connectortest.Tuple(fields, "bob", "no number", nil),
		connectortest.Tuple(fields, "ann", int64(2), []any{int64(1)}),
	}, nil)
	if failed, ok := err.(gstorm.TupleErrors); !ok || len(failed) != 1 || !strings.Contains(fmt.Sprint(failed[1]), "invalid input syntax") {
		t.Errorf("%v, want an error of the second tuple", err)
	}
	rows := run(t, conn, `SELECT "user", n, more FROM totals`)
	if len(rows) != 1 || string(rows[0][1]) != "2" || string(rows[0][2]) != "[1]" {
		t.Errorf("%q", rows)
	}
	connectortest.Close(t, bolt)
}

// Also a constraint that is only checked at the end of a transaction refuses a single row.
func testRefused(t *testing.T, conn *pgconn.PgConn, s connectortest.Server) {
	run(t, conn, `CREATE TABLE words (word text PRIMARY KEY); CREATE TABLE uses (word text REFERENCES words DEFERRABLE INITIALLY DEFERRED, n int); INSERT INTO words VALUES ('a'), ('b'); SELECT 1`)
	fields := gstorm.Fields{"word", "n"}
	for i, bad := range []*gstorm.Tuple{connectortest.Tuple(fields, "missing", 1), connectortest.Tuple(fields, "a", "no number")} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			connectortest.Refused(t, func() gstorm.Bolt {
				return connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(s.Address), "table": "uses"})
			}, 2, connectortest.Tuple(fields, "a", 1), connectortest.Tuple(fields, "b", 1), bad, connectortest.Tuple(fields, "b", 1))
		})
	}
	if rows := run(t, conn, `SELECT count(*) FROM uses`); string(rows[0][0]) != "12" {
		t.Errorf("%s rows were written, want 12", rows[0][0])
	}
}

func testRights(t *testing.T, conn *pgconn.PgConn, s connectortest.Server) {
	run(t, conn, `DROP TABLE gstorm_commits; CREATE TABLE theirs (value text); REVOKE CREATE ON SCHEMA public FROM PUBLIC; CREATE ROLE guest LOGIN PASSWORD '`+connectortest.Secret+`'; GRANT SELECT, INSERT ON theirs TO guest; SELECT 1`)
	bolt := connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": strings.Replace(at(s.Address), "app:", "guest:", 1), "table": "theirs"})
	task := connectortest.Task(t, 0, 1)
	task.Commits = true
	if err := bolt.(gstorm.Opener).Open(t.Context(), task); err == nil || !strings.Contains(err.Error(), broker.CreateCommits) {
		t.Errorf("%v, want the SQL to run", err)
	}
	connectortest.Close(t, bolt)
}

func testSlow(t *testing.T, conn *pgconn.PgConn, s connectortest.Server) {
	run(t, conn, `CREATE TABLE slow (id bigserial PRIMARY KEY, text text)`)
	other, err := pgconn.Connect(t.Context(), at(s.Address))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = other.Close(context.Background()) }()
	run(t, other, `BEGIN; INSERT INTO slow (text) VALUES ('first'); SELECT 1`)
	run(t, conn, `INSERT INTO slow (text) VALUES ('second'); SELECT 1`)
	spout := connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": at(s.Address), "table": "slow", "fields": []string{"text"}, "every": 0.05})
	connectortest.Open(t, spout)
	var r connectortest.Recorder
	for i := 0; len(r.Emitted()) < 2; i++ {
		if err := spout.Next(t.Context(), gstorm.NewSpoutCollector(&r)); err != nil {
			t.Fatal(err)
		}
		if i == 20 {
			if len(r.Emitted()) > 0 {
				t.Errorf("%v was emitted before the first row", r.Emitted())
			}
			run(t, other, `COMMIT`)
		}
	}
	if got := r.Emitted(); got[0].Values[0] != "first" || got[1].Values[0] != "second" {
		t.Errorf("%v", got)
	}
	connectortest.Close(t, spout)
}

func testMistakes(t *testing.T, conn *pgconn.PgConn, s connectortest.Server) {
	run(t, conn, `CREATE TABLE plain (id int, text text)`)
	for _, c := range []struct{ url, table, want string }{
		{"postgres://app:" + connectortest.WrongSecret + "@" + s.Address + "/postgres", "plain", "password authentication failed"},
		{at(s.Address), "plian", `"plian" does not exist`},
		{at(s.Address), "plain", `no column "id" with a unique index`},
	} {
		connectortest.SpoutFails(t, connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": c.url, "table": c.table}), c.want)
	}
}

func TestKilledServer(t *testing.T) {
	conn, s := server(t)
	run(t, conn, `CREATE TABLE from_here (id bigserial PRIMARY KEY, text text); CREATE TABLE to_there (value text); SELECT 1`)
	connectortest.Killed(t, s, connectortest.NewSpout(t, spoutDefinition(), map[string]any{"url": at(s.Address), "table": "from_here", "fields": []string{"text"}, "every": 0.05}),
		connectortest.NewBolt(t, boltDefinition(), map[string]any{"url": at(s.Address), "table": "to_there"}),
		func(text string) { run(t, conn, "INSERT INTO from_here (text) VALUES ('"+text+"'); SELECT 1") },
		func() (texts []string) {
			again, err := pgconn.Connect(t.Context(), at(s.Address))
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = again.Close(context.Background()) }()
			for _, row := range run(t, again, `SELECT value FROM to_there`) {
				texts = append(texts, string(row[0]))
			}
			return texts
		})
}
