package packed

import (
	"encoding/binary"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Elements reads the values of a row, or of a list in it, one after the other.
type Elements struct {
	// Left is the number of values that were not read yet.
	Left int

	r reader
}

// ElementsOf returns the values of a row.
func ElementsOf(row []byte) (e Elements, err error) {
	e.r.row = row
	e.Left, err = e.r.begin()
	return e, err
}

// Enter replaces the values by the elements of the next one. It returns false if that is no list.
func (e *Elements) Enter() bool {
	if !e.take(tagList) {
		return false
	}
	var err error
	e.Left, err = e.r.count()
	return err == nil
}

// take moves past the tag of the next value, if it is the given one.
func (e *Elements) take(tag byte) bool {
	if e.Left == 0 || e.r.at >= len(e.r.row) || e.r.row[e.r.at] != tag {
		return false
	}
	e.r.at++
	e.Left--
	return true
}

// Text reads the next value if it is a string, and returns it as a part of the row.
func (e *Elements) Text() (text []byte, ok bool) {
	before := *e
	if !e.take(tagString) {
		return nil, false
	}
	text, err := e.r.text()
	if err != nil {
		*e = before
	}
	return text, err == nil
}

// Next decodes the next value. There must be one.
func (e *Elements) Next() (any, error) {
	e.Left--
	return e.r.value(0)
}

// AppendPlain appends the next values as JSON, each after a comma, while they are null, int64, json.Number or short strings that need no escapes.
func (e *Elements) AppendPlain(dst []byte) []byte {
	for ; e.Left > 0 && e.r.at < len(e.r.row); e.Left-- {
		rest := e.r.row[e.r.at:]
		size := shortText(rest)
		switch {
		case size > 0 && rest[0] == tagString && jsontext.Plain(rest[2:]) >= size-2:
			dst = append(append(append(dst, ',', '"'), rest[2:size]...), '"')
		case size > 0 && rest[0] == tagNumber && jsontext.IsNumber(box.View(rest[2:size])):
			dst = append(append(dst, ','), rest[2:size]...)
		case rest[0] == tagNil:
			dst, size = append(dst, ",null"...), 1
		case rest[0] == tagInt64:
			n, length := binary.Varint(rest[1:])
			if length <= 0 {
				return dst
			}
			dst, size = jsontext.AppendInt(append(dst, ','), n), 1+length
		default:
			return dst
		}
		e.r.at += size
	}
	return dst
}

// AppendColumns appends the values of a row with tabs between them. It returns false unless all are integers, json.Number, or short strings without
// control characters and backslashes.
func AppendColumns(dst, row []byte) (_ []byte, ok bool) {
	e, err := ElementsOf(row)
	if err != nil || e.Left == 0 {
		return nil, false
	}
	rest := row[e.r.at:]
	for range e.Left {
		size := shortText(rest)
		switch {
		case size > 0 && rest[0] == tagString && isColumnText(rest[2:size]),
			size > 0 && rest[0] == tagNumber && jsontext.IsNumber(box.View(rest[2:size])):
			dst = append(dst, rest[2:size]...)
		case len(rest) > 0 && (rest[0] == tagInt || rest[0] == tagInt64):
			n, length := binary.Varint(rest[1:])
			if length <= 0 {
				return nil, false
			}
			dst, size = jsontext.AppendInt(dst, n), 1+length
		default:
			return nil, false
		}
		dst, rest = append(dst, '\t'), rest[size:]
	}
	return dst[:len(dst)-1], len(rest) == 0
}

func isColumnText(text []byte) bool {
	for _, c := range text {
		if c < ' ' || c == '\\' {
			return false
		}
	}
	return true
}

// AddScalars adds a row with the given values, and then the string last unless that is nil. For each nil among them it takes the next element
// of a valid JSON array. text begins with the bracket or comma before these, and rest with the one after them.
// ok is false, and the block is unchanged, if there is white space, or a
// value that packing could change: an object would lose the order of its keys, and a string its unpaired surrogates.
func (b *Block) AddScalars(text []byte, given []Field, last []byte) (rest []byte, ok bool) {
	arity := len(given)
	if last != nil {
		arity++
	}
	row := binary.AppendUvarint(append(b.bytes, 0, 0, ofValues), uint64(arity))
	for _, f := range given {
		if f != nil {
			row = append(row, f...)
			continue
		}
		var size int
		row, size = appendJSONScalar(row, text[1:])
		text = text[1+size:]
		if size == 0 || text[0] != ',' && text[0] != ']' {
			return nil, false
		}
	}
	if last != nil {
		row = appendText(append(row, tagString), last)
	}
	b.end(row)
	return text, true
}

// appendJSONScalar packs the first value of a text, and returns its size there; 0: it can't be packed.
func appendJSONScalar(row, text []byte) (_ []byte, size int) {
	switch text[0] {
	case 'n':
		return append(row, tagNil), len("null")
	case 't':
		return append(row, tagTrue), len("true")
	case 'f':
		return append(row, tagFalse), len("false")
	case '[', '{':
		return row, 0
	case '"':
		if end := 1 + jsontext.Plain(text[1:]); text[end] == '"' {
			return appendText(append(row, tagString), text[1:end]), end + 1
		}
		size = jsontext.ElementEnd(box.View(text), 0)
		decoded, _ := jsontext.Decode(box.View(text[:size]), 1)
		content, isString := decoded.(string)
		if !isString || strings.ContainsRune(content, utf8.RuneError) {
			return row, 0
		}
		return appendText(append(row, tagString), content), size
	}
	for text[size] > ',' && text[size] != ']' || text[size] == '+' {
		size++
	}
	return appendText(append(row, tagNumber), text[:size]), size
}
