package file

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/prefixsum"
	"github.com/gstorm/gstorm/connectors/internal/reload"
	"github.com/gstorm/gstorm/internal/model/history"
)

// This file notices that a file was changed before its offset.

// sniffedBytes is how much of a file shows its encoding.
const sniffedBytes = 4 << 10

// restPerCheck is how many times as long as the check of a growing table has taken the next one waits.
const restPerCheck = 20

// isIntact reports whether the file has what was read of it up to a place. The offsets of 0.4 only tell that of the last bytes.
func (t *tail) isIntact(p place) (bool, error) {
	if p.Sum != nil {
		return p.Sum.IsIn(t.file.Unobserved(), t.info)
	}
	if hasEnd := p.File != 0 && !t.packed && p.Offset <= t.info.Size(); !hasEnd {
		return true, nil
	}
	end, err := ending(t.file, p.Offset)
	return end == p.End || !t.plain(t.limits), err
}

// sumFrom has the tail continue a checksum as it reads; nil: it begins one.
func (t *tail) sumFrom(stored *prefixsum.Sum) {
	if !t.info.Mode().IsRegular() {
		return
	}
	if stored == nil {
		stored = &prefixsum.Sum{}
	}
	begin := make([]byte, min(t.info.Size(), sniffedBytes))
	n, _ := t.file.Unobserved().ReadAt(begin, 0) // reading the file reports an error
	t.countsBytes = t.limits.Unchanged(begin[:n])
	t.running = prefixsum.Continue(*stored, t.file.Unobserved(), t.info)
	t.file.OnRead = t.running.Observe
	buffered := t.file.Offset()
	if t.content != nil {
		buffered = t.content.offset
	}
	t.running.Observe(nil, buffered) // before the file can change
}

// prefixSum returns the checksum of what was read; nil: the tail keeps none.
func (t *tail) prefixSum() *prefixsum.Sum {
	if t.running == nil {
		return nil
	}
	end := t.behind.End
	switch {
	case t.packed:
		end = t.info.Size()
	case t.countsBytes:
	case t.content != nil && t.dry:
		end = t.content.offset
	case t.ended > 0:
		end = t.ended
	}
	return new(t.running.UpTo(end))
}

func acceptsLoss(task *gstorm.TaskContext) bool {
	accepted, _ := task.Config[gstorm.AcceptLoss].(bool)
	return accepted
}

// edit returns the error for a file that was changed before a place, unless the user accepts that.
func (p place) edit(task *gstorm.TaskContext, name string) error {
	if acceptsLoss(task) {
		task.Logger.Warn("a file was changed before its offset, and the results lack that change, because --accept-loss says so",
			slog.String("file", name), slog.Int64("line", p.Line))
		return nil
	}
	cause := fmt.Errorf("%s was read up to line %d, and has been changed before that place. --accept-loss continues without the change, %s", name, p.Line, p.afterEdit())
	return &history.ChangedError{Cause: cause, File: name}
}

// afterEdit says where skipEdited continues.
func (p place) afterEdit() string {
	return fmt.Sprintf("after the last KB that was read; if that has changed too, after line %d, which skips a new line for each deleted one", p.Line)
}

