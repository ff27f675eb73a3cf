package file

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/internal/prefixsum"
	"github.com/gstorm/gstorm/internal/model/history"
)

// pathsPosition is the name of the position that has the option path. It also shows that a run has begun, if there was no file.
const pathsPosition = "paths"

// pathsFormat2 follows the patterns in that position if the run knew the rotated files behind symbolic links, those with a date before their
// extension, and those in xz or bzip2 format. Without it, such files may have been read long ago under their former name.
const pathsFormat2 = "format 2"

// rotationsPosition is the name of the position with rotationState.
const rotationsPosition = "file rotations"

// rotationState is what a spout stores about its logs besides the offsets in their files.
type rotationState struct {
	history.Origin
	Format int           `json:"format"`
	Links  logname.Links `json:"links,omitempty"`
	// Series has those to which a log is known to be rotated, see logname.File.
	Series map[string]bool `json:"series,omitempty"`
	// Paths is the option path of the last run, which has stored an offset for each rotated file of these patterns.
	Paths []string `json:"paths,omitempty"`
	// Rotated says that a run without follow has read a rotated file.
	Rotated bool `json:"rotated,omitempty"`
	// Empty has the logs that had no lines, and so no offset.
	Empty map[string]prefixsum.Stamp `json:"empty,omitempty"`
}

const rotationFormat = 1

// encoded returns the state as it is stored.
func (r rotationState) encoded() json.RawMessage {
	r.Format, r.IsOrigin = rotationFormat, true
	text, _ := json.Marshal(r) // strings have no errors
	return text
}

// readRotationState returns the state in some positions; zero: they have none.
func readRotationState(positions map[string]json.RawMessage) (state rotationState, err error) {
	text := positions[rotationsPosition]
	if text != nil && (json.Unmarshal(text, &state) != nil || state.Format != rotationFormat) {
		err = fmt.Errorf("the offset in %s is %s, which is not of the format %d: has a later gstorm written it?", rotationsPosition, text, rotationFormat)
	}
	return state, err
}

// followedPlace is the stored offset in a followed file, and what identifies the file.
type followedPlace struct {
	place
	history.Origin
	Inode       uint64      `json:"inode"`              // 0: the file was truncated
	Key         uint32      `json:"key"`                // checksum of its first record
	Fingerprint fingerprint `json:"fingerprint"`        // zero in the positions of earlier versions, which have Begin instead
	Finished    bool        `json:"finished,omitempty"` // it is only kept to recognize the file and its copies
	Ending      uint32      `json:"ending,omitempty"`   // checksum of the last endingBytes of the fingerprint's prefix
	Left        bool        `json:"left,omitempty"`     // the run has seen it lose its name
	Target      string      `json:"target,omitempty"`   // where its name has led, if that was a symbolic link
	Modified    int64       `json:"modified,omitempty"` // the file's modification time, in nanoseconds since 1970
	GoneAt      int64       `json:"gone,omitempty"`     // when it was found to be gone, in the same unit; 0: this is no tombstone
}

// isSkipped reports whether the file is from before the spout's time.
func (p followedPlace) isSkipped() bool { return p.Finished && p.Offset == 0 }

// place returns the current place in the file.
func (s *followedFile) place() followedPlace {
	p := s.followedPlace
	if p.IsOrigin = p.isSkipped(); s.tail != nil {
		p.place, p.Fingerprint = s.tail.reached(), s.tail.content.fingerprint()
		p.Name, p.Sum, p.Left = s.Name, s.tail.prefixSum(), !s.tail.left.IsZero()
		p.Modified, p.Latest, p.Span = s.modified.UnixNano(), s.Latest, s.Span
		if c := s.tail.content; c.offset == p.Fingerprint.Length {
			p.Ending = crc32.ChecksumIEEE(c.last[int64(len(c.last))-endingBytes(c.offset):])
		}
	}
	return p
}

// noteLatest brings place.Latest of a file up to date.
func (f *followed) noteLatest(s *followedFile) {
	if f.backlog != nil {
		s.Latest = max(s.Latest, f.backlog.host.Latest(s.id))
	}
}

// Positions returns the places in the task's files; nil for those that are gone.
func (f *followed) Positions() (_ map[string]json.RawMessage, err error) {
	for _, s := range f.files {
		f.noteLatest(s)
		at := s.place()
		if at.Offset != s.storedOffset {
			s.Span, s.storedOffset = s.Extended(s.storedOffset > 0, s.foundAt, time.Now()), at.Offset
			at.Span = s.Span
		}
		if f.positions[s.id], err = json.Marshal(at); err != nil {
			return nil, err
		}
	}
	if f.task.Commits && f.forgotten.Files > 0 {
		if f.positions[f.forgottenName()], err = json.Marshal(f.forgotten); err != nil {
			return nil, err
		}
	}
	if isFirstRun := !f.resumed && f.positions[pathsPosition] == nil; isFirstRun && f.task.Commits && !f.atEnd {
		warnOfOldRotations(f.task, f.listing)
	}
	if f.task.Commits && f.task.Index == 0 {
		f.positions[rotationsPosition] = rotationState{Links: f.listing.links, Series: f.series, Paths: f.patterns, Empty: f.listing.emptyLogs()}.encoded()
		f.positions[pathsPosition], err = json.Marshal(append(slices.Clone(f.patterns), pathsFormat2))
	}
	return f.positions, err
}

