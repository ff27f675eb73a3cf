package jsontext

import (
	"encoding/json"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/box"
)

// deepestSkipped is the nesting that encoding/json accepts.
const deepestSkipped = 10_000

// Decode validates and decodes a text in one pass, to what encoding/json gives with UseNumber. ok is false if the text is invalid, is not
// UTF-8, or is nested deeper than deepest. encoding/json can then tell why.
func Decode(text string, deepest int) (value any, ok bool) {
	d := decoder{text: text, copies: len(text) > box.ShortRow}
	value, end := d.value(d.space(0), deepest)
	return value, end > 0 && d.space(end) == len(text)
}

// decoder has the steps of Decode. Each takes the position at which its part begins and returns the one behind it, or 0 if it is invalid.
type decoder struct {
	text   string
	copies bool // see own
}

// byte returns a byte of the text, or 0 behind its end.
func (d decoder) byte(at int) byte {
	if uint(at) < uint(len(d.text)) {
		return d.text[at]
	}
	return 0
}

func (d decoder) space(at int) int {
	for ; uint(at) < uint(len(d.text)); at++ {
		if c := d.text[at]; c > ' ' || c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			break
		}
	}
	return at
}

// separator reads what follows an element, which ends at a position; 0: it was invalid. It returns where the next one begins, or else
// where the closing bracket is.
func (d decoder) separator(at int, closing byte) (next int, more bool) {
	if at == 0 {
		return 0, false
	}
	switch at = d.space(at); d.byte(at) {
	case ',':
		return d.space(at + 1), true
	case closing:
		return at, false
	}
	return 0, false
}

// key reads a key and its colon. The key may be a part of the text.
func (d decoder) key(at int) (string, int) {
	if d.byte(at) != '"' {
		return "", 0
	}
	key, at := d.string(at)
	if at == 0 {
		return "", 0
	}
	if at = d.space(at); d.byte(at) != ':' {
		return "", 0
	}
	return key, d.space(at + 1)
}

// string reads a string. The result may be a part of the text.
func (d decoder) string(at int) (string, int) {
	end := at + 1 + Plain(d.text[at+1:])
	if d.byte(end) == '"' {
		return d.text[at+1 : end], end + 1
	}
	end, escapes := d.restOfString(end)
	switch {
	case end == 0:
		return "", 0
	case escapes:
		return unescape(d.text[at+1 : end-1]), end
	}
	return d.text[at+1 : end-1], end
}

// restOfString validates a string from a position within it.
func (d decoder) restOfString(at int) (end int, escapes bool) {
	for {
		switch c := d.byte(at); {
		case c == '"':
			return at + 1, escapes
		case c < ' ':
			return 0, false
		case c >= utf8.RuneSelf:
			_, size := utf8.DecodeRuneInString(d.text[at:])
			if at += size; size == 1 {
				return 0, false
			}
		case c != '\\':
			at += Plain(d.text[at:])
		case strings.IndexByte(`"\/bfnrt`, d.byte(at+1)) >= 0:
			at, escapes = at+2, true
		case d.byte(at+1) == 'u' && at+6 <= len(d.text) && strings.Trim(d.text[at+2:at+6], "0123456789abcdefABCDEF") == "":
			at, escapes = at+6, true
		default:
			return 0, false
		}
	}
}

// unescape returns what the valid content of a string stands for.
func unescape(content string) string {
	s := Scanner{Text: []byte(content)}
	text := s.Text[:0] // no escape is shorter than its character
	for s.At < len(s.Text) {
		if c := s.Text[s.At]; c != '\\' {
			text, s.At = append(text, c), s.At+1
			continue
		}
		r, _ := s.Escape()
		text = utf8.AppendRune(text, r)
	}
	return string(text)
}

func (d decoder) number(at int) int {
	if d.byte(at) == '-' {
		at++
	}
	if d.byte(at) == '0' {
		at++
	} else if at = d.digits(at); at == 0 {
		return 0
	}
	if d.byte(at) == '.' {
		if at = d.digits(at + 1); at == 0 {
			return 0
		}
	}
	if d.byte(at)|0x20 != 'e' {
		return at
	}
	if c := d.byte(at + 1); c == '+' || c == '-' {
		at++
	}
	return d.digits(at + 1)
}

// IsNumber reports whether a text is a JSON number and nothing else.
func IsNumber(text string) bool { return text != "" && decoder{text: text}.number(0) == len(text) }

func (d decoder) digits(from int) int {
	at := from
	for uint(at) < uint(len(d.text)) && d.text[at]-'0' <= 9 {
		at++
	}
	if at == from {
		return 0
	}
	return at
}

func (d decoder) literal(at int) (any, int) {
	switch rest := d.text[min(at, len(d.text)):]; {
	case strings.HasPrefix(rest, "null"):
		return nil, at + len("null")
	case strings.HasPrefix(rest, "true"):
		return true, at + len("true")
	case strings.HasPrefix(rest, "false"):
		return false, at + len("false")
	}
	return nil, 0
}

// own returns a part of the text, or a copy if that would keep too much alive.
func (d decoder) own(part string) string {
	if !d.copies {
		return part
	}
	return strings.Clone(part)
}

// value reads a value that may be nested so many levels.
func (d decoder) value(at, levels int) (any, int) {
	switch c := d.byte(at); {
	case c == '"':
		text, end := d.string(at)
		return d.own(text), end
	case c == '-' || c-'0' <= 9:
		end := d.number(at)
		return json.Number(d.own(d.text[at:max(at, end)])), end
	case c == '{':
		return d.object(d.space(at+1), levels)
	case c == '[':
		return d.list(d.space(at+1), levels)
	}
	return d.literal(at)
}

func (d decoder) object(at, levels int) (any, int) {
	object := map[string]any{}
	for more := d.byte(at) != '}'; more; {
		var key string
		if key, at = d.key(at); at == 0 || levels == 0 {
			return nil, 0
		}
		object[d.own(key)], at = d.value(at, levels-1)
		if at, more = d.separator(at, '}'); at == 0 {
			return nil, 0
		}
	}
	return object, at + 1
}

func (d decoder) list(at, levels int) (any, int) {
	list := []any{}
	for more := d.byte(at) != ']'; more; {
		if levels == 0 {
			return nil, 0
		}
		element, end := d.value(at, levels-1)
		if at, more = d.separator(end, ']'); at == 0 {
			return nil, 0
		}
		list = append(list, element)
	}
	return list, at + 1
}

// skip validates a value that may have so many levels of brackets.
func (d decoder) skip(at, levels int) int {
	c := d.byte(at)
	switch {
	case c == '"':
		end, _ := d.restOfString(at + 1)
		return end
	case c == '-' || c-'0' <= 9:
		return d.number(at)
	case c != '{' && c != '[':
		_, end := d.literal(at)
		return end
	case levels == 0:
		return 0
	}
	closing := c + '}' - '{'
	at = d.space(at + 1)
	for more := d.byte(at) != closing; more; {
		if c == '{' {
			if _, at = d.key(at); at == 0 {
				return 0
			}
		}
		if at, more = d.separator(d.skip(at, levels-1), closing); at == 0 {
			return 0
		}
	}
	return at + 1
}
