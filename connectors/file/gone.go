package file

import (
	"cmp"
	"encoding/json"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/prefixsum"
)

// This file recognizes a file that returns after it was gone, as from an archive or with a volume that was not mounted.

// tombstonePrefix begins the names of the positions of files that are gone.
const tombstonePrefix = "file gone "

// mostTombstones is how many files that are gone a task remembers. Each takes about 400 bytes of its state.
const mostTombstones = 10_000

// longestCopy is for how long a truncated log that begins as before is taken for a copy in progress. It may only have the same banner.
const longestCopy = 10 * time.Minute

// tombstones has the files of a task that are gone.
type tombstones struct {
	files []*followedFile // oldest first
	byKey map[uint32][]*followedFile
}

// isTombstone reports whether the file was gone at the last look.
func (p followedPlace) isTombstone() bool { return p.GoneAt != 0 }

// isTruncatedLog reports whether the file is a log that has lost its content. That returns if the log is being copied again, as by scp.
func (p followedPlace) isTruncatedLog() bool { return p.Inode == 0 && logname.IsLog(p.Name) }

func (t *tombstones) add(s *followedFile) {
	if t.byKey == nil {
		t.byKey = map[uint32][]*followedFile{}
	}
	t.files, t.byKey[s.Key] = append(t.files, s), append(t.byKey[s.Key], s)
}

func (t *tombstones) remove(s *followedFile) {
	isIt := func(other *followedFile) bool { return other == s }
	t.files = slices.DeleteFunc(t.files, isIt)
	if t.byKey[s.Key] = slices.DeleteFunc(t.byKey[s.Key], isIt); len(t.byKey[s.Key]) == 0 {
		delete(t.byKey, s.Key)
	}
}

// setFiles replaces the task's files and tombstones with stored ones.
func (f *followed) setFiles(stored []*followedFile) {
	f.files, f.gone = nil, tombstones{}
	for _, s := range slices.SortedStableFunc(slices.Values(stored), func(a, b *followedFile) int { return cmp.Compare(a.GoneAt, b.GoneAt) }) {
		if s.isTombstone() {
			f.gone.add(s)
		} else {
			f.files = append(f.files, s)
		}
	}
}

// bury stores a tombstone for a file that is gone. A short log that was truncated is only counted, because the next one can equal it by chance.
func (f *followed) bury(p followedPlace) {
	if p.isTruncatedLog() && !p.Fingerprint.strong() || p.Fingerprint.Length <= 0 {
		f.forgotten.add(p.Name, p.Line, p.Latest)
		return
	}
	p.GoneAt, p.IsOrigin = time.Now().UnixNano(), p.isSkipped()
	s := &followedFile{followedPlace: p, id: fmt.Sprintf("%s%d %x %d", tombstonePrefix, p.Inode, p.Key, p.Modified)} // the same in each task
	if i := slices.IndexFunc(f.gone.byKey[p.Key], func(other *followedFile) bool { return other.id == s.id }); i >= 0 {
		f.dropTombstone(f.gone.byKey[p.Key][i])
	}
	f.gone.add(s)
	f.positions[s.id], _ = json.Marshal(p) // numbers and strings have no errors
	if len(f.gone.files) > mostTombstones {
		f.dropTombstone(f.gone.files[0])
	}
}

// dropTombstone forgets a file that is gone, except for the number of its lines.
func (f *followed) dropTombstone(s *followedFile) {
	f.gone.remove(s)
	f.forgotten.add(s.Name, s.Line, s.Latest)
	f.positions[s.id] = nil
}

// revive makes a tombstone a followed file again, with a new name for its position.
func (f *followed) revive(s *followedFile) {
	f.gone.remove(s)
	f.positions[s.id] = nil
	s.id, s.GoneAt = newFileID(), 0
	f.files = append(f.files, s)
}

