package file

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"github.com/gstorm/gstorm/connectors/line"
)

// pastFile is the part of a file that a spout had read at a checkpoint.
type pastFile struct {
	followedPlace        // a file that is not followed has no fingerprint
	label         string // its name at the checkpoint, made unique
	id            string // the name of its position
}

// readPast returns the files of a checkpoint's offsets, and those that the spout has forgotten.
func readPast(cut map[string]json.RawMessage) (past map[string]*pastFile, missing []forgotten, err error) {
	past = map[string]*pastFile{}
	namesakes := map[string]int{}
	for _, id := range slices.Sorted(maps.Keys(cut)) {
		p := pastFile{id: id}
		var gone forgotten
		follows := isOfFollow(id, cut[id])
		switch {
		case cut[id] == nil, id == rotationsPosition, follows && id == pathsPosition:
		case follows && strings.HasPrefix(id, forgottenPrefix):
			err = json.Unmarshal(cut[id], &gone)
			missing = append(missing, gone)
		default:
			err = json.Unmarshal(cut[id], &p.followedPlace)
		}
		if err != nil {
			return nil, nil, fmt.Errorf("the offset in %s is %s, which is invalid: %w", id, cut[id], err)
		}
		if p.Offset == 0 {
			continue
		}
		if !follows {
			p.Name, p.Inode = id, cmp.Or(p.File, p.Inode)
		}
		for p.label = p.Name; past[p.label] != nil; {
			namesakes[p.Name]++
			p.label = fmt.Sprintf("%s (%d)", p.Name, namesakes[p.Name]+1)
		}
		past[p.label] = &p
	}
	return past, missing, nil
}

// loss returns the clause for a file that was not found.
func (p *pastFile) loss() string {
	fate := "was truncated, edited or replaced"
	if _, err := os.Stat(p.Name); err != nil {
		fate = "is gone"
	} else if isNumbered := logname.Unrotated(p.Name) != logname.Uncompressed(p.Name) && !logname.IsDated(p.Name); isNumbered {
		fate = "has expired and left its name to a later log, or was edited"
	}
	return fmt.Sprintf("%s %s, of which %d lines were read", p.Name, fate, p.Line)
}

// mayBeEditedTo reports whether an entry can be the edited version of the file. The name is not enough for the file that a log is written to.
func (p *pastFile) mayBeEditedTo(e *entry, l line.Limits) bool {
	if !p.mayBeNamed(e) || e.probe(l.Small()) != nil { // reading the file reports an error
		return false
	}
	read := p.followedPlace
	read.Fingerprint = (&followedFile{followedPlace: read}).readFingerprint()
	hasItsName := logname.Uncompressed(filepath.Clean(e.name)) == logname.Uncompressed(filepath.Clean(p.Name))
	isShortAndAsLong := read.Fingerprint.Length < 2*fingerprintBytes && (e.compressed || e.info.Size() >= p.Offset-p.Offset/10)
	if hasItsName && (isShortAndAsLong || !logname.IsLog(p.Name)) {
		return true
	}
	return read.Fingerprint.strong() && (e.hasBeginningOf(read.Fingerprint) || e.hasEndingOf(read))
}

// in reports whether a file has the content that was read.
func (p *pastFile) in(e *entry) (bool, error) {
	found, err := p.hasEndsIn(e)
	if !found || err != nil {
		return found, err
	}
	if mayBeCompressed := idOf(e.info).inode != p.Inode && e.name != p.Name; p.Sum == nil || mayBeCompressed {
		return true, nil
	}
	file, err := e.open()
	if err != nil {
		return false, err
	}
	defer func() { _ = file.Close() }() // it was only read
	return p.Sum.IsIn(file, e.info)
}

// hasEndsIn reports whether a file has the first and the last bytes that were read.
func (p *pastFile) hasEndsIn(e *entry) (bool, error) {
	if p.Fingerprint.Length <= 0 {
		return hasBytesOf(e.name, p.place)
	}
	file, err := e.open()
	if err != nil {
		return false, err
	}
	defer func() { _ = file.Close() }() // it was only read
	_, compressed, err := codec.Decompress(io.NewSectionReader(file, 0, math.MaxInt64))
	if err != nil { // it is being compressed
		return false, nil
	}
	head, err := fingerprintOf(file, compressed, min(p.Fingerprint.Length, fingerprintBytes))
	if err != nil || head.First != p.Fingerprint.First {
		return false, err
	}
	if compressed && idOf(e.info).inode == p.Inode && e.info.Size() == p.Size { // spares decompressing it
		return true, nil
	}
	return p.Fingerprint.in(file, compressed)
}

