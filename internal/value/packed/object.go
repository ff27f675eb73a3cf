package packed

import (
	"encoding/binary"
	"strconv"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// Keys are the keys of JSON objects, each with the text before and after it.
type Keys []string

// KeysOf returns the Keys with some names.
func KeysOf(names []string) Keys {
	keys, separator := make(Keys, len(names)), byte('{')
	for i, name := range names {
		keys[i], separator = string(append(jsontext.AppendString([]byte{separator}, name), ':')), ','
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
	text := dst
	for _, key := range keys {
		if text, ok = r.appendScalar(append(text, key...)); !ok {
			return dst, false
		}
	}
	if r.at != len(row) {
		return dst, false
	}
	return append(text, '}'), true
}

func (r *reader) appendScalar(dst []byte) (_ []byte, ok bool) {
	if r.at+1 < len(r.row) {
		switch tag, rest := r.row[r.at], r.row[r.at+1:]; tag {
		case tagInt64:
			n, size := binary.Varint(rest)
			r.at += 1 + size
			return strconv.AppendInt(dst, n, 10), size > 0
		case tagString, tagNumber:
			n, size := binary.Uvarint(rest)
			if size <= 0 || n > uint64(len(rest)-size) {
				break
			}
			if text := rest[size : size+int(n)]; tag == tagString && jsontext.Plain(text) == len(text) {
				r.at += 1 + size + len(text)
				return append(append(append(dst, '"'), text...), '"'), true
			} else if tag == tagNumber && jsontext.IsNumber(string(text)) {
				r.at += 1 + size + len(text)
				return append(dst, text...), true
			}
		}
	}
	v, err := r.value(0)
	if err != nil {
		return dst, false
	}
	return jsontext.AppendScalar(dst, v)
}
