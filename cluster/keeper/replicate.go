package keeper

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/state/disk"
)

// Replicate puts the last commit of a state on some nodes, and then has the log name these as its only holders. This node must have the commit,
// or the error is ErrNotHere; it need not be among the nodes. Commits continue meanwhile, and go to the former holders until the end. If ctx ends,
// the copies continue, and a later call waits for them.
//
// Without nodes, Replicate has the log name the holder of a state in a recovered cluster, which may be any node.
func (k *Keeper) Replicate(ctx context.Context, topology string, nodes []string) error {
	if len(nodes) == 0 {
		return k.Read(ctx, topology, Selection{}, func(uint64) {}, io.Discard)
	}
	h, err := k.of(topology)
	if err != nil {
		return err
	}
	for _, begin := range []bool{true, false} {
		// A node takes long to open a large state. It does that now, while no commit waits. An error comes again below.
		_, _ = k.Last(topology)
		for _, node := range k.notHere(nodes) {
			_, _ = k.options.Cluster.Last(ctx, node, topology)
		}
		copies, err := k.switchTo(ctx, h, nodes, begin)
		if err != nil || len(copies) == 0 {
			return err
		}
		for _, f := range copies {
			select {
			case <-f.copied:
			case <-ctx.Done():
				return ctx.Err()
			}
			if f.err != nil {
				return fmt.Errorf("the copy to %s failed: %w", k.options.Cluster.Name(f.node), f.err)
			}
		}
	}
	return nil
}

func (k *Keeper) notHere(nodes []string) []string {
	return slices.DeleteFunc(slices.Clone(nodes), func(node string) bool { return node == k.options.Node })
}

// switchTo makes some nodes the only holders of a state if all have its last commit. Otherwise it returns the copies to wait for, or an
// error if it must not begin any.
func (k *Keeper) switchTo(ctx context.Context, h *held, nodes []string, begin bool) (copies []*follower, err error) {
	h.making.Lock()
	defer h.making.Unlock()
	ctx, cancel := context.WithTimeout(ctx, k.options.CopyWithin)
	defer cancel()
	h.mu.Lock()
	kept, err := k.settle(ctx, h)
	h.mu.Unlock()
	if err != nil {
		return nil, err
	}
	h.followers.at = time.Time{} // the next commit finds the holders in the log
	others := k.notHere(nodes)
	for _, node := range others {
		last, err := uint64(0), error(nil)
		f := h.followers.find(node)
		if f == nil || f.backlog == nil {
			last, err = k.options.Cluster.Last(ctx, node, h.topology)
		}
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s: %w", k.options.Cluster.Name(node), err)
		case last == kept.Number, holds(kept, node, last):
			continue
		case !begin:
			return nil, fmt.Errorf("the copy on %s has not caught up with the checkpoints", k.options.Cluster.Name(node))
		case f == nil || f.backlog == nil:
			if f, err = k.beginCopy(h, node); err != nil {
				return nil, err
			}
		}
		copies = append(copies, f)
	}
	if len(copies) > 0 {
		return copies, nil
	}
	if len(others) < len(nodes) {
		nodes = append([]string{k.options.Node}, others...) // the first holder is the one that receives the commits
	}
	h.followers.keep(func(*follower) bool { return false })
	return nil, k.options.Cluster.Decide(ctx, &fsm.Commit{Topology: h.topology, After: kept.Number, Number: kept.Number, Nodes: nodes, Only: true})
}

// holds reports whether a node whose last commit has a number is a holder according to the log, and really has that commit. It may have a later
// one that is not decided yet.
func holds(kept *fsm.Kept, node string, last uint64) bool {
	return last >= kept.Number && slices.Contains(kept.Nodes, node)
}

// Tables is disk.TableDigests for the state of a topology here, also if that is behind or damaged.
func (k *Keeper) Tables(topology string) (map[string]string, error) {
	h, err := k.of(topology)
	if err != nil {
		return nil, err
	}
	h.mu.Lock()
	if h.used = time.Now(); h.store != nil {
		h.store.SortLast() // a merge must not replace the tables afterwards
	}
	h.mu.Unlock()
	digests, err := disk.TableDigests(h.dir)
	if err != nil {
		return map[string]string{}, nil //nolint:nilerr // the copy replaces what can't be read
	}
	return digests, nil
}

// copierFor returns the function that writes a state for another node. If the state is sorted, its copy lacks the tables that the node has.
func (k *Keeper) copierFor(ctx context.Context, node string, h *held) func(io.Writer) (number uint64, err error) {
	if k.options.Tables != nil && disk.SortedUpTo(h.dir) > 0 {
		if held, err := k.options.Tables(ctx, node, h.topology); err == nil { // an earlier version has no answer
			return func(to io.Writer) (uint64, error) { return disk.CopyFiles(h.dir, held, to) }
		}
	}
	return func(to io.Writer) (uint64, error) { return disk.Copy(h.dir, nil, to) }
}

// mayReplace returns an error if the state here must not be replaced by a copy, because it has the last commit, or one that may be about to count.
// That applies also if the log does not name this node, because the command that does may be in flight. The sender is behind then, or needs no copy
// at its next attempt. repairs reports that the log names this node, and its replica is bad. h.mu is held.
func (k *Keeper) mayReplace(h *held) (repairs bool, err error) {
	var last uint64 // 0: there is no state that can be used
	if h.open(false) == nil {
		last, _ = h.store.Last()
	}
	kept, err := k.keptNow(h)
	switch {
	case err != nil:
		return false, err
	case kept == nil || last == 0:
	case last == kept.Number, holds(kept, k.options.Node, last):
		return false, errors.New("the node has the last checkpoint already")
	case last > kept.Number && time.Since(h.written) < k.options.StaleAfter:
		return false, errors.New("the node has a later checkpoint, which may be about to count")
	}
	return k.lacks(kept, last), nil
}

// keptNow asks the leader where a state is; nil: it has ended, or has no commits.
func (k *Keeper) keptNow(h *held) (*fsm.Kept, error) {
	ctx, cancel := context.WithTimeout(k.ctx, k.options.CopyWithin)
	defer cancel()
	kept, err := k.options.Cluster.Kept(ctx, h.topology)
	if errors.As(err, new(*fsm.NotFoundError)) {
		return nil, nil
	}
	return kept, err
}

// repair replaces a bad replica by a copy. As long as the log names this node, that must have the commit that counts: the files may be all that is
// left of it, and a copy of another one would pass for a replica. h.making and h.mu are held.
func (k *Keeper) repair(h *held, from io.Reader) error {
	return k.WithTemporary(func(dir string) error {
		number, err := disk.ReceiveBeside(dir, h.dir, from)
		if err != nil {
			return err
		}
		kept, err := k.keptNow(h)
		if err != nil {
			return err
		}
		if k.lacks(kept, 0) && number != kept.Number {
			return errors.New("the copy is not of the last checkpoint, so it does not replace the damaged replica")
		}
		return piped(
			func(to io.Writer) error {
				_, err := disk.CopyFiles(dir, nil, to)
				return err
			},
			func(from io.Reader) error {
				_, err := disk.Receive(h.dir, from)
				return err
			})
	})
}
