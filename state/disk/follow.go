package disk

import (
	"errors"
	"io/fs"
	"os"

	"github.com/gstorm/gstorm/state"
)

// ErrOutrun says that a base has replaced commits that a Follower had not read.
var ErrOutrun = errors.New("checkpoints were compacted before they could be read")

// Follower reads the commits that a process adds to a directory. It keeps its log open, so it only falls behind if two new logs begin between
// two calls of Read. One goroutine at a time uses it.
type Follower struct {
	folder folder
	log    *part  // nil: the directory had none; its field begin is the end of what was read
	number uint64 // of the last commit that was read, or that the log follows
}

// Follow returns a follower that reads at least the commits after this call.
func Follow(dir string) (*Follower, error) {
	d, err := openDirectory(dir, os.O_RDONLY)
	if err != nil {
		return nil, err
	}
	f := &Follower{folder: d}
	names, err := d.names()
	for _, name := range names {
		if number, _, ok := split(name); ok {
			f.number = max(f.number, number)
		}
	}
	if err == nil {
		_, err = f.openNext(names)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return f, nil
}

// Read calls visit with the changes of the commits that it has not read yet, and with the number of each. A change is valid during the visit.
func (f *Follower) Read(visit func(number uint64, c *state.Change) error) error {
	for {
		names, err := f.folder.names() // first, because a log gets no commit after the next one has
		if err == nil && f.log != nil {
			err = f.readLog(visit)
		}
		if err != nil {
			return err
		}
		if hasNext, err := f.openNext(names); !hasNext {
			return err
		}
	}
}

// readLog stops at a record that is invalid, because that is still being written.
func (f *Follower) readLog(visit func(uint64, *state.Change) error) (err error) {
	if f.log.size, err = f.log.Size(); err != nil || f.log.size <= f.log.begin {
		return err
	}
	for r := newReader(f.log, new(buffer)); ; {
		content, incomplete := r.next()
		if incomplete != nil {
			return nil //nolint:nilerr // the next call reads it
		}
		f.log.begin, f.number = r.at, r.number
		err := state.Unpack(content, func(c *state.Change, key []byte) error {
			c.Key = string(key)
			return visit(r.number, c)
		})
		if err != nil {
			return err
		}
	}
}

// openNext continues with the log that follows the last commit, and reports whether some names have one.
func (f *Follower) openNext(names []string) (found bool, err error) {
	hasLater := false
	for _, name := range names {
		number, suffix, ok := split(name)
		hasLater = hasLater || ok && number > f.number
		if isNext := ok && suffix == logSuffix && number == f.number; !isNext || f.log != nil && f.log.name == name {
			continue
		}
		next, _, err := openPart(f.folder, name)
		if errors.Is(err, fs.ErrNotExist) {
			return false, ErrOutrun
		}
		if err != nil {
			return false, err
		}
		if f.log != nil {
			_ = f.log.Close() // it was only read
		}
		f.log = next
		return true, nil
	}
	if hasLater {
		return false, ErrOutrun
	}
	return false, nil
}

// Close closes the files.
func (f *Follower) Close() (err error) {
	if f.log != nil {
		err = f.log.Close()
	}
	return errors.Join(err, f.folder.close())
}
