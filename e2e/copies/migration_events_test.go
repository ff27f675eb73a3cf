package copies

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

const notifications = `from gostorm import Builtin, Topology, table


def notify(old, new):
    with open(%q, "a") as sent:
        print(old and old["id"], new and new["id"], file=sent)


class Shop(Topology):
    orders = table(Builtin.spec("%s_changes", url=%q, tables="orders", types={"id": int, "quantity": int}, fields=["id", "quantity"]), key="id")
    orders.changes().peek(notify)
`

func TestANewSnapshotMakesEventsOnlyOfDifferences(t *testing.T) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			s, path := newShop(t, startServer(t, kind), nil), filepath.Join(t.TempDir(), "sent")
			sent := func(want string) func() string {
				return func() string {
					text, _ := os.ReadFile(path) // it may not exist yet
					lines := slices.Compact(slices.Sorted(strings.Lines(strings.ReplaceAll(string(text), "None", "-"))))
					return map[bool]string{true: "the events are " + string(text)}[strings.Join(lines, "") != want]
				}
			}
			s.copy = s.newJob("shop.py", fmt.Sprintf(notifications, path, kind, s.source.url))
			s.until(func() string { // the first snapshot makes no events
				s.exec(s.source, "UPDATE orders SET quantity = quantity + 1 WHERE id = 1")
				return sent("1 1\n")()
			})
			s.run(s.source, "CREATE TABLE migrated "+s.dialect("(LIKE orders INCLUDING ALL)", "LIKE orders")+"; INSERT INTO migrated SELECT * FROM orders WHERE id <> 2")
			s.exec(s.source, "%s", s.dialect("ALTER TABLE orders RENAME TO retired; ALTER TABLE migrated RENAME TO orders", "RENAME TABLE orders TO retired, migrated TO orders"))
			s.until(sent("1 1\n2 -\n"))
			must(t, s.copy.cmd.Process.Signal(os.Interrupt)) // a kill could precede the first checkpoint
			<-s.copy.ended
			s.copy.requested["orders"] = false
			s.copy.start(true)
			s.untilLogged("new snapshot")
			s.order()
			s.until(sent("- 4\n1 1\n2 -\n"))
		})
	}
}

func TestCascadesMakeEvents(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s, path := newShop(t, startServer(t, mysql), nil), filepath.Join(t.TempDir(), "sent")
	sent := func(want string) func() string {
		return func() string {
			text, _ := os.ReadFile(path) // it may not exist yet
			return map[bool]string{true: "the events are " + string(text)}[!strings.Contains(string(text), want)]
		}
	}
	s.run(s.source, `ALTER TABLE orders DROP FOREIGN KEY orders_ibfk_1; ALTER TABLE orders ADD FOREIGN KEY (customer_id) REFERENCES customers (id) ON DELETE CASCADE;
		UPDATE orders SET customer_id = id`)
	s.copy = s.newJob("shop.py", fmt.Sprintf(notifications, path, mysql, s.source.url))
	s.until(func() string { // the first snapshot makes no events
		s.exec(s.source, "UPDATE orders SET quantity = quantity + 1 WHERE id = 1")
		return sent("1 1\n")()
	})
	for _, id := range []string{"2", "3"} {
		s.run(s.source, "DELETE FROM customers WHERE id = "+id)
		s.until(sent(id + " None\n"))
	}
	if log := s.copy.log(); strings.Contains(log, netEffect) {
		t.Errorf("a cascade has a warning:\n%s", log)
	}
}

const payments = `from gostorm import Builtin, Topology, table


wanted = "id"
types = {wanted: bool, "id": int, "status": str, "quantity": int, "price": float}


def notify(old, new):
    if new and new["status"] == "paid" and not (old and old["status"] == "paid") and new[wanted]:
        with open(%[1]q, "a") as sent:
            print(new["id"], file=sent)


class Shop(Topology):
    orders = table(Builtin.spec("%[2]s_changes", url=%[3]q, tables="orders", types=types, fields=list(types)), key="id")
    orders.changes().peek(notify)
`

var advisedRename = regexp.MustCompile(`--rename-state ([\w.=]+)`)

