package worker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/load/launch"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
	"github.com/gstorm/gstorm/state/selection"
)

const (
	// commitWithin limits one attempt to store a small commit, and askStateWithin the question whether there are commits.
	commitWithin   = 30 * time.Second
	askStateWithin = 10 * time.Second
	// streamedCommit is the size from which on a commit is not copied as a whole. Below it, net/http can repeat the request on a stale connection.
	streamedCommit = 256 << 10
)

// commits stores the state of the topology in the cluster. It implements host.Commits.
type commits struct {
	ctx      context.Context // ends with the worker
	client   *api.Client
	topology string              // id
	own      selection.Selection // the values of the tasks of this worker
	last     uint64              // the last commit of this process, or the one with which it has begun
	asked    uint64              // the number that the host gives to the next commit
	next     uint64              // the number that it really has
	stored   uint64              // size of all that is stored, in bytes; 0: not known
	sorts    bool                // see api.Commit.Sorts
}

// state returns where the worker stores the state of the topology. It is nil if the workers of its shape make no commits.
func (w *worker) state(ctx context.Context, t *fsm.Topology, p *plan.Plan, tasks []int) (host.Commits, error) {
	if !p.Commits() {
		return nil, nil
	}
	limited, cancel := context.WithTimeout(ctx, askStateWithin)
	defer cancel()
	s, err := w.client.StateOf(limited, t.ID)
	if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.NotFound {
		err = nil // the leader is older than the feature
	}
	if err != nil {
		return nil, fmt.Errorf("where the topology's state is can't be found out: %w", err)
	}
	if s.Kept == nil || s.Kept.Shape > t.Placement.Shape {
		w.log.Warn("the state of the topology lasts only as long as its workers, because they were placed by an older gstorm; gstorm upgrade begins to keep it")
		return nil, nil
	}
	c := &commits{ctx: ctx, client: w.client, topology: t.ID, own: selection.Of(p, tasks)}
	isOnlyWorker := len(t.Placement.Workers) == 1 // each of several would have to pass over the keys of the others
	if c.sorts = isOnlyWorker && launch.ReadsInPlace(p); c.sorts && s.Kept.Number > 0 {
		return w.withSnapshot(limited, c), nil
	}
	return c, nil
}

// Load implements host.Commits.
func (c *commits) Load(f func(*state.Change) error) (uint64, error) { return c.LoadSelected(c.own, f) }

// LoadSelected implements launch.Selective.
func (c *commits) LoadSelected(of selection.Selection, f func(*state.Change) error) (uint64, error) {
	own, err := json.Marshal(of)
	if err != nil {
		return 0, err
	}
	from, number, err := c.client.State(c.ctx, api.AnyNode, c.topology, string(own))
	if err != nil {
		return 0, fmt.Errorf("the topology's state can't be read: %w", err)
	}
	decided := number
	if decided > 0 {
		_, number, err = disk.ReadCopy(from, f)
	}
	if err == nil && number < decided {
		err = errors.New("the replica that was read lacks the last checkpoint")
	}
	c.last = number
	return number, errors.Join(err, from.Close())
}

// Commit implements host.Commits. The host counts the commits of this process, and the cluster those of all.
func (c *commits) Commit(number uint64, changes []state.Change) error {
	if number != c.asked {
		c.asked, c.next = number, api.NextCommit(c.last)
	}
	commit := &api.Commit{Topology: c.topology, After: c.last, Number: c.next, Sorts: c.sorts}
	pieces, size := state.Pieces(changes), 0
	for piece := range pieces {
		size += len(piece)
	}
	ctx, cancel := context.WithTimeout(c.ctx, commitWithin+6*state.TimeFor(size))
	defer cancel()
	var err error
	if size < streamedCommit {
		commit.Changes = state.Pack(changes)
		err = c.client.PutCommit(ctx, api.AnyNode, commit)
	} else {
		err = c.client.StreamCommit(ctx, api.AnyNode, commit, size, pieces)
	}
	if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.Conflict {
		return fmt.Errorf("%w: %w", host.ErrAnew, err)
	} else if ok && e.Kind == api.Full {
		return &host.FullError{Err: err}
	}
	if err == nil {
		c.last, c.stored = c.next, commit.Stored
	}
	return err
}

// Stored implements host.CommitsStored.
func (c *commits) Stored() (commits, bytes uint64) { return api.CommitCount(c.last), c.stored }
