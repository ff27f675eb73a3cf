package deploy

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
)

// Up brings the hosts with these names, or all hosts, into the state that the file describes. It reports a host that fails and
// continues with the others; the error is then a *FailedHostsError.
func (d *Deployment) Up(ctx context.Context, binaries *Binaries, names []string, prune bool) ([]Row, error) {
	hosts, err := d.File.Select(names)
	if err != nil {
		return nil, err
	}
	machines := machinesOf(hosts)
	d.each(machines, func(m *machine) error {
		if err := d.look(ctx, m); err != nil {
			return err
		}
		return d.plan(m, binaries)
	})
	fresh := !slices.ContainsFunc(machines, func(m *machine) bool { return m.facts.Began })
	d.each(machines, func(m *machine) error { return d.install(ctx, m) })
	d.each(machines, func(m *machine) error {
		if !m.steps.Start {
			return nil
		}
		if err := d.start(ctx, m); err != nil {
			return err
		}
		m.facts.Running = true
		return nil
	})
	for _, m := range machines {
		if m.did = m.steps.What(m.Host); m.err == nil && !m.steps.None() {
			d.Say("%s: %s", m.Name, m.did)
		}
	}
	list, err := d.settle(ctx, machines, fresh)
	if err != nil {
		return d.rows(machines, list), err
	}
	if err := d.roll(ctx, machines, list); err != nil {
		return d.rows(machines, list), err
	}
	var there []*Host
	for _, m := range machines {
		if m.err == nil {
			there = append(there, m.Host)
		}
	}
	if err := d.Vault.note(there, nil); err != nil {
		return nil, err
	}
	if err := d.leftovers(ctx, machines, prune); err != nil {
		return d.rows(machines, list), err
	}
	if list, err = d.membersBy(ctx, machines); err != nil && len(there) > 0 {
		return d.rows(machines, list), err
	}
	return d.rows(machines, list), failed(machines)
}

// plan finds out what has to be done on a machine.
func (d *Deployment) plan(m *machine, binaries *Binaries) (err error) {
	if m.binary, err = binaries.For(m.facts.OS, m.facts.Machine); err != nil {
		return err
	}
	files, err := d.Vault.Files(m.Name)
	if err != nil {
		return err
	}
	if m.wanted, err = d.File.Want(m.Host, m.place, m.binary, files); err != nil {
		return err
	}
	m.steps, err = Plan(m.Host, &m.facts, m.wanted)
	return err
}

// settle waits until the running agents are members of one cluster.
func (d *Deployment) settle(ctx context.Context, machines []*machine, fresh bool) ([]api.Member, error) {
	var running, missing []string
	for _, m := range machines {
		switch {
		case m.err == nil:
			running = append(running, m.Name)
		case slices.Index(d.File.Hosts, m.Host) < d.File.Voters:
			missing = append(missing, m.Name)
		}
	}
	if len(running) == 0 {
		return nil, failed(machines)
	}
	if fresh && len(missing) > 0 && len(machines) == len(d.File.Hosts) {
		return nil, fmt.Errorf("the cluster can only start when all of its first hosts are ready, but %s failed: solve that, and run this again", strings.Join(missing, ", "))
	}
	list, err := d.await(ctx, machines, running)
	if err != nil {
		d.reasons(ctx, machines)
	}
	return list, err
}

// reasons shows the last messages in the logs of agents that are not members.
func (d *Deployment) reasons(ctx context.Context, machines []*machine) {
	list, _ := d.membersBy(ctx, machines) // if it fails, the logs of all agents are shown
	d.each(machines, func(m *machine) error {
		if find(list, m.Name).Status == alive {
			return nil
		}
		said, err := d.run(ctx, m, nil, nil, "agent", "why")
		if err == nil && strings.TrimSpace(said) != "" {
			d.Say("%s: the agent's log says last:\n%s", m.Name, strings.TrimSpace(said))
		}
		return nil
	})
}

