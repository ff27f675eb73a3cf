package file

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/prefixsum"
	"github.com/gstorm/gstorm/internal/model/history"
)

// This file tells the edited version of a known file from a new file, whose lines would be counted again. An editor writes another file, so
// only names and similar content show which one it replaces.

// fewestEditedLines is from how many lines on the length of a file tells an edit from a new log.
const fewestEditedLines = 2

// repairAdvice ends a warning about rows that may have been counted wrongly.
const repairAdvice = "start with --reset-state SPOUT and --rebuild NAME for each query or branch after the spout, with --write if their sinks have keys. " +
	"The file that is no longer there counts as a gap: if no other is gone, add --accept gaps,totals,deletes"

// identifyEdited finds the edited versions of known files among unknown entries.
func (f *followed) identifyEdited(unknown []*entry) error {
	if len(unknown) == 0 {
		return nil
	}
	displaced := slices.DeleteFunc(slices.Clone(f.files), func(s *followedFile) bool { return s.entry != nil && !s.isUnderBackupName() })
	for _, e := range unknown {
		s := f.editedBy(e, slices.Concat(displaced, f.gone.byKey[e.key]))
		if s == nil {
			f.warnOfReusedName(e, displaced)
			continue
		}
		if e.taken = s.awaitsRotatedFile(); e.taken {
			continue
		}
		if err := f.resumeEdited(s, e); err != nil {
			return err
		}
		displaced = slices.DeleteFunc(displaced, func(other *followedFile) bool { return other == s })
	}
	return nil
}

// editedBy returns the candidate of which an entry is the edited version; nil: there is none.
func (f *followed) editedBy(e *entry, candidates []*followedFile) *followedFile {
	isRotated := f.isRotated(e)
	if isCheckedWhenRead := f.onlyFinds && !isRotated; isCheckedWhenRead {
		return nil
	}
	for _, s := range candidates {
		var isEdited bool
		switch isMissing := s.entry == nil && (s.tail == nil || s.tail.isUnlinked()); {
		case s.isTombstone() && s.isTruncatedLog(): // the next one can have the same banner
		case s.isTombstone():
			isEdited = s.mayBeNamed(e) && (f.beginsLike(e, s) || f.isUpload(e) && f.resembles(e, s))
		case isMissing && isRotated:
			isEdited = f.isEditedRotation(e, s)
		case isMissing:
			isEdited = !s.Finished && s.Name == e.name && (f.resembles(e, s) || f.isRewrittenLog(e, s))
		case !isRotated:
			isEdited = f.isEditedBesideBackup(e, s)
		}
		if isEdited {
			return s
		}
	}
	return nil
}

// isRotated reports whether an entry is a former file of a log, and no upload that has a number or a date in its name.
func (f *followed) isRotated(e *entry) bool {
	if !e.matched || e.isMember {
		return true
	}
	return e.hasRotatedName() && slices.ContainsFunc(f.listing.entries, func(log *entry) bool { return log != e && filepath.Clean(log.name) == e.logName() })
}

// isUpload reports whether nothing suggests that a file is a log.
func (f *followed) isUpload(e *entry) bool {
	isOfItsLog := func(other *entry) bool { return other != e && other.logName() == e.logName() }
	return e.matched && !logname.IsLog(e.logName()) && !slices.ContainsFunc(f.listing.entries, isOfItsLog)
}

// warnOfReusedName says that an upload is read as a new file, although another one had its name. Nothing tells whether it corrects that one.
func (f *followed) warnOfReusedName(e *entry, displaced []*followedFile) {
	hadItsName := func(s *followedFile) bool { return s.Name == e.name && s.entry == nil && s.place().Line > 0 }
	if isAwaited := e.compressed && e.polls < stillPolls; isAwaited || f.onlyFinds {
		return
	}
	if isReused := slices.ContainsFunc(displaced, hadItsName) || slices.ContainsFunc(f.gone.files, hadItsName); !isReused || !f.isUpload(e) {
		return
	}
	if f.keyed != nil {
		f.task.Logger.Warn("a file has the name of one that was read, and other content: its rows replace those with their keys, and the rows that it lacks are not deleted. "+
			"To have them deleted, set the option reload to true, and keep all files", slog.String("file", e.name))
		return
	}
	f.task.Logger.Warn("a file has the name of one that was read, and other content, so its rows are added to those. If it is a log that was rotated to another directory, "+
		"add a pattern for that to the option path, because the former file may have more lines. If it corrects an upload, "+repairAdvice, slog.String("file", e.name))
}

