package multilang

import (
	"strconv"

	"github.com/gstorm/gstorm/internal/value/base64text"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// AppendBlock appends a frame with the tuples of one source (FeatureBlock). first is the ID that the answers name. values has the JSON
// text of the values of all rows, one row after the other and each value after a comma.
func AppendBlock(dst []byte, first uint64, comp, stream string, task, rows int, values []byte) []byte {
	dst = beginBlock(dst, first, comp, stream, task, rows)
	dst = append(append(dst, '['), values[min(1, len(values)):]...)
	return append(dst, "]}"+frameEnd...)
}

// AppendIntegerBlock is AppendBlock for values that are integers of four bytes each, the lowest first (FeatureIntegers).
func AppendIntegerBlock(dst []byte, first uint64, comp, stream string, task, rows int, values []byte) []byte {
	dst = base64text.Append(beginBlock(dst, first, comp, stream, task, rows), values)
	return append(dst, "}"+frameEnd...)
}

func beginBlock(dst []byte, first uint64, comp, stream string, task, rows int) []byte {
	dst = strconv.AppendUint(append(dst, `{"first":`...), first, 10)
	dst = AppendString(append(dst, `,"comp":`...), comp)
	dst = AppendString(append(dst, `,"stream":`...), stream)
	dst = strconv.AppendInt(append(dst, `,"task":`...), int64(task), 10)
	dst = strconv.AppendInt(append(dst, `,"rows":`...), int64(rows), 10)
	return append(dst, `,"block":`...)
}

// AppendElements appends packed values as AppendValues writes them, each after a comma.
func AppendElements(dst []byte, values packed.Elements) ([]byte, error) {
	for {
		dst = values.AppendPlain(dst)
		if values.Left == 0 {
			return dst, nil
		}
		if text, isString := values.Text(); isString {
			dst = AppendString(append(dst, ','), box.View(text))
			continue
		}
		v, err := values.Next()
		if err != nil {
			return dst, err
		}
		e := newEncoder(append(dst, ','))
		dst, err = e.end(dst, e.value(v))
		if err != nil {
			return dst, err
		}
	}
}

func (d *decoder) results(m *Message) {
	m.Command = Results
	m.ID, m.TupleID, m.TupleIDOK = d.tupleID(d.parts[keyID])
	m.Params = d.raw(m, keyRows, "rows")
	if values := d.parts[keyBlock]; values.begins('[') {
		m.Tuple, m.Arity = d.raw(m, keyBlock, "block"), values.arity
	} else if values.begins('"') {
		m.Packed = d.bytes(values)
	}
}
