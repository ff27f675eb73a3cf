package clustertest

import (
	"reflect"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/internal/replicas"
	"github.com/gstorm/gstorm/cluster/leader"
	"github.com/gstorm/gstorm/cluster/message"
)

// leaderLoop handles questions and reports and decides, on the agent that leads the log. It exists from the time when all entries
// from before the election have been applied, until the member of the log no longer believes that it leads.
type leaderLoop struct {
	a         *agent
	leader    *leader.Leader
	mover     replicas.Mover
	term      uint64
	open      bool
	asked     []asked // wait until it is confirmed that this agent still leads
	verifying bool
	looking   bool
	proposed  int // number of decisions without a known outcome
}

type asked struct {
	arrived time.Duration
	q       *message.Question
	answer  func(*message.Answer)
}

// decideEvery is the time between decisions if nothing happens.
const decideEvery = 500 * time.Millisecond

func (a *agent) startLeading() {
	a.w.tell("%s leads in term %d", a.m.id, a.log.term)
	d := &leaderLoop{a: a, leader: leader.New(a.clock(), a.log.term, a.log.state), term: a.log.term, open: true}
	a.leaderLoop = d
	a.after(decideEvery, d.tick)
	a.after(a.w.between(0, 2*time.Second), d.tend)
}

func (a *agent) stopLeading() {
	if a.leaderLoop != nil {
		a.leaderLoop.open = false
		a.leaderLoop = nil
	}
}

func (d *leaderLoop) tick() {
	if d.open {
		d.decide()
		if s := d.a.w.storage; s != nil {
			s.lookAfter(d)
		}
		d.a.after(decideEvery, d.tick)
	}
}

// changed makes it decide soon.
func (d *leaderLoop) changed() {
	if d.looking || !d.open {
		return
	}
	d.looking = true
	d.a.after(d.a.w.between(0, 60*time.Millisecond), func() {
		d.looking = false
		if d.open {
			d.decide()
		}
	})
}

// ask receives a question of a worker.
func (d *leaderLoop) ask(q *message.Question, answer func(*message.Answer)) {
	d.asked = append(d.asked, asked{d.a.clock(), q, answer})
	d.verify()
}

// verify checks whether this agent still leads. If it does, it answers the questions that arrived before the check.
func (d *leaderLoop) verify() {
	if d.verifying || len(d.asked) == 0 || !d.open {
		return
	}
	list := d.asked
	d.asked, d.verifying = nil, true
	d.a.log.verify(func(leads bool) {
		d.verifying = false
		if !leads {
			return
		}
		d.a.w.Shuffle(len(list), func(i, k int) { list[i], list[k] = list[k], list[i] })
		for _, each := range list {
			answer := func() {
				each.answer(d.answer(each.arrived, each.q))
				d.changed()
			}
			if d.a.w.healing || !d.a.w.one(50) {
				answer()
			} else { // it may no longer lead when this runs
				d.a.after(d.a.w.between(0, time.Second), answer)
			}
		}
		d.verify()
	})
}

func (d *leaderLoop) answer(arrived time.Duration, q *message.Question) *message.Answer {
	a := d.leader.Ask(arrived, d.a.log.state, q)
	if !q.Running || q.Over || a.End != "" || a.Revision != q.Peers {
		d.a.w.tell("%s (term %d) answers %s/%d %s (running %v, over %v): lease %s, refused %q, end %q, revision %d",
			d.a.m.id, d.term, q.Topology, q.Worker, q.Life, q.Running, q.Over, a.Lease, a.Refused, a.End, a.Revision)
	}
	return &a
}

// report receives a report of an agent. The answer is delayed until there is news.
func (d *leaderLoop) report(r *message.Report, answer func(o message.Orders, s *fsm.State)) {
	sent := *r
	o := d.leader.Report(d.a.clock(), d.a.log.state, &sent)
	d.changed()
	if o.Revision != r.Revision {
		answer(o, d.a.log.state)
		return
	}
	d.a.after(d.a.w.between(0, message.HoldFor), func() {
		s := d.a.log.state
		answer(d.leader.Orders(s, r.Node.ID), s)
	})
}

// decide makes the decisions that are due.
func (d *leaderLoop) decide() {
	if d.proposed > 0 && !d.a.w.haste {
		return
	}
	s := d.a.log.state
	now := d.a.clock()
	wall := d.a.m.clock.date(d.a.w.now)
	decision := d.leader.Decide(now, wall, s)
	if d.a.w.one(20) {
		d.again(decision, d.leader.View(now, wall, s))
	}
	if len(decision.Commands) == 0 {
		return
	}
	d.proposed++
	wait := time.Duration(0)
	if d.a.w.one(5) {
		wait = d.a.w.between(0, 300*time.Millisecond)
	}
	d.a.after(wait, func() { d.propose(decision.Commands) })
}

// again repeats a decision without anything from memory. The result must be the same.
func (d *leaderLoop) again(decision control.Decision, v control.View) {
	fresh := control.New().Decide(v)
	placed := slices.DeleteFunc(slices.Clone(decision.Commands), func(c fsm.Command) bool {
		switch c.(type) {
		case *fsm.Place, *fsm.Move, *fsm.Remove:
			return false
		}
		return true
	})
	if is, should := texts(placed), texts(fresh.Commands); !slices.Equal(is, should) || !reflect.DeepEqual(decision.Problems, fresh.Problems) {
		d.a.w.wrong("%s decides %s %v, and without memory %s %v", d.a.m.id, is, decision.Problems, should, fresh.Problems)
	}
}

func texts(commands []fsm.Command) (all []string) {
	for _, c := range commands {
		text, err := fsm.Encode(c)
		if err != nil {
			panic(err)
		}
		all = append(all, string(text))
	}
	return all
}

// propose proposes commands one after another. Each waits for the outcome of the one before.
func (d *leaderLoop) propose(commands []fsm.Command) {
	if len(commands) == 0 || !d.open {
		d.proposed--
		return
	}
	_, finish := commands[0].(*fsm.Kill)
	d.a.propose(commands[0], finish, func(known bool, err error) {
		if !known {
			d.proposed--
			return
		}
		d.propose(commands[1:])
	})
}

// propose proposes a command, in the form in which it is read from the log.
func (a *agent) propose(c fsm.Command, finish bool, done func(known bool, err error)) {
	text, err := fsm.Encode(c)
	if err != nil {
		a.w.wrong("%v", err)
	}
	if c, err = fsm.Decode(text); err != nil {
		a.w.wrong("%v", err)
	}
	if a.w.out != nil {
		a.w.tell("%s proposes %s", a.m.id, shortly(text))
	}
	a.log.propose(entry{command: c, finish: finish}, done)
}

// tend adds and removes members of the log.
func (d *leaderLoop) tend() {
	if !d.open {
		return
	}
	w := d.a.w
	r := d.a.log
	var candidates []leader.Candidate
	for _, m := range w.machines {
		alive := m.agent != nil
		if !w.healing && w.one(40) {
			alive = !alive // gossip can be wrong
		}
		applied := r.matches[m.id]
		if m == d.a.m {
			alive, applied = true, r.applied
		}
		candidates = append(candidates, leader.Candidate{ID: m.id, Alive: alive, Leader: m == d.a.m, Applied: applied, Broken: m.disk.full})
	}
	if c := leader.Voters(w.truth.voters, r.applied, r.members, candidates); c != nil {
		r.change(*c)
	}
	d.a.after(w.between(500*time.Millisecond, 2*time.Second), d.tend)
}
