package textfile

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"
)

// Encoding is a character encoding.
type Encoding struct {
	name  string
	mark  string            // the byte-order mark
	unit  int               // bytes per code unit of UTF-16 or UTF-32; 0: UTF-8
	order binary.ByteOrder  // of the code units
	other encoding.Encoding // decodes streams in this encoding; nil: UTF-8
}

// String returns the name of the encoding.
func (e Encoding) String() string { return e.name }

// Mark returns the byte-order mark of the encoding. Files that were joined can have it in the middle.
func (e Encoding) Mark() string { return e.mark }

// UTF8 is the encoding of all text for which no other is known.
var UTF8 = Encoding{name: "UTF-8", mark: "\xEF\xBB\xBF"}

// wide has the encodings that use more than one byte for every character. UTF-32 comes first, because the byte-order mark of
// UTF-32LE begins with that of UTF-16LE.
var wide = []Encoding{
	{name: "UTF-32LE", mark: "\xFF\xFE\x00\x00", unit: 4, order: binary.LittleEndian, other: utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM)},
	{name: "UTF-32BE", mark: "\x00\x00\xFE\xFF", unit: 4, order: binary.BigEndian, other: utf32.UTF32(utf32.BigEndian, utf32.IgnoreBOM)},
	{name: "UTF-16LE", mark: "\xFF\xFE", unit: 2, order: binary.LittleEndian, other: unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)},
	{name: "UTF-16BE", mark: "\xFE\xFF", unit: 2, order: binary.BigEndian, other: unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)},
}

// marked has the encodings that have a byte-order mark, in the order in which they are tried.
var marked = slices.Concat(wide, []Encoding{UTF8})

// Detect returns the encoding of a text, which it finds by the beginning, and the length of its byte-order mark in bytes. If
// there is no mark, the encoding is otherwise. If otherwise is the zero value, UTF-16 and UTF-32 are recognized by the zero bytes
// of ASCII characters: the text must begin with an ASCII character and have more of them than of others. Everything else is
// UTF-8.
func Detect(begin []byte, otherwise Encoding) (e Encoding, mark int) {
	if len(begin) > 1 && begin[0] > 0 && begin[0] < 0xEF && begin[1] > 0 && otherwise == (Encoding{}) {
		return UTF8, 0 // marks begin with other bytes, and wide ASCII characters have a zero; most texts are found here
	}
	for _, e := range marked {
		if strings.HasPrefix(string(begin[:min(len(begin), len(e.mark))]), e.mark) {
			return e, len(e.mark)
		}
	}
	if otherwise != (Encoding{}) {
		return otherwise, 0
	}
	for _, e := range wide {
		if e.likely(begin) {
			return e, 0
		}
	}
	return UTF8, 0
}

// likely reports whether a text without a byte-order mark is probably in this wide encoding.
func (e Encoding) likely(begin []byte) bool {
	const enough = 1 << 10
	ascii, others := 0, 0
	for begin = begin[:min(len(begin), enough)]; len(begin) >= e.unit; {
		c, size := e.character(begin)
		switch {
		case c > 0 && c < utf8.RuneSelf:
			ascii++
		case ascii == 0 || size == 0 && len(begin) >= 4 || size > 0 && c == 0:
			return false
		default:
			others++
		}
		begin = begin[max(size, e.unit):]
	}
	return ascii > others
}

// Decode decodes a text up to the first byte that is invalid in the encoding. It returns the offset of that byte, or -1 if the
// whole text is valid.
func (e Encoding) Decode(text []byte) (decoded string, bad int) {
	if e.unit == 0 {
		return decodeUTF8(text)
	}
	var b strings.Builder
	b.Grow(len(text) / e.unit)
	for at := 0; at < len(text); {
		c, size := e.character(text[at:])
		if size == 0 {
			return b.String(), at
		}
		b.WriteRune(c)
		at += size
	}
	return b.String(), -1
}

func decodeUTF8(text []byte) (decoded string, bad int) {
	if utf8.Valid(text) {
		return string(text), -1
	}
	for bad < len(text) {
		c, size := utf8.DecodeRune(text[bad:])
		if c == utf8.RuneError && size == 1 {
			break
		}
		bad += size
	}
	return string(text[:bad]), bad
}

// character decodes the first character of a text in a wide encoding. The size is 0 if it is invalid or incomplete.
func (e Encoding) character(text []byte) (c rune, size int) {
	if len(text) < e.unit {
		return 0, 0
	}
	if e.unit == 4 {
		if code := e.order.Uint32(text); code <= utf8.MaxRune {
			c = rune(code)
		} else {
			return 0, 0
		}
	} else if c = rune(e.order.Uint16(text)); utf16.IsSurrogate(c) {
		if len(text) < 4 {
			return 0, 0
		}
		if c = utf16.DecodeRune(c, rune(e.order.Uint16(text[2:]))); c == utf8.RuneError {
			return 0, 0
		}
		return c, 4
	}
	if !utf8.ValidRune(c) {
		return 0, 0
	}
	return c, e.unit
}

// appended reports whether a text in UTF-16 or UTF-32 ends with lines in UTF-8. Some programs append such lines without checking
// the encoding of the file. Decoded as UTF-16, they would be characters of Asian scripts. Only little endian is checked, because
// Windows uses it.
func (e Encoding) appended(text []byte) bool {
	last := text[bytes.LastIndexByte(text, 0)+1:]
	return e.order == binary.LittleEndian && bytes.HasSuffix(last, []byte("\n")) && utf8.Valid(last)
}
