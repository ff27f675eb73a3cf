package deadletters

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

// A state directory has its own list, so the list moves with it, as between containers. The user's folder has the list of the runs
// without state, and links to the directories, for commands that only name the topology.

// BucketFile is the name of the list among the files that a bucket mirrors.
const BucketFile = "dead-letters"

// OfState returns the list of a topology, by name, in its state directory.
func OfState(dir, topology string) *List { return In(dir, topology) }

// DroppedKeys returns the keys in state.Letters of the letters that a user has dropped since the last checkpoint in a directory, which may be
// the copy of a bucket.
func DroppedKeys(dir, topology string) (keys map[string]bool, err error) {
	keys = map[string]bool{}
	for _, list := range []*List{OfState(dir, topology), At(filepath.Join(dir, BucketFile))} {
		entries, err := list.Entries()
		if err = errors.Join(err, list.Close()); err != nil {
			return nil, err
		}
		for i := range entries {
			if entries[i].Dropped {
				keys[keyOf(entries[i].ID)] = true
			}
		}
	}
	return keys, nil
}

// NoteState makes States return a directory, and forgets those that are gone.
func NoteState(dir, topology string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	links, err := linksOf(topology)
	if err != nil {
		return err
	}
	entries, _ := os.ReadDir(links) // MkdirAll reports the error
	for _, entry := range entries {
		link := filepath.Join(links, entry.Name())
		if _, err := os.Stat(link); errors.Is(err, fs.ErrNotExist) {
			_ = os.Remove(link) // States ignores it anyway
		}
	}
	if err := os.MkdirAll(links, 0o700); err != nil {
		return err
	}
	hash := sha256.Sum256([]byte(dir))
	if err := os.Symlink(dir, filepath.Join(links, hex.EncodeToString(hash[:8]))); !errors.Is(err, fs.ErrExist) {
		return err
	}
	return nil
}

// States returns the directories that were noted for a topology and have a list, each once.
func States(topology string) (dirs []string, err error) {
	links, err := linksOf(topology)
	if err != nil {
		return nil, err
	}
	entries, err := os.ReadDir(links)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	seen := map[string]bool{}
	for _, entry := range entries {
		dir, err := filepath.EvalSymlinks(filepath.Join(links, entry.Name()))
		if err != nil || seen[dir] {
			continue
		}
		if _, err := os.Stat(OfState(dir, topology).Path()); !errors.Is(err, fs.ErrNotExist) {
			dirs, seen[dir] = append(dirs, dir), true
		}
	}
	return dirs, err
}

func linksOf(topology string) (string, error) {
	list, err := OfRun(topology)
	if err != nil {
		return "", err
	}
	return strings.TrimSuffix(list.Path(), extension) + ".states", nil
}

// HandOver moves the letters that a state imports from this list, which belongs to no state, to the state's: those that users have asked
// to replay, and those of releases up to 0.4. If the state is empty, the latter stay, and are only imported for a replay.
// A crash leaves a letter in both lists, and the next call completes the move.
func (l *List) HandOver(to *List, isEmpty bool) error {
	entries, err := l.Entries()
	if err != nil {
		return err
	}
	var taken, kept Update
	for _, e := range entries {
		switch {
		case e.Storage != InList && isEmpty:
			kept.Release(e)
		case e.Storage != InList, e.Asked:
			taken.Put, kept.Gone = append(taken.Put, e), append(kept.Gone, e.ID)
		}
	}
	if err := to.Apply(taken); err != nil {
		return err
	}
	return l.Apply(kept)
}
