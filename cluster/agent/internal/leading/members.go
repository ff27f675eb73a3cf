package leading

import (
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/cluster/leader"
	"github.com/gstorm/gstorm/internal/sys/clock"
	"github.com/gstorm/gstorm/internal/sys/diskspace"
	"github.com/gstorm/gstorm/internal/sys/pace"
)

// absentNodes returns what gossip and the log know about nodes that may be gone.
func (l *Loop) absentNodes() leader.AbsentNodes {
	absent := leader.AbsentNodes{Reap: l.member.Limits().Reap, Stopped: map[string]bool{}, Left: map[string]bool{}}
	members, _ := l.member.Gossip.Members()
	for _, m := range members {
		absent.Stopped[m.ID] = m.Status == gossip.Left
		absent.Left[m.ID] = m.Status == gossip.Left
	}
	servers, err := l.member.Consensus.Servers()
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
func (l *Loop) changeMembers(settled uint64) {
	servers, err := l.member.Consensus.Servers()
	if err != nil {
		return
	}
	var members []leader.Member
	for _, s := range servers {
		members = append(members, leader.Member(s))
	}
	candidates := l.candidates()
	change := leader.Voters(l.member.Limits().Voters, settled, members, candidates)
	if change == nil {
		return
	}
	m := change.Member
	what := "an agent becomes a member of the log"
	switch {
	case change.Remove:
		what, err = "an agent is no longer a member of the log", l.member.Consensus.RemoveServer(m.ID)
	default:
		err = l.member.Consensus.SetServer(consensus.Server(m))
	}
	if err != nil {
		l.member.Log.Warn("the members of the log could not be changed", slog.String("id", m.ID), "error", err)
		return
	}
	l.member.Log.Info(what, slog.String("id", m.ID), slog.String("address", m.Address), slog.Bool("votes", m.Voter && !change.Remove))
	state, _ := l.member.Consensus.State()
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
func (l *Loop) understands(state *fsm.State, id string) bool {
	is := l.member.AgentInfo(id)
	if is.Protocol == 0 || is.Protocol >= state.Protocol { // 0: the version is not known
		return true
	}
	if l.member.LogLimit.Allow("outdated " + id) {
		l.member.Log.Warn("an agent is too old to keep the cluster's log: upgrade it", slog.String("name", is.Name), slog.String("version", is.Version))
	}
	return false
}

// candidates returns the agents of the cluster that can keep its log. An agent that has left in order may be about to be started
// again. So may one that gossip has not heard of since this agent was started. Both are included, because other agents would lose
// their votes otherwise.
func (l *Loop) candidates() (list []leader.Candidate) {
	state, _ := l.member.Consensus.State()
	members, _ := l.member.Gossip.Members()
	l.mu.Lock()
	defer l.mu.Unlock()
	met := map[string]bool{}
	for _, m := range members {
		met[m.ID] = true
		if state.Nodes[m.ID] == nil && m.ID != l.member.ID || !l.understands(state, m.ID) {
			continue
		}
		r, _ := l.leader.Node(m.ID)
		list = append(list, leader.Candidate{
			ID: m.ID, Address: m.Meta.Address, Leader: m.ID == l.member.ID, Applied: r.Applied, Broken: r.Broken != "",
			Alive: m.Status == gossip.Alive || time.Since(m.Since) < pace.Of(deadAfter),
		})
	}
	for id, n := range state.Nodes {
		if !met[id] && l.understands(state, id) {
			r, _ := l.leader.Node(id)
			list = append(list, leader.Candidate{ID: id, Address: n.Address, Applied: r.Applied, Broken: r.Broken != "", Alive: l.leader.Alive(clock.Now(), id)})
		}
	}
	for i := range list {
		if n := state.Nodes[list[i].ID]; n != nil {
			list[i].NoVote = slices.Contains(n.Tags, api.NoVote)
		}
	}
	return list
}

// running returns how many workers with a lease run on each node.
func (l *Loop) running() map[string]int {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.leader == nil {
		return nil
	}
	return l.leader.WorkersByNode()
}

// allDisks returns the disks of the nodes, by node id.
func (l *Loop) allDisks(state *fsm.State) map[string]diskspace.Disk {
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
func (l *Loop) alive(node string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.leader != nil && l.leader.Alive(clock.Now(), node)
}

// getMembers lists the agents.
func (l *Loop) getMembers(w http.ResponseWriter, _ *http.Request) error {
	state, _ := l.member.Consensus.State()
	return web.Answer(w, l.Members(state))
}

// Members returns the agents, with what the state knows about their nodes.
func (l *Loop) Members(state *fsm.State) api.Members {
	workers := map[string]int{}
	for _, t := range state.Topologies {
		for _, w := range t.Placement.Workers {
			workers[w.Node]++
		}
	}
	running, disks := l.running(), l.allDisks(state)
	m := api.Members{Cluster: l.member.Cluster, State: l.member.State, Members: slices.DeleteFunc(l.member.Roster(), func(m api.Member) bool {
		return m.Status != string(gossip.Alive) && state.Nodes[m.ID] == nil // the cluster has removed the node, but gossip still lists it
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
func (l *Loop) drainNode(w http.ResponseWriter, r *http.Request) error {
	var d api.Drain
	if err := web.Decode(r, &d); err != nil {
		return err
	}
	state, _ := l.member.Consensus.State()
	id, err := nodeID(state, r.PathValue("node"))
	if err != nil {
		return err
	}
	return web.Done(w, l.member.Apply(web.By(r.Context(), ""), &fsm.DrainNode{ID: id, Draining: d.Draining}))
}

// removeNode removes a node that will not come back. A running agent would add its node again at once, so that is an error. So is the
// removal of the last holder of a state.
func (l *Loop) removeNode(w http.ResponseWriter, r *http.Request) error {
	state, _ := l.member.Consensus.State()
	id, err := nodeID(state, r.PathValue("node"))
	if err != nil {
		return err
	}
	if l.alive(id) {
		return &fsm.ConflictError{Reason: fmt.Sprintf("the agent of node %q is running: stop it before you remove the node", state.Nodes[id].Name)}
	}
	if err := l.checkNotLast(state, id); err != nil {
		return err
	}
	return web.Done(w, l.member.Apply(web.By(r.Context(), ""), &fsm.RemoveNode{ID: id}))
}
