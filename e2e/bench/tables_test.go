package bench

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// revenueJobs keep the same table: the revenue by country of orders and customers that change.
var revenueJobs = map[string]string{
	"job.rb": `require "bigdecimal"
require "gstorm"
class Job < Gstorm::Topology
  def self.changes(id, **types) = table(Builtin["json_lines", path: "#{id}.json", envelope: "debezium", types: types], key: :id, id: id)
  changes(:orders, id: Integer, customer_id: Integer, amount: BigDecimal)
    .join(changes(:customers, id: Integer, country: String), on: { customer_id: :id })
    .group_by(:country).sum(:amount, :revenue).to Builtin["file", path: "revenue.csv", replace: true]
end`,
	"job.sql": `CREATE TABLE orders (id BIGINT PRIMARY KEY, customer_id BIGINT, amount DECIMAL) WITH ('connector' = 'filesystem', 'path' = 'orders.json', 'format' = 'debezium-json');
CREATE TABLE customers (id BIGINT PRIMARY KEY, country STRING) WITH ('connector' = 'filesystem', 'path' = 'customers.json', 'format' = 'debezium-json');
CREATE TABLE revenue (country STRING PRIMARY KEY, revenue DECIMAL) WITH ('connector' = 'filesystem', 'path' = 'revenue.csv', 'replace' = 'true');
INSERT INTO revenue SELECT c.country, sum(o.amount) FROM orders o JOIN customers c ON c.id = o.customer_id GROUP BY 1;`,
}

// BenchmarkTableFlow reports the CPU time of a flow over tables, with its Ruby, over that of the same SQL. A million changes concern 200,000 orders.
func BenchmarkTableFlow(b *testing.B) {
	var orders, customers []byte
	random := rand.New(rand.NewPCG(1, 1))
	for id := range 10_000 {
		customers = fmt.Appendf(customers, `{"op":"c","after":{"id":%d,"country":"c%d"}}`+"\n", id, id%20)
	}
	for range 1_000_000 {
		id := random.IntN(200_000)
		orders = fmt.Appendf(orders, `{"op":"u","after":{"id":%d,"customer_id":%d,"amount":%.2f}}`+"\n", id, id%10_000, 100*random.Float64())
	}
	inputs := map[string][]byte{"orders.json": orders, "customers.json": customers}
	var flow, query time.Duration
	for b.Loop() {
		ofFlow, got := runRevenue(b, "job.rb", inputs)
		ofQuery, want := runRevenue(b, "job.sql", inputs)
		if flow, query = flow+ofFlow, query+ofQuery; got != want {
			b.Errorf("the flow has the table\n%s\nand SQL\n%s", got, want)
		}
	}
	b.ReportMetric(float64(flow)/float64(query), "flow/SQL")
}

// runRevenue returns the CPU time of a first run, and its table.
func runRevenue(b *testing.B, file string, inputs map[string][]byte) (time.Duration, string) {
	program, err := programtest.Gstorm()
	if err != nil {
		b.Fatal(err)
	}
	dir := b.TempDir()
	inputs[file] = []byte(revenueJobs[file])
	for name, content := range inputs {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o666); err != nil {
			b.Fatal(err)
		}
	}
	cmd := exec.CommandContext(b.Context(), program, "run", file, "--state", "state")
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "XDG_STATE_HOME="+dir)
	if output, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, output)
	}
	table, err := os.ReadFile(filepath.Join(dir, "revenue.csv"))
	if err != nil {
		b.Fatal(err)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), string(table)
}
