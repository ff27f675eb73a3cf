package copies

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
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

func TestARestoredCopyIsRepairedAsItsErrorSays(t *testing.T) {
	harness.Slow(t, "ten seconds")
	server := startServer(t, postgres)
	s := newShop(t, server, server)
	s.start(true)
	s.until(s.difference)
	s.copy.kill()
	program, err := programtest.Gstorm()
	must(t, err)
	run := func(arguments ...string) (string, error) {
		out, err := exec.Command(program, arguments...).CombinedOutput()
		return string(out), err
	}
	state, savepoint := s.copy.file+".state", s.copy.file+".savepoint"
	s.run(s.target, "CREATE TABLE saved_orders AS TABLE orders; CREATE TABLE saved_commits AS TABLE gstorm_commits")
	s.run(s.source, "UPDATE orders SET note = 'later'; DELETE FROM orders WHERE id = 2")
	if out, err := run("run", s.copy.file, "--catch-up", "--state", state); err != nil {
		t.Fatal(err, out)
	}
	s.run(s.target, "TRUNCATE orders, gstorm_commits; INSERT INTO orders TABLE saved_orders; INSERT INTO gstorm_commits TABLE saved_commits")
	if out, err := run("run", s.copy.file, "--catch-up", "--state", state); err == nil || !strings.Contains(out, "a savepoint of this checkpoint, with --resnapshot") {
		t.Fatal(err, out)
	}
	for _, arguments := range [][]string{
		{"savepoint", "create", state, "--output", savepoint},
		{"run", s.copy.file, "--catch-up", "--state", state + "2", "--from-savepoint", savepoint, "--resnapshot", "orders", "--resnapshot", "customers"},
	} {
		if out, err := run(arguments...); err != nil {
			t.Fatal(err, out)
		}
	}
	if difference := s.difference(); difference != "" {
		t.Error(difference)
	}
}
