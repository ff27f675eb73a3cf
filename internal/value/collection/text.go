package collection

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"strings"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Name is a key of a map or a member of a set: a quotation mark followed by a string, or the digits of an integer.
type Name string

// StringName returns the name that is a string.
func StringName(s string) Name { return Name(`"` + s) }

// Value returns the string, or the digits of the integer.
func (n Name) Value() (text string, isString bool) { return strings.CutPrefix(string(n), `"`) }

// nameOf returns the name that valid JSON text stands for.
func nameOf(kind Kind, text []byte) (Name, error) {
	switch n := len(text); {
	case n >= 2 && text[0] == '"' && jsontext.Plain(text[1:]) == n-2:
		return Name(text[:n-1]), nil
	case n >= 2 && text[0] == '"':
		var s string
		err := json.Unmarshal(text, &s)
		return StringName(s), err
	case kind == Map:
		return "", fmt.Errorf("the keys of a map are strings, and %.100s is none", text)
	case n == 0 || len(bytes.TrimLeft(text, "-0123456789")) > 0:
		return "", fmt.Errorf("the members of a set are strings and integers, and %.100s is neither", text)
	}
	return Name(text), nil
}

func (n Name) append(dst []byte) []byte {
	text, isString := n.Value()
	switch {
	case !isString:
		return append(dst, text...)
	case jsontext.Plain(text) == len(text):
		return append(append(dst, n...), '"')
	}
	quoted, _ := Marshal(text) // a string has no errors
	return append(dst, quoted...)
}

// Marshal returns a value as JSON text. Unlike json.Marshal, it does not escape the characters of HTML.
func Marshal(value any) (json.RawMessage, error) {
	var text bytes.Buffer
	e := json.NewEncoder(&text)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		return nil, err
	}
	return bytes.Clone(text.Bytes()[:text.Len()-1]), nil
}

// appendEntry appends an entry as it stands in the text of its collection.
func appendEntry(dst []byte, kind Kind, name Name, value json.RawMessage) []byte {
	if kind != List {
		dst = name.append(dst)
	}
	if kind == Map {
		dst = append(dst, ':')
	}
	if kind != Set {
		dst = append(dst, value...)
	}
	return dst
}

func textOf(kind Kind, entries iter.Seq2[Name, json.RawMessage]) (text json.RawMessage) {
	for name, value := range entries {
		text = appendEntry(append(text, ','), kind, name, value)
	}
	return enclose(kind, text)
}

// enclose completes the text of entries that each follow a comma.
func enclose(kind Kind, text []byte) json.RawMessage {
	if text == nil {
		return nil
	}
	if kind == Map {
		text[0] = '{'
		return append(text, '}')
	}
	text[0] = '['
	return append(text, ']')
}

// Fill adds the entries of a JSON text, such as Text returns, to an empty collection. null has none. After an error the collection may have
// some of them.
func (c *Collection) Fill(text json.RawMessage) error {
	if c.kind == Map {
		return c.fillMap(text)
	}
	var items []json.RawMessage
	if json.Unmarshal(text, &items) != nil {
		return fmt.Errorf("%.100s is not an array", text)
	}
	if c.kind == List {
		c.splice(0, 0, items)
		return nil
	}
	for _, item := range items {
		name, err := nameOf(Set, item)
		if err != nil {
			return err
		}
		c.put(name, nil)
	}
	return nil
}

func (c *Collection) fillMap(text json.RawMessage) error {
	d := json.NewDecoder(bytes.NewReader(text))
	if first, err := d.Token(); err != nil || first != nil && first != json.Delim('{') {
		return fmt.Errorf("%.100s is not an object", text)
	}
	for d.More() {
		token, err := d.Token()
		var value json.RawMessage
		if err = errors.Join(err, d.Decode(&value)); err != nil {
			return err
		}
		key, _ := token.(string)
		c.put(StringName(key), value)
	}
	return nil
}
