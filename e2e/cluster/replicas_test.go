package cluster

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/harness"
)

// agentOf returns the index of the agent with a name, such as n1.
func agentOf(name string) int { return int(name[1] - '1') }

// holders waits until the topology has two healthy replicas, on none of some agents, and returns the names of their nodes.
func (y *tallies) holders(not ...string) (names []string) {
	y.Helper()
	y.Until("two other nodes have the state", func() bool {
		var s struct {
			Replicas []struct {
				Name  string `json:"node_name"`
				State string `json:"state"`
			} `json:"replicas"`
		}
		names = nil
		if y.JSON(&s, "status", "tallied") != nil {
			return false
		}
		for _, r := range s.Replicas {
			if r.State == "ok" && !slices.Contains(not, r.Name) {
				names = append(names, r.Name)
			}
		}
		return len(names) == 2 && len(s.Replicas) == 2
	})
	return names
}

// hasFiles reports whether the disk of an agent has a state.
func (y *tallies) hasFiles(name string) bool {
	files, _ := filepath.Glob(filepath.Join(y.Agents[agentOf(name)].Data, "state", "tallied-*"))
	return len(files) > 0
}

func newTallies(t *testing.T, agents int, flags ...string) *tallies {
	t.Helper()
	harness.NeedsProc(t, "find the workers of a node")
	for _, interpreter := range []string{"ruby", "python3", "node"} {
		if missing, _ := harness.Lacks("lacks:" + interpreter); missing {
			t.Skipf("this machine has no %s", interpreter)
		}
	}
	y := &tallies{Cluster: harness.PrepareCluster(t, agents), numbers: filepath.Join(t.TempDir(), "numbers"), want: map[string]harness.Tally{}}
	for _, a := range y.Agents {
		a.More = flags
	}
	y.StartAll()
	y.write(1000)
	y.Must("submit", "../testdata/topology/tallied.rb", "--name", "tallied", "--set", "topology.workers=2", "--", y.numbers, "stay")
	y.Until("the first numbers are counted", y.complete)
	return y
}

// TestTheClusterKeepsTwoReplicas drains, stops and kills the nodes that have the state of a topology, first while it runs and then while it is
// inactive. Each number counts once all the same.
func TestTheClusterKeepsTwoReplicas(t *testing.T) {
	t.Parallel()
	y := newTallies(t, 5, "--voters", "5", "--on-stop", "hand-over", "--stop-within", "2m")

	drained := y.holders()
	if text := y.Must("status", "tallied"); !strings.Contains(text, "replicas of the state: n") {
		t.Errorf("the status does not name the replicas:\n%s", text)
	}
	for _, name := range drained {
		y.write(2000)
		y.Must("drain", name)
	}
	if !slices.ContainsFunc([]string{"n1", "n2", "n3", "n4", "n5"}, func(name string) bool { return !slices.Contains(drained, name) && y.hasFiles(name) }) {
		t.Fatalf("after the drain only %v have the state", drained)
	}
	y.holders(drained...)
	y.Until("the drained nodes have no stale copies", func() bool { return !slices.ContainsFunc(drained, y.hasFiles) })
	for _, name := range drained {
		y.Must("drain", name, "--undo")
	}

	y.write(2000)
	stopped := y.Status("tallied").Nodes[0].NodeName
	y.Terminate(agentOf(stopped))
	y.Until("the stopped agent's workers have exited", func() bool { return len(y.Agents[agentOf(stopped)].Workers()) == 0 })
	if log := y.Agents[agentOf(stopped)].Log.String(); !strings.Contains(log, "the agent stops when other nodes have taken over") {
		t.Errorf("the agent has handed nothing over:\n%s", log)
	}
	y.Start(agentOf(stopped))
	y.Until("the numbers are counted", y.complete)

	y.Must("deactivate", "tallied")
	lost := y.holders()[0]
	y.Kill(agentOf(lost))
	if err := os.RemoveAll(filepath.Join(y.Agents[agentOf(lost)].Data, "state")); err != nil {
		t.Fatal(err)
	}
	y.holders(lost)
	y.Start(agentOf(lost))
	y.Until("the node is back", func() bool { return y.Member(agentOf(lost)).Status == "alive" && y.Member(agentOf(lost)).Role != "" })

	last := y.holders()
	for _, name := range last {
		y.Kill(agentOf(name))
	}
	y.Until("forgetting a last holder is refused with the way out", func() bool {
		_, stderr, err := y.Run("drain", last[0], "--forget")
		if err == nil {
			t.Fatalf("%s was forgotten", last[0])
		}
		return strings.Contains(stderr, "gstorm state tallied --accept-loss")
	})
	y.Start(agentOf(last[1]))
	y.Until("the node is forgotten when another one has the state", func() bool {
		_, _, err := y.Run("drain", last[0], "--forget")
		return err == nil
	})
	y.holders(last[0])
	y.Must("activate", "tallied")
	y.write(1000)
	y.Until("all numbers are counted", y.complete)
}

// TestADrainWithoutAnotherNode: the command says that the state can't move, and fails. The topology keeps running.
func TestADrainWithoutAnotherNode(t *testing.T) {
	t.Parallel()
	y := newTallies(t, 1)
	workers := y.Agents[0].Workers()
	_, stderr, err := y.Run("drain", "n1")
	if err == nil || !strings.Contains(stderr, "n1 still runs tallied, whose") || !strings.Contains(stderr, "topology tallied: no other node can take a replica") {
		t.Errorf("the drain ends with %v:\n%s", err, stderr)
	}
	y.write(100)
	y.Until("all numbers are counted", y.complete)
	if now := y.Agents[0].Workers(); !slices.Equal(now, workers) {
		t.Errorf("the workers were %v, and are %v", workers, now)
	}
}
