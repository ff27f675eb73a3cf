package rebuild

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"runtime/debug"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// BenchmarkTasks compares numbers of tasks in one process: with even keys, with a key that has half of the rows, and at 200 rows a second.
func BenchmarkTasks(b *testing.B) {
	defer debug.SetGCPercent(debug.SetGCPercent(100)) // the peak memory of a child begins at that of this process
	j := newJob(b, "job.sql")
	for name, hotOneIn := range map[string]int{"even": *rows, "hot": 2} {
		file, err := os.Create(j.path(name + ".json"))
		j.must(err)
		out := bufio.NewWriter(file)
		for i := range *rows {
			_, _ = fmt.Fprintln(out, order(fmt.Sprint("s", min(i%hotOneIn, 1)*(i/2*7919%10_000)), i%1000, 0)) // Flush fails too
		}
		j.must(out.Flush())
		j.must(file.Close())
	}
	for _, source := range [][2]string{
		{"even", "(shop STRING, cents INT) WITH ('connector' = 'filesystem', 'path' = 'even.json')"},
		{"hot", "(shop STRING, cents INT) WITH ('connector' = 'filesystem', 'path' = 'hot.json')"},
		{"slow", "(n INT, shop AS n % 100, cents AS n) WITH ('connector' = 'generate', 'rate' = '200', 'count' = '400')"},
	} {
		for _, tasks := range []int{1, 4, 64} {
			b.Run(fmt.Sprint(source[0], "/", tasks), func(b *testing.B) {
				j.write(j.file, fmt.Sprintf(`SET 'parallelism.default' = '%d'; CREATE TABLE orders %s;
CREATE TABLE totals (shop STRING, n BIGINT, cents BIGINT, most INT) WITH ('connector' = 'filesystem', 'path' = 'out/totals.json');
INSERT INTO totals SELECT CAST(shop AS STRING), count(*), sum(cents), max(cents) FROM orders GROUP BY 1`, tasks, source[1]))
				for b.Loop() {
					measureTasks(b, j)
				}
			})
		}
	}
}

// measureTasks reports the CPU time, the peak memory, the share of the query's busiest task, and the time until a row is acked.
func measureTasks(b *testing.B, j *job) {
	j.must(os.RemoveAll(j.path("out")))
	cmd := j.command("run", j.file, "--state", "out/state", "--summary", "json")
	out, err := cmd.CombinedOutput()
	if err != nil {
		b.Fatalf("%v\n%s", err, out)
	}
	var summary stats.Snapshot
	j.must(json.NewDecoder(bytes.NewReader(out[bytes.IndexByte(out, '{'):])).Decode(&summary))
	var busiest, all float64
	for _, t := range summary.Tasks {
		if t.Component == "totals.sql" {
			busiest, all = max(busiest, t.Busy), all+t.Busy
		}
	}
	b.ReportMetric((cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds(), "cpu-s")
	b.ReportMetric(float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss), "maxrss")
	b.ReportMetric(busiest/all, "busiest/all")
	b.ReportMetric(summary.Components[0].Latency.P50, "p50-ms")
}
