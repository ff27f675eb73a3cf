package topologies

import (
	"errors"
	"net/http"
	"time"

	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/service/rights"
)

// postTrial answers with what a submission or an upgrade would do. Nothing is changed: the command is applied to a copy of the
// state.
func (ts *Topologies) postTrial(w http.ResponseWriter, r *http.Request) error {
	var t api.Trial
	if err := web.Decode(r, &t); err != nil {
		return err
	}
	if err := web.May(r.Context(), rights.Deploy, t.Name); err != nil {
		return err
	}
	if err := ts.checkSource(t.Name, &t.Source); err != nil {
		return err
	}
	state, _ := ts.member.Consensus.State()
	supposed, now := state.Clone(), time.Now().UTC()
	o := api.Outlook{Held: ts.bundles.Has(blob.Hash(t.Source.Bundle))}
	before := state.Topologies[t.Name]
	if before != nil {
		summary := ts.loop.Summary(state, before).Topology
		o.Now = &summary
	}
	upgrade := &fsm.Upgrade{Name: t.Name, Source: t.Source, Until: now}
	var command fsm.Command = upgrade
	if !t.Upgrade {
		command = &fsm.Submit{Name: t.Name, Source: t.Source, At: now, Status: fsm.Active}
	}
	err := supposed.Apply(state.Revision+1, command)
	if err != nil && t.Upgrade && before == nil {
		return web.WithKnownNames(err, state)
	}
	if err != nil {
		o.Refused = err.Error()
		if !errors.As(err, new(*fsm.ConflictError)) {
			return err
		}
		// The changes and the placement are still useful to the user.
		if supposed.Apply(state.Revision+2, upgrade) != nil {
			return web.Answer(w, o)
		}
	}
	if before != nil {
		if o.Changes, err = ts.bundles.Compare(before, supposed.Topologies[t.Name], t.Files); err != nil {
			return err
		}
	}
	if before != nil && t.Upgrade {
		o.State = ts.states.Outlook(r.Context(), before, &t.Source)
	}
	if err := ts.loop.Preview(supposed, t.Name, &o); err != nil {
		return err
	}
	return web.Answer(w, o)
}
