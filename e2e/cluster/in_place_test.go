package cluster

import (
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// visitsScript has long keys, so that few rows make a state that the agents sort. Its table has how many keys were seen how often.
const visitsScript = `
CREATE TABLE visits (id BIGINT) WITH ('connector' = 'filesystem', 'path' = '%[1]s/*.json', 'follow' = 'true');
CREATE TABLE seen (times BIGINT PRIMARY KEY, n BIGINT) WITH ('connector' = 'sqlite', 'path' = '%[1]s/seen.db', 'table' = 'seen');
INSERT INTO seen SELECT times, count(*) FROM (SELECT count(*) AS times FROM visits GROUP BY concat(id, repeat('x', 2000))) GROUP BY times;
`

// The only worker reads a sorted replica in place: after a crash, after an edit, and until that replica turns out to be damaged.
func TestAWorkerReadsItsStateInPlace(t *testing.T) {
	harness.Slow(t, "half a minute")
	t.Parallel()
	const keys = 30_000
	c, folder := harness.NewCluster(t, 3), t.TempDir()
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	script := filepath.Join(t.TempDir(), "visits.sql")
	check(os.WriteFile(script, fmt.Appendf(nil, visitsScript, folder), 0o600))
	db, err := sql.Open("sqlite", filepath.Join(folder, "seen.db"))
	check(err)
	t.Cleanup(func() { _ = db.Close() })
	round := 0
	visitAll := func() {
		round++
		rows := fmt.Appendf(nil, "{\"id\": null, \"round\": %d}\n", round) // files with the same lines would be copies
		for id := range keys {
			rows = fmt.Appendf(rows, "{\"id\": %d}\n", (id+round)%keys)
		}
		check(os.WriteFile(filepath.Join(folder, "next"), rows, 0o600))
		check(os.Rename(filepath.Join(folder, "next"), filepath.Join(folder, fmt.Sprint(round, ".json"))))
		c.Until(fmt.Sprint("each key is counted ", round, " times"), func() bool {
			var n int
			return db.QueryRow("SELECT n FROM seen WHERE times = ? AND (SELECT count(*) FROM seen) = 1", round).Scan(&n) == nil && n == keys+1
		})
	}
	tablesOf := func(agent int) []string {
		found, _ := filepath.Glob(filepath.Join(c.Agents[agent].Data, "state", "visits-*[0-9]", "*.table"))
		return found
	}
	readsInPlace := func() int {
		return strings.Count(c.Must("logs", "visits", "-n", "10000"), "the state is read in place")
	}

	c.Must("submit", script)
	own := func() int {
		return slices.IndexFunc(c.Agents, func(a *harness.Agent) bool { return len(a.Workers()) > 0 })
	}
	killWorker := func() { check(syscall.Kill(c.Agents[own()].Workers()[0], syscall.SIGKILL)) }
	for visitAll(); len(tablesOf(own())) == 0; {
		visitAll()
	}
	killWorker()
	visitAll()
	c.Until("the restart has read in place", func() bool { return readsInPlace() > 0 })

	before := readsInPlace()
	check(os.WriteFile(script, fmt.Appendf(nil, visitsScript+"CREATE MATERIALIZED VIEW total AS SELECT count(*) AS n FROM visits;", folder), 0o600))
	c.Must("upgrade", "visits", script)
	visitAll()
	c.Until("the new version has read in place", func() bool { return readsInPlace() > before })

	c.Must("deactivate", "visits")
	for _, name := range tablesOf(own()) {
		table, err := os.OpenFile(name, os.O_WRONLY, 0)
		check(err)
		_, err = table.WriteAt(make([]byte, 100_000), 1<<20)
		check(err)
		check(table.Close())
	}
	killWorker()
	c.Must("activate", "visits")
	visitAll()
}
