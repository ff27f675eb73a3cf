package bucket

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"
)

const (
	cachePrefix = "gstorm-tables-"
	// cacheLife is how long a cache outlasts the last run that has used it.
	cacheLife = 8 * 24 * time.Hour
)

// Cache is a directory with hard links to the tables of one prefix, which spare the next run on the machine their download. It is created when it is
// needed. Its errors only cost a download, so its methods ignore them. "" caches nothing.
type Cache string

// OpenCache returns the cache of a prefix in a directory, which other users may share. It removes the caches there that have expired.
func OpenCache(parent, url string) Cache {
	sum := sha256.Sum256([]byte(strings.TrimSuffix(url, "/")))
	own := Cache(filepath.Join(parent, fmt.Sprintf("%s%d-%x", cachePrefix, os.Geteuid(), sum[:8])))
	if own.isPrivate() {
		_ = os.Chtimes(string(own), time.Time{}, time.Now())
	}
	entries, _ := os.ReadDir(parent)
	for _, entry := range entries {
		other := Cache(filepath.Join(parent, entry.Name()))
		if !strings.HasPrefix(entry.Name(), cachePrefix) || !other.isPrivate() {
			continue
		}
		if info, err := entry.Info(); err == nil && time.Since(info.ModTime()) > cacheLife {
			_ = os.RemoveAll(string(other))
		}
	}
	return own
}

// isPrivate reports whether the directory exists, and no other user can have made or changed it.
func (c Cache) isPrivate() bool {
	info, err := os.Lstat(string(c))
	if err != nil || !info.IsDir() || info.Mode().Perm()&0o022 != 0 {
		return false
	}
	stat, hasOwner := info.Sys().(*syscall.Stat_t)
	return hasOwner && int(stat.Uid) == os.Geteuid()
}

func (c Cache) pathOf(table object) string {
	return filepath.Join(string(c), fmt.Sprintf("%08x-%s", table.Sum, path.Base(table.Key)))
}

func (c Cache) add(table object, file string) {
	if c == "" {
		return
	}
	if _ = os.Mkdir(string(c), 0o700); c.isPrivate() {
		_ = os.Link(file, c.pathOf(table))
	}
}

// link gives a file the content of a table, and reports whether the cache has that.
func (c Cache) link(table object, file string) bool {
	if !c.isPrivate() || os.Link(c.pathOf(table), file) != nil {
		return false
	}
	if hasContent(file, table) {
		return true
	}
	_, _ = os.Remove(file), os.Remove(c.pathOf(table))
	return false
}

func hasContent(file string, of object) bool {
	from, err := os.Open(file)
	if err != nil {
		return false
	}
	var got object
	_, err = io.Copy(&got, from)
	return errors.Join(err, from.Close()) == nil && got.Size == of.Size && got.Sum == of.Sum
}

// keepOnly removes all other tables.
func (c Cache) keepOnly(tables []object) {
	if !c.isPrivate() {
		return
	}
	entries, _ := os.ReadDir(string(c))
	for _, entry := range entries {
		file := filepath.Join(string(c), entry.Name())
		if !slices.ContainsFunc(tables, func(table object) bool { return c.pathOf(table) == file }) {
			_ = os.Remove(file)
		}
	}
}
