package line

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/gstorm/gstorm/internal/sys/textfile"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// ErrOpenList is the error of the Line that stands for the missing end of a list of JSON.
var ErrOpenList = errors.New("the list of records has no end: the file is incomplete")

// rescans limits how often a text may be scanned, on average. Otherwise the time for a text that opens a bracket in
// every line and never closes it would grow with the square of its length.
const rescans = 8

// ErrLong is the error for a line or record that is too long, with the option long_lines: fail or reject. Reading it again does not help.
var ErrLong = errors.New("it is longer than max_line_bytes")

// records is the Cutter for JSON. A record can be on one line, on several lines, or next to others. If fields are
// taken from objects, it can also be an element of a list. Invalid text becomes a record of one or several lines,
// which the parser rejects.
type records struct {
	Limits
	packer
	name     string
	picker   jsontext.Picker
	from     *textfile.Reader
	text     []byte // text that was read and not returned yet
	memory   []byte // of which text is a part
	offset   int64  // offset of text
	number   int64  // its line number
	column   int    // its position in that line
	indent   int    // position of the current record in its first line
	lists    int    // number of open lists of records
	begun    bool   // a record was returned
	last     bool   // no more text will follow
	rest     bool   // the text begins with the rest of a record that was too long
	rejected *Line  // that record, if it is returned when its end is known
	hasHole  bool   // a hole was skipped since the last record
	passed   int64  // number of scanned bytes
}

// Next implements Cutter.
func (r *records) Next() (l Line, _ error) {
	for {
		err := r.dropRest()
		if r.rejected != nil && (err == nil || r.ended(err)) {
			l, r.rejected, r.begun = *r.rejected, nil, true
			l.End = r.offset
			return l, nil
		}
		if err != nil {
			return Line{}, err
		}
		if err := r.skip(); err != nil {
			return Line{}, err
		}
		if !r.hasHole && r.wholeLine(&l) {
			return l, nil
		}
		size, err := r.size()
		if err == nil {
			return r.take(size), nil
		}
		if !errors.Is(err, ErrLong) {
			return Line{}, err
		}
		switch r.rest = true; r.onLong {
		case failLong:
			return Line{}, fmt.Errorf("%s, line %d: %w", r.name, r.number, r.long())
		case rejectLong:
			r.rejected = new(tooLong(r.text[:r.longest], r.long()))
			r.rejected.Offset, r.rejected.Number = r.offset, r.number
		case cutLong:
			return r.take(r.longest), nil
		}
	}
}

// long returns the error for a record that is too long.
func (r *records) long() error {
	err := fmt.Errorf("%w (%d)", ErrLong, r.longest)
	if r.text[0] == '[' && !r.fields {
		return fmt.Errorf("%w; with the option fields, each object of a list is a record", err)
	}
	return err
}

// Rest implements Cutter.
func (r *records) Rest() (l Line, ok bool, err error) {
	r.last = true
	r.from.Finish()
	l, err = r.Next()
	r.last = false
	switch {
	case !errors.Is(err, io.EOF):
		return l, err == nil, err
	case r.lists == 0:
		return Line{}, false, nil
	}
	r.lists = 0
	return Line{Position: Position{Offset: r.offset}, End: r.offset, Number: r.number, Err: ErrOpenList}, true, nil
}

// Consumed implements Cutter.
func (r *records) Consumed() int64 { return r.from.Consumed() }

// take returns the first size bytes of the text as a record.
func (r *records) take(size int) Line {
	l := r.line(bytes.TrimRight(r.text[:size], " \t\r\n"), r.from.Encoding())
	l.Offset, l.Number = r.offset, r.number
	l.FollowsHole, r.hasHole = r.hasHole, false
	r.drop(size)
	l.End = r.offset
	r.begun = true
	return l
}

func (r *records) drop(size int) {
	if newlines := bytes.Count(r.text[:size], []byte("\n")); newlines > 0 {
		r.number += int64(newlines)
		r.column = size - 1 - bytes.LastIndexByte(r.text[:size], '\n')
	} else {
		r.column += size
	}
	r.offset += int64(size)
	r.text = r.text[size:]
}

