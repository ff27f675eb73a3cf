package file

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/keyedlog"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/internal/prefixsum"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/eventtime"
	"github.com/gstorm/gstorm/internal/value/rowsource"
)

// place is where a spout is in a file: behind the last line that it has handled.
type place struct {
	Offset int64  `json:"offset"`         // in bytes; in a compressed file, of its text
	Line   int64  `json:"line"`           // number of that line
	Size   int64  `json:"size,omitempty"` // the size of the file when it was read to its end; 0: more may follow
	Begin  uint32 `json:"begin"`          // checksum of the beginning, which tells whether it is still the same file
	Name   string `json:"name,omitempty"` // of a followed file
	// Encoding is line.Limits.Encoding when Offset was counted; "": unknown, as in the positions of 0.4.
	Encoding string `json:"encoding,omitempty"`
	// Sum is the checksum of what was read; nil: unknown, as in the positions of 0.4.
	Sum *prefixsum.Sum `json:"sum,omitempty"`

	// Latest is the latest event time before the offset, in milliseconds since 1970; 0: unknown, as when nothing depends on it.
	Latest int64 `json:"latest,omitempty"`
	merge.Span

	// These recognize a file that is not followed under another name.
	File uint64 `json:"file,omitempty"` // its inode
	End  uint32 `json:"end,omitempty"`  // checksum of the bytes before the offset
	// Opening is the result of openingOf for a file whose first and last KB overlap; 0: unknown.
	Opening uint32 `json:"opening,omitempty"`

	// LacksBreak says that a file of text that is not followed had no line break at its end.
	LacksBreak bool `json:"lacks_break,omitempty"`
}

// source is a line.Source that can go back.
type source interface {
	line.Source
	rowsource.Packer
	rowsource.Prompter
	Positions() (map[string]json.RawMessage, error)
	Seek(positions map[string]json.RawMessage) error
}

// spout emits the lines of files. It implements history.Source.
type spout struct {
	*line.Spout
	source   source
	shape    line.Shape
	host     eventtime.Files // see SetFiles
	keyed    *keyedlog.Check // nil: the rows have no key
	task     *gstorm.TaskContext
	replayed *replayed // the source after Replay
}

// followingSpout is the spout of followed files, each of which is a partition. It implements gstorm.Partitioned.
type followingSpout struct {
	*spout
	files *followed
}

// newSpout returns the spout of a source. keyed is nil unless the rows have a key.
func newSpout(s source, by line.Shape, keyed *keyedlog.Check) gstorm.Spout {
	made := &spout{source: s, shape: by, keyed: keyed}
	made.Spout = line.NewSpout(s, made.checked)
	switch f := s.(type) {
	case *files:
		f.keyed = keyed
	case *followed:
		f.keyed = keyed
		return followingSpout{made, f}
	}
	return made
}

// positioned is the configuration of spouts that newSpout makes.
func positioned() gstorm.Config { return gstorm.Config{gstorm.Positions: true} }

// SetFiles implements eventtime.FileSpout.
func (s *spout) SetFiles(host eventtime.Files) {
	s.host = host
	switch f := s.source.(type) {
	case *replayed:
		f.host, f.shape = host, s.shape
	case *files:
		f.host, f.shape = host, s.shape
	case *followed:
		f.backlog = &backlog{host: host, shape: s.shape}
	}
}

// Open implements gstorm.Opener.
func (s *spout) Open(ctx context.Context, task *gstorm.TaskContext) error {
	s.task = task
	if task.Commits { // or it would keep all lines until the first checkpoint
		s.WithoutIDs()
	}
	return s.Spout.Open(ctx, task)
}

// StoresStart reports whether a first run needs a checkpoint before it emits. Only the offsets tell a file that is rotated later from one
// that was there before, and where the end of a file was.
func (s *spout) StoresStart() bool {
	switch f := s.source.(type) {
	case *files:
		return f.tracksRotation() && f.missing == nil
	case *followed:
		return true
	}
	return false
}

// Positions implements gstorm.Positioned.
func (s *spout) Positions() (map[string]json.RawMessage, error) {
	s.WithoutIDs()
	return s.source.Positions()
}

// Seek implements gstorm.Positioned.
func (s *spout) Seek(positions map[string]json.RawMessage) error {
	s.WithoutIDs()
	return s.source.Seek(positions)
}

// BeginAt implements gstorm.Rereader: a followed file is read from its beginning.
func (s *spout) BeginAt(time.Time) error {
	if _, follows := s.source.(*followed); !follows {
		return errors.New("it needs the option follow")
	}
	return nil
}

// Part implements gstorm.Partitioned.
func (s followingSpout) Part() string {
	if s.Replays() { // the line may be from another file
		return ""
	}
	if f := s.files; f.turn < len(f.files) {
		return f.files[f.turn].id
	}
	return ""
}

