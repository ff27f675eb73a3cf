package file

import (
	"cmp"
	"compress/flate"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/openfile"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
)

// unfinishedPatience is how long a followed file may end within a record before the log says so.
const unfinishedPatience = 5 * time.Second

// nextOfGrowing returns the next line of a file that may grow, or io.EOF. The last one needs no line break if it is known to be whole.
func (t *tail) nextOfGrowing() (line.Line, error) {
	if t.awaitsSplitCheck {
		return line.Line{}, io.EOF
	}
	l, err := t.next()
	if !t.isUnfinished() {
		return l, err
	}
	if t.limits.FinishedAfter() > 0 {
		info, err := t.file.Stat()
		if err != nil {
			return line.Line{}, err
		}
		if time.Since(info.ModTime()) >= t.limits.FinishedAfter() && !t.hasWriter() {
			t.hasReadOpenEnd, t.awaitsSplitCheck = true, true
			return t.last()
		}
	}
	if l, err = line.Decided(t.Cutter); !errors.Is(err, io.EOF) {
		t.locate(&l)
	}
	return l, err
}

// hasWriter reports whether a file is known to be open for writing.
func (t *tail) hasWriter() bool {
	has, _ := writerOf(t.name)
	return has
}

// nextLine is tail.last for the current file. With checkpoints, it leaves a last line that is still being written to the next run.
func (f *files) nextLine() (line.Line, error) {
	t := f.now
	if mayHold := f.tracksRotation() && t.until == 0 && t.info.Mode().IsRegular(); !mayHold {
		return t.last()
	}
	l, err := t.next()
	if !t.isUnfinished() {
		if t.dry {
			return t.last()
		}
		return l, err
	}
	if t.isHeld = f.isBeingWritten(t); !t.isHeld {
		return t.last()
	}
	f.task.Logger.Warn("a file is still being written, so its unfinished last line is left to the next run", slog.String("file", t.name))
	return line.Line{}, io.EOF
}

// writerOf is replaced by tests, which can't make files of other users.
var writerOf = openfile.Writer

// isBeingWritten reports whether a file that ends within a line has a writer. That of another user only shows if the file has grown since
// it was opened, or was just modified and ends as no complete one does.
func (f *files) isBeingWritten(t *tail) bool {
	hasWriter, isKnown := writerOf(t.name)
	if info, err := t.file.Stat(); hasWriter || err == nil && info.Size() > t.info.Size() {
		return true
	}
	if isNew := time.Since(t.info.ModTime()).Abs() < t.patience(); !isNew {
		return false
	}
	return line.EndsWithinJSON(t.Cutter) || !isKnown && f.lacksUsualBreak(t)
}

// mostNeighbours is how many other files show how a source's files usually end, at most.
const mostNeighbours = 64

// endsWithinCell is openfile.EndsWithinCell for an open file.
func (t *tail) endsWithinCell() bool {
	return !t.packed && !t.limits.IsJSON() && t.info.Mode().IsRegular() && openfile.EndsWithinCell(t.name)
}

// lastByteIsInLine reports whether a file of text with some size ends without a line break.
func (t *tail) lastByteIsInLine(size int64) bool {
	if t.packed || t.limits.IsJSON() {
		return false
	}
	last := make([]byte, 1)
	_, err := t.file.Unobserved().ReadAt(last, size-1)
	return err == nil && last[0] != '\n'
}

// endings counts how the other files of a source end.
type endings struct{ whole, withinCell int }

func (e *endings) add(isWithinCell bool) {
	if isWithinCell {
		e.withinCell++
	} else {
		e.whole++
	}
}

// addFiles counts the last of some files, except for one.
func (e *endings) addFiles(names []string, except string) {
	for _, name := range names[max(0, len(names)-mostNeighbours):] {
		if name != except && isRegular(name) {
			e.add(openfile.EndsWithinCell(name))
		}
	}
}

// isBreakUsual reports whether the files end with a line break. One of them may have broken off too.
func (e *endings) isBreakUsual() bool { return e.whole > e.withinCell && e.withinCell < 2 }

// lacksUsualBreak reports whether a file ends within a cell, although its writer is known to end with a line break: it did so at the last
// run, or the other files do.
func (f *files) lacksUsualBreak(t *tail) bool {
	if f.isTable || !t.endsWithinCell() {
		return false
	}
	if before := f.begun[t.name]; before.Size > 0 {
		return !before.LacksBreak
	}
	if f.endings == nil {
		f.endings = &endings{}
		f.endings.addFiles(f.all, t.name)
		for name, at := range f.begun {
			if _, isListed := slices.BinarySearch(f.all, name); !isListed && at.Size > 0 { // it was archived
				f.endings.add(at.LacksBreak)
			}
		}
	}
	return f.endings.isBreakUsual()
}

