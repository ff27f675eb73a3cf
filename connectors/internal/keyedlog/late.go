package keyedlog

import (
	"log/slog"

	"github.com/gstorm/gstorm/connectors/internal/logname"
)

// The file of an earlier day that arrives after that of a later one turns rows back. The rows of the later one are not known any more,
// so only the dates in their names tell that.

// dated is a file with a date in its name.
type dated struct {
	name  string
	start int64
}

// NoteRead records that a file was read.
func (c *Check) NoteRead(name string) {
	if c == nil {
		return
	}
	if series, start := logname.Dated(name); series != "" && start > c.latest[series].start {
		c.latest[series] = dated{name, start}
	}
}

// WarnIfLate names a new file if one was read whose name only differs in a later date.
func (c *Check) WarnIfLate(log *slog.Logger, name string) {
	if c == nil {
		return
	}
	series, start := logname.Dated(name)
	if later, isKnown := c.latest[series]; isKnown && later.start > start {
		log.Warn("a file has an earlier date than one that was read, so its rows replace the later ones with their keys. If they share keys, --rebuild NAME reads all files in the order of their names. "+
			"To be independent of their arrival, keep the latest row by its time with QUALIFY", "file", name, "later", later.name)
	}
}
