package copies

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/pagetest"
)

// desk is a shell next to a database with the table orders. In its files and commands, URL stands for the database and KIND for its kind.
type desk struct {
	*testing.T
	shell    *pagetest.Shell
	db       *database
	replacer *strings.Replacer
}

func newDesk(t *testing.T, s *server, name string) *desk {
	d := &desk{T: t, shell: pagetest.NewShell(t), db: s.create(t, name)}
	d.shell.Env = append(d.shell.Env, "GSTORM_SECRET_DB="+connectortest.Secret)
	d.replacer = strings.NewReplacer("URL", strings.Replace(d.db.url, connectortest.Secret, "$secret:DB", 1), "KIND", s.kind)
	if s.kind == postgres {
		t.Cleanup(func() { d.sql("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE NOT active") })
	}
	d.sql("CREATE TABLE orders (id int PRIMARY KEY, note text, shop char(5), amount decimal(5, 2), ships_on date)",
		"INSERT INTO orders VALUES (1, 'a', 'ab', 9.50, '2026-03-02'), (2, 'b', 'ab', 10.25, '2026-03-02')")
	return d
}

func (d *desk) sql(statements ...string) {
	d.Helper()
	for _, statement := range statements {
		_, err := d.db.query(statement)
		must(d.T, err)
	}
}

func (d *desk) save(name, text string) { d.shell.Save(name, d.replacer.Replace(text)) }

// prints checks that the output of a command has some texts.
func (d *desk) prints(command string, texts ...string) {
	d.Helper()
	out := d.shell.Run(command)
	for _, want := range texts {
		if !strings.Contains(out, want) || strings.Contains(out, connectortest.Secret) {
			d.Errorf("%s: want %q and no password in:\n%s", command, want, out)
		}
	}
}

func catchUp(file string) string {
	return fmt.Sprintf("gstorm run %s --state %[1]s.state --catch-up", file)
}

func TestTypesOfCapturedTables(t *testing.T) {
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			s := startServer(t, kind)
			t.Run("a query keeps its state through migrations", func(t *testing.T) { testCatalogInSQL(newDesk(t, s, "query")) })
			t.Run("a table is read once", func(t *testing.T) { testCatalogOfScan(newDesk(t, s, "scan"), kind) })
			t.Run("a flow gets typed rows", func(t *testing.T) { testCatalogInFlows(newDesk(t, s, "flow")) })
			t.Run("a boolean is one in a flow", func(t *testing.T) { testBooleanInFlows(newDesk(t, s, "flag")) })
			t.Run("old has the types of the row", func(t *testing.T) { testOldRows(newDesk(t, s, "former"), kind) })
		})
	}
}

func testCatalogInSQL(d *desk) {
	d.save("totals.sql", `CREATE TABLE orders WITH ('connector' = 'KIND_changes', 'url' = 'URL', 'table' = 'orders');
		CREATE TABLE totals (shop STRING PRIMARY KEY, total DECIMAL, top DECIMAL, n BIGINT) WITH ('connector' = 'filesystem', 'path' = 'totals.csv', 'replace' = 'true');
		INSERT INTO totals SELECT shop, sum(amount), max(amount), count(*) FROM orders WHERE shop = 'ab' GROUP BY shop;`)
	run := catchUp("totals.sql") + " && cat totals.csv"
	d.prints(run, "ab,19.75,10.25,2\n")
	d.sql("ALTER TABLE orders DROP COLUMN note", "ALTER TABLE orders ADD COLUMN gift int", "UPDATE orders SET amount = 1.25 WHERE id = 2")
	d.prints(run, "ab,10.75,9.50,2\n")
	d.prints("GSTORM_SECRET_DB=wrong gstorm validate totals.sql 2>&1; true", "the columns of table orders can't be read", "declare the columns of orders")
}

func testCatalogOfScan(d *desk, kind string) {
	once := map[string]string{postgres: ", 'once' = 'true'"}[kind]
	for query, want := range map[string]string{
		"SELECT amont FROM orders":                           "amount",
		"DESCRIBE orders":                                    `{"name":"amount","type":"DECIMAL"}`,
		"SELECT * FROM orders WHERE id = 1":                  `{"id":1,"note":"a","shop":"ab","amount":9.50,"ships_on":"2026-03-02","twice":2}`,
		"SELECT max(ships_on + 1) AS day FROM orders":        `{"day":"2026-03-03"}`,
		"SELECT c FROM orders AS o (a, b, c) WHERE o.a = 1 ": `{"c":"ab"}`,
	} {
		d.save("q.sql", "CREATE TABLE orders (twice AS id * 2) WITH ('connector' = 'KIND', 'url' = 'URL', 'table' = 'orders'"+once+"); "+query)
		d.prints("gstorm sql q.sql 2>&1; true", want)
	}
}

