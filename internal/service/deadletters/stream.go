package deadletters

import (
	"encoding/json"
	"time"
)

// StreamFields returns the fields of the stream of the spout dead_letters.
func StreamFields() []string {
	return []string{"id", "component", "stream", "position", "error", "failures", "failed_at", "data"}
}

// StreamValues returns the letter's values for StreamFields. All are scalars, so that every sink can write them.
func (l *Letter) StreamValues() []any {
	var position any
	if text := l.Position(); text != "" {
		position = text
	}
	failedAt := l.Last.UTC().Truncate(time.Millisecond).Format(time.RFC3339Nano)
	return []any{l.ID, l.Component, l.Stream, position, l.Cause.Reason, int64(l.Failures), failedAt, l.object()}
}

// object returns the letter's values as a JSON object, in the order of their fields.
func (l *Letter) object() string {
	var values []json.RawMessage
	if json.Unmarshal(l.readableValues(), &values) != nil || len(values) != len(l.Fields) {
		return string(l.Values)
	}
	text := []byte{'{'}
	for i, field := range l.Fields {
		if i > 0 {
			text = append(text, ',')
		}
		name, _ := json.Marshal(field) // a string can always be encoded
		text = append(append(append(text, name...), ':'), values[i]...)
	}
	return string(append(text, '}'))
}

// UnlistedID returns an ID for a letter that is only in the stream. It is longer than those in a queue, because there can be any number of them.
func UnlistedID() string { return newID(nil) + newID(nil) }
