package join

import (
	"encoding/json"
	"fmt"
	"strconv"

	"github.com/gstorm/gstorm/stream/saved"
)

// Conversion makes the stored values of the built-in bolt join those of a join whose sides have other names or fields.
type Conversion struct {
	Keys int     // number of fields in the option on
	From [][]int // for each field of each side, its place in the stored tuples; -1: it is null
}

// Convert calls put with the value that replaces a stored one.
func (c Conversion) Convert(key string, value json.RawMessage, put func(key string, value json.RawMessage)) error {
	if key == "[]" {
		var at savedTime
		if err := json.Unmarshal(value, &at); err != nil {
			return err
		}
		converted := fmt.Appendf(nil, `{"time":%d`, at.Time)
		if at.Ending != nil {
			converted = fmt.Appendf(converted, `,"ending":%d`, *at.Ending)
		}
		if at.Joined > 0 {
			converted = fmt.Appendf(converted, `,"joined":%d`, at.Joined)
		}
		put(key, append(converted, '}'))
		return nil
	}
	var name, values []json.RawMessage
	if json.Unmarshal([]byte(key), &name) != nil || json.Unmarshal(value, &values) != nil || len(name) <= c.Keys {
		return saved.ErrMalformed
	}
	side, err := strconv.Atoi(string(name[c.Keys]))
	if err != nil || side < 0 || side >= len(c.From) {
		return saved.ErrMalformed
	}
	put(key, saved.List(saved.Pick(values, c.From[side])))
	return nil
}
