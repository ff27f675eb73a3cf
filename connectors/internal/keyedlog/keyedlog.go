// Package keyedlog notices a correction that loses to its original.
//
// Several files with a key are a log of changes, in which the last row of a key counts. Files that a run finds together are read in the order
// of their names, so gw1-corrected.csv comes before gw1.csv. Modification times can't decide instead, because copying a directory mixes them up.
// So a Check only reports that the two orders give different rows. It reads no file.
package keyedlog

import (
	"fmt"
	"github.com/gstorm/gstorm/connectors/internal/logname"
	"hash/maphash"
	"log/slog"
	"time"
)

const (
	// simultaneous is up to which difference two modification times say nothing about the order of files.
	simultaneous = time.Second
	// mostRows is how many rows a Check stores. Each takes about 40 bytes.
	mostRows = 1 << 20
)

// File is a file that has unread rows.
type File struct {
	Name     string
	Modified time.Time
}

// Conflict says that a row of a file replaces another version from a file that was written later.
type Conflict struct {
	Older, Newer string
	Key          []any
}

// Warn logs the conflict of the row in a line.
func (c Conflict) Warn(log *slog.Logger, line int64) {
	olderSeries, olderStart := logname.Dated(c.Older)
	if series, start := logname.Dated(c.Newer); series == olderSeries && start < olderStart { // it has only come late, and the names are right
		return
	}
	log.Warn("a row replaces one from a newer file, because files that are found together are read in the order of their names. "+
		"If the newer file is a correction, send it again under a name that sorts last. To be independent of names, give the rows a version, and keep the latest with QUALIFY",
		"file", c.Older, "line", line, "key", fmt.Sprint(c.Key...), "newer", c.Newer)
}

// Check compares the rows of files that are read in another order than they were written in. A nil Check watches no file.
type Check struct {
	key   []int
	seed  maphash.Seed
	files map[string]*watched
	rows  map[uint64]version // by the hash of the key
	text  []byte

	latest map[string]dated // by the series of logname.Dated
}

// watched is a file that is out of order.
type watched struct {
	File
	precedesOlder bool
	followsNewer  bool
	isReported    bool
}

// version is the last row of a key in a file that precedes an older one.
type version struct {
	file *watched
	hash uint64
}

// New returns the check for rows that have their key at some places.
func New(key []int) *Check {
	return &Check{key: key, seed: maphash.MakeSeed(), latest: map[string]dated{}}
}

// Plan takes the files that have unread rows, in the order in which they will be read. It can be called again while they are read.
func (c *Check) Plan(unread []File) {
	if c == nil {
		return
	}
	known := c.files
	c.files = map[string]*watched{}
	for _, f := range unread {
		if w := known[f.Name]; w != nil {
			c.files[f.Name] = w
		}
	}
	if len(c.files) == 0 {
		c.rows = map[uint64]version{}
	}
	var newest, oldest time.Time
	for _, f := range unread {
		if newest.Sub(f.Modified) > simultaneous {
			c.watch(f).followsNewer = true
		} else if f.Modified.After(newest) {
			newest = f.Modified
		}
	}
	for i := len(unread) - 1; i >= 0; i-- {
		f := unread[i]
		if oldest.IsZero() || f.Modified.Before(oldest) {
			oldest = f.Modified
		} else if f.Modified.Sub(oldest) > simultaneous {
			c.watch(f).precedesOlder = true
		}
	}
}

func (c *Check) watch(f File) *watched {
	if c.files[f.Name] == nil {
		c.files[f.Name] = &watched{File: f}
	}
	return c.files[f.Name]
}

// Watches reports whether the rows of a file have to be passed to Note.
func (c *Check) Watches(name string) bool {
	if c == nil {
		return false
	}
	w := c.files[name]
	if w == nil {
		return false
	}
	mayConflict := w.followsNewer && !w.isReported
	return mayConflict || w.precedesOlder && len(c.rows) < mostRows
}

// Note takes the next row of a file that the check watches. It reports the first conflict of each file.
func (c *Check) Note(name string, row []any) (found Conflict, ok bool) {
	w := c.files[name]
	key := make([]any, len(c.key))
	for i, place := range c.key {
		key[i] = row[place]
	}
	id := c.hash(key)
	before, isKnown := c.rows[id]
	if !isKnown && !w.precedesOlder {
		return found, false
	}
	now := version{w, c.hash(row)}
	replacesNewer := isKnown && before.file.Modified.Sub(w.Modified) > simultaneous
	if !replacesNewer {
		if isKnown || len(c.rows) < mostRows {
			c.rows[id] = now
		}
		return found, false
	}
	if now.hash == before.hash || w.isReported {
		return found, false
	}
	w.isReported = true
	return Conflict{Older: name, Newer: before.file.Name, Key: key}, true
}

func (c *Check) hash(values []any) uint64 {
	c.text = c.text[:0]
	for _, v := range values {
		c.text = append(fmt.Append(c.text, v), 0)
	}
	return maphash.Bytes(c.seed, c.text)
}
