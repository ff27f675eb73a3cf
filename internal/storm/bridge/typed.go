package bridge

import (
	"encoding/json"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// appendTyped appends the values of a tuple, which are JSON text, with the Go types that they had before Storm.
func appendTyped(dst, text []byte) []byte {
	t := gstorm.Tuple{Source: &gstorm.Source{}, JSON: text}
	values, err := t.Decode()
	if err == nil {
		var row []byte
		if row, err = packed.AppendValues(dst, typed([]any(values)).([]any)); err == nil {
			return row
		}
	}
	return packed.AppendText(dst, text)
}

// typed returns a value of JSON with int64 and float64 for numbers. Whole floats were written with a point.
func typed(value any) any {
	switch v := value.(type) {
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		if f, err := v.Float64(); err == nil && strings.ContainsAny(v.String(), ".eE") {
			return f
		}
	case []any:
		for i := range v {
			v[i] = typed(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = typed(v[name])
		}
	}
	return value
}
