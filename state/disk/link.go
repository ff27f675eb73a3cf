package disk

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/gstorm/gstorm/internal/sys/durable"
)

// endSuffix is that of the file N.end, which has only the first lines. It freezes a directory at commit N: later records do not count,
// and the name in the other files does not either, because these are shared with another directory.
const endSuffix = ".end"

// Link makes a directory that has the state of another one as of a commit, under another name, and takes no further commits. The two
// share their files by hard links, so the time does not depend on the size, unless the file system has none. A process may use the
// directory from meanwhile. The commit must be one that it has stored; Link fails if a base or table has replaced it by now.
func Link(from, to, name string, number uint64) error {
	partial := to + newSuffix
	err := linkFiles(from, partial, number)
	for tries := 0; errors.Is(err, fs.ErrNotExist) && tries < 10; tries++ {
		err = linkFiles(from, partial, number) // a new base has just replaced the files
	}
	if err == nil {
		err = freeze(partial, name, number)
	}
	if err == nil {
		err = publish(partial, to)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(partial))
	}
	return nil
}

// linkFiles makes a directory with the files of another one that are needed for a commit.
func linkFiles(from, to string, number uint64) error {
	if err := errors.Join(os.RemoveAll(to), os.Mkdir(to, 0o700)); err != nil {
		return err
	}
	entries, err := os.ReadDir(from)
	if err != nil {
		return err
	}
	var names []string
	for _, entry := range entries {
		names = append(names, entry.Name())
	}
	files := layoutOf(names)
	if files.number > number {
		return fmt.Errorf("%s no longer has checkpoint %d", from, number)
	}
	files.logs = slices.DeleteFunc(files.logs, func(log string) bool { return numberOf(log) >= number })
	for _, name := range files.needed() {
		if err := linkFile(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
			return err
		}
	}
	return nil
}

// linkFile makes a hard link, or a copy if that fails.
func linkFile(from, to string) error {
	if os.Link(from, to) == nil {
		return nil
	}
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	out, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return errors.Join(err, in.Close())
	}
	_, err = io.Copy(out, in)
	return errors.Join(err, durable.Sync(out), out.Close(), in.Close())
}

// freeze writes the file N.end, and syncs the directory.
func freeze(dir, name string, number uint64) error {
	d, err := openDirectory(dir, os.O_RDWR)
	if err != nil {
		return err
	}
	end, err := createPart(d, number, endSuffix, name, func(*part) error { return nil })
	if err == nil {
		err = end.Close()
	}
	return errors.Join(err, d.close())
}

// publish renames a directory so that the new name survives a crash.
func publish(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return durable.SyncDir(filepath.Dir(to))
}

// readEnd reads the file N.end, if it is among the names.
func (c *contents) readEnd(names []string) error {
	for _, name := range names {
		if filepath.Ext(name) != endSuffix {
			continue
		}
		number, err := strconv.ParseUint(name[:len(name)-len(endSuffix)], 10, 64)
		if err != nil {
			continue
		}
		end, topology, err := openPart(c.folder, name)
		if err != nil {
			return err
		}
		c.end, c.topology = number, topology
		return end.Close()
	}
	return nil
}

// next returns the next record of a log, or io.EOF if the directory is frozen before it.
func (c *contents) next(r *reader) ([]byte, error) {
	if c.end > 0 && c.number == c.end {
		return nil, io.EOF
	}
	return r.next()
}

// checkEnd returns an error if the logs that were read lack the commit at which the directory is frozen.
func (c *contents) checkEnd() error {
	if c.end > 0 && c.number != c.end {
		return &DamagedError{c.folder.path(""), nowhere, fmt.Errorf("checkpoint %d is missing", c.end)}
	}
	return nil
}
