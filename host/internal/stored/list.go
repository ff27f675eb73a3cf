// Package stored has the form in which checkpoints store tuples: a [List], and the [Chunks] of the tuples that a task has not answered.
package stored

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// List is tuples as bytes; the zero value is empty. Its text has them as they are stored, the elements of a JSON array: an object is the source of
// the tuples behind it, a number says that they have an earlier source again, an array has the values of a tuple, and a string has those of a
// tuple from Go, packed and in base64, because they keep their types.
type List struct {
	data    []byte
	rows    []row
	sources []*gstorm.Source // in the order of their first tuples
	text    int              // length of the tuples in the text, with their commas
	failed  int              // rows with failures
}

// row is the place of a tuple in the data of its list. It has no pointers, which the garbage collector would have to follow.
type row struct {
	source   int32 // its place in List.sources
	failures int32 // how often the sink has refused it
	from     int
	size     uint32
	packed   bool // otherwise it is JSON
}

// textLen returns the length of the tuple in the text.
func (r row) textLen() int {
	if r.packed {
		return base64text.Len(int(r.size))
	}
	return int(r.size)
}

// storedSource is a gstorm.Source in the text of a list.
type storedSource struct {
	Component string   `json:"component"`
	Stream    string   `json:"stream"`
	Task      int      `json:"task"`
	Fields    []string `json:"fields"`
}

// Size is the number of rows of a list and their size in memory.
type Size struct{ rows, data int }

// NewList returns a list with memory for a size.
func NewList(s Size) *List {
	if l := reusable(s); l != nil {
		return l
	}
	return &List{data: box.Room(s.data + s.data/16), rows: make([]row, 0, s.rows+s.rows/16)}
}

// Len returns the number of tuples.
func (l *List) Len() int { return len(l.rows) }

// Failures returns how often the sink has refused a tuple.
func (l *List) Failures(tuple int) int { return int(l.rows[tuple].failures) }

// Failed returns how many tuples the sink has refused before.
func (l *List) Failed() int { return l.failed }

// Size returns the size of the list.
func (l *List) Size() Size { return Size{len(l.rows), len(l.data)} }

// TextLen returns the length of the text without the sources.
func (l *List) TextLen() int { return l.text }

// AppendText appends the stored form, without the brackets of the array.
func (l *List) AppendText(dst []byte) []byte {
	named := int32(0) // sources that the text has
	for i, r := range l.rows {
		if i > 0 {
			dst = append(dst, ',')
		}
		if s := l.sources[r.source]; r.source == named {
			text, _ := json.Marshal(storedSource{s.Component, s.Stream, s.Task, s.Fields}) // texts and a number have no errors
			dst, named = append(append(dst, text...), ','), named+1
		} else if r.source != l.rows[i-1].source {
			dst = append(strconv.AppendInt(dst, int64(r.source), 10), ',')
		}
		if r.packed {
			dst = base64text.Append(dst, l.bytes(r))
		} else {
			dst = append(dst, l.bytes(r)...)
		}
	}
	return dst
}

func (l *List) bytes(r row) []byte {
	to := r.from + int(r.size)
	return l.data[r.from:to:to]
}

// Add adds a tuple. After an error the list is as before.
func (l *List) Add(t *gstorm.Tuple, failures int) (err error) {
	r := row{failures: int32(failures), from: len(l.data), packed: true}
	switch {
	case t.Values != nil || t.Packed == nil && t.JSON == nil:
		if l.data, err = packed.AppendValues(l.data, t.Values); err != nil {
			return err
		}
		_, length := binary.Uvarint(l.data[r.from:])
		r.from += length
	case t.Packed != nil:
		l.data = append(l.data, t.Packed...)
	default:
		l.data, r.packed = append(l.data, t.JSON...), false
	}
	l.note(t.Source, r)
	return nil
}

// AddRows adds packed rows while the list has fewer than so many tuples, and its text fewer than so many bytes. It returns the others.
func (l *List) AddRows(source *gstorm.Source, rows packed.Rows, mostTuples, mostText int) (rest packed.Rows) {
	for rows.More() && l.Len() < mostTuples && l.text < mostText {
		from := len(l.data)
		l.data = append(l.data, rows.Next()...)
		l.note(source, row{from: from, packed: true})
	}
	return rows
}

// note adds the row whose bytes end the data.
func (l *List) note(s *gstorm.Source, r row) {
	if n := len(l.rows); n > 0 && l.sources[l.rows[n-1].source] == s {
		r.source = l.rows[n-1].source
	} else if r.source = int32(slices.Index(l.sources, s)); r.source < 0 {
		r.source, l.sources = int32(len(l.sources)), append(l.sources, s)
	}
	r.size = uint32(len(l.data) - r.from)
	l.rows = append(l.rows, r)
	l.text += r.textLen() + len(",")
	if r.failures > 0 {
		l.failed++
	}
}

// Append adds the tuples of another list.
func (l *List) Append(other *List) {
	for _, r := range other.rows {
		from := len(l.data)
		l.data = append(l.data, other.bytes(r)...)
		l.note(other.sources[r.source], row{failures: r.failures, from: from, packed: r.packed})
	}
}

// ReadList reads a stored list.
func ReadList(text json.RawMessage) (*List, error) {
	var elements []json.RawMessage
	if err := json.Unmarshal(text, &elements); err != nil {
		return nil, err
	}
	l := &List{}
	var sources []*gstorm.Source
	var source *gstorm.Source
	for _, element := range elements {
		var err error
		switch r := (row{from: len(l.data), packed: element[0] == '"'}); {
		case element[0] == '{':
			var s storedSource
			err = json.Unmarshal(element, &s)
			source = &gstorm.Source{Component: s.Component, Stream: s.Stream, Task: s.Task, Fields: s.Fields}
			sources = append(sources, source)
		case element[0] != '[' && !r.packed:
			i, invalid := strconv.Atoi(string(element))
			if invalid != nil || i < 0 || i >= len(sources) {
				return nil, fmt.Errorf("%s is no source", element)
			}
			source = sources[i]
		case source == nil:
			err = errors.New("a tuple without a source")
		case r.packed:
			if l.data, err = base64.StdEncoding.AppendDecode(l.data, element[1:len(element)-1]); err != nil {
				return nil, fmt.Errorf("tuple %d: %w", l.Len(), err)
			}
			l.note(source, r)
		default:
			l.data = append(l.data, element...)
			l.note(source, r)
		}
		if err != nil {
			return nil, err
		}
	}
	return l, nil
}

// Tuples returns the tuples of the list. They share its memory.
func (l *List) Tuples() []*gstorm.Tuple {
	return new(tuples).of(l)
}

// last returns the row of the last tuple.
func (l *List) last() row { return l.rows[len(l.rows)-1] }

// dropLast removes the last tuple from the text. Only AppendText and reset may follow.
func (l *List) dropLast() { l.rows = l.rows[:len(l.rows)-1] }

func (l *List) reset() { *l = List{data: l.data[:0], rows: l.rows[:0], sources: l.sources[:0]} }
