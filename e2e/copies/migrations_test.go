package copies

import (
	"database/sql"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// railsMigration has statements like those that a method of Active Record runs, and then a write of the application that needs them.
// Without forMySQL, both servers get the same. Statements end with semicolons.
type railsMigration struct{ name, forPostgres, forMySQL string }

var railsMigrations = []railsMigration{
	{"add_column", "ALTER TABLE orders ADD coupon VARCHAR(20); UPDATE orders SET coupon = 'spring' WHERE id = 1", ""},
	{"add_column with a default", "ALTER TABLE customers ADD admin BOOLEAN DEFAULT FALSE NOT NULL; UPDATE customers SET admin = TRUE WHERE id = 2", ""},
	{"add_timestamps", "ALTER TABLE orders ADD created_at TIMESTAMP(6) DEFAULT '2026-03-02 10:00:00.123456' NOT NULL", "ALTER TABLE orders ADD created_at DATETIME(6) DEFAULT '2026-03-02 10:00:00.123456' NOT NULL"},
	{"a time for a later date", "ALTER TABLE orders ADD due TIMESTAMP(0); UPDATE orders SET due = '2026-03-02 10:00:00'", "ALTER TABLE orders ADD due DATETIME; UPDATE orders SET due = '2026-03-02 10:00:00'"},
	{"change_column to date", "UPDATE orders SET due = '2026-03-03 11:00:00' WHERE id = 1; ALTER TABLE orders ALTER due TYPE DATE", "UPDATE orders SET due = '2026-03-03 11:00:00' WHERE id = 1; ALTER TABLE orders MODIFY due DATE"},
	{"add_reference", "ALTER TABLE orders ADD referrer_id BIGINT; ALTER TABLE orders ADD FOREIGN KEY (referrer_id) REFERENCES customers (id); UPDATE orders SET referrer_id = 2", ""},
	{"add_index", "CREATE UNIQUE INDEX by_name ON customers (name)", ""},
	{"rename_column", "UPDATE orders SET note = 'before' WHERE id = 2; ALTER TABLE orders RENAME COLUMN note TO remark; UPDATE orders SET remark = 'after' WHERE id = 3", ""},
	{"rename_column again", "ALTER TABLE orders RENAME COLUMN remark TO memo", ""},
	{"change_column_null", "ALTER TABLE orders ALTER memo DROP NOT NULL; UPDATE orders SET memo = NULL WHERE id = 1", "ALTER TABLE orders MODIFY memo VARCHAR(10); UPDATE orders SET memo = NULL WHERE id = 1"},
	{"change_column_default", "ALTER TABLE orders ALTER quantity SET DEFAULT 5", ""},
	{"change_column to text", "ALTER TABLE orders ALTER memo TYPE TEXT; UPDATE orders SET memo = REPEAT('x', 3000) WHERE id = 2", "ALTER TABLE orders MODIFY memo TEXT; UPDATE orders SET memo = REPEAT('x', 3000) WHERE id = 2"},
	{"change_column to bigint", "ALTER TABLE orders ALTER quantity TYPE BIGINT; UPDATE orders SET quantity = 5000000000 WHERE id = 3", "ALTER TABLE orders MODIFY quantity BIGINT DEFAULT 5; UPDATE orders SET quantity = 5000000000 WHERE id = 3"},
	{"change_column to a longer scale", "ALTER TABLE orders ALTER price TYPE DECIMAL(12, 4); UPDATE orders SET price = 1.2345 WHERE id = 1", "ALTER TABLE orders MODIFY price DECIMAL(12, 4); UPDATE orders SET price = 1.2345 WHERE id = 1"},
	{"change_column from integer to decimal", "ALTER TABLE orders ALTER quantity TYPE DECIMAL(14, 1); UPDATE orders SET quantity = 0.5 WHERE id = 1", "ALTER TABLE orders MODIFY quantity DECIMAL(14, 1); UPDATE orders SET quantity = 0.5 WHERE id = 1"},
	{"change_column to a wider type with using", "ALTER TABLE orders ALTER quantity TYPE DECIMAL(16, 2) USING quantity / 2", "UPDATE orders SET quantity = quantity / 2; ALTER TABLE orders MODIFY quantity DECIMAL(16, 2)"},
	{"change_column from decimal to bigint", "ALTER TABLE orders ALTER quantity TYPE BIGINT USING quantity * 100; UPDATE orders SET quantity = 900000000000000000 WHERE id = 2", "ALTER TABLE orders MODIFY quantity BIGINT; UPDATE orders SET quantity = 900000000000000000 WHERE id = 2"},
	{"change_column with using", "ALTER TABLE orders ALTER coupon TYPE INT USING LENGTH(coupon)", "UPDATE orders SET coupon = LENGTH(coupon); ALTER TABLE orders MODIFY coupon INT"},
	{"a text is replaced by a number", "ALTER TABLE orders ADD stage VARCHAR(9); UPDATE orders SET stage = 'open'; ALTER TABLE orders ADD code INT; UPDATE orders SET code = 1; ALTER TABLE orders DROP COLUMN stage; ALTER TABLE orders RENAME COLUMN code TO stage", ""},
	{"add_enum_value", "ALTER TYPE state ADD VALUE 'refunded'; UPDATE orders SET status = 'refunded' WHERE id = 2", "ALTER TABLE orders MODIFY status ENUM('new', 'paid', 'refunded') DEFAULT 'new'; UPDATE orders SET status = 'refunded' WHERE id = 2"},
	{"rename_enum_value", "ALTER TYPE state RENAME VALUE 'paid' TO 'settled'", "ALTER TABLE orders MODIFY status VARCHAR(10) DEFAULT 'new'; UPDATE orders SET status = 'settled' WHERE status = 'paid'"},
	{"add_column of JSON", `ALTER TABLE customers ADD settings JSONB DEFAULT '{"a":1}'`, `ALTER TABLE customers ADD settings JSON DEFAULT ('{"a":1}')`},
	{"remove_column", "ALTER TABLE customers DROP COLUMN city; INSERT INTO customers (id, name) VALUES (4, 'dan')", ""},
	{"a column is added and removed", "ALTER TABLE customers ADD draft INT; UPDATE customers SET draft = 1; ALTER TABLE customers DROP COLUMN draft", ""},
	{"a column for later removal", "ALTER TABLE customers ADD fax VARCHAR(9); UPDATE customers SET fax = '555'", ""},
	{"that column is removed", "ALTER TABLE customers DROP COLUMN fax; UPDATE customers SET name = 'danny' WHERE id = 4", ""},
	{"a new snapshot follows", "ALTER TABLE customers ADD visits INT DEFAULT 1 NOT NULL", ""},
	{"that column is added again", "ALTER TABLE customers ADD fax VARCHAR(9)", ""},
	{"a column is replaced", "ALTER TABLE orders ADD cents BIGINT; UPDATE orders SET cents = price * 10000; ALTER TABLE orders DROP COLUMN price; ALTER TABLE orders RENAME COLUMN cents TO price", ""},
}

// shop is a source with two tables, and a job that copies them.
type shop struct {
	*life
	targetKind string
	orders     int
	names      *strings.Replacer // for the names of its tables; nil: they stay
}

// shopTables are those of a shop, also for a copy that the user has made.
func shopTables(kind string) string {
	status, prelude := "ENUM('new', 'paid')", ""
	if kind == postgres {
		status, prelude = "state", "CREATE TYPE state AS ENUM ('new', 'paid');"
	}
	return prelude + `CREATE TABLE customers (id BIGINT PRIMARY KEY, name VARCHAR(20), city VARCHAR(20) NOT NULL);
		CREATE TABLE orders (id BIGINT PRIMARY KEY, customer_id BIGINT, quantity INT, price DECIMAL(10, 2), note VARCHAR(10) DEFAULT '' NOT NULL, status ` + status + ` DEFAULT 'new',
			FOREIGN KEY (customer_id) REFERENCES customers (id))`
}

// newShop returns a shop whose job has not started. target is nil for SQLite.
func newShop(t *testing.T, source, target *server) *shop {
	s := &shop{life: &life{t: t, kind: source.kind, timing: rand.New(rand.NewPCG(1, 2)), source: source.create(t, "source")}, targetKind: "sqlite", orders: 3}
	if target == nil {
		s.target = openSQLite(t)
	} else {
		s.target, s.targetKind = target.create(t, "target"), target.kind
	}
	s.fill()
	return s
}

func (s *shop) fill() {
	s.run(s.source, shopTables(s.kind)+`; INSERT INTO customers VALUES (1, 'ann', 'Oslo'), (2, 'bob', 'Rome'), (3, 'cem', 'Bern');
		INSERT INTO orders VALUES (1, 1, 1, 9.99, 'gift', 'new'), (2, 2, 2, 0.5, '', 'paid'), (3, 2, 3, 100, '', 'paid')`)
}

func (s *shop) renamed(statement string) string {
	if s.names == nil {
		return statement
	}
	return s.names.Replace(statement)
}

func openSQLite(t *testing.T) *database {
	path := filepath.Join(t.TempDir(), "copy.db")
	db, err := sql.Open("sqlite", path+"?_pragma=busy_timeout(20000)")
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return &database{name: "target", url: path, query: func(statement string) (texts []string, err error) {
		rows, err := db.Query(statement)
		if err != nil {
			return nil, err
		}
		for rows.Next() && err == nil {
			texts = append(texts, "")
			err = rows.Scan(&texts[len(texts)-1])
		}
		_ = rows.Close() // Err reports the same
		if err != nil {
			return nil, err
		}
		return texts, rows.Err()
	}}
}

func (s *shop) start(migrates bool) { s.copyTables("orders, customers", migrates) }

func (s *shop) copyTables(tables string, migrates bool) {
	place := map[bool]string{true: "path", false: "url"}[s.targetKind == "sqlite"]
	s.copy = s.newJob("copy.yaml", fmt.Sprintf(`name: copy
spouts: [{id: changes, builtin: %s_changes, options: {url: %q, tables: [%s], start: first, metadata: [operation, old, unchanged, table]}}]
bolts: [{id: all, builtin: %s, options: {%s: %q, table: "{table}", changes: true, migrate: %t}}]
streams: [{from: changes, to: all, grouping: {type: GLOBAL}}]
`, s.kind, s.source.url, tables, s.targetKind, place, s.target.url, migrates))
}

func (s *shop) run(db *database, statements string) {
	for statement := range strings.SplitSeq(statements, ";") {
		if strings.TrimSpace(statement) != "" {
			s.exec(db, "%s", s.renamed(statement))
		}
	}
}

func (s *shop) migrate(m railsMigration) {
	if s.kind == mysql && m.forMySQL != "" {
		m.forPostgres = m.forMySQL
	}
	s.run(s.source, m.forPostgres)
	s.order()
}

func (s *shop) order() {
	s.orders++
	s.run(s.source, fmt.Sprintf("INSERT INTO orders (id, customer_id) VALUES (%d, 1)", s.orders))
}

// spelling matches what databases write differently: zeros after a point, and spaces in JSON and times.
var spelling = regexp.MustCompile(`(\.\d*[1-9])0+$|\.0+$|[ T]`)

// valuesOf returns the values of a column in the order of the key.
func valuesOf(db *database, kind, table, column string) (string, error) {
	values, err := db.query(fmt.Sprintf("SELECT COALESCE(CAST(%s AS %s), 'null') FROM %s ORDER BY id", column, map[bool]string{true: "CHAR", false: "TEXT"}[kind == mysql], table))
	for i, value := range values {
		values[i] = strings.NewReplacer("true", "1", "false", "0").Replace(spelling.ReplaceAllString(value, "$1"))
	}
	return strings.Join(values, " "), err
}

// difference returns a column that the copy has not as the source has; "": there is none.
func (s *shop) difference() string {
	const columns = "SELECT CONCAT(table_name, '.', column_name) FROM information_schema.columns WHERE table_name IN ('orders', 'customers') AND table_schema IN ('public', 'source')"
	for _, name := range s.query(s.source, "%s", s.renamed(columns)) {
		table, column, _ := strings.Cut(name, ".")
		want, err := valuesOf(s.source, s.kind, table, column)
		must(s.t, err)
		if got, err := valuesOf(s.target, s.targetKind, table, column); got != want {
			return fmt.Sprintf("%s is %.200s, want %.200s: %v", name, got, want, err)
		}
	}
	return ""
}

// until waits for a condition, while the job has to run on. describe says what is missing; "": nothing.
func (s *shop) until(describe func() string) {
	s.t.Helper()
	missing := "the job has stopped"
	defer func() {
		if missing != "" {
			s.t.Errorf("%s\n%s\n%s", missing, strings.Join(s.history[max(0, len(s.history)-8):], "\n"), harness.LastLines(s.copy.log(), 25))
		}
	}()
	harness.WaitFor(s.t, func() bool {
		missing = describe()
		return missing == "" || s.copy.stopped()
	})
	if missing != "" {
		s.t.FailNow()
	}
}

func (s *shop) untilLogged(text string) {
	s.t.Helper()
	s.until(func() string {
		return map[bool]string{false: "the log lacks " + text}[strings.Contains(s.copy.log(), text)]
	})
}

func TestACopyFollowsMigrations(t *testing.T) {
	harness.Slow(t, "a minute")
	servers := map[string]*server{postgres: startServer(t, postgres), mysql: startServer(t, mysql)}
	for _, way := range []string{
		"postgres postgres live", "postgres postgres stopped", "postgres postgres killed", "postgres postgres given", "postgres mysql live", "postgres sqlite killed",
		"mysql mysql live", "mysql mysql stopped", "mysql mysql killed", "mysql mysql given", "mysql postgres killed",
	} {
		t.Run(way, func(t *testing.T) {
			words := strings.Fields(way)
			s := newShop(t, servers[words[0]], servers[words[1]])
			if words[2] == "given" {
				s.run(s.target, shopTables(s.targetKind))
			}
			s.start(true)
			s.until(s.difference)
			if words[2] == "stopped" {
				s.copy.kill()
			}
			for _, m := range railsMigrations {
				s.note("%s", m.name)
				switch s.migrate(m); words[2] {
				case "killed":
					s.pause()
					s.copy.restart()
				case "live", "given":
					s.until(s.difference)
				}
			}
			if words[2] == "stopped" {
				s.copy.start(false)
			}
			s.until(s.difference)
			if cities, err := valuesOf(s.target, s.targetKind, "customers", "city"); !strings.HasPrefix(cities, "Oslo Rome Bern") {
				t.Errorf("the removed column has %q in the copy: %v", cities, err)
			}
			if log := s.copy.log(); strings.Contains(log, "is no number") {
				t.Errorf("a change from before a migration was refused:\n%s", log)
			}
		})
	}
}

var advisedStatements = regexp.MustCompile(`ALTER TABLE [^;]+;`)

func TestWithoutTheOptionACopyNamesItsStatementsAndRoundsNothing(t *testing.T) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.run(s.target, shopTables(kind))
			s.start(false)
			s.until(s.difference)
			for name, awaited := range map[string]string{"rename_column": "The table follows its source with", "change_column to a longer scale": "would round"} {
				s.migrate(railsMigrations[slices.IndexFunc(railsMigrations, func(m railsMigration) bool { return m.name == name })])
				s.untilLogged(awaited)
				if prices, _ := valuesOf(s.target, kind, "orders", "price"); strings.HasPrefix(prices, "1.23 ") {
					t.Errorf("the copy has the prices %s", prices)
				}
				_, advice, _ := strings.Cut(s.copy.log(), awaited)
				s.run(s.target, strings.ReplaceAll(advisedStatements.FindString(advice), `\"`, `"`))
				s.until(s.difference)
			}
		})
	}
}

