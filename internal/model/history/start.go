package history

import "encoding/json"

// Reset replaces each offset of a spout with a consumer group when its state is reset. The spout reads that partition from its beginning, and
// its first offset replaces this value. So the reset outlasts a crash, and takes effect once.
const Reset = `{"reset":true}`

// ResetFrom returns what replaces an offset of a spout that owns a replication slot when its state is reset. The spout starts as one without
// an offset, and the former one shows that the slot is its own.
func ResetFrom(offset json.RawMessage) json.RawMessage {
	return json.RawMessage(`{"former":` + string(offset) + `}`)
}

// Origin marks a stored value that says where a spout's history begins, such as the offset of a rotated file from before the first run.
// A reset keeps the marked values, so the spout reads the same history again.
type Origin struct {
	IsOrigin bool `json:"origin,omitempty"`
}

// IsOrigin reports whether a stored value of a spout of files outlasts a reset.
func IsOrigin(value json.RawMessage) bool {
	var o Origin
	return json.Unmarshal(value, &o) == nil && o.IsOrigin
}

// ArrivalOf returns what outlasts a reset of the offset in a file that is not followed: when the file came (merge.Span), so that the spout
// reads a correction after its original again. It returns nil for any other value.
func ArrivalOf(value json.RawMessage) json.RawMessage {
	var at struct {
		Found    int64 `json:"found"`
		Advanced int64 `json:"advanced"`
		Line     *int  `json:"line,omitempty"`  // only files of lines have it
		Inode    *int  `json:"inode,omitempty"` // and only followed ones this
	}
	if json.Unmarshal(value, &at) != nil || at.Found == 0 || at.Line == nil || at.Inode != nil {
		return nil
	}
	at.Line = new(0)
	text, _ := json.Marshal(at) // numbers have no errors
	return text
}
