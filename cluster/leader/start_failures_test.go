package leader

import (
	"slices"
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
)

// TestAWorkerThatCantStartIsTriedElsewhere checks that a worker moves after three failed starts, and that its node is tried again
// when something has changed or after some time.
func TestAWorkerThatCantStartIsTriedElsewhere(t *testing.T) {
	c := newCluster(t, []string{"a", "b"}, fsm.Worker{ID: 1, Node: "a", Tasks: []int{1}}, fsm.Worker{ID: 2, Node: "b", Tasks: []int{2}})
	node := fsm.Node{ID: "a", Slots: 4}
	report := func(restarts int, running bool, problem string) {
		c.now += time.Second
		c.Report(c.now, c.state, &message.Report{Node: node, Workers: []message.WorkerReport{
			{Topology: "words-1", Worker: 1, PID: 7, Running: running, Restarts: restarts, Problem: problem},
		}})
	}
	expect := func(when string, avoid []string, failing ...int) {
		t.Helper()
		got := c.View(c.now, time.Time{}, c.state).StartProblems(c.topology())
		if !slices.Equal(got.Avoid, avoid) || !slices.Equal(got.Failing, failing) {
			t.Errorf("%s: %+v, want %+v", when, got, control.StartProblems{Avoid: avoid, Failing: failing})
		}
	}
	const problem = "exit status 1\ngstorm: there is no python3"
	report(0, true, "")
	report(0, false, problem)
	report(1, true, problem)
	report(2, true, problem)
	expect("it has failed twice", nil)
	report(2, false, problem)
	expect("it has failed three times", []string{"a"}, 1)
	if list := c.Avoided(c.now, c.topology()); len(list) != 1 || list[0].Why != "exit status 1: gstorm: there is no python3" || list[0].Stays != 1 {
		t.Errorf("what is told is %+v", list)
	}
	for range 2 { // reports, so that the nodes don't count as silent
		report(2, false, problem)
	}
	c.now += avoidFor
	expect("time has passed", nil)
	c.now -= avoidFor

	node.Tags = []string{"python"}
	report(2, false, problem)
	expect("the node is another", nil)
	report(4, false, problem)
	expect("it fails there twice", nil)
	report(5, false, problem)
	expect("it fails there again", []string{"a"}, 1)
	c.place(t, fsm.Worker{ID: 2, Node: "b", Tasks: []int{2}}, fsm.Worker{ID: 3, Node: "b", Tasks: []int{1}})
	expect("it has moved", []string{"a"})
	c.apply(t, &fsm.Upgrade{Name: "words"})
	c.apply(t, &fsm.Place{Name: "words", Epoch: c.topology().Placement.Epoch, Shape: c.topology().Shape, NextWorker: 9})
	expect("it is another program", nil)
}

// TestAWorkerThatHasStartedIsNotMoved checks that a worker that ends after its start is not moved, because the node is not the
// cause.
func TestAWorkerThatHasStartedIsNotMoved(t *testing.T) {
	c := newCluster(t, []string{"a", "b"}, fsm.Worker{ID: 1, Node: "a", Tasks: []int{1}})
	for restarts := range 6 {
		running := message.WorkerReport{Topology: "words-1", Worker: 1, PID: 10 + restarts, Running: true, Restarts: restarts}
		c.Report(c.now, c.state, &message.Report{Node: fsm.Node{ID: "a", Slots: 4}, Workers: []message.WorkerReport{running}})
		q := c.life(1, string(rune('a'+restarts)))
		c.ask(q)
		q.Ready = true
		c.ask(q)
		running.Running, running.Problem = false, "exit status 1"
		c.Report(c.now, c.state, &message.Report{Node: fsm.Node{ID: "a", Slots: 4}, Workers: []message.WorkerReport{running}})
		c.now += time.Second
	}
	if got := c.View(c.now, time.Time{}, c.state).StartProblems(c.topology()); len(got.Avoid) > 0 {
		t.Errorf("%+v", got)
	}
}

// TestNodesWithAFullDiskAreAvoided checks that all topologies avoid a node as long as its disk is full.
func TestNodesWithAFullDiskAreAvoided(t *testing.T) {
	c := newCluster(t, []string{"a", "b"}, fsm.Worker{ID: 1, Node: "a", Tasks: []int{1}})
	for _, tc := range []struct {
		free  uint64
		avoid []string
	}{{1 << 30, nil}, {0, []string{"a"}}, {1 << 30, nil}} {
		c.Report(c.now, c.state, &message.Report{Node: fsm.Node{ID: "a", Slots: 4}, Disk: diskspace.Disk{Free: tc.free, Size: 10 << 30}})
		if got := c.View(c.now, time.Time{}, c.state).StartProblems(c.topology()); !slices.Equal(got.Avoid, tc.avoid) || len(got.Failing) > 0 {
			t.Errorf("%d bytes are free: %+v, want to avoid %v", tc.free, got, tc.avoid)
		}
	}
}
