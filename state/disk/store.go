package disk

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"sync/atomic"

	"github.com/gstorm/gstorm/internal/sys/durable"
	"github.com/gstorm/gstorm/state"
)

// Store is the state of a topology in a folder. Only one goroutine may use it at a time.
type Store struct {
	files *contents // the last log gets the commits
	torn  bool      // behind the end of the log there may be a part of a commit that has failed
	ahead bool      // the file committedName may have the number of that commit

	limits
	start  func(func())   // starts a goroutine
	least  int64          // logs up to this size are not replaced, because that has failed; 0: it has not
	making chan compacted // receives the result of the work in the background; nil: there is none
	fault  error          // why that has failed the last time

	memory       int           // for sorting; 0: the store makes no tables
	shared       *sharedTables // of the last LoadSections; nil: it has left nothing in the files
	keepsLog     bool          // see KeepLog
	isTableDue   atomic.Bool   // see SortSoon
	hasCommitted bool
}

// TopologyError says that a folder has the state of another topology.
type TopologyError struct{ Dir, Has, Wanted string }

// Error names both topologies.
func (e *TopologyError) Error() string {
	return fmt.Sprintf("%s has the state of topology %q, not of %q: each topology needs a directory of its own", e.Dir, e.Has, e.Wanted)
}

// Open opens the state of a topology, and locks its folder until Close. It creates the folder if there is none. The error is a
// *TopologyError, *InUseError, *FormatError or *DamagedError, or one of the file system.
func Open(dir, topology string) (*Store, error) {
	d, err := lockDirectory(dir)
	if err != nil {
		return nil, err
	}
	s, err := open(d, topology)
	if err != nil {
		return nil, errors.Join(err, d.close())
	}
	return s, nil
}

func open(f folder, topology string) (*Store, error) {
	files, err := openContents(f)
	if err != nil {
		return nil, err
	}
	s := &Store{files: files, start: func(job func()) { go job() }, limits: usualLimits}
	if err := s.prepare(topology); err != nil {
		return nil, errors.Join(err, files.close())
	}
	return s, nil
}

// prepare makes the files ready for the next commit.
func (s *Store) prepare(topology string) error {
	f := s.files
	if f.topology != "" && f.topology != topology {
		return &TopologyError{f.folder.path(""), f.topology, topology}
	}
	f.topology = topology
	if err := f.index(); err != nil {
		return err
	}
	if err := f.folder.sync(); err != nil { // a process that was killed may have left a new base or log without that
		return err
	}
	for _, name := range f.obsolete {
		if err := f.folder.remove(name); err != nil {
			return err
		}
	}
	if f.end > 0 {
		return nil
	}
	s.torn = true // perhaps
	if len(f.logs) == 0 {
		if err := s.newLog(); err != nil {
			return err
		}
	}
	return s.adoptLast()
}

// adoptLast makes the last commit durable and records it, before the caller relies on it. The process that wrote it may have been killed before that.
func (s *Store) adoptLast() (err error) {
	f := s.files
	if err := f.logs[len(f.logs)-1].Sync(); err != nil {
		return err
	}
	if f.committed == nil {
		f.committed, err = createCommitted(f.folder, f.number)
		return err
	}
	if err := f.committed.Sync(); err != nil { // the slot that the next write spares
		return err
	}
	if f.committed.number == f.number {
		return nil
	}
	return f.committed.set(f.number)
}

// Stored implements host.CommitsStored.
func (s *Store) Stored() (commits, bytes uint64) {
	bytes = uint64(s.files.olderBytes())
	for _, log := range s.files.logs {
		bytes += uint64(log.size)
	}
	return s.files.number, bytes
}

// newLog begins a log behind the last commit.
func (s *Store) newLog() error {
	f := s.files
	log, err := createPart(f.folder, f.number, logSuffix, f.topology, func(*part) error { return nil })
	if err != nil {
		return err
	}
	f.logs = append(f.logs, log)
	return nil
}

// Load calls f with every value of the last commit, and returns the number of that commit; 0: there was none. The change is valid during
// the call, its texts for ever.
func (s *Store) Load(f func(*state.Change) error) (number uint64, err error) {
	s.finish(true)
	err = s.files.each(f)
	return s.files.number, err
}

// Commit stores changes. When it returns nil they survive the end of the machine. After an error nothing has changed, and the caller may
// try again, unless a file or the folder was removed, renamed or truncated. number must be larger than that of the last commit.
func (s *Store) Commit(number uint64, changes []state.Change) error {
	format := 1
	for i := range changes {
		format = max(format, state.Format(changes[i].State))
	}
	return s.commit(number, state.Pieces(changes), format)
}

