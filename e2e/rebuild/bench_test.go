package rebuild

import (
	"bufio"
	"flag"
	"fmt"
	"os"
	"runtime/debug"
	"strings"
	"syscall"
	"testing"
	"time"
)

var rows = flag.Int("rows", 10_000_000, "the size of the history in BenchmarkRebuild")

// BenchmarkRebuild compares a rebuild with a first run of the same query, and measures for how long another query of its source gets no row through.
func BenchmarkRebuild(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the peak memory of a child begins at that of this process
	for name, query := range map[string]string{
		"totals":  "CREATE MATERIALIZED VIEW result AS SELECT shop, count(*) AS n, sum(cents) AS cents FROM orders GROUP BY shop;",
		"windows": "CREATE MATERIALIZED VIEW result AS SELECT window_start, window_end, count(DISTINCT shop) AS n FROM TUMBLE(orders, ts, INTERVAL '1' HOUR) GROUP BY window_start, window_end;",
	} {
		b.Run(name, func(b *testing.B) { compare(b, query) })
	}
}

func compare(b *testing.B, query string) {
	j := newJob(b, "job.sql")
	file, err := os.Create(j.path("in.json"))
	j.must(err)
	out := bufio.NewWriter(file)
	for i := range *rows {
		_, _ = fmt.Fprintln(out, order(fmt.Sprint("s", i*7919%10_000), i%1000, i/100)) // Flush fails too
	}
	j.must(out.Flush())
	j.must(file.Close())
	const table = "CREATE TABLE orders (shop STRING, cents INT, ts TIMESTAMP(3), WATERMARK FOR ts AS ts) WITH ('connector' = 'filesystem', 'path' = 'in.json'"
	j.write(j.file, table+");"+query)
	measure := func(flags ...string) (seconds, memory float64) {
		cmd := j.command(append([]string{"run", j.file, "--state", j.state}, flags...)...)
		began := time.Now()
		j.must(cmd.Run())
		return time.Since(began).Seconds(), float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)
	}
	var rate, memory float64
	for b.Loop() {
		j.must(os.RemoveAll(j.path(j.state)))
		first, firstMemory := measure()
		want := j.view("result")
		again, againMemory := measure("--rebuild", "result")
		j.shows("result", want...)
		b.Logf("first run %.2f s, maxrss %.0f; rebuild %.2f s, maxrss %.0f", first, firstMemory, again, againMemory)
		rate += first / again
		memory += againMemory / firstMemory
	}
	b.ReportMetric(rate/float64(b.N), "rate/first")
	b.ReportMetric(memory/float64(b.N), "memory/first")
	j.state = "followed"
	j.write(j.file, table+", 'follow' = 'true', 'poll' = '0.01');"+query+
		"CREATE TABLE probes (cents INT) WITH ('connector' = 'filesystem', 'path' = 'probes.json'); INSERT INTO probes SELECT cents FROM orders WHERE shop = 'probe'")
	b.ReportMetric(longestPause(j).Seconds(), "s-pause")
}

// longestPause returns the longest time between two results of the query probes, from the stop of a run to the end of its rebuild.
func longestPause(j *job) (longest time.Duration) {
	var sent []string
	probe := func() time.Time {
		j.append("in.json", order("probe", 1, *rows/100))
		sent = append(sent, `{"cents":1}`)
		j.has("probes.json", sent...)
		return time.Now()
	}
	j.start()
	last := probe()
	j.signal(syscall.SIGTERM)
	j.start("--rebuild", "result")
	for !strings.Contains(j.read("log"), "the rebuild is complete") {
		now := probe()
		longest, last = max(longest, now.Sub(last)), now
	}
	return longest
}
