package textfile

import (
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// Read returns the text of a file, decoded as by Decode.
func Read(path string) (string, error) {
	content, err := os.ReadFile(path)
	if err != nil {
		return "", err
	}
	return Decode(path, content)
}

// Decode decodes the content of a file. In the text, lines end with \n, and none begins with a byte-order mark, which files that
// were joined can have in the middle. An error is an *Error; file is the name in its message.
func Decode(file string, content []byte) (string, error) {
	encoding, mark := Detect(content, Encoding{})
	text, bad := encoding.Decode(content[mark:])
	text = anyLineEnd.Replace(text)
	if at := strings.IndexByte(text, 0); at >= 0 {
		return "", &Error{file, 1 + strings.Count(text[:at], "\n"), "there is a zero byte; part of the text may be UTF-16, which >> in PowerShell writes"}
	}
	if encoding.appended(content) {
		return "", &Error{file, 1 + strings.Count(text, "\n"), "the text is " + encoding.name + ", but what was appended there is not"}
	}
	if bad >= 0 {
		return "", &Error{file, 1 + strings.Count(text, "\n"), encoding.Reason(content, mark+bad)}
	}
	return strings.ReplaceAll(strings.TrimPrefix(text, byteOrderMark), "\n"+byteOrderMark, "\n"), nil
}

// Latin1 decodes a text in Latin-1 (ISO 8859-1), for formats whose own tools read Latin-1. Lines end with \n, as after Decode. It
// returns false if the text is probably in another encoding: if there are control characters from 0x80 to 0x9F, as in
// Windows-1252, or characters in UTF-8.
func Latin1(content []byte) (text string, ok bool) {
	if slices.ContainsFunc(content, func(b byte) bool { return b == 0 || b >= 0x80 && b < 0xA0 }) {
		return "", false
	}
	for rest := content; len(rest) > 0; {
		_, size := utf8.DecodeRune(rest)
		if size > 1 {
			return "", false
		}
		rest = rest[size:]
	}
	decoded, err := charmap.ISO8859_1.NewDecoder().Bytes(content)
	return anyLineEnd.Replace(string(decoded)), err == nil
}

const byteOrderMark = "\uFEFF"

var anyLineEnd = strings.NewReplacer("\r\n", "\n", "\r", "\n")
