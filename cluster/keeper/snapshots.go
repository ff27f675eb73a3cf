package keeper

import (
	"context"
	"crypto/rand"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gstorm/gstorm/state/disk"
)

const (
	snapshotPrefix = "snapshot-"
	// snapshotLife is how long Clean leaves a snapshot, whose worker may have ended before it could remove it. The files that a worker has opened stay valid.
	snapshotLife = 10 * time.Minute
)

// Snapshot links the last commit of a topology into a directory for disk.OpenSnapshot, and returns its path. The error is ErrNotHere if this
// node does not have that commit in sorted files. A bucket gets the commit first, because the reader's sinks write what it has.
func (k *Keeper) Snapshot(ctx context.Context, topology string) (dir string, err error) {
	h, err := k.of(topology)
	if err != nil {
		return "", err
	}
	h.mu.Lock()
	kept, err := k.settle(ctx, h)
	isSorted := err == nil && h.store.HasTables()
	h.mu.Unlock()
	if err != nil {
		return "", err
	}
	if !isSorted {
		return "", ErrNotHere
	}
	if kept.Bucket != nil {
		if err := k.options.Publish(ctx, topology, kept.Bucket, kept.Number); err != nil {
			return "", err
		}
	}
	if err := os.MkdirAll(k.temporary(), 0o700); err != nil {
		return "", err
	}
	if dir, err = filepath.Abs(filepath.Join(k.temporary(), snapshotPrefix+rand.Text())); err != nil {
		return "", err
	}
	if err := disk.Link(h.dir, dir, topology, kept.Number); err != nil {
		return "", err
	}
	// The worker fails if it reads a damaged block. Its successor must then get another replica.
	k.copying.Go(func() { _ = k.verify(h, kept) }) // Damaged has what it finds
	return dir, nil
}

// removeOldSnapshots removes the snapshots that workers have left behind.
func (k *Keeper) removeOldSnapshots() {
	entries, _ := os.ReadDir(k.temporary()) // it only exists after its first use
	for _, entry := range entries {
		info, err := entry.Info()
		if err != nil || !strings.HasPrefix(entry.Name(), snapshotPrefix) || time.Since(info.ModTime()) < snapshotLife {
			continue
		}
		if err := os.RemoveAll(filepath.Join(k.temporary(), entry.Name())); err != nil {
			k.options.Logger.Warn("the snapshot of a state can't be removed", slog.String("name", entry.Name()), "error", err)
		}
	}
}