// at returns a byte of the text, or io.EOF if it was not read yet.
func (r *records) at(i int) (byte, error) {
	for i >= len(r.text) {
		r.Wait()
		if len(r.text) <= r.buffer { // otherwise a long record would be moved again and again
			r.text = append(r.memory[:0], r.text...)
		}
		if r.text = slices.Grow(r.text, r.buffer); cap(r.memory) < cap(r.text) && cap(r.text) <= 4*r.buffer {
			r.memory = r.text
		}
		n, err := r.from.Read(r.text[len(r.text) : len(r.text)+r.buffer])
		r.text = r.text[:len(r.text)+n]
		if n == 0 && err != nil {
			if !errors.Is(err, io.EOF) {
				err = fmt.Errorf("read %s after line %d: %w", r.name, r.number-1, err)
			}
			return 0, err
		}
	}
	return r.text[i], nil
}

// ended reports whether an error is the final end of the text.
func (r *records) ended(err error) bool { return r.last && errors.Is(err, io.EOF) }

// skip drops the text between records.
func (r *records) skip() error {
	for {
		c, err := r.at(0)
		if err != nil {
			return err
		}
		size := 1
		switch {
		case isSpace(c) || c == '\n':
		case c == byteOrderMark[0]:
			if _, err := r.at(len(byteOrderMark) - 1); err != nil && !r.ended(err) {
				return err
			}
			if !bytes.HasPrefix(r.text, []byte(byteOrderMark)) {
				return nil
			}
			size = len(byteOrderMark)
		case c == 0:
			if size, err = r.hole(); size == 0 {
				return err
			}
			r.hasHole = true
		case r.lists > 0 && c == ',':
		case r.lists > 0 && c == ']':
			r.lists--
		case r.fields && c == '[':
			if opens, err := r.opensList(); !opens || err != nil {
				return err
			}
			r.lists++
		default:
			return nil
		}
		r.drop(size)
	}
}

// hole returns the number of NUL bytes at the beginning of the text if an object follows them, and otherwise 0. A power cut leaves them in a log,
// and so does copytruncate if the writer does not append.
func (r *records) hole() (size int, _ error) {
	for ; ; size++ {
		if size == r.buffer+shortestHole {
			r.drop(r.buffer)
			size = shortestHole
		}
		c, err := r.at(size)
		switch {
		case r.ended(err):
			return 0, nil
		case err != nil:
			return 0, err
		case c == '{' && size >= shortestHole:
			return size, nil
		case c != 0:
			return 0, nil
		}
	}
}

// opensList reports whether a bracket begins a list of records: objects follow, or the list is empty and nothing else
// is in the text.
func (r *records) opensList() (bool, error) {
	for i := 1; ; i++ {
		next, err := r.after(i)
		switch {
		case r.ended(err):
			return false, nil
		case err != nil:
			return false, err
		}
		if i = next; r.text[i] != '\n' {
			return r.text[i] == '{' || r.text[i] == ']' && !r.begun, nil
		}
	}
}

// after returns the position of the next byte that is not white space.
func (r *records) after(i int) (int, error) {
	for ; ; i++ {
		if c, err := r.at(i); err != nil || !isSpace(c) {
			return i, err
		}
	}
}

func isSpace(c byte) bool { return c == ' ' || c == '\t' || c == '\r' }

// alone returns the sizes of the first record of a text and of its line, if it looks as if it is alone in that line, as most are. Otherwise they are 0.
func alone(text []byte, longest int) (size, line int) {
	if len(text) == 0 || text[0] != '{' && text[0] != '[' {
		return 0, 0
	}
	end := bytes.IndexByte(text, '\n')
	if end < 0 || end > longest {
		return 0, 0
	}
	for size = end; isSpace(text[size-1]); {
		size--
	}
	return size, end + 1
}

// pass drops some lines that alone has found, of so many bytes together.
func (r *records) pass(lines, size int) {
	r.text, r.offset, r.number, r.begun = r.text[size:], r.offset+int64(size), r.number+int64(lines), true
}

