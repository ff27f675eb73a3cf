package file

import (
	"bytes"
	"encoding/json"
	"maps"
	"os"
	"slices"
	"strings"
)

// Offsets of followed files are stored under random names, and others under their paths. This file converts them after the option follow was edited.

// isOfFollow reports whether a position was stored with the option follow.
func isOfFollow(id string, position json.RawMessage) bool {
	if id == pathsPosition {
		return bytes.HasPrefix(position, []byte("["))
	}
	var p place
	return strings.HasPrefix(id, forgottenPrefix) || json.Unmarshal(position, &p) == nil && p.Name != ""
}

// adopt makes a followed file of the position of one that was not followed. rekey gives it a fingerprint.
func (s *followedFile) adopt(path string, position json.RawMessage) error {
	if err := json.Unmarshal(position, &s.followedPlace); err != nil {
		return err
	}
	s.id, s.Name, s.adopted = "file "+path, path, path
	if s.Fingerprint.Length > 0 { // see files.followRotations
		return nil
	}
	s.Inode = s.File
	if info, err := os.Stat(path); err == nil {
		if same, _ := hasBytesOf(path, s.followedPlace.place); same { // otherwise it counts as renamed or gone
			s.Inode = idOf(info).inode
		}
	}
	return nil
}

// recognize gives an adopted file the fingerprint that its checksums are, if the file or a copy has it. Those of a compressed file are not of its text.
func (f *followed) recognize(s *followedFile, sameInode []*entry) error {
	hasChecksums := s.adopted != "" && s.File != 0 && s.Offset > 0
	if !hasChecksums || s.Fingerprint.Length > 0 {
		return nil
	}
	read := fingerprint{Length: s.Offset, First: s.Begin, Last: s.End}
	if isRecoded := s.Size > 0 && s.Size < s.Offset; isRecoded { // End is not of the bytes before Size
		read = fingerprint{Length: min(s.Size, longestBeginning), First: s.Begin, Last: s.Begin}
	}
	for i, entries := range [][]*entry{sameInode, f.listing.entries} {
		for _, e := range entries {
			if isItself := i == 0; !isItself && !e.isCopyOf(s.Name) {
				continue
			}
			if err := e.probe(f.limits); err != nil {
				return err
			}
			if same, _ := e.has(read); same { // the poll reports an error
				s.Key, s.Fingerprint = e.key, read
				return nil
			}
		}
	}
	return nil
}

// adoptFollowed returns the places of the files that were followed, by their present paths, and all other positions.
func (f *files) adoptFollowed(positions map[string]json.RawMessage) (places map[string]place, others map[string]json.RawMessage, err error) {
	places, others = map[string]place{}, map[string]json.RawMessage{}
	search := finder{patterns: f.patterns}
	for _, id := range slices.Sorted(maps.Keys(positions)) {
		if id == rotationsPosition {
			continue
		}
		if !isOfFollow(id, positions[id]) {
			others[id] = positions[id]
			continue
		}
		if isOfGoneFiles := strings.HasPrefix(id, forgottenPrefix) || strings.HasPrefix(id, tombstonePrefix); isOfGoneFiles { // a rebuild still has to know
			continue
		}
		if f.task.Index == 0 {
			f.read[id] = nil
		}
		var p pastFile
		if id == pathsPosition || json.Unmarshal(positions[id], &p.followedPlace) != nil || p.Offset == 0 {
			continue
		}
		path, at, err := f.locate(&search, &p)
		if err != nil {
			return nil, nil, err
		}
		places[path] = at
	}
	return places, others, nil
}

// locate returns the present path of a followed file, and its place. The error says that a part of the file would be missing.
func (f *files) locate(search *finder, p *pastFile) (path string, at place, err error) {
	at = place{Offset: p.Offset, Line: p.Line, Size: p.Size, Encoding: p.Encoding, Span: p.Span}
	e, err := search.find(p)
	if err != nil {
		return "", at, err
	}
	if e == nil {
		if !p.Finished && p.Size == 0 {
			err = p.gap(f.task, p.Name, p.fate(true))
		}
		at.Size = p.Offset
		return p.Name + " (followed)", at, err // another file may have its path now
	}
	isWhole := p.Finished || e.info.Size() == p.Offset || e.info.Size() == p.Size
	if isWhole {
		at.Size = e.info.Size()
	} else if !f.lists(e) {
		if err := p.gap(f.task, p.Name, "is now "+e.name+", which is only read with the option follow"); err != nil {
			return "", at, err
		}
	}
	if err = at.checksum(e); at.File == p.Inode {
		at.Sum = p.Sum
	}
	return e.name, at, err
}

// lists reports whether any task reads a file.
func (f *files) lists(e *entry) bool {
	if _, listed := slices.BinarySearch(f.all, e.name); listed {
		return true
	}
	return slices.ContainsFunc(f.all, func(name string) bool {
		info, err := os.Stat(name)
		return err == nil && os.SameFile(info, e.info)
	})
}

// storeAdopted has the next checkpoint store the task's share of the places of adoptFollowed.
func (f *files) storeAdopted(places map[string]place) (err error) {
	for path := range places {
		if at, stays := f.begun[path]; stays && f.stores(path) {
			if f.read[path], err = json.Marshal(at); err != nil {
				return err
			}
		}
	}
	return nil
}
