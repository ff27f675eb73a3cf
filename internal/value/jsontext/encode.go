package jsontext

import (
	"encoding/json"
	"math"
	"strconv"
	"unicode/utf8"
)

// AppendScalar appends the usual values that are no lists or maps as encoding/json does without its escapes for HTML. For others, and for
// those that have no JSON form, ok is false and dst is returned unchanged.
func AppendScalar(dst []byte, value any) (_ []byte, ok bool) {
	switch v := value.(type) {
	case string:
		return AppendString(dst, v), true
	case int64:
		return strconv.AppendInt(dst, v, 10), true
	case int:
		return strconv.AppendInt(dst, int64(v), 10), true
	case nil:
		return append(dst, "null"...), true
	case bool:
		return strconv.AppendBool(dst, v), true
	case json.Number:
		if IsNumber(string(v)) {
			return append(dst, v...), true
		}
	case float64:
		if size := math.Abs(v); size == 0 || size >= 1e-6 && size < 1e21 { // others have an exponent
			return strconv.AppendFloat(dst, v, 'f', -1, 64), true
		}
	}
	return dst, false
}

// AppendString appends a string as AppendScalar does. A byte that is not UTF-8 becomes the escape of U+FFFD.
func AppendString(dst []byte, text string) []byte {
	const hex, escaped, letters = "0123456789abcdef", "\"\\\b\f\n\r\t", `"\bfnrt`
	dst = append(dst, '"')
next:
	for {
		n := Plain(text)
		if dst, text = append(dst, text[:n]...), text[n:]; text == "" {
			return append(dst, '"')
		}
		r, size := utf8.DecodeRuneInString(text)
		character := text[:size]
		if text = text[size:]; size > 1 && r != '\u2028' && r != '\u2029' {
			dst = append(dst, character...)
			continue
		}
		for i := range len(escaped) {
			if r == rune(escaped[i]) {
				dst = append(dst, '\\', letters[i])
				continue next
			}
		}
		dst = append(dst, '\\', 'u', hex[r>>12], hex[r>>8&15], hex[r>>4&15], hex[r&15])
	}
}
