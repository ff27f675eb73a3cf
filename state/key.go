package state

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// maxDepth limits how deep lists and objects in a key may be nested, as groupings do.
const maxDepth = 10_000

var errTooDeep = fmt.Errorf("JSON text: nested deeper than %d levels", maxDepth)

// Key appends the canonical text of a key to dst. text is a JSON array. Two texts have the same canonical text exactly if a fields
// grouping treats them as equal, however numbers, strings and blanks are written, and in whichever order objects have their members.
// The canonical text is JSON, too, and its own canonical text.
func Key(dst, text []byte) ([]byte, error) {
	if len(text) > 3 && text[0] == '[' && text[1] == '"' && string(text[2+jsontext.Plain(text[2:]):]) == `"]` {
		return append(dst, text...), nil // most keys are one short text
	}
	w := writer{text: text, out: dst}
	w.space()
	if w.peek() != '[' {
		return dst, errors.New("a key is a JSON array, such as [\"u1\"]")
	}
	if err := w.list(1); err != nil {
		return dst, err
	}
	if w.space(); w.at < len(text) {
		return dst, w.unexpected()
	}
	return w.out, nil
}

// writer reads JSON text from at on, and appends the canonical form of its values to out.
type writer struct {
	text []byte
	at   int
	out  []byte
}

// value writes one value, which is depth levels deep.
func (w *writer) value(depth int) error {
	w.space()
	switch c := w.peek(); {
	case c == '"':
		return w.string()
	case c == '-' || isDigit(c):
		return w.number()
	case c == '[':
		return w.list(depth + 1)
	case c == '{':
		return w.object(depth + 1)
	case c == 't':
		return w.literal("true")
	case c == 'f':
		return w.literal("false")
	case c == 'n':
		return w.literal("null")
	}
	return w.unexpected()
}

func (w *writer) list(depth int) error {
	if depth > maxDepth {
		return errTooDeep
	}
	w.take()
	for first := true; ; first = false {
		if end, err := w.next(']', first); end || err != nil {
			return err
		}
		if err := w.value(depth); err != nil {
			return err
		}
	}
}

func (w *writer) object(depth int) error {
	if depth > maxDepth {
		return errTooDeep
	}
	w.take()
	begin := len(w.out)
	var ends []int // of the members in out
	for first := true; ; first = false {
		end, err := w.next('}', first)
		if err != nil {
			return err
		}
		if end {
			w.sort(begin, ends)
			return nil
		}
		if w.space(); w.peek() != '"' {
			return w.unexpected()
		}
		if err := w.string(); err != nil {
			return err
		}
		w.space()
		if err := w.literal(":"); err != nil {
			return err
		}
		if err := w.value(depth); err != nil {
			return err
		}
		ends = append(ends, len(w.out))
	}
}

// sort sorts the members of an object, which begin at begin and have a comma between them.
func (w *writer) sort(begin int, ends []int) {
	if len(ends) < 2 {
		return
	}
	members := make([][]byte, len(ends))
	for i, from := 0, begin; i < len(ends); i++ {
		members[i], from = w.out[from:ends[i]], ends[i]+1
	}
	if slices.IsSortedFunc(members, bytes.Compare) {
		return
	}
	slices.SortFunc(members, bytes.Compare)
	copy(w.out[begin:], bytes.Join(members, []byte{','}))
}

// next moves to the next element of a list or object, over a comma if it is not the first one. It returns true if it has found the
// closing bracket instead.
func (w *writer) next(end byte, first bool) (bool, error) {
	w.space()
	switch c := w.peek(); {
	case c == end:
		w.take()
		return true, nil
	case first:
		return false, nil
	case c == ',':
		w.take()
		return false, nil
	}
	return false, w.unexpected()
}

// string writes everything as it is that may stand in a JSON string.
func (w *writer) string() error {
	for w.take(); w.at < len(w.text); {
		n := jsontext.Plain(w.text[w.at:])
		w.out = append(w.out, w.text[w.at:w.at+n]...)
		if w.at += n; w.at == len(w.text) {
			break
		}
		switch c := w.text[w.at]; {
		case c == '"':
			w.take()
			return nil
		case c == '\\':
			r, err := w.escape()
			if err != nil {
				return err
			}
			w.rune(r)
		case c < ' ':
			return w.unexpected()
		default:
			r, size := utf8.DecodeRune(w.text[w.at:])
			w.out = utf8.AppendRune(w.out, r)
			w.at += size
		}
	}
	return w.unexpected()
}

// escaped and escapes are the characters with a short escape sequence, and the letters of these.
const escaped, escapes = "\"\\/\b\f\n\r\t", `"\/bfnrt`

// rune writes a character that was escaped.
func (w *writer) rune(r rune) {
	i := strings.IndexRune(escaped, r)
	switch {
	case i >= 0 && r != '/':
		w.out = append(w.out, '\\', escapes[i])
	case r < ' ':
		w.out = fmt.Appendf(w.out, `\u%04x`, r)
	default:
		w.out = utf8.AppendRune(w.out, r)
	}
}

