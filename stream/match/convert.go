package match

import (
	"bytes"
	"encoding/json"
)

// Convert calls put with a stored value of the built-in bolt match for a bolt with the same pattern, whose sides or key fields may have other names.
func Convert(key string, value json.RawMessage, put func(key string, value json.RawMessage)) error {
	var head struct{ Layout json.RawMessage }
	if err := json.Unmarshal(value, &head); err != nil {
		return err
	}
	if head.Layout != nil {
		value = bytes.Replace(value, head.Layout, []byte(`""`), 1) // it is the first member
	}
	put(key, value)
	return nil
}