// resembles reports whether an entry with the name of a file has nearly its lines. Two logs can begin with the same line, but a new one
// is short, and differs within its first KB.
func (f *followed) resembles(e *entry, s *followedFile) bool {
	read := s.place()
	isAboutAsLong := !e.compressed && e.info.Size() >= read.Offset-read.Offset/10 && read.Line >= fewestEditedLines
	if hasSameFirstRecord := s.Key == e.key; hasSameFirstRecord {
		lacksOneLine := !e.compressed && read.Line > fewestEditedLines+1 && e.info.Size() >= read.Offset-3*read.Offset/(2*read.Line)
		isShortenedUpload := lacksOneLine && f.isUpload(e)
		return isAboutAsLong || isShortenedUpload || f.beginsLike(e, s)
	}
	return isAboutAsLong && f.task.Commits && e.hasEndingOf(read)
}

// isRewrittenLog reports whether an entry with the name of a log is too long for its next file, although nothing is left of the former one.
// A log that was still open at the last poll has had no time to get half as many lines.
func (f *followed) isRewrittenLog(e *entry, s *followedFile) bool {
	const fewestLines = 10
	lines := s.place().Line
	if lines < fewestLines || f.isUpload(e) || f.listing.hasCopyBeside(e, s) {
		return false
	}
	if s.tail != nil && !s.rewrittenAt.IsZero() {
		return true
	}
	if wasJustOpen := s.tail != nil && !s.wasMissing; !wasJustOpen {
		return f.hasAsManyLines(e, s) && !slices.ContainsFunc(f.listing.entries, func(other *entry) bool { return !other.taken && other.isCopyOf(e.name) })
	}
	read, err := f.placeInEdited(e, followedPlace{place: place{Line: lines / 2}}) // reading the file reports an error
	if err != nil || read.Line != lines/2 {
		return false
	}
	s.rewrittenAt = time.Now()
	return true
}

// mirrorPatience is how long a log that seems rewritten waits for its rotated file. A program that mirrors a directory brings the new log first.
const mirrorPatience = 5 * time.Second

// awaitsRotatedFile reports whether it is too early to take a file for rewritten.
func (s *followedFile) awaitsRotatedFile() bool {
	return !s.rewrittenAt.IsZero() && time.Since(s.rewrittenAt) < mirrorPatience
}

// isEditedRotation reports whether a rotated file is the edited version of one that is missing. Its name decides, if that is where rotation
// would have put the missing one.
func (f *followed) isEditedRotation(e *entry, s *followedFile) bool {
	if canCompare := s.readFingerprint().Length > 0; !canCompare || !s.mayBeNamed(e) {
		return false
	}
	if f.hasExpectedName(e, s) {
		return !f.mayCopyAnother(e, s) && !f.listing.hasCopyBeside(e, s)
	}
	read := s.place()
	read.Fingerprint = s.readFingerprint()
	return f.beginsLike(e, s) || read.Fingerprint.strong() && e.hasEndingOf(read)
}

// readFingerprint returns the fingerprint of what was read. Without follow, the log that is being written has only its checksums.
func (s *followedFile) readFingerprint() fingerprint {
	if hasOnlyChecksums := s.Fingerprint.Length <= 0 && s.File != 0 && s.Offset > 0; hasOnlyChecksums && !hasCompressedName(s.Name) {
		return fingerprint{Length: s.Offset, First: s.Begin, Last: s.End}
	}
	return s.place().Fingerprint
}

// hasExpectedName reports whether an entry has the name that a missing file would have now, judging by the other files of its log.
func (f *followed) hasExpectedName(e *entry, s *followedFile) bool {
	hasItsName := logname.Uncompressed(e.name) == logname.Uncompressed(s.Name)
	if logname.IsDated(e.name) {
		return hasItsName
	}
	if s.wasMissing {
		return false
	}
	found := 0
	var missing []*followedFile
	for _, other := range f.files {
		switch isOfLog := other.isOfLog(e.logName()) && !logname.IsDated(other.Name); {
		case !isOfLog:
		case other.tail != nil && other.tail.content.truncated:
			return false
		case other.entry == nil:
			missing = append(missing, other)
		case !logname.MovedAlike(other.former, other.Name, s.Name, e.name):
			return false
		default:
			found++
		}
	}
	if wereAllEdited := found == 0 && len(missing) > 1 && hasItsName; wereAllEdited { // or all were rotated away
		return f.hasAsManyLines(e, s) && !areOfSteadyLog(missing, e.logName())
	}
	return found > 0
}

// areOfSteadyLog reports whether some files have equally many lines, and the log itself is one of them. Its next files will have as many.
func areOfSteadyLog(files []*followedFile, log string) bool {
	isTheLog := func(s *followedFile) bool { return filepath.Clean(s.Name) == log }
	differs := func(s *followedFile) bool { return s.place().Line != files[0].place().Line }
	return slices.ContainsFunc(files, isTheLog) && !slices.ContainsFunc(files, differs)
}

