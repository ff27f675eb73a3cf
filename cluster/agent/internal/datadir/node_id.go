package datadir

import (
	"crypto/rand"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/gstorm/gstorm/internal/sys/replacefile"
)

// ReadID returns the node's id. It writes a new one into a data folder that has none.
func ReadID(data string) (string, error) {
	path := NodeFile(data)
	text, err := os.ReadFile(path)
	if err == nil && len(text) > 0 {
		return string(text), nil
	}
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return "", err
	}
	id := NewID()
	return id, replacefile.Write(path, []byte(id))
}

// NewID returns a random id for a node.
func NewID() string { return strings.ToLower(rand.Text()[:13]) }

// NodeFile returns the path of the file with the node's id.
func NodeFile(data string) string { return filepath.Join(data, "node-id") }
