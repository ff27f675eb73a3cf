package jsontext

import (
	"encoding/binary"
	"encoding/json"
	"math"
	"math/bits"
	"strconv"
	"unicode/utf8"
)

// AppendScalar appends the usual values that are no lists or maps as encoding/json does without its escapes for HTML. For others, and for
// those that have no JSON form, ok is false and dst is returned unchanged.
func AppendScalar(dst []byte, value any) (_ []byte, ok bool) {
	switch v := value.(type) {
	case string:
		return AppendString(dst, v), true
	case int64:
		return AppendInt(dst, v), true
	case int:
		return AppendInt(dst, int64(v)), true
	case nil:
		return append(dst, "null"...), true
	case bool:
		return strconv.AppendBool(dst, v), true
	case json.Number:
		if IsNumber(string(v)) {
			return append(dst, v...), true
		}
	case float64:
		if size := math.Abs(v); size == 0 || size >= 1e-6 && size < 1e21 { // others have an exponent
			return strconv.AppendFloat(dst, v, 'f', -1, 64), true
		}
	}
	return dst, false
}

// AppendInt appends an integer as strconv does. It computes eight digits at a time.
func AppendInt(dst []byte, n int64) []byte {
	const eight = 100_000_000
	switch {
	case n < 0:
		return strconv.AppendInt(dst, n, 10)
	case n >= eight:
		return binary.LittleEndian.AppendUint64(AppendInt(dst, n/eight), digitsOf(uint64(n%eight))+'0'*ones)
	}
	digits := digitsOf(uint64(n))
	zeros := bits.TrailingZeros64(digits|1<<56) / 8
	return binary.LittleEndian.AppendUint64(dst, (digits+'0'*ones)>>(8*zeros))[:len(dst)+8-zeros]
}

// digitsOf returns the eight digits of a number, the first one as the lowest byte. Each step divides all parts of the word at once: the
// factors are 2^20/100 and 2^10/10, rounded up.
func digitsOf(n uint64) uint64 {
	fours := n/10_000 | n%10_000<<32
	hundreds := fours * 10_486 >> 20 & 0x7f_0000_007f
	twos := hundreds | (fours-100*hundreds)<<16
	tens := twos * 103 >> 10 & 0x000f_000f_000f_000f
	return tens | (twos-10*tens)<<8
}

// AppendString appends a string as AppendScalar does. A byte that is not UTF-8 becomes the escape of U+FFFD.
func AppendString(dst []byte, text string) []byte {
	const hex, escaped, letters = "0123456789abcdef", "\"\\\b\f\n\r\t", `"\bfnrt`
	dst = append(dst, '"')
next:
	for {
		n := Plain(text)
		if dst, text = append(dst, text[:n]...), text[n:]; text == "" {
			return append(dst, '"')
		}
		r, size := utf8.DecodeRuneInString(text)
		character := text[:size]
		if text = text[size:]; size > 1 && r != '\u2028' && r != '\u2029' {
			dst = append(dst, character...)
			continue
		}
		for i := range len(escaped) {
			if r == rune(escaped[i]) {
				dst = append(dst, '\\', letters[i])
				continue next
			}
		}
		dst = append(dst, '\\', 'u', hex[r>>12], hex[r>>8&15], hex[r>>4&15], hex[r&15])
	}
}
