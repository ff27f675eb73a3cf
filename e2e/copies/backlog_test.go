package copies

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

const quantities = `from gostorm import Builtin, Topology, table


def notify(old, new):
    with open(%q, "a") as sent:
        print((new or old)["id"], old and old["quantity"], new and new["quantity"], sep=":", file=sent)


class Shop(Topology):
    orders = table(Builtin.spec("%s_changes", url=%q, tables="orders", types={"id": int, "quantity": int}, fields=["id", "quantity"]), key="id")
    orders.changes().peek(notify)
`

// netEffect is a part of the warning that a new snapshot takes the place of events.
const netEffect = "replaces changes that the job can't read"

// command runs gstorm to its end, and returns what it has printed.
func command(t *testing.T, arguments ...string) (string, error) {
	program, err := programtest.Gstorm()
	must(t, err)
	out, err := exec.Command(program, arguments...).CombinedOutput()
	return string(out), err
}

// Order 1 passes two states before an event that needs a new snapshot, and order 2 passes two after it.
func TestUnreadChangesMakeEventsBeforeANewSnapshot(t *testing.T) {
	harness.Slow(t, "a minute")
	const (
		all        = "1:1:5 1:5:6 2:2:7 2:7:8"
		fillsCopy  = "INSERT INTO migrated SELECT * FROM orders; "
		reload     = "CREATE TABLE saved AS SELECT * FROM orders WHERE id <> 3; TRUNCATE orders; INSERT INTO orders SELECT * FROM saved"
		dropsSlots = "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = 'source'"
	)
	cases := []struct {
		name, kind, statements string
		isRequested            bool
		publishesAll           bool
		table, want, warning   string
	}{
		{name: "the flag", isRequested: true, want: all},
		{name: "a rename", statements: "ALTER TABLE orders RENAME TO sales", table: "sales", want: all},
		{name: "a truncate and a load", statements: reload, isRequested: true, want: all + " 3:3:None"},
		{
			name: "a swap", kind: mysql, want: all,
			statements: "CREATE TABLE migrated LIKE orders; " + fillsCopy + "RENAME TABLE orders TO retired, migrated TO orders",
		},
		{
			name: "a swap", kind: postgres, warning: netEffect, want: "1:1:5 1:5:6 2:2:8",
			statements: "CREATE TABLE migrated (LIKE orders INCLUDING ALL); " + fillsCopy + "ALTER TABLE orders RENAME TO retired; ALTER TABLE migrated RENAME TO orders",
		},
		{
			name: "a swap of a table that was published while it was filled", kind: postgres, publishesAll: true, warning: netEffect, want: all,
			statements: "CREATE TABLE migrated (LIKE orders INCLUDING ALL); " + fillsCopy + "UPDATE migrated SET quantity = 9 WHERE id = 3; UPDATE migrated SET quantity = 3 WHERE id = 3; " +
				"ALTER TABLE orders RENAME TO retired; ALTER TABLE migrated RENAME TO orders",
		},
		{
			name: "a logged statement", kind: mysql, isRequested: true, want: all + " 3:3:4",
			statements: "SET binlog_format = STATEMENT; UPDATE orders SET quantity = 4 WHERE id = 3; SET binlog_format = ROW",
		},
		{
			name: "a column that had another name", kind: postgres, want: all + " 3:3:4 3:4:3",
			statements: "ALTER TABLE orders RENAME quantity TO amount; UPDATE orders SET amount = 4 WHERE id = 3; UPDATE orders SET amount = 3 WHERE id = 3; " +
				"ALTER TABLE orders RENAME amount TO quantity",
		},
		{
			name: "a rename that is rolled back", want: all + " 3:3:4 3:4:3",
			statements: "ALTER TABLE orders RENAME TO sales; UPDATE sales SET quantity = 4 WHERE id = 3; UPDATE sales SET quantity = 3 WHERE id = 3; ALTER TABLE sales RENAME TO orders",
		},
		{
			name: "a rename that is rolled back, and the flag", isRequested: true, want: all + " 3:3:4 3:4:3",
			statements: "ALTER TABLE orders RENAME TO sales; UPDATE sales SET quantity = 4 WHERE id = 3; UPDATE sales SET quantity = 3 WHERE id = 3; ALTER TABLE sales RENAME TO orders",
		},
		{
			name: "two renames", kind: postgres, table: "sales", want: all + " 3:3:4 3:4:3",
			statements: "ALTER TABLE orders RENAME TO typo; UPDATE typo SET quantity = 4 WHERE id = 3; UPDATE typo SET quantity = 3 WHERE id = 3; ALTER TABLE typo RENAME TO sales",
		},
		{
			name: "two renames", kind: mysql, table: "sales", want: all + " 3:3:4 3:4:3",
			statements: "RENAME TABLE orders TO typo; UPDATE typo SET quantity = 4 WHERE id = 3; UPDATE typo SET quantity = 3 WHERE id = 3; RENAME TABLE typo TO sales",
		},
		{
			name: "a conversion", kind: postgres, warning: "a migration has changed values", want: all,
			statements: "ALTER TABLE orders ALTER quantity TYPE bigint USING quantity * 100",
		},
		{name: "a lost log", kind: postgres, statements: dropsSlots, isRequested: true, warning: netEffect, want: "1:1:6 2:2:8"},
		{name: "a lost log", kind: mysql, statements: "RESET MASTER", isRequested: true, warning: netEffect, want: "1:1:6 2:2:8"},
	}
	for _, kind := range []string{postgres, mysql} {
		server := startServer(t, kind)
		for _, c := range cases {
			if c.kind != "" && c.kind != kind {
				continue
			}
			t.Run(kind+"/"+c.name, func(t *testing.T) {
				s, dir := newShop(t, server, nil), t.TempDir()
				file, sent, table := filepath.Join(dir, "shop.py"), filepath.Join(dir, "sent"), cmp.Or(c.table, "orders")
				job := fmt.Sprintf(quantities, sent, kind, s.source.url)
				if c.publishesAll {
					s.run(s.source, "CREATE PUBLICATION everything FOR ALL TABLES")
					job = strings.Replace(job, `tables="orders"`, `tables="orders", group="everything"`, 1)
				}
				catchUp := func(text string, flags ...string) string {
					must(t, os.WriteFile(file, []byte(text), 0o600))
					log, err := command(t, slices.Concat([]string{"run", file, "--state", file + ".state", "--catch-up"}, flags)...)
					if err != nil {
						t.Fatal(err, log)
					}
					return log
				}
				catchUp(job)
				s.run(s.source, "UPDATE orders SET quantity = 5 WHERE id = 1; UPDATE orders SET quantity = 6 WHERE id = 1")
				harness.WaitFor(t, func() bool { // until the server has noticed the end of the run
					return kind == mysql || s.query(s.source, "SELECT 1 FROM pg_replication_slots WHERE active") == nil
				})
				s.run(s.source, c.statements)
				s.run(s.source, fmt.Sprintf("UPDATE %s SET quantity = 7 WHERE id = 2; UPDATE %[1]s SET quantity = 8 WHERE id = 2", table))
				var flags []string
				if c.isRequested {
					flags = []string{"--resnapshot", table}
				}
				log := catchUp(strings.Replace(job, `tables="orders"`, fmt.Sprintf("tables=%q", table), 1), flags...)
				events, err := os.ReadFile(sent)
				must(t, err)
				if got := strings.Join(slices.Sorted(slices.Values(strings.Fields(string(events)))), " "); got != c.want {
					t.Errorf("the events are %s, want %s:\n%s", got, c.want, log)
				}
				if !strings.Contains(log, c.warning) || c.warning != netEffect && strings.Contains(log, netEffect) {
					t.Errorf("want the warning %q:\n%s", c.warning, log)
				}
			})
		}
	}
}

