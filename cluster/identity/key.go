package identity

import (
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"strings"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// keySize is the size of a key in bytes, for AES-256.
const keySize = 32

// NewKey returns a new random key for a cluster's gossip: 32 bytes in base64, which are 44 characters.
func NewKey() string {
	key := make([]byte, keySize)
	_, _ = rand.Read(key) // never returns an error
	return base64.StdEncoding.EncodeToString(key)
}

// ReadKeys reads a file of keys, see ParseKeys.
func ReadKeys(path string) ([][]byte, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, fmt.Errorf("the key of the gossip: %w", err)
	}
	return ParseKeys(path, text)
}

// ParseKeys reads keys, one per line. Empty lines and lines that begin with # are ignored. The first key encrypts, and all keys
// decrypt. To replace a key, add the new one as the second line on every agent, then make it the first line on every agent, and
// then remove the old one. Errors name the line in path, but never show its content.
func ParseKeys(path, text string) ([][]byte, error) {
	var keys [][]byte
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		if line == "" || line[0] == '#' {
			continue
		}
		key, err := base64.StdEncoding.Strict().DecodeString(line)
		switch {
		case err != nil:
			return nil, fmt.Errorf("%s:%d: this is not a key, which has 44 characters of base64: make one with gstorm keygen", path, i+1)
		case len(key) != keySize:
			return nil, fmt.Errorf("%s:%d: the key has %d bytes, it must have %d: make one with gstorm keygen", path, i+1, len(key), keySize)
		}
		keys = append(keys, key)
	}
	if len(keys) == 0 {
		return nil, fmt.Errorf("%s has no key: make one with gstorm keygen", path)
	}
	return keys, nil
}
