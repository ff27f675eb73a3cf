package file

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/merge"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/model/history"
)

// stillPolls is the number of polls in a row at which a compressed file must not have changed before it is read, and at which a
// file must be missing before it counts as gone. One poll can miss a file that is being renamed.
const stillPolls = 4

// awaitedPart is the partition that holds the watermark for compressed files during these polls.
const awaitedPart = "compressed files"

// start configures the first poll of a run.
type start struct {
	skipRotated  bool     // unknown rotated files are from before the spout's time
	atEnd        bool     // so is the content of the other unknown files
	lacksFormat2 bool     // the last run did not look for the rotated files that pathsFormat2 names
	resumes      bool     // the offsets are those of a checkpoint
	renamed      []string // other names to look at
}

// skips reports whether an unknown file is from before the spout's time, and so is not read.
func (first start) skips(e *entry) bool {
	if mayBeWritten := e.generation > 0 && !e.compressed; mayBeWritten { // and no run has read it under another name
		return false
	}
	isOldRotation := first.skipRotated && !e.matched
	isOldArchive := first.atEnd && e.compressed
	return isOldRotation || first.mayHaveForgotten(e) || isOldArchive
}

// mayHaveForgotten reports whether the last run was of a version that did not look for a rotated file with such a name.
func (first start) mayHaveForgotten(e *entry) bool {
	ending := filepath.Ext(e.name)
	hasNewEnding := !e.matched && (ending == ".xz" || ending == ".bz2")
	return first.lacksFormat2 && (e.log != "" || hasNewEnding)
}

// poll finds out where the known files are now, and begins to read new ones.
func (f *followed) poll(first start) error {
	defer func() { f.polled = time.Now() }()
	if f.backlog != nil { // the files may get other indexes
		f.backlog.left = 0
	}
	if err := f.find(first); err != nil {
		return err
	}
	f.order()
	f.orderByName()
	f.reportHeaders()
	if f.limits.FinishedAfter() == 0 {
		f.warnOfUnfinished(unfinishedPatience)
	}
	f.checkEnds()
	f.checkCase()
	f.shareDescriptors()
	if f.backlog != nil && len(f.awaited) == 0 {
		f.backlog.host.Idle(awaitedPart)
	}
	return f.forget(first.resumes)
}

// caseCheckEvery is the time between two calls of warnOfOtherCase, which lists the directories once more.
const caseCheckEvery = 5 * time.Second

// checkCase is warnOfOtherCase at times, until it has warned.
func (f *followed) checkCase() {
	if !f.warnedOfCase && time.Since(f.caseChecked) >= caseCheckEvery {
		f.warnedOfCase, f.caseChecked = warnOfOtherCase(f.task, f.patterns), time.Now()
	}
}

// find lists the files, and makes each one a followed file, unless it is incomplete or a copy.
func (f *followed) find(first start) (err error) {
	if f.listing, err = f.listing.list(f.patterns, first.renamed); err != nil {
		return err
	}
	f.watcher.complete(&f.listing)
	for _, s := range f.files {
		s.former = s.Name
		if err := f.check(s); err != nil {
			return fmt.Errorf("check the followed file %s: %w", s.Name, err)
		}
	}
	var unknown []*entry
	for _, e := range f.listing.entries {
		if e.taken {
			continue
		}
		if err := e.probe(f.limits); err != nil {
			return err
		}
		if err := f.checkDenied(e, first); err != nil {
			return err
		}
		if e.start.Length > 0 && f.owns(e.key) {
			unknown = append(unknown, e)
		}
	}
	f.awaited = nil
	if err = f.accountFor(unknown, first); errors.Is(err, fs.ErrNotExist) { // a rotation is in progress, so the listing is out of date
		return f.find(first)
	}
	return err
}

// accountFor takes each unknown entry for a known file, for its edited version, or else for a new file.
func (f *followed) accountFor(unknown []*entry, first start) error {
	if err := f.identify(unknown); err != nil {
		return err
	}
	if err := f.identifyReturned(unknown); err != nil {
		return err
	}
	if err := f.checkTable(); err != nil {
		return err
	}
	unknown = slices.DeleteFunc(unknown, func(e *entry) bool { return e.taken || f.isReturning(e) })
	if err := f.identifyEdited(unknown); err != nil {
		return err
	}
	if len(unknown) > 0 {
		f.noteRead()
	}
	for _, e := range unknown {
		if e.taken || e.isStranger {
			continue
		}
		if err := f.begin(e, first); err != nil {
			return err
		}
	}
	return nil
}

