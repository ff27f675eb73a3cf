package node

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/cluster/blob"
	"github.com/gstorm/gstorm/cluster/control"
	"github.com/gstorm/gstorm/cluster/dependencies"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/internal/sys/backoff"
)

// order identifies what has to be prepared for a worker: a topology in one shape.
type order struct {
	topology string
	shape    uint64
}

// preparation is the progress of preparing an order.
type preparation struct {
	doing    string
	problem  string
	tries    int           // failed attempts
	stuck    bool          // only a user can solve the problem
	topology *fsm.Topology // nil until the preparation is complete
	folder   string
	env      []string
	cgroups  bool // its workers enforce resources
	cancel   context.CancelFunc
}

// prepare fetches the files of a topology and installs their dependencies, in the background. n.mu is held.
func (n *Node) prepare(ctx context.Context, key order) {
	ctx, cancel := context.WithCancel(ctx)
	p := &preparation{doing: "fetching the topology", cancel: cancel}
	n.ready[key] = p
	n.preparing.Go(func() {
		defer cancel()
		for failures := 1; ; failures++ {
			err := n.try(ctx, key, p)
			if err == nil || ctx.Err() != nil {
				break
			}
			n.member.Log.Error("a topology can't be prepared", slog.String("topology", key.topology), "error", err)
			n.note(p, func() {
				p.doing, p.problem, p.stuck = "trying again soon", err.Error(), errors.As(err, new(gstorm.Problems))
				p.tries++
			})
			if backoff.Sleep(ctx, backoff.Policy{First: time.Second, Max: 30 * time.Second}.Delay(failures)) != nil {
				return
			}
		}
		n.updateWorkers()
	})
}

func (n *Node) note(p *preparation, f func()) {
	n.mu.Lock()
	f()
	n.mu.Unlock()
	n.signal()
}

func (n *Node) signal() {
	select {
	case n.changed <- struct{}{}:
	default:
	}
}

func (n *Node) try(ctx context.Context, key order, p *preparation) error {
	t, err := n.member.Leader.Ordered(ctx, key.topology)
	if err != nil {
		return err
	}
	if t.Placement.Shape != key.shape {
		return errors.New("the topology has other tasks or another program now")
	}
	hash := blob.Hash(t.Source.Bundle)
	n.note(p, func() { p.doing = "fetching its files" })
	if err := n.bundles.Fetch(ctx, hash); err != nil {
		return err
	}
	folder, err := n.bundles.Unpacked(hash)
	if err != nil {
		return err
	}
	n.note(p, func() { p.doing = "installing its dependencies" })
	b := dependencies.Bundle{Folder: folder, File: t.Source.File, Notes: n.bundles.Notes(hash)}
	if err := n.installer.Install(ctx, b); err != nil {
		return err
	}
	env, err := dependencies.Environment(folder, t.Source.File)
	if err != nil {
		return err
	}
	planned, err := control.Plan(t)
	cgroups := err == nil && planned.Enforced(n.enforce) // the worker reports the error
	n.note(p, func() {
		p.doing, p.problem, p.stuck, p.topology, p.folder, p.env, p.cgroups = "", "", false, t, folder, env, cgroups
	})
	return nil
}
