package leader

import (
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/lease"
	"github.com/gstorm/gstorm/cluster/message"
)

// Leader has the knowledge of one leader during one term. It must not be used by several goroutines at the same time. All times
// are readings of one monotonic clock, except those that are for the state.
type Leader struct {
	elected time.Duration
	table   *lease.Table
	control *control.Control
	groups  map[string]*group // by topology id
	nodes   map[string]*node
	orders  *orders
	forgets time.Duration // the earliest time at which something can be forgotten
	// number is the last number that was given out, as a ticket or as the revision of a topology's peers. Its upper half is the
	// term, so that no two leaders give out the same number, and later leaders give out higher ones.
	number    uint64
	failures  *startFailures
	failed    map[string]string    // why topologies can't continue, by id, as their workers have reported
	handovers map[string]*handover // by topology id
	// ended has when processes have reported their end. An earlier question may arrive after that, and its lease would delay the successors.
	ended map[process]time.Duration
}

// process identifies one life of a worker.
type process struct {
	topology string
	worker   int
	life     string
}

// node is the last report of an agent.
type node struct {
	message.Report
	heard time.Duration
	known *fsm.Node // the node in the state if it equals the report, else nil
}

// New returns a Leader that was elected at a time. No other leader must have the same term. s is the state at that time.
func New(elected time.Duration, term uint64, s *fsm.State) *Leader {
	before := map[string]bool{}
	for _, t := range s.Topologies {
		before[t.ID] = true
	}
	table := lease.NewTable(elected, message.LeaseLength, func(topology string) bool { return before[topology] })
	return &Leader{
		elected: elected, table: table, control: control.New(),
		groups: map[string]*group{}, nodes: map[string]*node{}, orders: newOrders(), number: term << 32, failures: newStartFailures(), failed: map[string]string{},
		handovers: map[string]*handover{}, ended: map[process]time.Duration{},
	}
}

// Ask answers a worker's question. arrived is when the question came. Since then the leader must have confirmed that it still
// leads, and s must be the state after that.
func (l *Leader) Ask(arrived time.Duration, s *fsm.State, q *message.Question) message.Answer {
	l.noteEnd(s, q)
	asker := process{q.Topology, q.Worker, q.Life}
	if q.Over {
		l.ended[asker] = arrived
		l.over(q.Topology, q.Worker, func(known *life) bool { return known.Life == q.Life })
		if t, err := s.ByID(q.Topology); err == nil && q.Failed != "" && misplaced(t, q) == "" {
			l.failed[q.Topology] = strings.ToValidUTF8(q.Failed[:min(len(q.Failed), maxReason)], "")
		}
	}
	if _, ended := l.ended[asker]; ended {
		return message.Answer{End: "the worker has ended"}
	}
	t, err := s.ByID(q.Topology)
	if err != nil {
		return message.Answer{End: "the topology has ended"}
	}
	a := message.Answer{}
	if q.Epoch != t.Placement.Epoch {
		a.Topology = t
	}
	if a.End = misplaced(t, q); a.End != "" && l.lingers(arrived, s, t, q) {
		a.End = ""
	}
	a.Hurry = l.hurry(arrived, q)
	switch {
	case l.superseded(q):
		return message.Answer{End: "the worker has been started again"}
	case q.Running:
		l.endPrevious(q)
		l.table.Renew(arrived, lease.Worker{Topology: q.Topology, ID: q.Worker}, q.Shape, q.Tasks)
	case a.End != "":
		return a
	case a.Topology != nil:
		a.Refused = "the topology has changed"
		return a
	case t.Resting() && !l.resumes(s, t):
		a.Refused = "the topology is being drained"
		return a
	case t.Transition != nil:
		a.Refused = "a savepoint of the topology is being taken or restored"
		return a
	case l.Replicas(arrived, s, nil).Unusable(t.ID):
		a.Refused = "the topology's state is damaged, and no running node has an intact replica"
		return a
	case q.Ticket == 0:
		a.Ticket, a.Refused = l.next(), "the worker has to ask again with its ticket"
		return a
	default:
		if a.Refused = l.begin(arrived, q); a.Refused != "" {
			return a
		}
	}
	if q.Running && a.End == "" && t.Status == fsm.Killed && keepsState(s, t) && l.done(t.ID) {
		a.End = "the other workers have ended the topology gracefully"
	}
	if q.Ready {
		l.failures.ready(lease.Worker{Topology: q.Topology, ID: q.Worker})
	}
	a.Lease, a.Carry = message.LeaseLength, allCarry(s)
	g := l.note(q)
	is := g.progressOf(t)
	a.Ended, a.Revision = is.ended, q.Peers
	// Until every worker can have asked, a worker that has not would be taken for one that has ended.
	if l.table.Sure(arrived, q.Topology) {
		a.Begin, a.Revision = is.whole, g.revision
		if t.Status == fsm.Killed && !keepsState(s, t) {
			a.Ended = max(a.Ended, g.endedInSurvivors())
		}
		if q.Peers != g.revision {
			a.Peers = g.peers()
		}
	}
	l.noteBegin(t, q.Worker, a.Begin)
	return a
}

