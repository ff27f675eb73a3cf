package timeseries

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Store has the recorders of all topologies on one node. Its methods may be called from any goroutine, but only one process at a
// time may use the folder.
type Store struct {
	folder string
	bytes  int64

	mu   sync.Mutex           // guards open
	open map[string]*Recorder // by the id of the topology
}

// NewStore returns a store in a folder, which need not exist. bytes is the maximum total size. Topologies for which there is no
// space have no history.
func NewStore(folder string, bytes int64) *Store {
	return &Store{folder: folder, bytes: bytes, open: map[string]*Recorder{}}
}

// of returns the recorder of a topology. The topology's id must be valid as a folder name. The recorder is valid even if there is
// an error. mu is held.
func (s *Store) of(topology string, at time.Time) (*Recorder, error) {
	if recorder := s.open[topology]; recorder != nil {
		return recorder, nil
	}
	folder := filepath.Join(s.folder, topology)
	recorder, err := open(folder, func(bytes int64) bool { return s.used()+bytes <= s.bytes }, at)
	s.open[topology] = recorder
	return recorder, err
}

// used returns the maximum total size of the existing files.
func (s *Store) used() (sum int64) {
	for _, folder := range s.folders() {
		for i := range Tiers {
			file, err := os.Open(filepath.Join(s.folder, folder, Tiers[i].name))
			if err != nil {
				continue // the file does not exist
			}
			if size, err := ringSize(file); err == nil {
				sum += size
			}
			_ = file.Close() // it was only read
		}
	}
	return sum
}

func (s *Store) folders() (names []string) {
	entries, _ := os.ReadDir(s.folder) // an unreadable folder can't be written either, and that error is reported
	for _, e := range entries {
		if e.IsDir() {
			names = append(names, e.Name())
		}
	}
	return names
}

// Give adds the counts of a worker process. An error means that the earlier counts of the topology are lost.
func (s *Store) Give(topology string, worker int, counted *stats.Snapshot, at time.Time) error {
	s.mu.Lock()
	recorder, err := s.of(topology, at)
	s.mu.Unlock()
	recorder.Give(worker, counted, at)
	return err
}

// Get returns the recorder of a topology, or nil if there is none.
func (s *Store) Get(topology string, at time.Time) *Recorder {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.open[topology] == nil && !slices.Contains(s.folders(), topology) {
		return nil
	}
	recorder, _ := s.of(topology, at) // if the counts are lost, the recorder is empty
	return recorder
}

// Record writes the new counts of all topologies. It has to be called every second. The error names all topologies that could not
// be written.
func (s *Store) Record(at time.Time) error {
	s.mu.Lock()
	recorders := slices.Collect(maps.Values(s.open))
	s.mu.Unlock()
	var failed error
	for _, recorder := range recorders {
		failed = errors.Join(failed, recorder.Record(at))
	}
	return failed
}

// Clean removes the files of topologies that have ended, and files that are older than every tier's span. It closes the files of
// topologies without new counts. running and ended report whether a topology runs, and whether it is known to have ended.
func (s *Store) Clean(running, ended func(topology string) bool, at time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var failed error
	for id, recorder := range s.open {
		if recorder.rests(at) {
			failed = errors.Join(failed, recorder.close(at))
			delete(s.open, id)
		}
	}
	longest := Tiers[len(Tiers)-1]
	for _, id := range s.folders() {
		if s.open[id] != nil || running(id) {
			continue
		}
		info, err := os.Stat(filepath.Join(s.folder, id, nowName))
		if errors.Is(err, fs.ErrNotExist) || ended(id) || err == nil && at.Sub(info.ModTime()) > longest.Span+longest.Step {
			failed = errors.Join(failed, os.RemoveAll(filepath.Join(s.folder, id)))
		}
	}
	return failed
}

// rests reports whether no counts were added for a long time.
func (r *Recorder) rests(at time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return at.Sub(r.given) > forgetProcesses
}

// Close writes the new counts and closes all files.
func (s *Store) Close(at time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var failed error
	for id, recorder := range s.open {
		failed = errors.Join(failed, recorder.close(at))
		delete(s.open, id)
	}
	return failed
}
