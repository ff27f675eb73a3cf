package functions

import (
	"context"
	"encoding/json"

	"github.com/gstorm/gstorm"
)

// Text calls a function with a text, and returns the answer, both as in Storm.
func Text(ctx context.Context, caller Caller, function, arguments string) (string, error) {
	answer, err := textOf(ctx, caller, &Call{
		Function: function, Arguments: func(fields gstorm.Fields) (gstorm.Values, error) { return ReadText([]byte(arguments), fields) },
	})
	return string(answer), err
}

// textOf makes a call, and returns the answer as Storm does.
func textOf(ctx context.Context, caller Caller, c *Call) ([]byte, error) {
	var rows []Row
	c.Row = func(row Row) error {
		rows = append(rows, row)
		return nil
	}
	err := caller.Call(ctx, c)
	return StormText(rows), err
}

// AppendObject appends a row as a JSON object.
func AppendObject(dst []byte, r Row) []byte {
	dst = append(dst, '{')
	for i, value := range r.Values {
		if i > 0 {
			dst = append(dst, ", "...)
		}
		name, _ := json.Marshal(r.Fields[i]) // a text can always be encoded
		dst = append(append(append(dst, name...), ": "...), value...)
	}
	return append(dst, '}')
}

// StormText returns an answer as Storm's DRPC servers do, whose answers are texts: a single value as it is, everything else as a JSON array
// with an array for each tuple.
func StormText(rows []Row) []byte {
	if len(rows) == 1 && len(rows[0].Values) == 1 {
		value := rows[0].Values[0]
		var text string
		if value[0] == '"' && json.Unmarshal(value, &text) == nil {
			return []byte(text)
		}
		return value
	}
	text := []byte{'['}
	for i, r := range rows {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(text, '[')
		for k, value := range r.Values {
			if k > 0 {
				text = append(text, ',')
			}
			text = append(text, value...)
		}
		text = append(text, ']')
	}
	return append(text, ']')
}
