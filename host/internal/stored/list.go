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
	kinds   []kind           // of the rows, each once
	sources []*gstorm.Source // in the order of their first tuples
	text    int              // length of the tuples in the text, with their commas
	failed  int              // rows with failures
}

// row is the place of a tuple in the data of its list, where it follows the tuple before it. A sink's lists have millions of them, so it is small
// and has no pointers.
type row struct {
	end  uint32 // the limits of groups and chunks keep a list far below 4 GB
	kind uint32 // its place in List.kinds
}

// kind is what many tuples of a list have in common.
type kind struct {
	source   int  // its place in List.sources
	failures int  // how often the sink has refused the tuple
	packed   bool // otherwise it is JSON
}

// textLen returns the length in the text of a tuple with so many bytes.
func (k kind) textLen(size int) int {
	if k.packed {
		return base64text.Len(size)
	}
	return size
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
func (l *List) Failures(tuple int) int { return l.kinds[l.rows[tuple].kind].failures }

// Failed returns how many tuples the sink has refused before.
func (l *List) Failed() int { return l.failed }

// Size returns the size of the list.
func (l *List) Size() Size { return Size{len(l.rows), len(l.data)} }

// TextLen returns the length of the text without the sources.
func (l *List) TextLen() int { return l.text }

// AppendText appends the stored form, without the brackets of the array.
func (l *List) AppendText(dst []byte) []byte {
	named, current := 0, 0 // the number of sources that the text has, and the last of them
	for i, r := range l.rows {
		if i > 0 {
			dst = append(dst, ',')
		}
		k := &l.kinds[r.kind]
		if k.source == named {
			s := l.sources[k.source]
			text, _ := json.Marshal(storedSource{s.Component, s.Stream, s.Task, s.Fields}) // texts and a number have no errors
			dst, named = append(append(dst, text...), ','), named+1
		} else if k.source != current {
			dst = append(strconv.AppendInt(dst, int64(k.source), 10), ',')
		}
		current = k.source
		if k.packed {
			dst = base64text.Append(dst, l.bytes(i))
		} else {
			dst = append(dst, l.bytes(i)...)
		}
	}
	return dst
}

// start returns where the bytes of a tuple begin, also of the one that will be added next.
func (l *List) start(tuple int) int {
	if tuple == 0 {
		return 0
	}
	return int(l.rows[tuple-1].end)
}

func (l *List) bytes(tuple int) []byte {
	end := l.rows[tuple].end
	return l.data[l.start(tuple):end:end]
}

// Add adds a tuple. After an error the list is as before.
func (l *List) Add(t *gstorm.Tuple, failures int) error {
	from, isPacked := len(l.data), true
	switch {
	case t.Values != nil || t.Packed == nil && t.JSON == nil:
		data, err := packed.AppendValues(l.data, t.Values)
		if err != nil {
			return err
		}
		_, length := binary.Uvarint(data[from:])
		l.data = append(data[:from], data[from+length:]...)
	case t.Packed != nil:
		l.data = append(l.data, t.Packed...)
	default:
		l.data, isPacked = append(l.data, t.JSON...), false
	}
	l.note(l.kindOf(t.Source, failures, isPacked))
	return nil
}

// AddRows adds packed rows while the list has fewer than so many tuples, and its text fewer than so many bytes. It returns the others.
func (l *List) AddRows(source *gstorm.Source, rows packed.Rows, mostTuples, mostText int) (rest packed.Rows) {
	takesMore := func() bool { return rows.More() && l.Len() < mostTuples && l.text < mostText }
	if !takesMore() {
		return rows // a source without a tuple must not be listed
	}
	for number := l.kindOf(source, 0, true); takesMore(); {
		values := rows.Next()
		if cap(l.data)-len(l.data) < len(values) { // append would grow it by a quarter, and so copy it five times over
			l.data = append(box.Room(2*len(l.data)+len(values)), l.data...)
		}
		l.data = append(l.data, values...)
		l.rows = append(l.rows, row{uint32(len(l.data)), number})
		l.text += base64text.Len(len(values)) + len(",")
	}
	return rows
}

// kindOf returns the number of the kind of the next tuple, and adds the kind if it is new.
func (l *List) kindOf(s *gstorm.Source, failures int, isPacked bool) uint32 {
	if n := len(l.rows); n > 0 {
		number := l.rows[n-1].kind
		if k := l.kinds[number]; l.sources[k.source] == s && k == (kind{k.source, failures, isPacked}) {
			return number
		}
	}
	k := kind{slices.Index(l.sources, s), failures, isPacked}
	if k.source < 0 {
		k.source, l.sources = len(l.sources), append(l.sources, s)
	}
	number := slices.Index(l.kinds, k)
	if number < 0 {
		number, l.kinds = len(l.kinds), append(l.kinds, k)
	}
	return uint32(number)
}

// note adds the row whose bytes end the data. number is that of its kind.
func (l *List) note(number uint32) {
	k := l.kinds[number]
	l.text += k.textLen(len(l.data)-l.start(l.Len())) + len(",")
	l.rows = append(l.rows, row{uint32(len(l.data)), number})
	if k.failures > 0 {
		l.failed++
	}
}

// Append adds the tuples of another list.
func (l *List) Append(other *List) {
	for i, r := range other.rows {
		k := other.kinds[r.kind]
		l.data = append(l.data, other.bytes(i)...)
		l.note(l.kindOf(other.sources[k.source], k.failures, k.packed))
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
		switch isPacked := element[0] == '"'; {
		case element[0] == '{':
			var s storedSource
			err = json.Unmarshal(element, &s)
			source = &gstorm.Source{Component: s.Component, Stream: s.Stream, Task: s.Task, Fields: s.Fields}
			sources = append(sources, source)
		case element[0] != '[' && !isPacked:
			i, invalid := strconv.Atoi(string(element))
			if invalid != nil || i < 0 || i >= len(sources) {
				return nil, fmt.Errorf("%s is no source", element)
			}
			source = sources[i]
		case source == nil:
			err = errors.New("a tuple without a source")
		case isPacked:
			if l.data, err = base64.StdEncoding.AppendDecode(l.data, element[1:len(element)-1]); err != nil {
				return nil, fmt.Errorf("tuple %d: %w", l.Len(), err)
			}
			l.note(l.kindOf(source, 0, true))
		default:
			l.data = append(l.data, element...)
			l.note(l.kindOf(source, 0, false))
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

// textLenOf returns the length of a tuple in the text.
func (l *List) textLenOf(tuple int) int {
	return l.kinds[l.rows[tuple].kind].textLen(len(l.bytes(tuple)))
}

// dropLast removes the last tuple from the text. Only AppendText and reset may follow.
func (l *List) dropLast() { l.rows = l.rows[:len(l.rows)-1] }

func (l *List) reset() {
	*l = List{data: l.data[:0], rows: l.rows[:0], kinds: l.kinds[:0], sources: l.sources[:0]}
}
