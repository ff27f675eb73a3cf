package saved

import (
	"encoding/json"
	"unicode/utf8"
)

// Exact reports whether ValueOf returns a value as AppendValue was given it. Other values must not spill, because their type would change during a run.
func Exact(v any) bool {
	switch v := v.(type) {
	case nil, bool, string, []byte, int, int8, int16, int32, int64, uint, uint8, uint16, uint32, uint64, float32, float64:
		return true
	case json.Number:
		return isNumber(v)
	case []any:
		for _, element := range v {
			if !Exact(element) {
				return false
			}
		}
		return true
	case map[string]any:
		for name, member := range v {
			if !Exact(member) || !utf8.ValidString(name) {
				return false
			}
		}
		return true
	}
	return false
}

// Size estimates the bytes of memory that a value points to. Of a long list it measures some elements.
func Size(v any) (size int) {
	switch v := v.(type) {
	case nil, bool:
		return 0
	case string:
		return 20 + len(v)
	case json.Number:
		return 20 + len(v)
	case []byte:
		return 24 + len(v)
	case []any:
		return 24 + ListSize(v)
	case map[string]any:
		for name, member := range v {
			size += len(name) + Size(member)
		}
		return size + max(336, 56*len(v))
	}
	return 8
}

// ListSize is Size for the elements of a list.
func ListSize(list []any) (size int) {
	step := len(list)/32 + 1
	for i := 0; i < len(list); i += step {
		size += Size(list[i]) * step
	}
	return size + 16*cap(list)
}