// skipEdited continues after what was read of the file's former version: after its last KB, if lines before that were deleted, and otherwise
// after as many lines, or at the end of a file that has fewer.
func (t *tail) skipEdited(read place, of fingerprint) (err error) {
	beyond := of.Length - read.Offset // the line break after a JSON value
	hasEnding := of.strong() && of.Last != 0 && 0 <= beyond && beyond <= int64(len("\r\n")) && !t.packed
	for err == nil && t.reached().Line < read.Line {
		if _, err = t.read(); err != nil || !hasEnding {
			continue
		}
		if end, _ := ending(t.file.Unobserved(), t.behind.End+beyond); end == of.Last { // reading the file reports an error
			return nil
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// hasGrownWithinLine reports whether a file that was read to its end had no line break there, and has been continued without one.
func (t *tail) hasGrownWithinLine(p place) bool {
	if t.packed || p.Size == 0 || t.info.Size() <= p.Size {
		return false
	}
	around := make([]byte, 2)
	_, err := t.file.Unobserved().ReadAt(around, p.Size-1)
	return err == nil && !bytes.ContainsAny(around, "\r\n")
}

// checkFollowed verifies a followed file that is opened at a place, and has its checksum continue.
func (f *followed) checkFollowed(t *tail, at place) error {
	if !f.task.Commits || t.packed { // the checksum is of the text, which the fingerprint has recognized
		return nil
	}
	isShortCopy := at.Sum != nil && t.info.Size() < at.Sum.To
	if at.Sum == nil || isShortCopy {
		t.sumFrom(nil)
		return nil
	}
	intact, err := t.isIntact(at)
	if err != nil {
		return err
	}
	if intact {
		t.sumFrom(at.Sum)
		return nil
	}
	if f.table.isExport(f.patterns) {
		return history.Changed(fmt.Errorf("%s was edited", t.name))
	}
	t.sumFrom(nil)
	return f.logEdit(at, t.name)
}

// checkRewritten verifies an open file that has been written without growing.
func (f *followed) checkRewritten(t *tail) error {
	if t.checkAt = (time.Time{}); t.isUnedited() {
		return nil
	}
	if err := f.logEdit(t.reached(), t.name); err != nil {
		return err
	}
	t.sumFrom(nil)
	return nil
}

// checkClosed verifies a rotated file that is not opened again, and gives its checksum the file's present stamp.
func (f *followed) checkClosed(at *place, e *entry) error {
	if at.Sum == nil || e.compressed || at.Sum.Stamp == prefixsum.StampOf(e.info) {
		return nil
	}
	if isShortCopy := e.info.Size() < at.Sum.To; isShortCopy {
		return nil
	}
	file, err := e.open()
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }() // it was only read
	intact, err := at.Sum.IsIn(file, e.info)
	if err != nil {
		return err
	}
	sum := *at.Sum
	if !intact {
		if err := f.logEdit(*at, e.name); err != nil {
			return err
		}
		sum = prefixsum.Sum{}
	}
	at.Sum = new(prefixsum.Continue(sum, file, e.info).UpTo(at.Sum.To))
	return nil
}

// logEdit is place.edit for a followed file that is no export.
func (f *followed) logEdit(at place, name string) error {
	err := at.edit(f.task, name)
	if err != nil && f.table != noTable { // no *history.ChangedError, because a load would delete the rows of the rotated files
		return fmt.Errorf("the table counts as a log, because it has rotated files: if it is an export, set the option reload to true. Otherwise: %w", errors.Unwrap(err))
	}
	return err
}

// isEmpty reports whether a file has no text, also if it is compressed.
func isEmpty(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // it was only read
	text, _, err := codec.Decompress(file)
	if err == nil {
		_, err = io.ReadFull(text, make([]byte, 1))
	}
	return errors.Is(err, io.EOF)
}

// CheckReplacement is called before a lookup table is read whole, with the offsets of the last run. It returns an error if a file that had lines is empty.
func (s *spout) CheckReplacement(former map[string]json.RawMessage) error {
	for _, name := range slices.Sorted(maps.Keys(former)) {
		var at place
		if hadLines := json.Unmarshal(former[name], &at) == nil && at.Offset > 0; hadLines && isEmpty(name) {
			return reload.EmptyError(name)
		}
	}
	return nil
}

// tableMode says whether the files are a table that is loaded again when it is replaced.
type tableMode int

const (
	noTable       tableMode = iota
	unlessRotated           // a file with rotated ones is a log of changes
	rotatedLog              // unlessRotated after its first rotation
	alwaysTable
)

func tableModeOf(v catalog.Values) tableMode {
	switch {
	case !reload.Wraps(v):
		return noTable
	case v.Bool(history.ReloadOption):
		return alwaysTable
	}
	return unlessRotated
}

// isExport reports whether the followed files of some patterns have the whole table.
func (m tableMode) isExport(patterns []string) bool {
	return m == alwaysTable || m == unlessRotated && !slices.ContainsFunc(patterns, isRotatedLog)
}

// isRotatedLog reports whether a file has rotated ones. Copies with a date in their names can be backups of an export, which their rows show.
func isRotatedLog(path string) bool {
	rotated := logname.Rotated(path)
	if len(rotated) == 0 || signOfLog(path) != "" {
		return len(rotated) > 0
	}
	var newest string
	var written time.Time
	for _, file := range rotated {
		if info, err := os.Stat(file.Name); err == nil && info.ModTime().After(written) {
			newest, written = file.Name, info.ModTime()
		}
	}
	return !reload.IsVersionOf(path, newest)
}

// checkTable returns a *history.ChangedError if a file of a followed table was replaced, removed or edited.
func (f *followed) checkTable() error {
	if f.table == noTable || f.table == rotatedLog {
		return nil
	}
	isReplaced := func(s *followedFile) bool {
		hasName := s.entry != nil && s.entry.matched
		return !s.Finished && (!hasName || !s.tail.isUnedited())
	}
	if i := slices.IndexFunc(f.files, isReplaced); i >= 0 && f.replaced == "" {
		f.replaced = f.files[i].Name
	}
	switch {
	case f.replaced == "":
	case f.table.isExport(f.patterns):
		return history.Changed(fmt.Errorf("%s was replaced", f.replaced))
	case !f.mayBecomeExport():
		f.table = rotatedLog
		f.task.Logger.Warn("the file of a table has rotated files, so it is read as a log of changes, and rows that it lacks now are not deleted: "+
			"set the option reload to true if it is an export, and otherwise to false", slog.String("file", f.replaced))
	}
	return nil
}

// mayBecomeExport reports whether only rows can tell a table's file from a log, and it has none yet.
func (f *followed) mayBecomeExport() bool {
	info, err := os.Stat(f.patterns[0]) // a table without the option reload has one file
	return signOfLog(f.patterns[0]) == "" && (err != nil || info.Size() == 0)
}

// isUnedited reports whether a followed file has what was read of it, as far as is known. The fingerprint misses an edit in place that keeps the length.
// t may be nil.
func (t *tail) isUnedited() bool {
	if t == nil || t.running == nil || time.Now().Before(t.checkAt) {
		return true
	}
	begun, sum := time.Now(), t.prefixSum()
	info, err := t.file.Stat()
	if err != nil || sum.Stamp == prefixsum.StampOf(info) { // the poll reports the error
		return true
	}
	if intact, err := sum.IsIn(t.file.Unobserved(), info); err != nil || !intact {
		return err != nil
	}
	t.running = prefixsum.Continue(*sum, t.file.Unobserved(), info)
	t.file.OnRead = t.running.Observe
	t.checkAt = time.Now().Add(restPerCheck * time.Since(begun))
	return true
}

// finishedPoll is the shortest interval of WatchFinished.
const finishedPoll = 5 * time.Second

// WatchFinished warns if the files of a spout without follow change while other spouts run on. It returns after that, or when ctx ends.
func (s *spout) WatchFinished(ctx context.Context) {
	f, isFinite := s.source.(*files)
	if !isFinite || f.task.Index > 0 {
		return
	}
	begun := time.Now()
	read, err := listing{}.list(f.patterns, nil)
	for err == nil {
		select {
		case <-time.After(max(finishedPoll, restPerCheck*time.Since(begun))):
		case <-ctx.Done():
			return
		}
		begun = time.Now()
		now, _ := listing{}.list(f.patterns, nil) // the next start reports an error
		isUnread := func(e *entry) bool {
			was := read.byID[idOf(e.info)]
			return e.matched && (was == nil || !unchanged(was.info, e.info))
		}
		if i := slices.IndexFunc(now.entries, isUnread); i >= 0 {
			f.task.Logger.Warn("a file is new or has changed since its spout finished, and this run does not read it: "+
				"if it is an export, make it a table with a key, which is loaded again; otherwise set the option follow", slog.String("file", now.entries[i].name))
			return
		}
	}
}