// The copy counts its writes by a trigger. MySQL calls one also for a row that stays as it was.
func TestANewSnapshotWritesOnlyDifferences(t *testing.T) {
	harness.Slow(t, "half a minute")
	source := startServer(t, postgres)
	for _, target := range []*server{source, nil} {
		t.Run(fmt.Sprint("SQLite: ", target == nil), func(t *testing.T) {
			s := newShop(t, source, target)
			s.exec(s.source, "INSERT INTO orders (id, customer_id) SELECT n, 1 FROM generate_series(100, 30000) n")
			s.start(true)
			s.until(s.difference)
			s.copy.kill()
			s.run(s.target, "DELETE FROM orders WHERE id = 1; UPDATE orders SET quantity = 7 WHERE id = 2; INSERT INTO orders (id) VALUES (99); CREATE TABLE writes (operation TEXT)")
			if target != nil {
				s.exec(s.target, "CREATE FUNCTION note() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO writes VALUES (TG_OP); RETURN NULL; END'")
				s.exec(s.target, "CREATE TRIGGER note AFTER INSERT OR UPDATE OR DELETE ON orders FOR EACH ROW EXECUTE FUNCTION note()")
			} else {
				for _, operation := range []string{"INSERT", "UPDATE", "DELETE"} {
					s.exec(s.target, "CREATE TRIGGER note_%s AFTER %[1]s ON orders BEGIN INSERT INTO writes VALUES ('%[1]s'); END", operation)
				}
			}
			s.copy.restart("customers")
			s.until(func() string {
				return map[bool]string{true: "no write"}[len(s.query(s.target, "SELECT * FROM writes")) == 0]
			})
			s.copy.restart() // the marks outlast a kill
			s.until(s.difference)
			if writes := s.query(s.target, "SELECT operation FROM writes ORDER BY 1"); fmt.Sprint(writes) != "[DELETE INSERT UPDATE]" {
				t.Errorf("the copy has got %.200v", writes)
			}
			if notes := s.query(s.target, "SELECT name FROM gstorm_commits WHERE name LIKE '%% marks%%'"); len(notes) > 0 {
				t.Errorf("marks are left: %.5q", notes)
			}
		})
	}
}

