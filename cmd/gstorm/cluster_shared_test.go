package main

import (
	"testing"

	"github.com/gstorm/gstorm/cluster/api"
)

// TestOneCluster has the tests that need three agents with the default settings and leave them as they are. They share one cluster,
// which is the only one that go test -short starts. They run in turn, and each begins without topologies.
func TestOneCluster(t *testing.T) {
	t.Parallel()
	shared := newAgents(t, 3)
	shared.startAll()
	for _, test := range []struct {
		name string
		run  func(*testing.T, *testCluster)
	}{
		{"every agent shows it", testEveryAgentShowsTheCluster},
		{"figures", testTheFiguresOfAClusterAgree},
		{"board", testTheBoardOfACluster},
		{"tap", testTheTuplesOfACluster},
		{"actions", testTheActionsOnACluster},
		{"views", testViewsOfACluster},
		{"loses a machine", testAClusterLosesAMachineAndNoTuple}, // the last one, because the agent does not come back
	} {
		t.Run(test.name, func(t *testing.T) {
			c := *shared
			c.TB = t
			defer c.killTopologies()
			test.run(t, &c)
		})
	}
}

// killTopologies ends all topologies, and waits until they are gone.
func (c *testCluster) killTopologies() {
	c.Helper()
	c.until("no topology is left", func() bool {
		var list []api.Topology
		err := c.json(&list, "list")
		for _, topology := range list {
			_, _, _ = c.run("kill", topology.Name, "-w", "0") // it may be ending already
		}
		return err == nil && len(list) == 0
	})
}
