package textfile

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
)

// Error describes text that can't be read.
type Error struct {
	File   string
	Line   int    // from 1
	Reason string // has the byte and the probable cause
}

// Fix says how to fix an Error.
const Fix = "save the file as UTF-8"

// Error names the file, the line, the byte and the fix.
func (e *Error) Error() string {
	return fmt.Sprintf("%s, line %d: %s: %s", e.File, e.Line, e.Reason, Fix)
}

// Reason says why the byte at an offset is invalid in an encoding, and which encoding the text may have.
func (e Encoding) Reason(text []byte, offset int) string {
	reason := fmt.Sprintf("byte %d (0x%02X) is not %s", offset+1, text[offset], e.name)
	switch rest := text[offset:]; {
	case e.unit > 0:
		return reason
	case !utf8.FullRune(rest):
		return reason + ": the text ends in the middle of a character"
	case likelyWindows1252(rest):
		return reason + "; it looks like Windows-1252"
	}
	return reason + "; the text is in another encoding"
}

// Unseen looks for a character that looks like a space or is invisible. Such characters come from web pages and word processors.
// It returns a text that can be added to an error about the line, or "" if there is none.
func Unseen(line string) string {
	for _, c := range line {
		if c != ' ' && unicode.Is(unicode.Zs, c) || strings.ContainsRune("\u00AD\u200B\u2060\uFEFF", c) {
			return fmt.Sprintf(" (the line has the character %U, which looks like a space or is invisible)", c)
		}
	}
	return ""
}

// Misfit says which part of a line from a Reader is invalid in the encoding.
func (e Encoding) Misfit(line []byte) string {
	if e == UTF8 {
		_, bad := e.Decode(line)
		return e.Reason(line, bad)
	}
	return "a character is not " + e.name
}

// likelyWindows1252 reports whether the beginning of a text looks like Western European text in Windows-1252 (which includes
// Latin-1): one or two letters or signs that are not ASCII, followed by an ASCII character. Text in other alphabets has more such
// bytes in a row.
func likelyWindows1252(text []byte) bool {
	const most = 2
	for i, b := range text {
		if b < utf8.RuneSelf {
			return i > 0
		}
		if c := charmap.Windows1252.DecodeByte(b); i == most || c == utf8.RuneError || unicode.IsControl(c) {
			return false
		}
	}
	return true
}
