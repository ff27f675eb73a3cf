package deadletters

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"strings"
)

// storedFormat is the format of the letters that are written to checkpoints, and the newest one that is read.
const storedFormat = 1

// storedLetter is a value of state.Letters.
type storedLetter struct {
	Format int `json:"format"`
	Letter
}

func encodeStored(l *Letter) (json.RawMessage, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false) // keeps the text as the component has written it
	err := e.Encode(storedLetter{storedFormat, *l})
	return bytes.TrimSpace(text.Bytes()), err
}

func decodeStored(value json.RawMessage) (*Letter, error) {
	var stored storedLetter
	err := json.Unmarshal(value, &stored)
	switch {
	case stored.Format > storedFormat:
		return nil, fmt.Errorf("a stored dead letter has format %d, but this gstorm reads format %d: a newer gstorm is needed", stored.Format, storedFormat)
	case err != nil:
		return nil, fmt.Errorf("a stored dead letter is damaged: %w", err)
	}
	return &stored.Letter, nil
}

// Rename returns a value of state.Letters whose component and sender have the IDs that newID returns for them. The letter becomes
// left over if rereads holds for the new ID of the component that has emitted its tuple.
func Rename(value json.RawMessage, newID func(component string) string, rereads func(component string) bool) (json.RawMessage, error) {
	l, err := decodeStored(value)
	if err != nil {
		return nil, err
	}
	l.Component = newID(l.Component)
	sender := l.Component
	if i := strings.LastIndexByte(l.Stream, ':'); i >= 0 {
		sender = newID(l.Stream[:i])
		l.Stream = InputStream(sender, l.Stream[i+1:])
	}
	if rereads(sender) {
		l.LeftOver, l.Asked, l.Replays = true, false, l.Replays+1 // a request in the list is for the former number of replays
	}
	return encodeStored(l)
}

// CopyTo returns a value of state.Letters as that of a letter of another component, with an ID of its own, and its key.
func CopyTo(value json.RawMessage, component string) (key string, _ json.RawMessage, err error) {
	l, err := decodeStored(value)
	if err != nil {
		return "", nil, err
	}
	hash := sha256.Sum256([]byte(l.ID + component))
	l.ID, l.Component, l.Asked = hex.EncodeToString(hash[:6]), component, false
	value, err = encodeStored(l)
	return keyOf(l.ID), value, err
}

// keyOf returns the key of a letter in state.Letters.
func keyOf(id string) string { return `["` + id + `"]` }

// ComponentOf returns the component of a value of state.Letters; "": it is damaged.
func ComponentOf(value json.RawMessage) string {
	if l, err := decodeStored(value); err == nil {
		return l.Component
	}
	return ""
}

// ReplayedBy returns the component that can replay a value of state.Letters; "": none can.
func ReplayedBy(value json.RawMessage) string {
	if l, err := decodeStored(value); err == nil && NotReplayable(l.Stream) == "" {
		return l.Component
	}
	return ""
}