func isRegular(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

// checkEnd names a file whose last line this run has read, although it is probably only the beginning of that line.
func (f *files) checkEnd(t *tail) {
	hasReadLastLine := !t.isHeld && t.until == 0 && t.behind.End > f.begun[t.name].Offset
	if hasReadLastLine && f.task.Commits && f.lacksUsualBreak(t) {
		t.warnOfCutEnd(f.task)
	}
}

// checkEnds is files.checkEnd for the last lines that were read because of the option finished_after.
func (f *followed) checkEnds() {
	var others *endings
	for _, s := range f.files {
		t := s.tail
		if t == nil || !t.hasReadOpenEnd {
			continue
		}
		if t.hasReadOpenEnd = false; others == nil {
			others = &endings{}
			others.addFiles(f.listing.names(), t.name)
		}
		if f.table == noTable && others.isBreakUsual() && t.endsWithinCell() {
			t.warnOfCutEnd(f.task)
		}
	}
}

func (t *tail) warnOfCutEnd(task *gstorm.TaskContext) {
	task.Logger.Warn("a file lacks the usual line break at its end, as after an interrupted upload, so its last row may be cut short and later ones missing: "+
		"if so, upload it again under the same name, and gstorm names the repair. To prevent that, have uploads renamed when they are complete",
		slog.String("file", t.name), slog.Int64("line", t.reached().Line))
}

// isUnfinished reports whether the file ended within a record at the last look. t may be nil.
func (t *tail) isUnfinished() bool {
	return t != nil && t.dry && !t.packed && line.Unfinished(t.Cutter)
}

// awaitsFinish reports whether time alone will give the file another line. t may be nil.
func (t *tail) awaitsFinish() bool { return t.isUnfinished() && t.limits.FinishedAfter() > 0 }

// isDamage reports whether an error says that a compressed file is truncated or corrupt. A replay must fail then, because it has read further before.
func (t *tail) isDamage(err error) bool {
	isInvalid := errors.Is(err, io.ErrUnexpectedEOF) || errors.As(err, new(flate.CorruptInputError))
	return isInvalid && t.packed && t.until == 0
}

// hasNewDamage reports whether damagedRest has to be called. t may be nil.
func (t *tail) hasNewDamage() bool { return t != nil && t.damage != nil && !t.damageReported }

var errDamaged = errors.New("the compressed file is incomplete or damaged")

// damagedRest returns the invalid line that stands for the rest of the file. The offset stays, so a completed file is continued.
func (t *tail) damagedRest() line.Line {
	t.damageReported = true
	return line.Line{
		Position: line.Position{File: t.name, Life: t.life, Offset: t.behind.End}, Number: t.reached().Line + 1,
		Err: fmt.Errorf("%w from here on, so complete it under the same name: %w", errDamaged, t.damage),
	}
}

// noteEnd sets tail.ended if the file was read to its end, and its writer is done. The file may then be gone at the next start.
func (s *followedFile) noteEnd() {
	t := s.tail
	isRead := s.size == t.content.offset && !t.isUnfinished()
	isDone := time.Since(s.modified) >= t.patience() || !t.left.IsZero() && t.isUnlinked()
	if !s.rewrittenAt.IsZero() { // the next start has to miss it
		t.ended = 0
		return
	}
	if isComplete := t.packed || isRead && isDone; isComplete && t.dry && t.damage == nil {
		t.ended = s.size
	}
}

// patience returns for how long a followed file has to be unchanged before its writer counts as done.
func (t *tail) patience() time.Duration { return cmp.Or(t.limits.FinishedAfter(), lingering) }

// warnOfUnfinished names the followed files that have ended within a record for some time, each once in a run.
func (f *followed) warnOfUnfinished(patience time.Duration) {
	var names []string
	warned := map[fileID]bool{}
	note := func(e *entry, unfinished bool) {
		switch id := idOf(e.info); {
		case f.warned[id]:
			warned[id] = true
		case unfinished && e.matched && time.Since(e.info.ModTime()) >= patience:
			warned[id], names = true, append(names, e.name)
		}
	}
	for _, s := range f.files {
		if s.entry != nil {
			note(s.entry, s.tail.isUnfinished())
		}
	}
	for _, e := range f.listing.entries {
		if hasNoTask := e.start.Length == 0 && !e.taken; hasNoTask && f.task.Index == 0 {
			note(e, e.unfinished)
		}
	}
	if f.warned = warned; len(names) == 0 {
		return
	}
	fix := "if files are complete once they stop changing, set the option finished_after"
	if f.limits.FinishedAfter() > 0 {
		fix = "the file is newer than finished_after, so a later run reads it"
	}
	f.task.Logger.Warn("the last record of a followed file has no line break or is incomplete, so it is not read yet: "+fix,
		slog.String("file", names[0]), slog.Int("files", len(names)))
}

// isLineSplit reports whether a file has grown within the last line that was read of it, so that only a part of this line was emitted.
func (t *tail) isLineSplit(p place, size int64) bool {
	around := make([]byte, 2)
	if p.Offset == 0 || size <= p.Offset || t.packed {
		return false
	}
	if _, err := t.file.ReadAt(around, p.Offset-1); err != nil { // reading the file reports that
		return false
	}
	wasWhole := strings.ContainsAny(string(around), "\r\n") || t.limits.IsJSON() // a part of a JSON value is invalid
	return !wasWhole && t.plain(t.limits)
}

// checkSplitLine returns a *history.ChangedError for an upload of events with such a line, in a run with checkpoints. Other files get a warning:
// for a log, it could happen at each run.
func (t *tail) checkSplitLine(p place, size int64, task *gstorm.TaskContext, hasEvents bool) error {
	if !t.isLineSplit(p, size) {
		return nil
	}
	prevention := "Have uploads renamed when they are complete, and set the option follow for files that grow"
	if t.content != nil {
		prevention = "Have uploads renamed when they are complete, or raise the option finished_after"
	}
	isUpload := hasEvents && !logname.IsLog(logname.Unrotated(t.name))
	if isUpload && task.Commits && !acceptsLoss(task) {
		return history.Changed(fmt.Errorf("line %d of %s was read before its writer had finished it, so its row is wrong. %s. "+
			"--accept-loss keeps that row, and continues within the line", p.Line, t.name, prevention))
	}
	task.Logger.Warn("a line was read before its writer had finished it, so its row may be wrong: to correct that, reset this spout and rebuild its readers, as the manual says of files that were edited. "+prevention,
		slog.String("file", t.name), slog.Int64("line", p.Line))
	return nil
}
