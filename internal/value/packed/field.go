package packed

import (
	"encoding/binary"
	"encoding/json"
	"slices"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/box"
)

// Field is one packed value.
type Field []byte

// Split appends the values of a row, up to the first malformed one. They are parts of it.
func Split(dst []Field, row []byte) []Field {
	r := reader{row: row}
	n, _ := r.begin() // 0 after an error
	for range n {
		from := r.at
		r.at += shortText(row[from:])
		if r.at == from && r.skip(0) != nil {
			break
		}
		dst = append(dst, row[from:r.at])
	}
	return dst
}

// FieldOf packs a value. The error is that of KeepsTypes or AppendValues.
func FieldOf(v any) (Field, error) {
	if err := KeepsTypes([]any{v}); err != nil {
		return nil, err
	}
	const usual = 40
	return appendValue(make([]byte, 0, usual), v, 0)
}

// AddFields adds a row with some values.
func (b *Block) AddFields(fields []Field) {
	row := binary.AppendUvarint(append(b.bytes, 0, 0, ofValues), uint64(len(fields)))
	for _, f := range fields {
		row = append(row, f...)
	}
	b.end(row)
}

// IsNull reports whether the value is nil.
func (f Field) IsNull() bool { return f[0] == tagNil }

// IsInt reports whether the value is an int.
func (f Field) IsInt() bool { return f[0] == tagInt }

// IsInt64 reports whether the value is an int64.
func (f Field) IsInt64() bool { return f[0] == tagInt64 }

// Text returns the content of a string, which shares the field's memory. ok is false for other values.
func (f Field) Text() (text string, ok bool) { return f.content(tagString) }

// Number is Text for a json.Number.
func (f Field) Number() (text string, ok bool) { return f.content(tagNumber) }

func (f Field) content(tag byte) (text string, ok bool) {
	if f[0] != tag {
		return "", false
	}
	_, size := binary.Uvarint(f[1:])
	return box.View(f[1+size:]), true
}

// Scalar returns the value if it is nil, a boolean, an int, an int64, a string or a json.Number. The last two share the field's memory.
func (f Field) Scalar() (v any, ok bool) {
	if text, isString := f.Text(); isString {
		return text, true
	}
	if text, isNumber := f.Number(); isNumber {
		return json.Number(text), true
	}
	switch f[0] {
	case tagNil, tagFalse, tagTrue, tagInt, tagInt64:
		r := reader{row: f}
		v, err := r.value(0)
		return v, err == nil
	}
	return nil, false
}

// Elements returns the field as a list of one value.
func (f Field) Elements() Elements { return Elements{Left: 1, r: reader{row: f}} }

// SurvivesJSON reports whether the value is null, a boolean, a valid string or an integer, which are the same after they were parsed and written again.
func (f Field) SurvivesJSON() bool {
	switch f[0] {
	case tagNil, tagFalse, tagTrue, tagInt64:
		return true
	case tagString:
		_, size := binary.Uvarint(f[1:])
		return utf8.Valid(f[1+size:])
	case tagNumber:
		return f[1] < 0x80 && string(f[2:]) != "-0" && !slices.ContainsFunc(f[2:], func(c byte) bool { return c == '.' || c > '9' })
	}
	return false
}
