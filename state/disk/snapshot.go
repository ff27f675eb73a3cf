package disk

import (
	"errors"
	"os"

	"github.com/gstorm/gstorm/state"
)

// Snapshot is a directory that Link has made for one reader, which sorts its logs and reads it in place. Commits go to the original.
type Snapshot struct {
	store *Store
	dir   string
}

// OpenSnapshot takes over such a directory. The caller calls Remove. After an error the directory is gone.
func OpenSnapshot(dir, topology string) (*Snapshot, error) {
	store, err := Open(dir, topology)
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(dir))
	}
	return &Snapshot{store, dir}, nil
}

// Load is Store.Load.
func (s *Snapshot) Load(f func(*state.Change) error) (number uint64, err error) {
	return s.store.Load(f)
}

// LoadSections is Store.LoadSections. The sections of the last call outlast Remove.
func (s *Snapshot) LoadSections(o InPlace, f func(*state.Change) error) (number uint64, err error) {
	if err := s.sortLogs(int(max(o.Memory, s.store.leastMemory))); err != nil {
		return 0, err
	}
	return s.store.LoadSections(o, f)
}

// sortLogs replaces the logs behind the tables by one more table. That only removes links, and a merge would take too long.
func (s *Snapshot) sortLogs(memory int) error {
	f := s.store.files
	if len(f.tables) == 0 || f.logBytes() == 0 {
		return nil
	}
	next := makeTable(f.upToLog(len(f.logs)), f.number, memory, neverMerged)
	if next.err != nil {
		return next.err
	}
	f.tables, f.logs, f.indexed = append(f.tables, next.table), nil, false
	return nil
}

// Remove removes the directory. The files of sections keep their space until their last reader is released.
func (s *Snapshot) Remove() error {
	f := s.store.files
	return errors.Join(f.close(), f.folder.close(), os.RemoveAll(s.dir))
}
