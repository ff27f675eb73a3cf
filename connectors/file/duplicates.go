package file

import (
	"bytes"
	"hash/crc32"
	"io"
	"log/slog"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/file/internal/extract"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/prefixsum"
)

// This file warns of a new upload that repeats rows of a known one: a copy, a correction under another name, or an export of the month
// to date. Its rows are read all the same, because equal events are valid input. Only an extract of a log, which nobody has asked for, is not.

const (
	// fewestRepeatedLines is from how many equal lines on two files do not only share a header and one row.
	fewestRepeatedLines = 3
	// mostOriginals limits the files with the same beginning that a new one is compared with.
	mostOriginals = 64
)

// repeats reports whether an upload has all that was read of another file, or its first or last KB. isBanner says that several files
// begin like that one.
func (e *entry) repeats(read followedPlace, isBanner bool) bool {
	known := read.Fingerprint
	if read.Line < fewestRepeatedLines {
		return false
	}
	if continues, _ := e.has(known); continues { // reading the file reports an error
		return true
	}
	if e.hasEndingOf(read) {
		return true
	}
	if !known.strong() {
		return false
	}
	hasRowsInBeginning := bytes.Count(e.textAt(0, fingerprintBytes), []byte("\n")) >= fewestRepeatedLines
	sharesFirstRows := !isBanner && hasRowsInBeginning && e.hasBeginningOf(known)
	return sharesFirstRows || e.endsLike(known)
}

// warnOfDuplicate names a new file that repeats a known one.
func (f *followed) warnOfDuplicate(e *entry) {
	if hasKey := f.keyed != nil || f.table != noTable; hasKey {
		return
	}
	originals := slices.Clone(f.gone.byKey[e.key])
	for _, s := range f.files {
		if s.Key == e.key {
			originals = append(originals, s)
		}
	}
	for _, s := range slices.Backward(originals[max(0, len(originals)-mostOriginals):]) {
		read := s.place()
		hasItsEnds, _ := e.has(read.Fingerprint) // reading the file reports an error
		isAsLong := read.Fingerprint.Length == e.info.Size() && read.Line >= fewestEditedLines
		if hasItsEnds && isAsLong && !s.differsFrom(e, read.Fingerprint.Length) {
			warnOfDuplicate(f.task, e.name, s.Name)
			return
		}
		if f.isUpload(e) && e.repeats(read, len(originals) > 1) {
			warnOfOverlap(f.task, e.name, s.Name)
			return
		}
	}
}

// contentIndex has the names of the files that earlier runs without follow have read, by their checksums.
type contentIndex struct {
	bySum       map[prefixsum.Sum]string
	byBeginning map[beginning][]string
	byEnding    map[uint32]string
	byOpening   map[uint32]string
}

// beginning is the checksum of the first KB of a file, or of all of a shorter one.
type beginning struct {
	length int64
	crc    uint32
}

// openingOf returns the checksum of the first fewestRepeatedLines lines of a file; 0: its first KB has fewer.
func openingOf(file io.ReaderAt) uint32 {
	text := make([]byte, longestBeginning)
	n, _ := file.ReadAt(text, 0) // reading the file reports an error
	parts := bytes.SplitAfterN(text[:n], []byte("\n"), fewestRepeatedLines+1)
	if len(parts) <= fewestRepeatedLines {
		return 0
	}
	return crc32.ChecksumIEEE(text[:n-len(parts[fewestRepeatedLines])])
}

func newContentIndex(read map[string]place) *contentIndex {
	index := &contentIndex{
		bySum: map[prefixsum.Sum]string{}, byBeginning: map[beginning][]string{}, byEnding: map[uint32]string{}, byOpening: map[uint32]string{},
	}
	for _, name := range slices.Sorted(maps.Keys(read)) {
		at := read[name]
		if at.Sum != nil {
			index.bySum[prefixsum.Sum{To: at.Sum.To, CRC: at.Sum.CRC}] = name
		}
		if hasChecksumsOfText := at.File != 0 && !hasCompressedName(name); !hasChecksumsOfText {
			continue
		}
		first := beginning{min(at.Offset, longestBeginning), at.Begin}
		index.byBeginning[first] = append(index.byBeginning[first], name)
		if at.Offset >= longestBeginning {
			index.byEnding[at.End] = name
		}
		if at.Opening != 0 {
			index.byOpening[at.Opening] = name
		}
	}
	return index
}

// similarTo returns the files with which a new one begins or ends. isBanner says that several have its beginning.
func (index *contentIndex) similarTo(e *entry) (names []string, isBanner bool) {
	var first beginning
	for text := e.textAt(0, longestBeginning); len(text) > 0; text = text[1:] {
		first = beginning{first.length + 1, crc32.Update(first.crc, crc32.IEEETable, text[:1])}
		names = append(names, index.byBeginning[first]...)
	}
	names, isBanner = names[max(0, len(names)-mostOriginals):], len(names) > 1
	const longestBreak = len("\r\n") // which follows the offset after a JSON value
	length := int64(longestBeginning + longestBreak)
	for text := e.textAt(max(0, e.info.Size()-length), length); len(text) >= longestBeginning; text = text[1:] {
		if name := index.byEnding[crc32.ChecksumIEEE(text[:longestBeginning])]; name != "" {
			names = append(names, name)
		}
	}
	return names, isBanner
}

