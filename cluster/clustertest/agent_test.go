package clustertest

import (
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/message"
)

// agent is one process of an agent: its member of the log, the leader loop if it leads, and the supervisor of the machine's
// workers.
type agent struct {
	actor
	log        *member
	leaderLoop *leaderLoop
	hint       string // the leader, as far as known
	revision   uint64 // of the orders
	ordered    bool
	linger     bool // as in the last orders
	stop       message.Stop
	orders     map[key]order
	restarts   map[key]*restart
	pids       map[key]int // of the last process of each worker
	question   int         // number of the last report; answers to earlier ones are ignored
}

// order is a worker that must run on this machine, with what it is told at its start.
type order struct {
	message.Order
	t *fsm.Topology
}

// restart says when a worker may be started again.
type restart struct {
	failures int
	again    int    // number of starts after the first
	problem  string // how the last process ended, or why it could not start; "": first start
	due      time.Duration
	started  time.Duration
	awaited  bool // a step is scheduled for it
}

// The times of the supervisor. The real one is slower.
const (
	grace          = 6 * time.Second
	longestRestart = 4 * time.Second
	steady         = 10 * time.Second
)

// leaderHint returns the machine to ask. A member of the log that knows no leader may have been removed without knowing it. Then
// others may know more.
func (a *agent) leaderHint() *machine {
	if l := a.log.leader; l != "" {
		a.hint = l
	}
	if m := a.w.machine(a.hint); m != nil {
		return m
	}
	return a.w.somebody()
}

// somebody returns a machine that may know the leader: a member of the log, according to gossip.
func (w *world) somebody() *machine {
	var members []*machine
	for _, m := range w.machines {
		if m.agent != nil && len(m.disk.members) > 0 {
			members = append(members, m)
		}
	}
	if len(members) == 0 || w.one(4) {
		return pick(w, w.machines)
	}
	return pick(w, members)
}

func (a *agent) reportAgain() {
	a.report()
	a.after(message.ReportEvery, a.reportAgain)
}

// report sends a report about the node to the leader, and follows the orders in the answer.
func (a *agent) report() {
	r := &message.Report{Node: a.m.node, Revision: a.revision, Stop: a.stop}
	keys := map[key]bool{}
	for k := range a.m.workers {
		keys[k] = true
	}
	for k := range a.orders {
		keys[k] = true
	}
	for _, k := range sortedKeys(keys) {
		w := message.WorkerReport{Topology: k.topology, Worker: k.worker, PID: a.pids[k]}
		if p := a.m.workers[k]; p != nil {
			w.PID, w.Running = p.talk.Question.PID, true
			a.pids[k] = w.PID
		}
		if known := a.restarts[k]; known != nil {
			w.Restarts, w.Problem = known.again, known.problem
		}
		r.Workers = append(r.Workers, w)
	}
	a.question++
	question := a.question
	to := a.leaderHint()
	a.toLeader(to, a.m, func(d *leaderLoop) {
		d.report(r, func(o message.Orders, s *fsm.State) {
			a.w.send(to, a.m, func() {
				a.do(func() {
					if question == a.question || a.w.proxy {
						a.hint = to.id
						a.obey(o, s)
					}
				})
			})
		})
	}, func(hint string) { a.hint = hint })
	a.after(2*time.Second, func() {
		if question == a.question {
			a.hint = "" // another machine may know the leader
		}
	})
}

// obey makes the ordered workers run, and no others.
func (a *agent) obey(o message.Orders, s *fsm.State) {
	a.linger = o.Linger
	if a.ordered && o.Revision == a.revision {
		return
	}
	a.w.tell("%s: orders of revision %d, after %d: %v", a.m.id, o.Revision, a.revision, o.Workers)
	a.ordered, a.revision = true, o.Revision
	a.orders = map[key]order{}
	for _, each := range o.Workers {
		if t, err := s.ByID(each.Topology); err == nil {
			a.orders[key{each.Topology, each.Worker}] = order{each, t}
		}
	}
	a.step()
}

// step starts and ends workers.
func (a *agent) step() {
	if !a.ordered {
		return
	}
	for _, k := range sortedKeys(a.m.workers) {
		p := a.m.workers[k]
		switch _, ordered := a.orders[k]; {
		case ordered:
		case a.linger:
			a.after(message.LingerFor, func() { a.terminate(p) })
		default:
			a.terminate(p)
		}
	}
	for _, k := range sortedKeys(a.orders) {
		if a.m.workers[k] != nil {
			continue
		}
		r := a.restarts[k]
		if r == nil {
			r = &restart{}
			a.restarts[k] = r
		}
		if now := a.clock(); now < r.due {
			a.stepWhenDue(r)
			continue
		}
		if r.started = a.clock(); r.problem != "" {
			r.again++
		}
		if a.m.disk.full { // the folder of the worker can't be written
			a.w.tell("%s: %s/%d can't start", a.m.id, k.topology, k.worker)
			r.fail(r.started, "no space left on device")
			a.stepWhenDue(r)
			a.after(0, a.report)
			continue
		}
		a.m.start(a.orders[k])
	}
}

// stepWhenDue schedules a step for a restart. There is at most one, because with several waiting workers their number would grow exponentially.
func (a *agent) stepWhenDue(r *restart) {
	if r.awaited {
		return
	}
	r.awaited = true
	a.after(max(r.due-a.clock(), 0)+time.Millisecond, func() {
		r.awaited = false
		a.step()
	})
}

// fail delays the next start.
func (r *restart) fail(now time.Duration, problem string) {
	if r.failures > 0 {
		r.due = now + min(time.Second<<min(r.failures-1, 4), longestRestart)
	}
	r.failures++
	r.problem = problem
}

// terminate tells a worker to end, and kills it if it doesn't.
func (a *agent) terminate(p *process) {
	if p.told {
		return
	}
	p.told = true
	a.w.after(a.w.between(0, 5*time.Millisecond), func() { p.do(func() { p.Leave("it is told to end") }) })
	a.after(grace, func() {
		if !p.dead {
			p.die("it does not end, and is killed")
		}
	})
}

// ended handles the end of a worker's process.
func (a *agent) ended(p *process) {
	a.pids[p.key] = p.talk.Question.PID
	if r := a.restarts[p.key]; r != nil && !p.told {
		now := a.clock()
		if now-r.started >= steady {
			r.failures = 0
		}
		r.fail(now, "it has ended by itself")
	}
	if a.w.one(2) { // otherwise it is restarted before its end is reported
		a.report()
	}
	a.step()
	a.after(a.w.between(0, 200*time.Millisecond), a.report)
}