// An online migration renames its new table first, and moves the foreign keys to it later.
func TestASwapLoadsTheTablesThatReferencedTheFormerOne(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, postgres)
	s := newShop(t, server, server)
	s.run(s.target, shopTables(postgres))
	s.start(true)
	s.until(s.difference)
	s.copy.kill()
	s.run(s.source, `CREATE TABLE migrated (LIKE customers INCLUDING ALL); INSERT INTO migrated TABLE customers;
		ALTER TABLE customers RENAME TO retired; ALTER TABLE migrated RENAME TO customers`)
	s.copy.start(false)
	s.untilLogged("table=orders because_of_another_table=true")
	s.until(s.difference)
}

// The change of the key holds back all that follows it, including the snapshot that would bring its parent.
func TestANewSnapshotGetsPastAChangeThatLacksItsParent(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, postgres)
	s := newShop(t, server, server)
	s.run(s.target, shopTables(postgres))
	s.start(true)
	s.until(s.difference)
	s.run(s.target, "DELETE FROM customers WHERE id = 3")
	s.run(s.source, "UPDATE orders SET id = 77, customer_id = 3 WHERE id = 1")
	s.untilLogged("violates foreign key")
	s.copy.restart("customers")
	s.until(s.difference)
}

func TestACopyDoesNotKeepAKeyThatItsSourceHasLost(t *testing.T) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.run(s.source, "CREATE TABLE tools (code VARCHAR(9) PRIMARY KEY, id INT NOT NULL); INSERT INTO tools VALUES ('a', 1)")
			s.copy = s.newJob("tools.yaml", fmt.Sprintf(tools, kind, s.source.url, s.target.url))
			has := func(want ...string) func() string {
				return func() string {
					const exists = "SELECT 1 FROM information_schema.tables WHERE table_name = 'tools' AND table_schema IN ('public', 'target')"
					if len(s.query(s.target, exists)) == 0 {
						return "there is no copy"
					}
					got := s.query(s.target, "SELECT code FROM tools ORDER BY code")
					return map[bool]string{false: fmt.Sprint("the copy has ", got)}[slices.Equal(got, want)]
				}
			}
			s.until(has("a"))
			if kind == postgres { // the same name for another column needs nobody
				s.exec(s.source, "ALTER TABLE tools ADD wider TEXT; UPDATE tools SET wider = code")
				s.exec(s.source, "ALTER TABLE tools DROP CONSTRAINT tools_pkey; ALTER TABLE tools RENAME code TO former; ALTER TABLE tools RENAME wider TO code; "+
					"ALTER TABLE tools ADD PRIMARY KEY (code); ALTER TABLE tools ALTER former DROP NOT NULL")
			}
			s.exec(s.source, "INSERT INTO tools (code, id) VALUES ('b', 2)")
			s.until(has("a", "b"))
			s.exec(s.source, "ALTER TABLE tools DROP %s, ADD PRIMARY KEY (id)", s.dialect("CONSTRAINT tools_pkey", "PRIMARY KEY"))
			<-s.copy.ended
			s.copy.flags = []string{"--resnapshot", "tools"}
			s.copy.start(false)
			s.untilLogged("has the primary key (code), and its source has (id) now")
			s.exec(s.target, "DROP TABLE tools")
			s.exec(s.source, "UPDATE tools SET code = 'c' WHERE code = 'a'")
			s.until(has("b", "c"))
		})
	}
}

