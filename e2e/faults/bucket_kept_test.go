package faults

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// keptJob has several workers, so that dead letters are on other nodes than the one that writes the checkpoints.
const keptJob = `name: counts
config: {gstorm.commit.secs: 0.1, topology.workers: 3}
spouts:
  - {id: rows, builtin: json_lines, options: {path: %q, follow: true, poll: 0.05, fields: [n]}}
bolts:
  - {id: good, builtin: filter, parallelism: 3, options: {when: %q}}
  - {id: count, builtin: count}
streams:
  - {from: rows, to: good, grouping: {type: SHUFFLE}}
  - {from: good, to: count, grouping: {type: GLOBAL}}
`

const keptPlace = "s3://state/jobs/counts"

// keptRuns runs keptJob on clusters that share a bucket.
type keptRuns struct {
	*bucketRuns
	input, job, fixed string // fixed is a job that accepts the bad rows
	rows, bad         int
}

func newKeptRuns(t *testing.T) *keptRuns {
	b := newBucketRuns(t)
	k := &keptRuns{bucketRuns: b, input: filepath.Join(b.dir, "in"), job: filepath.Join(t.TempDir(), "job.yaml"), fixed: filepath.Join(t.TempDir(), "job.yaml")}
	b.must(os.WriteFile(k.job, fmt.Appendf(nil, keptJob, k.input, "n >= 0"), 0o600))
	b.must(os.WriteFile(k.fixed, fmt.Appendf(nil, keptJob, k.input, "n != nil"), 0o600))
	return k
}

// cluster starts agents with the bucket. Its commands have no access to that.
func (k *keptRuns) cluster(agents int, flags ...string) *harness.Cluster {
	c := harness.PrepareCluster(k.T, agents)
	for _, a := range c.Agents {
		a.More = append([]string{"--state", "s3://state/jobs"}, flags...)
		a.Env = append(slices.DeleteFunc(k.command().Env, func(v string) bool { return !strings.HasPrefix(v, "AWS_") }), "AWS_ENDPOINT_URL_S3="+k.endpoint)
	}
	c.StartAll()
	return c
}

