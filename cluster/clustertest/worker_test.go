package clustertest

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/cluster/worker/leaseclient"
	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// process is one process of a worker. It talks to the leader with the real code. Its work only takes some time.
type process struct {
	actor
	key
	talk     *leaseclient.State
	topology *fsm.Topology // as it was ordered
	tries    int           // counts the questions; the answer to an earlier one is too late
	asking   bool
	due      bool
	told     bool // the supervisor has told it to end
	hint     string

	running  bool
	begins   time.Duration // when it began to run
	asked    time.Duration // when it sent the question whose answer it uses
	begun    bool          // its spouts may emit
	peers    []message.Peer
	progress message.Progress
	draining bool
	mayEnd   int
	ending   bool // a stage is ending
	leaving  bool
	over     bool
	pace     time.Duration
}

// The pace of package leaseclient.
const (
	askTimeout = 2 * time.Second
	retryAfter = 100 * time.Millisecond
	lookEvery  = 50 * time.Millisecond
)

// start starts the process of a worker.
func (m *machine) start(o order) {
	m.pids++
	p := &process{
		actor: actor{w: m.w, m: m}, key: key{o.Topology, o.Worker}, topology: o.t, pace: m.w.between(5*time.Millisecond, time.Second),
	}
	p.wake = p.look
	p.talk = leaseclient.NewState(o.t, o.Worker, m.id, m.id, fmt.Sprintf("%s-%d", m.id, m.pids), m.pids)
	m.workers[p.key] = p
	m.w.tell("%s: %s starts with %v", m.id, p.name(), p.talk.Question.Tasks)
	p.after(m.w.between(0, 100*time.Millisecond), p.ask)
}

func (p *process) name() string {
	return fmt.Sprintf("%s/%d %s", p.key.topology, p.worker, p.talk.Question.Life)
}

// ask sends a question to the leader, unless it still waits for an answer.
func (p *process) ask() {
	if p.asking || p.over {
		p.due = true
		return
	}
	p.asking, p.due = true, false
	p.tries++
	if p.running {
		p.talk.Progress()
	}
	try, asked, really := p.tries, p.clock(), p.w.now
	p.pose(p.talk.Question, func(a *message.Answer) {
		if try == p.tries && p.asking && !p.over {
			p.asking, p.asked = false, really
			p.answered(asked, a)
		}
	})
	p.after(askTimeout, func() {
		if try == p.tries && p.asking {
			p.asking, p.hint = false, ""
			p.askIn(retryAfter)
		}
	})
}

// askIn asks after a while, unless it has asked before then.
func (p *process) askIn(d time.Duration) {
	try := p.tries
	p.after(d, func() {
		if try == p.tries && !p.asking {
			p.ask()
		}
	})
}

// pose sends a question to the leader, or to a machine that may know the leader. answer is called with nil if that machine does
// not lead.
func (p *process) pose(q message.Question, answer func(*message.Answer)) {
	to := p.w.machine(p.hint)
	if to == nil {
		if a := p.m.agent; a != nil {
			to = a.leaderHint()
		} else {
			to = p.w.somebody()
		}
	}
	back := func(hint string, a *message.Answer) {
		p.hint = hint
		answer(a)
	}
	via := p.m
	if p.w.proxy && !p.w.healing && p.w.one(3) {
		via = pick(p.w, p.w.machines)
	}
	p.toLeader(to, via, func(d *leaderLoop) {
		asked := q // a copy, so that neither side changes the data of the other
		d.ask(&asked, func(a *message.Answer) {
			p.w.send(to, p.m, func() { p.do(func() { back(to.id, a) }) })
		})
	}, func(hint string) { back(hint, nil) })
}

func (p *process) answered(asked time.Duration, a *message.Answer) {
	if a == nil {
		p.askIn(retryAfter)
		return
	}
	if t := a.Topology; t != nil && (t.ID != p.key.topology || t.Placement.Epoch < p.talk.Question.Epoch) {
		p.w.wrong("%s is told of %s at epoch %d, and knew %d", p.name(), t.ID, t.Placement.Epoch, p.talk.Question.Epoch)
	}
	next := p.talk.Answered(asked, p.clock(), a)
	switch {
	case next == leaseclient.End && p.running:
		p.finish(a.End)
		return
	case next == leaseclient.End:
		p.exit()
		return
	case next == leaseclient.Start:
		p.begin(a)
		next = leaseclient.Again
	}
	switch {
	case next == leaseclient.Again || p.due:
		p.ask()
	case p.running:
		p.askIn(message.AskEvery)
	default:
		p.askIn(retryAfter)
	}
}