const tools = `name: tools
spouts:
  - {id: changes, builtin: %[1]s_changes, options: {url: %[2]q, tables: tools, start: first, metadata: [operation, old, unchanged, table]}}
bolts:
  - {id: all, builtin: %[1]s, options: {url: %[3]q, table: "{table}", changes: true, migrate: true}}
streams:
  - {from: changes, to: all, grouping: {type: GLOBAL}}
`

const paidQuantities = `from gostorm import Builtin, Topology, table


class Shop(Topology):
    orders = table(Builtin.spec("%[1]s_changes", url=%[2]q, tables="orders", fields=["id", "customer_id", "quantity"]), key="id")
    orders.group_by("customer_id").sum("quantity", "total").to(Builtin.spec("%[1]s", url=%[3]q, table="totals"))
`

// newTotals starts the job paidQuantities on one order, and returns the check for a total.
func newTotals(t *testing.T, kind string) (s *shop, job string, hasTotal func(want string) func() string) {
	server := startServer(t, kind)
	s = newShop(t, server, server)
	s.run(s.source, "DELETE FROM orders; INSERT INTO orders (id, customer_id, quantity) VALUES (1, 1, 10)")
	s.exec(s.target, "CREATE TABLE totals (customer_id BIGINT PRIMARY KEY, total DECIMAL(10, 2))")
	job = fmt.Sprintf(paidQuantities, kind, s.source.url, s.target.url)
	s.copy = s.newJob("shop.py", job)
	return s, job, func(want string) func() string {
		return func() string {
			got := s.query(s.target, "SELECT total FROM totals")
			return map[bool]string{false: fmt.Sprint("the totals are ", got)}[slices.Equal(got, []string{want})]
		}
	}
}

