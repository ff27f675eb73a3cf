package leaseclient

import (
	"encoding/json"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/lease"
	"github.com/gstorm/gstorm/cluster/message"
)

// State decides what a worker asks the leader next, and what follows from the answers or from their absence. It is pure: time is an
// argument, by the machine's monotonic clock. Client connects it to a clock and to the leader.
type State struct {
	// Question is the next question. The caller must not change it.
	Question message.Question
	topology *fsm.Topology
	runs     json.RawMessage // the description of the version that the worker runs
	holder   lease.Holder
	worker   Worker // nil: it has not begun
	making   bool   // the worker is being made
	active   bool   // as the worker was told last
}

// Carrier is a Worker whose checkpoints can carry unanswered tuples.
type Carrier interface {
	// AllowCarrying says whether all nodes could resume from such a checkpoint.
	AllowCarrying(allowed bool)
	// Expect is called before Drain with the descriptions of the next version and of the running one. If the next one can't take the
	// tuples of the running one, the worker has to finish them.
	Expect(next, former json.RawMessage)
}

// Step is what the caller does after an answer.
type Step int

// The steps.
const (
	Wait  Step = iota // ask when it is time
	Again             // ask at once
	Start             // make the worker and pass it to Begin
	End               // end, at once if the worker runs: it is no longer part of the topology
)

// NewState returns the State of a worker's new process. life is a random name of the process. t is the topology when the worker was
// ordered.
func NewState(t *fsm.Topology, worker int, node, address, life string, pid int) *State {
	return &State{topology: t, runs: t.Source.Description, Question: message.Question{
		Topology: t.ID, Worker: worker, Node: node, Life: life, PID: pid, Address: address,
		Shape: t.Placement.Shape, Epoch: t.Placement.Epoch, Tasks: tasks(t, worker),
	}}
}

func tasks(t *fsm.Topology, worker int) []int {
	for _, w := range t.Placement.Workers {
		if w.ID == worker {
			return w.Tasks
		}
	}
	return nil
}

// Answered handles the answer to the question that was sent at the time asked.
func (s *State) Answered(asked, now time.Duration, a *message.Answer) Step {
	if a.Lease > 0 {
		s.holder.Granted(asked, a.Lease)
	}
	if a.Ticket != 0 {
		s.Question.Ticket = a.Ticket
	}
	if a.Topology != nil {
		s.topology, s.Question.Epoch = a.Topology, a.Topology.Placement.Epoch
		if s.worker == nil && !s.making {
			s.Question.Tasks, s.runs = tasks(a.Topology, s.Question.Worker), a.Topology.Source.Description
		}
	}
	switch {
	case s.worker != nil && a.Lease == 0:
		return End
	case s.worker != nil:
		return s.tell(a)
	case a.Lease > 0 && s.Look(now) == Valid:
		return Start
	case a.Lease > 0:
		return Again // the process was delayed, and the lease has expired
	case a.End != "":
		return End
	case a.Topology != nil || a.Ticket != 0:
		return Again
	}
	return Wait
}

// Make says that a lease was granted, and the worker is being made. Until Begin is called, the answers only renew the lease.
func (s *State) Make() { s.making, s.Question.Running = true, true }

// Begin passes the answer that granted the first lease to the worker.
func (s *State) Begin(w Worker, first *message.Answer) {
	s.worker, s.active, s.Question.Running = w, s.topology.Status == fsm.Active, true
	w.SetLogLevels(s.topology.LogLevels)
	w.SetQueries(s.topology.Queries)
	s.tell(first)
}

// Progress copies the worker's progress into the next question. The channel is closed when the progress changes.
func (s *State) Progress() (changed <-chan struct{}) {
	s.Question.Progress, changed = s.worker.Progress()
	return changed
}

// tell passes an answer to the worker.
func (s *State) tell(a *message.Answer) (next Step) {
	if a.Revision != s.Question.Peers {
		s.Question.Peers, next = a.Revision, Again // confirm the new peers to the leader
		s.worker.SetPeers(a.Peers)
	}
	if a.Topology != nil {
		s.worker.SetLogLevels(s.topology.LogLevels)
		s.worker.SetQueries(s.topology.Queries)
	}
	if active := s.topology.Status == fsm.Active; active != s.active {
		s.active = active
		if active {
			s.worker.Activate()
		} else {
			s.worker.Deactivate()
		}
	}
	carrier, carries := s.worker.(Carrier)
	if carries {
		carrier.AllowCarrying(a.Carry)
	}
	if a.Begin {
		s.worker.Begin()
	}
	if s.topology.Resting() {
		if carries {
			carrier.Expect(s.topology.Source.Description, s.runs)
		}
		s.worker.Drain(restReason(s.topology), endingOf(s.topology))
	}
	s.worker.EndStage(a.Ended)
	if a.End != "" {
		s.worker.Leave(a.End)
	}
	return next
}

// endingOf returns why a topology ends; nil: it goes on.
func endingOf(t *fsm.Topology) *fsm.Ending {
	if t.Status == fsm.Killed && t.Ending == nil {
		return &fsm.Ending{How: fsm.ByKill}
	}
	return t.Ending
}

func restReason(t *fsm.Topology) string {
	if t.Status == fsm.Killed {
		return "the topology was killed"
	}
	if t.Placement.Moving {
		return "the topology moves to other workers"
	}
	return "the topology restarts with other tasks or another program"
}

// Validity says whether a worker may run.
type Validity int

// The validities of a lease.
const (
	Valid    Validity = iota // the worker may run
	Expiring                 // cut the worker now, so that its processes have ended before the lease expires
	Expired                  // nothing of the worker may run
)

const (
	// stopWithin is how long before the end of its lease a worker is cut. Its processes have to end in this time.
	stopWithin = 250 * time.Millisecond
	// endWithin is how long before the end of the lease the remaining processes are killed from outside.
	endWithin = 100 * time.Millisecond
)

// Until returns the time at which the remaining processes are killed from outside. A lease must have been granted.
func (s *State) Until() time.Duration { return s.holder.Until() - endWithin }

// Look returns the validity of the lease.
func (s *State) Look(now time.Duration) Validity {
	switch left := s.holder.Left(now); {
	case left <= 0:
		return Expired
	case left <= stopWithin:
		return Expiring
	}
	return Valid
}