// hasAsManyLines reports whether an entry has exactly as many lines as were read of a file.
func (f *followed) hasAsManyLines(e *entry, s *followedFile) bool {
	lines := s.place().Line
	read, err := f.placeInEdited(e, followedPlace{place: place{Line: lines + 1}}) // reading the file reports an error
	return err == nil && read.Line == lines
}

// mayCopyAnother reports whether an entry has the first record of another file than s, as the copy of copytruncate has.
func (f *followed) mayCopyAnother(e *entry, s *followedFile) bool {
	return slices.ContainsFunc(f.files, func(other *followedFile) bool { return other != s && other.Key == e.key && e.isCopyOf(other.Name) })
}

// hasCopyBeside reports whether another entry than e has the first record of a missing file, which was then renamed and compressed.
func (l listing) hasCopyBeside(e *entry, s *followedFile) bool {
	return slices.ContainsFunc(l.entries, func(other *entry) bool { return other != e && !other.taken && other.key == s.Key })
}

// isUnderBackupName reports whether a file was only found by its inode, under a name that rotation does not give.
func (s *followedFile) isUnderBackupName() bool { return !s.entry.matched && !s.entry.hasRotatedName() }

// isEditedBesideBackup reports whether an entry has replaced a file that was kept under another name, as sed -i.bak does.
func (f *followed) isEditedBesideBackup(e *entry, s *followedFile) bool {
	hadItsName := s.entry == nil && s.Name == e.name || s.entry != nil && !s.entry.matched && logname.Derived(s.Name, e.name)
	if !hadItsName || s.isSkipped() {
		return false
	}
	if logname.IsBackup(s.currentName()) {
		return f.resembles(e, s) || s.place().Line >= fewestEditedLines && f.hasAsManyLines(e, s)
	}
	read := s.place() // otherwise the file may have been rotated out of reach
	if !read.Fingerprint.strong() {
		isSentAgain, _ := e.has(read.Fingerprint) // reading the file reports an error
		return isSentAgain && f.isUpload(e) && read.isDistinct(e)
	}
	return e.hasEndingOf(read)
}

// beginsLike reports whether an entry has the first KB of a file. That says nothing if other files have it too.
func (f *followed) beginsLike(e *entry, s *followedFile) bool {
	read := s.readFingerprint()
	isBanner := func(other *followedFile) bool {
		return other != s && other.Key == e.key && other.place().Fingerprint.First == read.First
	}
	if !read.strong() || slices.ContainsFunc(f.files, isBanner) || slices.ContainsFunc(f.gone.byKey[e.key], isBanner) {
		return false
	}
	return e.hasBeginningOf(read)
}

// hasBeginningOf reports whether a file has the first KB of a strong fingerprint.
func (e *entry) hasBeginningOf(read fingerprint) bool {
	same, _ := e.has(fingerprint{Length: fingerprintBytes, First: read.First, Last: read.First}) // reading the file reports an error
	return same
}

// endsLike reports whether a file ends with the last KB of a fingerprint, or with that and a line break.
func (e *entry) endsLike(read fingerprint) bool {
	const longestBreak = len("\r\n")
	end := e.textAt(max(0, e.info.Size()-int64(fingerprintBytes+longestBreak)), int64(fingerprintBytes+longestBreak))
	for at := 0; at+fingerprintBytes <= len(end) && !e.compressed; at++ {
		if crc32.ChecksumIEEE(end[at:at+fingerprintBytes]) == read.Last {
			return true
		}
	}
	return false
}

// endingBytes returns how many of the last bytes of a prefix recognize it after an edit of its first record.
func endingBytes(length int64) int64 { return min(length/2, fingerprintBytes) }

// hasEndingOf reports whether a file has the last bytes that were read of another, at most fingerprintBytes from their former place.
func (e *entry) hasEndingOf(read followedPlace) bool {
	length := endingBytes(read.Fingerprint.Length)
	ending := read.Ending
	if length == fingerprintBytes {
		ending = read.Fingerprint.Last
	}
	if ending == 0 {
		return false
	}
	around := e.textAt(max(0, read.Fingerprint.Length-length-fingerprintBytes), length+2*fingerprintBytes)
	for at := 0; at+int(length) <= len(around); at++ {
		if crc32.ChecksumIEEE(around[at:at+int(length)]) == ending {
			return true
		}
	}
	return false
}

// hasEndingOf is entry.hasEndingOf for an open file, of which only the last KB is known.
func (t *tail) hasEndingOf(read fingerprint) bool {
	return !t.packed && (&entry{name: t.name, info: t.info}).hasEndingOf(followedPlace{Fingerprint: read})
}

// textAt returns up to length bytes of the file's text.
func (e *entry) textAt(offset, length int64) []byte {
	var text bytes.Buffer
	e.copyText(&text, offset, length)
	return text.Bytes()
}

// textSum returns the checksum of up to length bytes at the beginning of the file's text.
func (e *entry) textSum(length int64) uint32 {
	sum := crc32.NewIEEE()
	e.copyText(sum, 0, length)
	return sum.Sum32()
}