// order has each file wait for the unread lines of the earlier files of its log.
func (f *followed) order() {
	logs, rotated := map[string][]*followedFile{}, map[string]bool{}
	for _, s := range f.files {
		if s.after, s.held = nil, false; s.tail == nil {
			continue
		}
		name, hasLeft := f.logOf(s), !s.tail.left.IsZero()
		isCurrent := !hasLeft && name == filepath.Clean(s.Name)
		if isCurrent || !s.tail.dry {
			logs[name] = append(logs[name], s)
			rotated[name] = rotated[name] || isCurrent || hasLeft
		}
	}
	for name, files := range logs {
		if !rotated[name] {
			continue // names such as shard.1 and shard.2 need not be of one log
		}
		files = holdAfterTruncation(files)
		slices.SortStableFunc(files, func(a, b *followedFile) int { return logname.Compare(a.age(), b.age()) })
		logs[name] = files
		for i, s := range files[1:] {
			s.after = files[i].tail
		}
	}
	for _, e := range f.awaited {
		name := f.logOfEntry(e)
		if mayBeCopy := slices.ContainsFunc(f.files, func(s *followedFile) bool { return s.Key == e.key }); mayBeCopy || !rotated[name] {
			continue
		}
		held := false
		for _, s := range logs[name] {
			held = held || logname.Compare(e.age(false), s.age()) < 0
			s.held = s.held || held
		}
	}
}

// holdAfterTruncation holds the files of a log that are newer than a truncated one, whose copy is only found when its buffered lines are read.
// It returns the other files.
func holdAfterTruncation(files []*followedFile) []*followedFile {
	i := slices.IndexFunc(files, func(s *followedFile) bool { return s.tail.content.truncated })
	if i < 0 {
		return files
	}
	truncatedAt := files[i].modified
	return slices.DeleteFunc(files, func(s *followedFile) bool {
		s.held = s.tail.behind.End == 0 && s.modified.After(truncatedAt)
		return s.held
	})
}

// logOf returns the name that a file had before its rotation.
func (f *followed) logOf(s *followedFile) string {
	if s.entry != nil {
		return f.logOfEntry(s.entry)
	}
	return cmp.Or(s.log, filepath.Clean(logname.Unrotated(s.Name)))
}

// logOfEntry is entry.logName, except that shard1.log is a log of its own until shard.log was rotated to such a name.
func (f *followed) logOfEntry(e *entry) string {
	if mayBeShard := e.isMember && e.base.series != ""; mayBeShard && !f.series[e.base.series] {
		return e.base.unrotated
	}
	return e.logName()
}

// rename notes where a poll has found a file.
func (f *followed) rename(s *followedFile, e *entry) {
	isInSeries := e.isMember && e.base.series != ""
	wasRenamed := s.Name != "" && logname.Uncompressed(s.Name) != logname.Uncompressed(e.name)
	if isInSeries && wasRenamed {
		f.series[e.base.series] = true
	}
	s.Name, s.log, e.taken = e.name, f.logOfEntry(e), true
}

// age returns what orders an open file among those of its log. A file without a name is the oldest, because rotation removes that one.
func (s *followedFile) age() logname.Age {
	if s.entry == nil || s.entry.held != nil {
		return logname.Age{Generation: math.MinInt, Modified: s.modified}
	}
	return s.entry.age(s.tail.behind.End > 0)
}

// check notices whether an open file was renamed or truncated. It closes a truncated one when its buffered lines are read.
func (f *followed) check(s *followedFile) error {
	t := s.tail
	if s.entry = nil; t == nil {
		return nil
	}
	e := f.listing.byID[idOf(t.info)]
	info, err := t.look(e)
	if errors.Is(err, merge.ErrGone) {
		s.lose()
		return nil
	}
	if err != nil {
		return err
	}
	switch {
	case t.packed && t.dry && !unchanged(info, t.info):
		t.ended = t.info.Size()
		s.close()
		return nil
	case t.content.truncated && t.dry:
		f.task.Logger.Info("a followed file was truncated and is read from the beginning", slog.String("file", t.name))
		s.close()
		if s.Inode, s.Size = 0, 0; s.size <= t.content.offset {
			s.Size = s.size // nothing is known to be unread
		}
		return nil
	case !t.content.truncated:
		if isRewritten := info.Size() == s.size && !info.ModTime().Equal(s.modified); isRewritten && f.table == noTable {
			if err := f.checkRewritten(t); err != nil {
				return err
			}
		}
		if mayContinueLine := info.Size() > t.behind.End && t.awaitsSplitCheck; mayContinueLine {
			if err := t.checkSplitLine(t.reached(), info.Size(), f.task, f.table == noTable); err != nil {
				return err
			}
		}
		t.awaitsSplitCheck = t.awaitsSplitCheck && info.Size() <= t.content.offset
		if isWritten := info.Size() > s.size; isWritten && !t.left.IsZero() {
			t.left = time.Now()
		}
		s.size, s.modified = info.Size(), info.ModTime()
	}
	if s.entry = e; e != nil {
		f.rename(s, e)
	}
	if e != nil && e.matched {
		t.left, t.name = time.Time{}, e.name
	} else if t.left.IsZero() {
		f.task.Logger.Info("a followed file was renamed or removed", slog.String("file", t.name))
		t.left = time.Now()
	}
	if t.hasNewDamage() && time.Since(s.modified).Abs() >= t.patience() {
		f.losses = append(f.losses, t.damagedRest())
	}
	if hasNewBytes := !t.packed && s.size > t.content.offset; hasNewBytes && !t.content.truncated {
		t.dry = false // so that the next file of its log waits
	}
	s.noteEnd()
	return nil
}

