package gossip

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/gstorm/gstorm/internal/sys/backoff"
)

const (
	// minRejoin and maxRejoin limit the time between two attempts to find other agents.
	minRejoin, maxRejoin = time.Second, 5 * time.Second
	// rejoiners is how many agents of a large cluster try to reach failed members at a time.
	rejoiners = 3
)

// Run finds the other agents. When ctx ends, it tells them that this one leaves, and returns nil. It keeps trying as long as it
// knows no other running agent, or some members have failed. This is necessary because memberlist does not reconnect two parts of
// a cluster that have lost each other.
//
// If all other agents refuse this one for reasons that are not temporary, Run returns a *RefusedError. There are two exceptions
// in which it keeps trying: the agent is a member of the cluster's log, because it has other work to do, or some agents have not
// answered at all.
func (g *Gossip) Run(ctx context.Context) error {
	wait := minRejoin
	for {
		if err := g.rejoin(); errors.As(err, new(*RefusedError)) {
			return errors.Join(err, g.Close())
		} else if err != nil {
			level := slog.LevelDebug
			if g.logLimit.Allow("join " + err.Error()) {
				level = slog.LevelWarn
			}
			g.log.Log(ctx, level, "this agent could not join any other agent; trying again", "error", err)
			wait = backoff.Policy{First: minRejoin, Max: maxRejoin}.Next(wait)
		} else {
			wait = minRejoin
		}
		next := time.NewTimer(wait/2 + rand.N(wait))
		for waiting := true; waiting; {
			_, changed := g.Members()
			select {
			case <-ctx.Done():
				next.Stop()
				return g.leave()
			case <-changed:
				g.remember()
			case <-next.C:
				waiting = false
			}
		}
	}
}

// rejoin tries to find other agents, if that is necessary. The error means that this agent knows no other running one.
func (g *Gossip) rejoin() error {
	alive := g.list.NumMembers()
	if alive <= 1 {
		return g.join(slices.Concat(g.options.Join, g.remembered()))
	}
	lost := g.lost()
	if len(lost) > 0 && rand.IntN(alive) < rejoiners {
		if err := g.join(lost[rand.IntN(len(lost)):][:1]); err != nil {
			g.log.Debug("a failed agent can't be reached", "error", err)
		}
	}
	return nil
}

// Sync exchanges the lists of members with each agent that is known or in Options.Join. Afterwards those that answer know this agent, and it knows
// what they knew. Gossip alone takes some time for that, and never connects two groups that have not met.
func (g *Gossip) Sync() {
	addresses := slices.Clone(g.options.Join)
	members, _ := g.Members()
	for _, m := range members {
		if m.Status == Alive {
			addresses = append(addresses, m.Gossip)
		}
	}
	if err := g.join(addresses); err != nil {
		g.log.Debug("no other agent can be reached", "error", err) // Run reports it if that lasts
	}
}

// lost returns the addresses of failed members.
func (g *Gossip) lost() (addresses []string) {
	members, _ := g.Members()
	for _, m := range members {
		// The address may belong to another agent now.
		if m.Status == Failed && !slices.ContainsFunc(members, func(o Member) bool { return o.Gossip == m.Gossip && o.Status == Alive }) {
			addresses = append(addresses, m.Gossip)
		}
	}
	return addresses
}

// join tries addresses, except this agent's own. It is no error if there are none.
func (g *Gossip) join(addresses []string) error {
	addresses = slices.DeleteFunc(addresses, func(a string) bool { return a == g.address })
	slices.Sort(addresses)
	addresses = slices.Compact(addresses)
	if len(addresses) == 0 {
		return nil
	}
	g.joining.Lock()
	defer g.joining.Unlock()
	g.mu.Lock()
	g.attempt = attempt{}
	g.mu.Unlock()
	n, err := g.list.Join(addresses)
	if n > 0 {
		return nil
	}
	if err == nil {
		return errors.New("none of the other agents answers")
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	a := &g.attempt
	switch tried := failures(err); {
	case tried == a.own:
		return nil // all addresses were this agent's own
	case a.last != nil && !a.temporary && a.refusals+a.own == tried && !g.announcement.Logs:
		return a.last
	}
	return oneLine(err)
}