func TestACopyThatIsRenamedWithItsSourceGetsTheUnreadDeletes(t *testing.T) {
	harness.Slow(t, "ten seconds")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.start(true)
			s.until(s.difference)
			must(t, s.copy.cmd.Process.Signal(os.Interrupt))
			<-s.copy.ended
			s.run(s.source, "DELETE FROM orders WHERE id = 1; ALTER TABLE orders RENAME TO sales; DELETE FROM sales WHERE id = 2; "+
				"ALTER TABLE sales RENAME COLUMN note TO remark")
			s.run(s.source, "ALTER TABLE sales "+s.dialect("ALTER quantity TYPE", "MODIFY quantity")+" VARCHAR(9); UPDATE sales SET quantity = '007'")
			s.run(s.target, "ALTER TABLE orders RENAME TO sales")
			job, err := os.ReadFile(s.copy.file)
			must(t, err)
			must(t, os.WriteFile(s.copy.file, []byte(strings.Replace(string(job), "[orders,", "[sales,", 1)), 0o600))
			s.copy.start(false)
			s.untilEqual("SELECT CONCAT(id, ' ', quantity) FROM sales")
			if report, err := s.copy.verify(); err != nil {
				t.Errorf("verify: %v\n%s", err, report)
			}
		})
	}
}

