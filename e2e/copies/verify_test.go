package copies

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

func TestVerifyFindsTheDifferencesOfACopy(t *testing.T) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.start(true)
			s.until(s.difference)
			s.run(s.target, "UPDATE orders SET note = 'Gift' WHERE id = 1; DELETE FROM orders WHERE id = 2; INSERT INTO orders (id) VALUES (-1)")
			reports := make(chan string, 1)
			go func() {
				report, _ := s.copy.verify() // the report says that it differs
				reports <- report
			}()
			for len(reports) == 0 {
				s.order()
				s.pause()
			}
			report := <-reports
			if !strings.Contains(report, ": 1 missing, 1 extra and 1 different") || !strings.HasSuffix(report, " --resnapshot orders\n") {
				t.Fatal(report)
			}
			s.copy.restart("orders")
			s.until(s.difference)
			if report, err := s.copy.verify(); err != nil {
				t.Errorf("after the repair: %v\n%s", err, report)
			}
		})
	}
}

func TestARestoredCopyIsRepairedInPlace(t *testing.T) {
	harness.Slow(t, "twenty seconds")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) {
			server := startServer(t, kind)
			s := newShop(t, server, server)
			s.start(true)
			s.until(s.difference)
			s.copy.kill()
			catchUp := func(flags ...string) (string, error) {
				return command(t, append([]string{"run", s.copy.file, "--catch-up", "--state", s.copy.file + ".state"}, flags...)...)
			}
			succeed := func(flags ...string) {
				t.Helper()
				if out, err := catchUp(flags...); err != nil {
					t.Fatal(err, out)
				}
			}
			refuse := func(flags ...string) {
				t.Helper()
				if out, err := catchUp(flags...); err == nil || !strings.Contains(out, "--resnapshot TABLE for each table") {
					t.Fatal(flags, err, out)
				}
			}
			const restore = "DELETE FROM orders; DELETE FROM gstorm_commits; INSERT INTO orders SELECT * FROM saved_orders; INSERT INTO gstorm_commits SELECT * FROM saved_commits"
			s.run(s.target, "CREATE TABLE saved_orders AS SELECT * FROM orders; CREATE TABLE saved_commits AS SELECT * FROM gstorm_commits")
			s.run(s.source, "UPDATE orders SET note = 'later'; DELETE FROM orders WHERE id = 2")
			succeed()
			s.run(s.target, restore)
			refuse()
			refuse("--resnapshot", "orders")
			report, _ := s.copy.verify() // it has found differences
			_, flags, _ := strings.Cut(report[strings.LastIndex(report, "gstorm run"):], ".state ")
			repair := append(strings.Fields(flags), "--set", "gstorm.resnapshot.id=repair")
			succeed(repair...)
			if difference := s.difference(); difference != "" {
				t.Error(difference)
			}
			s.run(s.target, restore)
			refuse(repair...) // as when a worker restarts: the request takes no more snapshots
			s.run(s.target, "UPDATE orders SET note = 'later'; DELETE FROM orders WHERE id = 2")
			if report, err := s.copy.verify(); err == nil || !strings.Contains(report, "0 different") {
				t.Errorf("a restored copy with equal rows still needs its repair: %v\n%s", err, report)
			}
		})
	}
}
