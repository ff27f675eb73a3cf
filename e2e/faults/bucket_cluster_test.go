package faults

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// TestClusterStateInABucket: each row counts once when the setting is turned on and off, through an outage, a killed node and the loss of all disks.
func TestClusterStateInABucket(t *testing.T) {
	first := harness.PrepareCluster(t, 3)
	b := newBucketRuns(t)
	for _, variable := range b.command().Env {
		if name, value, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "AWS_") {
			t.Setenv(name, value)
		}
	}
	t.Setenv("AWS_ENDPOINT_URL_S3", b.endpoint)
	const place, row = "s3://state/jobs/counts", "{\"n\":1}\n"
	input, job := filepath.Join(t.TempDir(), "in"), filepath.Join(b.dir, "job.yaml")
	b.must(os.WriteFile(job, []byte(strings.Replace(bucketJob, "path: in", "path: "+input, 1)), 0o600))
	file, err := os.Create(input)
	b.must(err)
	defer func() { b.must(file.Close()) }()
	rows := 0
	add := func() {
		_, err := file.WriteString(strings.Repeat(row, 1000))
		b.must(err)
		rows += 1000
	}
	counted := func(c *harness.Cluster) {
		t.Helper()
		c.Until("the bucket has all rows", func() bool {
			return strings.Contains(b.says("state", place, "count", "--json"), fmt.Sprintf(`"value":%d,`, rows))
		})
	}
	flags := []string{"--state", "s3://state/jobs"}
	for _, a := range first.Agents {
		a.More = flags
	}
	first.StartAll()
	add()
	first.Must("submit", job)
	counted(first)

	b.down.Store(true)
	add()
	first.Until("the status says why", func() bool {
		return strings.Contains(first.Must("status", "counts"), "checkpoints wait for the bucket")
	})
	b.down.Store(false)
	counted(first)

	add()
	first.Kill(int(first.Status("counts").Replicas[0].NodeName[1] - '1'))
	add()
	counted(first)

	second := harness.PrepareCluster(t, 1)
	second.Agents[0].More = flags
	second.StartAll()
	if _, said, err := second.Run("submit", job); err == nil || !strings.Contains(said, place+" is in use by cluster:") {
		t.Fatalf("a second cluster gives %v: %s", err, said)
	}
	for i, a := range first.Agents {
		if a.Cmd != nil {
			first.Kill(i)
		}
	}
	add()
	second.Must("submit", job)
	counted(second)
	second.Until("it has read only the new rows", func() bool { return second.Status("counts").Stats.Trees.Emitted == 1000 })

	restart := func(flags []string, bucket string) {
		second.Terminate(0)
		second.Agents[0].More = flags
		second.StartAll()
		second.Until("the setting applies", func() bool { return second.Status("counts").Bucket == bucket })
		add()
	}
	restart(nil, "")
	second.Until("the nodes have all rows", func() bool {
		out, _, _ := second.Run("state", "counts", "count", "--json")
		return strings.Contains(out, fmt.Sprintf(`"value":%d,`, rows))
	})
	restart(flags, place)
	counted(second)

	id := strings.TrimSpace(second.Must("savepoint", "create", "counts"))
	add()
	counted(second)
	second.Must("kill", "counts")
	second.Must("submit", job, "--from-savepoint", id)
	add()
	counted(second)
	if out := b.says("savepoint", "list", place); !strings.Contains(out, place+"/savepoints/") {
		t.Errorf("the state that the savepoint has replaced is not kept:\n%s", out)
	}
}