// Seek resumes at the places of the last run. Files that are new since then are read from their beginning.
func (f *followed) Seek(positions map[string]json.RawMessage) error {
	if len(positions) == 0 {
		return nil
	}
	f.resumed = true
	files, first, err := f.restore(positions)
	if err != nil {
		return err
	}
	for _, s := range f.files {
		s.close()
	}
	var former []string
	for _, s := range files {
		former = append(former, s.Name)
	}
	f.setFiles(slices.DeleteFunc(files, func(s *followedFile) bool { return !f.owns(s.Key) }))
	for _, s := range f.files {
		s.storedOffset, s.foundAt = s.Offset, time.Now()
		if s.adopted != "" {
			f.positions[s.adopted] = nil
		}
	}
	state, _ := readRotationState(positions) // restore has checked it
	f.listing.warnOfUnseenRotations(f.task, state)
	known := slices.DeleteFunc(slices.Clone(f.files), func(*followedFile) bool { return f.task.Tasks > 1 }) // other tasks find the rest
	if err := f.poll(first); err != nil {
		return err
	}
	f.listing.warnOfOutrunRotations(f.task, state, known)
	warnOfHoles(f.task, former, f.listing.names())
	return nil
}

// restore returns the files and tombstones of all tasks in some positions, and how the first poll treats other files.
func (f *followed) restore(positions map[string]json.RawMessage) (files []*followedFile, first start, err error) {
	state, err := readRotationState(positions)
	if err != nil {
		return nil, first, err
	}
	f.listing.links = state.Links
	maps.Copy(f.series, state.Series)
	knowsRotated := slices.Equal(state.Paths, f.patterns)
	first = start{resumes: true, lacksFormat2: !knowsRotated, skipRotated: !knowsRotated && positions[pathsPosition] == nil}
	var gone []*followedFile
	for _, id := range slices.Sorted(maps.Keys(positions)) {
		s := &followedFile{id: id}
		var patterns []string
		var err error
		switch _, number, _ := strings.Cut(id, " "); {
		case positions[id] == nil, id == rotationsPosition:
			continue
		case !isOfFollow(id, positions[id]):
			err = s.adopt(id, positions[id])
			files, first.renamed = append(files, s), append(first.renamed, s.currentName())
		case id == pathsPosition:
			err = json.Unmarshal(positions[id], &patterns)
			if last := len(patterns) - 1; last > 0 && patterns[last] == pathsFormat2 {
				patterns, first.lacksFormat2 = patterns[:last], false
			}
			first.skipRotated = first.skipRotated || !slices.Equal(patterns, f.patterns)
		case id == f.forgottenName():
			err = json.Unmarshal(positions[id], &f.forgotten)
		case strings.HasPrefix(id, forgottenPrefix): // of another task
		case strings.HasPrefix(id, tombstonePrefix):
			err = json.Unmarshal(positions[id], &s.followedPlace)
			gone = append(gone, s)
		default:
			s.Inode, _ = strconv.ParseUint(number, 10, 64) // only earlier versions have it in the name
			err = json.Unmarshal(positions[id], &s.followedPlace)
			first.skipRotated = first.skipRotated || s.Fingerprint.Length == 0 // they kept no record of rotated files
			files, first.renamed = append(files, s), append(first.renamed, s.currentName())
		}
		if err != nil {
			return nil, first, fmt.Errorf("the offset in %s is %s, which is invalid: %w", id, positions[id], err)
		}
	}
	if err := f.rekey(files, first.renamed); err != nil {
		return nil, first, err
	}
	return append(files, gone...), first, f.noteSeries(files)
}

// rekey gives places the keys that their files have now. Earlier versions stored none, and options can change the first record.
func (f *followed) rekey(files []*followedFile, renamed []string) (err error) {
	if f.listing, err = f.listing.list(f.patterns, renamed); err != nil {
		return err
	}
	byInode := map[uint64][]*entry{}
	for id, e := range f.listing.byID {
		byInode[id.inode] = append(byInode[id.inode], e)
	}
	for _, s := range files {
		if err := f.recognize(s, byInode[s.Inode]); err != nil {
			return err
		}
		for _, e := range byInode[s.Inode] {
			if err := errors.Join(e.probe(f.limits), s.rekey(e)); err != nil {
				return err
			}
		}
		if s.Fingerprint.Length == 0 { // its file is gone, so it must match nothing
			s.Fingerprint.Length, s.Finished = -1, s.Offset == 0
		}
	}
	return nil
}

// rekey takes the key of an entry with the same inode, if that is still the same file.
func (p *followedPlace) rekey(e *entry) error {
	earlier := p.Fingerprint.Length == 0
	if e.start.Length == 0 || e.key == p.Key && !earlier {
		return nil
	}
	stored, in := p.Fingerprint, *e
	if earlier { // Begin is of the bytes as they are stored
		stored, in.compressed = fingerprint{Length: min(p.Offset, longestBeginning), First: p.Begin, Last: p.Begin}, false
		if e.compressed {
			stored.Length = min(stored.Length, e.info.Size())
		}
	}
	same, err := in.has(stored)
	if same {
		if p.Key = e.key; earlier {
			p.Fingerprint = e.start
		}
	}
	return err
}

// currentName returns the name that the file's inode has now; "": it is no longer in its directory.
//
// The directory of a link's target is only searched while the link leads nowhere. A link that has moved on may have passed files with
// unknown names, and finding the first one would hide that gap.
func (p followedPlace) currentName() string {
	info, err := os.Stat(p.Name)
	if err == nil && idOf(info).inode == p.Inode {
		return p.Name
	}
	directories := []string{filepath.Dir(p.Name)}
	if err != nil {
		directories = append(directories, filepath.Dir(logname.TargetOf(p.Name)))
	}
	for _, directory := range slices.Compact(directories) {
		entries, _ := os.ReadDir(directory) // a directory that is gone has no files
		for _, e := range entries {
			if info, err := e.Info(); err == nil && idOf(info).inode == p.Inode {
				return filepath.Join(directory, e.Name())
			}
		}
	}
	return ""
}