var advisedRebuild = regexp.MustCompile(`--rebuild [\w.]+`)

func TestAJobStopsBeforeAColumnHasAnotherTypeFromTheCatalog(t *testing.T) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			s, _, hasTotal := newTotals(t, kind)
			s.until(hasTotal("10.00"))
			s.run(s.source, s.dialect("ALTER TABLE orders ALTER quantity TYPE DECIMAL(8, 2)", "ALTER TABLE orders MODIFY quantity DECIMAL(8, 2)"))
			s.exec(s.source, "INSERT INTO orders (id, customer_id, quantity) VALUES (2, 1, 9.99)")
			<-s.copy.ended
			if log := s.copy.log(); !strings.Contains(log, "the column quantity has the type DECIMAL now") || strings.Contains(log, "dead letter") {
				t.Fatal(log)
			}
			s.copy.start(false)
			<-s.copy.ended
			s.copy.flags = strings.Fields(advisedRebuild.FindString(s.copy.log()))
			s.copy.start(false)
			s.until(hasTotal("19.99"))
		})
	}
}

func TestATableKeepsItsSlotUnderAnotherID(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s, job, hasTotal := newTotals(t, postgres)
	s.until(hasTotal("10.00"))
	must(t, s.copy.cmd.Process.Signal(os.Interrupt))
	<-s.copy.ended
	s.exec(s.source, "INSERT INTO orders (id, customer_id, quantity) VALUES (2, 1, 5)")
	must(t, os.WriteFile(s.copy.file, []byte(strings.ReplaceAll(job, "    orders", "    sales")), 0o600))
	s.copy.start(false)
	s.until(hasTotal("15.00"))
	if slots := s.query(s.source, "SELECT slot_name FROM pg_replication_slots"); len(slots) != 1 || !strings.Contains(s.copy.log(), "from=orders") {
		t.Errorf("the slots are %v, and the log has:\n%s", slots, s.copy.log())
	}
}

