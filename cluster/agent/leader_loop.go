package agent

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/leader"
	"github.com/gstorm/gstorm/cluster/message"
	"github.com/gstorm/gstorm/internal/observe/events"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
	"github.com/gstorm/gstorm/internal/sys/pace"
)

// leaderLoop does the leader's work while this agent is the leader.
type leaderLoop struct {
	*Agent
	wake   chan struct{} // holds one value when there may be something to decide
	verify *verifier

	mu       sync.Mutex // guards all below
	leader   *leader.Leader
	problems map[string][]string // by topology, as the last decision found them
	noted    []events.Event      // events that are not in the log yet
}

func newLeaderLoop(a *Agent) *leaderLoop {
	return &leaderLoop{Agent: a, wake: make(chan struct{}, 1), verify: newVerifier(a.consensus.Verify)}
}

// errNoLeader is the answer of an agent that does not lead, or that has not finished taking over.
var errNoLeader = &api.Error{Kind: api.NoLeader, Message: "the cluster has no leader at the moment: it needs a quorum of its voters"}

// run does the leader's work whenever this agent is elected, until ctx ends.
func (l *leaderLoop) run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case leads := <-l.consensus.Leading():
			if !leads {
				continue
			}
		}
		if l.term(ctx); ctx.Err() != nil {
			l.handOver()
			return nil
		}
		l.log.Info("this agent no longer leads the cluster")
	}
}

// term leads until another agent does, or ctx ends.
func (l *leaderLoop) term(ctx context.Context) {
	lead, end := context.WithCancel(ctx)
	var leading sync.WaitGroup
	defer leading.Wait()
	defer end()
	leading.Go(func() { l.lead(lead) })
	for {
		select {
		case <-ctx.Done():
			return
		case leads := <-l.consensus.Leading():
			if !leads {
				return
			}
		}
	}
}

// tookOver reports whether this agent leads and has applied what was decided before its election. Until then, an agent that has just started may
// know of no topology.
func (l *leaderLoop) tookOver() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leader != nil
}

// handOver makes another voter the leader, if there is one, because this agent is about to end.
func (l *leaderLoop) handOver() {
	servers, err := l.consensus.Servers()
	if _, self := l.leaderAddress(); err != nil || !self {
		return
	}
	voters := 0
	for _, s := range servers {
		if s.Voter {
			voters++
		}
	}
	if voters > 1 {
		if err := l.consensus.HandOver(); err != nil {
			l.log.Info("the leadership could not be handed over; a new leader will be elected", "error", err)
		}
	}
}

// How often the leader decides, and how often it looks at the members of the log.
const (
	decideEvery  = 500 * time.Millisecond
	membersEvery = time.Second
)

// lead does the leader's work for one term.
func (l *leaderLoop) lead(ctx context.Context) {
	for {
		err := l.consensus.Barrier()
		if err == nil {
			break
		}
		if ctx.Err() != nil || errors.As(err, new(*consensus.NotLeaderError)) {
			return
		}
	}
	state, _ := l.consensus.State()
	l.mu.Lock()
	l.leader, l.problems = leader.New(clock.Now(), l.consensus.Term(), state), nil
	l.note(l.leads(state))
	l.mu.Unlock()
	l.log.Info("this agent leads the cluster")
	defer func() {
		l.mu.Lock()
		l.leader = nil
		l.logLost(l.noted)
		l.noted = nil
		l.mu.Unlock()
	}()
	var showing sync.WaitGroup
	defer showing.Wait()
	showing.Go(func() { l.page.monitor.RunRestarts(ctx) })
	if l.options.UI {
		showing.Go(func() { l.page.monitor.Run(ctx) })
	}
	decide := time.NewTicker(pace.Of(decideEvery))
	defer decide.Stop()
	lease := time.NewTimer(decideEvery) // the tasks of a lost machine wait for the end of its leases
	defer lease.Stop()
	members := time.NewTicker(pace.Of(membersEvery))
	defer members.Stop()
	applied := []uint64{l.consensus.Applied()} // the index that was applied at the last steps of membersEvery, the oldest first
	told := state.Events.Last()
	for {
		state, changed := l.consensus.State()
		told = l.logEvents(state, told)
		l.recordNoted(state)
		lease.Reset(l.decide(ctx, state))
		select {
		case <-ctx.Done():
			return
		case <-changed:
		case <-lease.C:
		case <-l.wake:
		case <-decide.C:
		case <-members.C:
			l.reseal(state)
			l.changeMembers(applied[0])
			applied = append(applied, l.consensus.Applied())
			applied = applied[max(0, len(applied)-settledAfter):]
		}
	}
}

