package member

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/consensus"
	"github.com/gstorm/gstorm/cluster/gossip"
	"github.com/gstorm/gstorm/internal/sys/pace"
)

// meta returns what the agent tells the others about itself by gossip.
func (me *Member) meta() gossip.Meta {
	m := gossip.Meta{
		Name: me.Name, Address: me.Address, Version: me.Version, Protocol: Protocol, Oldest: oldest, Cluster: me.clusterFile.ID(), Logs: me.logs(),
		State: me.stateHash(),
	}
	if !m.Logs && m.Cluster == "" {
		m.Expect = me.Expect
	}
	return m
}

// logs reports whether the agent is a member of the log.
func (me *Member) logs() bool {
	servers, err := me.Consensus.Servers()
	if err != nil {
		return false
	}
	for _, s := range servers {
		if s.ID == me.ID {
			return true
		}
	}
	return false
}

// AgentInfo returns the name, version and protocol of an agent: from gossip, or else from the state. They are empty if neither
// has them.
func (me *Member) AgentInfo(id string) consensus.AgentInfo {
	if id == me.ID {
		return consensus.AgentInfo{Name: me.Name, Version: me.Version, Protocol: Protocol}
	}
	members, _ := me.Gossip.Members()
	for _, m := range members {
		if m.ID == id {
			return consensus.AgentInfo{Name: m.Meta.Name, Version: m.Meta.Version, Protocol: m.Meta.Protocol}
		}
	}
	state, _ := me.Consensus.State()
	if n := state.Nodes[id]; n != nil {
		return consensus.AgentInfo{Name: n.Name, Version: n.Version, Protocol: n.Protocol}
	}
	return consensus.AgentInfo{}
}

// metaInterval is how often an agent checks whether its own meta has changed, for example because it has become a member of the
// log.
const metaInterval = 200 * time.Millisecond

// PublishMeta finds out to which cluster the agent belongs, and tells the other agents when this agent's meta has changed.
func (me *Member) PublishMeta(ctx context.Context) error {
	look := time.NewTicker(pace.Of(metaInterval))
	defer look.Stop()
	told := me.meta()
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-look.C:
		}
		me.adoptClusterID()
		if m := me.meta(); m != told {
			told = m
			if err := me.Gossip.SetMeta(m); err != nil {
				me.Log.Warn("the other agents could not be notified of a change of this agent", "error", err)
			}
		}
	}
}

// settleTime is how long an agent listens for an existing cluster before it bootstraps a new one.
const settleTime = 500 * time.Millisecond

// logExpected logs which agents are there while a new cluster waits for more. It returns their names. before is what the last call
// returned: if nothing has changed since, nothing is logged.
func (me *Member) logExpected(ctx context.Context, members []gossip.Member, before string) string {
	var there, others, reached []string
	for _, m := range members {
		switch {
		case m.Status != gossip.Alive:
			continue
		case m.Meta.Expect == me.Expect:
			there = append(there, m.Meta.Name)
		default:
			others = append(others, fmt.Sprintf("%s expects %d", m.Meta.Name, m.Meta.Expect))
		}
		reached = append(reached, m.Gossip)
	}
	slices.Sort(there)
	slices.Sort(others)
	now := strings.Join(slices.Concat(there, others), ", ")
	if now == before {
		return before
	}
	facts := []any{slog.Int("expected", me.Expect), slog.String("there", strings.Join(there, ", "))}
	if missing := missing(ctx, me.Join, reached); len(missing) > 0 {
		facts = append(facts, slog.String("not_reached", strings.Join(missing, ", ")))
	}
	if len(others) > 0 { // they are not counted until their setting is changed
		facts = append(facts, slog.String("different", strings.Join(others, ", ")))
	}
	me.Log.Info("waiting for more agents before a new cluster is started", facts...)
	return now
}

// missing returns those of some addresses that were not reached. They may have host names; the reached ones have IP addresses.
func missing(ctx context.Context, addresses, reached []string) (list []string) {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	for _, address := range addresses {
		host, port, err := net.SplitHostPort(address)
		if err != nil {
			continue
		}
		found, _ := net.DefaultResolver.LookupHost(ctx, host) // an IP address is returned as it is; a name that can't be resolved counts as not reached
		if !slices.ContainsFunc(found, func(ip string) bool { return slices.Contains(reached, net.JoinHostPort(ip, port)) }) {
			list = append(list, address)
		}
	}
	return list
}

