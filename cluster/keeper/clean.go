package keeper

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm/cluster/fsm"
	"github.com/gstorm/gstorm/state/disk"
)

// Clean removes the states of topologies that have ended, and the copies of states whose replicas are on other nodes.
func (k *Keeper) Clean(ctx context.Context) {
	k.removeOldSnapshots()
	entries, err := os.ReadDir(k.options.Folder)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		k.options.Logger.Warn("the states of topologies can't be listed", "error", err)
	}
	for _, entry := range entries {
		id, _, _ := strings.Cut(entry.Name(), ".") // behind the id is what an interrupted copy has left
		h, err := k.of(id)
		if err != nil {
			continue
		}
		asked := time.Now()
		switch kept, err := k.options.Cluster.Kept(ctx, h.topology); {
		case errors.As(err, new(*fsm.NotFoundError)):
			if err := k.remove(h); err != nil {
				k.options.Logger.Warn("the state of a topology that has ended can't be removed", slog.String("topology", h.topology), "error", err)
			}
		case err == nil && kept != nil && k.elsewhere(ctx, h.topology, kept):
			if err := k.removeStale(h, asked); err != nil {
				k.options.Logger.Warn("a stale copy of a state can't be removed", slog.String("topology", h.topology), "error", err)
			}
		}
	}
}

// elsewhere reports whether this node is no holder of a state, and two holders confirm that they have it. Until then a stale copy is of use to
// AcceptLoss.
func (k *Keeper) elsewhere(ctx context.Context, topology string, kept *fsm.Kept) bool {
	if slices.Contains(kept.Nodes, k.options.Node) {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, k.options.CopyWithin)
	defer cancel()
	confirmed := 0
	for _, node := range kept.Nodes {
		if last, err := k.options.Cluster.Last(ctx, node, topology); err == nil && last >= kept.Number {
			confirmed++
		}
	}
	return confirmed >= 2
}

// removeStale removes a copy that was no replica at a time, unless it may be about to become one.
func (k *Keeper) removeStale(h *held, asked time.Time) error {
	if !h.making.TryLock() { // a copy is arriving, which may take minutes
		return nil
	}
	defer h.making.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed || asked.Sub(h.used) < k.options.StaleAfter {
		return nil
	}
	err := h.erase()
	if k.options.Replaced != nil {
		k.options.Replaced(h.topology)
	}
	return err
}

// erase removes the files. h.making and h.mu are held.
func (h *held) erase() error {
	h.followers.reset()
	_ = h.close() // a failed compaction does not matter for files that are removed
	if err := disk.Remove(h.dir); err != nil {
		return err
	}
	h.repaired()
	return nil
}

func (k *Keeper) remove(h *held) error {
	h.making.Lock()
	defer h.making.Unlock()
	h.mu.Lock()
	defer h.mu.Unlock()
	if err := h.erase(); err != nil {
		return err
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.held, h.topology)
	delete(k.lead, h.topology)
	return nil
}
