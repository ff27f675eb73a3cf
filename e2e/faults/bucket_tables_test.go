package faults

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

const spentJob = `CREATE TABLE usage (account STRING, cents BIGINT) WITH ('connector' = 'filesystem', 'path' = '*.json');
CREATE MATERIALIZED VIEW spent AS SELECT account, sum(cents) AS cents FROM usage GROUP BY account;`

// TestScheduledRunsReadABucketInPlace: runs on one machine download no table, one on another machine does, and all continue the same totals.
func TestScheduledRunsReadABucketInPlace(t *testing.T) {
	t.Parallel()
	b := newBucketRuns(t)
	var downloads atomic.Int64
	store := b.store
	b.store = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && strings.Contains(r.URL.Path, "/checkpoints/") {
			downloads.Add(1)
		}
		store.ServeHTTP(w, r)
	})
	b.must(os.WriteFile(filepath.Join(b.dir, "job.sql"), []byte(spentJob), 0o600))
	const place = "s3://state/spent"
	account := func(n int) string { return fmt.Sprintf("%0100d", n) }
	first, second := t.TempDir(), t.TempDir()
	for i, run := range []struct {
		accounts  int
		machine   string
		downloads bool
	}{{20_000, first, false}, {10, first, false}, {10, first, false}, {10, second, true}} {
		var rows strings.Builder
		for n := range run.accounts {
			fmt.Fprintf(&rows, `{"account": %q, "cents": %d}`+"\n", account(n), i+1)
		}
		b.must(os.WriteFile(filepath.Join(b.dir, fmt.Sprint(i, ".json")), []byte(rows.String()), 0o600))
		cmd := b.command("run", "job.sql", "--state", place, "--catch-up")
		cmd.Env = append(cmd.Env, "TMPDIR="+run.machine)
		if log, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(log), "WARN") {
			t.Fatalf("%v: %s", err, log)
		}
		if n := downloads.Swap(0); n > 0 != run.downloads {
			t.Errorf("run %d has downloaded %d objects", i, n)
		}
	}
	rows := b.says("state", place, "spent", "--json")
	for n, cents := range map[int]int{7: 10, 19_999: 1} {
		if want := fmt.Sprintf(`[%q,%d]`, account(n), cents); !strings.Contains(rows, want) {
			t.Errorf("the view lacks %s", want)
		}
	}
}

// TestAClusterWithABucketReadsInPlace: the worker's successor reads the sorted replica, and no count is lost or repeated.
func TestAClusterWithABucketReadsInPlace(t *testing.T) {
	harness.Slow(t, "a quarter of a minute")
	l := newLedger(t, 1)
	l.submit()
	agent := l.cluster.Agents[0]
	isSorted := func() bool {
		tables, _ := filepath.Glob(filepath.Join(agent.Data, "state", "counts-*[0-9]", "*.table"))
		return tables != nil
	}
	for !isSorted() {
		l.add(1000, 10_000)
		l.written()
	}
	l.must(syscall.Kill(agent.Workers()[0], syscall.SIGKILL))
	l.continues()
	if log := l.cluster.Must("logs", "counts", "-n", "1000"); !strings.Contains(log, "the state is read in place") {
		t.Errorf("the log is %s", log)
	}
}
