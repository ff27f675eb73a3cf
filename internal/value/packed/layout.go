package packed

import (
	"encoding/binary"
	"math"
	"slices"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

const (
	// overread is how many bytes packMembers may read or write after a position.
	overread = 64
	// longestLaidOut is how much of a text packMembers gets.
	longestLaidOut = 3900
	// A layout is replaced when it has missed mostMisses more objects than it has matched recently. If it never matched fewHits, the next
	// layoutPause objects are read without one.
	mostMisses, fewHits, layoutPause = 8, 32, 512
)

// Objects adds objects in JSON to blocks as Block.AddObject does, but several times faster if they have the same layout, as those of one
// program have: the same text between their values, which are scalars without escapes. One goroutine at a time uses it.
type Objects struct {
	picker  jsontext.Picker
	deepest int

	members             []member // empty: there is no layout
	order               []int    // for each key, the index of its member; -1: it has none
	inOrder             bool     // the wanted members are exactly the keys
	hits, misses, pause int

	padded, unordered []byte
}

// member is a part of a layout. packMembers knows the offsets of the fields.
type member struct {
	before   [32]byte // the text since the value before
	mask     uint32   // a bit for each of its bytes
	size     uint32   // their number
	from, to uint32   // where packMembers has put the value
	wanted   bool
}

// NewObjects returns the Objects for some keys. deepest is as for jsontext.Picker.Pick.
func NewObjects(keys []string, deepest int) *Objects {
	o := &Objects{picker: jsontext.Picker{Keys: keys}, deepest: deepest}
	if !hasLayouts || len(slices.Compact(slices.Sorted(slices.Values(keys)))) < len(keys) {
		o.pause = math.MaxInt
	}
	return o
}

// Add adds the row of a text that is one object, and reports whether it is a valid one.
func (o *Objects) Add(to *Block, text []byte) bool {
	if len(o.members) > 0 && len(text) <= longestLaidOut {
		o.padded = append(append(o.padded[:0], text...), make([]byte, overread)...)
		row, size := o.match(to.bytes, o.padded)
		if size > 0 && (size == len(text) || string(text[size:]) == "\n") {
			to.end(row)
			return true
		}
	}
	return o.AddUnusual(to, text)
}

// AddLine adds the row of the first line of a text, if that is an object with the layout and has at most longest bytes before its LF. It returns
// the sizes of the object and of the line. If they are 0, the caller passes the object to AddUnusual.
func (o *Objects) AddLine(to *Block, text []byte, longest int) (size, line int) {
	if len(o.members) == 0 {
		return 0, 0
	}
	row, size := o.match(to.bytes, text[:min(len(text), longestLaidOut)])
	if size == 0 || size+2 > len(text) {
		return 0, 0
	}
	end := size
	if text[end] == '\r' {
		end++
	}
	if text[end] != '\n' || end > longest {
		return 0, 0
	}
	to.end(row)
	return size, end + 1
}

// match appends the row of the object at the start of a text, as Block.end takes it, and returns the object's size; 0: it lacks the layout.
func (o *Objects) match(dst, text []byte) (row []byte, size int) {
	if len(text) <= overread {
		return nil, 0
	}
	row = binary.AppendUvarint(append(dst, 0, 0, ofValues), uint64(len(o.order)))
	room := len(text) + overread // no value grows by more than the text before it
	values := o.unordered
	if o.inOrder {
		row = slices.Grow(row, room)
		values = row[len(row):]
	}
	values = values[:room]
	size, written, ascii := packMembers(values, text, o.members)
	if size == 0 || text[size] != '}' || !ascii && !utf8.Valid(text[:size]) {
		return nil, 0
	}
	o.hits++
	o.misses = max(o.misses-1, 0)
	if o.inOrder {
		return row[:len(row)+written], size + 1
	}
	for _, i := range o.order {
		if i < 0 {
			row = append(row, tagNil)
		} else {
			row = append(row, values[o.members[i].from:o.members[i].to]...)
		}
	}
	return row, size + 1
}

// AddUnusual is Add for a text that is known to lack the layout. Its own layout may replace that.
func (o *Objects) AddUnusual(to *Block, text []byte) bool {
	if !to.AddObject(&o.picker, box.View(text), o.deepest) {
		return false
	}
	switch {
	case o.pause > 0:
		o.pause--
	case len(o.members) == 0:
		o.learn(box.View(text))
	case o.misses < mostMisses:
		o.misses++
	case o.hits < fewHits:
		o.members, o.pause = o.members[:0], layoutPause
	default:
		o.learn(box.View(text))
	}
	return true
}

// learn takes the layout of a valid object.
func (o *Objects) learn(text string) {
	o.members, o.order, o.hits, o.misses = o.members[:0], o.order[:0], 0, 0
	for range o.picker.Keys {
		o.order = append(o.order, -1)
	}
	end, fits := 0, true
	jsontext.Members(text, func(key string, from, to int) {
		m := member{size: uint32(from - end), mask: 1<<(from-end) - 1}
		fits = copy(m.before[:], text[end:from]) == from-end && fits
		if i := slices.Index(o.picker.Keys, key); i >= 0 {
			o.order[i] = len(o.members)
		}
		o.members, end = append(o.members, m), to
	})
	for _, i := range o.order {
		if i >= 0 {
			o.members[i].wanted = true
		}
	}
	o.inOrder = slices.IsSorted(o.order) && !slices.Contains(o.order, -1)
	if !o.inOrder && o.unordered == nil {
		o.unordered = make([]byte, longestLaidOut+2*overread)
	}
	if !fits {
		o.members, o.pause = o.members[:0], layoutPause
	}
}