// begin begins to follow an unknown file, unless it is incomplete or a copy.
func (f *followed) begin(e *entry, first start) error {
	s := &followedFile{id: newFileID(), foundAt: time.Now(), followedPlace: followedPlace{Key: e.key, Fingerprint: e.start}}
	switch {
	case first.skips(e):
		s.Finished = true
	case e.series != "" && !f.isRotatedTo(e.series):
		return f.doubt(e)
	case e.compressed && e.polls < stillPolls && !f.onlyFinds:
		f.awaited = append(f.awaited, e)
		return nil
	case !first.atEnd:
		if isResent, err := f.beginResent(e); isResent || err != nil {
			return err
		}
		if copied, err := f.copied(e); copied || err != nil {
			return err
		}
		if source := f.sourceOfExtract(e); source != nil {
			s.Finished, s.isExtract = true, true
			f.task.Logger.Warn("a file has the name of a rotated one, and is not read, because all its lines are in other files of that log: if they are events of their own, add a pattern for it to the option path",
				slog.String("file", e.name), slog.String("source", source.name))
		}
	}
	if !s.Finished && !first.atEnd && !f.onlyFinds {
		f.warnOfDuplicate(e)
		f.keyed.WarnIfLate(f.task.Logger, e.name)
	}
	if err := f.attach(s, e); err != nil {
		return err
	}
	f.files, f.turn = append(f.files, s), len(f.files) // older files have the next turns
	if first.atEnd && s.tail != nil {
		return s.tail.skipAll()
	}
	return nil
}

// attach continues a followed file in an entry that has its content.
func (f *followed) attach(s *followedFile, e *entry) error {
	// A file that was compressed or decompressed can have got the inode of its original.
	wasRecoded := s.Name != "" && hasCompressedName(e.name) != hasCompressedName(s.Name)
	moved := s.Inode != idOf(e.info).inode || wasRecoded
	unread := !s.Finished || e.matched && !(f.atEnd && e.compressed && s.Offset == 0) || s.Offset > 0 && !moved && s.Size != e.info.Size()
	at := s.followedPlace
	if moved {
		at.Size = 0
	}
	if moved && e.compressed || wasRecoded { // the checksum is of other bytes
		at.Sum = nil
	}
	if isOnlyLookedAt := !unread || f.onlyFinds && !e.matched; isOnlyLookedAt {
		if err := f.checkClosed(&at.place, e); err != nil {
			return err
		}
	}
	if !unread {
		at.Size = e.info.Size()
	} else if err := f.open(s, e, at); err != nil {
		return err
	}
	at.Name, at.Inode, at.Finished = e.name, idOf(e.info).inode, !unread
	at.Modified = e.info.ModTime().UnixNano()
	if at.Target = logname.TargetOf(e.name); at.Target == e.name {
		at.Target = ""
	}
	f.rename(s, e)
	s.followedPlace, s.entry, s.misses, s.rewrittenAt = at, e, 0, time.Time{}
	s.size, s.modified = e.info.Size(), e.info.ModTime()
	return nil
}

func hasCompressedName(name string) bool { return name != logname.Uncompressed(name) }