// roll restarts the agents that need it, one at a time and the leader last. Each has to be a member again before the next one is
// restarted.
func (d *Deployment) roll(ctx context.Context, machines []*machine, list []api.Member) error {
	var again []*machine
	for _, m := range machines {
		if m.err == nil && m.steps.Restart {
			again = append(again, m)
		}
	}
	slices.SortStableFunc(again, func(a, b *machine) int {
		leads := func(m *machine) int { return strings.Count(find(list, m.Name).Role, "leader") }
		return leads(a) - leads(b)
	})
	var there []string
	for _, member := range list {
		if member.Status == alive {
			there = append(there, member.Name)
		}
	}
	for i, m := range again {
		d.Say("%s: restarting (%d of %d)", m.Name, i+1, len(again))
		err := d.start(ctx, m)
		if err == nil {
			_, err = d.await(ctx, []*machine{m}, there)
		}
		if err != nil {
			m.err = err
			d.Say("%s: %v", m.Name, err)
			if rest := len(again) - i - 1; rest > 0 {
				return fmt.Errorf("%s did not come back, so the other %d agents were not restarted", m.Name, rest)
			}
		}
	}
	return nil
}

// leftovers handles hosts that are no longer in the file.
func (d *Deployment) leftovers(ctx context.Context, machines []*machine, prune bool) error {
	left, err := d.Vault.left()
	if err != nil {
		return err
	}
	for _, h := range left {
		if !prune {
			d.Say("%s (%s) is not in %s any more, and nothing was deleted: --prune removes it from the cluster", h.Name, h.SSH.destination(h), d.File.Path)
			continue
		}
		if err := d.prune(ctx, machines, h); err != nil {
			return fmt.Errorf("%s could not be removed: %w", h.Name, err)
		}
		if err := d.Vault.note(nil, []*Host{h}); err != nil {
			return err
		}
	}
	return nil
}

// prune removes a host from the cluster. First its workers and its replicas of state move to other hosts. Then everything that was deployed is removed,
// because it includes the keys of a member. Finally the cluster forgets the node.
func (d *Deployment) prune(ctx context.Context, machines []*machine, h *Host) error {
	list, err := d.membersBy(ctx, machines)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(machines, func(m *machine) bool { return m.err == nil && m.facts.Running })
	member := find(list, h.Name)
	if member.Name != "" { // also if its agent is down: the drain fails if its disk has the last replica of a state
		d.Say("%s: moving its workers and state to other hosts", h.Name)
		limited, cancel := context.WithTimeoutCause(ctx, d.Wait, fmt.Errorf(
			"it still has workers or state after %v, and was not changed: gstorm drain %s shows what is left; run this again when that has ended", d.Wait, h.Name))
		node := h.Name
		if len(slices.DeleteFunc(slices.Clone(list), func(m api.Member) bool { return m.Name != h.Name })) > 1 {
			node = member.ID // the machine was set up again
		}
		_, err := d.ask(limited, machines[i], "", node)
		cancel()
		if err != nil {
			return err
		}
	}
	m := &machine{Host: h}
	if err := d.look(ctx, m); err != nil {
		if member.Status == alive {
			return err
		}
		d.Say("%s: %v; it is removed from the cluster all the same, but it still has the keys", h.Name, err)
	} else if err := d.purge(ctx, m); err != nil {
		return err
	}
	if member.Name != "" {
		if err := d.forget(ctx, machines[i], member.ID); err != nil {
			return err
		}
	}
	d.Say("%s: removed from the cluster", h.Name)
	return nil
}

// forget removes a node from the cluster. It repeats the request, because the cluster refuses it until it has noticed that the
// agent was stopped.
func (d *Deployment) forget(ctx context.Context, by *machine, id string) error {
	limited, cancel := context.WithTimeout(ctx, d.Wait)
	defer cancel()
	for {
		_, err := d.ask(limited, by, "--forget", id)
		if err == nil || strings.Contains(err.Error(), "there is no node") {
			return nil
		}
		select {
		case <-limited.Done():
			return err
		case <-time.After(askEvery):
		}
	}
}

// rows returns what is known about machines.
func (d *Deployment) rows(machines []*machine, list []api.Member) (rows []Row) {
	for _, m := range machines {
		r := Row{Host: m.Name, SSH: m.SSH.destination(m.Host), Version: m.facts.Version, Did: m.did, Err: m.err, Agent: "stopped", Changed: !m.steps.None()}
		switch {
		case m.facts.OS == "":
			r.Agent = "unknown"
		case m.facts.Running:
			r.Agent = "running"
		}
		member := find(list, m.Name)
		r.Member, r.Role = member.Status, member.Role
		if member.Status == alive {
			r.Version = member.Version
		}
		rows = append(rows, r)
	}
	return rows
}