// decide applies the leader's decisions to the replicated state. It returns when the next lease can expire.
func (l *leaderLoop) decide(ctx context.Context, state *fsm.State) (next time.Duration) {
	absentNodes := l.absentNodes()
	l.mu.Lock()
	decision := l.leader.Decide(clock.Now(), time.Now(), state)
	l.problems, next = decision.Problems, l.leader.Expires(clock.Now())
	// The loss of a node comes first, because it is the reason why its workers move.
	decision.Commands = append(l.leader.Departures(clock.Now(), time.Now(), state, absentNodes), decision.Commands...)
	for i, c := range decision.Commands {
		if p, ok := c.(*fsm.Place); ok {
			told := *p
			told.Why = l.leader.WhyMoved(clock.Now(), state, p)
			decision.Commands[i] = &told
		}
	}
	l.mu.Unlock()
	for _, c := range decision.Commands {
		if r, ok := c.(*fsm.Remove); ok {
			l.finish(ctx, state, r)
		}
		if p, ok := c.(*fsm.Place); ok {
			l.beginCommits(state, p)
		}
		err := l.consensus.Apply(c)
		switch {
		case err == nil || errors.As(err, new(*fsm.StaleError)): // the state has changed meanwhile, and the next decision is made from the new one
		case errors.As(err, new(*consensus.NotLeaderError)):
			return next
		default:
			l.log.Warn("a decision of the leader could not be carried out", "error", err)
		}
	}
	return next
}

// absentNodes returns what gossip and the log know about nodes that may be gone.
func (l *leaderLoop) absentNodes() leader.AbsentNodes {
	absent := leader.AbsentNodes{Reap: l.limits.Load().Reap, Stopped: map[string]bool{}, Left: map[string]bool{}}
	members, _ := l.gossip.Members()
	for _, m := range members {
		absent.Stopped[m.ID] = m.Status == gossip.Left
		absent.Left[m.ID] = m.Status == gossip.Left
	}
	servers, err := l.consensus.Servers()
	if err != nil {
		absent.Left = nil
	}
	for _, s := range servers {
		delete(absent.Left, s.ID) // a member of the log may be about to be started again
	}
	return absent
}

// settledAfter is how many steps of membersEvery a member may need to apply what the leader has applied: it reports every second,
// and the answer to a report may take another second.
const settledAfter = 4

// changeMembers makes one change towards the members that the log should have. settled is the index that the leader had applied
// settledAfter steps ago.
func (l *leaderLoop) changeMembers(settled uint64) {
	servers, err := l.consensus.Servers()
	if err != nil {
		return
	}
	var members []leader.Member
	for _, s := range servers {
		members = append(members, leader.Member(s))
	}
	candidates := l.candidates()
	change := leader.Voters(l.limits.Load().Voters, settled, members, candidates)
	if change == nil {
		return
	}
	m := change.Member
	what := "an agent becomes a member of the log"
	switch {
	case change.Remove:
		what, err = "an agent is no longer a member of the log", l.consensus.RemoveServer(m.ID)
	default:
		err = l.consensus.SetServer(consensus.Server(m))
	}
	if err != nil {
		l.log.Warn("the members of the log could not be changed", slog.String("id", m.ID), "error", err)
		return
	}
	l.log.Info(what, slog.String("id", m.ID), slog.String("address", m.Address), slog.Bool("votes", m.Voter && !change.Remove))
	state, _ := l.consensus.State()
	if e := voteEvent(state, change, members, candidates); e != nil {
		l.mu.Lock()
		l.note(*e)
		l.mu.Unlock()
	}
}

// deadAfter is how long an agent may be missing from gossip before another agent gets its vote.
const deadAfter = 10 * time.Second

// understands reports whether an agent can apply all commands in the log. An older agent would end when it reads a command that
// it does not know.
func (l *leaderLoop) understands(state *fsm.State, id string) bool {
	is := l.agentInfo(id)
	if is.Protocol == 0 || is.Protocol >= state.Protocol { // 0: the version is not known
		return true
	}
	if l.logLimit.Allow("outdated " + id) {
		l.log.Warn("an agent is too old to keep the cluster's log: upgrade it", slog.String("name", is.Name), slog.String("version", is.Version))
	}
	return false
}

