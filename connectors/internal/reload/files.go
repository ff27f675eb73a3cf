package reload

import (
	"fmt"
	"hash/crc32"
	"os"
	"slices"
	"time"

	"github.com/gstorm/gstorm/connectors/internal/openfile"
	"github.com/gstorm/gstorm/connectors/internal/prefixsum"
)

// defaultQuiet is for how long a file has to be unchanged before it counts as complete.
const defaultQuiet = 2 * time.Second

// version is the state of a table's files at one time.
type version struct {
	paths  []string
	stamps []prefixsum.Stamp
}

// versionOf leaves out what is no regular file, such as a pipe, because that can't be read again.
func versionOf(paths []string) (v version) {
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			v.paths, v.stamps = append(v.paths, path), append(v.stamps, prefixsum.StampOf(info))
		}
	}
	return v
}

func (v version) equals(other version) bool {
	return slices.Equal(v.paths, other.paths) && slices.Equal(v.stamps, other.stamps)
}

// names returns header.Files.
func (v version) names() uint32 { return crc32.ChecksumIEEE(fmt.Appendln(nil, v.paths)) }

// age returns the time since the last write to a file, by the clock of its file system.
func (v version) age() time.Duration {
	var newest int64
	for _, s := range v.stamps {
		newest = max(newest, s.Modified)
	}
	return time.Since(time.Unix(0, newest))
}

// openForWriting returns a file that a program is known to have open for writing; "": there is none.
func (v version) openForWriting() string {
	if i := slices.IndexFunc(v.paths, openfile.HasWriter); i >= 0 {
		return v.paths[i]
	}
	return ""
}

// endsWithBreak reports whether there are files, and none of them ends within a line.
func (v version) endsWithBreak() bool {
	return len(v.paths) > 0 && !slices.ContainsFunc(v.paths, openfile.EndsWithinLine)
}

// EmptyError returns the error for the file of a table that has no content.
func EmptyError(path string) error {
	return fmt.Errorf("%s is empty, as after a failed export. A table without rows needs a header or an empty line", path)
}
