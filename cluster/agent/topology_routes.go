package agent

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/leader"
	"github.com/gstorm/gstorm/cluster/statistics"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/monitor"
)

// getTopologies lists all topologies. With "all" in the query it includes those that have ended.
func (a *Agent) getTopologies(w http.ResponseWriter, r *http.Request) error {
	state, _ := a.consensus.State()
	list := []api.Topology{}
	for _, t := range state.Sorted() {
		list = append(list, a.leaderLoop.summary(state, t).Topology)
	}
	if r.URL.Query().Get("all") != "" {
		for _, e := range a.ended(state) {
			list = append(list, endedTopology(e))
		}
	}
	return a.answer(w, list)
}

// getTopology answers with all details of a topology.
func (a *Agent) getTopology(w http.ResponseWriter, r *http.Request) error {
	state, _ := a.consensus.State()
	t, err := state.Topology(r.PathValue("name"))
	if err != nil {
		if e, err := state.Past(r.PathValue("name")); err == nil {
			return a.answer(w, endedStatus(state, e))
		}
		return withKnownNames(err, state)
	}
	s := a.leaderLoop.summary(state, t)
	var links []api.Link
	s.Stats, links, s.Missing = a.sum(r.Context(), state, t)
	if r.URL.Query().Get("links") != "" {
		s.Links = links
	}
	return a.answer(w, s)
}

// withKnownNames adds the names of existing topologies to the error for an unknown name.
func withKnownNames(err error, state *fsm.State) error {
	var names []string
	for _, t := range state.Sorted() {
		names = append(names, t.Name)
	}
	message := err.Error() + "; no topology runs"
	if len(names) > 0 {
		message = err.Error() + ", but " + strings.Join(names[:min(len(names), 10)], ", ")
	}
	return &api.Error{Kind: api.NotFound, Message: message}
}

// sum adds up what the workers of a topology have counted. missing are the names of nodes that could not be asked.
func (a *Agent) sum(ctx context.Context, state *fsm.State, t *fsm.Topology) (sum stats.Snapshot, links []api.Link, missing []string) {
	parts, missing := a.parts(ctx, state, t.ID, t.Placement.Workers)
	sum = a.add(t, parts)
	for i := range parts {
		links = append(links, parts[i].Links...)
	}
	return sum, links, missing
}

// add adds up the counts of some workers of a topology.
func (a *Agent) add(t *fsm.Topology, parts []api.WorkerStats) stats.Snapshot {
	sum, err := sumOf(parts)
	if err != nil {
		a.log.Error("the counts of workers are invalid", "error", err)
	}
	sum.Topology = t.Name
	return sum
}

func sumOf(list []api.WorkerStats) (stats.Snapshot, error) {
	var parts []statistics.Part
	for _, s := range list {
		parts = append(parts, s.Part)
	}
	return statistics.Sum(parts)
}

// parts returns what the given workers of a topology, named by its id, have counted. missing are the names of nodes that could
// not be asked.
func (a *Agent) parts(ctx context.Context, state *fsm.State, topology string, workers []fsm.Worker) (parts []api.WorkerStats, missing []string) {
	var nodes []string
	for _, w := range workers {
		nodes = append(nodes, w.Node)
	}
	parts, _, missing = a.counted(ctx, state, topology, workers, nodes)
	return parts, missing
}

