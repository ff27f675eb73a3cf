// Package leading does the leader's work while this agent leads: it applies the decisions of package leader to the replicated log,
// answers agents and workers, chooses the voters, and records events.
package leading

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/reports"
	"github.com/gstorm/gstorm/cluster/agent/internal/vault"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/internal/replicas"
	"github.com/gstorm/gstorm/cluster/leader"
	"github.com/gstorm/gstorm/cluster/schedule"
	"github.com/gstorm/gstorm/internal/observe/events"
	"github.com/gstorm/gstorm/internal/service/alerting"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/monitor"
)

// Loop does the leader's work while this agent is the leader.
type Loop struct {
	member  *member.Member
	reports *reports.Reports
	vault   *vault.Vault
	monitor *monitor.Monitor // set by Run, and used only by its goroutines
	ui      bool
	// Webhooks get the alerts while this agent leads. It is set before Run.
	Webhooks []*alerting.Webhook

	wake   chan struct{} // holds one value when there may be something to decide
	verify *verifier

	mu       sync.Mutex // guards all below
	leader   *leader.Leader
	mover    replicas.Mover
	problems map[string][]string       // by topology, as the last decision found them
	lacks    map[string]*schedule.Lack // the same
	staying  []string                  // control.Decision.Staying of the last decision
	blocked  map[string]string         // why transitions have failed, by topology
	noted    []events.Event            // events that are not in the log yet
}

// New returns the loop of a member whose log is open. With ui the leader collects counts all the time, for the web UI.
func New(me *member.Member, rs *reports.Reports, vt *vault.Vault, ui bool) *Loop {
	return &Loop{member: me, reports: rs, vault: vt, ui: ui, wake: make(chan struct{}, 1), verify: newVerifier(me.Consensus.Verify)}
}

// Routes returns the routes of this package, by pattern.
func (l *Loop) Routes() map[string]web.Route {
	return map[string]web.Route{
		"GET /v1/members":                  {Role: web.Read, Leader: true, Handle: l.getMembers},
		"POST /v1/nodes/{node}/drain":      {Role: web.Admin, Leader: true, Handle: l.drainNode},
		"GET /v1/nodes/{node}/handover":    {Role: web.Read, Leader: true, Handle: l.getHandover},
		"GET /v1/internal/handover/{node}": {Role: web.Internal, Leader: true, Handle: l.getHandover},
		"DELETE /v1/nodes/{node}":          {Role: web.Admin, Leader: true, Handle: l.removeNode},
		"POST /v1/internal/ask":            {Role: web.Internal, Leader: true, Handle: l.postQuestion},
		"POST /v1/internal/report":         {Role: web.Internal, Leader: true, Handle: l.postReport},
		"GET /v1/internal/topologies/{id}": {Role: web.Internal, Leader: true, Handle: l.getOrdered},
		"GET /v1/internal/commits/{id}":    {Role: web.Internal, Leader: true, Handle: l.getStateOf},
	}
}

// Run does the leader's work whenever this agent is elected, until ctx ends. It runs m during each term. m is not an argument of New,
// because it reads from the loop.
func (l *Loop) Run(ctx context.Context, m *monitor.Monitor) error {
	l.monitor = m
	for {
		select {
		case <-ctx.Done():
			return nil
		case leads := <-l.member.Consensus.Leading():
			if !leads {
				continue
			}
		}
		if l.term(ctx); ctx.Err() != nil {
			l.handOver()
			return nil
		}
		l.member.Log.Info("this agent no longer leads the cluster")
	}
}

// term leads until another agent does, or ctx ends.
func (l *Loop) term(ctx context.Context) {
	lead, end := context.WithCancel(ctx)
	var leading sync.WaitGroup
	defer leading.Wait()
	defer end()
	leading.Go(func() { l.lead(lead) })
	for {
		select {
		case <-ctx.Done():
			return
		case leads := <-l.member.Consensus.Leading():
			if !leads {
				return
			}
		}
	}
}

// TookOver reports whether this agent leads and has applied what was decided before its election. Until then, an agent that has just started may
// know of no topology.
func (l *Loop) TookOver() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leader != nil
}

// handOver makes another voter the leader, if there is one, because this agent is about to end.
func (l *Loop) handOver() {
	servers, err := l.member.Consensus.Servers()
	if _, self := l.member.LeaderAddress(); err != nil || !self {
		return
	}
	voters := 0
	for _, s := range servers {
		if s.Voter {
			voters++
		}
	}
	if voters > 1 {
		if err := l.member.Consensus.HandOver(); err != nil {
			l.member.Log.Info("the leadership could not be handed over; a new leader will be elected", "error", err)
		}
	}
}

// How often the leader decides, and how often it looks at the members of the log.
const (
	decideEvery  = 500 * time.Millisecond
	membersEvery = time.Second
)