// PartName returns the path of a part, for the diagnosis; "": there is no such part any more.
func (s followingSpout) PartName(part string) string {
	for _, file := range s.files.files {
		if file.id == part && file.entry != nil {
			return file.entry.name
		}
	}
	return ""
}

// Unread implements gstorm.Partitioned.
func (s followingSpout) Unread() (parts []string) {
	if len(s.files.awaited) > 0 && s.files.backlog != nil {
		parts = append(parts, awaitedPart)
	}
	for _, file := range s.files.files {
		if file.tail != nil && !file.tail.dry {
			parts = append(parts, file.id)
		}
	}
	return parts
}

// Loaded reports whether the spout has emitted all lines that its files had when this run began. It is called between calls of Next.
func (s followingSpout) Loaded() bool {
	if s.replayed != nil {
		return s.replayed.finished
	}
	f := s.files
	loading := func(file *followedFile) bool {
		t := file.tail
		if t == nil || file.caughtUp {
			return false
		}
		return t.packed || t.behind.End <= t.info.Size() // it may grow faster than it is read
	}
	knowsAllFiles := f.task != nil && len(f.awaited) == 0 && !f.owesLosses()
	f.loaded = f.loaded || knowsAllFiles && !slices.ContainsFunc(f.files, loading)
	return f.loaded
}

// readPlaces returns the places that positions have, by the same names.
func readPlaces(positions map[string]json.RawMessage) (map[string]place, error) {
	places := map[string]place{}
	for name, position := range positions {
		var p place
		if err := json.Unmarshal(position, &p); err != nil {
			return nil, fmt.Errorf("the offset in %s is %s, which is invalid: %w", name, position, err)
		}
		places[name] = p
	}
	return places, nil
}

// gap returns the error for a file whose rest can't be read, unless the user accepts that.
func (p place) gap(task *gstorm.TaskContext, name, why string) error {
	return task.Missing(fmt.Sprintf("%s was read up to line %d (byte %d), and %s: what followed there is missing", name, p.Line, p.Offset, why))
}

// startsOver follows the gap of a file whose name another one has now.
const startsOver = "That reads the file from its beginning, which is right for a new file under the same name, and counts the lines of an edited one again"

// linkAdvice returns a sentence that follows the gap of a file, if a directory of its path is a symbolic link; otherwise "".
func linkAdvice(path string) string {
	for dir := filepath.Dir(path); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if target, err := os.Readlink(dir); err == nil {
			return fmt.Sprintf(". The link %s leads to %s now: if it has moved, the rest is in its former target. "+
				"Write the log outside of the link, or give the option path a pattern for all its targets", dir, target)
		}
	}
	return ""
}

// reached returns where the tail is, without the checksum.
func (t *tail) reached() place {
	return place{Offset: t.behind.End, Line: t.behind.Number + int64(strings.Count(t.behind.Text, "\n")), Size: t.ended, Encoding: t.encoding}
}

// place returns where the tail is.
func (t *tail) place() (place, error) {
	p := t.reached()
	p.Sum = t.prefixSum()
	var err error
	p.Begin, err = t.beginning(p.Offset)
	return p, err
}

// longestBeginning is how many bytes of a file tell which one it is, at most.
const longestBeginning = 1 << 10

// beginning returns the checksum of the file's beginning, of which nothing changes any more when the file was read up to an offset.
func (t *tail) beginning(offset int64) (uint32, error) {
	size := min(offset, longestBeginning)
	if size != t.summed {
		begin := make([]byte, size)
		n, err := t.file.ReadAt(begin, 0)
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, err
		}
		t.summed, t.sum = size, crc32.ChecksumIEEE(begin[:n])
	}
	return t.sum, nil
}

// returnTo resumes at a place. It returns a *history.ChangedError if the file no longer has what was read. If the user accepts that, the tail
// stays at the beginning of another file.
func (t *tail) returnTo(p place, task *gstorm.TaskContext, l line.Limits) error {
	begin, err := t.beginning(p.Offset)
	if err != nil {
		return err
	}
	if begin == p.Begin {
		return t.resumeChecked(p, task, l)
	}
	if task.Commits {
		t.sumFrom(nil)
	}
	if read := (fingerprint{Length: p.Offset, Last: p.End}); t.hasEndingOf(read) {
		if err := p.edit(task, t.name); err != nil {
			return err
		}
		return t.skipEdited(p, read)
	}
	if wasWholeUpload := p.Size > 0 && !logname.IsLog(t.name) && !acceptsLoss(task); wasWholeUpload {
		cause := fmt.Errorf("%s was read up to line %d (byte %d), and is another file now. If it has only new rows, --accept-loss reads it from its beginning; "+
			"an upload with a name of its own needs no flag. If it corrects the former file, that flag would count both, unless a key replaces the rows", t.name, p.Line, p.Offset)
		return &history.ChangedError{Cause: cause, File: t.name}
	}
	fate := "is another file now"
	if t.info.Size() < min(p.Offset, longestBeginning) {
		fate = fmt.Sprintf("now has only %d bytes", t.info.Size())
	}
	if err := p.gap(task, t.name, fate); err != nil {
		return history.Changed(fmt.Errorf("%w. %s%s. "+
			"If a log was rotated to another directory, add a pattern for that to the option path. Only a corrected file needs more", err, startsOver, linkAdvice(t.name)))
	}
	return nil
}

