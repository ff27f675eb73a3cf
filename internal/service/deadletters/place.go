package deadletters

import (
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"
)

const (
	extension = ".letters"
	// longestName is the maximum length of a file name without its extension.
	longestName = 200
)

// OfRun returns the list of a topology, by name, that this user runs on this machine without a cluster and without state.
func OfRun(topology string) (*List, error) {
	folder, err := stateFolder()
	if err != nil {
		return nil, err
	}
	return In(filepath.Join(folder, "gstorm", "dead-letters"), topology), nil
}

// stateFolder returns the user's folder for persistent state, which is neither configuration nor cache.
func stateFolder() (string, error) {
	if folder := os.Getenv("XDG_STATE_HOME"); filepath.IsAbs(folder) { // the specification says that relative paths must be ignored
		return folder, nil
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", err
	}
	return filepath.Join(home, ".local", "state"), nil
}

// In returns the list of a topology, by name, in a folder.
func In(folder, topology string) *List {
	return At(filepath.Join(folder, fileName(topology)))
}

func fileName(topology string) string {
	name := url.PathEscape(topology)
	if strings.HasPrefix(name, ".") {
		name = "%2E" + name[1:]
	}
	if len(name) > longestName {
		hash := sha256.Sum256([]byte(topology))
		name = name[:longestName-32] + hex.EncodeToString(hash[:16])
	}
	return name + extension
}

// Topologies returns the names of the topologies that have a list in a folder.
func Topologies(folder string) (names []string, err error) {
	entries, err := os.ReadDir(folder)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		name, ours := strings.CutSuffix(e.Name(), extension)
		if name, err := url.PathUnescape(name); ours && err == nil {
			names = append(names, name)
		}
	}
	return names, err
}
