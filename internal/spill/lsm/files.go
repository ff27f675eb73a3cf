package lsm

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"
)

// files is the file system of a store. Only tables are on the disk, as open files without names. The manifest and the directory are in memory,
// because nobody opens the store again, and Pebble ends the process if it can't write them.
type files struct {
	vfs.FS
	dir     string
	create  func() (diskFile, error)
	closing chan struct{}

	waiting atomic.Int64          // number of writes that wait for room
	noRoom  atomic.Pointer[error] // the last cause

	mu     sync.Mutex // guards tables
	tables map[string]*table
}

// diskFile is what a table needs of an *os.File.
type diskFile interface {
	io.ReaderAt
	io.WriterAt
	io.Closer
}

// newFiles fails if no file can be made in dir.
func newFiles(dir string) (*files, error) {
	f := &files{FS: vfs.NewMem(), dir: dir, closing: make(chan struct{}), tables: map[string]*table{}}
	f.create = func() (diskFile, error) {
		file, err := os.CreateTemp(dir, "gstorm-spill-")
		if err != nil {
			return nil, err
		}
		if err := os.Remove(file.Name()); err != nil {
			return nil, errors.Join(err, file.Close())
		}
		return file, nil
	}
	probe, err := f.create()
	if err == nil {
		err = probe.Close()
	}
	if err != nil && !isFull(err) {
		return nil, err
	}
	return f, nil
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// withRoom repeats an operation while the disk is full, until the store is closed.
func (f *files) withRoom(operation func() error) error {
	err := operation()
	if !isFull(err) {
		return err
	}
	f.noRoom.Store(new(err))
	f.waiting.Add(1)
	defer f.waiting.Add(-1)
	for isFull(err) && f.pause() {
		err = operation()
	}
	return err
}

// pause waits before something is repeated. It returns false if the store is being closed.
func (f *files) pause() bool {
	select {
	case <-f.closing:
		return false
	case <-time.After(retryAfter):
		return true
	}
}

// full returns the error of a write that waits for room; nil: none does.
func (f *files) full() error {
	if f.waiting.Load() == 0 {
		return nil
	}
	return *f.noRoom.Load()
}

// Create implements vfs.FS.
func (f *files) Create(name string, category vfs.DiskWriteCategory) (vfs.File, error) {
	entry, err := f.FS.Create(name, category)
	if err != nil || !strings.HasSuffix(name, ".sst") {
		return entry, err
	}
	t := &table{}
	if err := f.withRoom(func() (err error) { t.file, err = f.create(); return err }); err != nil {
		return nil, errors.Join(err, entry.Close())
	}
	t.users.Store(2) // the directory and the handle
	f.mu.Lock()
	defer f.mu.Unlock()
	f.tables[name] = t
	return &handle{File: entry, table: t, files: f}, nil
}

// Open implements vfs.FS.
func (f *files) Open(name string, options ...vfs.OpenOption) (vfs.File, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	entry, err := f.FS.Open(name)
	t := f.tables[name]
	if err != nil || t == nil {
		return entry, err
	}
	t.users.Add(1)
	return &handle{File: entry, table: t, files: f, sequential: slices.Contains(options, vfs.SequentialReadsOption)}, nil
}

// Stat implements vfs.FS.
func (f *files) Stat(name string) (vfs.FileInfo, error) {
	file, err := f.Open(name)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	return info, errors.Join(err, file.Close())
}

// Remove implements vfs.FS.
func (f *files) Remove(name string) error {
	f.mu.Lock()
	t, err := f.tables[name], f.FS.Remove(name)
	delete(f.tables, name)
	f.mu.Unlock()
	if t != nil {
		err = errors.Join(err, t.release())
	}
	return err
}

// removeAll frees the space of all tables, after the store is closed.
func (f *files) removeAll() (err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, t := range f.tables {
		err = errors.Join(err, t.release())
	}
	clear(f.tables)
	return err
}

// table is a file on the disk. It is written once, from its beginning to its end.
type table struct {
	file        diskFile
	size, users atomic.Int64
}

func (t *table) release() error {
	if t.users.Add(-1) > 0 {
		return nil
	}
	return t.file.Close()
}

// bufferSize is how many bytes a table writes, or reads ahead, at once. Pebble would make a system call for each block of 4 KB.
const bufferSize = 128 << 10

// handle is an open table. File is its empty entry in the directory, whose syncs do nothing.
type handle struct {
	vfs.File
	table     *table
	files     *files
	unwritten []byte

	sequential bool   // one goroutine reads it, mostly forwards
	ahead      []byte // what it has read
	aheadAt    int64
}

// Write implements vfs.File. The table is only read after Close.
func (h *handle) Write(p []byte) (int, error) {
	if h.unwritten = append(h.unwritten, p...); len(h.unwritten) < bufferSize {
		return len(p), nil
	}
	return len(p), h.flush()
}

func (h *handle) flush() error {
	if len(h.unwritten) == 0 {
		return nil
	}
	err := h.files.withRoom(func() error {
		_, err := h.table.file.WriteAt(h.unwritten, h.table.size.Load())
		return err
	})
	h.table.size.Add(int64(len(h.unwritten)))
	h.unwritten = h.unwritten[:0]
	return err
}

// ReadAt implements vfs.File.
func (h *handle) ReadAt(p []byte, at int64) (int, error) {
	end := at + int64(len(p))
	if !h.sequential || len(p) > bufferSize || end > h.table.size.Load() {
		return h.table.file.ReadAt(p, at)
	}
	if at < h.aheadAt || end > h.aheadAt+int64(len(h.ahead)) {
		n := int(min(bufferSize, h.table.size.Load()-at))
		h.ahead, h.aheadAt = slices.Grow(h.ahead[:0], n)[:n], at
		if _, err := h.table.file.ReadAt(h.ahead, at); err != nil {
			h.ahead = nil
			return 0, err
		}
	}
	return copy(p, h.ahead[at-h.aheadAt:]), nil
}

// Read implements vfs.File. Pebble does not read tables in this way.
func (h *handle) Read([]byte) (int, error) { return 0, fs.ErrInvalid }

// WriteAt implements vfs.File. Pebble does not write tables in this way.
func (h *handle) WriteAt([]byte, int64) (int, error) { return 0, fs.ErrInvalid }

// Stat implements vfs.File.
func (h *handle) Stat() (vfs.FileInfo, error) {
	info, err := h.File.Stat()
	return sized{info, h.table.size.Load()}, err
}

// Close implements vfs.File.
func (h *handle) Close() error { return errors.Join(h.flush(), h.File.Close(), h.table.release()) }

type sized struct {
	vfs.FileInfo
	size int64
}

func (s sized) Size() int64 { return s.size }
