package line

import (
	"bytes"
	"io"

	"github.com/gstorm/gstorm/internal/sys/textfile"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Cutter splits a text into lines or records. It does not set the file of a Line.
type Cutter interface {
	// Next returns the next complete line. At the end of the available text it returns io.EOF; more text may follow
	// later.
	Next() (Line, error)
	// Rest returns the next line when no more text will follow, so the last line needs no line break. ok is false if
	// there is none.
	Rest() (l Line, ok bool, err error)
	// Consumed returns how many bytes were read, including those of lines that were not returned yet.
	Consumed() int64
}

// Cut returns a Cutter for a reader. name appears in errors.
func Cut(name string, from io.Reader, l Limits) Cutter { return CutPrefix(name, from, l, 0) }

// CutPrefix is Cut for the text up to an offset, as Line.End counts it; 0: for all. A text that ends before it is an error.
func CutPrefix(name string, from io.Reader, l Limits, end int64) Cutter {
	if l.buffer > bufferBytes {
		from = &usualStart{Reader: from}
	}
	text := textfile.NewReader(from, l.encoding, l.oldLines)
	text.Limit(end)
	if l.json {
		r := &records{Limits: l, name: name, picker: jsontext.Picker{Keys: l.keys, Reuse: l.reuse}, from: text, number: 1}
		r.newParser, r.chunkSize = r.newObjectParser, l.chunk
		return r
	}
	lines := NewSplitter(name, text, l)
	if l.table != nil {
		return newTable(lines)
	}
	if l.plain {
		return newPlainLines(lines)
	}
	return lines
}

// usualStart reads at most bufferBytes at a time up to the first LF. The first reads decide the encoding and how lines end, and that must not
// depend on the size of the buffer.
type usualStart struct {
	io.Reader
	over bool
}

// Read implements io.Reader.
func (u *usualStart) Read(p []byte) (int, error) {
	if u.over {
		return u.Reader.Read(p)
	}
	n, err := u.Reader.Read(p[:min(len(p), bufferBytes)])
	u.over = bytes.IndexByte(p[:n], '\n') >= 0
	return n, err
}
