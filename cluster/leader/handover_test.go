package leader

import (
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
)

func TestAWorkerOnAVacatedNodeRunsUntilItsSuccessorAsks(t *testing.T) {
	for _, successorAsks := range []bool{true, false} {
		c := newCluster(t, []string{"a", "b"}, fsm.Worker{ID: 1, Node: "a", Tasks: []int{1}})
		ask := func(worker int, node string, running bool) message.Answer {
			return c.Ask(c.now, c.state, &message.Question{
				Topology: "words-1", Worker: worker, Node: node, Life: node, Ticket: 1, Shape: 1, Epoch: c.topology().Placement.Epoch, Tasks: []int{1}, Running: running,
			})
		}
		if o := c.Report(c.now, c.state, &message.Report{Node: fsm.Node{ID: "a", Slots: 4}, Stop: message.HandsOver}); !o.Linger {
			t.Error("the agent would end the worker at once")
		}
		c.place(t, fsm.Worker{ID: 2, Node: "b", Tasks: []int{1}})
		began := c.now
		for ; ask(1, "a", true).End == "" && c.now < time.Hour; c.now += time.Second {
			if successorAsks && c.now == began+5*time.Second {
				if a := ask(2, "b", false); a.Lease > 0 || a.Hurry == 0 {
					t.Errorf("the successor is answered %+v", a)
				}
			}
		}
		if want := map[bool]time.Duration{true: 6 * time.Second, false: message.LingerFor}[successorAsks]; c.now-began != want {
			t.Errorf("the worker ends after %v, want %v", c.now-began, want)
		}
	}
}

func TestAHandoverLastsUntilTheSuccessorWasToldToBegin(t *testing.T) {
	c := newCluster(t, []string{"a", "b"}, fsm.Worker{ID: 2, Node: "b", Tasks: []int{1}})
	c.apply(t, &fsm.DrainNode{ID: "a", Draining: true})
	q := message.Question{Topology: "words-1", Worker: 1, Node: "a", Life: "a", Shape: 1, Epoch: c.topology().Placement.Epoch, Tasks: []int{1}, Running: true}
	c.Ask(c.now, c.state, &q)
	q.Over = true
	c.Ask(c.now, c.state, &q)
	q.Worker, q.Node, q.Life, q.Over = 2, "b", "b", false
	a := c.Ask(c.now+10*time.Second, c.state, &q)
	if a.Begin || len(c.Resuming(c.state)) != 1 {
		t.Errorf("while the successor starts, it is answered %+v, and %v resume", a, c.Resuming(c.state))
	}
	q.Ready, q.Peers = true, a.Revision
	if a := c.Ask(c.now+11*time.Second, c.state, &q); !a.Begin || len(c.Resuming(c.state)) != 0 {
		t.Errorf("when the successor is ready, it is answered %+v, and %v resume", a, c.Resuming(c.state))
	}
}

func TestAMoveIsAHandoverAndKeepsAvoidedNodes(t *testing.T) {
	c := newCluster(t, []string{"a", "b"}, fsm.Worker{ID: 1, Node: "a", Tasks: []int{1}})
	c.failures.avoided[avoidance{"words-1", 1, "b"}] = &avoided{until: time.Hour}
	decided := func(command fsm.Command) {
		c.followMoves(c.now, c.state, []fsm.Command{command})
		c.apply(t, command)
	}
	q := c.life(1, "first")
	c.ask(q)
	decided(&fsm.Move{Name: "words", Epoch: c.topology().Placement.Epoch, Until: time.Unix(1, 0)})
	if a := c.ask(q); a.End != "" || !a.Topology.Resting() || a.Hurry == 0 {
		t.Errorf("the worker that should drain is answered %+v", a)
	}
	decided(&fsm.Place{Name: "words", Epoch: c.topology().Placement.Epoch, Shape: 2, Workers: []fsm.Worker{{ID: 9, Node: "a", Tasks: []int{1}}}})
	if len(c.Resuming(c.state)) != 1 {
		t.Error("a stopping agent would not wait for the new workers")
	}
	if len(c.Avoided(c.now, c.topology())) != 1 {
		t.Error("the topology would move again, to the node where it can't start")
	}
}

func TestALateQuestionOfAnEndedWorkerDoesNotDelayItsSuccessor(t *testing.T) {
	c := newCluster(t, []string{"a", "b"}, fsm.Worker{ID: 1, Node: "a", Tasks: []int{1}})
	late := c.life(1, "first")
	c.ask(late)
	over := *late
	over.Over = true
	c.ask(&over)
	c.ask(late)
	c.place(t, fsm.Worker{ID: 2, Node: "b", Tasks: []int{1}})
	if a := c.ask(c.life(2, "second")); a.Lease == 0 {
		t.Errorf("the successor is answered %+v", a)
	}
}

func TestTheLastHolderOfAStateIsNotForgotten(t *testing.T) {
	c := newCluster(t, []string{"a", "b"})
	c.apply(t, &fsm.Commit{Topology: "words-1", Shape: 1})
	c.apply(t, &fsm.Commit{Topology: "words-1", Number: 1, Nodes: []string{"a", "b"}})
	wall := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	later := func() {
		wall = wall.Add(2 * time.Hour)
		for _, command := range c.Departures(c.now, wall, c.state, AbsentNodes{Reap: time.Hour}) {
			c.apply(t, command)
		}
	}
	later()
	if later(); len(c.state.Nodes) != 2 {
		t.Fatalf("without a running holder %d nodes are left", len(c.state.Nodes))
	}
	c.Report(c.now, c.state, &message.Report{Node: fsm.Node{ID: "b", Slots: 4}})
	if later(); c.state.Nodes["a"] != nil {
		t.Error("a is kept although b is back")
	}
}
