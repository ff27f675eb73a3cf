package file

import (
	"cmp"
	"log/slog"
	"os"
	"slices"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/logname"
)

// identify finds the closed files among unknown entries. Stronger evidence comes first, because short files can be equal by chance.
func (f *followed) identify(unknown []*entry) error {
	if len(unknown) == 0 {
		return nil
	}
	byKey := map[uint32][]*entry{}
	for _, e := range unknown {
		byKey[e.key] = append(byKey[e.key], e)
	}
	files := slices.SortedStableFunc(slices.Values(f.files), func(a, b *followedFile) int { return cmp.Compare(b.Fingerprint.Length, a.Fingerprint.Length) })
	for _, is := range []func(*followedFile, *entry) (bool, error){sameFile, replacement, fullCopy, f.shortCopy} {
		for _, s := range files {
			for _, e := range byKey[s.Key] {
				if e.taken || s.entry != nil {
					continue
				}
				found, err := is(s, e)
				if found && err == nil {
					err = f.attach(s, e)
				}
				if err != nil {
					return err
				}
			}
		}
	}
	return nil
}

// sameFile reports whether an entry is the file itself, under any name.
func sameFile(s *followedFile, e *entry) (bool, error) {
	switch {
	case s.tail != nil || s.Inode != idOf(e.info).inode:
		return false, nil
	case (s.Finished || e.compressed) && s.Size == e.info.Size(): // spares decompressing it
		return true, nil
	}
	return e.has(s.Fingerprint)
}

// replacement reports whether an entry has replaced an open file and has all its content, as after rsync. If so, it closes the file.
func replacement(s *followedFile, e *entry) (bool, error) {
	if s.tail == nil || s.tail.packed || e.compressed || !s.tail.content.fingerprint().strong() {
		return false, nil
	}
	if s.tail.file.Released() { // check closes such a file when it is unlinked
		return false, nil
	}
	info, err := s.tail.file.Stat()
	if err != nil || !unlinked(info) || info.Size() > e.info.Size() {
		return false, err
	}
	found, err := e.has(s.tail.content.fingerprint())
	if found = found && !s.isCorrectedBy(e); found {
		s.close()
	}
	return found, err
}

// fullCopy reports whether an entry has all that was read of a file. For a short file, its name must also fit.
func fullCopy(s *followedFile, e *entry) (bool, error) {
	isDecompressed := hasCompressedName(s.Name) && e.name == logname.Uncompressed(s.Name)
	nameFits := e.isCopyOf(s.Name) || !e.matched && e.name == s.Name || isDecompressed
	if s.tail != nil || !s.Fingerprint.strong() && !nameFits {
		return false, nil
	}
	found, err := e.has(s.Fingerprint)
	return found && !s.isCorrectedBy(e), err
}

// isCorrectedBy reports whether an entry with the fingerprint of a file is another upload: it has another name, and differs between the ends
// that the fingerprint covers.
func (s *followedFile) isCorrectedBy(e *entry) bool {
	sum := s.place().Sum
	isUpload := e.matched && !e.compressed && !logname.IsLog(e.logName()) && !hasCompressedName(s.Name)
	canCompare := sum != nil && e.info.Size() >= sum.To
	if !isUpload || e.name == s.Name || !canCompare {
		return false
	}
	file, err := e.open()
	if err != nil { // reading the file reports it
		return false
	}
	defer func() { _ = file.Close() }() // it was only read
	intact, err := sum.IsIn(file, e.info)
	return err == nil && !intact
}

// differsFrom is isCorrectedBy for so many bytes of a file that may not have been read yet, or is compressed.
func (s *followedFile) differsFrom(e *entry, length int64) bool {
	if s.entry == nil {
		return s.isCorrectedBy(e)
	}
	return e.matched && !logname.IsLog(e.logName()) && e.textSum(length) != s.entry.textSum(length)
}

// shortCopy reports whether an entry is a copy from before the last lines of a file were written. If so, it shortens the fingerprint.
func (f *followed) shortCopy(s *followedFile, e *entry) (bool, error) {
	if s.tail != nil {
		return false, nil
	}
	if mayBeCopy := e.original == s || e.isCopyOf(s.Name) && s.truncated(); !mayBeCopy {
		return false, nil
	}
	if isShortenedUpload := e.name == s.Name && f.isUpload(e) && s.isDistinct(e); isShortenedUpload {
		return false, nil
	}
	whole, err := e.fingerprint()
	if err != nil || !s.Fingerprint.extends(whole) {
		return false, err
	}
	s.Fingerprint = whole
	return true, nil
}

// truncated reports whether a file that was not found has lost its content, and not its name.
func (p followedPlace) truncated() bool {
	info, err := os.Stat(p.Name)
	return p.Inode == 0 || err == nil && idOf(info).inode == p.Inode
}

