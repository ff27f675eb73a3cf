package textfile

import (
	"bytes"
	"errors"
	"io"
	"strings"

	"golang.org/x/text/transform"
)

// Reader converts the text of a stream to UTF-8. Bytes that are invalid in the encoding of the stream become a byte that is
// invalid in UTF-8, so that the caller can recognize such lines. More text may follow after io.EOF, as in a file that grows.
type Reader struct {
	from      io.Reader
	otherwise Encoding
	encoding  Encoding // zero value: not yet known
	decoder   transform.Transformer
	raw       []byte // read, but not yet decoded
	text      []byte // decoded, but not yet returned
	read      int64
	lines     endings
	limit     int64 // see Limit
	returned  int64 // bytes of text, if there is a limit
}

// leastRead is how many bytes are read at a time, at least.
const leastRead = 512

// undefined replaces what is invalid in the encoding. This byte never occurs in UTF-8.
const undefined = "\xFF"

// NewReader returns a reader for a text in the encoding that Detect finds. With oldLines, CR is read as LF if the first piece of
// text has no other line ends. Old Macs wrote such files, and some spreadsheets still do.
func NewReader(from io.Reader, otherwise Encoding, oldLines bool) *Reader {
	r := &Reader{from: from, otherwise: otherwise}
	if !oldLines {
		r.lines = lineFeeds
	}
	return r
}

// Encoding returns the encoding of the text. It is known when some text has been returned.
func (r *Reader) Encoding() Encoding { return r.encoding }

// Consumed returns how many bytes of the stream have been read.
func (r *Reader) Consumed() int64 { return r.read }

// ErrShort is the error of a Reader whose text ends before its limit.
var ErrShort = errors.New("the text is shorter than it was")

// Limit has the text end after exactly so many bytes of UTF-8; 0: it ends with the stream. It is called before Read.
func (r *Reader) Limit(length int64) { r.limit = length }

// Read implements io.Reader.
func (r *Reader) Read(p []byte) (int, error) {
	if r.limit == 0 {
		return r.next(p)
	}
	left := r.limit - r.returned
	if left <= 0 {
		return 0, io.EOF
	}
	n, err := r.next(p) // beyond the limit, so that the encoding and the line ends are detected as without one
	r.returned += int64(n)
	if int64(n) >= left {
		return int(left), nil
	}
	if errors.Is(err, io.EOF) && len(r.raw) == 0 {
		err = ErrShort
	}
	return n, err
}

// next is Read without a limit.
func (r *Reader) next(p []byte) (int, error) {
	for len(r.text) == 0 {
		if r.encoding == UTF8 && len(r.raw) == 0 { // the bytes need no decoding
			n, err := r.from.Read(p)
			r.read += int64(n)
			r.lines.unify(p[:n])
			return n, err
		}
		begun := len(r.raw)
		r.raw = append(r.raw, make([]byte, max(len(p), leastRead))...)
		n, err := r.from.Read(r.raw[begun:])
		r.raw, r.read = r.raw[:begun+n], r.read+int64(n)
		r.decode(false)
		if err != nil && len(r.text) == 0 {
			return 0, err
		}
	}
	n := copy(p, r.text)
	r.text = r.text[n:]
	return n, nil
}

// Finish tells the reader that nothing follows. It reports whether there is text left to read: a few bytes that were not enough
// to detect the encoding, or an incomplete character.
func (r *Reader) Finish() bool {
	r.decode(true)
	return len(r.text) > 0
}

// UntilEnd returns a reader for a stream that ends with its first io.EOF. The encoding is the one that Detect finds.
func UntilEnd(from io.Reader) io.Reader { return &untilEnd{NewReader(from, Encoding{}, true)} }

type untilEnd struct{ text *Reader }

// Read implements io.Reader.
func (u *untilEnd) Read(p []byte) (int, error) {
	n, err := u.text.Read(p)
	if errors.Is(err, io.EOF) && u.text.Finish() {
		return u.text.Read(p)
	}
	return n, err
}

// decode decodes the complete characters of the bytes that have been read.
func (r *Reader) decode(last bool) {
	if r.encoding == (Encoding{}) {
		if len(r.raw) == 0 || !last && undecided(r.raw) {
			return
		}
		var mark int
		r.encoding, mark = Detect(r.raw, r.otherwise)
		r.raw = r.raw[mark:]
		if r.encoding.other != nil {
			r.decoder = r.encoding.other.NewDecoder().Transformer
		}
	}
	if r.decoder == nil {
		r.text, r.raw = r.raw, nil
	} else {
		r.text, r.raw = r.transformed(last)
	}
	r.lines.unify(r.text)
}

// transformed returns the decoded text, and the bytes that are left because they are not a complete character.
func (r *Reader) transformed(last bool) (text, left []byte) {
	left = r.raw
	for {
		piece := make([]byte, 3*len(left)+len("\uFFFD"))
		written, read, err := r.decoder.Transform(piece, left, last)
		text, left = append(text, piece[:written]...), left[read:]
		if !errors.Is(err, transform.ErrShortDst) {
			return bytes.ReplaceAll(text, []byte("\uFFFD"), []byte(undefined)), bytes.Clone(left)
		}
	}
}

// undecided reports whether more bytes are needed to detect the encoding. An empty line is decided at once, because somebody may
// wait for it before they write more.
func undecided(begin []byte) bool {
	for _, e := range wide {
		if len(begin) < len(e.mark) && strings.HasPrefix(e.mark, string(begin)) {
			return true
		}
	}
	return len(begin) == 1 && begin[0] != '\n' || len(begin) > 1 && len(begin) < 4 && (strings.HasPrefix(UTF8.mark, string(begin)) || begin[0] == 0 || begin[1] == 0)
}

// endings is the kind of line end that a text has, as far as it is known.
type endings int

const (
	unknownEnds endings = iota
	lineFeeds
	carriageReturns
)

// unify replaces the line ends in a piece of text by LF.
func (l *endings) unify(text []byte) {
	if *l == unknownEnds {
		first := bytes.IndexAny(text, "\r\n")
		switch {
		case first < 0:
			return
		case text[first] == '\r' && first+1 < len(text) && text[first+1] != '\n' && !endsLineWithLF(text):
			*l = carriageReturns
		default:
			*l = lineFeeds
		}
	}
	if *l == carriageReturns {
		for i, c := range text {
			if c == '\r' {
				text[i] = '\n'
			}
		}
	}
}

// endsLineWithLF reports whether a text has an LF outside of quotes. Spreadsheets that end rows with CR break the lines of a cell with LF.
func endsLineWithLF(text []byte) bool {
	quoted := false
	for part := range bytes.SplitSeq(text, []byte{'"'}) {
		if !quoted && bytes.IndexByte(part, '\n') >= 0 {
			return true
		}
		quoted = !quoted
	}
	return false
}
