package collection

import (
	"encoding/json"
	"errors"
	"fmt"
)

// Edit is one change of a collection.
type Edit struct {
	Clear bool // removes all entries; the other fields are not used

	Index, Remove int               // of a list: Items replace Remove items from Index on
	Items         []json.RawMessage // the collection keeps the elements

	Name  Name            // of a map or set
	Value json.RawMessage // nil: the entry is deleted. A set ignores what it is
}

// Apply makes edits in their order. It returns an error, and changes nothing, if one is outside of a list.
func (c *Collection) Apply(edits []Edit) error {
	n := c.Len()
	for i := 0; c.kind == List && i < len(edits); i++ {
		switch e := &edits[i]; {
		case e.Clear:
			n = 0
		case e.Index < 0 || e.Remove < 0 || e.Index > n || e.Remove > n-e.Index:
			return fmt.Errorf("an edit removes %d items at index %d, and the list has %d", e.Remove, e.Index, n)
		default:
			n += len(e.Items) - e.Remove
		}
	}
	for i := range edits {
		switch e := &edits[i]; {
		case e.Clear:
			c.clear()
		case c.kind == List:
			c.splice(e.Index, e.Remove, e.Items)
		case e.Value == nil:
			c.delete(e.Name)
		default:
			c.put(e.Name, e.Value)
		}
	}
	return nil
}

// ParseEdits reads the value of a put for a collection, as spec/protocol.md describes it. nil clears the collection.
func ParseEdits(kind Kind, text []byte) ([]Edit, error) {
	if text == nil {
		return []Edit{{Clear: true}}, nil
	}
	var lists [][]json.RawMessage
	if json.Unmarshal(text, &lists) != nil {
		return nil, fmt.Errorf("a %s takes an array of edits, and not %.100s", kind, text)
	}
	edits := make([]Edit, len(lists))
	for i, parts := range lists {
		if err := edits[i].parse(kind, parts); err != nil {
			return nil, err
		}
	}
	return edits, nil
}

func (e *Edit) parse(kind Kind, parts []json.RawMessage) (err error) {
	switch {
	case len(parts) == 0:
		e.Clear = true
	case kind == List:
		if len(parts) < 2 || json.Unmarshal(parts[0], &e.Index) != nil || json.Unmarshal(parts[1], &e.Remove) != nil {
			return errors.New("an edit of a list begins with an index and the number of items to remove")
		}
		e.Items = parts[2:]
	case len(parts) > 2:
		return fmt.Errorf("an edit of a %s has at most two elements", kind)
	default:
		if len(parts) == 2 {
			e.Value = parts[1]
		}
		e.Name, err = nameOf(kind, parts[0])
	}
	return err
}

// Copy returns the collection as a process gets it: like Text, but a map is an array of pairs, because not every language keeps the order of
// an object's members.
func (c *Collection) Copy() json.RawMessage {
	if c.kind != Map {
		return c.Text()
	}
	edits := make([]Edit, 0, c.Len())
	for e := range c.entries() {
		edits = append(edits, Edit{Name: e.name, Value: e.value})
	}
	return EditsText(Map, edits)
}

// FromCopy returns the collection that Copy has written. nil is an empty one.
func FromCopy(kind Kind, text json.RawMessage) (*Collection, error) {
	c := New(kind)
	if text != nil && kind != Map {
		return c, c.Fill(text)
	}
	edits, err := ParseEdits(kind, text)
	return c, errors.Join(err, c.Apply(edits))
}

// EditsText returns the text that ParseEdits reads.
func EditsText(kind Kind, edits []Edit) []byte {
	text := []byte{'['}
	for i := range edits {
		if i > 0 {
			text = append(text, ',')
		}
		text = append(text, '[')
		switch e := &edits[i]; {
		case e.Clear:
		case kind == List:
			text = fmt.Appendf(text, "%d,%d", e.Index, e.Remove)
			for _, item := range e.Items {
				text = append(append(text, ','), item...)
			}
		case e.Value == nil:
			text = e.Name.append(text)
		default:
			text = append(append(e.Name.append(text), ','), e.Value...)
		}
		text = append(text, ']')
	}
	return append(text, ']')
}