// copied reports whether an entry is a copy of a file that still exists, as during copytruncate or compression.
func (f *followed) copied(e *entry) (bool, error) {
	for _, s := range f.files {
		if s.Key != e.key {
			continue
		}
		if isDecompressed, err := s.isDecompressedTo(e); isDecompressed || err != nil {
			return true, err
		}
		if !e.isCopyOf(s.Name) {
			continue
		}
		if s.tail == nil && s.entry == nil { // the next poll looks for it, or forgets it
			return true, nil
		}
		whole, err := e.fingerprint()
		if err != nil {
			return false, err
		}
		if e.matched && !e.compressed && !whole.strong() && time.Since(e.since) > lingering {
			return false, nil // no truncation has followed, so the files are equal by chance
		}
		copied, err := s.beginsWith(whole)
		if isVerified := e.original == s; copied && !isVerified {
			copied = !s.differsFrom(e, whole.Length)
		}
		if copied || err != nil {
			e.original = s
			return copied, err
		}
		if s.tail != nil { // the comparison says nothing if the original was just truncated
			if err := s.tail.content.verify(); s.tail.content.truncated || err != nil {
				return true, err
			}
		}
	}
	return false, nil
}

// isDecompressedTo reports whether an entry has the text of a compressed file that still exists, as after gunzip -k.
func (s *followedFile) isDecompressedTo(e *entry) (bool, error) {
	if s.entry == nil || !s.entry.compressed || e.compressed {
		return false, nil
	}
	read := s.place().Fingerprint
	if nameFits := e.name == logname.Uncompressed(s.Name) || read.strong() && e.hasRotatedName() && e.isCopyOf(s.Name); !nameFits {
		return false, nil
	}
	return e.has(read)
}

// beginsWith reports whether the file is uncompressed and begins with the prefix of a fingerprint.
func (s *followedFile) beginsWith(p fingerprint) (bool, error) {
	switch {
	case s.tail != nil && !s.tail.packed:
		return p.in(s.tail.file, false)
	case s.tail == nil && !s.entry.compressed:
		return s.entry.has(p)
	}
	return false, nil
}

// isRotatedTo reports whether a log is known to be rotated to the names of a series.
func (f *followed) isRotatedTo(series string) bool {
	for _, s := range f.files {
		if isInSeries := s.entry != nil && s.entry.series == series; isInSeries && !s.isSkipped() {
			return true
		}
		if hasLostItsName := s.tail != nil && s.entry == nil; hasLostItsName && f.listing.hasCopyIn(series, s) {
			return true
		}
	}
	return f.series[series]
}

// hasCopyIn reports whether a series has a file with the first record of another. That one was renamed and compressed between two polls.
func (l listing) hasCopyIn(series string, s *followedFile) bool {
	return slices.ContainsFunc(l.entries, func(e *entry) bool { return e.series == series && e.key == s.Key && e.isCopyOf(s.Name) })
}

// noteSeries notes the series to which the stored files of all tasks were rotated.
func (f *followed) noteSeries(files []*followedFile) error {
	byKey, listed := map[uint32][]*entry{}, map[string]bool{}
	for _, e := range f.listing.entries {
		if e.series != "" {
			listed[e.series] = true
		}
	}
	if len(listed) == 0 {
		return nil
	}
	for _, e := range f.listing.entries {
		if err := e.probe(f.limits); err != nil {
			return err
		}
		byKey[e.key] = append(byKey[e.key], e)
	}
	for _, s := range files {
		if series := logname.SeriesOf(s.Name); s.Offset > 0 && listed[series] {
			f.series[series] = true
		} else if series := s.rotatedTo(byKey[s.Key]); series != "" {
			f.series[series] = true
		}
	}
	return nil
}

// rotatedTo returns the series in which a file has a new name; "": it has none, or another of the entries can be the file too.
func (s *followedFile) rotatedTo(entries []*entry) (series string) {
	if s.Fingerprint.Length <= 0 {
		return ""
	}
	for _, e := range entries {
		if same, _ := e.has(s.Fingerprint); !same { // the poll reports an error
			continue
		}
		if e.series == "" || logname.Uncompressed(e.name) == logname.Uncompressed(s.Name) {
			return ""
		}
		series = e.series
	}
	return series
}

// doubt leaves a file unread that may be another log, and says so once. A later rotation to its series has it read.
func (f *followed) doubt(e *entry) error {
	if copied, err := f.copied(e); copied || err != nil {
		return err
	}
	if !f.doubted[e.series] {
		f.doubted[e.series] = true
		warnOfUnread(f.task, e)
	}
	return nil
}

// warnOfOldRotations says in a first run with checkpoints that a log has rotated files, which are not read.
func warnOfOldRotations(task *gstorm.TaskContext, l listing) {
	isOld := func(e *entry) bool { return !e.matched && e.series == "" && e.generation <= 0 && e.hasRotatedName() }
	if i := slices.IndexFunc(l.entries, isOld); i >= 0 && task.Index == 0 {
		task.Logger.Warn("the files that were rotated before the job's first run are not read: to count them, start with empty state and a path that matches them, such as app.log*",
			slog.String("file", l.entries[i].name))
	}
}

// warnOfUnread names a file that looks like a rotated one, although its log was not rotated.
func warnOfUnread(task *gstorm.TaskContext, e *entry) {
	task.Logger.Warn("a file is not read, because the log beside it was not rotated to such a name: if it belongs to that log, add a pattern for it to the option path",
		slog.String("file", e.name), slog.String("log", e.logName()))
}
