package agent

import (
	"context"
	"crypto/tls"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/internal/observe/events"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/monitor"
	"github.com/gstorm/gstorm/ui"
	"github.com/gstorm/gstorm/ui/storm"
)

// page is the cluster as packages monitor and ui show it. It implements monitor.Source. Every agent has one, but requests go to the
// leader, because only the leader collects counts. A new leader asks all agents for the history that they have kept (history.go).
type page struct {
	*Agent
	monitor *monitor.Monitor
	server  *ui.Server

	mu   sync.Mutex // guards seen
	seen map[placed]time.Time
}

// placed identifies a node where a topology has workers, or had some.
type placed struct{ topology, node string }

// idleInterval is how often the counts of a topology are collected while nobody looks at it.
const idleInterval = 10 * time.Second

func newPage(a *Agent) *page {
	p := &page{Agent: a, seen: map[placed]time.Time{}}
	p.monitor = monitor.New(monitor.Options{
		Source: p, Logger: a.log, Every: idleInterval, Past: p.history, Restart: p.restart, Restarted: p.restarted, LogLevels: p, Ended: p.endedTopology, Marks: p.marks,
	})
	p.server = ui.New(ui.Options{Monitor: p.monitor, Logger: a.log, RoleOf: func(r *http.Request) string { return r.Header.Get(roleHeader) }})
	return p
}

// routes returns the routes of the web page and of Storm's REST, or none if they are disabled.
func (p *page) routes() map[string]route {
	if !p.options.UI {
		return nil
	}
	all := p.mounted(p.server.Routes())
	maps.Copy(all, p.mounted(storm.Routes(p.server, p.monitor)))
	return all
}

// mounted returns routes of package ui as routes of an agent.
func (p *page) mounted(routes map[string]ui.Route) map[string]route {
	all := map[string]route{}
	for pattern, to := range routes {
		all[pattern] = route{role: to.Role, leader: to.Role != "", page: true, handle: func(w http.ResponseWriter, r *http.Request) error {
			to.Handler.ServeHTTP(w, r)
			return nil
		}}
	}
	return all
}

// roleHeader tells the leader which role the sender of a forwarded request has, so that the page offers only what that role may
// do. It is no access check: the agent that got the request has made that. The header is accepted only from members of the
// cluster.
const roleHeader = "Gstorm-Role"

// roleOf returns the role of the sender of a request.
func (a *Agent) roleOf(r *http.Request, state *tls.ConnectionState) string {
	check := a.options.Security.Check
	if check == nil {
		check = func(*http.Request, *tls.ConnectionState, string) error { return nil }
	}
	if told := r.Header.Get(roleHeader); slices.Contains([]string{Read, Operate, Admin}, told) && check(r, state, Internal) == nil {
		return told
	}
	for _, role := range []string{Admin, Operate} {
		if check(r, state, role) == nil {
			return role
		}
	}
	return Read
}

// Look implements monitor.Source.
func (p *page) Look() *monitor.Cluster {
	state, _ := p.consensus.State()
	c := &monitor.Cluster{Kind: monitor.ClusterKind, Name: p.options.Cluster, Version: p.options.Version, Started: p.began}
	for _, m := range p.members(state).Members {
		level := ""
		switch {
		case m.Disk.Full():
			level = "full"
		case m.Disk.Low():
			level = "low"
		}
		c.Nodes = append(c.Nodes, monitor.Node{
			Disk: m.Disk.String(), DiskLevel: level,
			ID: m.ID, Name: m.Name, Address: m.Address, Status: m.Status, Since: m.Since, Version: m.Version, Role: m.Role, Slots: m.Slots,
			Workers: m.Workers, Tags: m.Tags, Draining: m.Draining,
		})
	}
	for _, t := range state.Sorted() {
		c.Topologies = append(c.Topologies, p.topology(state, t))
	}
	if ended := p.ended(state); len(ended) > 0 {
		c.LastEnded = ended[len(ended)-1].ID
	}
	return c
}

func (p *page) topology(state *fsm.State, t *fsm.Topology) monitor.Topology {
	s := p.leaderLoop.summary(state, t)
	v := monitor.Topology{
		Name: s.Name, ID: s.ID, Status: string(s.Status), State: s.State, Version: s.Version, Submitted: s.Submitted, By: s.By, File: s.File, Bundle: s.Bundle,
		Problems: s.Problems,
	}
	if planned, err := p.plans.of(t); err == nil {
		v.Plan = planned
	}
	switch t.Status {
	case fsm.Active:
		v.Actions = []string{monitor.Deactivate, monitor.Rebalance, monitor.Kill}
	case fsm.Inactive:
		v.Actions = []string{monitor.Activate, monitor.Rebalance, monitor.Kill}
	}
	if len(v.Actions) > 0 {
		v.Actions = append(v.Actions, monitor.LogLevel)
	}
	if len(v.Actions) > 0 && !t.Resting() {
		v.Actions = append(v.Actions, monitor.Restart)
	}
	for _, w := range s.Nodes {
		v.Workers = append(v.Workers, monitor.Worker{
			ID: w.ID, Node: w.Node, NodeName: w.NodeName, Address: w.Address, PID: w.PID, Tasks: len(w.Tasks), Running: w.Running, Restarts: w.Restarts,
			Doing: w.Doing, Problem: w.Problem, TaskIDs: w.Tasks,
		})
	}
	return v
}

