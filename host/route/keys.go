package route

import (
	"errors"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// keys hashes the fields that any consumer of a stream groups by, each once per tuple.
type keys struct {
	positions []int    // in the tuple, ascending
	hashes    []uint64 // of the last tuple, hashes[i] of the value at positions[i]
	lists     []*keyList
	required  []int // positions that consumers with one task group by; they are checked, but decide nothing
}

// keyList selects the values of one consumer's key.
type keyList struct {
	positions []int // in the tuple, in the grouping's order
	slots     []int // the same in keys.hashes
}

// add adds the fields that a consumer groups by.
func (k *keys) add(positions []int) *keyList {
	list := &keyList{positions: positions, slots: make([]int, len(positions))}
	k.lists = append(k.lists, list)
	k.positions = append(k.positions, positions...)
	slices.Sort(k.positions)
	k.positions = slices.Compact(k.positions)
	k.hashes = make([]uint64, len(k.positions))
	for _, l := range k.lists {
		for i, position := range l.positions {
			l.slots[i], _ = slices.BinarySearch(k.positions, position)
		}
	}
	return list
}

// require adds the fields that a consumer with one task groups by.
func (k *keys) require(positions []int) { k.required = append(k.required, positions...) }

// of returns the hash of the key, which equals that of a list of its values.
func (l *keyList) of(hashes []uint64) uint64 {
	h := uint64(seedList)
	for _, slot := range l.slots {
		h = addElement(h, hashes[slot])
	}
	return mix(h)
}

// keyError is the error of a value that cannot be hashed.
type keyError struct {
	position int
	cause    error
}

var errNoValue = errors.New("the tuple has no value for it")

func (k *keys) hash(t *gstorm.Tuple) *keyError {
	if t.JSON != nil {
		return k.hashRow(t.JSON, true)
	}
	if t.Values == nil && t.Packed != nil {
		return k.hashRow(t.Packed, false)
	}
	return k.hashValues(t.Values)
}

// hashRow hashes the needed values of a JSON array or a packed row.
func (k *keys) hashRow(row []byte, json bool) *keyError {
	switch {
	case !json:
		return k.hashPacked(row)
	case len(k.positions) == 0:
		return nil
	}
	return k.hashText(row)
}

func (k *keys) hashValues(values gstorm.Values) *keyError {
	for _, position := range k.required { // so that a topology that works with one task also works with two
		if err := hashable(values, position); err != nil {
			return err
		}
	}
	for i, position := range k.positions {
		if position >= len(values) {
			return &keyError{position, errNoValue}
		}
		h, err := HashValue(values[position])
		if err != nil {
			return &keyError{position, err}
		}
		k.hashes[i] = h
	}
	return nil
}

// hashPacked hashes the needed values of a packed row.
func (k *keys) hashPacked(row []byte) *keyError {
	if err := k.checkPacked(row); err != nil {
		return err
	}
	for i, position := range k.positions {
		h, err := hashPackedValue(row, position)
		if err != nil {
			return err
		}
		k.hashes[i] = h
	}
	return nil
}

// checkPacked returns an error if a value can't be hashed that a consumer with one task groups by, so that a topology that works
// with one task also works with two.
func (k *keys) checkPacked(row []byte) *keyError {
	for _, position := range k.required {
		if _, ok := packed.String(row, position); ok {
			continue // every text can be hashed
		}
		if _, err := hashPackedValue(row, position); err != nil {
			return err
		}
	}
	return nil
}

func hashPackedValue(row []byte, position int) (uint64, *keyError) {
	if text, ok := packed.String(row, position); ok { // the usual kind of key
		return hashString(box.View(text)), nil
	}
	v, err := packed.Value(row, position)
	if err != nil {
		return 0, &keyError{position, errNoValue}
	}
	h, err := HashValue(v)
	if err != nil {
		return 0, &keyError{position, err}
	}
	return h, nil
}

func hashable(values gstorm.Values, position int) *keyError {
	if position >= len(values) {
		return &keyError{position, errNoValue}
	}
	switch v := values[position].(type) {
	case string, int, int64, bool, nil:
	default:
		if _, err := HashValue(v); err != nil {
			return &keyError{position, err}
		}
	}
	return nil
}

// hashText reads the text of a JSON array up to the last value that is needed.
func (k *keys) hashText(text []byte) *keyError {
	s := scanner{jsontext.Scanner{Text: text}}
	slot := 0
	for at := 0; slot < len(k.positions); at++ {
		position := k.positions[slot]
		end, err := s.next('[', ']', at == 0)
		switch {
		case err != nil:
		case end:
			err = errNoValue
		case at < position:
			err = s.skip()
		default:
			k.hashes[slot], err = s.hash(1)
			slot++
		}
		if err != nil {
			return &keyError{position, err}
		}
	}
	return nil
}
