package keeper

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/state"
)

// followers are the nodes to which this node sends the commits of a topology: one, and more while a replica moves.
type followers struct {
	list  []*follower
	led   uint64               // the last commit that was sent to them
	at    time.Time            // when that was
	alone bool                 // the log says that there is no second node
	avoid map[string]time.Time // nodes that have failed, and until when others are tried first
}

// follower is a node that has the state of a topology too, or is getting it.
type follower struct {
	node    string
	backlog *backlog           // what it gets after the copy that is in progress; nil: none is
	giveUp  context.CancelFunc // ends that copy
	copied  chan struct{}      // closed when that copy has ended
	err     error              // why it failed; set before copied is closed
}

const (
	// avoidFor is how long another node is tried first after a node has failed.
	avoidFor = 30 * time.Second
	// trustFor is how long after a commit the followers are taken to be the holders, without asking the leader.
	trustFor = 3 * time.Second
)

func (s *followers) find(node string) *follower {
	if i := slices.IndexFunc(s.list, func(f *follower) bool { return f.node == node }); i >= 0 {
		return s.list[i]
	}
	return nil
}

// keep drops the followers for which stays returns false, and ends their copies.
func (s *followers) keep(stays func(*follower) bool) {
	s.list = slices.DeleteFunc(s.list, func(f *follower) bool {
		if stays(f) {
			return false
		}
		if f.backlog != nil {
			f.giveUp()
		}
		return true
	})
}

func (s *followers) reset() {
	s.keep(func(*follower) bool { return false })
	*s = followers{}
}

// copyWithin returns how long a commit may take to reach the second node.
func (k *Keeper) copyWithin(r *Record) time.Duration {
	return k.options.CopyWithin + state.TimeFor(len(r.Changes))
}

// appendAt sends a commit to a follower.
func (k *Keeper) appendAt(ctx context.Context, node string, r *Record) error {
	ctx, cancel := context.WithTimeout(ctx, k.copyWithin(r))
	defer cancel()
	return k.options.Cluster.Append(ctx, node, r)
}

// choose chooses the followers for a commit: the other holders of the commit before, or else the best other node. The error is ErrNotHere if the
// replica here has moved to another node. h.making is held.
func (k *Keeper) choose(ctx context.Context, h *held, r *Record) error {
	s := &h.followers
	current := (s.led == r.After || s.led == r.Number) && time.Since(s.at) < trustFor
	if len(s.list) == 0 || !current {
		if err := k.followHolders(ctx, h, r); err != nil {
			return err
		}
	}
	s.led, s.at = r.Number, time.Now()
	return nil
}

func (k *Keeper) followHolders(ctx context.Context, h *held, r *Record) error {
	if len(k.options.Cluster.Others(h.topology)) == 0 {
		return nil
	}
	kept, err := k.options.Cluster.Kept(ctx, h.topology)
	if errors.As(err, new(*fsm.NotFoundError)) {
		return &fsm.BehindError{Topology: h.topology}
	}
	if err != nil || kept == nil {
		return err // without a leader the commit could not be decided either
	}
	if kept.Number == r.After && len(kept.Nodes) > 0 && !slices.Contains(kept.Nodes, k.options.Node) {
		return ErrNotHere
	}
	s := &h.followers
	s.keep(func(f *follower) bool { return f.backlog != nil })
	others := k.options.Cluster.Others(h.topology) // again, because their order may depend on the leader's answer
	healthy := slices.DeleteFunc(slices.Clone(others), func(node string) bool { return time.Now().Before(s.avoid[node]) })
	for _, node := range kept.Nodes {
		if slices.Contains(others, node) && s.find(node) == nil {
			s.list = append(s.list, &follower{node: node})
		}
	}
	if others = append(healthy, others...); len(s.list) == 0 && len(others) > 0 {
		s.list = append(s.list, &follower{node: others[0]})
	}
	return nil
}

