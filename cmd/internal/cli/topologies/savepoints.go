package topologies

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"sync"

	"github.com/urfave/cli/v2"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/cmd/internal/cli/command"
	"github.com/gstorm/gstorm/cmd/internal/cli/source"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/load/savepoint"
)

// origin is the savepoint of submit --from-savepoint.
type origin struct {
	*savepoint.Header
	file savepoint.Values // nil: the cluster has it
	plan *evolve.Plan     // nil: only the cluster knows it
}

// originOf returns the savepoint that a submission starts from, or nil if it starts without state. It checks a file completely; the
// cluster checks a savepoint of its own when it gets the submission, so that is only done here for a dry run.
func (g *group) originOf(c *cli.Context, ask *api.Client, k *source.Packed, from string) (*origin, error) {
	if !c.IsSet("from-savepoint") {
		name := k.Topology.Name
		if m, _ := ask.Members(c.Context); m.State == "" { // the submission reports a cluster that does not answer
			g.warnOfEmptyStart(c.Context, ask, name)
		} else if c.Bool("dry-run") {
			g.env.Note(fmt.Sprintf("gstorm: if %s takes checkpoints, they are in %s/%[1]s, and it resumes from the last one if there is any", name, m.State))
		}
		return nil, nil
	}
	if from == "" {
		return nil, command.Usagef(c, "--from-savepoint is empty, expected a file or an ID")
	}
	p, err := control.Plan(&fsm.Topology{Name: k.Topology.Name, Source: k.Source})
	if err != nil {
		return nil, err
	}
	if _, err := os.Stat(from); err == nil {
		h, values, err := savepoint.Open(from)
		if err != nil {
			return nil, err
		}
		fit, err := savepoint.Check(p, from, values)
		return &origin{h, values, fit}, err
	}
	kept, err := ask.Savepoint(c.Context, from)
	if err != nil {
		return nil, fmt.Errorf("there is no file %s, and %w", from, err)
	}
	if !c.Bool("dry-run") {
		return &origin{Header: kept.Header()}, nil
	}
	body, err := ask.ExportSavepoint(c.Context, from)
	if err != nil {
		return nil, err
	}
	defer func() { _ = body.Close() }()
	h, values, err := savepoint.Read(body, from)
	if err != nil {
		return nil, err
	}
	fit, err := savepoint.Check(p, from, values)
	return &origin{Header: h, plan: fit}, err
}

// showOrigin is the part of --dry-run that is about the savepoint, which may be nil.
func (g *group) showOrigin(from *origin) error {
	if from == nil {
		return nil
	}
	g.tellOrigin(from, from.plan.Warnings)
	return g.loader.PrintStatePlan(from.plan.Rows)
}

func (g *group) tellOrigin(from *origin, warnings []string) {
	g.env.Note("gstorm: " + from.Notice())
	if !from.Last {
		g.env.Note("gstorm: " + savepoint.SinksWarning("gstorm upgrade NAME FILE --rebuild SINK"))
	}
	for _, warning := range warnings {
		g.env.Note("gstorm: warning: " + warning)
	}
}

// submitFrom submits a topology that starts from a savepoint, which may be nil.
func (g *group) submitFrom(ctx context.Context, ask *api.Client, s api.Submission, from *origin) (t api.Topology, err error) {
	if from == nil {
		if t, err = ask.Submit(ctx, s); err == nil && t.Bucket != "" {
			g.tellBucket(ctx, ask, &t)
		}
		return t, err
	}
	if s.Savepoint = from.ID; from.file != nil {
		if s.Savepoint, err = upload(ctx, ask, from); err != nil {
			return t, err
		}
	}
	if t, err = ask.Submit(ctx, s); err == nil {
		g.tellOrigin(from, t.Warnings)
	} else if from.file != nil {
		_ = ask.DeleteSavepoint(ctx, s.Savepoint) // otherwise it expires
	}
	return t, err
}

// tellBucket says with which state a topology starts that was just submitted with a bucket.
func (g *group) tellBucket(ctx context.Context, ask *api.Client, t *api.Topology) {
	place := "gstorm: its checkpoints are in " + t.Bucket
	switch {
	case t.BucketCheckpoint == nil:
		g.env.Note(place + ", and it resumes from the last one if there is any")
	case *t.BucketCheckpoint > 0:
		g.env.Note(fmt.Sprintf("%s, and it resumes from checkpoint %d", place, *t.BucketCheckpoint))
	default:
		g.env.Note(place + "; there is none yet, so it starts with empty state")
		if p := leftBehind(ctx, ask, t.Name); p != nil {
			g.warnOfUnusedState(t.Name, p)
		}
	}
}

