package spec

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
)

// expand replaces the columns and the records of a batch by the tuples and the puts that they stand for.
func (b *batch) expand() (err error) {
	for _, group := range b.Emits {
		for i, row := range group.Tuples {
			if group.Tuples[i], err = withoutColumns(row); err != nil {
				return err
			}
		}
	}
	for i, change := range b.Puts {
		var shape uint
		if isRecord := len(change) > 0 && json.Unmarshal(change[0], &shape) == nil; !isRecord {
			continue
		}
		if shape >= uint(len(b.Shapes)) {
			return fmt.Errorf("a record has the shape %d, which the batch lacks", shape)
		}
		if b.Puts[i], err = putOf(b.Shapes[shape], change[1:]); err != nil {
			return err
		}
	}
	return nil
}

// withoutColumns returns a row, which begins with anchors, with a tuple for each value of a column.
func withoutColumns(row []json.RawMessage) (expanded []json.RawMessage, _ error) {
	for i := 0; i < len(row); i++ {
		if i == 0 || string(row[i]) != "1" {
			expanded = append(expanded, row[i])
			continue
		}
		var column []json.RawMessage
		if i++; i == len(row) || json.Unmarshal(row[i], &column) != nil {
			return nil, errors.New("the mark of a column is followed by an array")
		}
		for _, value := range column {
			expanded = append(expanded, fmt.Appendf(nil, "[%s]", value))
		}
	}
	return expanded, nil
}

// putOf returns the put for the key and the values of a record.
func putOf(shape, record []json.RawMessage) ([]json.RawMessage, error) {
	if len(shape) == 0 || len(record) != 1+max(len(shape)-1, 1) {
		return nil, errors.New("a record has a key, and a value for each member of its shape")
	}
	key, value := record[0], record[1]
	if key[0] != '[' {
		key = fmt.Appendf(nil, "[%s]", key)
	}
	if members := shape[1:]; len(members) > 0 {
		var text []byte
		for i, member := range members {
			text = fmt.Appendf(text, ",%s:%s", member, record[1+i])
		}
		value = slices.Concat([]byte("{"), text[1:], []byte("}"))
	}
	if string(value) == "null" {
		return []json.RawMessage{shape[0], key}, nil
	}
	return []json.RawMessage{shape[0], key, value}, nil
}
