// Package topologies answers the requests that list, submit, change, back up and restore topologies. They are forwarded to the leader.
package topologies

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/agent/internal/bundles"
	"github.com/gstorm/gstorm/cluster/agent/internal/leading"
	"github.com/gstorm/gstorm/cluster/agent/internal/member"
	"github.com/gstorm/gstorm/cluster/agent/internal/reports"
	"github.com/gstorm/gstorm/cluster/agent/internal/states"
	"github.com/gstorm/gstorm/cluster/agent/internal/vault"
	"github.com/gstorm/gstorm/cluster/agent/internal/web"
	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/load/autoscale"
	"github.com/gstorm/gstorm/internal/service/rights"
)

// Topologies checks the requests of users, and turns them into commands of the replicated log.
type Topologies struct {
	member   *member.Member
	loop     *leading.Loop
	bundles  *bundles.Bundles
	reports  *reports.Reports
	vault    *vault.Vault
	states   *states.States
	builtins gstorm.Builtins
}

// New returns the topologies of a member's cluster. builtins are the components that they may name.
func New(me *member.Member, l *leading.Loop, bs *bundles.Bundles, rs *reports.Reports, vt *vault.Vault, st *states.States, builtins gstorm.Builtins) *Topologies {
	return &Topologies{member: me, loop: l, bundles: bs, reports: rs, vault: vt, states: st, builtins: builtins}
}

// Routes returns the routes of this package, by pattern.
func (ts *Topologies) Routes() map[string]web.Route {
	return map[string]web.Route{
		"GET /v1/topologies":                  {Role: web.Read, Leader: true, Handle: ts.getTopologies},
		"POST /v1/topologies":                 {Role: web.Operate, Leader: true, Handle: ts.postTopology},
		"GET /v1/topologies/{name}":           {Role: web.Read, Leader: true, Handle: ts.getTopology},
		"POST /v1/topologies/{name}/{action}": {Role: web.Operate, Leader: true, Handle: ts.changeTopology},
		"GET /v1/topologies/{name}/versions":  {Role: web.Read, Leader: true, Handle: ts.getVersions},
		"POST /v1/trials":                     {Role: web.Operate, Leader: true, Handle: ts.postTrial},
		"GET /v1/backup":                      {Role: web.Admin, Leader: true, Handle: ts.getBackup},
		"GET /v1/backup/state":                {Role: web.Admin, Leader: true, Handle: ts.getBackup},
		"PUT /v1/backup":                      {Role: web.Admin, Leader: true, Handle: ts.putBackup},
	}
}

// getTopologies lists all topologies. With "all" in the query it includes those that have ended.
func (ts *Topologies) getTopologies(w http.ResponseWriter, r *http.Request) error {
	state, _ := ts.member.Consensus.State()
	list := []api.Topology{}
	for _, t := range state.Sorted() {
		list = append(list, shownEntry(r.Context(), ts.loop.Summary(state, t).Topology))
	}
	if r.URL.Query().Get("all") != "" {
		for _, e := range ts.member.Ended(state) {
			list = append(list, shownEntry(r.Context(), endedTopology(e)))
		}
	}
	return web.Answer(w, slices.DeleteFunc(list, func(t api.Topology) bool { return !web.Sees(r.Context(), t.Name) }))
}

// getTopology answers with all details of a topology.
func (ts *Topologies) getTopology(w http.ResponseWriter, r *http.Request) error {
	state, _ := ts.member.Consensus.State()
	t, err := state.Topology(r.PathValue("name"))
	if err != nil {
		if e, err := state.Past(r.PathValue("name")); err == nil {
			return web.Answer(w, shownStatus(r.Context(), endedStatus(state, e)))
		}
		return web.WithKnownNames(err, state)
	}
	s := ts.loop.Summary(state, t)
	var links []api.Link
	s.Stats, links, s.Missing = ts.reports.Sum(r.Context(), state, t)
	if r.URL.Query().Get("links") != "" {
		s.Links = links
	}
	return web.Answer(w, shownStatus(r.Context(), s))
}

// postTopology takes a submission.
func (ts *Topologies) postTopology(w http.ResponseWriter, r *http.Request) (err error) {
	var s api.Submission
	if err := web.Decode(r, &s); err != nil {
		return err
	}
	if err := web.May(r.Context(), rights.Deploy, s.Name); err != nil {
		return err
	}
	if err := ts.check(r.Context(), s.Name, &s.Source); err != nil {
		return err
	}
	status := fsm.Active
	if s.Inactive {
		status = fsm.Inactive
	}
	s.By = web.By(r.Context(), s.By)
	submit := &fsm.Submit{Name: s.Name, Source: s.Source, By: s.By, Status: status}
	var warnings []string
	if s.Savepoint != "" {
		id, imported, failed := ts.states.Fetch(r.Context(), s.Savepoint, s.By)
		if failed != nil {
			return failed
		}
		defer func() {
			if err != nil && imported {
				ts.states.Discard(id) // the log refuses that if the topology was submitted nevertheless
			}
		}()
		if submit.Transition, warnings, err = ts.startingFrom(r.Context(), id, s.Name, &s.Source, s.By); err != nil {
			return err
		}
	}
	checkpoint, err := ts.states.Adopting(r.Context(), s.Name, &s.Source, &submit.Transition)
	if err != nil {
		return err
	}
	state, _ := ts.member.Consensus.State()
	submit.At, submit.Version = time.Now().UTC(), state.NextVersion(s.Name)
	if err := ts.member.Apply(s.By, submit); err != nil {
		return err
	}
	state, _ = ts.member.Consensus.State()
	t, err := state.Topology(s.Name)
	if err != nil {
		return err
	}
	submitted := ts.loop.Summary(state, t).Topology
	submitted.Warnings = warnings
	submitted.BucketCheckpoint = checkpoint
	return web.Answer(w, submitted)
}

