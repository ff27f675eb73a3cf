package bench

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// hourlyJobs sum usage by customer and hour, into a view. The writes to a database would hide the cost.
var hourlyJobs = map[string]string{
	"job.py": `from gostorm import Builtin, Topology, stream
class Job(Topology):
    usage = stream(Builtin.spec("json_lines", path="usage.json", fields=["customer", "at", "n"], event_time="at"))
    hours = usage.group_by("customer").tumbling_window(3600).sum("n", "total")
    hours.to(Builtin.spec("materialize", key=["customer", "window_start"]))`,
	"job.sql": `CREATE TABLE usage (customer INT, at TIMESTAMP, n INT, WATERMARK FOR at AS at) WITH ('connector' = 'filesystem', 'path' = 'usage.json');
CREATE MATERIALIZED VIEW hours AS SELECT customer, window_start, sum(n) AS total FROM TUMBLE(usage, at, INTERVAL '1' HOUR) GROUP BY customer, window_start, window_end;`,
}

// BenchmarkLateness reports the CPU time with the default lateness over that with none, for 2,000,000 rows of 23 days.
func BenchmarkLateness(b *testing.B) {
	for _, customers := range []int{100, 1000} {
		var usage []byte
		random, first := rand.New(rand.NewPCG(1, 1)), time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
		for i := range 2_000_000 {
			at := first.Add(time.Duration(i) * time.Second).Format(time.RFC3339)
			usage = fmt.Appendf(usage, `{"customer":%d,"at":%q,"n":%d}`+"\n", random.IntN(customers), at, random.IntN(100))
		}
		for file := range hourlyJobs {
			b.Run(fmt.Sprintf("%s/%d-customers", file, customers), func(b *testing.B) {
				var with, without time.Duration
				for b.Loop() {
					with += cpuTimeOfHourly(b, file, usage)
					without += cpuTimeOfHourly(b, file, usage, "--set", gstorm.TimeLateness+"=0")
				}
				b.ReportMetric(float64(with)/float64(without), "with/without")
			})
		}
	}
}

func cpuTimeOfHourly(b *testing.B, file string, usage []byte, flags ...string) time.Duration {
	program, err := programtest.Gstorm()
	if err != nil {
		b.Fatal(err)
	}
	dir := b.TempDir()
	for name, content := range map[string][]byte{file: []byte(hourlyJobs[file]), "usage.json": usage} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o666); err != nil {
			b.Fatal(err)
		}
	}
	cmd := exec.CommandContext(b.Context(), program, append([]string{"run", file, "--state", "state"}, flags...)...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "XDG_STATE_HOME="+dir)
	if output, err := cmd.CombinedOutput(); err != nil {
		b.Fatalf("%v\n%s", err, output)
	}
	if err := os.RemoveAll(dir); err != nil {
		b.Fatal(err)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}
