package nomad

import (
	"fmt"
	"strings"
	"testing"
)

// agents is the job of agents.
type agents struct{ *orders }

// newAgents follows the manual with more lines in the cluster's file.
func newAgents(t *testing.T, more string) agents {
	o := newOperator(t, "gstorm", "kubernetes-nomad.md")
	if strings.Contains(more, "state:") {
		o.serveBucket()
	}
	a := agents{newOrders(o)}
	o.removeAtEnd("agent")
	// Each test has another directory, because the clients keep the agents' data.
	o.write("cluster.yaml", fmt.Sprintf("%s%s\npaths: {binary: %s, data: /var/lib/%s}\n", o.block("agent: {"), more, program, t.Name()))
	o.write(".gstormignore", "cluster.*\n")
	o.run(o.block("nomad var put"))
	return a
}

// gstorm returns the output of a command, with the variables that the manual sets.
func (a agents) gstorm(args string) string {
	a.Helper()
	return a.run(strings.Replace(a.block("GSTORM_AGENT_NAME"), "gstorm members", "gstorm "+args, 1))
}

// members waits until the job and the cluster have so many agents, of which three vote.
func (a agents) members(count int) []allocation {
	a.Helper()
	live := a.settle(count)
	a.until(fmt.Sprint(count, " agents are alive"), func() bool {
		var alive, voters int
		for line := range strings.Lines(a.gstorm("members")) {
			if strings.Contains(line, "alive") {
				alive, voters = alive+1, voters+strings.Count(line, "voter")+strings.Count(line, "leader")
			}
		}
		return alive == count && voters == 3
	})
	return live
}

// TestAgentsStayExact scales and drains agents that Nomad's service discovery connects, while orders flow.
func TestAgentsStayExact(t *testing.T) {
	a := newAgents(t, "")
	a.step("the start", 1, func() {
		a.run(a.block("nomad job run"))
		a.members(3)
		a.gstorm("submit orders.py")
		a.sharedBy(3)
	})

	a.write("large/large.yaml", "name: large\nconfig: {topology.component.resources.onheap.memory.mb: 5000}\nspouts: [{id: numbers, builtin: generate}]\n")
	a.gstorm("submit large/large.yaml --no-wait")
	a.until("a topology above the memory limit waits", func() bool { return strings.Contains(a.gstorm("status large"), "no place for 1 of 1 tasks") })
	a.gstorm("kill large")

	for i, first := range a.members(3) { // so the leader is among them, and two replacements find the data of a former agent
		a.step(fmt.Sprint("drain ", i+1, " of 3"), 1, func() {
			a.drain("nomad node drain -enable -yes $NODE", first, 3)
			a.members(3)
		})
	}
	a.step("scaling from 3 to 4", 1, func() {
		a.run(a.block("nomad job scale"))
		a.members(4)
	})
	a.step("a rebalance to 6 workers", 1, func() {
		a.gstorm("rebalance orders -n 6")
		a.until("each agent has a worker", func() bool { return !strings.Contains(a.gstorm("members"), " 0/") })
	})
	a.step("scaling from 4 to 3", 1, func() {
		a.run("nomad job scale gstorm 3")
		a.members(3)
	})
	a.conclude()
}

// TestOneAgentGrows checks that the agents which a higher count adds start no cluster of their own.
func TestOneAgentGrows(t *testing.T) {
	a := newAgents(t, "")
	a.run(strings.Replace(a.block("nomad job run"), " > ", " --replicas 1 > ", 1))
	a.gstorm("submit orders.py")
	a.run("nomad job scale gstorm 3")
	a.members(3)
	a.conclude()
}

// TestAgentsOnHosts runs a file with hosts, and with state in a bucket whose credentials are in the Nomad variable.
func TestAgentsOnHosts(t *testing.T) {
	a := newAgents(t, "state: s3://bucket/${HOME}\nhosts: [10.215.0.2, 10.215.0.3, 10.215.0.4]")
	a.run(strings.Replace(a.block("nomad var put"), "var put -out none nomad/jobs/gstorm", "var put -force -out none nomad/jobs/gstorm $(env | grep ^AWS_)", 1))
	a.run(a.block("nomad job run"))
	for _, on := range a.settle(3) {
		if on.NodeName == "n1" {
			t.Errorf("%+v is on a client that is not among the hosts", on)
		}
	}
	a.run(`gstorm submit orders.py --agent 10.215.0.2 --ca cluster.deploy/ca.pem --token "$(cat cluster.deploy/deploy.token)"`)
	a.flows()
	if state := a.run("gstorm state 's3://bucket/${HOME}/orders' book"); !strings.Contains(state, "a22") {
		t.Errorf("the bucket has %s", state)
	}
	a.conclude()
}