func TestACopyOfAnotherDatabaseOfMySQLLosesTheFormerRows(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, mysql)
	s := newShop(t, server, server)
	s.start(true)
	s.until(s.difference)
	must(t, s.copy.cmd.Process.Signal(os.Interrupt))
	<-s.copy.ended
	former := s.source.url
	s.source = server.create(t, "staging")
	s.fill()
	s.run(s.source, "DELETE FROM orders WHERE id > 1")
	job, err := os.ReadFile(s.copy.file)
	must(t, err)
	must(t, os.WriteFile(s.copy.file, []byte(strings.Replace(string(job), former, s.source.url, 1)), 0o600))
	s.copy.start(false)
	s.untilEqual("SELECT id FROM orders")
}

func TestUnwrittenChangesOfARenamedTableHoldNothingBack(t *testing.T) {
	harness.Slow(t, "ten seconds")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.start(true)
			s.until(s.difference)
			s.run(s.target, "ALTER TABLE orders ADD CONSTRAINT few CHECK (quantity < 100)")
			s.run(s.source, "UPDATE orders SET quantity = 100 WHERE id = 1")
			s.untilLogged("which the sink retries")
			must(t, s.copy.cmd.Process.Kill())
			<-s.copy.ended
			s.run(s.source, "ALTER TABLE orders RENAME TO sales; UPDATE customers SET city = 'Riga'")
			s.run(s.target, "ALTER TABLE orders DROP CONSTRAINT few; ALTER TABLE orders RENAME TO sales")
			job, err := os.ReadFile(s.copy.file)
			must(t, err)
			must(t, os.WriteFile(s.copy.file, []byte(strings.Replace(string(job), "[orders,", "[sales,", 1)), 0o600))
			s.copy.start(false)
			s.untilLogged("any unwritten changes of it are skipped")
			s.untilEqual("SELECT CONCAT(id, ' ', quantity) FROM sales")
			s.untilEqual("SELECT city FROM customers")
		})
	}
}

func TestARefusedRunWithoutStateLeavesNoSlot(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s := newShop(t, startServer(t, postgres), nil)
	file := filepath.Join(t.TempDir(), "shop.sql")
	var script string
	for _, table := range []string{"customers", "orders"} {
		script += fmt.Sprintf(`CREATE TABLE %s (id BIGINT PRIMARY KEY) WITH ('connector' = 'postgres_changes', 'url' = '%s', 'table' = '%[1]s');
			CREATE MATERIALIZED VIEW all_%[1]s AS SELECT count(*) FROM %[1]s;`, table, s.source.url)
	}
	must(t, os.WriteFile(file, []byte(script), 0o600))
	if log, err := command(t, "run", file, "--state", file+".state", "--catch-up"); err != nil {
		t.Fatal(err, log)
	}
	if log, err := command(t, "run", file, "--for", "1m"); err == nil || !strings.Contains(log, "belongs to a state of the job shop") {
		t.Fatal(err, log)
	}
	if names := s.query(s.source, "SELECT slot_name FROM pg_replication_slots UNION SELECT pubname FROM pg_publication"); len(names) != 1 {
		t.Errorf("the server has the slots and publications %v", names)
	}
}

