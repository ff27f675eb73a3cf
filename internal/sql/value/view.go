package value

import (
	"encoding/binary"
	"strings"

	"github.com/gstorm/gstorm/internal/value/box"
)

// View reads a row that Append has written, part by part. Its strings are parts of the stored text, and a box.Scratch has their
// interface values and those of its integers. Its methods fail if the text is damaged.
type View struct {
	r reader
}

// ViewOf returns a view at the beginning of a stored row.
func ViewOf(stored string) View { return View{reader{rest: stored}} }

// More reports whether anything is left.
func (v *View) More() bool { return v.r.rest != "" }

// Row reads what BeginRow has written.
func (v *View) Row() (values int) {
	v.r.check(v.r.kind() == Array)
	return v.r.length()
}

// Int reads a value that is an integer.
func (v *View) Int() int64 {
	v.r.check(v.r.kind() == Integer)
	return v.r.int()
}

// Values reads as many values as a row has places.
func (v *View) Values(row Row, s *box.Scratch) {
	stored, at := box.Bytes(v.r.rest), 0
	for i := range row {
		v.r.check(at < len(stored))
		kind := Kind(stored[at])
		if at++; kind == Null {
			row[i] = nil
			continue
		}
		// The usual sizes have branches of their own, so that the processor can begin the next value before it knows this one.
		if kind == TimestampKind && at+8 <= len(stored) {
			if w := binary.LittleEndian.Uint64(stored[at : at+8]); w&continuationBits == continuationBits>>8 {
				row[i], at = box.ScratchInt(s, Timestamp(varintOf(w))), at+8
				continue
			}
		}
		if kind != Integer && kind != TimestampKind && kind != Text {
			v.r.rest = box.View(stored[at-1:])
			row[i] = v.r.value()
			at = len(stored) - len(v.r.rest)
			continue
		}
		var n int64
		if at < len(stored) && stored[at] < 0x80 {
			n, at = zigzag(uint64(stored[at])), at+1
		} else {
			var size int
			n, size = varint(stored[at:])
			v.r.check(size > 0)
			at += size
		}
		switch kind {
		case Integer:
			row[i] = box.ScratchInt(s, n)
		case TimestampKind:
			row[i] = box.ScratchInt(s, Timestamp(n))
		default:
			v.r.check(uint64(n) <= uint64(len(stored)-at))
			row[i], at = s.Text(box.View(stored[at:at+int(n)])), at+int(n)
		}
	}
	v.r.rest = box.View(stored[at:])
}

// Own returns a value that shares no memory with a tuple or a box.Scratch.
func Own(v any) any {
	switch given := v.(type) {
	case int64:
		return box.Int(new(given))
	case Timestamp:
		return box.Int(new(given))
	case string:
		return box.OwnText(given)
	case []any:
		list := make([]any, len(given))
		for i := range given {
			list[i] = Own(given[i])
		}
		return list
	case map[string]any:
		members := make(map[string]any, len(given))
		for name, member := range given {
			members[strings.Clone(name)] = Own(member)
		}
		return members
	}
	return v
}
