package worker

import (
	"context"
	"errors"
	"log/slog"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/host"
	"github.com/gstorm/gstorm/internal/spill"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/state/disk"
)

// snapshotted reads the state from files that the agent has linked, and stores it as commits does. It implements host.Commits and launch.Sectioned.
type snapshotted struct {
	commits  *commits
	snapshot *disk.Snapshot // nil: it was removed
	log      *slog.Logger
}

// withSnapshot returns c with a snapshot of the state, or c itself if this node has none.
func (w *worker) withSnapshot(ctx context.Context, c *commits) host.Commits {
	dir, err := w.client.Snapshot(ctx, c.topology)
	if e, ok := errors.AsType[*api.Error](err); ok && e.Kind == api.NotFound {
		return c
	}
	var snapshot *disk.Snapshot
	if err == nil {
		snapshot, err = disk.OpenSnapshot(dir, c.topology)
	}
	if err != nil {
		w.log.Warn("the state can't be read in place, so it is read whole", "error", err)
		return c
	}
	w.log.Info("the state is read in place from the replica on this node")
	return &snapshotted{c, snapshot, w.log}
}

// Load implements host.Commits.
func (s *snapshotted) Load(f func(*state.Change) error) (_ uint64, err error) {
	s.commits.last, err = s.snapshot.Load(f)
	return s.commits.last, err
}

// LoadSections implements launch.Sectioned.
func (s *snapshotted) LoadSections(selects spill.Selector, memory int64, f func(*state.Change) error, section func(*spill.Section)) (_ uint64, err error) {
	s.commits.last, err = s.snapshot.LoadSections(disk.InPlace{Selects: selects, Memory: memory, Section: section}, f)
	return s.commits.last, err
}

// Commit implements host.Commits. No load follows the first call.
func (s *snapshotted) Commit(number uint64, changes []state.Change) error {
	if s.snapshot != nil {
		if err := s.snapshot.Remove(); err != nil {
			s.log.Warn("the snapshot of the state can't be removed, so the agent does that later", "error", err)
		}
		s.snapshot = nil
	}
	return s.commits.Commit(number, changes)
}

// Stored implements host.CommitsStored.
func (s *snapshotted) Stored() (commits, bytes uint64) { return s.commits.Stored() }
