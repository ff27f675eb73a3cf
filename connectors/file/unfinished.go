package file

import (
	"bytes"
	"log/slog"
	"time"
)

// warnOfUnfinished names the followed files that have long ended within a line. The line is not emitted, because a writer with a buffer can
// pause anywhere.
func (f *followed) warnOfUnfinished() {
	if f.task.Index > 0 {
		return
	}
	var names []string
	for _, e := range f.listing.entries {
		if e.endChecked || !e.matched || e.compressed || time.Since(e.info.ModTime()) < lingering {
			continue
		}
		if e.endChecked = true; e.endsWithinLine() && f.awaitsRest(e) {
			names = append(names, e.name)
		}
	}
	if len(names) > 0 {
		f.task.Logger.Warn("the last line of a followed file has no line break, so it is not read: append one, or read finished files without the option follow",
			slog.String("file", names[0]), slog.Int("files", len(names)))
	}
}

// awaitsRest reports whether the end of a file is unread. A run without the option follow may have read it.
func (f *followed) awaitsRest(e *entry) bool {
	for _, s := range f.files {
		if s.entry == e {
			return s.tail != nil && !s.tail.packed && s.tail.behind.End != e.info.Size()
		}
	}
	return true
}

// endsWithinLine returns false if the file can't be read, which its reader reports.
func (e *entry) endsWithinLine() bool {
	file, err := e.open()
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()         // it was only read
	last := make([]byte, min(2, e.info.Size())) // a character of UTF-16
	_, err = file.ReadAt(last, e.info.Size()-int64(len(last)))
	return err == nil && len(last) > 0 && !bytes.ContainsAny(last, "\r\n")
}