// counted is like parts, but asks the given nodes, and also returns what each node has counted over all lives of its workers.
func (a *Agent) counted(ctx context.Context, state *fsm.State, topology string, workers []fsm.Worker, nodes []string) (
	parts []api.WorkerStats, sums []monitor.NodeSums, missing []string,
) {
	var mu sync.Mutex // guards the results
	var asking sync.WaitGroup
	slices.Sort(nodes)
	for _, id := range slices.Compact(nodes) {
		node := state.Nodes[id]
		if node == nil {
			continue
		}
		asking.Go(func() {
			counts, err := a.countsOf(ctx, node, topology)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				missing = append(missing, node.Name)
				return
			}
			sums = append(sums, monitor.NodeSums{Node: id, Sums: counts.Sums})
			for _, s := range counts.Workers {
				// A node keeps the counts of workers that have been moved away for a while. They belong to other tasks by now.
				if slices.ContainsFunc(workers, func(w fsm.Worker) bool { return w.ID == s.Worker && w.Node == node.ID }) {
					s.Part.Worker, s.Part.Node = s.Worker, node.Name
					parts = append(parts, s)
				}
			}
		})
	}
	asking.Wait()
	slices.Sort(missing)
	slices.SortFunc(parts, func(a, b api.WorkerStats) int { return cmp.Compare(a.Worker, b.Worker) })
	return parts, sums, missing
}

// askNodes is how long other agents may take to answer.
const askNodes = 2 * time.Second

func (a *Agent) countsOf(ctx context.Context, node *fsm.Node, topology string) (api.NodeCounts, error) {
	if node.ID == a.id {
		return a.nodeCounts(topology), nil
	}
	ctx, cancel := context.WithTimeout(ctx, askNodes)
	defer cancel()
	return a.at(node.Address).NodeCounts(ctx, topology)
}

// postTopology takes a submission.
func (a *Agent) postTopology(w http.ResponseWriter, r *http.Request) error {
	var s api.Submission
	if err := read(r, &s); err != nil {
		return err
	}
	if err := a.check(r.Context(), s.Name, &s.Source); err != nil {
		return err
	}
	status := fsm.Active
	if s.Inactive {
		status = fsm.Inactive
	}
	s.By = by(r.Context(), s.By)
	state, _ := a.consensus.State()
	if err := a.apply(s.By, &fsm.Submit{
		Name: s.Name, Source: s.Source, At: time.Now().UTC(), By: s.By, Status: status, Version: state.NextVersion(s.Name),
	}); err != nil {
		return err
	}
	state, _ = a.consensus.State()
	t, err := state.Topology(s.Name)
	if err != nil {
		return err
	}
	return a.answer(w, a.leaderLoop.summary(state, t).Topology)
}

// check returns an error if a topology can't run. It copies the topology's bundle to all agents that keep the log.
func (a *Agent) check(ctx context.Context, name string, source *fsm.Source) error {
	if err := a.checkSource(name, source); err != nil {
		return err
	}
	hash := blob.Hash(source.Bundle)
	if err := a.node.fetch(ctx, hash); err != nil {
		return err
	}
	return a.node.spread(ctx, hash)
}

// checkSource returns an error if a topology can't run. The cluster does not need to have its bundle.
func (a *Agent) checkSource(name string, source *fsm.Source) error {
	invalid := func(format string, args ...any) error {
		return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf(format, args...)}
	}
	switch {
	case name == "":
		return invalid("the topology has no name")
	case !blob.Hash(source.Bundle).Valid():
		return invalid("%q is not the hash of a bundle", source.Bundle)
	}
	described, err := gstorm.ReadTopology(bytes.NewReader(source.Description))
	if err != nil {
		return invalid("the topology's description can't be read: %v", err)
	}
	described.Name = name
	if errs := described.Validate(a.options.Builtins).Errors(); len(errs) > 0 {
		return invalid("%v", errs)
	}
	t := &fsm.Topology{Name: name, ID: name + "-1", Source: *source}
	if err := fsm.CheckID(t.ID); err != nil {
		return invalid("%v", err)
	}
	planned, err := control.Plan(t)
	if err != nil {
		return invalid("%v", err)
	}
	return a.checkSecrets(planned)
}