func TestAQueryHasOneSlotAndNamesWhatItRoundsOrDrops(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, postgres)
	s := newShop(t, server, server)
	s.exec(s.target, "CREATE TABLE sales (name TEXT PRIMARY KEY, total DECIMAL); CREATE TABLE names (id BIGINT PRIMARY KEY, name TEXT)")
	s.copy = s.newJob("sales.sql", fmt.Sprintf(`
		CREATE TABLE orders (id BIGINT PRIMARY KEY, customer_id BIGINT, price DECIMAL(10, 2)) WITH ('connector' = 'postgres_changes', 'url' = '%s', 'table' = 'orders');
		CREATE TABLE customers (id BIGINT PRIMARY KEY, name STRING) WITH ('connector' = 'postgres_changes', 'url' = '%[1]s', 'table' = 'customers');
		CREATE TABLE sales (name STRING PRIMARY KEY, total DECIMAL) WITH ('connector' = 'postgres', 'url' = '%[2]s', 'table' = 'sales');
		INSERT INTO sales SELECT name, sum(price) AS total FROM orders o JOIN customers c ON c.id = o.customer_id GROUP BY name;
		CREATE TABLE new_orders (id BIGINT, customer_id BIGINT, at AS PROCTIME()) WITH ('connector' = 'postgres', 'url' = '%[1]s', 'table' = 'orders');
		CREATE TABLE loaded (id BIGINT PRIMARY KEY, name STRING) WITH ('connector' = 'postgres', 'url' = '%[1]s', 'table' = 'customers', 'once' = 'true');
		CREATE TABLE names (id BIGINT PRIMARY KEY, name STRING) WITH ('connector' = 'postgres', 'url' = '%[2]s', 'table' = 'names');
		INSERT INTO names SELECT o.id, c.name FROM new_orders o JOIN loaded FOR SYSTEM_TIME AS OF o.at AS c ON c.id = o.customer_id`, s.source.url, s.target.url))
	has := func(table, want string) func() string {
		return func() string {
			return map[bool]string{false: table + " lacks rows"}[s.query(s.target, "SELECT COUNT(*) FROM %s", table)[0] == want]
		}
	}
	s.until(has("sales", "2"))
	s.until(has("names", "3"))
	if slots := s.query(s.source, "SELECT slot_name FROM pg_replication_slots"); len(slots) != 1 || strings.Contains(s.copy.log(), "WARN") {
		t.Errorf("the slots are %v, and the log has:\n%s", slots, s.copy.log())
	}
	s.run(s.source, "ALTER TABLE orders ALTER price TYPE DECIMAL(12, 4); INSERT INTO customers VALUES (4, 'dan', 'Riga'); INSERT INTO orders (id, customer_id, price) VALUES (4, 4, 1.2345)")
	s.until(has("sales", "3"))
	s.untilLogged("so values are rounded")
	s.untilLogged("the lookup drops a row")
}

