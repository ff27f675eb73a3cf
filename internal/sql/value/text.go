package value

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"time"
)

// String returns a value that is not null as CAST AS STRING does.
func String(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case bool:
		return strconv.FormatBool(v)
	case int64:
		return strconv.FormatInt(v, 10)
	case *Decimal:
		return printable(v).Text('f')
	case float64:
		if size := math.Abs(v); size != 0 && (size < 1e-4 || size >= 1e16) {
			return strconv.FormatFloat(v, 'e', -1, 64)
		} else if v == math.Trunc(v) {
			return strconv.FormatFloat(v, 'f', 1, 64)
		}
		return strconv.FormatFloat(v, 'f', -1, 64)
	case Date:
		return ToTimestamp(v).Time().Format(time.DateOnly)
	case Timestamp:
		return v.Time().Format("2006-01-02 15:04:05.999999")
	case Clock:
		return Timestamp(v).Time().Format("15:04:05.999999")
	case Interval:
		seconds := v.seconds() + " seconds"
		if v.Months == 0 {
			return seconds
		}
		return strings.TrimSuffix(fmt.Sprintf("%d months %s", v.Months, seconds), " 0 seconds")
	}
	return JSON(v)
}

// Show returns a value for a message.
func Show(v any) string {
	if v == nil {
		return "NULL"
	}
	text := String(v)
	if short := fmt.Sprintf("%.80s", text); short != text {
		text = short + "..."
	}
	if KindOf(v) >= Text && KindOf(v) < Array {
		return "'" + text + "'"
	}
	return text
}

// JSON returns a value as JSON text.
func JSON(v any) string {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(Export(v)) // all values have a JSON form
	return strings.TrimSuffix(text.String(), "\n")
}

// ParseJSON returns the value of a JSON text.
func ParseJSON(text string) (_ any, ok bool) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	var v any
	if d.Decode(&v) != nil {
		return nil, false
	}
	if _, err := d.Token(); err != io.EOF {
		return nil, false
	}
	return Import(v), true
}

// Import converts a value of a tuple. Numbers that are written with a point are exact.
func Import(v any) any {
	switch given := v.(type) {
	case nil, bool, int64, string:
		return v
	case int:
		return int64(given)
	case float64:
		return Finite(given)
	case json.Number:
		if n, ok := ParseNumber(string(given)); ok {
			return n
		}
		return Number(string(given))
	case []byte:
		return string(given)
	case []any:
		return each(given, Import)
	case map[string]any:
		return members(given, Import)
	}
	text, err := json.Marshal(v)
	if err != nil {
		Fail("a value of the type %T has no JSON form", v)
	}
	v, _ = ParseJSON(string(text))
	return v
}

// Export converts a value for a tuple. Times become strings of ISO 8601.
func Export(v any) any {
	switch v := v.(type) {
	case nil, int64, string:
	case *Decimal:
		return json.Number(printable(v).Text('f'))
	case Timestamp:
		return v.Time().Format(time.RFC3339Nano)
	case Date, Clock, Interval:
		return String(v)
	case []any:
		return each(v, Export)
	case map[string]any:
		return members(v, Export)
	}
	return v
}

func each(list []any, convert func(any) any) []any {
	converted := make([]any, len(list))
	for i, element := range list {
		converted[i] = convert(element)
	}
	return converted
}

func members(object map[string]any, convert func(any) any) map[string]any {
	converted := make(map[string]any, len(object))
	for name, member := range object {
		converted[name] = convert(member)
	}
	return converted
}
