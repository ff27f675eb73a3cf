// Package base64text writes and reads bytes as JSON strings in base64, as encoding/json does. Checkpoints do so for each row, so the
// encoder is made for short contents: encoding/base64 takes twice as long, and a call of the AVX2 code of segmentio/asm took 130 ns for any length.
package base64text

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"slices"
)

const alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"

// pairs has the two characters of each 12 bits, the first in the low byte.
var pairs = func() (table [1 << 12]uint16) {
	for i := range table {
		table[i] = uint16(alphabet[i>>6]) | uint16(alphabet[i&63])<<8
	}
	return table
}()

// Len returns the length of the string for so many bytes, with its quotes.
func Len(bytes int) int { return (bytes+2)/3*4 + len(`""`) }

// Append appends the string of some bytes, with its quotes.
func Append(dst, content []byte) []byte {
	from, to := len(dst), len(dst)+Len(len(content))
	dst = slices.Grow(dst, to-from)[:to]
	dst[from], dst[to-1] = '"', '"'
	text := dst[from+1 : to-1]
	groups := encodeVectors(text, content)
	content, text = content[3*groups:], text[4*groups:]
	for len(content) >= 14 && len(text) >= 16 { // each load has two bytes more than it encodes
		binary.LittleEndian.PutUint64(text, six(binary.BigEndian.Uint64(content)))
		binary.LittleEndian.PutUint64(text[8:], six(binary.BigEndian.Uint64(content[6:])))
		content, text = content[12:], text[16:]
	}
	for ; len(content) >= 3 && len(text) >= 4; content, text = content[3:], text[4:] {
		binary.LittleEndian.PutUint32(text, three(content[0], content[1], content[2]))
	}
	switch len(content) {
	case 1:
		binary.LittleEndian.PutUint32(text, three(content[0], 0, 0))
		text[2], text[3] = '=', '='
	case 2:
		binary.LittleEndian.PutUint32(text, three(content[0], content[1], 0))
		text[3] = '='
	}
	return dst
}

// Decode returns the bytes of a string, in new memory. It accepts what encoding/json does, and is faster for a string without escapes.
func Decode(text []byte) (content []byte, ok bool) { return DecodeInto(nil, text) }

// DecodeInto is Decode, and uses the memory of a buffer if that is large enough.
func DecodeInto(buffer, text []byte) (content []byte, ok bool) {
	if last := len(text) - 1; last > 0 && text[0] == '"' && text[last] == '"' {
		if content, err := base64.StdEncoding.AppendDecode(buffer[:0], text[1:last]); err == nil {
			return content, true
		}
	}
	var decoded []byte
	err := json.Unmarshal(text, &decoded)
	return decoded, err == nil
}

var strict = base64.StdEncoding.Strict()

// AppendExact appends the bytes of a string, if Append writes exactly that text for them. Otherwise it returns dst and false.
func AppendExact(dst, text []byte) (_ []byte, ok bool) {
	last := len(text) - 1
	if last <= 0 || text[0] != '"' || text[last] != '"' {
		return dst, false
	}
	decoded, err := strict.AppendDecode(dst, text[1:last])
	if hasLineBreaks := Len(len(decoded)-len(dst)) != len(text); err != nil || hasLineBreaks {
		return dst, false
	}
	return decoded, true
}

// three returns the four characters of three bytes.
func three(a, b, c byte) uint32 {
	return uint32(pairs[uint(a)<<4|uint(b)>>4]) | uint32(pairs[uint(b&15)<<8|uint(c)])<<16
}

// six returns the eight characters of the six high bytes of a word.
func six(w uint64) uint64 {
	return uint64(pairs[w>>52]) | uint64(pairs[w>>40&0xfff])<<16 | uint64(pairs[w>>28&0xfff])<<32 | uint64(pairs[w>>16&0xfff])<<48
}