func testCatalogInFlows(d *desk) {
	const flow = `require "gstorm"
		class Job%s < Gstorm::Topology
		  table(Builtin["KIND_changes", url: "URL", tables: "orders"%s], key: :id)
		    .changes(initial: true).peek { |c| puts "#{c.new.id}: #{c.new.amount.class} #{c.new.ships_on + 1}" }
		end`
	d.save("all.rb", fmt.Sprintf(flow, "All", ""))
	d.save("some.rb", fmt.Sprintf(flow, "Some", ", fields: %w[id amount ships_on]"))
	d.prints(catchUp("all.rb"), "1: BigDecimal 2026-03-03")
	d.prints(catchUp("some.rb"), "1: BigDecimal 2026-03-03")
	d.sql("ALTER TABLE orders ADD COLUMN gift int", "UPDATE orders SET ships_on = '2026-03-09' WHERE id = 2")
	d.prints(catchUp("some.rb"), "2: BigDecimal 2026-03-10")
	d.prints(catchUp("all.rb")+" 2>&1; true", "--re")
}

func testBooleanInFlows(d *desk) {
	d.sql("ALTER TABLE orders ADD refunded boolean NOT NULL DEFAULT false", "UPDATE orders SET refunded = true WHERE id = 2")
	d.save("kept.rb", `require "gstorm"
		class Kept < Gstorm::Topology
		  table(Builtin["KIND_changes", url: "URL", tables: "orders", fields: %w[id refunded]], key: :id)
		    .changes(initial: true).peek { |c| puts "#{c.new.id}: #{c.old&.refunded.inspect} to #{c.new.refunded.inspect}" }
		end`)
	d.prints(catchUp("kept.rb"), "1: nil to false", "2: nil to true")
	d.sql("ALTER TABLE orders ADD gift int", "UPDATE orders SET refunded = NOT refunded")
	d.prints(catchUp("kept.rb"), "1: false to true", "2: true to false")
}

// oldRowJobs print the ID of each update, and whether it has changed the date or the amount.
var oldRowJobs = map[string]string{
	"ruby.rb": `require "gstorm"
class InRuby < Gstorm::Topology
  stream(Builtin["KIND_changes", url: "URL", tables: "orders", metadata: %w[old], types: { id: "INT", amount: "DECIMAL", ships_on: "DATE" }])
    .peek { |t| puts "#{t.id} #{t.ships_on != t.old[:ships_on] || t.amount - t.old[:amount] != 0}" }
end`,
	"python.py": `from gostorm import Builtin, Topology, stream
class InPython(Topology):
    changes = stream(Builtin.spec("KIND_changes", url="URL", tables="orders", metadata=["old"], types={"id": "INT", "amount": "DECIMAL", "ships_on": "DATE"}))
    changes.peek(lambda id, amount, ships_on, old: print(id, str(ships_on != old["ships_on"] or amount - old["amount"] != 0).lower()))
`,
	"javascript.mjs": `import { builtin, topology } from 'gstorm';
export default topology('in-javascript', (t) => {
  t.stream('changes', builtin('KIND_changes', { url: 'URL', tables: 'orders', metadata: ['old'], types: { id: 'INT', amount: 'DECIMAL', ships_on: 'DATE' } }))
    .peek((c) => console.log(c.id + ' ' + ['ships_on', 'amount'].some((f) => c[f].constructor !== c.old[f].constructor || String(c[f]) !== String(c.old[f]))));
});`,
}

func testOldRows(d *desk, kind string) {
	for name, text := range oldRowJobs {
		d.save(name, text)
	}
	if kind == postgres {
		d.prints(catchUp("ruby.rb")+" 2>&1; true", "ALTER TABLE orders REPLICA IDENTITY FULL", "old_columns: key")
		d.save("key.rb", strings.NewReplacer("InRuby", "Key", "metadata:", `old_columns: "key", metadata:`).Replace(oldRowJobs["ruby.rb"]))
		d.prints(catchUp("key.rb"))
		d.sql("ALTER TABLE orders REPLICA IDENTITY FULL")
	}
	for name := range oldRowJobs {
		d.prints(catchUp(name))
	}
	d.sql("UPDATE orders SET note = 'gift' WHERE id = 1", "UPDATE orders SET ships_on = '2026-03-09' WHERE id = 2")
	for name := range oldRowJobs {
		d.prints(catchUp(name), "1 false", "2 true")
	}
	if kind == postgres {
		d.sql("ALTER TABLE orders REPLICA IDENTITY DEFAULT", "UPDATE orders SET note = 'lost'", "ALTER TABLE orders REPLICA IDENTITY FULL")
		d.prints(catchUp("ruby.rb")+" 2>&1; true", "a change lacks its old row")
	}
}