// changeTopology upgrades or rolls back a topology. The other actions are operations.
func (a *Agent) changeTopology(w http.ResponseWriter, r *http.Request) error {
	var c api.Change
	if err := read(r, &c); err != nil {
		return err
	}
	if err := a.change(r.Context(), r.PathValue("name"), r.PathValue("action"), &c); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// change carries out an action on a topology.
func (a *Agent) change(ctx context.Context, name, action string, c *api.Change) error {
	c.By = by(ctx, c.By)
	state, _ := a.consensus.State()
	t, err := state.Topology(name)
	if err != nil && action == "rollback" && len(state.VersionsOf(name)) > 0 {
		return a.resubmit(ctx, state, name, c)
	}
	if err != nil {
		return withKnownNames(err, state)
	}
	now := time.Now().UTC()
	until := now.Add(wait(t, c.Wait))
	var command fsm.Command
	switch action {
	case "kill":
		command = &fsm.Kill{Name: name, Until: until, Ending: fsm.Ending{How: fsm.ByKill, By: c.By}}
	case "activate":
		command = &fsm.SetStatus{Name: name, Status: fsm.Active}
	case "deactivate":
		command = &fsm.SetStatus{Name: name, Status: fsm.Inactive}
	case "rebalance":
		if err := checkRebalance(t, c); err != nil {
			return err
		}
		command = &fsm.Rebalance{Name: name, Workers: c.Workers, Parallelism: c.Parallelism, Until: until}
	case "upgrade":
		if c.Source == nil {
			return &api.Error{Kind: api.Invalid, Message: "an upgrade needs a source"}
		}
		if err := a.check(ctx, name, c.Source); err != nil {
			return err
		}
		command = &fsm.Upgrade{Name: name, Source: *c.Source, Until: until, At: now, By: c.By}
	case "rollback":
		if c.To != 0 {
			source, err := a.versionSource(ctx, state, name, c.To)
			if err != nil {
				return err
			}
			command = &fsm.Upgrade{Name: name, Source: *source, Until: until, At: now, By: c.By, Again: c.To}
			break
		}
		command = &fsm.Rollback{Name: name, Until: until, At: now, By: c.By, TakeBack: c.TakeBack}
	default:
		return &api.Error{Kind: api.NotFound, Message: fmt.Sprintf("there is no action %q for a topology", action)}
	}
	return a.apply(c.By, command)
}

// wait returns how long a topology may take to finish its tuples before it is stopped. If seconds is negative, this is the
// message timeout, as in Storm.
func wait(t *fsm.Topology, seconds float64) time.Duration {
	if seconds >= 0 {
		return time.Duration(seconds * float64(time.Second))
	}
	if p, err := control.Plan(t); err == nil {
		if d, ok, err := p.Config.Seconds(gstorm.TopologyMessageTimeout); err == nil && ok {
			return d
		}
	}
	return 30 * time.Second
}

func checkRebalance(t *fsm.Topology, c *api.Change) error {
	p, err := control.Plan(t)
	if err != nil {
		return err
	}
	if c.Workers < 0 || c.Workers == 0 && len(c.Parallelism) == 0 {
		return &api.Error{Kind: api.Invalid, Message: "a rebalance needs a number of workers (above 0), or a number of tasks for some component"}
	}
	for id, n := range c.Parallelism {
		if p.Component(id) == nil {
			var ids []string
			for i := range p.Components {
				ids = append(ids, p.Components[i].ID)
			}
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("topology %q has no component %s", t.Name, nearest(id, ids))}
		}
		if n < 1 {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("component %q can't have %d tasks", id, n)}
		}
		if of := p.Component(id).ReadsStateOf(); of != "" {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("component %q has as many tasks as %q, whose state it reads: change those", id, of)}
		}
	}
	return nil
}

