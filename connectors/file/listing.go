package file

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/sys/fileglob"
)

// fileID identifies a file, whatever its name and content are.
type fileID struct{ device, inode uint64 }

func idOf(info os.FileInfo) fileID {
	if stat, ok := info.Sys().(*syscall.Stat_t); ok {
		return fileID{uint64(stat.Dev), stat.Ino} // its type depends on the system
	}
	return fileID{}
}

// unlinked reports whether an open file has no name any more.
func unlinked(info os.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Nlink == 0
}

// unchanged reports whether nothing was written to a file between two calls of Stat.
func unchanged(a, b os.FileInfo) bool { return a.Size() == b.Size() && a.ModTime().Equal(b.ModTime()) }

// entry is a file that a poll has found. It is used again by the next poll if the file has not changed.
type entry struct {
	name    string
	info    os.FileInfo
	held    *os.File  // of the watcher; nil: the file is opened by its name
	matched bool      // it matches the patterns; otherwise it is a rotated file
	log     string    // its name before its rotation, as in logname.File
	taken   bool      // this poll has identified it
	polls   int       // how many polls have found it unchanged
	since   time.Time // time of the first of them

	series     string // as in logname.File
	generation int    // as in logname.File
	base       base   // of its name
	isStranger bool   // it is only listed because a known file has had its inode, which another program may have got since
	isMember   bool   // its name is not enough to make it a rotated file, but the log of base matches too

	probed     bool
	isDenied   bool // it is a rotated file that the process may not read
	unfinished bool // it ends within its first record
	compressed bool
	key        uint32        // checksum of its first record
	start      fingerprint   // covers that record; zero: there is none yet
	whole      fingerprint   // zero: not computed yet
	original   *followedFile // the file of which it is known to be a copy

	wrongHeader *line.Line // why a table has no first record; nil: nothing seems wrong
}

// base is what a name says about its log. It is not computed again at each poll.
type base struct {
	of          string // the name
	log, series string // see logname.Base
	unrotated   string // see logname.Unrotated
}

func baseOf(name string) base {
	log, series := logname.Base(name)
	return base{of: name, log: log, series: series, unrotated: filepath.Clean(logname.Unrotated(name))}
}

// listing has the files that a poll has found.
type listing struct {
	entries []*entry // in the order of the patterns and names
	byID    map[fileID]*entry
	links   logname.Links
}

// list returns the files that match the patterns, their rotated files, and those of the other names. l is the previous listing.
func (l listing) list(patterns, others []string) (listing, error) {
	next := listing{byID: map[fileID]*entry{}, links: logname.Links{}}
	for _, pattern := range patterns {
		if err := next.addMatches(pattern, l); err != nil {
			return l, err
		}
	}
	for _, pattern := range patterns {
		for _, r := range logname.Find(pattern, l.links, next.links) {
			count := len(next.entries)
			if _ = next.add(r.Name, false, l); len(next.entries) > count { // the user has not asked for this file
				e := next.entries[count]
				e.log, e.series, e.generation = r.Log, r.Series, r.Generation
			}
		}
	}
	for _, name := range others {
		count := len(next.entries)
		if _ = next.add(name, false, l); len(next.entries) > count { // the user has not asked for this file
			next.entries[count].isStranger = true
		}
	}
	next.noteMembers()
	return next, nil
}

// noteMembers finds the files such as app-2026-03-02.log that match a pattern together with their log.
func (l listing) noteMembers() {
	matched := map[string]bool{}
	for _, e := range l.entries {
		if e.matched {
			matched[e.name] = true
		}
	}
	for _, e := range l.entries {
		e.isMember = e.log == "" && matched[e.base.log]
	}
}

func (l *listing) addMatches(pattern string, previous listing) error {
	names, err := matches(pattern)
	for _, name := range names {
		if err := l.add(name, true, previous); err != nil {
			return fmt.Errorf("follow a file: %w", err)
		}
	}
	return err
}

func (l *listing) add(name string, matched bool, previous listing) error {
	info, err := os.Stat(name)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil || !info.Mode().IsRegular() || l.byID[idOf(info)] != nil {
		return err
	}
	e := previous.byID[idOf(info)]
	if e == nil || e.held != nil || e.matched != matched || !unchanged(e.info, info) {
		e = &entry{info: info, since: time.Now()}
	}
	e.name, e.log, e.matched, e.taken, e.isStranger = name, "", matched, false, false
	if e.series, e.generation = "", 0; e.base.of != name {
		e.base = baseOf(name)
	}
	e.polls++
	l.entries, l.byID[idOf(info)] = append(l.entries, e), e
	return nil
}

