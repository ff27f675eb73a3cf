package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/e2e/internal/harness"
)

// TestSubmitFromASavepointInABucket: a job moves from gstorm run to a cluster, which continues with its state and its offsets.
func TestSubmitFromASavepointInABucket(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t, 1)
	b := newBucketRuns(t)
	const place = "s3://state/counts"
	input := filepath.Join(t.TempDir(), "in")
	b.must(os.WriteFile(filepath.Join(b.dir, "job.yaml"), []byte(strings.Replace(bucketJob, "path: in", "path: "+input, 1)), 0o600))
	file, err := os.Create(input)
	b.must(err)
	defer func() { b.must(file.Close()) }()
	add := func(rows int) {
		_, err := file.WriteString(strings.Repeat("{\"n\":1}\n", rows))
		b.must(err)
	}
	counted := func(rows int, args ...string) {
		t.Helper()
		harness.WaitFor(t, func() bool { return strings.Contains(b.says(args...), fmt.Sprintf(`"value":%d,`, rows)) })
	}

	add(100)
	run := b.command("run", "job.yaml", "--state", place)
	b.must(run.Start())
	t.Cleanup(func() { _, _ = run.Process.Kill(), run.Wait() })
	counted(100, "state", place, "count", "--json")
	b.must(run.Process.Signal(syscall.SIGTERM))
	b.must(run.Wait())
	id := strings.Fields(b.says("savepoint", "create", place))
	url := place + "/savepoints/" + id[len(id)-1] + ".savepoint"

	agent := "--agent=" + c.Agents[0].Address
	if out := b.says("submit", agent, "job.yaml", "--from-savepoint", url+"x"); !strings.Contains(out, "there is no savepoint "+url+"x") {
		t.Errorf("a missing savepoint gives:\n%s", out)
	}
	add(50)
	if out := b.says("submit", agent, "job.yaml", "--from-savepoint", url); !strings.Contains(out, "savepoint "+id[len(id)-1]+" is from") {
		t.Fatalf("the submission prints:\n%s", out)
	}
	counted(150, "state", agent, "counts", "count", "--json")
}