func TestAnEditForAMigrationNeitherLosesNorRepeatsEvents(t *testing.T) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		server := startServer(t, kind)
		for name, c := range map[string]struct{ postgres, mysql, from, to, table, column string }{
			"column":   {"ALTER TABLE orders RENAME COLUMN status TO state", "", `"status"`, `"state"`, "orders", "state"},
			"table":    {"ALTER TABLE orders RENAME TO sales", "", `tables="orders"`, `tables="sales"`, "sales", "status"},
			"both":     {"ALTER TABLE orders RENAME TO sales; ALTER TABLE sales RENAME COLUMN status TO state", "", `"status"`, `"state"`, "sales", "state"},
			"fraction": {"ALTER TABLE orders ALTER price TYPE bigint", "ALTER TABLE orders MODIFY price bigint", `"price": float`, `"price": int`, "orders", "status"},
			"default":  {"ALTER TABLE orders ADD wants_mail boolean DEFAULT true", "", `wanted = "id"`, `wanted = "wants_mail"`, "orders", "status"},
			"type":     {"ALTER TABLE orders ALTER quantity TYPE text", "ALTER TABLE orders MODIFY quantity text", `"quantity": int`, `"quantity": str`, "orders", "status"},
		} {
			if name == "default" && kind == mysql { // its catalog does not keep the value that the rows have got
				continue
			}
			t.Run(kind+"/"+name, func(t *testing.T) {
				s, path := newShop(t, server, nil), filepath.Join(t.TempDir(), "sent")
				notified := func() []string {
					text, _ := os.ReadFile(path) // it may not exist yet
					return strings.Fields(string(text))
				}
				job := fmt.Sprintf(payments, path, kind, s.source.url)
				s.copy = s.newJob("shop.py", job)
				s.until(func() string { // a snapshot makes no events
					s.order()
					s.exec(s.source, "UPDATE orders SET status = 'paid' WHERE id = %d", s.orders)
					return map[bool]string{false: "no event"}[slices.Contains(notified(), strconv.Itoa(s.orders))]
				})
				must(t, s.copy.cmd.Process.Signal(os.Interrupt))
				<-s.copy.ended
				before := len(notified())
				s.run(s.source, fmt.Sprintf("UPDATE orders SET status = 'paid', price = 11.5 WHERE id = 1; UPDATE orders SET quantity = 9 WHERE id = %d", s.orders))
				s.run(s.source, s.dialect(c.postgres, cmp.Or(c.mysql, c.postgres)))
				s.exec(s.source, "UPDATE %s SET quantity = '8' WHERE id = %d", c.table, s.orders)
				if name == "column" && kind == postgres { // as a supervisor would
					job := strings.Replace(job, "types=types, ", "", 1)
					must(t, os.WriteFile(s.copy.file, []byte(job), 0o600))
					s.copy.start(false)
					if <-s.copy.ended; !strings.Contains(s.copy.log(), "has status, and its table has no such column") {
						t.Errorf("a job with the former column gives:\n%s", s.copy.log())
					}
				}
				edit := strings.NewReplacer(c.from, c.to, `tables="orders"`, fmt.Sprintf("tables=%q", c.table))
				must(t, os.WriteFile(s.copy.file, []byte(edit.Replace(job)), 0o600))
				if s.copy.start(false); name != "table" {
					<-s.copy.ended
					s.copy.flags = strings.Fields(advisedRename.FindString(s.copy.log()))
					s.copy.start(false)
				}
				s.until(func() string { return map[bool]string{false: "no event"}[len(notified()) > before] })
				s.exec(s.source, "INSERT INTO %s (id, customer_id, %s) VALUES (9000, 1, 'paid')", c.table, c.column)
				s.until(func() string { return map[bool]string{false: "no event"}[slices.Contains(notified()[before:], "9000")] })
				if since := notified()[before:]; !slices.Equal(since, []string{"1", "9000"}) {
					t.Errorf("the events are for the orders %v, want 1 and 9000", since)
				}
				if losesNothing := slices.Contains([]string{"table", "column", "both"}, name); !losesNothing {
					s.untilLogged("first_keys=1,")
				} else if strings.Contains(s.copy.log(), "first_keys") {
					t.Errorf("a rename has a warning:\n%s", s.copy.log())
				}
			})
		}
	}
}

func TestAChangeOfOnlyAConvertedFieldIsNamed(t *testing.T) {
	harness.Slow(t, "ten seconds")
	s, dir := newShop(t, startServer(t, postgres), nil), t.TempDir()
	file := filepath.Join(dir, "shop.py")
	job := fmt.Sprintf(payments, filepath.Join(dir, "sent"), postgres, s.source.url)
	catchUp := func(flags ...string) (string, error) {
		must(t, os.WriteFile(file, []byte(job), 0o600))
		return command(t, append([]string{"run", file, "--state", file + ".state", "--catch-up"}, flags...)...)
	}
	if log, err := catchUp(); err != nil {
		t.Fatal(err, log)
	}
	s.run(s.source, "UPDATE orders SET status = 'paid' WHERE id = 1; ALTER TABLE orders ALTER status DROP DEFAULT, ALTER status TYPE int USING length(status::text)")
	job = strings.Replace(job, `"status": str`, `"status": int`, 1)
	refusal, _ := catchUp() // it names the flag
	if log, err := catchUp(strings.Fields(advisedRename.FindString(refusal))...); err != nil || !strings.Contains(log, "changes=1 first_keys=1") {
		t.Error(err, log)
	}
}