// carryingProtocol is the protocol from which on agents and their workers read checkpoints that carry tuples.
const carryingProtocol = 6

// allCarry reports whether every node could resume from a checkpoint that carries tuples.
func allCarry(s *fsm.State) bool {
	for _, n := range s.Nodes {
		if n.Protocol < carryingProtocol {
			return false
		}
	}
	return true
}

// noteEnd notes that a worker of a killed topology has ended in order.
func (l *Leader) noteEnd(s *fsm.State, q *message.Question) {
	if g := l.groups[q.Topology]; g != nil && !g.done && q.Stages > 0 && q.Ended == q.Stages {
		t, err := s.ByID(q.Topology)
		g.done = err == nil && t.Status == fsm.Killed
	}
}

func (l *Leader) done(topology string) bool {
	g := l.groups[topology]
	return g != nil && g.done
}

// resumes reports whether the workers of a killed topology are started again if they end before everything is stored and written: those of
// topologies that keep state, until one of them has ended in order.
func (l *Leader) resumes(s *fsm.State, t *fsm.Topology) bool {
	return t.Status == fsm.Killed && t.Placement.Shape == t.Shape && keepsState(s, t) && !l.done(t.ID)
}

func keepsState(s *fsm.State, t *fsm.Topology) bool {
	kept := s.Commits[t.ID]
	return kept != nil && kept.Number > 0
}

// maxReason is the maximum length in bytes of a stored reason why a topology has failed, because all voters store it. The
// worker's log has the full text.
const maxReason = 2000

// misplaced returns why the worker that asks is not part of the topology's placement, or "" if it is.
func misplaced(t *fsm.Topology, q *message.Question) string {
	if t.Placement.Shape != q.Shape {
		return "the topology has other tasks or another program now"
	}
	for _, w := range t.Placement.Workers {
		if w.ID == q.Worker && w.Node == q.Node {
			if q.Running && !slices.Equal(w.Tasks, q.Tasks) {
				return "the worker has other tasks now"
			}
			return ""
		}
	}
	return "the worker has no place on this node any more"
}

// The processes (lives) of a worker run one after the other, because each holds the lock of the worker's folder, which is on the
// only node that may run the worker. But their questions may arrive in any order. A process that asks with a ticket was alive
// after the ticket was given out. So of two processes the one with the higher ticket is the later one, and the other has ended.

// superseded reports whether a question comes from a process that has ended, because a later process of the worker is known.
func (l *Leader) superseded(q *message.Question) bool {
	g := l.groups[q.Topology]
	if g == nil {
		return false
	}
	known := g.lives[q.Worker]
	return known != nil && known.Life != q.Life && q.Ticket != 0 && q.Ticket < known.Ticket
}

// endPrevious notes that earlier processes of the worker that asks have ended.
func (l *Leader) endPrevious(q *message.Question) {
	l.over(q.Topology, q.Worker, func(known *life) bool { return known.Life != q.Life && known.Ticket < q.Ticket })
}