// check returns an error if a topology can't run. It copies the topology's bundle to all agents that keep the log.
func (ts *Topologies) check(ctx context.Context, name string, source *fsm.Source) error {
	if err := ts.checkSource(name, source); err != nil {
		return err
	}
	hash := blob.Hash(source.Bundle)
	if err := ts.bundles.Fetch(ctx, hash); err != nil {
		return err
	}
	return ts.bundles.Spread(ctx, hash)
}

// checkSource returns an error if a topology can't run. The cluster does not need to have its bundle.
func (ts *Topologies) checkSource(name string, source *fsm.Source) error {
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
	if errs := described.Validate(ts.builtins).Errors(); len(errs) > 0 {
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
	return ts.vault.Check(planned)
}

// changeTopology upgrades or rolls back a topology. The other actions are operations.
func (ts *Topologies) changeTopology(w http.ResponseWriter, r *http.Request) error {
	var c api.Change
	if err := web.Decode(r, &c); err != nil {
		return err
	}
	return web.Done(w, ts.Change(r.Context(), r.PathValue("name"), r.PathValue("action"), &c))
}

// Change carries out an action on a topology.
func (ts *Topologies) Change(ctx context.Context, name, action string, c *api.Change) error {
	c.By = web.By(ctx, c.By)
	state, _ := ts.member.Consensus.State()
	t, err := state.Topology(name)
	if err != nil && action == "rollback" && len(state.VersionsOf(name)) > 0 {
		return ts.resubmit(ctx, state, name, c)
	}
	if err != nil {
		return web.WithKnownNames(err, state)
	}
	now := time.Now().UTC()
	until := now.Add(wait(t, c.Wait))
	var command fsm.Command
	switch action {
	case "kill":
		command = &fsm.Kill{Name: name, Until: until, Ending: fsm.Ending{How: fsm.ByKill, By: c.By, Suspend: c.Suspend}}
	case "activate":
		command = &fsm.SetStatus{Name: name, Status: fsm.Active}
	case "deactivate":
		command = &fsm.SetStatus{Name: name, Status: fsm.Inactive}
	case "rebalance":
		if err := checkRebalance(t, c); err != nil {
			return err
		}
		if err := checkTasks(t, c.Parallelism, ts.builtins); err != nil {
			return err
		}
		command = &fsm.Rebalance{Name: name, Workers: c.Workers, Parallelism: c.Parallelism, Until: until}
	case "upgrade":
		if c.Source == nil {
			return &api.Error{Kind: api.Invalid, Message: "an upgrade needs a source"}
		}
		if err := ts.check(ctx, name, c.Source); err != nil {
			return err
		}
		if err := ts.states.Refusal(ctx, t, c.Source); err != nil {
			return err
		}
		command = &fsm.Upgrade{Name: name, Source: *c.Source, Until: until, At: now, By: c.By, Transition: ts.saving(state, t, c.By)}
	case "rollback":
		if command, err = ts.rollback(ctx, state, t, c); err != nil {
			return err
		}
	default:
		return &api.Error{Kind: api.NotFound, Message: fmt.Sprintf("there is no action %q for a topology", action)}
	}
	return ts.member.Apply(c.By, command)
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
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("topology %q has no component %s", t.Name, web.Nearest(id, ids))}
		}
		if n < 1 {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("component %q can't have %d tasks", id, n)}
		}
		if least, most, scaled := autoscale.Bounds(p.Component(id)); scaled && (n < least || n > most) {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("autoscaling keeps component %q between %d and %d tasks: change %s or %s with gstorm upgrade",
				id, least, most, gstorm.AutoscaleMin, gstorm.AutoscaleMax)}
		}
		if of := p.Component(id).ReadsStateOf(); of != "" {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("component %q has as many tasks as %q, whose state it reads: change those", id, of)}
		}
		if n > 1 && p.Component(id).ReadsLogOfChanges() {
			return &api.Error{Kind: api.Invalid, Message: fmt.Sprintf("spout %q needs one task, because the rows of its later files replace those of earlier ones: give more tasks to the bolts after it", id)}
		}
	}
	return nil
}