func TestAFieldThatIsAddedToAJobHasItsOldValues(t *testing.T) {
	harness.Slow(t, "ten seconds")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			s, path := newShop(t, startServer(t, kind), nil), filepath.Join(t.TempDir(), "sent")
			notified := func() []string {
				text, _ := os.ReadFile(path) // it may not exist yet
				return strings.Fields(string(text))
			}
			s.exec(s.source, "UPDATE orders SET status = 'paid' WHERE id = 1")
			job := fmt.Sprintf(payments, path, kind, s.source.url)
			s.copy = s.newJob("shop.py", strings.NewReplacer(`"status": str, `, "", `new and new["status"] == "paid" and not (old and old["status"] == "paid")`, "new").Replace(job))
			s.until(func() string {
				s.exec(s.source, "UPDATE orders SET quantity = quantity + 1 WHERE id = 2")
				return map[bool]string{false: "no event"}[len(notified()) > 0]
			})
			must(t, s.copy.cmd.Process.Signal(os.Interrupt))
			<-s.copy.ended
			must(t, os.WriteFile(s.copy.file, []byte(job), 0o600))
			s.copy.start(false)
			<-s.copy.ended
			s.copy.flags = strings.Fields(advisedRename.FindString(s.copy.log()))
			s.copy.start(false)
			s.until(func() string { // a change that follows the load
				s.order()
				s.exec(s.source, "UPDATE orders SET status = 'paid' WHERE id = %d", s.orders)
				return map[bool]string{false: "no event"}[slices.ContainsFunc(notified(), func(id string) bool { return id != "2" })]
			})
			s.run(s.source, "UPDATE orders SET quantity = 77 WHERE id = 1; INSERT INTO orders (id, customer_id, status) VALUES (9000, 1, 'paid')")
			s.until(func() string { return map[bool]string{false: "no event"}[slices.Contains(notified(), "9000")] })
			if slices.Contains(notified(), "1") {
				t.Errorf("an order that was paid before has an event: %v", notified())
			}
		})
	}
}

func TestABackfillMakesNoEvents(t *testing.T) {
	harness.Slow(t, "twenty seconds")
	for _, c := range []struct{ kind, column, python, paid string }{
		{postgres, "INT", "int", "1"}, {mysql, "INT", "int", "1"}, {postgres, "TEXT", "str", "'settled'"}, {mysql, "TEXT", "str", "'settled'"},
	} {
		kind := c.kind
		t.Run(kind+"/"+c.column, func(t *testing.T) {
			s, path := newShop(t, startServer(t, kind), nil), filepath.Join(t.TempDir(), "sent")
			notified := func() []string {
				text, _ := os.ReadFile(path) // it may not exist yet
				return strings.Fields(string(text))
			}
			pay := func(column, paid string) func() string {
				return func() string { // a snapshot makes no events
					s.exec(s.source, "INSERT INTO orders (id, customer_id, %s) SELECT max(id) + 1000, 1, %s FROM orders", column, paid)
					return map[bool]string{false: "no event"}[len(notified()) > 0]
				}
			}
			job := fmt.Sprintf(payments, path, kind, s.source.url)
			s.exec(s.source, "UPDATE orders SET status = 'paid'")
			s.copy = s.newJob("shop.py", job)
			s.until(pay("status", "'paid'"))
			must(t, s.copy.cmd.Process.Signal(os.Interrupt))
			<-s.copy.ended
			s.run(s.source, fmt.Sprintf("ALTER TABLE orders ADD stage %s; UPDATE orders SET stage = %s, quantity = 5; ALTER TABLE orders DROP status", c.column, c.paid))
			must(t, os.Remove(path))
			must(t, os.WriteFile(s.copy.file, []byte(strings.NewReplacer(`"status": str`, `"stage": `+c.python, `["status"] == "paid"`, `["stage"] == `+c.paid).Replace(job)), 0o600))
			s.copy.start(false)
			<-s.copy.ended
			s.copy.flags = strings.Fields(advisedRename.FindString(s.copy.log()))
			s.copy.start(false)
			s.until(pay("stage", c.paid))
			if slices.ContainsFunc(notified(), func(id string) bool { return len(id) < len("1000") }) {
				t.Errorf("orders that were paid before have events: %v", notified())
			}
		})
	}
}
