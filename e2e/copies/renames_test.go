package copies

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

func TestACopyRenamesAColumnWhoseRenamePrecedesANewSnapshot(t *testing.T) {
	harness.Slow(t, "half a minute")
	const (
		renameColumns = "ALTER TABLE orders RENAME COLUMN note TO remark; ALTER TABLE orders RENAME COLUMN remark TO memo; ALTER TABLE customers RENAME COLUMN city TO town"
		renameTable   = "ALTER TABLE orders RENAME TO sales"
	)
	cases := []struct{ name, statements, resnapshot, table string }{
		{"all tables", renameColumns, "customers", "orders"},
		{"one table", renameColumns, "orders", "orders"},
		{"before the table's rename", renameColumns + "; " + renameTable, "", "sales"},
		{"after the table's rename", renameTable + "; " + strings.ReplaceAll(renameColumns, "orders", "sales"), "", "sales"},
	}
	for _, kind := range []string{postgres, mysql} {
		server := startServer(t, kind)
		for _, c := range cases {
			t.Run(kind+" "+c.name, func(t *testing.T) {
				s := newShop(t, server, server)
				s.start(true)
				s.until(s.difference)
				must(t, s.copy.cmd.Process.Signal(os.Interrupt))
				<-s.copy.ended
				s.run(s.source, c.statements+"; UPDATE "+c.table+" SET memo = 'new'")
				if c.resnapshot != "" {
					s.copy.flags = []string{"--resnapshot", c.resnapshot}
				} else {
					s.run(s.target, renameTable)
					job, err := os.ReadFile(s.copy.file)
					must(t, err)
					must(t, os.WriteFile(s.copy.file, []byte(strings.Replace(string(job), "[orders,", "[sales,", 1)), 0o600))
				}
				s.copy.start(false)
				s.names = strings.NewReplacer("orders", c.table)
				s.until(s.difference)
				const columns = "SELECT column_name FROM information_schema.columns WHERE table_name IN ('%s', 'customers') AND table_schema IN ('public', '%s') ORDER BY 1"
				want, got := s.query(s.source, columns, c.table, "source"), s.query(s.target, columns, c.table, "target")
				if !slices.Equal(got, want) {
					t.Errorf("the copy has the columns %v, want %v", got, want)
				}
			})
		}
	}
}

func TestAJobThatReadsARenamedColumnIsToldToEditIt(t *testing.T) {
	harness.Slow(t, "twenty seconds")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.exec(s.target, "CREATE TABLE totals (customer_id BIGINT PRIMARY KEY, total BIGINT)")
			job := strings.NewReplacer("KIND", kind, "SOURCE", s.source.url, "TARGET", s.target.url).Replace(`
				CREATE TABLE orders (id BIGINT PRIMARY KEY, customer_id BIGINT, quantity INT) WITH ('connector' = 'KIND_changes', 'url' = 'SOURCE', 'table' = 'orders');
				CREATE TABLE totals (customer_id BIGINT PRIMARY KEY, total BIGINT) WITH ('connector' = 'KIND', 'url' = 'TARGET', 'table' = 'totals');
				INSERT INTO totals SELECT customer_id, sum(quantity) AS total FROM orders GROUP BY customer_id`)
			s.copy = s.newJob("totals.sql", job)
			s.until(func() string {
				return map[bool]string{false: "totals lacks rows"}[len(s.query(s.target, "SELECT 1 FROM totals")) == 2]
			})
			s.run(s.source, "ALTER TABLE orders RENAME COLUMN quantity TO amount; UPDATE orders SET amount = 7")
			<-s.copy.ended
			if log := s.copy.log(); !strings.Contains(log, "use its new name") || strings.Contains(log, "--resnapshot") {
				t.Error(log)
			}
		})
	}
}
