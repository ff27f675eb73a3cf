package run

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/load/plan"
	"github.com/gstorm/gstorm/state/disk"
)

// openState opens the state of a topology. It stays open from one run to the next, when changes of files start the topology again.
func (r *runner) openState(topology string) (host.Commits, error) {
	if r.state != nil && r.stateOf == topology {
		return r.commits(), nil
	}
	r.closeState()
	var opened *disk.Store
	var err error
	if r.remote != nil {
		opened, err = r.remote.mirror.TakeStore()
	} else {
		opened, err = disk.Open(r.options.State, topology)
	}
	if errors.As(err, new(*fs.PathError)) {
		return nil, fmt.Errorf("the state can't be kept in %s: %w", r.options.State, err)
	}
	if err != nil {
		return nil, err
	}
	if r.state, r.stateOf = opened, topology; r.remote != nil {
		number, _ := opened.Last()
		err = r.remote.mirror.Begin(number)
	}
	return r.commits(), err
}

// commits returns the open state for an Execution.
func (r *runner) commits() host.Commits {
	if r.remote != nil {
		return &mirrored{r.views.follow(r.state), r.remote.mirror, r.remote.trial}
	}
	return r.views.follow(r.state)
}

// stateRefusal returns why an edited topology must not replace the one that runs on the state. Its start reports all other errors.
func (r *runner) stateRefusal(t *gstorm.Topology) error {
	if r.state == nil {
		return nil
	}
	var stored evolve.Inventory
	version, err := plan.Build(t, "", nil)
	if err == nil {
		_, _, err = disk.Read(r.options.State, stored.Add)
	}
	if err == nil {
		if p, err := evolve.MakeLive(&stored, version); err == nil {
			return p.Err()
		}
	}
	return nil
}

func (r *runner) closeState() {
	if r.state == nil {
		return
	}
	if err := r.state.Close(); err != nil {
		r.log.Warn("closing the state", "error", err)
	}
	r.state = nil
}
