package packed

import (
	"encoding/binary"
	"math/bits"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// The call of a function of SQL is a row of a list with the arguments, and of a string that comes back with the result. These functions
// handle the usual calls without a reader.

// callStart is the number of bytes before the arguments of a call with fewer than 128 arguments.
const callStart = 4

// AddCall is Add for a call.
func (b *Block) AddCall(arguments []any, text string) (err error) {
	row := binary.AppendUvarint(append(b.bytes, 0, 0, ofValues, 2, tagList), uint64(len(arguments)))
	for _, v := range arguments {
		if n, isInt := v.(int64); isInt {
			row = binary.AppendVarint(append(row, tagInt64), n)
		} else if row, err = appendValue(row, v, 1); err != nil {
			return err
		}
	}
	b.end(appendText(append(row, tagString), text))
	return nil
}

// usualArguments returns the number of arguments of a call; -1: the row is no call, or its arguments do not begin at callStart.
func usualArguments(row []byte) int {
	if len(row) < callStart || [3]byte(row) != [3]byte{ofValues, 2, tagList} || row[3] >= 0x80 {
		return -1
	}
	return int(row[3])
}

// shortInt returns the first value, and its size with the tag, if it is an int64 of at most four bytes before other values. Otherwise size is 0.
func shortInt(values []byte) (n int64, size int) {
	if len(values) < 5 || values[0] != tagInt64 {
		return 0, 0
	}
	w := binary.LittleEndian.Uint32(values[1:5])
	ends := ^w & 0x80808080
	if ends == 0 {
		return 0, 0
	}
	w &= ends ^ (ends - 1)
	w = w&0x7f | w&0x7f00>>1 | w&0x7f0000>>2 | w&0x7f000000>>3
	return int64(w>>1) ^ -int64(w&1), bits.TrailingZeros32(ends)/8 + 2
}

// AppendArguments appends the arguments of a call as Elements.AppendPlain does, and returns their number. ok is false unless that takes all.
func AppendArguments(dst, row []byte) (_ []byte, arguments int, ok bool) {
	if arguments = usualArguments(row); arguments < 0 {
		return nil, 0, false
	}
	at := callStart
	for left := arguments; left > 0; left-- {
		n, size := shortInt(row[at:])
		if size == 0 {
			rest := Elements{Left: left, r: reader{row: row, at: at}}
			dst = rest.AppendPlain(dst)
			return dst, arguments, rest.Left == 0
		}
		dst, at = jsontext.AppendInt(append(dst, ','), n), at+size
	}
	return dst, arguments, true
}

// CallText returns the string of a call as a part of its row; nil: it has none.
func CallText(row []byte) []byte {
	left := usualArguments(row)
	rest := row[min(callStart, len(row)):]
	for ; left > 0; left-- {
		_, size := shortInt(rest)
		if size += shortText(rest); size == 0 {
			break
		}
		rest = rest[size:]
	}
	if size := shortText(rest); left == 0 && size > 0 && rest[0] == tagString {
		return rest[2:size:size]
	}
	text, _ := String(row, 1)
	return text
}
