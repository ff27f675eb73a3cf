package disk

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"
	"strconv"

	"github.com/gstorm/gstorm/internal/sys/durable"
	"github.com/gstorm/gstorm/state"
)

// A copy of a folder has the form of a base: its first lines, and records with all values, of which the last one is empty.

// copyName stands for a copy in errors.
const copyName = "the copy of a state"

// stream is a part that is written to an io.Writer.
type stream struct {
	file
	to io.Writer
}

func (s stream) WriteAt(text []byte, _ int64) (int, error) { return s.to.Write(text) }

// Copy writes the last commit of a folder, also while a process uses the folder. It returns the number of the commit. has selects the values,
// and must not keep them; nil: all.
func Copy(dir string, has func(*state.Change) bool, to io.Writer) (number uint64, err error) {
	err = read(dir, new(buffer), func(files *contents) error {
		number = files.number
		p := &part{file: stream{to: to}, format: state.NewestFormat} // the format of a stream can't be raised later
		if err := p.append(header{files.format(), files.topology}.text()); err != nil {
			return err
		}
		return writeValues(p, number, func(add func(*state.Change) error) error {
			return files.each(func(c *state.Change) error {
				if has != nil && !has(c) {
					return nil
				}
				return add(c)
			})
		})
	})
	return number, err
}

// WriteCopy writes the values that each gives to add as a copy of the commit with a number.
func WriteCopy(to io.Writer, topology string, number uint64, each func(add func(*state.Change) error) error) error {
	p := &part{file: stream{to: to}, format: state.NewestFormat}
	if err := p.append(header{p.format, topology}.text()); err != nil {
		return err
	}
	return writeValues(p, number, each)
}

// View calls f with the last commit of a directory, also while a process uses it. each calls its argument with every value, which is only
// valid during that call.
func View(dir string, f func(topology string, number uint64, each func(func(*state.Change) error) error) error) error {
	return read(dir, new(buffer), func(files *contents) error {
		return f(files.topology, files.number, func(visit func(*state.Change) error) error {
			defer func() { *files.buffer = nil }() // it is as large as the largest commit, and f may run for long
			return files.each(visit)
		})
	})
}

// Has reports whether a directory has files of a state.
func Has(dir string) bool {
	entries, _ := os.ReadDir(dir) // whoever opens it gets the error
	return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool {
		_, _, ok := split(entry.Name())
		return ok
	})
}

// ReadCopy calls f with every value of a copy. It returns the name of the topology and the number of the commit. The change and its Value are
// only valid during the call. If the copy is not complete, the error is a *DamagedError.
func ReadCopy(from io.Reader, f func(*state.Change) error) (topology string, number uint64, err error) {
	var b buffer
	in := bufio.NewReaderSize(from, 1<<16)
	h, at, err := readLines(in, copyName)
	if err != nil {
		return "", 0, err
	}
	topology = h.topology
	for {
		var head [headSize]byte
		if _, err = io.ReadFull(in, head[:]); err != nil {
			break
		}
		length := binary.LittleEndian.Uint64(head[:])
		if length > mostRecord {
			err = errRecord
			break
		}
		content := b.get(length)
		if _, err = io.ReadFull(in, content); err != nil {
			break
		}
		if checksum(head[:16], content) != binary.LittleEndian.Uint32(head[16:]) {
			err = errRecord
			break
		}
		number = binary.LittleEndian.Uint64(head[8:])
		if length == 0 {
			return topology, number, nil
		}
		if err := state.Unpack(content, func(c *state.Change, key []byte) error {
			c.Key = string(key)
			return f(c)
		}); err != nil {
			return topology, number, err
		}
		at += headSize + int64(length)
	}
	return topology, number, &DamagedError{copyName, at, short(err)}
}

// mostRecord limits the size of a record of a copy, so that a damaged length does not fill the memory. A record has one value at least.
const mostRecord = 1 << 32

// Receive replaces what a folder has by a copy, and returns the number of its commit. No process may use the folder.
func Receive(dir string, from io.Reader) (number uint64, err error) {
	return ReceiveBeside(dir, dir, from)
}

// ReceiveBeside is Receive for a result of CopyFiles whose held tables are in the directory former.
func ReceiveBeside(dir, former string, from io.Reader) (number uint64, err error) {
	in := bufio.NewReader(from)
	if err := replaceDirectory(dir, func(partial string) (err error) {
		if isOfFiles(in) {
			number, err = receiveFiles(partial, former, in)
		} else {
			number, err = receive(partial, in)
		}
		return err
	}); err != nil {
		return 0, err
	}
	return number, nil
}

// replaceDirectory replaces a directory by the one that create makes at a path. If create fails, the directory stays as it is.
func replaceDirectory(dir string, create func(partial string) error) error {
	partial := dir + newSuffix
	if err := os.RemoveAll(partial); err != nil {
		return err
	}
	err := create(partial)
	if err == nil {
		err = os.RemoveAll(dir)
	}
	if err == nil {
		err = publish(partial, dir)
	}
	if err != nil {
		return errors.Join(err, os.RemoveAll(partial))
	}
	return nil
}

// Remove removes a folder, and what an interrupted Receive has left beside it.
func Remove(dir string) error { return errors.Join(os.RemoveAll(dir), os.RemoveAll(dir+newSuffix)) }

// receive makes a folder whose only file is the copy.
func receive(dir string, from io.Reader) (number uint64, err error) {
	d, err := lockDirectory(dir)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	const name = "copy" + newSuffix
	file, err := os.Create(d.path(name))
	if err != nil {
		return 0, err
	}
	_, number, err = ReadCopy(io.TeeReader(from, file), func(*state.Change) error { return nil })
	if err == nil {
		err = durable.Sync(file)
	}
	if err = errors.Join(err, file.Close()); err != nil {
		return 0, err
	}
	if err := d.rename(name, strconv.FormatUint(number, 10)+baseSuffix); err != nil {
		return 0, err
	}
	return number, d.sync()
}

// read opens the files of a folder, also while a process uses it.
func read(dir string, b *buffer, f func(*contents) error) (err error) {
	d, err := openDirectory(dir, os.O_RDONLY)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.close()) }()
	files, err := openIndexed(d, b)
	for tries := 0; isReplaced(err) && tries < mostReopens; tries++ {
		files, err = openIndexed(d, b)
	}
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, files.close()) }()
	if len(files.parts()) == 0 {
		return fmt.Errorf("there is no state in %s", dir)
	}
	return f(files)
}

func openIndexed(f folder, b *buffer) (*contents, error) {
	files, err := openContents(f)
	if err != nil {
		return nil, err
	}
	files.buffer = b
	if err := files.index(); err != nil {
		return nil, errors.Join(err, files.close())
	}
	return files, nil
}