// begin starts its tasks.
func (p *process) begin(first *message.Answer) {
	p.running, p.begins = true, p.w.now
	p.progress.Stages = stagesOf(p.topology)
	p.w.tell("%s: %s begins with %v of shape %d", p.m.id, p.name(), p.talk.Question.Tasks, p.talk.Question.Shape)
	p.w.truth.begins(p)
	p.talk.Begin(p, first)
	p.after(lookEvery, p.lookAgain)
	p.after(p.pace, func() { p.advance(func() { p.progress.Ready = true }) })
}

// advance records progress, and reports it to the leader.
func (p *process) advance(how func()) {
	if p.running && !p.over {
		how()
		p.ask()
	}
}

// What follows is the worker as its lease client knows it.

func (p *process) Run(context.Context) error                     { panic("only the real lease client runs it") }
func (p *process) Activate()                                     {}
func (p *process) Deactivate()                                   {}
func (p *process) SetLogLevels([]loglevel.Level)                 {}
func (p *process) SetQueries([]standing.Query)                   {}
func (p *process) Progress() (message.Progress, <-chan struct{}) { return p.progress, nil }
func (p *process) Drain(string, *fsm.Ending)                     { p.draining = true }
func (p *process) EndStage(ended int)                            { p.mayEnd = max(p.mayEnd, ended); p.endStage() }
func (p *process) SetPeers(peers []message.Peer)                 { p.peers = peers; p.w.truth.peers(p) }

func (p *process) Begin() {
	if p.begun {
		return
	}
	p.begun = true
	if finite(p.topology) {
		p.after(p.w.between(0, 10*time.Second), func() {
			p.advance(func() {
				p.progress.Finished = true
				p.w.truth.finishes(p)
			})
		})
	}
}

// Leave ends the worker when it has processed its tuples.
func (p *process) Leave(reason string) {
	if !p.running {
		p.exit()
	} else if !p.leaving {
		p.leaving = true
		p.w.tell("%s: %s leaves: %s", p.m.id, p.name(), reason)
		p.after(p.w.between(0, 2*p.pace), func() { p.finish(reason) })
	}
}

// endStage ends the next stage if that is allowed. After the last stage the process ends.
func (p *process) endStage() {
	if !p.draining || p.ending || p.over || p.leaving || p.progress.Ended > p.mayEnd {
		return
	}
	p.ending = true
	p.after(p.w.between(0, p.pace), func() {
		p.ending = false
		p.advance(func() { p.progress.Ended++ })
		if p.progress.Ended >= p.progress.Stages {
			p.finish("it has drained")
			return
		}
		p.endStage()
	})
}

// finish stops all work, reports it, and ends the process.
func (p *process) finish(reason string) {
	if p.over {
		return
	}
	p.w.tell("%s: %s runs nothing any more: %s", p.m.id, p.name(), reason)
	p.over = true
	p.w.truth.stops(p)
	p.talk.Progress()
	q := p.talk.Question
	q.Over = true
	p.pose(q, func(*message.Answer) { p.exit() })
	p.after(askTimeout, p.exit)
}

// look stops the work when the lease is about to expire.
func (p *process) look() {
	if !p.running || p.over {
		return
	}
	switch p.talk.Look(p.clock()) {
	case leaseclient.Expired:
		p.die("its lease has run out")
	case leaseclient.Expiring:
		p.finish("its lease runs out")
	default:
		p.w.truth.alone(p)
	}
}

func (p *process) lookAgain() {
	p.look()
	p.after(lookEvery, p.lookAgain)
}

// die ends the process, like kill -9.
func (p *process) die(why string) {
	if !p.dead {
		p.w.tell("%s: %s is dead: %s", p.m.id, p.name(), why)
		p.w.truth.stops(p)
		p.gone()
	}
}

// exit ends the process, which no longer runs anything.
func (p *process) exit() {
	if !p.dead {
		p.w.tell("%s: %s exits", p.m.id, p.name())
		p.gone()
	}
}

func (p *process) gone() {
	p.dead, p.over = true, true
	delete(p.m.workers, p.key)
	if a := p.m.agent; a != nil {
		p.w.after(p.w.between(0, 20*time.Millisecond), func() { a.do(func() { a.ended(p) }) })
	}
}

// holds reports whether it runs and has a lease, frozen or not.
func (p *process) holds() bool {
	return p.running && !p.over && p.talk.Look(p.clock()) != leaseclient.Expired
}

func (p *process) knows(o *process) bool {
	return slices.ContainsFunc(p.peers, func(peer message.Peer) bool {
		return peer.Worker == o.worker && peer.Life == o.talk.Question.Life && slices.Equal(peer.Tasks, o.talk.Question.Tasks)
	})
}
