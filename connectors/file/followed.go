package file

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/line"
)

// lingering is how long a file is still read after it was renamed or removed, because its writer may continue for a
// while.
const lingering = time.Minute

// stillLooks is the number of checks in a row at which a compressed file must not have changed before it is read. It
// is read only once, so it must be complete.
const stillLooks = 4

// leastBytes is how many bytes a file must have before it is followed. They tell whether it is in gzip format.
const leastBytes = 2

// still counts the checks at which a compressed file has not changed.
type still struct {
	info  os.FileInfo
	looks int
}

// followed is the source of the lines of growing files; it never ends. A file's inode number decides which task reads
// it, because renaming does not change that.
type followed struct {
	patterns []string
	atEnd    bool // begin existing files at their ends
	every    time.Duration
	limits   line.Limits

	task   *gstorm.TaskContext
	tails  []*tail          // all files that are read, in turn
	named  map[string]*tail // those that still have their names
	lives  map[string]int   // number of files that have had a name
	packed map[string]*still
	turn   int
	looked time.Time // time of the last check

	begun     map[uint64]place           // where the last run was, by inode
	positions map[string]json.RawMessage // what Positions returns
}

// Open implements line.Source.
func (f *followed) Open(_ context.Context, task *gstorm.TaskContext) error {
	f.task, f.limits = task, f.limits.Counted(task)
	f.named, f.lives, f.packed = map[string]*tail{}, map[string]int{}, map[string]*still{}
	f.looked, f.positions = time.Now(), map[string]json.RawMessage{}
	return f.find(f.atEnd)
}

// Next reads the files in turn, and checks them for changes at intervals when none has new lines. It implements
// line.Source.
func (f *followed) Next(context.Context) (line.Line, error) {
	for range len(f.tails) {
		f.turn = (f.turn + 1) % len(f.tails)
		t := f.tails[f.turn]
		l, err := t.next()
		if errors.Is(err, io.EOF) && !t.left.IsZero() && time.Since(t.left) > lingering {
			l, err = f.leave(t)
		}
		if !errors.Is(err, io.EOF) {
			return l, err
		}
		if len(f.tails) == 0 {
			break
		}
	}
	if time.Since(f.looked) < f.every {
		return line.Line{}, line.ErrNothing
	}
	f.looked = time.Now()
	for _, t := range slices.Clone(f.tails) {
		if err := f.look(t); err != nil {
			return line.Line{}, err
		}
	}
	if err := f.find(false); err != nil {
		return line.Line{}, err
	}
	return line.Line{}, line.ErrNothing
}

// leave stops reading a file that lost its name long ago. It returns the last line if that has no line break.
func (f *followed) leave(t *tail) (line.Line, error) {
	l, err := t.last()
	if !errors.Is(err, io.EOF) {
		return l, err
	}
	f.tails = slices.DeleteFunc(f.tails, func(other *tail) bool { return other == t })
	f.positions[positionOf(inodeOf(t.info))] = nil // there will be no more of it
	_ = t.close()                                  // errors do not matter, because it was only read
	return line.Line{}, io.EOF
}

