package file

import (
	"hash/crc32"
	"slices"
	"time"

	"github.com/gstorm/gstorm/connectors/line"
)

// headerPatience is how long a followed table may have rows and no header, because they may be titles above one that is being written.
const headerPatience = 3 * time.Second

// headerWait is the state of a followed table whose header seems to be wrong.
type headerWait struct {
	since    time.Time
	reported bool
}

// headed is the line.Cutter of a table.
type headed interface{ WrongHeader() (line.Line, bool) }

// wrongHeader returns the row of a table that should have been its header, or the damage before its first record, or nil. t may be nil.
func wrongHeader(t *tail) *line.Line {
	if t == nil {
		return nil
	}
	if t.hasNewDamage() {
		return new(t.damagedRest())
	}
	if table, isTable := t.Cutter.(headed); isTable {
		if row, wrong := table.WrongHeader(); wrong {
			return &row
		}
	}
	return nil
}

// reportHeaders reports each wrong header once, as the end of its file would.
func (f *followed) reportHeaders() {
	waits := map[fileID]headerWait{}
	for _, e := range f.listing.entries {
		if e.wrongHeader == nil || e.taken || !e.matched || !f.owns(crc32.ChecksumIEEE([]byte(e.wrongHeader.Text))) {
			continue
		}
		wait, known := f.headers[idOf(e.info)]
		if !known {
			wait.since = time.Now()
		}
		if !wait.reported && time.Since(wait.since) >= headerPatience {
			wait.reported = true
			f.opened++
			row := *e.wrongHeader
			row.File, row.Life = e.name, f.opened
			f.losses = append(f.losses, row)
		}
		waits[idOf(e.info)] = wait
	}
	f.headers = waits
}

// owesLosses reports whether a file is known to be bad, and Next has not returned that yet.
func (f *followed) owesLosses() bool {
	for _, wait := range f.headers {
		if !wait.reported {
			return true
		}
	}
	return len(f.losses) > 0 || slices.ContainsFunc(f.files, func(s *followedFile) bool { return s.tail.hasNewDamage() })
}
