package tap

import (
	"bytes"
	"encoding/json"
	"fmt"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// Text returns values as a JSON array. A value that JSON cannot express appears as a string: NaN and the infinities by name,
// others by type.
func Text(values gstorm.Values) []byte {
	text := []byte{'['}
	for i, v := range values {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(text, textOf(v)...)
	}
	return append(text, ']')
}

func textOf(v any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if e.Encode(v) == nil {
		return bytes.TrimSuffix(b.Bytes(), []byte{'\n'})
	}
	instead := fmt.Sprintf("%T", v)
	switch v.(type) {
	case float64, float32:
		instead = fmt.Sprint(v)
	}
	return textOf(instead)
}

// Show returns the values of a tuple as a tap shows them, and the number of those that are left out. JSON text is shown as the
// component wrote it.
func Show(t *gstorm.Tuple, fields gstorm.Fields) (shown []stats.TapValue, more int, err error) {
	text := t.JSON
	if text == nil {
		values, err := t.Decode()
		if err != nil {
			return nil, 0, err
		}
		text = Text(values)
	}
	return stats.ShowValues(text, fields)
}