// open opens an entry at a place.
func (f *followed) open(s *followedFile, e *entry, at followedPlace) error {
	if f.onlyFinds {
		return nil
	}
	f.opened++
	limits := f.counted
	if len(f.files) >= mostBegun { // thousands of full buffers would take gigabytes
		limits = limits.Small()
	}
	t, err := followTail(e, f.opened, limits)
	if err != nil {
		return err
	}
	if t.content.known = at.Fingerprint; !e.matched {
		t.left = time.Now()
	}
	if err := f.checkFollowed(t, at.place); err != nil {
		return errors.Join(err, t.close())
	}
	if at.place, err = at.recoded(t.file, limits); err != nil {
		return errors.Join(fmt.Errorf("resume in %s: %w", e.name, err), t.close())
	}
	if f.limits.FinishedAfter() > 0 {
		if err := t.checkSplitLine(at.place, t.info.Size(), f.task, f.table == noTable); err != nil {
			return errors.Join(err, t.close())
		}
	}
	// A copy can end before the offset, because the original may have grown before it was truncated.
	if err := t.resume(at.place, limits); err != nil && !errors.Is(err, io.EOF) {
		return errors.Join(err, t.close())
	}
	if at.Offset == 0 {
		f.doubts.check(t, f.task.Logger)
	}
	if t.behind.End < at.Offset {
		f.forgotten.add(at.Name, at.Line-t.reached().Line, at.Latest)
	}
	if f.kept >= merge.Descriptors() && e.held == nil {
		t.file.Release()
	} else {
		f.kept++
	}
	s.tail = t
	return nil
}

// forget replaces the files that are gone with tombstones, and reports what was not read of them.
func (f *followed) forget(resumes bool) error {
	for _, s := range f.files {
		if s.wasMissing = s.entry == nil; s.tail != nil || s.entry != nil {
			continue
		}
		if s.misses++; s.misses < stillPolls && !resumes {
			continue
		}
		switch {
		case s.Finished:
		case s.Size > 0:
			if resumes && f.mayHaveGrown(s.followedPlace) {
				if err := f.gapOf(s, resumes); err != nil {
					return fmt.Errorf("%w; if the log is rotated to another directory, add a pattern for that to the option path; for uploads, set the option finished_after", err)
				}
			}
		case resumes || f.task.Commits:
			if err := f.gapOf(s, resumes); err != nil {
				if info, missing := os.Stat(s.Name); missing == nil && info.Size() > 0 && f.table == noTable { // it may have been corrected
					err = history.Changed(err)
				}
				return fmt.Errorf("%w; a file can be archived once a run has found it unchanged for finished_after, by default a minute; "+
					"if a log is rotated to another directory, add a pattern for that to the option path", err)
			}
		default:
			f.opened++
			f.losses = append(f.losses, line.Line{
				Position: line.Position{File: s.Name, Life: f.opened, Offset: s.Offset}, Number: s.Line + 1,
				Err: fmt.Errorf("the file %s: the lines from here on are lost; rotate it by renaming", s.fate(false)),
			})
		}
		f.noteLatest(s)
		f.bury(s.followedPlace)
		f.positions[s.id], s.id = nil, ""
	}
	f.files = slices.DeleteFunc(f.files, func(s *followedFile) bool { return s.id == "" })
	return nil
}

// gapOf is place.gap for a file that was not found. It says what the flag does with another file that has its name.
func (f *followed) gapOf(s *followedFile, resumes bool) error {
	err := s.gap(f.task, s.Name, s.fate(resumes))
	if err == nil {
		return nil
	}
	if i := slices.IndexFunc(f.listing.entries, func(e *entry) bool { return e.name == s.Name && e.info.Size() > 0 }); i >= 0 {
		if successor := f.listing.entries[i]; successor.key == s.Key && f.beginsLike(successor, s) {
			err = fmt.Errorf("%w. That continues %s", err, s.afterEdit())
		} else {
			err = fmt.Errorf("%w. %s", err, startsOver)
		}
	}
	return fmt.Errorf("%w%s", err, linkAdvice(s.Name))
}

// mayHaveGrown reports whether a file that was quiet at the last run, and is gone now, is a log that can have got more lines in between.
// An upload that was archived or replaced is not.
func (f *followed) mayHaveGrown(p followedPlace) bool {
	sawItGo := p.Left || p.Inode == 0
	if isUpload := f.limits.FinishedAfter() > 0; isUpload || sawItGo {
		return false
	}
	if target, err := os.Stat(p.Target); err == nil {
		return idOf(target).inode != p.Inode || target.Size() != p.Size
	}
	successor, err := os.Stat(p.Name)
	if err != nil {
		return false
	}
	e := f.listing.byID[idOf(successor)]
	isCurrent := e != nil && e.matched && e.logName() == filepath.Clean(e.name)
	return isCurrent && (logname.IsLog(p.Name) || len(logname.Rotated(p.Name)) > 0)
}

// fate says what has happened to a file that was not found.
func (p followedPlace) fate(resumes bool) string {
	info, err := os.Stat(p.Name)
	switch {
	case !resumes && p.Inode != 0:
		return "was removed, and no copy of it was found"
	case !resumes:
		return "was truncated, and no copy of it was found"
	case err != nil:
		return "is gone now"
	case idOf(info).inode == p.Inode && info.Size() < p.Offset:
		return fmt.Sprintf("now has only %d bytes", info.Size())
	}
	return "is another file now"
}