// StartCluster starts a new cluster if the options ask for one, and returns. An agent that has belonged to a cluster never does,
// because the other members may still exist.
//
// Of the expected agents, the one with the lowest id starts it. With more agents than expected, two can each be the lowest of those that they know.
// So an agent must be the lowest after each of two syncs that are settleTime apart: the first makes it known, and by the second it has heard of any
// agent that was faster.
func (me *Member) StartCluster(ctx context.Context) error {
	o := &me.Config
	if me.logs() || me.clusterFile.ID() != "" || !o.Bootstrap && o.Expect == 0 {
		return nil
	}
	look := time.NewTicker(settleTime / 5)
	defer look.Stop()
	logged := ""
	var synced time.Time
	confirmed := 0 // number of successive syncs after which the agent was the one to start
	for since := time.Now(); ; {
		members, _ := me.Gossip.Members()
		syncs := o.Expect > 0 && time.Since(synced) >= settleTime
		if syncs && len(members) > 1 { // an agent that is alone tries to join anyway
			me.Gossip.Sync()
			members, _ = me.Gossip.Members()
		}
		waiting, first := 0, true
		for _, m := range members {
			switch {
			case m.Status != gossip.Alive:
			case m.Meta.Logs && m.ID != me.ID:
				if o.Bootstrap {
					me.Log.Warn("a cluster exists already: the agent joins it and starts no new one", slog.String("by", m.Meta.Name))
				}
				return nil
			case o.Expect > 0 && m.Meta.Expect == o.Expect:
				waiting++
				first = first && m.ID >= me.ID
			}
		}
		if syncs {
			synced = time.Now()
			confirmed++
		}
		if waiting < o.Expect || !first {
			confirmed = 0
		}
		connected := len(o.Join) == 0 || len(members) > 1 // otherwise no other agent was reached yet
		if o.Bootstrap && (connected && time.Since(since) >= settleTime/5 || time.Since(since) >= 4*settleTime) || confirmed >= 2 {
			me.Log.Info("starting a new cluster")
			return me.Consensus.Bootstrap(consensus.Server{ID: me.ID, Address: me.Address, Voter: true})
		}
		if o.Expect > 0 && waiting < o.Expect && time.Since(since) >= settleTime {
			logged = me.logExpected(ctx, members, logged)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-look.C:
		}
	}
}

// Others returns the addresses of the other agents that are alive, in random order. Members of the log come first, because they
// know the leader.
func (me *Member) Others() []string {
	members, _ := me.Gossip.Members()
	rand.Shuffle(len(members), func(i, j int) { members[i], members[j] = members[j], members[i] })
	var logs, rest []string
	for _, m := range members {
		switch {
		case m.ID == me.ID || m.Status != gossip.Alive || m.Meta.Address == "":
		case m.Meta.Logs:
			logs = append(logs, m.Meta.Address)
		default:
			rest = append(rest, m.Meta.Address)
		}
	}
	return append(logs, rest...)
}

// LeaderAddress returns the address at which the leader takes requests. If the leader is not known, it returns an agent that may
// know it, or "" if there is none. self reports whether this agent is the leader.
func (me *Member) LeaderAddress() (address string, self bool) {
	if l := me.Consensus.Leader(); l.ID != "" {
		return l.Address, l.ID == me.ID
	}
	// This is also right for a member of the log that finds no leader: the cluster may have removed it while it was down.
	for _, address := range me.Others() {
		return address, false
	}
	return "", false
}

// Roster returns the members as gossip and the log know them.
func (me *Member) Roster() []api.Member {
	members, _ := me.Gossip.Members()
	votes := map[string]bool{}
	if servers, err := me.Consensus.Servers(); err == nil {
		for _, s := range servers {
			votes[s.ID] = s.Voter
		}
	}
	leader := me.Consensus.Leader().ID
	var list []api.Member
	for _, m := range members {
		entry := api.Member{
			ID: m.ID, Name: m.Meta.Name, Address: m.Meta.Address, Status: string(m.Status), Since: m.Since, Version: m.Meta.Version,
		}
		switch {
		case m.ID == leader:
			entry.Role = "leader"
		case votes[m.ID]:
			entry.Role = "voter"
		}
		list = append(list, entry)
	}
	return list
}