// copyText writes up to length bytes of the file's text. Errors shorten it, and are reported when the file is read.
func (e *entry) copyText(to io.Writer, offset, length int64) {
	file, err := e.open()
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }() // it was only read
	var from io.Reader = io.NewSectionReader(file, offset, length)
	if e.compressed {
		if from, _, err = codec.Decompress(io.NewSectionReader(file, 0, math.MaxInt64)); err != nil {
			return
		}
		_, _ = io.CopyN(io.Discard, from, offset)
	}
	_, _ = io.CopyN(to, from, length)
}

// isUnlinked reports whether the file has no name any more.
func (t *tail) isUnlinked() bool {
	info, err := t.file.Stat()
	return err != nil || unlinked(info)
}

// resumeEdited continues a known file in its edited version, after as many lines as were read. With checkpoints the user has to accept that.
func (f *followed) resumeEdited(s *followedFile, e *entry) error {
	s.close()
	s.Fingerprint = s.readFingerprint()
	read := s.followedPlace
	isCopy, err := e.has(read.Fingerprint) // of a file that is too short for identify, or has a backup
	if err != nil {
		return err
	}
	if hasArchive := s.entry != nil && s.entry.compressed; isCopy && hasArchive { // it has no checksum
		isCopy = e.textSum(read.Offset) == s.entry.textSum(read.Offset)
	}
	if isLoss := !isCopy && read.Offset > 0 && !e.hasLinesOf(read.place); isLoss {
		if err := f.noteEdit(read, e.name); err != nil {
			if !s.rewrittenAt.IsZero() {
				err = fmt.Errorf("%w. If it is the next file of a log instead, start again without a flag once the rotated file is there", err)
			}
			s.Size = 0 // a checkpoint follows, and the next start must miss the file even if the edited one was rotated by then
			return err
		}
	}
	if s.isTombstone() {
		f.revive(s)
	}
	if !isCopy {
		if s.followedPlace, err = f.placeInEdited(e, read); err != nil {
			return err
		}
	}
	return f.attach(s, e)
}

// hasLinesOf reports whether a file has all lines up to a place. It may differ after them, where a row of totals was.
func (e *entry) hasLinesOf(read place) bool {
	if coversAll := read.Sum != nil && read.Sum.From == 0 && read.Sum.To >= read.Offset; !coversAll || e.compressed {
		return false
	}
	file, err := e.open()
	if err != nil { // reading the file reports it
		return false
	}
	defer func() { _ = file.Close() }() // it was only read
	intact, err := read.Sum.IsIn(file, e.info)
	return intact && err == nil
}

// noteEdit is logEdit. Without checkpoints it only warns.
func (f *followed) noteEdit(read followedPlace, name string) error {
	if f.task.Commits {
		return f.logEdit(read.place, name)
	}
	f.task.Logger.Warn("a followed file was changed before its offset, and the results lack that change", slog.String("file", name), slog.Int64("line", read.Line))
	return nil
}

// placeInEdited returns the place in an entry that follows as many lines as were read of its former version.
func (f *followed) placeInEdited(e *entry, read followedPlace) (followedPlace, error) {
	at := followedPlace{Key: e.key, Fingerprint: e.start, Finished: read.isSkipped()}
	if read.Line == 0 {
		return at, nil
	}
	t, err := followTail(e, 0, f.limits)
	if err != nil {
		return at, err
	}
	err = t.skipEdited(read.place, read.Fingerprint)
	at.place, at.Fingerprint = t.reached(), t.content.fingerprint()
	return at, errors.Join(err, t.close())
}

// findEdit returns the error for an upload that was edited or replaced, before a new file is begun. A repair with --since postpones new files
// so that their late rows count, but one that the failed run had begun would be history.
func (f *files) findEdit() error {
	if f.isChecked {
		return nil
	}
	f.isChecked = true
	isNew := func(name string) bool { return f.begun[name].Offset == 0 }
	if handlesEdits := f.keyed != nil || f.isTable || acceptsLoss(f.task); handlesEdits || !slices.ContainsFunc(f.names, isNew) {
		return nil
	}
	for _, name := range f.all {
		read := f.begun[name]
		if wasWholeUpload := read.Size > 0 && read.Sum != nil && f.found[name] == nil; !wasWholeUpload {
			continue
		}
		if info, err := os.Stat(name); err != nil || read.Sum.Stamp == prefixsum.StampOf(info) {
			continue
		}
		t, err := newTail(name, f.uncounted)
		if err != nil {
			continue // reading the file reports it
		}
		err = t.returnTo(read, f.task, f.uncounted)
		if _ = t.close(); errors.As(err, new(*history.ChangedError)) { // it was only read
			return err
		}
	}
	return nil
}
