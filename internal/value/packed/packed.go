// Package packed encodes the values of tuples in a binary form, in which components in Go send them to other processes. Each
// value keeps its Go type. A row, the values of one tuple, is decoded only when a value of it is read.
package packed

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// ErrMalformed is part of the errors for bytes that are not valid packed values.
var ErrMalformed = errors.New("the packed values are malformed")

// maxDepth is how deep values may be nested.
const maxDepth = 1000

// The tags of packed values. A decoded value has the same Go type as before. A value of a type without a tag is packed as the
// JSON text that encoding/json makes of it. The numbers are part of the protocol (spec/protocol.md, section 7).
const (
	tagNil byte = iota
	tagFalse
	tagTrue
	tagInt
	tagInt8
	tagInt16
	tagInt32
	tagInt64
	tagUint
	tagUint8
	tagUint16
	tagUint32
	tagUint64
	tagFloat32
	tagFloat64
	tagString
	tagBytes
	tagNumber
	tagList
	tagMap
	tagJSON
)

// The kinds of rows.
const (
	ofValues byte = iota
	ofText
)

// ValueError describes a value that can't be packed.
type ValueError struct {
	Field  int    // its index in the tuple
	Path   string // the position in the tuple, such as [2].price[0]
	Type   string // its Go type
	Reason string
}

// Error returns one line with the position, the type and the reason.
func (e *ValueError) Error() string {
	return fmt.Sprintf("value at %s: %q: %s", e.Path, e.Type, e.Reason)
}

// AppendValues appends a row with the values of one tuple, and its length in front. The values can be all that encoding/json can
// marshal, and all floats. If a value can't be packed, the error is a *ValueError, and dst is returned unchanged.
func AppendValues(dst []byte, values []any) ([]byte, error) {
	if len(values) == 1 {
		if text, ok := values[0].(string); ok && len(text)+4 < 0x80 { // see OneText
			return append(append(dst, byte(len(text)+4), ofValues, 1, tagString, byte(len(text))), text...), nil
		}
	}
	row, err := appendValues(append(dst, 0), values) // one byte is enough for most lengths
	if err != nil {
		return dst, err
	}
	return endRow(row, len(dst)), nil
}

// appendValues appends a row without its length.
func appendValues(dst []byte, values []any) ([]byte, error) {
	row := binary.AppendUvarint(append(dst, ofValues), uint64(len(values)))
	for i, v := range values {
		switch v := v.(type) { // as most values are
		case string:
			row = appendText(append(row, tagString), v)
			continue
		case int64:
			row = binary.AppendVarint(append(row, tagInt64), v)
			continue
		}
		var err error
		if row, err = appendValue(row, v, 0); err != nil {
			var bad *ValueError
			if errors.As(err, &bad) {
				bad.Field, bad.Path = i, fmt.Sprintf("[%d]%s", i, bad.Path)
			}
			return dst, err
		}
	}
	return row, nil
}

// AppendText appends a row with the values of one tuple that are given as the text of a JSON array.
func AppendText(dst, text []byte) []byte {
	start := len(dst)
	return endRow(append(append(dst, 0, ofText), text...), start)
}

// AppendRow appends a row that has been read, unchanged.
func AppendRow(dst, row []byte) []byte {
	return append(binary.AppendUvarint(dst, uint64(len(row))), row...)
}

// endRow writes the length of the row that begins at start into the byte that is reserved for it. If the length needs more bytes,
// the content is moved.
func endRow(dst []byte, start int) []byte {
	n := len(dst) - start - 1
	if n < 0x80 {
		dst[start] = byte(n)
		return dst
	}
	var length [binary.MaxVarintLen64]byte
	size := binary.PutUvarint(length[:], uint64(n))
	dst = append(dst, length[1:size]...)
	copy(dst[start+size:], dst[start+1:])
	copy(dst[start:], length[:size])
	return dst
}

