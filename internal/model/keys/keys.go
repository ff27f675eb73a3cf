// Package keys defines when the keys of two tuples are equal, for all keyed operators. A key is a JSON array in the canonical
// form of state.Key: two keys have the same text exactly if a fields grouping treats their values as equal. Numbers are compared
// by their exact values, never as float64.
package keys

import (
	"encoding/json"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/badtuple"
	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
	"github.com/gstorm/gstorm/state"
)

// Reader reads the keys of tuples. One goroutine at a time uses it.
type Reader struct {
	// Fields are the fields of the key, in order.
	Fields []string
	text   []byte
}

// Read returns the key of a tuple. It is valid until the next call, and as long as the tuple. The error names a field that is
// missing, or whose value has no JSON form.
func (r *Reader) Read(t *gstorm.Tuple) ([]byte, error) {
	if t.Values == nil && len(t.Source.Fields) == 1 && len(r.Fields) == 1 && r.Fields[0] == t.Source.Fields[0] && isOneString(t.JSON) {
		return t.JSON, nil
	}
	text := append(r.text[:0], '[')
	for i, name := range r.Fields {
		if i > 0 {
			text = append(text, ',')
		}
		if plain, is := plainText(t, name); is {
			text = append(append(append(text, '"'), plain...), '"')
			continue
		}
		value, err := t.Value(name)
		if err != nil {
			return nil, badtuple.Mark(err)
		}
		if text, err = appendValue(text, value); err != nil {
			return nil, badtuple.Mark(fmt.Errorf("the value of %s can't be a key: %w", name, err))
		}
	}
	r.text = append(text, ']')
	return r.text, nil
}

// OfTexts is Read for the strings that are the values of a key. arePlain is false if one of them needs escapes; then the caller has to use Read.
func (r *Reader) OfTexts(texts [][]byte) (key []byte, arePlain bool) {
	key = append(r.text[:0], '[')
	for i, text := range texts {
		if jsontext.Plain(text) != len(text) {
			return nil, false
		}
		if i > 0 {
			key = append(key, ',')
		}
		key = append(append(append(key, '"'), text...), '"')
	}
	r.text = append(key, ']')
	return r.text, true
}

// plainText returns a field of a packed tuple without decoding it, if it is a string that needs no escapes.
func plainText(t *gstorm.Tuple, field string) (text []byte, ok bool) {
	if t.Packed == nil || t.Values != nil {
		return nil, false
	}
	if place := t.Source.Fields.Index(field); place >= 0 {
		text, ok = packed.String(t.Packed, place)
	}
	return text, ok && jsontext.Plain(text) == len(text)
}

// Append appends the key that consists of some values to dst.
func Append(dst []byte, values []any) (_ []byte, err error) {
	dst = append(dst, '[')
	for i, value := range values {
		if i > 0 {
			dst = append(dst, ',')
		}
		if dst, err = appendValue(dst, value); err != nil {
			return nil, err
		}
	}
	return append(dst, ']'), nil
}

// longInteger matches the canonical form of an integer that has more digits than a float keeps.
var longInteger = regexp.MustCompile(`^(-?[0-9]{16,})e([0-9]{1,2})$`)

// Output returns a decoded value of a key as a tuple should have it. The canonical form of a very long integer has an exponent,
// with which most languages would read it as a float.
func Output(value any) any {
	if n, is := value.(json.Number); is && len(n) > 16 {
		if parts := longInteger.FindStringSubmatch(string(n)); parts != nil {
			zeros, _ := strconv.Atoi(parts[2]) // they are digits
			return json.Number(parts[1] + strings.Repeat("0", zeros))
		}
	}
	return value
}

// appendValue appends one value of a key. Plain strings and integers, which most keys are, need no encoder.
func appendValue(dst []byte, value any) ([]byte, error) {
	switch value := value.(type) {
	case string:
		if jsontext.Plain(value) == len(value) {
			return append(append(append(dst, '"'), value...), '"'), nil
		}
	case int:
		return strconv.AppendInt(dst, int64(value), 10), nil
	case int64:
		return strconv.AppendInt(dst, value, 10), nil
	case json.Number:
		if n, err := value.Int64(); err == nil {
			return strconv.AppendInt(dst, n, 10), nil
		}
	}
	text, err := multilang.AppendValues(nil, []any{packed.Portable(value)})
	if err == nil {
		text, err = state.Key(nil, text)
	}
	if err != nil {
		return nil, err
	}
	return append(dst, text[1:len(text)-1]...), nil
}

// isOneString reports whether a JSON array has one string, in its canonical form.
func isOneString(list []byte) bool {
	return len(list) >= len(`[""]`) && string(list[:2]) == `["` && string(list[2+jsontext.Plain(list[2:]):]) == `"]`
}