func TestASinkNamesAColumnThatRoundsItsTotals(t *testing.T) {
	harness.Slow(t, "ten seconds")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.exec(s.target, "CREATE TABLE sales (customer_id BIGINT PRIMARY KEY, total DECIMAL(12, 2))")
			s.exec(s.source, "ALTER TABLE orders %s DECIMAL(12, 4)", s.dialect("ALTER price TYPE", "MODIFY price"))
			s.copy = s.newJob("sales.sql", fmt.Sprintf(`
				CREATE TABLE orders WITH ('connector' = '%[1]s_changes', 'url' = '%[2]s', 'table' = 'orders');
				CREATE TABLE sales (customer_id BIGINT PRIMARY KEY, total DECIMAL) WITH ('connector' = '%[1]s', 'url' = '%[3]s', 'table' = 'sales');
				INSERT INTO sales SELECT customer_id, sum(price) AS total FROM orders GROUP BY customer_id`, kind, s.source.url, s.target.url))
			s.until(func() string {
				return map[bool]string{false: "sales lacks rows"}[len(s.query(s.target, "SELECT 1 FROM sales")) == 2]
			})
			const warning = "rounds values to 2 digits after the point"
			if strings.Contains(s.copy.log(), warning) {
				t.Errorf("only zeros were left out, and the log has:\n%s", s.copy.log())
			}
			s.exec(s.source, "UPDATE orders SET price = 1.2345 WHERE id = 1")
			s.untilLogged(warning)
		})
	}
}

