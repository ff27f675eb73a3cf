package copies

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

func TestACopyComparesTextsLikeItsSource(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, mysql)
	s := newShop(t, server, server)
	s.run(s.source, `CREATE TABLE places (id INT PRIMARY KEY, code VARCHAR(9) COLLATE latin1_general_cs, street VARCHAR(9)) COLLATE utf8mb4_unicode_ci;
		INSERT INTO places VALUES (1, 'x', 'Straße'), (2, 'X', 'Strasse')`)
	s.copyTables("places", true)
	s.untilEqual("SELECT COUNT(DISTINCT code) FROM places", "SELECT COUNT(DISTINCT street) FROM places")
	s.run(s.source, "ALTER TABLE places ADD token VARCHAR(9) COLLATE utf8mb4_bin, ADD road TEXT; UPDATE places SET token = code, road = street")
	s.untilEqual("SELECT COUNT(DISTINCT token) FROM places", "SELECT COUNT(DISTINCT road) FROM places")
}

func TestGroupsThatACollationTakesForEqualDoNotOverwriteEachOther(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, mysql)
	s := newShop(t, server, server)
	s.run(s.target, "CREATE TABLE cities (city VARCHAR(20) COLLATE utf8mb4_general_ci PRIMARY KEY, n BIGINT)")
	s.copy = s.newJob("cities.sql", fmt.Sprintf(`
		CREATE TABLE customers (id BIGINT PRIMARY KEY, city STRING) WITH ('connector' = 'mysql_changes', 'url' = '%s', 'table' = 'customers');
		CREATE TABLE cities (city STRING PRIMARY KEY, n BIGINT) WITH ('connector' = 'mysql', 'url' = '%s', 'table' = 'cities');
		INSERT INTO cities SELECT city, count(*) FROM customers GROUP BY city;`, s.source.url, s.target.url))
	has := func(want string) func() string {
		return func() string {
			got := strings.Join(s.query(s.target, "SELECT CONCAT(city, n) FROM cities ORDER BY CAST(city AS BINARY)"), " ")
			return map[bool]string{true: "the table has " + got}[got != want]
		}
	}
	s.until(has("Bern1 Oslo1 Rome1"))
	s.run(s.source, "UPDATE customers SET city = 'BERN' WHERE id = 3")
	s.until(has("BERN1 Oslo1 Rome1"))
	s.run(s.source, "INSERT INTO customers VALUES (4, 'dan', 'oslo'), (5, 'eve', 'oslo'), (6, 'fay', 'rome'), (7, 'gil', 'Wien')")
	s.untilLogged("differs only in case")
	s.run(s.source, "DELETE FROM customers WHERE id IN (6, 7)")
	s.until(has("BERN1 Oslo1 Rome1"))
	s.run(s.target, "ALTER TABLE cities MODIFY city VARCHAR(20) COLLATE utf8mb4_bin")
	s.until(has("BERN1 Oslo1 Rome1 oslo2"))
}

func TestAQueryIsToldWhatTheServerComparesInAnotherWay(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s := newShop(t, startServer(t, postgres), nil)
	s.run(s.source, "CREATE EXTENSION citext; ALTER TABLE orders ALTER note TYPE citext")
	const enum, citext = "orders the values of an enum", "values of a citext"
	script := `CREATE TABLE orders WITH ('connector' = 'postgres_changes', 'url' = '%s', 'table' = 'orders'); CREATE MATERIALIZED VIEW v AS `
	for name, c := range map[string]struct {
		text     string
		isWarned bool
	}{
		"right.sql": {script + "SELECT status, lower(note) AS note, count(*) FROM orders WHERE status <> 'new' GROUP BY 1, 2", false},
		"wrong.sql": {script + "SELECT note, count(*) FROM orders WHERE status >= 'paid' GROUP BY note", true},
		"flow.py": {`from gostorm import Builtin, Topology, table

class Flow(Topology):
    orders = table(Builtin.spec("postgres_changes", url="%s", tables="orders"), key="id")
    highest = orders.group_by("note").aggregate(status="max(status)")
`, true},
	} {
		file := filepath.Join(t.TempDir(), name)
		must(t, os.WriteFile(file, fmt.Appendf(nil, c.text, s.source.url), 0o600))
		log, err := command(t, "run", file, "--state", file+".state", "--catch-up")
		if err != nil || strings.Contains(log, enum) != c.isWarned || strings.Contains(log, citext) != c.isWarned {
			t.Errorf("%s: %v\n%s", name, err, log)
		}
	}
}