func appendValue(dst []byte, v any, depth int) ([]byte, error) {
	if depth > maxDepth {
		return dst, &ValueError{Type: fmt.Sprintf("%T", v), Reason: fmt.Sprintf("nested deeper than %d", maxDepth)}
	}
	switch v := v.(type) {
	case nil:
		return append(dst, tagNil), nil
	case string:
		return appendText(append(dst, tagString), v), nil
	case int:
		return binary.AppendVarint(append(dst, tagInt), int64(v)), nil
	case int64:
		return binary.AppendVarint(append(dst, tagInt64), v), nil
	case float64:
		return binary.LittleEndian.AppendUint64(append(dst, tagFloat64), math.Float64bits(v)), nil
	case bool:
		if v {
			return append(dst, tagTrue), nil
		}
		return append(dst, tagFalse), nil
	case json.Number:
		if !jsontext.IsNumber(string(v)) && !json.Valid([]byte(v)) {
			return dst, &ValueError{Type: string(v), Reason: "not a number"}
		}
		return appendText(append(dst, tagNumber), string(v)), nil
	case []byte:
		return appendText(append(dst, tagBytes), v), nil
	case []any:
		return appendList(dst, v, depth)
	case map[string]any:
		return appendMap(dst, v, depth)
	}
	return appendRare(dst, v)
}

func appendText[T string | []byte](dst []byte, text T) []byte {
	if len(text) < 0x80 {
		return append(append(dst, byte(len(text))), text...)
	}
	return append(binary.AppendUvarint(dst, uint64(len(text))), text...)
}

func appendList(dst []byte, list []any, depth int) ([]byte, error) {
	dst = binary.AppendUvarint(append(dst, tagList), uint64(len(list)))
	for i, v := range list {
		var err error
		if dst, err = appendValue(dst, v, depth+1); err != nil {
			return dst, below(err, fmt.Sprintf("[%d]", i))
		}
	}
	return dst, nil
}

func appendMap(dst []byte, m map[string]any, depth int) ([]byte, error) {
	dst = binary.AppendUvarint(append(dst, tagMap), uint64(len(m)))
	for _, k := range slices.Sorted(maps.Keys(m)) {
		dst = appendText(dst, k)
		var err error
		if dst, err = appendValue(dst, m[k], depth+1); err != nil {
			return dst, below(err, pathKey(k))
		}
	}
	return dst, nil
}

// below adds the part of a list or map to the path of the value that can't be packed.
func below(err error, part string) error {
	var bad *ValueError
	if errors.As(err, &bad) {
		bad.Path = part + bad.Path
	}
	return err
}

func appendRare(dst []byte, v any) ([]byte, error) {
	switch v := v.(type) {
	case int8:
		return binary.AppendVarint(append(dst, tagInt8), int64(v)), nil
	case int16:
		return binary.AppendVarint(append(dst, tagInt16), int64(v)), nil
	case int32:
		return binary.AppendVarint(append(dst, tagInt32), int64(v)), nil
	case uint:
		return binary.AppendUvarint(append(dst, tagUint), uint64(v)), nil
	case uint8:
		return binary.AppendUvarint(append(dst, tagUint8), uint64(v)), nil
	case uint16:
		return binary.AppendUvarint(append(dst, tagUint16), uint64(v)), nil
	case uint32:
		return binary.AppendUvarint(append(dst, tagUint32), uint64(v)), nil
	case uint64:
		return binary.AppendUvarint(append(dst, tagUint64), v), nil
	case float32:
		return binary.LittleEndian.AppendUint32(append(dst, tagFloat32), math.Float32bits(v)), nil
	}
	text, err := json.Marshal(v)
	if err != nil {
		return dst, &ValueError{Type: fmt.Sprintf("%T", v), Reason: err.Error()}
	}
	return appendText(append(dst, tagJSON), text), nil
}

// KeepsTypes returns a *ValueError for the first value that Values would give back with another type, because it is packed as JSON.
func KeepsTypes(values []any) error {
	for _, v := range values {
		var err error
		switch v := v.(type) {
		case nil, string, int, int64, float64, bool, json.Number, []byte, int8, int16, int32, uint, uint8, uint16, uint32, uint64, float32:
		case []any:
			err = KeepsTypes(v)
		case map[string]any:
			err = KeepsTypes(slices.Collect(maps.Values(v)))
		default:
			err = &ValueError{Type: fmt.Sprintf("%T", v), Reason: "it would come back with another type"}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// pathKey formats a key of a map as part of a path.
func pathKey(key string) string {
	for _, c := range key {
		if c != '_' && (c < '0' || c > '9') && (c|0x20 < 'a' || c|0x20 > 'z') {
			return "[" + strconv.Quote(key) + "]"
		}
	}
	return "." + key
}
