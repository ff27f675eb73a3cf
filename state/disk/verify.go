package disk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/gstorm/gstorm/internal/sys/durable"
	"github.com/gstorm/gstorm/state"
)

// Verify reads all files of a directory, also while a process uses it, and returns the number of the last commit. If stored bytes are damaged or
// missing, the error is a *DamagedError.
func Verify(dir string) (number uint64, err error) {
	err = read(dir, new(buffer), func(files *contents) error {
		number = files.number
		return files.checkOlder()
	})
	return number, err
}

// checkOlder reads the base or the tables. The logs were read by index.
func (c *contents) checkOlder() error {
	for _, t := range c.tables {
		if err := t.verify(); err != nil {
			return err
		}
	}
	if c.base == nil {
		return nil
	}
	return c.scanBase(func(*state.Change, []byte) error { return nil })
}

// Intact is what can still be used of a directory.
type Intact struct {
	Last   uint64 // the last commit that can be read, with all before it; 0: none
	Stored uint64 // the last commit that was stored, as far as that is known
}

// FindIntact returns what can be used of a directory that Verify has found damaged.
func FindIntact(dir string) (found Intact, err error) {
	d, err := openDirectory(dir, os.O_RDONLY)
	if err != nil {
		return found, err
	}
	files, found, err := openIntact(d)
	if files != nil {
		err = files.close()
	}
	return found, errors.Join(err, d.close())
}

// Salvage makes the last intact commit of a damaged directory its last one, under a higher number. keep selects its values. The former files
// stay in a new directory inside dir, whose path Salvage returns. No process may use dir.
func Salvage(dir string, keep func(*state.Change) bool) (found Intact, former string, err error) {
	d, err := lockDirectory(dir)
	if err != nil {
		return found, "", err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	files, found, err := openIntact(d)
	if err != nil {
		return found, "", err
	}
	if files == nil {
		return found, "", fmt.Errorf("%s has no intact checkpoint", dir)
	}
	defer func() { err = errors.Join(err, files.close()) }()
	former, highest, err := keepFiles(d)
	if err != nil {
		return found, "", err
	}
	number := max(found.Stored, highest) + 1 // so that the base makes all other files obsolete
	base, err := writeBase(d, number, files.topology, func(add func(*state.Change) error) error {
		return files.each(func(c *state.Change) error {
			if !keep(c) {
				return nil
			}
			return add(c)
		})
	})
	if err != nil {
		return found, "", err
	}
	replaced, err := createCommitted(d, number)
	if err == nil {
		err = replaced.Close()
	}
	return found, former, errors.Join(err, base.Close())
}

// keepFiles links the bases, tables and logs into a new directory inside d. It returns its path, and the highest number in their names.
func keepFiles(d *directory) (kept string, highest uint64, err error) {
	names, err := d.names()
	if err != nil {
		return "", 0, err
	}
	kept, err = os.MkdirTemp(d.dir, "damaged-")
	if err != nil {
		return "", 0, err
	}
	for _, name := range names {
		number, _, ok := split(name)
		if !ok {
			continue
		}
		highest = max(highest, number)
		if err := linkFile(d.path(name), filepath.Join(kept, name)); err != nil {
			return "", 0, err
		}
	}
	return kept, highest, durable.SyncDir(kept)
}

// openIntact opens the files up to the first damage. It returns nil if they have no commit.
func openIntact(f folder) (*contents, Intact, error) {
	var found Intact
	if last, _ := openCommitted(f); last != nil { // it may be the damaged file
		found.Stored = last.number
		_ = last.Close()
	}
	view := &intactPart{folder: f, damaged: ^uint64(0)}
	for {
		files, err := openIndexed(view, new(buffer))
		if err == nil {
			err = files.checkOlder()
			if err == nil && files.number > 0 {
				found.Last, found.Stored = files.number, max(found.Stored, files.number)
				return files, found, nil
			}
			err = errors.Join(err, files.close())
		}
		damage, ok := errors.AsType[*DamagedError](err)
		if !ok {
			return nil, found, err
		}
		if !view.cut(damage) {
			return nil, found, nil
		}
	}
}

// intactPart shows the files of a folder up to a place in a log, without committedName.
type intactPart struct {
	folder
	damaged uint64 // number of the first log that is not shown whole
	size    int64  // of that log; 0: it is not shown
}

// cut hides a damaged place and all after it. It returns false if that leaves nothing.
func (p *intactPart) cut(damage *DamagedError) bool {
	number, suffix, ok := split(filepath.Base(damage.File))
	size := max(damage.At, 0)
	if from, _, isTable := splitTable(filepath.Base(damage.File)); isTable { // it stands for the logs from there on
		number, suffix, size = from, logSuffix, 0
	}
	if number == p.damaged && size >= p.size {
		size = 0 // its first lines are damaged
	}
	if !ok || suffix != logSuffix || cmp.Or(cmp.Compare(number, p.damaged), cmp.Compare(size, p.size)) >= 0 {
		return false
	}
	p.damaged, p.size = number, size
	return true
}

func (p *intactPart) names() ([]string, error) {
	names, err := p.folder.names()
	return slices.DeleteFunc(names, func(name string) bool {
		if from, _, isTable := splitTable(name); isTable {
			return from >= p.damaged
		}
		number, suffix, _ := split(name)
		return suffix == logSuffix && (number > p.damaged || number == p.damaged && p.size == 0)
	}), err
}

func (p *intactPart) open(name string) (file, error) {
	if name == committedName {
		return nil, os.ErrNotExist
	}
	opened, err := p.folder.open(name)
	if err == nil && name == strconv.FormatUint(p.damaged, 10)+logSuffix {
		return shortened{opened, p.size}, nil
	}
	return opened, err
}

// shortened is the beginning of a file.
type shortened struct {
	file
	size int64
}

func (s shortened) Size() (int64, error) { return s.size, nil }
