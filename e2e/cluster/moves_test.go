package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// flushes runs flushed.py, whose last bolt has acked lines in memory.
type flushes struct {
	*harness.Cluster
	directory string
	fed       []string
}

func newFlushes(t *testing.T) *flushes {
	t.Helper()
	harness.NeedsProc(t, "find the workers of a node")
	if missing, _ := harness.Lacks("lacks:python3"); missing {
		t.Skip("this machine has no python3")
	}
	f := &flushes{Cluster: harness.PrepareCluster(t, 3), directory: t.TempDir()}
	for _, a := range f.Agents {
		a.More = []string{"--on-stop", "hand-over"}
	}
	f.StartAll()
	f.write("input", "")
	f.Must("submit", "../testdata/topology/flushed.py", "--name", "flushed", "--set", "topology.workers=2", "--", f.directory)
	return f
}

func (f *flushes) write(name, text string) {
	f.Helper()
	if err := os.WriteFile(filepath.Join(f.directory, name), []byte(text), 0o666); err != nil {
		f.Fatal(err)
	}
}

// lines returns the sorted lines of a file.
func (f *flushes) lines(name string) []string {
	text, _ := os.ReadFile(filepath.Join(f.directory, name)) // the bolt may not have created it yet
	return slices.Sorted(strings.FieldsSeq(string(text)))
}

// feed adds lines to the input, and waits until the bolt has seen them.
func (f *flushes) feed(lines ...string) {
	f.Helper()
	f.fed = append(f.fed, lines...)
	f.write("input", strings.Join(f.fed, "\n")+"\n")
	f.Until("the bolt has seen all lines", func() bool { return len(slices.Compact(f.lines("seen"))) == len(f.fed) })
}

func (f *flushes) feedNumbers() {
	f.Helper()
	var lines []string
	for i := range 50 {
		lines = append(lines, strconv.Itoa(len(f.fed)+i))
	}
	f.feed(lines...)
}

// busyNode returns the name of a node with a worker.
func (f *flushes) busyNode() string { return f.Status("flushed").Nodes[0].NodeName }

// TestPlannedMovesLoseNothing: each move gives all tasks their last ticks, and repeats no tuple.
func TestPlannedMovesLoseNothing(t *testing.T) {
	t.Parallel()
	f := newFlushes(t)
	f.feedNumbers()
	for _, move := range []struct {
		name string
		do   func()
	}{
		{"more workers", func() { f.Must("rebalance", "flushed", "-n", "3") }},
		{"one worker", func() { f.Must("rebalance", "flushed", "-n", "1") }},
		{"two workers", func() { f.Must("rebalance", "flushed", "-n", "2") }},
		{"a drain", func() {
			node := f.busyNode()
			f.Must("drain", node)
			f.Must("drain", node, "--undo")
		}},
		{"an agent that stops", func() { f.Terminate(agentOf(f.busyNode())) }},
	} {
		before, began := slices.Sorted(slices.Values(f.fed)), time.Now()
		move.do()
		f.feedNumbers()
		t.Logf("%s: %.1f s", move.name, time.Since(began).Seconds())
		if flushed := f.lines("flushed"); !slices.Equal(flushed, before) {
			t.Errorf("%s: %d of %d lines were flushed", move.name, len(flushed), len(before))
		}
		if repeated := len(f.lines("seen")) - len(f.fed); repeated > 0 {
			t.Errorf("%s: %d lines were repeated", move.name, repeated)
		}
	}
	f.Leader()
	if events := f.Must("events"); !strings.Contains(events, " is drained") || !strings.Contains(events, " is stopping") {
		t.Errorf("the events do not say why workers have moved:\n%s", events)
	}
}

// TestAMoveEndsDespiteFaults moves a topology whose bolt hangs, and then loses a machine during such a move.
func TestAMoveEndsDespiteFaults(t *testing.T) {
	t.Parallel()
	f := newFlushes(t)
	f.write("hang", "")
	f.feed("hang")
	began := time.Now()
	f.Must("rebalance", "flushed", "-n", "3")
	t.Logf("with a stuck tuple: %.1f s", time.Since(began).Seconds())
	f.Until("the stuck tuple is replayed", func() bool { return len(f.lines("seen")) > 1 })

	lost := (f.Leader() + 1) % len(f.Agents)
	rebalance := f.Command("rebalance", "flushed", "-n", "2")
	if err := rebalance.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = rebalance.Wait() }() // it may lose its agent
	f.Until("the move has begun", func() bool {
		s := f.Status("flushed")
		return strings.Contains(s.State, "move") || s.Workers == 2
	})
	f.Kill(lost)
	began = time.Now()
	f.Until("the workers are on the other machines", func() bool {
		workers := f.Status("flushed").Nodes
		return len(workers) == 2 && !slices.ContainsFunc(workers, func(w api.Worker) bool { return agentOf(w.NodeName) == lost })
	})
	t.Logf("with a lost machine: %.1f s", time.Since(began).Seconds())
	if err := os.Remove(filepath.Join(f.directory, "hang")); err != nil {
		t.Fatal(err)
	}
	f.feedNumbers()
}

func TestAKillNamesTheTuplesInItsSavepoint(t *testing.T) {
	t.Parallel()
	f := newFlushes(t)
	f.write("hang", "")
	f.feed("hang")
	f.Until("a checkpoint has the tuple", func() bool {
		commit := f.Status("flushed").Stats.Commit
		return commit != nil && commit.Carried > 0
	})
	if _, stderr, err := f.Run("kill", "flushed", "-w", "1"); err != nil || !strings.Contains(stderr, "1 unhandled tuple") {
		t.Errorf("%v: %s", err, stderr)
	}
}