// escape reads an escape sequence, or two if they are the surrogates of one code point. It returns U+FFFD if they are no code point.
func (w *writer) escape() (rune, error) {
	w.at++
	c := w.peek()
	if c != 'u' {
		i := strings.IndexByte(escapes, c)
		if i < 0 {
			return 0, w.unexpected()
		}
		w.at++
		return rune(escaped[i]), nil
	}
	w.at++
	r, err := w.hex()
	if err != nil || !utf16.IsSurrogate(r) {
		return r, err
	}
	if low := (writer{text: w.text, at: w.at + 2}); bytes.HasPrefix(w.text[w.at:], []byte(`\u`)) {
		l, err := low.hex()
		if pair := utf16.DecodeRune(r, l); err == nil && pair != utf8.RuneError {
			w.at = low.at
			return pair, nil
		}
	}
	return utf8.RuneError, nil
}

// hex reads four hexadecimal digits.
func (w *writer) hex() (rune, error) {
	var r rune
	for range 4 {
		c := w.peek()
		switch {
		case isDigit(c):
			c -= '0'
		case 'a' <= c && c <= 'f':
			c -= 'a' - 10
		case 'A' <= c && c <= 'F':
			c -= 'A' - 10
		default:
			return 0, w.unexpected()
		}
		r = r<<4 | rune(c)
		w.at++
	}
	return r, nil
}

func (w *writer) space() {
	for w.at < len(w.text) && (w.text[w.at] == ' ' || w.text[w.at] == '\t' || w.text[w.at] == '\n' || w.text[w.at] == '\r') {
		w.at++
	}
}

// peek returns the next byte, or 0 at the end.
func (w *writer) peek() byte {
	if w.at >= len(w.text) {
		return 0
	}
	return w.text[w.at]
}

// take copies the next byte.
func (w *writer) take() {
	w.out = append(w.out, w.text[w.at])
	w.at++
}

func (w *writer) literal(want string) error {
	for i := range len(want) {
		if w.peek() != want[i] {
			return w.unexpected()
		}
		w.take()
	}
	return nil
}

func (w *writer) unexpected() error {
	if w.at >= len(w.text) {
		return fmt.Errorf("JSON text: %w", io.ErrUnexpectedEOF)
	}
	return fmt.Errorf("JSON text: unexpected %q at byte %d", w.text[w.at], w.at)
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

const (
	// Numbers with so many digits before the point, or zeros behind it, are written with an exponent.
	longNumber, smallNumber = 21, 6
	// Numbers with a larger power of ten are all the same to groupings, which stop reading an exponent at exponentMax.
	exponentMax   = 1 << 58
	exponentLimit = exponentMax / 2
)

// number writes a number by its value: 1, 1.0 and 10e-1 are the same. It never computes that value, which can be 1e400.
func (w *writer) number() error {
	begin := len(w.out)
	if w.peek() == '-' {
		w.take()
	}
	first := len(w.out)
	if w.peek() == '0' {
		w.at++
	} else if w.digits() == 0 {
		return w.unexpected()
	}
	c := w.peek()
	if c != '.' && c != 'e' && c != 'E' && first < len(w.out) && len(w.out)-first <= longNumber {
		return nil // an integer without a leading zero
	}
	power := 0
	if c == '.' {
		w.at++
		if power = -w.digits(); power == 0 {
			return w.unexpected()
		}
		c = w.peek()
	}
	if c == 'e' || c == 'E' {
		exponent, err := w.exponent()
		if err != nil {
			return err
		}
		power += exponent
	}
	w.out = append(w.out[:first], bytes.TrimLeft(w.out[first:], "0")...)
	digits := len(w.out)
	w.out = w.out[:first+len(bytes.TrimRight(w.out[first:], "0"))]
	power += digits - len(w.out)
	if len(w.out) == first {
		w.out = append(w.out[:begin], '0')
		return nil
	}
	w.scale(first, max(-exponentLimit, min(power, exponentLimit)))
	return nil
}

// scale multiplies the digits at the end of out, which begin at first, by a power of ten.
func (w *writer) scale(first, power int) {
	switch whole := len(w.out) - first + power; { // digits before the point
	case power >= 0 && whole <= longNumber:
		w.out = append(w.out, "000000000000000000000"[:power]...)
	case power < 0 && whole > 0:
		w.out = slices.Insert(w.out, first+whole, '.')
	case power < 0 && whole > -smallNumber:
		w.out = slices.Insert(w.out, first, []byte("0.000000")[:2-whole]...)
	default:
		w.out = strconv.AppendInt(append(w.out, 'e'), int64(power), 10)
	}
}

// digits copies digits and returns their number.
func (w *writer) digits() int {
	begin := w.at
	for isDigit(w.peek()) {
		w.at++
	}
	w.out = append(w.out, w.text[begin:w.at]...)
	return w.at - begin
}

func (w *writer) exponent() (int, error) {
	w.at++
	sign := w.peek()
	if sign == '-' || sign == '+' {
		w.at++
	}
	if !isDigit(w.peek()) {
		return 0, w.unexpected()
	}
	n := 0
	for ; isDigit(w.peek()); w.at++ {
		n = min(n*10+int(w.text[w.at]-'0'), exponentMax)
	}
	if sign == '-' {
		return -n, nil
	}
	return n, nil
}