// noteContent warns if a file that this run has read from its beginning repeats one that an earlier run has read, or equals another new one.
func (f *files) noteContent(t *tail) {
	if hasKey := f.keyed != nil || f.isTable; hasKey {
		return
	}
	sum := t.prefixSum()
	isAddedSinceLastRun := len(f.begun) > 0 && f.begun[t.name].Offset == 0
	if isOfLog := f.found[t.name] != nil || logname.IsLog(t.name); isAddedSinceLastRun && !isOfLog && f.warnOfReplacement(t.name) {
		return
	}
	isComparable := sum != nil && t.reached().Line >= fewestEditedLines
	if !isAddedSinceLastRun || !isComparable {
		return
	}
	if f.contents == nil {
		f.contents = newContentIndex(f.begun)
	}
	hasAnotherName := func(original string) bool { return filepath.Base(original) != filepath.Base(t.name) } // see followRenames
	content := prefixsum.Sum{To: sum.To, CRC: sum.CRC}
	if original := f.contents.bySum[content]; original != "" {
		if hasAnotherName(original) {
			warnOfDuplicate(f.task, t.name, original)
		}
		return
	}
	f.contents.bySum[content] = t.name
	if isOfLog := f.found[t.name] != nil || logname.IsLog(t.name); isOfLog {
		return
	}
	if original := f.contents.byOpening[openingOf(t.file.Unobserved())]; original != "" {
		warnOfOverlap(f.task, t.name, original)
		return
	}
	e := &entry{name: t.name, info: t.info, compressed: t.packed}
	originals, isBanner := f.contents.similarTo(e)
	for _, original := range slices.Backward(originals) {
		at := f.begun[original]
		read := followedPlace{place: at, Fingerprint: fingerprint{Length: at.Offset, First: at.Begin, Last: at.End}}
		if e.repeats(read, isBanner) {
			warnOfOverlap(f.task, t.name, original)
			return
		}
	}
}

// warnOfReplacement warns, and returns true, if a new file is named like a second version of one that was read and is gone, as "day-v2.csv" is of "day.csv".
func (f *files) warnOfReplacement(name string) bool {
	ending := filepath.Ext(name)
	stem := strings.TrimSuffix(name, ending)
	for end := len(stem) - 1; end > len(stem)-len(filepath.Base(stem)); end-- {
		original := stem[:end] + ending
		if !strings.ContainsRune("-_ .(", rune(stem[end])) || f.begun[original].Offset == 0 || slices.Contains(f.all, original) {
			continue
		}
		f.task.Logger.Warn("a file is named like a new version of one that was read and is gone, and the rows of both count. If it replaces that file, "+repairAdvice,
			slog.String("file", name), slog.String("original", original))
		return true
	}
	return false
}

func warnOfDuplicate(task *gstorm.TaskContext, name, original string) {
	task.Logger.Warn("a file has the same content as one that was read, so its rows count again: a step that removes duplicates by a key prevents that. "+
		"If it was sent twice, remove it, and "+repairAdvice, slog.String("file", name), slog.String("original", original))
}

func warnOfOverlap(task *gstorm.TaskContext, name, original string) {
	task.Logger.Warn("a file repeats rows of one that was read, so these count again unless a step removes duplicates: if uploads overlap or are corrected under new names, read them as a table with a key. "+
		"If it replaces the original, remove that, and "+repairAdvice, slog.String("file", name), slog.String("original", original))
}

// mostExtractSources is how many of the latest files of a log are searched for a file that is named like its rotated ones.
// Each rotation brings such a file, so the search has to be short.
const mostExtractSources = 3

// sourceOfExtract returns a file of a log from which lines of an entry were copied, as by grep, tail or cat, if the log's files have all
// of them; nil: they do not. It only concerns an entry that no pattern matches.
func (f *followed) sourceOfExtract(e *entry) *entry {
	if e.matched || e.compressed || e.info.Size() < extract.FewestBytes {
		return nil
	}
	search := extract.NewSearch(e.info.Size(), e.textAt)
	for _, source := range f.possibleSources(e) {
		if search.IsOver() {
			break
		}
		if source.lookFor(search); search.Succeeded() {
			return source
		}
	}
	return nil
}

// possibleSources returns the files of its log from which an entry may have been made, the latest first.
func (f *followed) possibleSources(e *entry) []*entry {
	isKnown, isExtract := map[*entry]bool{}, map[*entry]bool{}
	for _, s := range f.files {
		isKnown[s.entry], isExtract[s.entry] = true, s.isExtract
	}
	var sources []*entry
	most := mostOriginals
	for _, other := range f.listing.entries {
		if other == e || other.logName() != e.logName() || isExtract[other] {
			continue
		}
		if isKnown[other] && logname.AreRotatedAlike(e.name, other.name) {
			most = mostExtractSources
		}
		mayBeItsCopy := other.key == e.key && (!isKnown[other] || other.info.Size() == e.info.Size())
		mayBeItsExtract := !isKnown[other] && !other.matched && other.info.ModTime().After(e.info.ModTime())
		if !mayBeItsCopy && !mayBeItsExtract {
			sources = append(sources, other)
		}
	}
	slices.SortFunc(sources, func(a, b *entry) int { return b.info.ModTime().Compare(a.info.ModTime()) })
	return sources[:min(len(sources), most)]
}

// lookFor has a search look in the file. Errors are reported when the file is read.
func (e *entry) lookFor(search *extract.Search) {
	file, err := e.open()
	if err != nil {
		return
	}
	defer func() { _ = file.Close() }() // it was only read
	if text, _, err := codec.Decompress(io.NewSectionReader(file, 0, math.MaxInt64)); err == nil {
		search.Look(text)
	}
}
