package copies

import (
	"fmt"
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
