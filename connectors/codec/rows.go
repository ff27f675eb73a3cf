package codec

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/gstorm/gstorm/connectors/line"
)

// Row is a row of a file.
type Row struct {
	Values []any  // by the fields of the decoder; nil if Err is set
	Number int64  // its first line, from 1
	End    int64  // the position behind it, for Rows.Skip
	Text   string // as it is in the file
	Err    error  // why it is invalid; the rows after it can still be read
}

// Rows reads the rows of a file as a stream. Only the current row and some KB after it are in memory. One goroutine at a time uses it.
type Rows struct {
	values line.Shape
	lines  line.Cutter
	of     *Decoder // nil: it has seen the keys already
	doubt  string
}

// Read returns the rows of a file or an object in a format of FileOptions. In the format text, each line is a row. The file may be
// compressed, see Decompress. The name appears in errors.
func (d *Decoder) Read(name string, from io.Reader) (*Rows, error) {
	return d.ReadLike(name, from, func() (*Decoder, error) { return d, nil })
}

// ReadLike is Read for one of several files. If it is a table whose numbers leave their decimal sign open, it calls usual for the result of
// ForTable with another file, and returns its error.
func (d *Decoder) ReadLike(name string, from io.Reader, usual func() (*Decoder, error)) (*Rows, error) {
	text, _, err := Decompress(from)
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", name, err)
	}
	limits := d.limits
	if limits.InfersDecimal() {
		ahead := &lookahead{from: text}
		if limits.IsAmbiguous(ahead.sample()) {
			other, err := usual()
			if err != nil {
				return nil, err
			}
			limits = other.limits
		}
		limits, _ = limits.ForTable(ahead.sample())
		text = io.MultiReader(&ahead.seen, ahead)
	}
	return &Rows{d.values, line.Cut(name, text, limits.OfFiles()), d, limits.DecimalDoubt()}, nil
}

// DecimalDoubt returns line.Limits.DecimalDoubt for the file.
func (r *Rows) DecimalDoubt() string { return r.doubt }

// ForTable returns a decoder with the decimal sign of a file in CSV if its numbers have commas, and otherwise nil.
func (d *Decoder) ForTable(from io.Reader) *Decoder {
	text, _, err := Decompress(from)
	if err != nil { // reading the file reports it
		return nil
	}
	usual, commas := *d, false
	if usual.limits, commas = d.limits.ForTable(text); !commas {
		return nil
	}
	return &usual
}

// longestSample is how many bytes of a table are searched for its decimal sign, at most.
const longestSample = 8 << 20

// lookahead keeps the beginning of a stream, and its first error, for the reader of its rows.
type lookahead struct {
	from io.Reader
	seen bytes.Buffer
	err  error
}

// sample returns the stream from its beginning, and adds what is read of it to seen.
func (a *lookahead) sample() io.Reader {
	return io.LimitReader(io.MultiReader(bytes.NewReader(a.seen.Bytes()), io.TeeReader(a, &a.seen)), longestSample)
}

// Read implements io.Reader for what follows seen.
func (a *lookahead) Read(p []byte) (n int, _ error) {
	if a.err == nil {
		n, a.err = a.from.Read(p)
	}
	return n, a.err
}

// Next returns the next row. At the end of the file it returns io.EOF. After any other error, the rest of the file can't be read.
func (r *Rows) Next() (Row, error) {
	for {
		l, err := r.lines.Next()
		if errors.Is(err, io.EOF) {
			var ok bool
			if l, ok, err = r.lines.Rest(); err == nil && !ok {
				err = io.EOF
			}
		}
		if err != nil {
			return Row{}, err
		}
		e, err := r.values(l)
		if err == nil {
			err = e.Unread
		}
		if r.of != nil && r.of.absent.Active() && err == nil {
			r.of.noteKeys(context.Background(), []byte(l.Text))
		}
		if e.Stream != "" || err != nil {
			return Row{e.Values, l.Number, l.End, l.Text, err}, nil
		}
	}
}

// Skip reads on to the position behind a row, so that Next returns the row after it. It is called before Next, with the End of a row of
// the same file that was read earlier, for example before a restart.
func (r *Rows) Skip(end int64) error {
	for at := int64(0); at < end; {
		row, err := r.Next()
		if err != nil {
			return err
		}
		at = row.End
	}
	return nil
}