// CommitPacked is Commit with the changes as a state.Packer has written them.
func (s *Store) CommitPacked(number uint64, changes []byte) error {
	format := 1
	if err := state.Unpack(changes, func(c *state.Change, _ []byte) error {
		format = max(format, state.Format(c.State))
		return nil
	}); err != nil {
		return err // it would make the folder unreadable
	}
	return s.commit(number, slices.Values([][]byte{changes}), format)
}

// commit appends a record. The commits before it are final then, and can become a base.
func (s *Store) commit(number uint64, content iter.Seq[[]byte], format int) error {
	f := s.files
	if f.end > 0 {
		return fmt.Errorf("%s is a savepoint, and takes no checkpoints", f.folder.path(""))
	}
	if number <= f.number {
		return fmt.Errorf("checkpoint %d can't follow checkpoint %d", number, f.number)
	}
	if err := s.checkPlace(); err != nil {
		return err
	}
	if err := s.undoFailed(); err != nil {
		return err
	}
	s.compact(number)
	log := f.logs[len(f.logs)-1]
	if err := log.raise(format); err != nil {
		return err
	}
	size := log.size
	err := log.appendRecord(number, content)
	if err == nil {
		err = log.Sync()
	}
	if err == nil {
		err = f.committed.set(number)
		s.ahead = err != nil
	}
	if err != nil {
		log.size, s.torn = size, true
		return err
	}
	f.before, f.number, f.indexed, s.hasCommitted = f.number, number, false, true
	return nil
}

// checkPlace returns a *durable.MovedError if the next Open would not find the files.
func (s *Store) checkPlace() error {
	s.finish(false)
	f := s.files
	parts := f.logs[len(f.logs)-1:]
	if s.making == nil { // otherwise the others are about to be removed
		parts = f.parts()
	}
	for _, p := range parts {
		if err := f.folder.holds(p.name, p.file); err != nil {
			return err
		}
		size, err := p.Size()
		if err != nil {
			return err
		}
		if size < p.size || size > p.size && !s.torn {
			return &durable.MovedError{Path: f.folder.path(p.name)}
		}
	}
	return f.folder.holds(committedName, f.committed.file)
}

// undoFailed removes what a commit that has failed may have left.
func (s *Store) undoFailed() error {
	f := s.files
	if s.ahead {
		if err := f.committed.set(f.number); err != nil {
			return err
		}
		s.ahead = false
	}
	if !s.torn {
		return nil
	}
	log := f.logs[len(f.logs)-1]
	if err := cmp.Or(log.Truncate(log.size), log.Sync()); err != nil { // another log may follow, which only a complete one can have behind it
		return err
	}
	s.torn = false
	return nil
}

// Fault returns why the last base or table could not be made, or what a verification of the tables has found; nil: nothing has failed.
// A *DamagedError means that the folder can't be opened again.
func (s *Store) Fault() error {
	s.finish(false)
	return s.fault
}

// Last returns the numbers of the last commit and of the one before. If that is not known, because it is part of a base or table, both are the same.
func (s *Store) Last() (number, before uint64) { return s.files.number, s.files.before }

// Close is SortLast, and releases the folder. It returns an error if the last base or table could not be made. Nothing is lost then, but the log will go on growing.
func (s *Store) Close() error {
	s.shared.close()
	s.SortLast()
	err := s.fault
	if err != nil {
		err = fmt.Errorf("the log of the state could not be made smaller: %w", err)
	}
	return errors.Join(err, s.files.close(), s.files.folder.close())
}

// Read calls f with every value of the last commit, also while a process uses the folder. It returns the name of the topology, which is
// "" behind an import, and the number of the commit.
func Read(dir string, f func(*state.Change) error) (topology string, number uint64, err error) {
	err = read(dir, nil, func(files *contents) error {
		err := files.each(f)
		topology, number = files.topology, files.number
		return err
	})
	if err != nil {
		return "", 0, err
	}
	return topology, number, nil
}

// Import fills a folder with the values that each gives to add. If it returns an error, the folder has no values. The next topology that
// opens the folder gets them, whatever its name is.
func Import(dir string, each func(add func(*state.Change) error) error) (err error) {
	d, err := lockDirectory(dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	files, err := openContents(d)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, files.close()) }()
	if len(files.parts()) > 0 || files.stored() > 0 {
		return fmt.Errorf("%s has state already: an import needs a new directory", dir)
	}
	seen := map[id]bool{}
	base, err := writeBase(d, 1, "", func(add func(*state.Change) error) error {
		return each(func(c *state.Change) error {
			id := files.hash.id(c, []byte(c.Key))
			if seen[id] {
				return errors.New("this value is there twice")
			}
			seen[id] = true
			return add(c)
		})
	})
	if err != nil {
		return err
	}
	return base.Close()
}
