// Package stored has the form in which checkpoints store tuples: a [List], and the [Chunks] of the tuples that a task has not answered.
package stored

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// List is tuples in their stored form; the zero value is empty. Its text has them as they are stored, the elements of a JSON array: an object is the source of
// the tuples behind it, a number says that they have an earlier source again, an array has the values of a tuple, and a string has those of a
// tuple from Go, packed and in base64, because they keep their types.
type List struct {
	text    []byte
	rows    []row
	sources []*gstorm.Source // in the order of the text
	scratch []byte
}

// row is the place of a tuple in the text of its list. It has no pointers, which the garbage collector would have to follow.
type row struct {
	source   int32 // its place in List.sources
	failures int32 // how often the sink has refused it
	from, to int
}

// storedSource is a gstorm.Source in the text of a list.
type storedSource struct {
	Component string   `json:"component"`
	Stream    string   `json:"stream"`
	Task      int      `json:"task"`
	Fields    []string `json:"fields"`
}

// Size is the number of rows of a list and the length of its text.
type Size struct{ rows, text int }

// NewList returns a list with memory for a size.
func NewList(s Size) *List {
	return &List{text: make([]byte, 0, s.text+s.text/8), rows: make([]row, 0, s.rows+s.rows/8)}
}

// Len returns the number of tuples.
func (l *List) Len() int { return len(l.rows) }

// Failures returns how often the sink has refused a tuple.
func (l *List) Failures(tuple int) int { return int(l.rows[tuple].failures) }

// Size returns the size of the list.
func (l *List) Size() Size { return Size{len(l.rows), len(l.text)} }

// Text returns the stored form, without the brackets of the array. The caller must not change it.
func (l *List) Text() []byte { return l.text }

// Add adds a tuple. After an error the list is as before.
func (l *List) Add(t *gstorm.Tuple, failures int) error {
	var values []byte
	switch {
	case t.Values != nil || t.Packed == nil && t.JSON == nil:
		var err error
		if l.scratch, err = packed.AppendValues(l.scratch[:0], t.Values); err != nil {
			return err
		}
		_, length := binary.Uvarint(l.scratch)
		values = l.scratch[length:]
	default:
		values = t.Packed
	}
	source := int32(0)
	if len(l.rows) > 0 {
		source = l.rows[len(l.rows)-1].source
	}
	if len(l.rows) == 0 || l.sources[source] != t.Source {
		source = l.from(t.Source)
	}
	l.separate()
	from := len(l.text)
	if values != nil {
		l.text = append(base64.StdEncoding.AppendEncode(append(l.text, '"'), values), '"')
	} else {
		l.text = append(l.text, t.JSON...)
	}
	l.rows = append(l.rows, row{source, int32(failures), from, len(l.text)})
	return nil
}

// Append adds the tuples of another list.
func (l *List) Append(other *List) {
	source := int32(0)
	for i, r := range other.rows {
		if i == 0 || r.source != other.rows[i-1].source {
			source = l.from(other.sources[r.source])
		}
		l.separate()
		l.text = append(l.text, other.text[r.from:r.to]...)
		l.rows = append(l.rows, row{source, r.failures, len(l.text) - (r.to - r.from), len(l.text)})
	}
}

func (l *List) separate() {
	if len(l.text) > 0 {
		l.text = append(l.text, ',')
	}
}

// from writes the source of the next tuples, and returns its place.
func (l *List) from(s *gstorm.Source) int32 {
	l.separate()
	for i, known := range l.sources {
		if known == s {
			l.text = strconv.AppendInt(l.text, int64(i), 10)
			return int32(i)
		}
	}
	l.sources = append(l.sources, s)
	text, _ := json.Marshal(storedSource{s.Component, s.Stream, s.Task, s.Fields}) // texts and a number have no errors
	l.text = append(l.text, text...)
	return int32(len(l.sources) - 1)
}

// ReadList reads a stored list.
func ReadList(text json.RawMessage) (*List, error) {
	var elements []json.RawMessage
	if err := json.Unmarshal(text, &elements); err != nil {
		return nil, err
	}
	l := &List{}
	source := int32(-1)
	for _, element := range elements {
		switch element[0] {
		case '{':
			var s storedSource
			if err := json.Unmarshal(element, &s); err != nil {
				return nil, err
			}
			source = l.from(&gstorm.Source{Component: s.Component, Stream: s.Stream, Task: s.Task, Fields: s.Fields})
		case '[', '"':
			if source < 0 {
				return nil, fmt.Errorf("a tuple without a source")
			}
			l.separate()
			l.text = append(l.text, element...)
			l.rows = append(l.rows, row{source: source, from: len(l.text) - len(element), to: len(l.text)})
		default:
			i, err := strconv.Atoi(string(element))
			if err != nil || i < 0 || i >= len(l.sources) {
				return nil, fmt.Errorf("%s is no source", element)
			}
			source = l.from(l.sources[i])
		}
	}
	return l, nil
}

// Tuples returns the tuples of the list.
func (l *List) Tuples() ([]*gstorm.Tuple, error) {
	store, list := make([]gstorm.Tuple, len(l.rows)), make([]*gstorm.Tuple, len(l.rows))
	var values []byte // of all packed tuples
	for i, r := range l.rows {
		t := &store[i]
		t.Source = l.sources[r.source]
		list[i] = t
		text := l.text[r.from:r.to]
		if text[0] == '[' {
			t.JSON = text
			continue
		}
		if values == nil {
			values = make([]byte, 0, base64.StdEncoding.DecodedLen(len(l.text)))
		}
		from := len(values)
		var err error
		if values, err = base64.StdEncoding.AppendDecode(values, text[1:len(text)-1]); err != nil {
			return nil, fmt.Errorf("tuple %d: %w", i, err)
		}
		t.Packed = values[from:len(values):len(values)]
	}
	return list, nil
}

// last returns the text of the last tuple.
func (l *List) last() []byte { return l.text[l.rows[len(l.rows)-1].from:] }

// dropLast removes the last tuple, which is not the only one. Only reset may follow, and no Add.
func (l *List) dropLast() {
	l.rows = l.rows[:len(l.rows)-1]
	l.text = l.text[:l.rows[len(l.rows)-1].to]
}

func (l *List) reset() { l.text, l.rows, l.sources = l.text[:0], l.rows[:0], l.sources[:0] }
