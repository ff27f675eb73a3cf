package bench

import (
	"bufio"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

var restartKeys = flag.Int("restart.keys", 2_000_000, "the keys of the large state in BenchmarkRestart")

const totalsJob = `CREATE TABLE usage (account STRING, cents BIGINT) WITH ('connector' = 'filesystem', 'path' = '*.json');
CREATE TABLE spent (account STRING, cents BIGINT, n BIGINT) WITH ('connector' = 'blackhole');
INSERT INTO spent SELECT account, sum(cents), count(*) FROM usage GROUP BY account;`

// BenchmarkRestart reports the CPU time of a run without new input on a large state, over that on 200,000 keys.
func BenchmarkRestart(b *testing.B) {
	small, large := newTotals(b), newTotals(b)
	for job, keys := range map[*totals]int{small: 200_000, large: *restartKeys} {
		job.add(keys, func(row int) int { return row * 7919 % keys })
		job.run()
	}
	var ofSmall, ofLarge []time.Duration
	for b.Loop() {
		ofSmall, ofLarge = append(ofSmall, small.run()), append(ofLarge, large.run())
	}
	b.ReportMetric(medianOf(ofLarge).Seconds(), "cpu-s")
	b.ReportMetric(float64(medianOf(ofLarge))/float64(medianOf(ofSmall)), "large/small")
}

// BenchmarkCatchUp reports the mean CPU time of a run with 100,000 new rows, over that of the first run with ten million. All have
// random keys among two million.
func BenchmarkCatchUp(b *testing.B) {
	job, random := newTotals(b), rand.New(rand.NewPCG(1, 1))
	anyKey := func(int) int { return random.IntN(2_000_000) }
	job.add(10_000_000, anyKey)
	first := job.run()
	var later time.Duration
	for b.Loop() {
		job.add(100_000, anyKey)
		later += job.run()
	}
	b.ReportMetric(first.Seconds(), "first-cpu-s")
	b.ReportMetric(float64(later)/float64(b.N)/float64(first), "later/first")
}

// totals is a directory with totalsJob, its input and its state.
type totals struct {
	b     *testing.B
	dir   string
	files int
}

func newTotals(b *testing.B) *totals {
	job := &totals{b: b, dir: b.TempDir()}
	job.must(os.WriteFile(filepath.Join(job.dir, "job.sql"), []byte(totalsJob), 0o666))
	return job
}

func (j *totals) must(err error) {
	if err != nil {
		j.b.Fatal(err)
	}
}

// add writes another file of input.
func (j *totals) add(rows int, keyOf func(row int) int) {
	j.files++
	file, err := os.Create(filepath.Join(j.dir, fmt.Sprintf("%04d.json", j.files)))
	j.must(err)
	out := bufio.NewWriter(file)
	for row := range rows {
		_, _ = fmt.Fprintf(out, `{"account":"user-%08d","cents":%d}`+"\n", keyOf(row), row%1000) // Flush has the error
	}
	j.must(errors.Join(out.Flush(), file.Close()))
}

// run returns the CPU time of a run.
func (j *totals) run() time.Duration {
	program, err := programtest.Gstorm()
	j.must(err)
	cmd := exec.CommandContext(j.b.Context(), program, "run", "job.sql", "--state", "state", "--catch-up")
	cmd.Dir = j.dir
	if output, err := cmd.CombinedOutput(); err != nil {
		j.b.Fatalf("%v\n%s", err, output)
	}
	return cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
}

func medianOf(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}
