package file

import (
	"errors"
	"os"
	"slices"

	"github.com/gstorm/gstorm/connectors/internal/merge"
)

// This file lets a task follow more files than it has descriptors.

// shareDescriptors gives the task's descriptors to the files that were written last, because these are rotated next. A file that the poll has
// not found keeps its own, because it could not be opened again.
func (f *followed) shareDescriptors() {
	found := slices.DeleteFunc(slices.Clone(f.files), func(s *followedFile) bool { return s.tail == nil || s.entry == nil || s.entry.held != nil })
	f.kept = min(len(found), merge.Descriptors())
	if len(found) > f.kept {
		slices.SortStableFunc(found, func(a, b *followedFile) int { return b.modified.Compare(a.modified) })
	}
	for _, s := range found[f.kept:] {
		s.tail.file.Release()
	}
	for _, s := range found[:f.kept] {
		s.tail.file.Keep()
	}
}

// look returns the state of a followed file, and notices a truncation. e is where the poll has found the file; nil: nowhere.
func (t *tail) look(e *entry) (os.FileInfo, error) {
	if e != nil {
		t.file.Renamed(e.name)
		if t.file.Released() && t.seen != nil && unchanged(t.seen, e.info) {
			return t.seen, nil
		}
	}
	info, err := t.file.Stat()
	t.seen, t.asleep = info, false
	return info, errors.Join(err, t.content.verify())
}

// lose closes a file that was removed while it had no descriptor. The next poll looks for a copy, or reports what is known to be unread.
func (s *followedFile) lose() {
	complete := s.tail.dry && (s.tail.packed || s.size <= s.tail.content.offset)
	s.close()
	if complete {
		s.Size = s.size
	}
}