// A server that shuts down refuses connections, ends the ordinary ones, and waits for its replications.
func TestAJobEndsItsReplicationWhileItCannotConnect(t *testing.T) {
	harness.Slow(t, "five seconds")
	server := startServer(t, postgres)
	s := newShop(t, server, nil)
	s.start(true)
	s.until(s.difference)
	const replications = "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'walsender'"
	s.until(func() string {
		return map[bool]string{false: "no replication"}[s.query(s.source, replications)[0] == "1"]
	})
	s.exec(server.admin, "ALTER DATABASE source ALLOW_CONNECTIONS false")
	s.exec(s.source, "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity WHERE datname = 'source' AND backend_type = 'client backend' AND pid <> pg_backend_pid()")
	s.until(func() string {
		return map[bool]string{false: "a replication"}[s.query(s.source, replications)[0] == "0"]
	})
	s.exec(server.admin, "ALTER DATABASE source ALLOW_CONNECTIONS true")
	s.order()
	s.until(s.difference)
}

func TestAStalledSnapshotLetsAMigrationPass(t *testing.T) {
	harness.Slow(t, "half a minute")
	const job = `import time

from gostorm import Builtin, Topology, stream


def stall(id):
    print("stalled", flush=True, file=open(%q, "w"))
    time.sleep(3600)


class Shop(Topology):
    stream(Builtin.spec("%s_changes", url=%q, tables="big", start="first", fields=["id"])).peek(stall)
`
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			s, path := newShop(t, startServer(t, kind), nil), filepath.Join(t.TempDir(), "stalled")
			s.run(s.source, "CREATE TABLE big (id BIGINT PRIMARY KEY); INSERT INTO big SELECT * FROM "+s.dialect("generate_series(1, 500000)", "seq_1_to_500000"))
			s.copy = s.newJob("shop.py", fmt.Sprintf(job, path, kind, s.source.url))
			s.until(func() string {
				_, err := os.Stat(path)
				return map[bool]string{true: "no row has arrived"}[err != nil]
			})
			s.exec(s.source, "%s", s.dialect("SET LOCAL lock_timeout = '20s'; ALTER TABLE big ADD note TEXT", "ALTER TABLE big WAIT 20 ADD note TEXT"))
		})
	}
}