// identifyReturned finds the files that were gone among unknown entries.
func (f *followed) identifyReturned(unknown []*entry) error {
	for _, e := range unknown {
		if e.taken {
			continue
		}
		s, err := f.gone.of(e)
		if s != nil && err == nil {
			f.revive(s)
			err = f.attach(s, e)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// of returns the tombstone of the file that an entry is; nil: there is none. Equal content is not enough, because an upload can repeat
// another, and each log of a program can begin with the same lines.
func (t *tombstones) of(e *entry) (*followedFile, error) {
	for _, s := range slices.Backward(t.byKey[e.key]) {
		hasItsTime := s.Modified == e.info.ModTime().UnixNano()
		if mayBeIt := hasItsTime || s.isDistinct(e) && s.mayBeNamed(e); !mayBeIt {
			continue
		}
		if isIt, err := e.has(s.Fingerprint); isIt || err != nil {
			return s, err
		}
	}
	return nil, nil
}

// isDistinct reports whether so much was read of a file that an entry does not have the same lines by chance.
func (p followedPlace) isDistinct(e *entry) bool {
	return p.Fingerprint.strong() || p.Line >= fewestEditedLines && !logname.IsLog(e.name)
}

// beginResent continues after what was read if an entry has the name and the text of a file that was compressed in place, and reports whether
// it has. Any difference in that text is an edit.
func (f *followed) beginResent(e *entry) (bool, error) {
	for _, s := range f.files {
		isCompressedTwin := s.Key == e.key && s.entry != nil && s.entry.compressed && !e.compressed && e.name == logname.Uncompressed(s.Name)
		if !isCompressedTwin || !e.matched {
			continue
		}
		read := s.place()
		whole, err := s.entry.fingerprint()
		wasReadWhole := read.Offset > 0 && read.Fingerprint.Length >= whole.Length
		if err != nil || !wasReadWhole || !read.isDistinct(e) {
			return false, err
		}
		resent := &followedFile{id: newFileID(), foundAt: time.Now(), followedPlace: followedPlace{
			place: place{Offset: read.Offset, Line: read.Line, Encoding: read.Encoding}, Key: read.Key, Fingerprint: read.Fingerprint,
		}}
		isSame := e.textSum(read.Offset) == s.entry.textSum(read.Offset)
		if isIncomplete := e.info.Size() < read.Offset && time.Since(e.info.ModTime()).Abs() <= lingering; isIncomplete && !f.onlyFinds {
			return f.resembles(e, resent), nil
		}
		if !isSame && !f.resembles(e, resent) {
			return false, nil
		}
		if !isSame {
			if err := f.noteEdit(resent.followedPlace, e.name); err != nil {
				return true, err
			}
			if resent.followedPlace, err = f.placeInEdited(e, read); err != nil {
				return true, err
			}
		}
		f.files = append(f.files, resent)
		return true, f.attach(resent, e)
	}
	return false, nil
}

// mayBeNamed reports whether an entry has the name of a file, or one that rotation or compression can have given it.
func (p followedPlace) mayBeNamed(e *entry) bool {
	hasItsName := logname.Uncompressed(filepath.Base(e.name)) == logname.Uncompressed(filepath.Base(p.Name))
	return hasItsName || e.hasRotatedName() && p.isOfLog(e.logName())
}

// isOfLog reports whether the file has the name of a log, or one that rotation gives. The number in till1.log can be a part of either.
func (p followedPlace) isOfLog(log string) bool {
	return p.logName() == log || filepath.Clean(logname.Unrotated(p.Name)) == log
}

// logName returns the name that the file had before its rotation.
func (p followedPlace) logName() string {
	log, _ := logname.Base(p.Name)
	return filepath.Clean(cmp.Or(log, logname.Uncompressed(p.Name)))
}

// isReturning reports whether an entry is the first part of a file that was gone, and is still being written.
func (f *followed) isReturning(e *entry) bool {
	if time.Since(e.info.ModTime()).Abs() > lingering {
		return false
	}
	return slices.ContainsFunc(slices.Concat(f.gone.byKey[e.key], f.files), func(s *followedFile) bool {
		if hasLeft := s.Key == e.key && s.entry == nil; !hasLeft || !s.mayBeNamed(e) {
			return false
		}
		if s.isTombstone() && s.isTruncatedLog() && time.Since(time.Unix(0, s.GoneAt)) > longestCopy {
			return false
		}
		if mayBeRotatedLog := s.tail != nil && !f.isUpload(e); mayBeRotatedLog {
			return false
		}
		part, err := e.fingerprint() // reading the file reports an error
		read := s.place()
		return err == nil && read.Fingerprint.extends(part) && !e.hasLostLines(read)
	})
}

// hasLostLines reports whether an entry that is shorter than a file has its last KB, which the first part of a copy would lack.
func (e *entry) hasLostLines(read followedPlace) bool {
	return e.endsLike(read.Fingerprint) || read.Fingerprint.strong() && e.hasEndingOf(read)
}

// emptyLogs returns rotationState.Empty.
func (l listing) emptyLogs() map[string]prefixsum.Stamp {
	empty := map[string]prefixsum.Stamp{}
	for _, e := range l.entries {
		if e.matched && e.info.Size() == 0 && logname.IsLog(e.name) {
			empty[e.name] = prefixsum.StampOf(e.info)
		}
	}
	return empty
}

// warnOfUnseenRotations names the logs that were empty at the last run, have been replaced or truncated since, and have no rotated file.
// That is no gap, because a program may only have created its log again.
func (l listing) warnOfUnseenRotations(task *gstorm.TaskContext, last rotationState) {
	for _, e := range l.entries {
		was, wasEmpty := last.Empty[e.name]
		if !wasEmpty || task.Index > 0 {
			continue
		}
		now := prefixsum.StampOf(e.info)
		isReplaced := now.Inode != was.Inode || now.Size == 0 && now.Modified != was.Modified
		isRotatedFile := func(other *entry) bool {
			return other != e && other.isCopyOf(e.name) && other.info.ModTime().UnixNano() >= was.Modified
		}
		if isReplaced && !slices.ContainsFunc(l.entries, isRotatedFile) {
			task.Logger.Warn("a log was replaced since the last run, and no rotated file is found, so its lines in between are missing: "+
				"if it is rotated to another directory or name, add a pattern for that to the option path. gstorm reads gzip, zstd, xz and bzip2, and no other compression", slog.String("file", e.name))
		}
	}
}

// warnOfOutrunRotations names the logs that were empty at the last run, and have been rotated at least as often since as their files are kept.
// No offset tells whether the oldest file that is left was that empty one. known are the files of the last run, after they were looked for.
func (l listing) warnOfOutrunRotations(task *gstorm.TaskContext, last rotationState, known []*followedFile) {
	for log, was := range last.Empty {
		log = filepath.Clean(log)
		former := slices.DeleteFunc(slices.Clone(known), func(s *followedFile) bool { return !s.isOfLog(log) || s.isTombstone() })
		if len(former) == 0 || slices.ContainsFunc(former, func(s *followedFile) bool { return s.entry != nil }) {
			continue
		}
		rotated := slices.DeleteFunc(slices.Clone(l.entries), func(e *entry) bool { return e.logName() != log || !e.hasRotatedName() })
		if keepsOneFile := len(rotated) < 2; keepsOneFile { // each rotation removes all that were known
			continue
		}
		oldest := slices.MinFunc(rotated, func(a, b *entry) int { return logname.Compare(a.age(false), b.age(false)) })
		if wasTheEmptyOne := idOf(oldest.info).inode == was.Inode && !oldest.compressed; !wasTheEmptyOne {
			task.Logger.Warn("all rotated files that the last run has seen are gone, so lines before the oldest one that is left may be missing: run the job more often, or keep more files",
				slog.String("log", log), slog.String("oldest", oldest.name))
		}
	}
}

// warnOfHoles names the logs with dates in their names whose files were removed before a run could see them, as by retention.
// former are the names of the last run.
func warnOfHoles(task *gstorm.TaskContext, former, present []string) {
	if task.Index > 0 {
		return
	}
	for _, hole := range logname.Holes(former, present) {
		task.Logger.Warn("all files of a log that the last run has seen are gone, and so are those of the next dates, whose lines are missing: "+
			"restore them if there were any, and run the job more often or keep more files", slog.String("after", hole.After), slog.String("before", hole.Before))
	}
}

// names returns the names of the files.
func (l listing) names() (names []string) {
	for _, e := range l.entries {
		names = append(names, e.name)
	}
	return names
}

// checkDenied reports a rotated file that the process may not read, once in a run. It is a gap if it was written after all that is known of its
// log. Otherwise it may have been read before, or be from before the job's first run.
func (f *followed) checkDenied(e *entry, first start) error {
	precedesSeek := first.skipRotated && !first.resumes
	isNewlyDenied := e.isDenied && !f.denied[idOf(e.info)]
	if !isNewlyDenied || e.isStranger || precedesSeek {
		return nil
	}
	if f.denied == nil {
		f.denied = map[fileID]bool{}
	}
	f.denied[idOf(e.info)] = true
	var latest int64
	for _, s := range f.files {
		if at := s.place(); s.isOfLog(e.logName()) && !at.isSkipped() {
			if latest = max(latest, at.Modified); at.Sum != nil {
				latest = max(latest, at.Sum.Stamp.Modified)
			}
		}
	}
	const fix = "let gstorm's user read it, and check the mode with which the log is created"
	if isUnread := latest > 0 && e.info.ModTime().UnixNano() > latest; isUnread && e.series == "" {
		return f.task.Missing(fmt.Sprintf("permission is denied for the new lines in the rotated file %s (%s)", e.name, fix))
	}
	if f.task.Index == 0 {
		f.task.Logger.Warn("permission to read a rotated file is denied, so any new lines in it are missing: "+fix, slog.String("file", e.name))
	}
	return nil
}