// lead does the leader's work for one term.
func (l *Loop) lead(ctx context.Context) {
	for {
		err := l.member.Consensus.Barrier()
		if err == nil {
			break
		}
		if ctx.Err() != nil || errors.As(err, new(*consensus.NotLeaderError)) {
			return
		}
	}
	state, _ := l.member.Consensus.State()
	l.mu.Lock()
	l.leader, l.problems, l.lacks = leader.New(clock.Now(), l.member.Consensus.Term(), state), nil, nil
	l.mover, l.staying = replicas.Mover{}, nil
	l.note(l.leads(state))
	l.mu.Unlock()
	l.member.Log.Info("this agent leads the cluster")
	defer func() {
		l.mu.Lock()
		l.leader = nil
		l.logLost(l.noted)
		l.noted = nil
		l.mu.Unlock()
	}()
	var showing sync.WaitGroup
	defer showing.Wait()
	showing.Go(func() { l.monitor.RunRestarts(ctx) })
	showing.Go(func() { l.moveReplicas(ctx) })
	showing.Go(func() { l.autoscale(ctx) })
	showing.Go(func() { l.alert(ctx) })
	if l.ui {
		showing.Go(func() { l.monitor.Run(ctx) })
	}
	decide := time.NewTicker(pace.Of(decideEvery))
	defer decide.Stop()
	lease := time.NewTimer(decideEvery) // the tasks of a lost machine wait for the end of its leases
	defer lease.Stop()
	members := time.NewTicker(pace.Of(membersEvery))
	defer members.Stop()
	applied := []uint64{l.member.Consensus.Applied()} // the index that was applied at the last steps of membersEvery, the oldest first
	told := state.Events.Last()
	for {
		state, changed := l.member.Consensus.State()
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
			l.vault.Reseal(state)
			l.changeMembers(applied[0])
			applied = append(applied, l.member.Consensus.Applied())
			applied = applied[max(0, len(applied)-settledAfter):]
		}
	}
}

// decide applies the leader's decisions to the replicated state. It returns when the next lease can expire.
func (l *Loop) decide(ctx context.Context, state *fsm.State) (next time.Duration) {
	absentNodes := l.absentNodes()
	l.mu.Lock()
	decision := l.leader.Decide(clock.Now(), time.Now(), state)
	l.problems, l.lacks, next = decision.Problems, decision.Lacks, l.leader.Expires(clock.Now())
	l.staying = decision.Staying
	// The loss of a node comes first, because it is the reason why its workers move.
	decision.Commands = append(l.leader.Departures(clock.Now(), time.Now(), state, absentNodes), decision.Commands...)
	l.mu.Unlock()
	for _, c := range decision.Commands {
		if r, ok := c.(*fsm.Remove); ok {
			l.finish(ctx, state, r)
		}
		if p, ok := c.(*fsm.Place); ok {
			l.beginCommits(state, p)
			c = l.explained(state, p)
		}
		if m, ok := c.(*fsm.Move); ok {
			c = l.understoodMove(state, m, decision.Abrupt[m.Name])
		}
		err := l.member.Consensus.Apply(c)
		switch {
		case err == nil || errors.As(err, new(*fsm.StaleError)): // the state has changed meanwhile, and the next decision is made from the new one
		case errors.As(err, new(*consensus.NotLeaderError)):
			return next
		default:
			l.member.Log.Warn("a decision of the leader could not be carried out", "error", err)
		}
	}
	return next
}

// explained returns a placement with the reason why workers move.
func (l *Loop) explained(state *fsm.State, p *fsm.Place) *fsm.Place {
	l.mu.Lock()
	defer l.mu.Unlock()
	told := *p
	told.Why = l.leader.WhyMoved(clock.Now(), state, p)
	return &told
}

// understoodMove returns m. While agents are too old for it, it returns the abrupt placement, with an event that says so.
func (l *Loop) understoodMove(state *fsm.State, m *fsm.Move, abrupt *fsm.Place) fsm.Command {
	outdated, ok := errors.AsType[*consensus.OutdatedError](l.member.Consensus.Understood(m))
	if !ok {
		return m
	}
	message := "it restarts from its last checkpoint without a graceful stop, because " + outdated.Error()
	return &fsm.Entry{Command: l.explained(state, abrupt), Events: []events.Event{{Kind: events.Place, Topology: m.Name, Message: message}}}
}

func (l *Loop) wakeUp() {
	select {
	case l.wake <- struct{}{}:
	default:
	}
}

// beginCommits has the workers of a topology make commits, if it keeps state, and if they are about to begin with a new shape. All workers of a
// shape have to do the same.
func (l *Loop) beginCommits(state *fsm.State, p *fsm.Place) {
	t := state.Topologies[p.Name]
	if t == nil || len(p.Workers) == 0 || p.Shape == t.Placement.Shape || state.Commits[t.ID] != nil {
		return
	}
	if plan, err := l.member.Plans.Of(t); err != nil || !plan.Commits() {
		return
	}
	c := &fsm.Commit{Topology: t.ID, Shape: p.Shape}
	err := l.member.Outdated(c)
	if err == nil {
		err = l.member.Consensus.Apply(c)
	}
	if err != nil {
		l.member.Log.Warn("the state of a topology lasts only as long as its workers; gstorm upgrade begins to keep it", slog.String("topology", t.Name), "error", err)
	}
}