// wholeLine sets l to a valid record that is alone in its line, with its values. It returns false for all other records.
func (r *records) wholeLine(l *Line) (ok bool) {
	if r.lists > 0 || r.column > 0 {
		return false
	}
	size, line := alone(r.text, r.longest)
	if size == 0 {
		return false
	}
	l.Text = string(r.text[:size])
	if l.Values, ok = pick(l.Text, &r.picker); !ok {
		return false
	}
	l.Offset, l.End, l.Number = r.offset, r.offset+int64(size), r.number
	r.pass(1, line)
	return true
}

// size returns the length of the record at the beginning of the text.
func (r *records) size() (int, error) {
	if r.text[0] != '{' && r.text[0] != '[' {
		if r.lists > 0 {
			return r.scalarEnd()
		}
		return r.lineEnd(0)
	}
	r.indent = r.column
	var x extent
	for i := 0; ; i++ {
		c, err := r.at(i)
		if r.ended(err) {
			return r.torn()
		}
		if err != nil {
			r.passed -= int64(i) // it will be scanned again when there is more text
			return 0, err
		}
		r.passed++
		switch x.step(c) {
		case complete:
			return r.whole(i + 1)
		case broken:
			return r.torn()
		}
		if i >= r.longest {
			return 0, ErrLong
		}
		if c == '\n' && r.passed > rescans*(r.offset+int64(i)) {
			return r.torn()
		}
	}
}

// scalarEnd returns the length of an element of a list that is no record, such as null. For invalid text it is that of the line.
func (r *records) scalarEnd() (int, error) {
	quoted, escaped := false, false
	for i := 0; i <= r.longest; i++ {
		c, err := r.at(i)
		if err != nil || c == '\n' {
			break
		}
		switch {
		case escaped:
			escaped = false
		case c == '"':
			quoted = !quoted
		case quoted:
			escaped = c == '\\'
		case c == ',' || c == ']':
			if json.Valid(r.text[:i]) {
				return i, nil
			}
			return r.lineEnd(0)
		}
	}
	return r.lineEnd(0)
}

// lineEnd returns the end of the line with the byte i.
func (r *records) lineEnd(i int) (int, error) {
	for ; ; i++ {
		c, err := r.at(i)
		switch {
		case c == '\n' || r.ended(err):
			return i, nil
		case err != nil:
			return 0, err
		case i > r.longest: // one more byte is allowed for a CR
			return 0, ErrLong
		}
	}
}

// whole returns the size of a record whose brackets are closed. If invalid text follows on the same line, the whole
// line is one record.
func (r *records) whole(size int) (int, error) {
	next, err := r.after(size)
	switch {
	case r.ended(err):
		return size, nil
	case err != nil:
		return 0, err
	}
	if c := r.text[next]; c == '\n' || c == '{' || c == '[' || r.lists > 0 && (c == ',' || c == ']') {
		return size, nil
	}
	return r.lineEnd(size)
}

// torn returns the size of an invalid or incomplete record: its first line, and the lines that belong to it.
func (r *records) torn() (int, error) {
	size, err := r.lineEnd(0)
	for err == nil {
		next, belongs, ahead := r.belongs(size + 1)
		if ahead != nil || !belongs || next > r.longest {
			return size, ahead
		}
		if next-size-1 <= r.indent { // the closing bracket
			return next + 1, nil
		}
		size, err = r.lineEnd(next)
	}
	return size, err
}

// belongs reports whether the line that begins at i belongs to the record at the beginning of the text, because it is
// indented more or closes the record. next is the position of its first byte that is not white space.
func (r *records) belongs(i int) (next int, belongs bool, err error) {
	next, err = r.after(i)
	if err != nil {
		if r.ended(err) {
			err = nil
		}
		return next, false, err
	}
	c := r.text[next]
	return next, c != '\n' && (next-i > r.indent || c == '}' || c == ']' && r.lists == 0), nil
}

// dropRest drops the rest of a record that was too long, with the lines that belong to it.
func (r *records) dropRest() error {
	for r.rest {
		if _, err := r.at(0); err != nil {
			return err
		}
		end := bytes.IndexByte(r.text, '\n')
		if end < 0 {
			r.drop(len(r.text))
			continue
		}
		r.drop(end)
		next, belongs, err := r.belongs(1)
		if err != nil {
			return err
		}
		r.rest = belongs && next-1 > r.indent
		if belongs {
			r.drop(next + 1)
		}
	}
	return nil
}