// summary returns everything that is known about a topology except its counts.
func (l *leaderLoop) summary(state *fsm.State, t *fsm.Topology) api.TopologyStatus {
	s := api.TopologyStatus{
		Topology: api.Topology{
			Name: t.Name, ID: t.ID, Status: t.Status, Version: t.Version, Submitted: t.Submitted, By: t.By, Workers: len(t.Placement.Workers),
		},
		Bundle: t.Source.Bundle, File: t.Source.File,
	}
	if p, err := l.plans.of(t); err == nil {
		s.Tasks, s.Components = len(p.Tasks), len(p.Components)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	s.Problems = slices.Clone(l.problems[t.Name])
	if l.leader == nil {
		return s
	}
	ready, up := 0, 0 // number of workers, and of tasks
	for _, w := range t.Placement.Workers {
		entry := api.Worker{ID: w.ID, Node: w.Node, Tasks: w.Tasks}
		if n := state.Nodes[w.Node]; n != nil {
			entry.NodeName = n.Name
		}
		if q, ok := l.leader.Worker(t.ID, w.ID); ok {
			entry.Running, entry.Ready, entry.PID, entry.Address = true, q.Ready, q.PID, q.Address
			s.Running++
			if q.Ready {
				ready++
				up += len(w.Tasks)
			} else {
				up += q.Up
			}
		}
		report, _ := l.leader.Node(w.Node)
		for _, r := range report.Workers {
			if r.Topology == t.ID && r.Worker == w.ID {
				entry.Restarts, entry.Doing, entry.Problem, entry.Stuck = r.Restarts, r.Doing, r.Problem, r.Stuck && l.leader.Last(clock.Now(), state, t, w.ID)
				if r.LostLines > 0 {
					s.Problems = append(s.Problems, fmt.Sprintf("worker %d at %s: %d lines of its log could not be written", w.ID, entry.NodeName, r.LostLines))
				}
				if entry.Problem != "" && !entry.Running {
					s.Problems = append(s.Problems, fmt.Sprintf("worker %d at %s: %s", w.ID, entry.NodeName, entry.Problem))
				}
			}
		}
		s.Nodes = append(s.Nodes, entry)
	}
	s.Problems = append(s.Problems, l.disks(state, t)...)
	s.Problems = append(s.Problems, avoided(state, l.leader.Avoided(clock.Now(), t))...)
	s.State = describe(t, &s, ready, up)
	return s
}

// disks returns a message for each of a topology's nodes whose disk is full or nearly full. l.mu is held.
func (l *leaderLoop) disks(state *fsm.State, t *fsm.Topology) (problems []string) {
	seen := map[string]bool{}
	for _, w := range t.Placement.Workers {
		r, known := l.leader.Node(w.Node)
		if !known || !r.Disk.Low() || seen[w.Node] || state.Nodes[w.Node] == nil {
			continue
		}
		seen[w.Node] = true
		how := "will soon be full"
		if r.Disk.Full() {
			how = "is full"
		}
		problems = append(problems, fmt.Sprintf("the disk of %s %s: %s are free", state.Nodes[w.Node].Name, how, r.Disk))
	}
	return problems
}

// avoided returns a message for each node that a topology avoids, with the reason.
func avoided(state *fsm.State, list []leader.Avoided) (problems []string) {
	for _, a := range list {
		name := a.Node
		if n := state.Nodes[a.Node]; n != nil {
			name = n.Name
		}
		if a.Stays != 0 {
			problems = append(problems, fmt.Sprintf("worker %d can't start at %s, and no other node can take it: the node tries again until it starts", a.Stays, name))
			continue
		}
		problems = append(problems, fmt.Sprintf("%s is avoided for another %s, because a worker could not start there: %s", name, roundUp(a.For), a.Why))
	}
	return problems
}

// roundUp formats a duration in full minutes, or in full seconds if it is at most a minute.
func roundUp(d time.Duration) string {
	if d > time.Minute {
		return fmt.Sprintf("%d min", (d+time.Minute-1)/time.Minute)
	}
	return fmt.Sprintf("%d s", (d+time.Second-1)/time.Second)
}

// describe returns the state of a topology in words. ready is how many of its workers are ready, up how many of its tasks.
func describe(t *fsm.Topology, s *api.TopologyStatus, ready, up int) string {
	switch {
	case t.Status == fsm.Killed && s.Workers == 0:
		return "ended"
	case t.Status == fsm.Killed:
		return "ending"
	case t.Resting():
		return "finishing its tuples before it restarts with other tasks or another program"
	case s.Workers == 0:
		return "waiting to be placed"
	case ready < s.Workers && up > 0:
		return fmt.Sprintf("starting, %d of %d tasks are ready", up, s.Tasks)
	case ready < s.Workers:
		return fmt.Sprintf("starting, %d of %d workers are ready", ready, s.Workers)
	case t.Status == fsm.Inactive:
		return "inactive"
	}
	return "running"
}

// getMembers lists the agents.
func (a *Agent) getMembers(w http.ResponseWriter, _ *http.Request) error {
	state, _ := a.consensus.State()
	return a.answer(w, a.members(state))
}

// members returns the agents, with what the state knows about their nodes.
func (a *Agent) members(state *fsm.State) api.Members {
	workers := map[string]int{}
	for _, t := range state.Topologies {
		for _, w := range t.Placement.Workers {
			workers[w.Node]++
		}
	}
	running, disks := a.leaderLoop.running(), a.leaderLoop.allDisks(state)
	m := api.Members{Cluster: a.options.Cluster, Members: slices.DeleteFunc(a.roster(), func(m api.Member) bool {
		return m.Status != string(gossip.Alive) && state.Nodes[m.ID] == nil // the cluster has removed the node, but gossip still remembers it
	})}
	known := map[string]bool{}
	for i := range m.Members {
		entry := &m.Members[i]
		known[entry.ID] = true
		entry.Workers, entry.Running = workers[entry.ID], running[entry.ID]
		entry.Disk = disks[entry.ID]
		if n := state.Nodes[entry.ID]; n != nil {
			entry.Slots, entry.Tags, entry.Draining = n.Slots, n.Tags, n.Draining
		}
	}
	for id, n := range state.Nodes { // nodes that gossip has forgotten, or has not heard of yet
		if !known[id] {
			m.Members = append(m.Members, api.Member{
				ID: id, Name: n.Name, Address: n.Address, Status: string(gossip.Failed), Since: n.Lost, Version: n.Version, Slots: n.Slots,
				Workers: workers[id], Running: running[id], Tags: n.Tags, Draining: n.Draining,
			})
		}
	}
	slices.SortFunc(m.Members, func(x, y api.Member) int { return strings.Compare(x.Name+" "+x.ID, y.Name+" "+y.ID) })
	return m
}

// nodeID finds a node by its id or name.
func nodeID(state *fsm.State, name string) (string, error) {
	if state.Nodes[name] != nil {
		return name, nil
	}
	var found []string
	for id, n := range state.Nodes {
		if n.Name == name {
			found = append(found, id)
		}
	}
	switch len(found) {
	case 0:
		return "", &fsm.NotFoundError{Kind: "node", Name: name}
	case 1:
		return found[0], nil
	}
	slices.Sort(found)
	return "", &fsm.ConflictError{Reason: fmt.Sprintf("several nodes are called %q: name one by its id: %s", name, strings.Join(found, ", "))}
}

// drainNode starts or stops moving the workers of a node to other nodes.
func (a *Agent) drainNode(w http.ResponseWriter, r *http.Request) error {
	var d api.Drain
	if err := read(r, &d); err != nil {
		return err
	}
	state, _ := a.consensus.State()
	id, err := nodeID(state, r.PathValue("node"))
	if err != nil {
		return err
	}
	if err := a.apply(by(r.Context(), ""), &fsm.DrainNode{ID: id, Draining: d.Draining}); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}

// removeNode removes a node that will not come back. A running agent would add its node again at once, so that is an error.
func (a *Agent) removeNode(w http.ResponseWriter, r *http.Request) error {
	state, _ := a.consensus.State()
	id, err := nodeID(state, r.PathValue("node"))
	if err != nil {
		return err
	}
	if a.leaderLoop.alive(id) {
		return &fsm.ConflictError{Reason: fmt.Sprintf("the agent of node %q is running: stop it before you remove the node", state.Nodes[id].Name)}
	}
	if err := a.apply(by(r.Context(), ""), &fsm.RemoveNode{ID: id}); err != nil {
		return err
	}
	w.WriteHeader(http.StatusNoContent)
	return nil
}