// isCopyOf reports whether the file's name looks like that of a copy of another.
func (e *entry) isCopyOf(original string) bool {
	isArchivedMember := e.isMember && e.name != logname.Uncompressed(e.name) // a shard that is written has no such name
	if e.series != "" || isArchivedMember && e.base.series != "" {
		if e.base.log == original || e.base.series == logname.SeriesOf(original) {
			return true
		}
	}
	return e.log == original || logname.Derived(e.name, original)
}

// logName returns the name that the file had before its rotation.
func (e *entry) logName() string {
	switch {
	case e.isMember:
		return filepath.Clean(e.base.log)
	case e.log != "":
		return filepath.Clean(e.log)
	}
	return e.base.unrotated
}

// hasRotatedName reports whether the file's name is not that of its log, apart from compression.
func (e *entry) hasRotatedName() bool {
	return e.logName() != filepath.Clean(logname.Uncompressed(e.name))
}

// age returns what orders the file among those of its log.
func (e *entry) age(begun bool) logname.Age {
	age := logname.Age{Name: e.name, Generation: e.generation, Begun: begun, Compressed: e.compressed, Modified: e.info.ModTime()}
	if isCurrent := e.matched && e.logName() == filepath.Clean(e.name); isCurrent {
		age.Name = "" // a number in the log's own name is no sign of rotation
	}
	return age
}

// open opens the file. The error is fs.ErrNotExist if it was renamed since the poll.
func (e *entry) open() (*os.File, error) {
	if e.held != nil {
		return duplicate(e.held)
	}
	file, err := os.Open(e.name)
	if err != nil {
		return nil, err
	}
	info, err := file.Stat()
	if err == nil && !os.SameFile(info, e.info) {
		err = fs.ErrNotExist
	}
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	return file, nil
}

// probe reads the first record, if the file has a complete one.
func (e *entry) probe(l line.Limits) error {
	if e.probed = e.probed || e.info.Size() == 0; e.probed {
		return nil
	}
	old := time.Since(e.since) > lingering
	var first line.Line
	t, err := followTail(e, 0, l)
	if err == nil {
		defer func() { _ = t.close() }() // it was only read
		if e.compressed = t.packed; old && !e.matched {
			first, err = t.last()
		} else {
			first, err = t.read()
		}
	}
	switch e.isDenied = !e.matched && errors.Is(err, fs.ErrPermission); {
	case e.isDenied: // the next poll tries again
	case err == nil:
		e.probed, e.key, e.start = true, crc32.ChecksumIEEE([]byte(first.Text)), t.content.fingerprint()
	case errors.Is(err, io.EOF):
		e.probed, e.wrongHeader, e.unfinished = old && !t.awaitsFinish(), wrongHeader(t), t.isUnfinished()
	case errors.Is(err, fs.ErrNotExist), errors.Is(err, io.ErrUnexpectedEOF) && !old: // it is being renamed or compressed
	case errors.Is(err, line.ErrLong): // an error only if the record is not skipped
		e.probed, e.start = true, t.content.fingerprint()
	case e.matched:
		return err
	default:
		e.probed = true
	}
	return nil
}

// has reports whether the file begins with the prefix of a fingerprint.
func (e *entry) has(p fingerprint) (bool, error) {
	file, err := e.open()
	if err != nil {
		return false, err
	}
	defer func() { _ = file.Close() }() // it was only read
	return p.in(file, e.compressed)
}

// fingerprint returns the fingerprint of the whole file.
func (e *entry) fingerprint() (fingerprint, error) {
	if e.whole.Length > 0 {
		return e.whole, nil
	}
	file, err := e.open()
	if err != nil {
		return fingerprint{}, err
	}
	defer func() { _ = file.Close() }() // it was only read
	e.whole, err = fingerprintOf(file, e.compressed, math.MaxInt64)
	return e.whole, err
}

// warnOfOtherCase names a file that the patterns only miss because of the case of its extension, and reports whether there is one.
func warnOfOtherCase(task *gstorm.TaskContext, patterns []string) bool {
	for _, pattern := range patterns {
		name := fileglob.InOtherCase(pattern)
		isMatched := func(other string) bool { matches, _ := filepath.Match(other, name); return matches } // matches reports an error
		if name != "" && task.Index == 0 && !slices.ContainsFunc(patterns, isMatched) {
			task.Logger.Warn("a file is not read, because its extension has another case than in the option path: add a pattern for it, or rename it", "file", name, "path", pattern)
			return true
		}
	}
	return false
}