// finder finds past files under their present names. It lists each directory once.
type finder struct {
	patterns    []string
	links       logname.Links
	listing     listing
	directories map[string]bool // that are in the listing; nil: the patterns are not either
}

// find returns where a file's content is now; nil: nowhere.
func (f *finder) find(p *pastFile) (*entry, error) {
	named := listing{byID: map[fileID]*entry{}}
	if err := named.add(p.Name, true, listing{}); err != nil {
		return nil, err
	}
	e, err := p.among(named.entries)
	if e != nil || err != nil {
		return e, err
	}
	if err := f.list(filepath.Dir(p.Name)); err != nil {
		return nil, err
	}
	return p.among(f.listing.entries)
}

// list adds the files of a directory to the listing.
func (f *finder) list(directory string) (err error) {
	if f.directories == nil {
		if f.listing, err = (listing{links: f.links}).list(f.patterns, nil); err != nil {
			return err
		}
		f.directories = map[string]bool{}
	}
	if f.directories[directory] {
		return nil
	}
	f.directories[directory] = true
	entries, _ := os.ReadDir(directory) // a directory that is gone has no files
	for _, e := range entries {
		_ = f.listing.add(filepath.Join(directory, e.Name()), false, listing{}) // the user has not asked for this file
	}
	return nil
}

// among returns the entry that has the file. A copy counts only if the live spout does not read it as a new file.
func (p *pastFile) among(entries []*entry) (*entry, error) {
	for _, e := range entries {
		itself := idOf(e.info).inode == p.Inode || relocated(e.name, p.Name)
		hasReturned := p.isTombstone() && p.Modified == e.info.ModTime().UnixNano()
		isCopyByName := p.Fingerprint.Length > 0 && e.isCopyOf(p.Name)
		isCopyByContent := p.Fingerprint.strong() && e.matched
		if p.isTombstone() { // opening each file for each tombstone would take too long
			isCopyByContent = false
		}
		sought, isUnseenCopy := p.asCopyIn(e)
		if mayHaveIt := itself || hasReturned || isCopyByName || isCopyByContent || isUnseenCopy; !mayHaveIt {
			continue
		}
		found, err := sought.in(e)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if found {
			return e, nil
		}
	}
	return nil, nil
}

// asCopyIn returns the file with a fingerprint, if it has only checksums and an entry is named like the result of its rotation or compression.
// No run has seen that copy yet. Otherwise it returns p.
func (p *pastFile) asCopyIn(e *entry) (sought *pastFile, mayBeCopy bool) {
	hasOnlyChecksums := p.Fingerprint.Length <= 0 && p.File != 0 && !hasCompressedName(p.Name)
	if !hasOnlyChecksums || e.name == p.Name {
		return p, false
	}
	isRotated := logname.IsLog(p.Name) && e.hasRotatedName() && e.isCopyOf(p.Name)
	isCompressed := hasCompressedName(e.name) && logname.Unrotated(e.name) == p.Name
	if !isRotated && !isCompressed {
		return p, false
	}
	sought = new(*p)
	sought.Fingerprint = fingerprint{Length: p.Offset, First: p.Begin, Last: p.End}
	return sought, true
}

// forgottenPrefix and a task's index are the name of the position with the task's forgotten files.
const forgottenPrefix = "file forgotten by "

// forgotten counts the files that a task has read, and that are gone and have no tombstone, because a replay lacks their lines.
type forgotten struct {
	Files int64  `json:"files"`
	Lines int64  `json:"lines"`
	Last  string `json:"last"`
	// Latest is place.Latest for all these lines.
	Latest int64 `json:"latest,omitempty"`
}

// add counts lines that no file has any more.
func (g *forgotten) add(name string, lines, latest int64) {
	if lines <= 0 {
		return
	}
	if isUnknown := latest == 0 || g.Files > 0 && g.Latest == 0; isUnknown {
		g.Latest = 0
	} else {
		g.Latest = max(g.Latest, latest)
	}
	g.Files, g.Lines, g.Last = g.Files+1, g.Lines+lines, name
}

// String returns the clause for history.Extent.Missing.
func (g forgotten) String() string {
	if g.Files == 1 {
		return fmt.Sprintf("%d lines of %s were read, and then removed", g.Lines, g.Last)
	}
	return fmt.Sprintf("%d lines of %d files such as %s were read, and then removed", g.Lines, g.Files, g.Last)
}

// forgottenName returns the name of the position of f.forgotten.
func (f *followed) forgottenName() string { return forgottenPrefix + strconv.Itoa(f.task.Index) }
