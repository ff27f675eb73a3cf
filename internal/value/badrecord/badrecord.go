// Package badrecord has what a built-in spout and the host exchange about input that the spout can't decode. The spout passes an *Error to
// Collector.Lost, and the host makes a dead letter of it. For a replay the host gives the Record back to the spout, which is a Decoder.
package badrecord

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"unicode/utf8"
)

// Stream is the stream of a dead letter that has a Record instead of a tuple.
const Stream = "__record"

// MostBytes is how much of a record a dead letter keeps.
const MostBytes = 16 << 10

// Record is a line, a row or a message, with all that is needed to decode it without its source.
type Record struct {
	Data string // any bytes
	// Refusal says why it must not be decoded again; "": it may be.
	Refusal  string
	Metadata map[string]any // the values that the spout adds to its rows, by field

	// These belong to a record of a file. Its Data was converted to UTF-8, unless it is invalid in UTF-8.
	File      string
	Line      int64  // from 1; 0: the record is a message
	Header    string // the row with the names of its table's columns; "": there is none
	Separator string // of that table; "": unknown
}

// Error says why a record is invalid.
type Error struct {
	Record
	Place string // in the source, for people
	Err   error
}

// Error implements error.
func (e *Error) Error() string { return e.Place + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Decoder is implemented by spouts that can replay their records.
type Decoder interface {
	// DecodeAgain returns the tuples of a record for the default stream, by the spout's current options. It is called between calls of
	// Next, never with a Refusal, and moves no offset.
	DecodeAgain(ctx context.Context, r Record) ([][]any, error)
}

// Checker is implemented by spouts that can refuse a row to its sender.
type Checker interface {
	// SetCheck is called before Open. check returns why the host would reject a tuple of the default stream. Only Next may call it.
	SetCheck(check func(values []any) error)
}

// ErrOtherSource is returned by a Decoder for a record of another kind of source or format.
var ErrOtherSource = errors.New("the spout now reads another format or kind of source")

// Tuple returns the fields and values of the record's dead letter. They are stored, so their names must not change.
func (r Record) Tuple() (fields []string, values []any) {
	if len(r.Data) > MostBytes {
		end := MostBytes
		for end > MostBytes-utf8.UTFMax && !utf8.RuneStart(r.Data[end]) {
			end--
		}
		r.Data, r.Refusal = r.Data[:end], fmt.Sprintf("only its first %d KB were kept", MostBytes>>10)
	}
	if len(r.Header) > MostBytes {
		r.Header, r.Refusal = "", "the header of its table was too long to be kept"
	}
	add := func(field string, v any, has bool) {
		if has {
			fields, values = append(fields, field), append(values, v)
		}
	}
	if utf8.ValidString(r.Data) {
		add("record", r.Data, true)
	} else {
		add("record_base64", base64.StdEncoding.EncodeToString([]byte(r.Data)), true)
	}
	add("header", r.Header, r.Header != "")
	add("separator", r.Separator, r.Separator != "")
	add("file", r.File, r.File != "")
	add("line", r.Line, r.Line != 0)
	add("metadata", r.Metadata, len(r.Metadata) > 0)
	add("not_replayable", r.Refusal, r.Refusal != "")
	return fields, values
}

// FromTuple is the reverse of Record.Tuple. The error is about a tuple that this version has not written.
func FromTuple(fields []string, values []any) (r Record, err error) {
	if len(fields) != len(values) {
		return r, errors.New("the dead letter is damaged")
	}
	for i, field := range fields {
		text, _ := values[i].(string)
		switch field {
		case "record":
			r.Data = text
		case "record_base64":
			var data []byte
			data, err = base64.StdEncoding.DecodeString(text)
			r.Data = string(data)
		case "header":
			r.Header = text
		case "separator":
			r.Separator = text
		case "file":
			r.File = text
		case "line":
			r.Line, err = strconv.ParseInt(fmt.Sprint(values[i]), 10, 64)
		case "metadata":
			r.Metadata, _ = values[i].(map[string]any)
		case "not_replayable":
			r.Refusal = text
		default:
			err = errors.New("this version of gstorm does not know it")
		}
		if err != nil {
			return r, fmt.Errorf("field %s of the dead letter: %w", field, err)
		}
	}
	return r, nil
}
