package bench

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/duckdb"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

const firstSeen = "(SELECT user_id, min(ts::date) AS cohort FROM events GROUP BY 1)"

// marts are an analyst's queries, with the columns of their tables. Each has the key k, or k and l, and the number n.
var marts = []struct{ name, key, query string }{
	{"daily-users", "k DATE", "SELECT ts::date, count(DISTINCT user_id) FROM events GROUP BY 1"},
	{"daily-revenue", "k DATE, l STRING", "SELECT ts::date, country, sum(amount) FROM events GROUP BY 1, 2"},
	{"lifetime-value", "k INT", "SELECT user_id, sum(amount) FROM events GROUP BY 1"},
	{"new-users", "k DATE", "SELECT cohort, count(*) FROM " + firstSeen + " f GROUP BY 1"},
	{"histogram", "k INT", "SELECT c, count(*) FROM (SELECT user_id, count(*) AS c FROM events GROUP BY 1) u GROUP BY 1"},
	{"retention", "k DATE, l INT", "SELECT f.cohort, e.ts::date - f.cohort, s.size - count(DISTINCT e.user_id) FROM events e JOIN " + firstSeen + " f USING (user_id) " +
		"JOIN (SELECT cohort, count(*) AS size FROM " + firstSeen + " g GROUP BY 1) s ON s.cohort = f.cohort GROUP BY 1, 2, s.size"},
	{"share", "k INT", "SELECT user_id, floor(1e9 * sum(amount) / (SELECT sum(amount) FROM events)) FROM events GROUP BY 1"},
	{"last-week", "k STRING", "SELECT country, sum(amount) FROM events WHERE ts >= (SELECT max(ts) FROM events) - INTERVAL '7 days' GROUP BY 1"},
	{"top-users", "k INT", "SELECT user_id, sum(amount) AS s FROM events GROUP BY 1 ORDER BY s DESC, user_id LIMIT 100"},
	{"running-total", "k DATE", "SELECT ts::date AS d, sum(sum(amount)) OVER (ORDER BY ts::date) FROM events GROUP BY 1"},
}

// BenchmarkMarts runs each query as a job into SQLite, with a million events of 50,000 users. It reports the CPU time over DuckDB's time
// with one thread, and over its own with a tenth of the events and users.
func BenchmarkMarts(b *testing.B) {
	duck, small, large := duckdb.Start(b), writeEvents(b, 100_000), writeEvents(b, 1_000_000)
	var logSum, count float64
	for _, m := range marts {
		b.Run(m.name, func(b *testing.B) {
			var own, tenth, theirs time.Duration
			for b.Loop() {
				began := time.Now()
				want, err := duck("SET threads = 1",
					fmt.Sprintf("CREATE OR REPLACE VIEW events AS FROM read_json('%s', columns = {user_id: INT, ts: TIMESTAMP, country: TEXT, amount: INT})", large),
					fmt.Sprintf("SELECT count(*), sum(#%d)::BIGINT FROM (%s)", 2+strings.Count(m.key, ","), m.query))
				if theirs += time.Since(began); err != nil {
					b.Fatal(err)
				}
				took, got := runMart(b, large, m.key, m.query)
				if own += took; got != fmt.Sprintln(want[0]...) {
					b.Errorf("the table has the count and sum %s, and DuckDB %v", got, want[0])
				}
				took, _ = runMart(b, small, m.key, m.query)
				tenth += took
			}
			logSum, count = logSum+math.Log(float64(own)/float64(theirs)), count+1
			b.ReportMetric(float64(own)/float64(theirs), "x-DuckDB")
			b.ReportMetric(float64(own)/float64(tenth), "x-tenth")
			b.ReportMetric(math.Exp(logSum/count), "mean-so-far")
		})
	}
}

// writeEvents returns a file with the events of 60 days.
func writeEvents(b *testing.B, events int) string {
	var text []byte
	random, first := rand.New(rand.NewPCG(1, 2)), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for i := range events {
		user, at := random.IntN(1+i/20), first.Add(60*24*time.Hour/time.Duration(events)*time.Duration(i))
		text = fmt.Appendf(text, `{"user_id":%d,"ts":%q,"country":"c%d","amount":%d}`+"\n", user, at.Format(time.RFC3339), user%20, random.IntN(100))
	}
	path := filepath.Join(b.TempDir(), "events.json")
	if err := os.WriteFile(path, text, 0o666); err != nil {
		b.Fatal(err)
	}
	return path
}

// runMart returns the CPU time of a first run, and a line with the number of rows and the sum of n.
func runMart(b *testing.B, events, key, query string) (time.Duration, string) {
	program, err := programtest.Gstorm()
	if err != nil {
		b.Fatal(err)
	}
	dir, primary := b.TempDir(), "k"
	if strings.Contains(key, ",") {
		primary = "k, l"
	}
	job := fmt.Sprintf(`CREATE TABLE events (user_id INT, ts TIMESTAMP, country STRING, amount INT) WITH ('connector' = 'filesystem', 'path' = '%s');
CREATE TABLE mart (%s, n BIGINT, PRIMARY KEY (%s)) WITH ('connector' = 'sqlite', 'path' = 'marts.db', 'table-name' = 'mart');
INSERT INTO mart %s;`, events, key, primary, query)
	if err := os.WriteFile(filepath.Join(dir, "job.sql"), []byte(job), 0o666); err != nil {
		b.Fatal(err)
	}
	run := func(args ...string) (*os.ProcessState, string) {
		cmd := exec.CommandContext(b.Context(), args[0], args[1:]...)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "XDG_STATE_HOME="+dir)
		output, err := cmd.CombinedOutput()
		if err != nil {
			b.Fatalf("%v\n%s", err, output)
		}
		return cmd.ProcessState, string(output)
	}
	ended, _ := run(program, "run", "job.sql", "--state", "state")
	_, summary := run("python3", "-c", `import sqlite3; print(*sqlite3.connect("marts.db").execute("SELECT count(*), sum(n) FROM mart").fetchone())`)
	return ended.UserTime() + ended.SystemTime(), summary
}
