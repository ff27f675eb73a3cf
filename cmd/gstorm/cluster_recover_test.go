package main

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/cluster/api"
)

// stopAgent stops an agent alone; its workers go on.
func (c *testCluster) stopAgent(i int) {
	c.Helper()
	a := c.agents[i]
	if err := a.cmd.Process.Signal(os.Interrupt); err != nil {
		c.Fatal(err)
	}
	_ = a.cmd.Wait()
	a.cmd = nil
}

// recover has agent i recover the cluster, and returns what it prints.
func (c *testCluster) recover(i int) (string, error) {
	a := c.agents[i]
	text, err := c.command("agent", "--recover", "--data", a.data, "--bind", a.address, "--gossip", a.gossip).CombinedOutput()
	return string(text), err
}

// TestAClusterIsRecoveredFromOneVoter: where most voters are lost, one goes on alone. The others join it when they come back, even if they
// were a cluster of their own meanwhile.
func TestAClusterIsRecoveredFromOneVoter(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	folder := t.TempDir()
	c.must("submit", "testdata/topology/crew.rb", "--name", "numbers", "--", "1000000", folder)
	flows := func() {
		c.Helper()
		before := len(seen(t, folder))
		c.until("tuples are handled", func() bool { return len(seen(t, folder)) > before+100 })
	}
	flows()
	if text, err := c.recover(0); err == nil || !strings.Contains(text, "stop it first") {
		t.Errorf("recovered while the agent runs: %v, %s", err, text)
	}
	c.stopAgent(0)
	if text, err := c.recover(0); err == nil || !strings.Contains(text, "nothing was changed") {
		t.Errorf("recovered while the others have a leader: %v, %s", err, text)
	}
	c.start(0)
	whole := func() bool {
		var m api.Members
		if c.json(&m, "members") != nil || len(m.Members) != 3 {
			return false
		}
		for _, member := range m.Members {
			if member.Status != "alive" || member.Role == "" {
				return false
			}
		}
		return true
	}
	c.until("all agents are there again", whole)

	for round := range 2 {
		c.kill(1)
		c.kill(2)
		c.stopAgent(0)
		if text, err := c.recover(0); err != nil || !strings.Contains(text, "runs numbers") {
			t.Fatalf("%v: %s", err, text)
		}
		if text, err := c.recover(0); err == nil || !strings.Contains(text, "only voter") {
			t.Errorf("recovered twice: %v, %s", err, text)
		}
		if round == 0 {
			c.start(0)
			flows()
		}
		c.start(1)
		c.start(2)
		if round == 1 {
			flows() // by the old majority
			c.start(0)
		}
		c.until("all agents are one cluster", whole)
		id, err := os.ReadFile(c.agents[0].data + "/cluster.json")
		if err != nil || !strings.Contains(string(id), fmt.Sprintf(".%d.", round+1)) {
			t.Errorf("%v: recovered %d times, the cluster is %s", err, round+1, id)
		}
		for _, a := range c.agents[1:] {
			if other, err := os.ReadFile(a.data + "/cluster.json"); err != nil || string(other) != string(id) {
				t.Errorf("%v: %s is of %s, not of %s", err, a.address, other, id)
			}
		}
		flows()
	}
}
