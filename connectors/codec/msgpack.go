package codec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/vmihailenco/msgpack/v5"
	"github.com/vmihailenco/msgpack/v5/msgpcode"

	"github.com/gstorm/gstorm/connectors/internal/convert"
	"github.com/gstorm/gstorm/connectors/line"
	sqlvalue "github.com/gstorm/gstorm/internal/sql/value"
)

// decodeMsgpack returns the rows of a message in MessagePack, which can have several values.
func decodeMsgpack(message []byte, fields []string) ([][]any, error) {
	text := bytes.NewReader(message)
	d := msgpack.NewDecoder(text)
	var all [][]any
	for text.Len() > 0 {
		at := len(message) - text.Len()
		value, err := unpack(d, text, 0)
		if err != nil {
			return nil, fmt.Errorf("the value at byte %d is not MessagePack: %w", at+1, err)
		}
		rows, err := records(value, fields)
		if err != nil {
			return nil, err
		}
		all = slices.Concat(all, rows)
	}
	return all, nil
}

// unpack decodes a value. It doesn't use the library's own function for that, because deep nesting would exhaust the stack.
func unpack(d *msgpack.Decoder, text *bytes.Reader, depth int) (any, error) {
	if depth > line.Deepest {
		return nil, errDeep
	}
	code, err := d.PeekCode()
	if err != nil {
		return nil, err
	}
	switch {
	case msgpcode.IsFixedArray(code), code == msgpcode.Array16, code == msgpcode.Array32:
		size, err := d.DecodeArrayLen()
		var list []any // without the size, because it may be wrong
		for range size {
			value, err := unpack(d, text, depth+1)
			if err != nil {
				return nil, err
			}
			list = append(list, value)
		}
		return list, err
	case msgpcode.IsFixedMap(code), code == msgpcode.Map16, code == msgpcode.Map32:
		size, err := d.DecodeMapLen()
		object := map[string]any{}
		for range size {
			key, err := unpack(d, text, depth+1)
			if err != nil {
				return nil, err
			}
			if object[fmt.Sprint(key)], err = unpack(d, text, depth+1); err != nil {
				return nil, err
			}
		}
		return object, err
	case msgpcode.IsBin(code): // old programs write text so
		data, err := d.DecodeBytes()
		if utf8.Valid(data) {
			return string(data), err
		}
		return data, err
	}
	value, err := d.DecodeInterfaceLoose()
	if err != nil {
		return nil, err
	}
	if n, ok := value.(uint64); ok && n <= math.MaxInt64 { // so that all numbers of a field have the same type
		return int64(n), nil
	}
	return plain(value, depth)
}

// appendMsgpack appends an object in MessagePack. It has no decimals, so a number that a float would round is a string.
func appendMsgpack(message []byte, object map[string]any) ([]byte, error) {
	text := bytes.NewBuffer(message)
	e := msgpack.NewEncoder(text)
	e.SetSortMapKeys(true)
	e.UseCompactInts(true)
	if err := e.Encode(numbers(object)); err != nil {
		return nil, fmt.Errorf("a value can't be encoded as MessagePack: %w", err)
	}
	return text.Bytes(), nil
}

// isRounded reports whether a float lacks digits of a number that are not the noise of a quotient.
func isRounded(d *sqlvalue.Decimal, f float64) bool {
	if math.IsInf(f, 0) {
		return true
	}
	return sqlvalue.ToDecimal(f).Cmp(d) != 0 && !convert.IsQuotient(d)
}

// numbers replaces the numbers of JSON in a value by those of Go, which have a type in MessagePack.
func numbers(value any) any {
	switch value := value.(type) {
	case json.Number:
		if n, err := value.Int64(); err == nil {
			return n
		}
		if n, err := strconv.ParseUint(value.String(), 10, 64); err == nil {
			return n
		}
		f, _ := value.Float64() // the nearest one
		if d, ok := convert.Decimal(value); ok && isRounded(d, f) {
			return value.String()
		}
		return f
	case []any:
		list := make([]any, len(value))
		for i := range value {
			list[i] = numbers(value[i])
		}
		return list
	case map[string]any:
		object := make(map[string]any, len(value))
		for name := range value {
			object[name] = numbers(value[name])
		}
		return object
	}
	return value
}