// next returns a number that was not given out before.
func (l *Leader) next() uint64 {
	l.number++
	return l.number
}

// begin lets a worker start, or returns why it may not start yet.
func (l *Leader) begin(arrived time.Duration, q *message.Question) (refused string) {
	w := lease.Worker{Topology: q.Topology, ID: q.Worker}
	l.endPrevious(q)
	if !l.table.Begin(arrived, w, q.Shape, q.Tasks) {
		return "another worker may still be running its tasks, or those that the topology had before"
	}
	return ""
}

// note stores the question of a worker with a lease.
func (l *Leader) note(q *message.Question) *group {
	g := l.groups[q.Topology]
	if g == nil {
		g = &group{lives: map[int]*life{}}
		l.groups[q.Topology] = g
	}
	if g.note(q) {
		g.setRevision(l.next())
	}
	return g
}

// over notes that a worker's process has ended, if which returns true for the known process.
func (l *Leader) over(topology string, worker int, which func(*life) bool) {
	g := l.groups[topology]
	if g == nil {
		return
	}
	if known := g.lives[worker]; known != nil && which(known) {
		delete(g.lives, worker)
		g.setRevision(l.next())
		l.table.Ended(lease.Worker{Topology: topology, ID: worker})
	}
}

// Report takes an agent's report, and returns the orders for its node.
func (l *Leader) Report(arrived time.Duration, s *fsm.State, r *message.Report) message.Orders {
	n := &node{Report: *r, heard: arrived}
	if before := l.nodes[r.Node.ID]; before != nil && before.known != nil && s.Nodes[r.Node.ID] == before.known && before.Node.Same(&r.Node) {
		n.known = before.known
	}
	if before := l.nodes[r.Node.ID]; before != nil && (arrived-before.heard >= message.SilenceOf || !before.Node.Same(&r.Node) || before.Disk.Full() && !r.Disk.Full()) {
		l.failures.changed(r.Node.ID)
	}
	l.nodes[r.Node.ID] = n
	for _, w := range r.Workers {
		if t, err := s.ByID(w.Topology); err == nil {
			l.failures.report(arrived, r.Node.ID, t, &w)
		}
		if !w.Running && w.PID != 0 {
			l.over(w.Topology, w.Worker, func(known *life) bool { return known.Node == r.Node.ID && known.PID == w.PID })
		}
	}
	return l.Orders(s, r.Node.ID)
}

// Orders returns the orders for a node. Their revision is that of the state which last changed them. Orders with the same
// revision are the same, and those with a higher revision are newer, also if different leaders have given them.
func (l *Leader) Orders(s *fsm.State, node string) message.Orders {
	l.orders.follow(s)
	o := l.orders.of(node)
	o.Linger = l.vacates(s, node)
	return o
}

// Alive reports whether a node has reported lately. A new leader treats all nodes as alive until they have had time to report.
func (l *Leader) Alive(now time.Duration, id string) bool {
	heard := l.elected
	if n := l.nodes[id]; n != nil {
		heard = max(heard, n.heard)
	}
	return now-heard < message.SilenceOf
}

// Node returns the last report of a node. It returns false if there is none.
func (l *Leader) Node(id string) (message.Report, bool) {
	n := l.nodes[id]
	if n == nil {
		return message.Report{}, false
	}
	return n.Report, true
}

// Worker returns the last question of a worker that holds a lease. It returns false if there is no such worker.
func (l *Leader) Worker(topology string, id int) (message.Question, bool) {
	if known := l.life(topology, id); known != nil {
		return known.Question, true
	}
	return message.Question{}, false
}

// WorkersByNode returns how many workers hold leases on each node, by node id.
func (l *Leader) WorkersByNode() map[string]int {
	nodes := map[string]int{}
	for _, g := range l.groups {
		for _, known := range g.lives {
			nodes[known.Node]++
		}
	}
	return nodes
}

// life returns the process of a worker that holds a lease, or nil if none is known.
func (l *Leader) life(topology string, worker int) *life {
	if g := l.groups[topology]; g != nil {
		return g.lives[worker]
	}
	return nil
}