// marked are the kinds of events that explain changes of a topology's numbers.
var marked = []string{
	events.Submit, events.Activate, events.Deactivate, events.Rebalance, events.Upgrade, events.Rollback, events.Restart, events.Place, events.WorkerRestart,
}

// marks implements monitor.Options.Marks. The loss of a node shows in the event that moves its workers.
func (p *page) marks(t *monitor.Topology, since time.Time) (list []monitor.Mark) {
	state, _ := p.consensus.State()
	q := events.Query{Topology: t.Name, Kinds: marked, Since: since, Last: events.Most}
	for _, e := range q.Of(state.Events) {
		message := e.Message
		if e.By != "" {
			message = "by " + e.By + ": " + message
		}
		list = append(list, monitor.Mark{At: e.At, Kind: e.Kind, Message: message})
	}
	return list
}

// endedTopology implements monitor.Options.Ended.
func (p *page) endedTopology(name string) (*monitor.Topology, *stats.Snapshot) {
	state, _ := p.consensus.State()
	for _, e := range slices.Backward(p.ended(state)) {
		if e.Name != name && e.ID != name {
			continue
		}
		t := &monitor.Topology{
			Name: e.Name, ID: e.ID, Status: monitor.Ended, State: string(e.Ending.How), Reason: e.Ending.Why, Version: e.Version, Submitted: e.Submitted, By: e.By,
			End: &monitor.End{At: e.At, How: string(e.Ending.How), By: e.Ending.By, Why: e.Ending.Why},
		}
		if e.Trees != nil {
			t.End.Loss = e.Trees.Loss
		}
		if v := versionOf(state, e); v != nil {
			t.File, t.Bundle = v.Source.File, v.Source.Bundle
			t.Plan = p.endedPlan(e, v)
		}
		return t, e.Final
	}
	return nil, nil
}

// endedPlan returns the plan of an ended topology, or nil if it can't be made.
func (p *page) endedPlan(e *fsm.Ended, v *fsm.Version) *plan.Plan {
	t := &fsm.Topology{Name: e.Name, ID: e.ID, Version: e.Version, Source: v.Source, Parallelism: map[string]int{}}
	if e.Final != nil {
		for i := range e.Final.Components {
			if c := &e.Final.Components[i]; c.Tasks > 0 { // as rebalances have left it
				t.Parallelism[c.ID] = c.Tasks
			}
		}
	}
	planned, err := p.plans.of(t)
	if err != nil {
		return nil
	}
	return planned
}

// Counts implements monitor.Source.
func (p *page) Counts(ctx context.Context, t *monitor.Topology) (stats.Snapshot, []monitor.NodeSums, []string) {
	state, _ := p.consensus.State()
	found, err := state.ByID(t.ID)
	if err != nil { // the topology has just ended
		return stats.Snapshot{}, nil, nil
	}
	workers := found.Placement.Workers
	if len(workers) == 0 && found.Status == fsm.Killed {
		workers = found.Placement.Last
	}
	parts, sums, missing := p.counted(ctx, state, t.ID, workers, p.recentNodes(found))
	return p.add(found, parts), sums, missing
}

// recentNodes returns the nodes with workers of a topology, and those that had some within keepCounts. The latter may have
// counts that are not collected yet.
func (p *page) recentNodes(t *fsm.Topology) (nodes []string) {
	now := time.Now()
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range t.Placement.Workers {
		p.seen[placed{t.ID, w.Node}] = now
	}
	for at, last := range p.seen {
		if now.Sub(last) > keepCounts {
			delete(p.seen, at)
		} else if at.topology == t.ID {
			nodes = append(nodes, at.node)
		}
	}
	return nodes
}

// Change implements monitor.Source.
func (p *page) Change(ctx context.Context, t *monitor.Topology, action string, c monitor.Change) error {
	return pageError(p.change(ctx, t.Name, action, &api.Change{Wait: c.Wait, Workers: c.Workers, Parallelism: c.Parallelism, By: c.By}))
}

// plans caches the plans of topologies.
type plans struct {
	mu   sync.Mutex // guards made
	made map[planKey]*plan.Plan
}

// planKey identifies a plan. The shape changes with everything else that a plan depends on.
type planKey struct {
	topology string
	version  int
	shape    uint64
	workers  int
}

// maxPlans is how many plans are cached.
const maxPlans = 1000

func (p *plans) of(t *fsm.Topology) (*plan.Plan, error) {
	key := planKey{t.ID, t.Version, t.Shape, t.Workers}
	p.mu.Lock()
	defer p.mu.Unlock()
	if known := p.made[key]; known != nil {
		return known, nil
	}
	made, err := control.Plan(t)
	if err != nil {
		return nil, err
	}
	if p.made == nil || len(p.made) >= maxPlans {
		p.made = map[planKey]*plan.Plan{}
	}
	p.made[key] = made
	return made, nil
}
