package codec

import (
	"bytes"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"unicode/utf8"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// errNotText is the error for a string that JSON would change.
var errNotText = errors.New("a string is not UTF-8, so JSON can't hold it: emit it as a binary value, or write it with format text")

// AppendValue appends one value instead of a tuple, for example the key of a message. The format must be text, bytes, json or one with schemas. After an
// error, the result is not valid. The context only ends the wait for a schema registry.
func (e *Encoder) AppendValue(ctx context.Context, dst []byte, value any) ([]byte, error) {
	switch e.format {
	case "text", "bytes":
		return e.appendRaw(dst, value)
	case "json":
		return appendJSON(dst, value)
	case formatAvro, formatProtobuf, formatJSONSchema:
		return e.schemas.append(ctx, dst, value)
	}
	return nil, fmt.Errorf("format %s can't encode a single value", e.format)
}

// appendOnly is the line.Format of the formats text and bytes.
func (e *Encoder) appendOnly(dst []byte, t *gstorm.Tuple, fields []string) ([]byte, error) {
	values, err := chosen(t, fields)
	if err != nil {
		return nil, err
	}
	if len(values) != 1 {
		return nil, fmt.Errorf("format %s has one value, but the tuple has %d: choose a field with the option fields", e.format, len(values))
	}
	return e.appendRaw(dst, values[0])
}

// chosen returns the values of some fields; without fields, all. Unlike with line.Named, values need no name.
func chosen(t *gstorm.Tuple, fields []string) ([]any, error) {
	if len(fields) == 0 {
		values, err := t.Decode()
		return packed.PortableValues(values), err
	}
	_, values, err := line.Named(t, fields)
	return values, err
}

// appendRaw appends a value in the format text or bytes.
func (e *Encoder) appendRaw(dst []byte, value any) ([]byte, error) {
	switch value := value.(type) {
	case []byte:
		return append(dst, value...), nil
	case string:
		if e.format == "text" {
			return append(dst, value...), nil
		}
		dst, err := base64.StdEncoding.Strict().AppendDecode(dst, []byte(value))
		if err != nil {
			return nil, fmt.Errorf("format bytes takes a string only in base64; format text writes it as it is: %w", err)
		}
		return dst, nil
	}
	if e.format == "bytes" {
		return nil, fmt.Errorf("format bytes needs a binary value or a string in base64, not %.40v", value)
	}
	return appendJSON(dst, value)
}

func appendJSON(dst []byte, value any) ([]byte, error) {
	dst, err := line.AppendJSON(dst, value) // first, because it refuses values with cycles
	if err == nil && hasInvalidText(value) {
		return nil, errNotText
	}
	return dst, err
}

// checkingText returns a format of JSON that refuses strings that are not UTF-8, instead of changing them.
func checkingText(format line.Format) line.Format {
	return func(dst []byte, t *gstorm.Tuple, fields []string) ([]byte, error) {
		encoded, err := format(dst, t, fields)
		if err != nil || !hasReplacement(encoded[len(dst):]) {
			return encoded, err
		}
		values, err := chosen(t, fields)
		if err == nil && hasInvalidText(values) {
			err = errNotText
		}
		return encoded, err
	}
}

// hasReplacement reports whether JSON has what the encoders write for an invalid byte: U+FFFD, which only some of them escape.
func hasReplacement(text []byte) bool {
	return bytes.Contains(text, []byte(`\ufffd`)) || bytes.Contains(text, []byte("\ufffd"))
}

// hasInvalidText reports whether a value has a string that is not UTF-8.
func hasInvalidText(value any) bool {
	switch value := value.(type) {
	case string:
		return !utf8.ValidString(value)
	case []string:
		return slices.ContainsFunc(value, func(s string) bool { return !utf8.ValidString(s) })
	case []any:
		return slices.ContainsFunc(value, hasInvalidText)
	case map[string]any:
		for name, inner := range value {
			if !utf8.ValidString(name) || hasInvalidText(inner) {
				return true
			}
		}
	}
	return false
}
