package line

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// pick returns the values of some keys of an object, or without keys the whole value. ok is false if parse has to tell what is wrong.
func pick(text string, p *jsontext.Picker) (values []any, ok bool) {
	if len(p.Keys) > 0 {
		return p.Pick(text, Deepest)
	}
	value, ok := jsontext.Decode(text, Deepest)
	return []any{value}, ok
}

// own returns a part of a text. If the text is long, the part is a copy, because a component that keeps it would keep the whole text in
// memory.
func own(part, text string) string {
	if len(text) <= box.ShortRow {
		return part
	}
	return strings.Clone(part)
}

// decode returns the value of a text in JSON.
func decode(text string) (any, error) {
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	var value any
	if err := d.Decode(&value); err != nil {
		return nil, fmt.Errorf("it is not JSON: %w%s", err, hint(text, err))
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return nil, errors.New("it is not JSON: text follows the value")
	}
	if nested(value, 0) > Deepest {
		return nil, fmt.Errorf("it is nested deeper than %d levels, the limit for tuples", Deepest)
	}
	return value, nil
}

// Deepest is the maximum nesting of a value. It is a little less than in a tuple, because an emit that fails would be
// repeated for ever.
const Deepest = 990

// nested returns how deep a value is nested.
func nested(v any, depth int) int {
	most := depth
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			most = max(most, nested(item, depth+1))
		}
	case map[string]any:
		for _, item := range v {
			most = max(most, nested(item, depth+1))
		}
	}
	return most
}

var noNumber = regexp.MustCompile(`^(?i:nan|inf|infinity)\b`)

// shortestHole is the least number of NUL bytes that are a hole in a file. The header of a schema registry's message has at most five.
const shortestHole = 8

// holeHint returns advice if a line begins with a hole; otherwise "".
func holeHint(text string) string {
	if len(text)-len(strings.TrimLeft(text, "\x00")) < shortestHole {
		return ""
	}
	return "; it begins with NUL bytes, as after a power cut, or when a log is rotated by copytruncate and its writer does not append: then write it with >> instead of >"
}

// hint returns advice about NUL bytes, and about numbers that many programs write, but JSON does not have.
func hint(text string, err error) string {
	if hole := holeHint(text); hole != "" {
		return hole
	}
	var wrong *json.SyntaxError
	if !errors.As(err, &wrong) || wrong.Offset < 1 || wrong.Offset > int64(len(text)) {
		return ""
	}
	if noNumber.MatchString(text[wrong.Offset-1:]) {
		return "; JSON has no NaN and no infinity: write null"
	}
	return ""
}
