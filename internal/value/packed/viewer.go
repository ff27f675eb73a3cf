package packed

import (
	"encoding/binary"

	"github.com/gstorm/gstorm/internal/value/box"
)

// Viewer decodes rows without an allocation for strings and numbers. One goroutine at a time uses it.
type Viewer struct {
	wanted []bool
	places []string
	values []any
	ints   box.Ints
}

// NewViewer returns a viewer for rows with as many values as wanted has elements. It leaves out those that are not wanted.
func NewViewer(wanted []bool) *Viewer {
	return &Viewer{wanted: wanted, places: make([]string, len(wanted)), values: make([]any, len(wanted))}
}

// Values returns what the function Values does, with nil for unwanted values. ok is false if the row is malformed or has another number of
// them. The slice and its interface values are only valid until the next call. The strings in these are parts of the row.
func (v *Viewer) Values(row []byte) (values []any, ok bool) {
	if box.Poisons {
		v.places = box.Recycled(v.places, box.PoisonText)[:len(v.wanted)]
		v.values = box.Recycled[any](v.values, box.PoisonText)[:len(v.wanted)]
	}
	r := reader{row: row}
	if n, err := r.begin(); err != nil || n != len(v.wanted) {
		return nil, false
	}
	values, places, rest := v.values[:len(v.wanted)], v.places[:len(v.wanted)], row[r.at:]
	for i, wanted := range v.wanted {
		size := shortText(rest)
		switch {
		case size == 0 && len(rest) > 0 && rest[0] == tagInt64:
			n, length := binary.Varint(rest[1:])
			if length <= 0 {
				return nil, false
			}
			size = 1 + length
			if wanted {
				values[i] = box.Boxed(&v.ints, n)
			}
		case size == 0:
			var err error
			if r.at = len(row) - len(rest); wanted {
				values[i], err = r.value(0)
			} else {
				err = r.skip(0)
			}
			if size = r.at - (len(row) - len(rest)); err != nil {
				return nil, false
			}
		case !wanted:
		case rest[0] == tagString:
			places[i], values[i] = box.View(rest[2:size]), box.Text(&places[i])
		default:
			places[i], values[i] = box.View(rest[2:size]), box.Number(&places[i])
		}
		rest = rest[size:]
	}
	return values, len(rest) == 0
}
