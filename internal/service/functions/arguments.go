package functions

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"slices"

	"github.com/gstorm/gstorm"
)

// isJSON reports whether the text of arguments is meant as a JSON object or array. Everything else is the value of a function's only field,
// as in Storm.
func isJSON(text []byte) bool {
	text = bytes.TrimLeft(text, " \t\r\n")
	return len(text) > 0 && (text[0] == '{' || text[0] == '[')
}

// MaxArguments is the maximum size of the arguments of a call, in bytes.
const MaxArguments = 10 << 20

// CheckSize returns an *Error if the arguments of a call are too long.
func CheckSize(bytes int) error {
	if bytes > MaxArguments {
		return Errorf(http.StatusRequestEntityTooLarge, "the arguments have %d bytes, the maximum is %d", bytes, MaxArguments)
	}
	return nil
}

// ReadText returns the values for the fields of a function as Storm's clients send them: the text is the value of the only field, whatever it
// is. For several fields it has to be JSON, see ReadArguments. The error is an *Error.
func ReadText(text []byte, fields gstorm.Fields) (gstorm.Values, error) {
	if len(fields) != 1 {
		return ReadArguments(text, fields)
	}
	return gstorm.Values{string(bytes.ToValidUTF8(text, []byte("\uFFFD")))}, nil
}

// ReadArguments returns the values for the fields of a function: those of a JSON object by their names, those of a JSON array in order. Any
// other text is the value of the only field. The error is an *Error.
func ReadArguments(text []byte, fields gstorm.Fields) (gstorm.Values, error) {
	if !isJSON(text) {
		if len(fields) != 1 {
			return nil, Errorf(http.StatusBadRequest, "the function has the fields %s: send them as a JSON object", fields)
		}
		return ReadText(text, fields)
	}
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	var arguments any
	err := d.Decode(&arguments)
	if err == nil {
		if _, more := d.Token(); !errors.Is(more, io.EOF) {
			err = errors.New("there is more behind the first JSON value")
		}
	}
	if err != nil {
		return nil, Errorf(http.StatusBadRequest, "the arguments are no valid JSON: %v", err)
	}
	if list, ok := arguments.([]any); ok {
		if len(list) != len(fields) {
			return nil, Errorf(http.StatusBadRequest, "the function has the fields %s, and got an array with %d values", fields, len(list))
		}
		return list, nil
	}
	named, _ := arguments.(map[string]any) // isJSON allows nothing else
	values := make(gstorm.Values, len(fields))
	for i, name := range fields {
		value, given := named[name]
		if !given {
			return nil, Errorf(http.StatusBadRequest, "the argument %q is missing (the function's fields: %s)", name, fields)
		}
		values[i] = value
		delete(named, name)
	}
	for _, name := range slices.Sorted(maps.Keys(named)) {
		return nil, Errorf(http.StatusBadRequest, "the function has no argument %q (its fields: %s)", name, fields)
	}
	return values, nil
}
