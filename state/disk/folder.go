package disk

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gstorm/gstorm/internal/sys/durable"
)

// folder is what a Store needs of a folder. Tests use one in memory that crashes.
type folder interface {
	names() ([]string, error)
	open(name string) (file, error)   // to read and write
	create(name string) (file, error) // an empty file
	rename(from, to string) error     // survives a crash only after sync
	sync() error
	holds(name string, f file) error // fails if the name is no longer that of the open file
	remove(name string) error
	scratch() (file, error)  // an empty file without a name
	path(name string) string // for messages
	close() error
}

type file interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
	Size() (int64, error)
	Truncate(size int64) error
	Sync() error
}

// directory is a folder of the file system.
type directory struct {
	dir  string
	lock *os.File // the directory itself; closing it releases the lock
	mode int      // for opening files
}

// InUseError says that another process has opened the folder.
type InUseError struct{ Dir string }

// Error names the folder.
func (e *InUseError) Error() string {
	return fmt.Sprintf("the state in %s is in use by another process", e.Dir)
}

// lockDirectory creates a directory if necessary and locks it for this process.
func lockDirectory(dir string) (*directory, error) {
	if err := durable.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	d, err := openDirectory(dir, os.O_RDWR)
	if err != nil {
		return nil, err
	}
	err = unix.Flock(int(d.lock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) { // IsInUse may have it for a moment
		time.Sleep(longestProbe)
		err = unix.Flock(int(d.lock.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	}
	if err != nil {
		_ = d.lock.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, &InUseError{dir}
		}
		return nil, &os.PathError{Op: "lock", Path: dir, Err: err}
	}
	return d, nil
}

// longestProbe is for how long IsInUse may hold the lock of a directory.
const longestProbe = 20 * time.Millisecond

// IsInUse reports whether a process is known to have the state in a directory open.
func IsInUse(dir string) bool {
	d, err := openDirectory(dir, os.O_RDONLY)
	if err != nil {
		return false
	}
	defer func() { _ = d.close() }() // it was only opened
	return errors.Is(unix.Flock(int(d.lock.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK)
}

// openDirectory opens a directory without a lock. mode is os.O_RDONLY or os.O_RDWR.
func openDirectory(dir string, mode int) (*directory, error) {
	opened, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	return &directory{dir, opened, mode}, nil
}

func (d *directory) path(name string) string { return filepath.Join(d.dir, name) }

func (d *directory) close() error { return d.lock.Close() }

func (d *directory) names() ([]string, error) {
	entries, err := os.ReadDir(d.dir)
	names := make([]string, len(entries))
	for i, entry := range entries {
		names[i] = entry.Name()
	}
	return names, err
}

func (d *directory) open(name string) (file, error) {
	return asFile(os.OpenFile(d.path(name), d.mode, 0))
}

func (d *directory) create(name string) (file, error) {
	return asFile(os.OpenFile(d.path(name), os.O_RDWR|os.O_CREATE|os.O_TRUNC, 0o600))
}

// scratch uses the directory for temporary files if d can't be written.
func (d *directory) scratch() (file, error) {
	f, err := os.CreateTemp(d.dir, "scratch-")
	if err != nil {
		f, err = os.CreateTemp("", "gstorm-scratch-")
	}
	if err == nil {
		_ = os.Remove(f.Name()) // otherwise it only takes space
	}
	return asFile(f, err)
}

func (d *directory) rename(from, to string) error { return os.Rename(d.path(from), d.path(to)) }

func (d *directory) sync() error { return durable.Sync(d.lock) }

func (d *directory) holds(name string, f file) error {
	if err := durable.StillAt(d.lock, d.dir); err != nil {
		return err
	}
	return durable.StillAt(f.(osFile).File, d.path(name))
}

func (d *directory) remove(name string) error { return os.Remove(d.path(name)) }

type osFile struct{ *os.File }

func asFile(f *os.File, err error) (file, error) {
	if err != nil {
		return nil, err
	}
	return osFile{f}, nil
}

func (f osFile) Sync() error { return durable.Sync(f.File) }

func (f osFile) Size() (int64, error) {
	info, err := f.Stat()
	if err != nil {
		return 0, err
	}
	return info.Size(), nil
}
