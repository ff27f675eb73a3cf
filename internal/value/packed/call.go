package packed

import (
	"encoding/binary"
	"math/bits"

	"github.com/gstorm/gstorm/internal/value/box"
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

// AddAnswer is Add for an integer that a function has returned, and the string of its call.
func (b *Block) AddAnswer(result int64, text []byte) {
	row := binary.AppendVarint(append(b.bytes, 0, 0, ofValues, 2, tagInt64), result)
	b.end(appendText(append(row, tagString), text))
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

// AppendInt32Arguments appends the arguments of a call with four bytes each, the lowest first, and returns their number. That is -1 unless
// all are an int64 in the range of an int32.
func AppendInt32Arguments(dst, row []byte) (_ []byte, arguments int) {
	arguments = usualArguments(row)
	rest := row[min(callStart, len(row)):]
	for range arguments {
		n, size := shortInt(rest)
		if size == 0 && len(rest) > 0 && rest[0] == tagInt64 {
			n, size = binary.Varint(rest[1:])
			size++
		}
		if size <= 1 || n != int64(int32(n)) {
			return dst, -1
		}
		dst, rest = binary.LittleEndian.AppendUint32(dst, uint32(n)), rest[size:]
	}
	return dst, arguments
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

// AnswerViewer is a Viewer for the usual answers to calls, which have an integer or a short text as their result. The zero value is ready.
type AnswerViewer struct {
	values       [2]any
	integer      int64
	result, text string
}

// Values returns the result and the string of a call; nil: the row needs a Viewer. These are only valid until the next call.
func (v *AnswerViewer) Values(row []byte) []any {
	if len(row) < 2 || [2]byte(row) != [2]byte{ofValues, 2} {
		return nil
	}
	rest := row[2:]
	n, size := shortInt(rest)
	if size > 0 {
		v.integer, v.values[0] = n, box.Int(&v.integer)
	} else if size = shortText(rest); size == 0 {
		return nil
	} else if v.result = box.View(rest[2:size]); rest[0] == tagString {
		v.values[0] = box.Text(&v.result)
	} else {
		v.values[0] = box.Number(&v.result)
	}
	if rest = rest[size:]; len(rest) == 0 || shortText(rest) != len(rest) || rest[0] != tagString {
		return nil
	}
	v.text, v.values[1] = box.View(rest[2:]), box.Text(&v.text)
	return v.values[:]
}
