package state

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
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
	w := writer{Scanner: jsontext.Scanner{Text: text}, out: dst}
	w.Space()
	if w.Peek() != '[' {
		return dst, errors.New("a key is a JSON array, such as [\"u1\"]")
	}
	if err := w.list(1); err != nil {
		return dst, err
	}
	if w.Space(); w.At < len(text) {
		return dst, w.Unexpected()
	}
	return w.out, nil
}

// writer reads JSON text from At on, and appends the canonical form of its values to out.
type writer struct {
	jsontext.Scanner
	out []byte
}

// value writes one value, which is depth levels deep.
func (w *writer) value(depth int) error {
	w.Space()
	switch c := w.Peek(); {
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
	return w.Unexpected()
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
		if w.Space(); w.Peek() != '"' {
			return w.Unexpected()
		}
		if err := w.string(); err != nil {
			return err
		}
		w.Space()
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
	w.Space()
	switch c := w.Peek(); {
	case c == end:
		w.take()
		return true, nil
	case first:
		return false, nil
	case c == ',':
		w.take()
		return false, nil
	}
	return false, w.Unexpected()
}

// string writes everything as it is that may stand in a JSON string.
func (w *writer) string() error {
	for w.take(); w.At < len(w.Text); {
		n := jsontext.Plain(w.Text[w.At:])
		w.out = append(w.out, w.Text[w.At:w.At+n]...)
		if w.At += n; w.At == len(w.Text) {
			break
		}
		switch c := w.Text[w.At]; {
		case c == '"':
			w.take()
			return nil
		case c == '\\':
			r, err := w.Escape()
			if err != nil {
				return err
			}
			w.rune(r)
		case c < ' ':
			return w.Unexpected()
		default:
			r, size := utf8.DecodeRune(w.Text[w.At:])
			w.out = utf8.AppendRune(w.out, r)
			w.At += size
		}
	}
	return w.Unexpected()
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

// take copies the next byte.
func (w *writer) take() {
	w.out = append(w.out, w.Text[w.At])
	w.At++
}

func (w *writer) literal(want string) error {
	for i := range len(want) {
		if w.Peek() != want[i] {
			return w.Unexpected()
		}
		w.take()
	}
	return nil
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
	if w.Peek() == '-' {
		w.take()
	}
	first := len(w.out)
	if w.Peek() == '0' {
		w.At++
	} else if w.digits() == 0 {
		return w.Unexpected()
	}
	c := w.Peek()
	if c != '.' && c != 'e' && c != 'E' && first < len(w.out) && len(w.out)-first <= longNumber {
		return nil // an integer without a leading zero
	}
	power := 0
	if c == '.' {
		w.At++
		if power = -w.digits(); power == 0 {
			return w.Unexpected()
		}
		c = w.Peek()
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
	begin := w.At
	for isDigit(w.Peek()) {
		w.At++
	}
	w.out = append(w.out, w.Text[begin:w.At]...)
	return w.At - begin
}

func (w *writer) exponent() (int, error) {
	w.At++
	sign := w.Peek()
	if sign == '-' || sign == '+' {
		w.At++
	}
	if !isDigit(w.Peek()) {
		return 0, w.Unexpected()
	}
	n := 0
	for ; isDigit(w.Peek()); w.At++ {
		n = min(n*10+int(w.Text[w.At]-'0'), exponentMax)
	}
	if sign == '-' {
		return -n, nil
	}
	return n, nil
}
