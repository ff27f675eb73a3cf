package line

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/sys/textfile"
	"github.com/gstorm/gstorm/internal/value/badrecord"
)

// What a dead letter needs beyond the text of a line is in its error, so that valid lines stay small.
type (
	// bytesError is the error of a line whose Text has replacement characters.
	bytesError struct {
		error
		original string // "": unknown, because the text was converted from another encoding
	}
	// rowError is the error of a row of a table.
	rowError struct {
		error
		header *header
	}
	// tableError is the error of a whole table, and so of no record.
	tableError struct{ error }
)

func (e *rowError) Unwrap() error   { return e.error }
func (e *tableError) Unwrap() error { return e.error }

// original returns the bytes of a line. known is false if only its Text is left of them.
func (l *Line) original() (data string, known bool) {
	e, replaced := errors.AsType[*bytesError](l.Err)
	if replaced && e.original != "" {
		return e.original, true
	}
	return l.Text, !replaced
}

// tooLong returns the invalid line that stands for a longer one with this beginning.
func tooLong(begin []byte, why error) Line {
	text := strings.ToValidUTF8(string(whole(begin)), "\uFFFD")
	if hole := holeHint(text); hole != "" {
		why = fmt.Errorf("%w%s", why, hole)
	}
	return Line{Text: text, Err: why}
}

// Rejection returns the error of an invalid line with its place, for Collector.Lost. The host makes a dead letter of it.
func (l *Line) Rejection(place string, why error) *badrecord.Error {
	data, known := l.original()
	r := badrecord.Record{Data: data, File: l.File, Line: l.Number}
	if row, is := errors.AsType[*rowError](why); is {
		r.Header, r.Separator = row.header.text, row.header.separator
	}
	switch {
	case l.Text == "":
		r.Refusal = "its bytes were not kept: correct the file, and drop it"
	case errors.As(why, new(*tableError)):
		r.Refusal = "it stands for all rows of its file: add a corrected copy under a new name, and drop it"
	case errors.Is(why, ErrLong):
		r.Refusal = "only its beginning was read"
	case !known:
		r.Refusal = "its invalid bytes were not kept"
	}
	return &badrecord.Error{Record: r, Place: place, Err: why}
}

// limited is a Source that cuts text into lines.
type limited interface{ Limits() Limits }

// DecodeAgain is called by the host to replay the dead letter of an invalid line.
func (s *Spout) DecodeAgain(_ context.Context, r badrecord.Record) ([][]any, error) {
	source, ok := s.source.(limited)
	if !ok {
		return nil, badrecord.ErrOtherSource
	}
	return source.Limits().DecodeAgain(r, s.shape)
}

// DecodeAgain returns the tuples of a record of Line.Rejection, or an error if any part of it is still invalid. It is for gstorm's connectors.
func (l Limits) DecodeAgain(r badrecord.Record, shape Shape) (rows [][]any, _ error) {
	lines, err := l.cutAgain(r)
	if err != nil {
		return nil, err
	}
	for {
		next, err := lines.Next()
		more := true
		if errors.Is(err, io.EOF) {
			next, more, err = lines.Rest()
		}
		if err != nil || !more {
			return rows, err
		}
		next.File, next.Number = r.File, r.Line
		e, err := shape(next)
		switch {
		case err != nil:
			return nil, err
		case e.Unread != nil:
			return nil, e.Unread
		case e.Stream != gstorm.DefaultStream:
			return nil, errors.New("the spout now skips it")
		case e.Before != nil:
			rows = append(rows, e.Before)
		}
		rows = append(rows, e.Values)
	}
}

// cutAgain returns the Cutter for a text that has only a record, below its header.
func (l Limits) cutAgain(r badrecord.Record) (Cutter, error) {
	needsHeader := l.table != nil && (l.table.header || r.Header != "" && len(l.table.declared) > 0)
	if r.Line == 0 || needsHeader != (r.Header != "") {
		return nil, badrecord.ErrOtherSource
	}
	text := r.Data
	if !utf8.ValidString(text) {
		decoded := l.Whole([]byte(text))
		if decoded.Err != nil {
			return nil, decoded.Err
		}
		text = decoded.Text
	}
	if needsHeader {
		text = r.Header + "\n" + text
	}
	l = l.OfMessage(len(text))
	l.encoding, l.reuse, l.oldLines = textfile.UTF8, false, false
	if l.table != nil {
		l.table = new(*l.table)
		l.table.separator, l.table.alone = cmp.Or(l.table.separator, r.Separator), true // one row alone may seem to have another
	}
	return Cut(r.File, strings.NewReader(byteOrderMark+text), l), nil
}