// upload gives the cluster a savepoint that is in a file, and returns its ID there.
func upload(ctx context.Context, ask *api.Client, from *origin) (id string, err error) {
	var writing sync.WaitGroup
	defer writing.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	p, err := ask.ImportSavepoint(ctx, func() (io.Reader, error) {
		body, to := io.Pipe()
		context.AfterFunc(ctx, func() { _ = body.Close() })
		writing.Go(func() { _ = to.CloseWithError(savepoint.Write(to, from.Header, from.file)) })
		return body, nil
	})
	return p.ID, err
}

// savepointsOf returns the savepoints of a name, the newest first. Agents that are too old have none.
func savepointsOf(ctx context.Context, ask *api.Client, name string) ([]api.Savepoint, error) {
	list, err := ask.Savepoints(ctx, name)
	if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.NotFound {
		return nil, nil
	}
	slices.Reverse(list)
	return list, err
}

// warnOfEmptyStart warns if a name that was killed or has failed is about to run without the state that it has left.
func (g *group) warnOfEmptyStart(ctx context.Context, ask *api.Client, name string) {
	p := leftBehind(ctx, ask, name)
	if p == nil {
		return
	}
	if t, err := ask.Topology(ctx, name); err == nil && t.End == nil {
		return // the name is in use
	}
	g.warnOfUnusedState(name, p)
}

// leftBehind returns the savepoint of the last topology with a name, if that was killed or has failed; nil: there is none.
func leftBehind(ctx context.Context, ask *api.Client, name string) *api.Savepoint {
	list, _ := savepointsOf(ctx, ask, name) // the submission reports a cluster that does not answer
	at := slices.IndexFunc(list, func(p api.Savepoint) bool { return p.ID == p.TopologyID })
	if at < 0 || list[at].Reason == fsm.Reason(fsm.Finished) {
		return nil
	}
	return &list[at]
}

func (g *group) warnOfUnusedState(name string, p *api.Savepoint) {
	g.env.Note(fmt.Sprintf("gstorm: warning: %s starts without state, so it reads files again, but other sources may have moved on: what the earlier run has consumed there is not counted again, and its unfinished tuples stay unhandled. "+
		"That run's state is savepoint %s, kept %s. To resume from it: gstorm kill %[1]s, then gstorm submit FILE --from-savepoint %[2]s", name, p.ID, p.Until()))
}

// tellKilled says what has become of the state of a topology that has ended. before is the topology before the kill.
func (g *group) tellKilled(ctx context.Context, ask *api.Client, before *api.Topology) error {
	list, err := savepointsOf(ctx, ask, before.Name)
	if err != nil {
		return err
	}
	at := slices.IndexFunc(list, func(p api.Savepoint) bool { return p.ID == before.ID })
	switch {
	case at >= 0 && list[at].Damage != "":
		g.env.Note(fmt.Sprintf("gstorm: warning: its state is kept as savepoint %s %s, but that is damaged: %s", before.ID, list[at].Until(), list[at].Damage))
	case at >= 0:
		g.env.Note(fmt.Sprintf("gstorm: its state is kept as savepoint %s %s: gstorm submit FILE --from-savepoint %[1]s resumes from it", before.ID, list[at].Until()))
	case before.Stateful:
		g.env.Note("gstorm: warning: its state is deleted, because some agents are too old for savepoints")
	}
	return nil
}

// tellChanged says which savepoints the last upgrade or rollback of a topology has left and restored. The change has succeeded, so a failure
// is only noted.
func (g *group) tellChanged(ctx context.Context, ask *api.Client, name string) {
	t, err := ask.Topology(ctx, name)
	var list []api.Savepoint
	if err == nil {
		list, err = savepointsOf(ctx, ask, name)
	}
	if err != nil {
		g.env.Note(fmt.Sprintf("gstorm: the savepoints can't be listed: %v", err))
	}
	for i := range list {
		p := &list[i]
		if p.Resumed != nil && *p.Resumed == (fsm.Resumed{ID: t.ID, Version: t.Version}) {
			g.env.Note(fmt.Sprintf("gstorm: %s is back at the state of version %d; %s", name, p.Version, p.Header().Notice()))
			g.env.Note("gstorm: " + savepoint.SinksWarning(fmt.Sprintf("gstorm upgrade %s FILE --rebuild SINK with the file of version %d", name, p.Version)))
		} else if p.TopologyID == t.ID && p.Version == t.Version-1 && p.Reason == fsm.Upgraded {
			g.env.Note(fmt.Sprintf("gstorm: the state of version %d is kept as savepoint %s %s, or for %d more changes: gstorm rollback %s --to %[1]d --with-state returns to it",
				p.Version, p.ID, p.Until(), fsm.MostAutomatic-1, name))
		}
	}
	if err == nil && t.Stateful && !slices.ContainsFunc(list, func(p api.Savepoint) bool { return p.TopologyID == t.ID && p.Reason == fsm.Upgraded }) {
		g.env.Note("gstorm: there is no savepoint of the previous version: it had no checkpoint, or some agents are too old for savepoints")
	}
}
