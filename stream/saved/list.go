package saved

import "encoding/json"

// List returns a JSON array that has the elements byte for byte, as keys need it.
func List(elements []json.RawMessage) json.RawMessage {
	text := []byte{'['}
	for i, element := range elements {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(text, element...)
	}
	return append(text, ']')
}

// Pick returns the elements at some places, and null for each place that has none.
func Pick(elements []json.RawMessage, places []int) []json.RawMessage {
	picked := make([]json.RawMessage, len(places))
	for i, place := range places {
		if picked[i] = json.RawMessage("null"); place >= 0 && place < len(elements) {
			picked[i] = elements[place]
		}
	}
	return picked
}
