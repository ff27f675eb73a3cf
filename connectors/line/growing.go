package line

import (
	"bytes"
	"encoding/json"
	"io"
	"time"
)

// This file decides what a followed file gives while it ends within a record. A writer with a buffer can pause anywhere, so such a record
// waits, unless JSON shows that it is whole or broken.

// OfGrowingFiles returns the limits for followed files. finishedAfter is how long a file may stay unchanged before its writer is done; 0: unknown.
func (l Limits) OfGrowingFiles(finishedAfter time.Duration) Limits {
	l.finishedAfter = finishedAfter
	l.oldLines = l.table != nil || finishedAfter > 0 // in a log, a CR may overwrite a line
	return l
}

// FinishedAfter returns the argument of OfGrowingFiles.
func (l Limits) FinishedAfter() time.Duration { return l.finishedAfter }

// Unfinished reports whether a Cutter whose Next has returned io.EOF holds text that only Rest would return.
func Unfinished(c Cutter) bool {
	switch c := c.(type) {
	case *records:
		return len(c.text) > 0 && !c.rest || c.rejected != nil
	case *table:
		return !c.failed && (len(c.row) > 0 || Unfinished(c.lines))
	case *plainLines:
		return Unfinished(c.Splitter)
	case *Splitter:
		return c.read > c.start || c.read == 0 && c.Consumed() == 1 // one byte does not show the encoding
	}
	return false
}

// EndsWithinJSON reports whether a Cutter that is Unfinished holds JSON that is invalid so far, and has no line break after it.
func EndsWithinJSON(c Cutter) bool {
	r, isJSON := c.(*records)
	return isJSON && !bytes.HasSuffix(r.text, []byte("\n")) && !json.Valid(r.text)
}

// Decided returns the record that a Cutter holds after io.EOF, if no further text could make it another valid one. Otherwise it returns io.EOF.
func Decided(c Cutter) (Line, error) {
	r, isJSON := c.(*records)
	if !isJSON || r.rest || !bytes.HasPrefix(r.text, []byte("{")) {
		return Line{}, io.EOF
	}
	if size := decidedSize(r.text); size > 0 && size <= r.longest {
		return r.take(size), nil
	}
	return Line{}, io.EOF
}

// decidedSize returns the length of the object at the beginning of a text, if it is complete or only a broken line; otherwise 0.
func decidedSize(text []byte) int {
	lineEnd := bytes.IndexByte(text, '\n')
	var x extent
	for i, c := range text {
		switch x.step(c) {
		case complete:
			if len(bytes.TrimSpace(text[i+1:])) > 0 {
				return 0
			}
			return i + 1
		case broken:
			if lineEnd == len(text)-1 {
				return lineEnd
			}
			return 0
		}
	}
	return 0
}