func TestAJoinIsNamedAndAPurgeHasTheFlagsOfAllItsSpouts(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s := newShop(t, startServer(t, mysql), nil)
	file := filepath.Join(t.TempDir(), "shop.sql")
	script := fmt.Sprintf(`CREATE TABLE customers (id BIGINT PRIMARY KEY) WITH ('connector' = 'mysql_changes', 'url' = '%s', 'table' = 'customers');
		CREATE TABLE orders (id BIGINT PRIMARY KEY, customer_id BIGINT) WITH ('connector' = 'mysql_changes', 'url' = '%[1]s', 'table' = 'orders');
		CREATE MATERIALIZED VIEW pairs AS SELECT count(*) FROM orders o JOIN customers c ON c.id = o.customer_id`, s.source.url)
	must(t, os.WriteFile(file, []byte(script), 0o600))
	run := []string{"run", file, "--state", file + ".state", "--catch-up"}
	if log, err := command(t, run...); err != nil || !strings.Contains(log, "no common commits") {
		t.Fatal(err, log)
	}
	s.run(s.source, "DELETE FROM orders WHERE id = 1; RESET MASTER")
	log, err := command(t, run...)
	_, flags, _ := strings.Cut(log, "in the same start, so write ")
	if flags, _, _ = strings.Cut(flags, "\n"); err == nil || flags == "" {
		t.Fatal(err, log)
	}
	if log, err := command(t, append(run, strings.Fields(flags)...)...); err != nil {
		t.Fatal(err, log)
	}
}

func TestWhatACopyHasLostIsOnlyCreatedWithItsRows(t *testing.T) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.start(true)
			for _, c := range []struct {
				statement, message string
				isStopped          bool
			}{
				{"DROP TABLE orders", "the copy has no table orders", true},
				{"ALTER TABLE orders DROP COLUMN price", "table orders has lost the column price", true},
				{"DROP TABLE orders", "the copy has no table orders", false},
			} {
				s.until(s.difference)
				if c.isStopped {
					must(t, s.copy.cmd.Process.Signal(os.Interrupt))
					<-s.copy.ended
				}
				s.run(s.target, c.statement)
				if s.order(); c.isStopped {
					s.copy.start(false)
				}
				s.until(func() string {
					log := s.copy.log()[s.copy.logStart:]
					return map[bool]string{false: "the log lacks " + c.message}[strings.Contains(log, c.message) && strings.Contains(log, "--resnapshot orders")]
				})
				s.copy.restart("orders")
			}
			s.until(s.difference)

			s.copy.kill()
			text, err := os.ReadFile(s.copy.file)
			must(t, err)
			must(t, os.WriteFile(s.copy.file, []byte(strings.Replace(string(text), "{table}", "new_{table}", 1)), 0o600))
			s.order()
			s.copy.start(false)
			s.untilLogged("the copy has no table new_")
			s.copy.restart("orders", "customers")
			want := s.query(s.source, "SELECT COUNT(*) FROM orders")
			s.until(func() string {
				got, err := s.target.query("SELECT COUNT(*) FROM new_orders")
				return map[bool]string{false: fmt.Sprint("the new table has ", got, err)}[slices.Equal(got, want)]
			})
		})
	}
}

func TestACopyLosesTheRowsOfAKeyThatWasReplaced(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, mysql)
	s := newShop(t, server, server)
	s.run(s.source, "CREATE TABLE gifts (id INT PRIMARY KEY, uuid VARCHAR(36) NOT NULL); INSERT INTO gifts VALUES (1, 'aa'), (2, 'bb')")
	s.copyTables("gifts", true)
	s.untilEqual("SELECT id FROM gifts")
	must(t, s.copy.cmd.Process.Signal(os.Interrupt))
	<-s.copy.ended
	s.run(s.source, "ALTER TABLE gifts DROP COLUMN id; ALTER TABLE gifts CHANGE uuid id VARCHAR(36) NOT NULL; ALTER TABLE gifts ADD PRIMARY KEY (id)")
	s.copy.start(false)
	s.untilEqual("SELECT id FROM gifts")
}

func TestAnUpdateAfterATruncateIsNoSignOfAnUnloggedTable(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, postgres)
	s := newShop(t, server, server)
	s.start(true)
	s.until(s.difference)
	must(t, s.copy.cmd.Process.Signal(os.Interrupt))
	<-s.copy.ended
	s.run(s.source, "BEGIN; TRUNCATE orders; INSERT INTO orders (id) VALUES (7); COMMIT; BEGIN; UPDATE orders SET note = 'undone'; ROLLBACK")
	s.copy.start(false)
	s.until(s.difference)
}