// look checks whether a file still has its name, and whether it was truncated. A truncated file is read from the
// beginning.
func (f *followed) look(t *tail) error {
	if !t.left.IsZero() {
		return nil
	}
	info, err := os.Stat(t.name)
	switch {
	case err != nil && !errors.Is(err, fs.ErrNotExist):
		return fmt.Errorf("check a followed file: %w", err)
	case err != nil || !os.SameFile(info, t.info):
		f.task.Logger.Info("a followed file was renamed or removed", slog.String("file", t.name))
		t.left = time.Now()
		delete(f.named, t.name)
	case t.dry && (t.packed || info.Size() == t.size()) && time.Since(info.ModTime()) > lingering:
		t.ended = info.Size()
	case info.Size() < t.size():
		f.task.Logger.Info("a followed file was truncated and is read from the beginning", slog.String("file", t.name))
		if err := t.reopen(f.limits); !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// find begins to read new files.
func (f *followed) find(atEnd bool) error {
	for _, pattern := range f.patterns {
		names, err := matches(pattern)
		if err != nil {
			return err
		}
		for _, name := range names {
			if f.named[name] == nil {
				if err := f.begin(name, atEnd); err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// begin begins to read a file if it belongs to this task. If the file is already being read under another name, begin
// only records the new name. A file that vanishes in the meantime is not an error.
func (f *followed) begin(name string, atEnd bool) error {
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("follow a file: %w", err)
	}
	if info.Size() < leastBytes {
		return nil
	}
	if !f.owns(inodeOf(info)) {
		return nil
	}
	if at := slices.IndexFunc(f.tails, func(t *tail) bool { return os.SameFile(t.info, info) }); at >= 0 {
		if t := f.tails[at]; !t.left.IsZero() {
			t.left, t.name, f.named[name] = time.Time{}, name, t
		}
		return nil
	}
	t, err := newTail(name, f.lives[name], f.limits, atEnd)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	t.grows, t.part = true, positionOf(inodeOf(info))
	before, known := f.begun[inodeOf(info)]
	if known {
		known, err = t.was(before)
	}
	switch {
	case err != nil:
	case known:
		delete(f.begun, inodeOf(info))
		err = t.resume(before, f.task, f.limits)
	case t.packed && !f.whole(name, info):
		return t.close()
	}
	if err != nil {
		return errors.Join(err, t.close())
	}
	f.lives[name]++
	f.tails, f.named[name] = append(f.tails, t), t
	return nil
}

// owns reports whether a file belongs to this task.
func (f *followed) owns(inode uint64) bool {
	return int(inode%uint64(max(f.task.Tasks, 1))) == f.task.Index
}

// positionOf returns the name of the position in a file.
func positionOf(inode uint64) string { return "inode " + strconv.FormatUint(inode, 10) }

// Positions returns the places in all files that are read; nil for those that are done with.
func (f *followed) Positions() (map[string]json.RawMessage, error) {
	for _, t := range f.tails {
		at, err := t.place()
		if err != nil {
			return nil, err
		}
		at.Name = t.name
		position, err := json.Marshal(at)
		if err != nil {
			return nil, err
		}
		f.positions[positionOf(inodeOf(t.info))] = position
	}
	return f.positions, nil
}

// Seek goes on where the last run was. Files that are new since then are read from their beginning.
func (f *followed) Seek(positions map[string]json.RawMessage) error {
	places, err := readPlaces(positions)
	if err != nil || len(places) == 0 {
		return err
	}
	f.begun = map[uint64]place{}
	for name, at := range places {
		inode, err := strconv.ParseUint(strings.TrimPrefix(name, "inode "), 10, 64)
		if err != nil {
			return fmt.Errorf("the position %q is not of a followed file: start without the former state, or without follow", name)
		}
		if f.owns(inode) {
			f.begun[inode] = at
		}
	}
	if err := f.Close(); err != nil {
		return err
	}
	f.tails = nil
	clear(f.named)
	clear(f.lives)
	if err := f.find(false); err != nil {
		return err
	}
	for inode, at := range f.begun { // files that do not match the patterns any more
		if err := f.finish(inode, at); err != nil {
			return err
		}
	}
	f.begun = nil
	return nil
}

// finish reads the rest of a file that was renamed since the last run.
func (f *followed) finish(inode uint64, at place) error {
	if at.Size > 0 || at.Offset == 0 {
		f.positions[positionOf(inode)] = nil
		return nil
	}
	name := at.renamed(inode)
	if name == "" {
		f.positions[positionOf(inode)] = nil
		return at.gap(f.task, at.Name, "is gone now")
	}
	t, err := newTail(name, f.lives[name], f.limits, false)
	if err != nil {
		return err
	}
	t.grows, t.left, t.part = true, time.Now(), positionOf(inode)
	if same, err := t.returnTo(at, f.task, f.limits); !same || err != nil {
		f.positions[positionOf(inode)] = nil // of another file, which begin has found if it matches the patterns
		return errors.Join(err, t.close())
	}
	f.lives[name]++
	f.tails = append(f.tails, t)
	return nil
}

// whole reports whether a compressed file has not changed for some time.
func (f *followed) whole(name string, info os.FileInfo) bool {
	s := f.packed[name]
	if s == nil || !os.SameFile(s.info, info) || s.info.Size() != info.Size() || !s.info.ModTime().Equal(info.ModTime()) {
		s = &still{info: info}
		f.packed[name] = s
	}
	if s.looks++; s.looks < stillLooks {
		return false
	}
	delete(f.packed, name)
	return true
}

// Close implements line.Source.
func (f *followed) Close() error {
	var errs []error
	for _, t := range f.tails {
		errs = append(errs, t.close())
	}
	return errors.Join(errs...)
}