// resumeChecked is returnTo for a file that has its former beginning.
func (t *tail) resumeChecked(p place, task *gstorm.TaskContext, l line.Limits) error {
	intact, err := t.isIntact(p)
	if err != nil {
		return err
	}
	if !intact {
		p.Sum = nil
	}
	if task.Commits {
		t.sumFrom(p.Sum)
	}
	if !intact {
		if isShorter := !t.packed && t.info.Size() < p.Offset && t.plain(l); isShorter {
			if err := p.gap(task, t.name, fmt.Sprintf("now has only %d bytes", t.info.Size())); err != nil {
				return history.Changed(fmt.Errorf("%w. That continues %s", err, p.afterEdit()))
			}
		} else if err := p.edit(task, t.name); err != nil {
			return err
		}
		return t.skipEdited(p, fingerprint{Length: p.Offset, Last: p.End})
	}
	if p, err = p.recoded(t.file, l); err != nil {
		return fmt.Errorf("resume in %s: %w", t.name, err)
	}
	if err := t.checkSplitLine(p, t.info.Size(), task, true); err != nil {
		return err
	}
	if err := t.resume(p, l); !errors.Is(err, io.EOF) {
		return err
	}
	return history.Changed(p.gap(task, t.name, fmt.Sprintf("now has only %d bytes", t.behind.End)))
}

// resume continues at a place in the tail's file, or returns io.EOF if the file ends before it. The tail must be at the beginning.
func (t *tail) resume(p place, l line.Limits) error {
	if p.Offset == 0 {
		return nil
	}
	info, err := t.file.Stat()
	if err != nil {
		return err
	}
	if p.Size == info.Size() {
		defer func() { t.ended = p.Size }()
	}
	if t.packed && p.Size == info.Size() { // there is nothing more in it
		t.Cutter = line.Cut(t.name, strings.NewReader(""), l)
		t.behind.End, t.behind.Number = p.Offset, p.Line
		return nil
	}
	first, err := t.read()
	if err == nil && first.End < p.Offset && p.Offset <= info.Size() && t.plain(l) {
		return t.jump(p)
	}
	for err == nil && t.behind.End < p.Offset {
		_, err = t.read()
	}
	return err
}

// read returns the next line: the last one may have no line break, unless the file can grow.
func (t *tail) read() (line.Line, error) {
	if t.content != nil && !t.packed && t.until == 0 {
		return t.nextOfGrowing()
	}
	return t.last()
}

// plain reports whether the offsets of lines are offsets in the file. This is known for texts in UTF-8 without a mark. Lines that end with CR
// are only recognized if more than the first one is read.
func (t *tail) plain(l line.Limits) bool {
	begin := make([]byte, 64<<10)
	n, err := t.file.ReadAt(begin, 0)
	return !t.packed && (err == nil || errors.Is(err, io.EOF)) && l.Unchanged(begin[:n]) && bytes.IndexByte(begin[:n], '\n') >= 0
}

// jump goes on at a place without reading all that is before it. Only the first line is read again, because it may be the header of a table, or
// begin a list. To the Cutter, the place then follows the first line.
func (t *tail) jump(p place) error {
	rest := t.reader()
	if _, err := rest.Seek(p.Offset, io.SeekStart); err != nil {
		return err
	}
	first := t.reached()
	end := max(0, t.until-(p.Offset-first.Offset))
	t.Cutter = line.CutPrefix(t.name, &spliced{io.NewSectionReader(t.file, 0, first.Offset), rest}, t.limits, end)
	if _, err := t.read(); err != nil {
		return err
	}
	t.base, t.lines, t.hasJumped, t.seenUpTo = p.Offset-first.Offset, p.Line-first.Line, true, p.Size
	t.behind.End, t.behind.Number, t.behind.Text = p.Offset, p.Line, ""
	return nil
}

// spliced reads a text and then another one, to which more may be added after its end.
type spliced struct{ first, rest io.Reader }

// Read implements io.Reader.
func (s *spliced) Read(p []byte) (int, error) {
	if s.first != nil {
		if n, err := s.first.Read(p); n > 0 || err != nil && !errors.Is(err, io.EOF) {
			return n, err
		}
		s.first = nil
	}
	return s.rest.Read(p)
}