// copyRecord sends a commit to the followers, and returns those that have the state now. Those that lack the commit before get a whole copy.
// Commit, which holds h.making, waits for it.
func (k *Keeper) copyRecord(ctx context.Context, h *held, r *Record) (nodes []string) {
	list := slices.Clone(h.followers.list)
	failed := make([]error, len(list))
	var sending sync.WaitGroup
	for i, f := range list {
		if f.backlog == nil {
			sending.Go(func() { failed[i] = k.appendAt(ctx, f.node, r) })
		}
	}
	sending.Wait()
	for i, f := range list {
		node, err := f.node, failed[i]
		if errors.Is(err, ErrNotHere) {
			f, err = k.beginCopy(h, node)
		}
		switch {
		case err != nil:
		case f.backlog != nil:
			err = f.backlog.add(r)
		default:
			k.joined(h, f)
			nodes = append(nodes, node)
		}
		if err != nil {
			k.lose(h, node, err)
		}
	}
	return nodes
}

// beginCopy begins to give a node the whole state, and makes it a follower. h.making is held.
func (k *Keeper) beginCopy(h *held, node string) (*follower, error) {
	missing, err := newBacklog(k.options.Folder, uint64(h.size()))
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(k.ctx)
	f := &follower{node: node, backlog: missing, giveUp: cancel, copied: make(chan struct{})}
	h.followers.keep(func(other *follower) bool { return other.node != node })
	h.followers.list = append(h.followers.list, f)
	k.copying.Go(func() {
		defer close(f.copied)
		defer cancel()
		defer missing.close()
		f.err = k.copyAll(ctx, h, f, missing)
	})
	return f, nil
}

func (k *Keeper) joined(h *held, f *follower) {
	if h.followers.alone {
		k.options.Logger.Info("the state of a topology is on a second node again", slog.String("topology", h.topology), slog.String("second", f.node))
	}
	h.followers.alone, f.backlog = false, nil
}

func (k *Keeper) lose(h *held, node string, err error) {
	s := &h.followers
	s.keep(func(f *follower) bool { return f.node != node })
	if s.avoid == nil {
		s.avoid = map[string]time.Time{}
	}
	s.avoid[node] = time.Now().Add(avoidFor)
	if !s.alone && len(s.list) == 0 {
		s.alone = true
		k.options.Logger.Warn("the state of a topology is on no second node: if this one is lost, the topology can't resume", slog.String("topology", h.topology),
			slog.String("second", node), "error", err)
	}
}

// copyAll gives a follower the whole state, and then the commits that have come meanwhile.
func (k *Keeper) copyAll(ctx context.Context, h *held, f *follower, missing *backlog) error {
	write := k.copierFor(ctx, f.node, h)
	from, to := io.Pipe()
	numbers := make(chan uint64, 1)
	go func() {
		var number uint64
		err := h.checkName() // the receiver would take a damaged one over
		if err == nil {
			number, err = write(to)
		}
		_ = to.CloseWithError(k.suspect(h, err))
		numbers <- number
	}()
	err := k.options.Cluster.Replace(ctx, f.node, h.topology, from)
	_ = from.CloseWithError(errors.New("the other node takes no more"))
	number := <-numbers
	if err == nil {
		_, err = k.options.Cluster.Last(ctx, f.node, h.topology) // it opens the copy, which takes long if that is large, while no commit waits
	}
	h.making.Lock()
	defer h.making.Unlock()
	if ctx.Err() != nil {
		return errors.New("it was cancelled") // or the topology has ended, or another node has replaced the state here
	}
	if err == nil {
		// New commits wait meanwhile, so the follower catches up however fast they come.
		err = missing.each(h.topology, number, func(r *Record) error { return k.appendAt(ctx, f.node, r) })
	}
	if err != nil {
		k.lose(h, f.node, err)
		return err
	}
	k.joined(h, f)
	last, before, err := h.last()
	if err != nil || last != max(number, missing.last()) {
		return err // the other node counts from the next commit on
	}
	limited, cancel := context.WithTimeout(ctx, k.options.CopyWithin)
	defer cancel()
	c := &fsm.Commit{Topology: h.topology, After: before, Number: last, Nodes: []string{k.options.Node, f.node}, ByHolder: true}
	if err := k.options.Cluster.Decide(limited, c); err != nil {
		k.options.Logger.Debug("a second node has the state, and is a replica from the next checkpoint on", slog.String("topology", h.topology), "error", err)
	}
	return nil
}

// last returns the numbers of the last commit here and of the one before.
func (h *held) last() (number, before uint64, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.open(false); err != nil {
		return 0, 0, err
	}
	number, before = h.store.Last()
	return number, before, nil
}