// add appends rows that become dead letters, and then others that are counted.
func (k *keptRuns) add(bad int) {
	file, err := os.OpenFile(k.input, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	k.must(err)
	_, err = file.WriteString(strings.Repeat("{\"n\":\"bad\"}\n", bad) + strings.Repeat("{\"n\":1}\n", 100))
	k.must(err)
	k.must(file.Close())
	k.rows, k.bad = k.rows+100, k.bad+bad
}

func (k *keptRuns) counted(c *harness.Cluster, rows int) {
	k.Helper()
	c.Until(fmt.Sprint("the bucket counts ", rows), func() bool {
		return strings.Contains(k.says("state", keptPlace, "count", "--json"), fmt.Sprintf(`"value":%d,`, rows))
	})
}

// awaitLetters returns the sorted IDs of the dead letters when there are so many.
func awaitLetters(c *harness.Cluster, n int) (ids []string) {
	c.Helper()
	var all stats.DeadLetters
	c.Until(fmt.Sprint("there are ", n, " dead letters"), func() bool {
		all = stats.DeadLetters{}
		return c.JSON(&all, "dead-letters", "counts") == nil && all.Total == n
	})
	for _, l := range all.Letters {
		ids = append(ids, l.ID)
	}
	slices.Sort(ids)
	return ids
}

// awaitSavepoint returns the first savepoint in the list that matches.
func awaitSavepoint(c *harness.Cluster, what string, matches func(*api.Savepoint) bool) (found api.Savepoint) {
	c.Helper()
	c.Until("the list has a savepoint that "+what, func() bool {
		var list []api.Savepoint
		_ = c.JSON(&list, "savepoint", "list")
		at := slices.IndexFunc(list, func(p api.Savepoint) bool { return matches(&p) })
		if at >= 0 {
			found = list[at]
		}
		return at >= 0
	})
	return found
}

func killAll(c *harness.Cluster) {
	for i, a := range c.Agents {
		if a.Cmd != nil {
			c.Kill(i)
		}
	}
}

// TestDeadLettersOutlastAllNodes: the letters of a lost node and of a lost cluster are listed once, and each is counted once when it is replayed.
func TestDeadLettersOutlastAllNodes(t *testing.T) {
	harness.Slow(t, "two clusters")
	t.Parallel()
	k := newKeptRuns(t)
	first := k.cluster(3)
	k.add(9)
	first.Must("submit", k.job)
	k.counted(first, k.rows)
	ids := awaitLetters(first, k.bad)

	var all stats.DeadLetters
	k.must(first.JSON(&all, "dead-letters", "counts"))
	lost := int(all.Letters[0].Node[1] - '1')
	first.Kill(lost)
	if after := awaitLetters(first, k.bad); !slices.Equal(after, ids) {
		t.Errorf("after the loss of a node the letters are %v, not %v", after, ids)
	}
	first.Start(lost)
	first.Until("the node that has returned lists none of them again", func() bool {
		all = stats.DeadLetters{}
		return first.Member(lost).Status == "alive" && first.JSON(&all, "dead-letters", "counts") == nil && len(all.Missing) == 0 && all.Total == k.bad
	})

	k.add(0)
	k.counted(first, k.rows)
	k.noLetters.Store(true)
	k.add(3)
	awaitLetters(first, k.bad) // the checkpoints have them, and need no upload of a list
	killAll(first)

	second := k.cluster(1)
	second.Must("submit", k.job)
	second.Until("the status says that letters are missing", func() bool {
		return strings.Contains(second.Must("status", "counts"), "dead letters of lost nodes or earlier clusters may be missing")
	})
	k.noLetters.Store(false)
	k.counted(second, k.rows)
	after := awaitLetters(second, k.bad)
	if slices.ContainsFunc(ids, func(id string) bool { return !slices.Contains(after, id) }) {
		t.Errorf("the new cluster has the letters %v, which lack some of %v", after, ids)
	}
	second.Must("dead-letters", "counts", "drop", ids[0])
	second.Terminate(0)
	for _, pid := range second.Agents[0].Workers() {
		_ = syscall.Kill(pid, syscall.SIGKILL)
	}

	third := k.cluster(1)
	third.Must("submit", k.fixed)
	awaitLetters(third, k.bad-1)
	third.Must("dead-letters", "counts", "replay", "--all")
	k.counted(third, k.rows+k.bad-1)
	awaitLetters(third, 0)
}

// TestSavepointsOutlastAllNodes: a new cluster lists, exports, restores and deletes the savepoints of a lost one, and an outage loses none.
func TestSavepointsOutlastAllNodes(t *testing.T) {
	harness.Slow(t, "two clusters")
	t.Parallel()
	k := newKeptRuns(t)
	fails := func(c *harness.Cluster, message string, args ...string) string {
		t.Helper()
		out, said, err := c.Run(args...)
		if err == nil || !strings.Contains(said, message) {
			t.Fatalf("%v gives %v: %s", args, err, said)
		}
		return out
	}
	inBucket := func(id string) bool { return strings.Contains(k.says("savepoint", "list", keptPlace), id) }
	first := k.cluster(1)
	k.add(0)
	first.Must("submit", k.job)
	k.counted(first, k.rows)
	early := strings.TrimSpace(first.Must("savepoint", "create", "counts"))
	if !inBucket(early) {
		t.Fatal("savepoint create has returned before the upload")
	}
	k.add(0)
	k.counted(first, k.rows)

	k.down.Store(true)
	fails(first, "is taken, but it is only on the nodes", "savepoint", "create", "counts")
	fails(first, "is not deleted, because the bucket can't be written", "savepoint", "delete", early)
	if out := fails(first, "only the savepoints on the nodes", "savepoint", "list"); !strings.Contains(out, early) {
		t.Errorf("during the outage the list is:\n%s", out)
	}
	k.down.Store(false)
	late := awaitSavepoint(first, "was taken during the outage", func(p *api.Savepoint) bool { return p.ID != early && p.URL != "" })
	if first.Must("savepoint", "delete", late.ID); inBucket(late.ID) {
		t.Error("a deleted savepoint is still in the bucket")
	}
	_, _, _ = first.Run("savepoint", "create", "counts", "--keep", "1s") // it fails if the savepoint expires during the upload
	first.Until("an expired savepoint has left the nodes and the bucket", func() bool {
		var list []api.Savepoint
		return first.JSON(&list, "savepoint", "list") == nil && len(list) == 1
	})
	first.Must("kill", "counts")
	first.Terminate(0) // it uploads the savepoint of the kill first

	second := k.cluster(1)
	killed := awaitSavepoint(second, "the kill has left", func(p *api.Savepoint) bool { return p.Reason == fsm.Reason(fsm.ByKill) })
	if killed.Version != 1 || killed.Expires.IsZero() || len(killed.Nodes) > 0 {
		t.Errorf("the savepoint of the kill is %+v", killed)
	}
	file := filepath.Join(t.TempDir(), "file")
	second.Must("savepoint", "export", killed.ID, file)
	second.Must("submit", k.job, "--from-savepoint", file, "--dry-run")

	// Only the first savepoint is from before these rows, and without them the count shows where the topology has started.
	text, err := os.ReadFile(k.input)
	k.must(err)
	k.must(os.WriteFile(k.input, text[:len(text)/2], 0o600))
	second.Must("submit", k.job, "--from-savepoint", early)
	k.counted(second, 100)
	second.Must("kill", "counts")
	again := awaitSavepoint(second, "the second kill has left", func(p *api.Savepoint) bool { return p.ID == p.TopologyID && p.URL != "" })
	if again.URL == killed.URL || !inBucket(killed.ID) {
		t.Errorf("the savepoint %s has replaced %s", again.URL, killed.URL)
	}
	if second.Must("savepoint", "delete", early); inBucket(early) {
		t.Error("a deleted savepoint of the lost cluster is still in the bucket")
	}
	fails(second, "gstorm savepoint list shows all", "submit", k.job, "--from-savepoint", early)
}

// TestASavepointOutlastsItsNodes: the cluster downloads a savepoint whose nodes are both lost.
func TestASavepointOutlastsItsNodes(t *testing.T) {
	harness.Slow(t, "a cluster of five")
	t.Parallel()
	k := newKeptRuns(t)
	c := k.cluster(5, "--voters", "5")
	k.add(0)
	c.Must("submit", k.job)
	k.counted(c, k.rows)
	id := strings.TrimSpace(c.Must("savepoint", "create", "counts"))
	c.Must("kill", "counts")
	holders := awaitSavepoint(c, "has two nodes", func(p *api.Savepoint) bool { return p.ID == id && len(p.Nodes) == 2 }).Nodes
	for _, name := range holders {
		c.Kill(int(name[1] - '1'))
	}
	awaitSavepoint(c, "is on other nodes", func(p *api.Savepoint) bool {
		return p.ID == id && slices.ContainsFunc(p.Nodes, func(name string) bool { return !slices.Contains(holders, name) })
	})
	c.Must("savepoint", "export", id, filepath.Join(t.TempDir(), "file"))
}

// TestNoCommitIsAcknowledgedAfterTheEnd: the bucket may lack the last commit of a topology that was removed, so a worker that repeats it must not write its sinks.
func TestNoCommitIsAcknowledgedAfterTheEnd(t *testing.T) {
	harness.Slow(t, "a cluster of its own")
	t.Parallel()
	k := newKeptRuns(t)
	c := k.cluster(1)
	k.add(0)
	c.Must("submit", k.job)
	k.counted(c, k.rows)
	id := c.Status("counts").ID
	c.Must("kill", "counts")
	client := api.NewClient(c.Agents[0].Address)
	before, err := client.StateOf(t.Context(), id)
	k.must(err)
	last := before.Kept.Number
	for _, commit := range []*api.Commit{{Topology: id, After: last - 1, Number: last}, {Topology: id, After: last, Number: api.NextCommit(last)}} {
		err := client.PutCommit(t.Context(), api.AnyNode, commit)
		if e, ok := errors.AsType[*api.Error](err); !ok || e.Kind != api.Conflict {
			t.Errorf("commit %d after %d gives %v", commit.Number, last, err)
		}
	}
}
