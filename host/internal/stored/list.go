package sink

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/packed"
)

const (
	// groupTuples is how many tuples a sink gets together at most.
	groupTuples = 10_000
	// groupBytes is the size from which on a group takes no more tuples.
	groupBytes = 4 << 20
)

// Group is tuples that a sink gets together. Its text has them as they are stored, the elements of a JSON array: an object is the source of
// the tuples behind it, a number says that they have an earlier source again, an array has the values of a tuple, and a string has those of a
// tuple from Go, packed and in base64, because they keep their types.
type Group struct {
	Commit  gstorm.Commit // its name, once it is stored
	text    []byte
	rows    []row
	sources []*gstorm.Source // in the order of the text
	scratch []byte
}

// row is the place of a tuple in the text of its group. It has no pointers, which the garbage collector would have to follow.
type row struct {
	source   int32 // its place in group.sources
	failures int32 // how often the sink has refused it
	from, to int
}

// storedSource is a gstorm.Source in the text of a group.
type storedSource struct {
	Component string   `json:"component"`
	Stream    string   `json:"stream"`
	Task      int      `json:"task"`
	Fields    []string `json:"fields"`
}

// groupSize is the number of rows of a group and the length of its text.
type groupSize struct{ rows, text int }

// newGroup returns a group with memory for a size.
func newGroup(s groupSize) *Group {
	return &Group{text: make([]byte, 0, s.text+s.text/8), rows: make([]row, 0, s.rows+s.rows/8)}
}

// Len returns the number of tuples.
func (g *Group) Len() int { return len(g.rows) }

// Failures returns how often the sink has refused a tuple.
func (g *Group) Failures(tuple int) int { return int(g.rows[tuple].failures) }

func (g *Group) size() groupSize { return groupSize{len(g.rows), len(g.text)} }

func (g *Group) full(most int) bool { return len(g.rows) >= most || len(g.text) >= groupBytes }

// add adds a tuple. After an error the group is as before.
func (g *Group) add(t *gstorm.Tuple, failures int) error {
	var values []byte
	switch {
	case t.Values != nil || t.Packed == nil && t.JSON == nil:
		var err error
		if g.scratch, err = packed.AppendValues(g.scratch[:0], t.Values); err != nil {
			return err
		}
		_, length := binary.Uvarint(g.scratch)
		values = g.scratch[length:]
	default:
		values = t.Packed
	}
	source := int32(0)
	if len(g.rows) > 0 {
		source = g.rows[len(g.rows)-1].source
	}
	if len(g.rows) == 0 || g.sources[source] != t.Source {
		source = g.from(t.Source)
	}
	g.separate()
	from := len(g.text)
	if values != nil {
		g.text = append(base64.StdEncoding.AppendEncode(append(g.text, '"'), values), '"')
	} else {
		g.text = append(g.text, t.JSON...)
	}
	g.rows = append(g.rows, row{source, int32(failures), from, len(g.text)})
	return nil
}

// append adds the tuples of another group.
func (g *Group) append(other *Group) {
	source := int32(0)
	for i, r := range other.rows {
		if i == 0 || r.source != other.rows[i-1].source {
			source = g.from(other.sources[r.source])
		}
		g.separate()
		g.text = append(g.text, other.text[r.from:r.to]...)
		g.rows = append(g.rows, row{source, r.failures, len(g.text) - (r.to - r.from), len(g.text)})
	}
}

func (g *Group) separate() {
	if len(g.text) > 0 {
		g.text = append(g.text, ',')
	}
}

// from writes the source of the next tuples, and returns its place.
func (g *Group) from(s *gstorm.Source) int32 {
	g.separate()
	for i, known := range g.sources {
		if known == s {
			g.text = strconv.AppendInt(g.text, int64(i), 10)
			return int32(i)
		}
	}
	g.sources = append(g.sources, s)
	text, _ := json.Marshal(storedSource{s.Component, s.Stream, s.Task, s.Fields}) // texts and a number have no errors
	g.text = append(g.text, text...)
	return int32(len(g.sources) - 1)
}

// readGroup reads a stored group.
func readGroup(text json.RawMessage) (*Group, error) {
	var elements []json.RawMessage
	if err := json.Unmarshal(text, &elements); err != nil {
		return nil, err
	}
	g := &Group{}
	source := int32(-1)
	for _, element := range elements {
		switch element[0] {
		case '{':
			var s storedSource
			if err := json.Unmarshal(element, &s); err != nil {
				return nil, err
			}
			source = g.from(&gstorm.Source{Component: s.Component, Stream: s.Stream, Task: s.Task, Fields: s.Fields})
		case '[', '"':
			if source < 0 {
				return nil, fmt.Errorf("a tuple without a source")
			}
			g.separate()
			g.text = append(g.text, element...)
			g.rows = append(g.rows, row{source: source, from: len(g.text) - len(element), to: len(g.text)})
		default:
			i, err := strconv.Atoi(string(element))
			if err != nil || i < 0 || i >= len(g.sources) {
				return nil, fmt.Errorf("%s is no source", element)
			}
			source = g.from(g.sources[i])
		}
	}
	return g, nil
}

// Tuples returns the tuples of the group.
func (g *Group) Tuples() ([]*gstorm.Tuple, error) {
	store, list := make([]gstorm.Tuple, len(g.rows)), make([]*gstorm.Tuple, len(g.rows))
	var values []byte // of all packed tuples
	for i, r := range g.rows {
		t := &store[i]
		t.Source = g.sources[r.source]
		list[i] = t
		text := g.text[r.from:r.to]
		if text[0] == '[' {
			t.JSON = text
			continue
		}
		if values == nil {
			values = make([]byte, 0, base64.StdEncoding.DecodedLen(len(g.text)))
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