// candidates returns the agents of the cluster that can keep its log. An agent that has left in order may be about to be started
// again. So may one that gossip has not heard of since this agent was started. Both are included, because other agents would lose
// their votes otherwise.
func (l *leaderLoop) candidates() (list []leader.Candidate) {
	state, _ := l.consensus.State()
	members, _ := l.gossip.Members()
	l.mu.Lock()
	defer l.mu.Unlock()
	met := map[string]bool{}
	for _, m := range members {
		met[m.ID] = true
		if state.Nodes[m.ID] == nil && m.ID != l.id || !l.understands(state, m.ID) {
			continue
		}
		r, _ := l.leader.Node(m.ID)
		list = append(list, leader.Candidate{
			ID: m.ID, Address: m.Meta.Address, Leader: m.ID == l.id, Applied: r.Applied, Broken: r.Broken != "",
			Alive: m.Status == gossip.Alive || time.Since(m.Since) < pace.Of(deadAfter),
		})
	}
	for id, n := range state.Nodes {
		if !met[id] && l.understands(state, id) {
			r, _ := l.leader.Node(id)
			list = append(list, leader.Candidate{ID: id, Address: n.Address, Applied: r.Applied, Broken: r.Broken != "", Alive: l.leader.Alive(clock.Now(), id)})
		}
	}
	return list
}

// ask answers a question of a worker.
func (l *leaderLoop) ask(q *message.Question) (*message.Answer, error) {
	arrived := clock.Now()
	if err := l.verify.wait(); err != nil {
		return nil, errNoLeader
	}
	state, _ := l.consensus.State()
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return nil, errNoLeader
	}
	before, _ := l.leader.Worker(q.Topology, q.Worker)
	a := l.leader.Ask(arrived, state, q)
	if q.Over || before.Life != q.Life || before.Progress != q.Progress {
		l.wakeUp()
	}
	return &a, nil
}

// running returns how many workers with a lease run on each node.
func (l *leaderLoop) running() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return nil
	}
	return l.leader.WorkersByNode()
}

// allDisks returns the disks of the nodes, by node id.
func (l *leaderLoop) allDisks(state *fsm.State) map[string]diskspace.Disk {
	l.mu.Lock()
	defer l.mu.Unlock()
	disks := map[string]diskspace.Disk{}
	if l.leader == nil {
		return disks
	}
	for id := range state.Nodes {
		r, _ := l.leader.Node(id)
		disks[id] = r.Disk
	}
	return disks
}

// alive reports whether a node has reported lately.
func (l *leaderLoop) alive(node string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leader != nil && l.leader.Alive(clock.Now(), node)
}

// report handles the report of an agent. It answers when the agent's orders change, and after message.HoldFor at the latest.
func (l *leaderLoop) report(ctx context.Context, r *message.Report) (*message.Orders, error) {
	arrived := clock.Now()
	state, changed := l.consensus.State()
	o, err := l.reported(arrived, state, r)
	limit := time.NewTimer(pace.Of(message.HoldFor))
	defer limit.Stop()
	for err == nil && o.Revision == r.Revision {
		select {
		case <-changed:
			state, changed = l.consensus.State()
			o, err = l.orders(state, r.Node.ID)
		case <-limit.C:
			return o, nil
		case <-ctx.Done():
			return o, nil
		}
	}
	return o, err
}

func (l *leaderLoop) orders(state *fsm.State, node string) (*message.Orders, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return nil, errNoLeader
	}
	o := l.leader.Orders(state, node)
	return &o, nil
}

func (l *leaderLoop) reported(arrived time.Duration, state *fsm.State, r *message.Report) (*message.Orders, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return nil, errNoLeader
	}
	if before, known := l.leader.Node(r.Node.ID); !known || !before.Same(r) {
		l.wakeUp()
	}
	l.note(l.leader.WorkerEvents(state, r)...)
	o := l.leader.Report(arrived, state, r)
	return &o, nil
}

func (l *leaderLoop) wakeUp() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// verifier asks the majority whether this agent still leads. Callers that come while a request is running share the next one.
type verifier struct {
	verify func() error

	mu      sync.Mutex // guards all below
	running bool
	next    *verification // for callers that come while a request is running; nil if there are none
}

type verification struct {
	done chan struct{}
	err  error
}

func newVerifier(verify func() error) *verifier { return &verifier{verify: verify} }

// wait returns nil if a majority has confirmed, since wait was called, that this agent leads.
func (v *verifier) wait() error {
	v.mu.Lock()
	if v.next == nil {
		v.next = &verification{done: make(chan struct{})}
	}
	mine := v.next
	if v.running {
		v.mu.Unlock()
		<-mine.done
		return mine.err
	}
	v.running = true
	for v.next != nil {
		current := v.next
		v.next = nil
		v.mu.Unlock()
		current.err = v.verify()
		close(current.done)
		v.mu.Lock()
	}
	v.running = false
	v.mu.Unlock()
	return mine.err
}
