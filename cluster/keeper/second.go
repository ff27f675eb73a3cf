package keeper

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// second is the node that has the state of a topology, too.
type second struct {
	node    string               // "": none has been found yet
	alone   bool                 // the log says that there is no second node
	backlog *backlog             // what it gets behind the copy that is under way; nil: none is
	giveUp  context.CancelFunc   // ends that copy
	avoid   map[string]time.Time // nodes that have failed, and until when others are tried first
}

// avoidFor is how long another node is tried first after a node has failed.
const avoidFor = 30 * time.Second

// copyWithin returns how long a commit may take to reach the second node.
func (k *Keeper) copyWithin(r *Record) time.Duration {
	return k.options.CopyWithin + state.TimeFor(len(r.Changes))
}

// appendAt sends a commit to the second node.
func (k *Keeper) appendAt(ctx context.Context, node string, r *Record) error {
	ctx, cancel := context.WithTimeout(ctx, k.copyWithin(r))
	defer cancel()
	return k.options.Cluster.Append(ctx, node, r)
}

// copyRecord sends a commit to the second node. It returns the node if that has the state now. If there is no second node, it begins to make
// one. Commit, which holds h.making, waits for it.
func (k *Keeper) copyRecord(ctx context.Context, h *held, r *Record) (node string) {
	s := &h.second
	if s.node == "" && !k.choose(h) {
		return ""
	}
	if s.backlog == nil {
		err := k.appendAt(ctx, s.node, r)
		if err == nil {
			k.joined(h)
			return s.node
		}
		if errors.Is(err, ErrNotHere) {
			err = k.beginCopy(h)
		}
		if err != nil {
			k.lose(h, err)
			return ""
		}
	}
	if err := s.backlog.add(r); err != nil {
		k.lose(h, err)
	}
	return ""
}

// beginCopy begins to give the second node the whole state.
func (k *Keeper) beginCopy(h *held) error {
	h.mu.Lock()
	_, stored := h.store.Stored()
	h.mu.Unlock()
	missing, err := newBacklog(k.options.Folder, stored)
	if err != nil {
		return err
	}
	node := h.second.node
	ctx, cancel := context.WithCancel(k.ctx)
	h.second.backlog, h.second.giveUp = missing, cancel
	k.copying.Go(func() {
		defer cancel()
		defer missing.close()
		k.copyAll(ctx, h, node, missing)
	})
	return nil
}

// choose chooses the second node. It returns false if there is none.
func (k *Keeper) choose(h *held) bool {
	s := &h.second
	others := k.options.Cluster.Others(h.topology)
	if i := slices.IndexFunc(others, func(node string) bool { return time.Now().After(s.avoid[node]) }); i >= 0 {
		s.node = others[i]
	} else if len(others) > 0 {
		s.node = others[0]
	}
	return s.node != ""
}

func (k *Keeper) joined(h *held) {
	s := &h.second
	if s.alone {
		k.options.Logger.Info("the state of a topology is on a second node again", slog.String("topology", h.topology), slog.String("second", s.node))
	}
	s.alone, s.backlog = false, nil
}

func (k *Keeper) lose(h *held, err error) {
	s := &h.second
	if !s.alone {
		k.options.Logger.Warn("the state of a topology is on no second node: if this one is lost, the topology can't resume", slog.String("topology", h.topology),
			slog.String("second", s.node), "error", err)
	}
	if s.backlog != nil {
		s.giveUp()
	}
	if s.avoid == nil {
		s.avoid = map[string]time.Time{}
	}
	s.avoid[s.node] = time.Now().Add(avoidFor)
	s.node, s.backlog, s.alone = "", nil, true
}

// copyAll gives a node the whole state, and then the commits that have come meanwhile.
func (k *Keeper) copyAll(ctx context.Context, h *held, node string, missing *backlog) {
	from, to := io.Pipe()
	numbers := make(chan uint64, 1)
	go func() {
		number, err := disk.Copy(h.dir, nil, to)
		_ = to.CloseWithError(err)
		numbers <- number
	}()
	err := k.options.Cluster.Replace(ctx, node, h.topology, from)
	_ = from.CloseWithError(errors.New("the other node takes no more"))
	number := <-numbers
	h.making.Lock()
	defer h.making.Unlock()
	if h.second.backlog != missing || k.ctx.Err() != nil {
		return // the copy was given up, the topology has ended, or another node has replaced the state here
	}
	if err == nil {
		// New commits wait meanwhile, so the second node catches up however fast they come.
		err = missing.each(h.topology, number, func(r *Record) error { return k.appendAt(ctx, node, r) })
	}
	if err != nil {
		k.lose(h, err)
		return
	}
	k.joined(h)
	last, before, err := h.last()
	if err != nil || last != missing.last() {
		return // the other node counts from the next commit on
	}
	c := &fsm.Commit{Topology: h.topology, After: before, Number: last, Nodes: []string{k.options.Node, node}}
	if err := k.options.Cluster.Decide(k.ctx, c); err != nil {
		k.options.Logger.Debug("a second node has the state, and is a replica from the next checkpoint on", slog.String("topology", h.topology), "error", err)
	}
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
