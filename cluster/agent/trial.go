package agent

import (
	"errors"
	"net/http"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/sys/clock"
)

// postTrial answers with what a submission or an upgrade would do. Nothing is changed: the command is applied to a copy of the
// state.
func (a *Agent) postTrial(w http.ResponseWriter, r *http.Request) error {
	var t api.Trial
	if err := read(r, &t); err != nil {
		return err
	}
	if err := a.checkSource(t.Name, &t.Source); err != nil {
		return err
	}
	state, _ := a.consensus.State()
	supposed, now := state.Clone(), time.Now().UTC()
	o := api.Outlook{Held: a.bundles.Has(blob.Hash(t.Source.Bundle))}
	before := state.Topologies[t.Name]
	if before != nil {
		summary := a.leaderLoop.summary(state, before).Topology
		o.Now = &summary
	}
	upgrade := &fsm.Upgrade{Name: t.Name, Source: t.Source, Until: now}
	var command fsm.Command = upgrade
	if !t.Upgrade {
		command = &fsm.Submit{Name: t.Name, Source: t.Source, At: now, Status: fsm.Active}
	}
	err := supposed.Apply(state.Revision+1, command)
	if err != nil && t.Upgrade && before == nil {
		return withKnownNames(err, state)
	}
	if err != nil {
		o.Refused = err.Error()
		if !errors.As(err, new(*fsm.ConflictError)) {
			return err
		}
		// The changes and the placement are still useful to the user.
		if supposed.Apply(state.Revision+2, upgrade) != nil {
			return a.answer(w, o)
		}
	}
	if before != nil {
		if o.Changes, err = a.compare(before, supposed.Topologies[t.Name], t.Files); err != nil {
			return err
		}
	}
	if err := a.leaderLoop.preview(supposed, t.Name, &o); err != nil {
		return err
	}
	return a.answer(w, o)
}

// preview fills in where a topology of a supposed state would run, and which problems it would have.
func (l *leaderLoop) preview(supposed *fsm.State, name string, o *api.Outlook) error {
	t := supposed.Topologies[name]
	l.mu.Lock()
	if l.leader == nil {
		l.mu.Unlock()
		return errNoLeader
	}
	place, problems := l.leader.Preview(clock.Now(), time.Now(), supposed, t)
	l.mu.Unlock()
	o.Problems = problems
	if place == nil {
		return nil
	}
	for _, w := range place.Workers {
		entry := api.Worker{ID: w.ID, Node: w.Node, Tasks: w.Tasks}
		if n := supposed.Nodes[w.Node]; n != nil {
			entry.NodeName = n.Name
		}
		o.Workers = append(o.Workers, entry)
	}
	p, err := control.Plan(t)
	if err != nil {
		return err
	}
	o.Components = map[string][]int{}
	for i := range p.Components {
		o.Components[p.Components[i].ID] = p.Components[i].TaskIDs
	}
	return nil
}
