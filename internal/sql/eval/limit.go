package eval

import (
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/sql/value"
)

// longest limits the bytes of each value that a function builds. Shared parts count each time, because encodings repeat them. Only tests change it.
var longest = 64 << 20

const (
	// elementSize is what an element of an array counts besides its content, and memberSize a member of a map.
	elementSize, memberSize = 16, 48
	// longestFolded limits the constants that a plan keeps. Larger ones are computed for each row.
	longestFolded = 256 << 10
	// longestPattern limits patterns, paths and formats, whose compiled form is a hundred times as large.
	longestPattern = 1 << 20
)

// fits fails if a value of a size must not be built.
func fits(size int) {
	if size > longest {
		value.Fail("the result would be longer than %d MB", longest>>20)
	}
}

// limit is fits for a repeated text.
func limit(times int64, text string) { fits(int(min(max(times, 0), int64(longest)+1)) * len(text)) }

// sizeOf returns about how many bytes a value has. It stops counting above longest.
func sizeOf(v any) int { return measure(v, func(text string) int { return len(text) }) }

func measure(v any, ofText func(string) int) (size int) {
	switch v := v.(type) {
	case string:
		return ofText(v)
	case *value.Decimal:
		return int(v.NumDigits()) + int(max(v.Exponent, -v.Exponent))
	case []any:
		for i := 0; i < len(v) && size <= longest; i++ {
			size += elementSize + measure(v[i], ofText)
		}
	case map[string]any:
		for name, member := range v {
			size += memberSize + ofText(name) + measure(member, ofText)
			if size > longest {
				break
			}
		}
	}
	return size
}

// budget counts the parts of a value while they are computed.
type budget int

// take returns a part, and fails if the parts so far are too large.
func (b *budget) take(v any) any {
	*b += budget(elementSize + sizeOf(v))
	fits(int(*b))
	return v
}

// collect is All for the elements of one value.
func collect(list []Func, row value.Row) []any {
	var size budget
	values := make([]any, len(list))
	for i, f := range list {
		values[i] = size.take(f(row))
	}
	return values
}

// quotedSize returns the length of a string in JSON.
func quotedSize(text string) int {
	size := len(text) + len(`""`)
	for _, r := range text {
		switch {
		case r == '"', r == '\\', r == '\n':
			size++
		case r < ' ', r == '\u2028', r == '\u2029', r == utf8.RuneError:
			size += len("u0000")
		}
	}
	return size
}

// jsonOf is value.JSON within the limit.
func jsonOf(v any) string {
	fits(measure(v, quotedSize))
	return value.JSON(v)
}

// textOf is value.String within the limit.
func textOf(v any) string {
	switch v := v.(type) {
	case string:
		return v
	case []any, map[string]any:
		return jsonOf(v)
	}
	return value.String(v)
}

// parseJSON is value.ParseJSON within the limit.
func parseJSON(text string) (_ any, ok bool) {
	fitsParsed(text)
	return value.ParseJSON(text)
}

// fitsParsed is fits for the value of a text of JSON or of an array.
func fitsParsed(text string) {
	if len(text) < longest/memberSize {
		return
	}
	size, quoted := 0, false
	for i := 0; i < len(text) && size <= longest; i++ {
		switch c := text[i]; {
		case c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case !quoted && (c == ',' || c == '['):
			size += elementSize
		case !quoted && (c == ':' || c == '{'):
			size += memberSize - elementSize
		}
		size++
	}
	fits(size)
}

// castWithin is value.Cast within the limit, for strings and collections. It also reads PostgreSQL's text of an array.
func castWithin(v any, to *value.Type) any {
	text, isText := v.(string)
	if to.Kind == value.Text && !isText && v != nil {
		return textOf(v)
	}
	if to.Kind == value.Array && isText {
		fitsParsed(text)
		if list, ok := value.ParseArray(text); ok {
			v = list
		}
	}
	if to.Kind >= value.Array {
		fits(castSize(v, *to))
	}
	return value.Cast(v, to)
}

// castSize is sizeOf for the result of a cast, in which strings are parsed and each ROW has all fields.
func castSize(v any, to value.Type) (size int) {
	if text, is := v.(string); is && to.Kind >= value.Array {
		v, _ = parseJSON(text) // the cast reports an invalid one
	}
	list, _ := v.([]any)
	members, _ := v.(map[string]any)
	switch to.Kind {
	case value.Array:
		for _, element := range list {
			size += elementSize + castSize(element, to.Inner())
			fits(size)
		}
	case value.Map:
		for name, member := range members {
			size += memberSize + len(name) + castSize(member, to.Inner())
			fits(size)
		}
	case value.Struct:
		for _, f := range to.Fields {
			size += memberSize + len(f.Name) + castSize(members[f.Name], f.Type)
		}
	default:
		size = sizeOf(v) + to.Scale
	}
	return size
}
