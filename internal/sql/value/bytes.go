package value

import (
	"encoding/base64"
	"encoding/hex"
	"strings"
)

// BytesKey is the only key of the object that is a value of the type BYTES. Its member is the bytes in base64.
const BytesKey = "__b64"

// Bytes converts a value of a tuple to the type BYTES, or fails. It takes bytes, their object, its JSON text as in a cell of CSV, base64,
// and the hexadecimal digits after \x that databases send.
func Bytes(v any) any {
	text, _ := v.(string)
	if digits, isHex := strings.CutPrefix(text, `\x`); isHex {
		if decoded, err := hex.DecodeString(digits); err == nil {
			v = decoded
		}
	} else if strings.HasPrefix(text, `{"`+BytesKey) {
		if parsed, ok := ParseJSON(text); ok {
			v = parsed
		}
	}
	if object, is := v.(map[string]any); is && len(object) == 1 && object[BytesKey] != nil {
		v = object[BytesKey]
	}
	switch given := v.(type) {
	case []byte:
		return map[string]any{BytesKey: base64.StdEncoding.EncodeToString(given)}
	case string:
		if _, err := base64.StdEncoding.DecodeString(given); err == nil {
			return map[string]any{BytesKey: given}
		}
	}
	Fail("%s is neither bytes nor a string in base64", Show(Import(v)))
	return nil
}

// ImportAs is Import for a column of a type. Bytes become a string, unless the type is BYTES.
func ImportAs(v any, to *Type) any {
	if _, is := v.([]byte); is && to.Binary {
		return Bytes(v)
	}
	return Import(v)
}
