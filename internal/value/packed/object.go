package packed

import (
	"encoding/binary"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Keys are the keys of JSON objects, each with the text before and after it.
type Keys []key

type key struct {
	text  string
	short [24]byte // the text, if it fits
}

// KeysOf returns the Keys with some names.
func KeysOf(names []string) Keys {
	keys, separator := make(Keys, len(names)), byte('{')
	for i, name := range names {
		keys[i].text, separator = string(append(jsontext.AppendString([]byte{separator}, name), ':')), ','
		copy(keys[i].short[:], keys[i].text)
	}
	return keys
}

// AppendObject appends the values of a row as a JSON object with these keys, without decoding them. It does what jsontext.AppendScalar
// would. For a row with other values than that takes, or another number of them, ok is false and dst is returned unchanged.
func AppendObject(dst, row []byte, keys Keys) (_ []byte, ok bool) {
	r := reader{row: row}
	if n, err := r.begin(); err != nil || n != len(keys) || n == 0 {
		return dst, false
	}
	text, rest := dst, row[r.at:]
	for i := range keys {
		if k, at := &keys[i], len(text); len(k.text) <= len(k.short) && cap(text)-at >= len(k.short) { // a copy of constant size needs no call
			*(*[24]byte)(text[at : at+len(k.short)]) = k.short
			text = text[:at+len(k.text)]
		} else {
			text = append(text, k.text...)
		}
		switch size := shortText(rest); {
		case size > 0 && rest[0] == tagString && jsontext.Plain(rest[2:size]) == size-2:
			text, rest = append(append(append(text, '"'), rest[2:size]...), '"'), rest[size:]
		case size > 0 && rest[0] == tagNumber && jsontext.IsNumber(box.View(rest[2:size])):
			text, rest = append(text, rest[2:size]...), rest[size:]
		case len(rest) > 0 && rest[0] == tagInt64:
			n, size := binary.Varint(rest[1:])
			if size <= 0 {
				return dst, false
			}
			text, rest = jsontext.AppendInt(text, n), rest[1+size:]
		default:
			r.at = len(row) - len(rest)
			if text, ok = r.appendScalar(text); !ok {
				return dst, false
			}
			rest = row[r.at:]
		}
	}
	if len(rest) > 0 {
		return dst, false
	}
	return append(text, '}'), true
}

func (r *reader) appendScalar(dst []byte) (_ []byte, ok bool) {
	if r.at < len(r.row) && r.row[r.at] == tagString {
		r.at++
		text, err := r.text()
		return jsontext.AppendString(dst, box.View(text)), err == nil
	}
	v, err := r.value(0)
	if err != nil {
		return dst, false
	}
	return jsontext.AppendScalar(dst, v)
}
