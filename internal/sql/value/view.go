package value

import (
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
	r := &v.r
	for i := range row {
		before := r.rest
		switch r.kind() {
		case Null:
			row[i] = nil
		case Integer:
			row[i] = box.ScratchInt(s, r.int())
		case TimestampKind:
			row[i] = box.ScratchInt(s, Timestamp(r.int()))
		case Text:
			row[i] = s.Text(r.text())
		default:
			r.rest = before
			row[i] = r.value()
		}
	}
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

// Tally is a count and perhaps a sum of integers that are changed in place. It is no value, but Append stores it as the row of both
// or of the count alone, and as null if the count is 0.
type Tally struct {
	Count, Sum int64
	Sums       bool
}

// Row returns what a tally is stored as.
func (t *Tally) Row() Row {
	if t.Count == 0 {
		return nil
	} else if t.Sums {
		return Row{t.Count, t.Sum}
	}
	return Row{t.Count}
}

func (t *Tally) append(dst []byte) []byte {
	if t.Count == 0 {
		return Append(dst, nil)
	} else if t.Sums {
		return AppendInteger(AppendInteger(BeginRow(dst, 2), t.Count), t.Sum)
	}
	return AppendInteger(BeginRow(dst, 1), t.Count)
}
