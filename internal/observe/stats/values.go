package stats

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode/utf8"
)

// Limits for ShowValues in bytes: for one value, for all values of a tuple, and what each value counts in addition to its text.
const (
	MostOfValue = 4 << 10
	MostOfTuple = 64 << 10
	AroundValue = 32
)

// ShowValues returns values in the form for people, and how many were left out. text is a JSON array. The texts of the values are
// not changed.
func ShowValues(text []byte, fields []string) (shown []TapValue, more int, err error) {
	var values []json.RawMessage
	if err := json.Unmarshal(text, &values); err != nil {
		return nil, 0, err
	}
	shown = make([]TapValue, 0, min(len(values), MostOfTuple/AroundValue))
	left := MostOfTuple
	for i, value := range values {
		v := TapValue{Field: fmt.Sprintf("value %d", i+1)}
		if i < len(fields) {
			v.Field = fields[i]
		}
		if left -= AroundValue + len(v.Field); left < 0 {
			return shown, len(values) - i, nil
		}
		v.JSON = Beginning(value, min(left, MostOfValue))
		if left -= len(v.JSON); len(v.JSON) < len(value) {
			v.Bytes = len(value)
		}
		shown = append(shown, v)
	}
	return shown, 0, nil
}

// Beginning returns the beginning of a text, at most the given number of bytes.
func Beginning(text []byte, most int) string {
	if len(text) > most {
		for most > 0 && !utf8.RuneStart(text[most]) {
			most--
		}
		text = text[:most]
	}
	return strings.ToValidUTF8(string(text), "\uFFFD")
}
