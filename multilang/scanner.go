package multilang

import (
	"cmp"
	"strconv"
	"unicode/utf16"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// maxDepth is the maximum nesting of values. The JSON parsers of Python and Ruby have lower limits.
const maxDepth = 1000

// Why values are rejected.
const (
	noSuchNumber = "JSON has no such number"
	notJSON      = "not written as JSON"
)

// Words that the reader of another encoding writes for values that JSON can't express. Reader handles them like NaN:
// it rejects the tuple, with the reason.
const (
	BinaryWord    = "Binary"        // bytes that are no text
	ExtensionWord = "ExtensionType" // a value of a type that the encoding leaves to its users
	KeyWord       = "Key"           // the value of a key that can't be text
)

// noValue has the reason for each of these words.
var noValue = map[string]string{
	"NaN": noSuchNumber, "Infinity": noSuchNumber, "-Infinity": noSuchNumber,
	BinaryWord:    "bytes that are no text in UTF-8 have no form in JSON; send them in base64",
	ExtensionWord: "an extension type has no form in JSON; send it as text or numbers",
	KeyWord:       "the key of a map has to be text or a number",
}

// scanner finds the end of a JSON value and checks it, in one pass. jsoniter's Iterator can't do that: it does not
// tell its position, copies skipped values, and accepts invalid numbers, bytes that are not UTF-8 and half surrogate
// pairs. So the Iterator only reads text that the scanner has checked.
//
// A value that JSON can't express (NaN, 01) is recorded in bad, and the scan continues, because the rest of the
// message is still valid. The scan stops if the end of a value can't be determined.
type scanner struct {
	buf   []byte
	pos   int
	depth int

	dirty bool        // the value is not ASCII on one line, or not Unicode: pass on what appendCompact makes of it
	bad   *ValueError // the first thing since reset that JSON does not have
	open  int         // depth of the container whose step is the next to go in front of bad.Path
	arity int         // number of elements of the last array that ended at depth 0

	fault   string // why the scan stopped
	faultAt int    // and where
}

// reset begins a new value at pos.
func (s *scanner) reset(pos int) {
	s.pos, s.depth, s.dirty, s.bad, s.arity = pos, 0, false, nil, 0
}

// value scans one value with the white space around it. It returns false if the scan stopped.
func (s *scanner) value() bool {
	c, ok := s.peek()
	if !ok {
		return s.stop("the text ends where a value is expected")
	}
	switch c {
	case '"':
		ok = s.str()
	case '[', '{':
		switch {
		case s.depth >= maxDepth:
			ok = s.skipDeep()
		case c == '[':
			ok = s.array()
		default:
			ok = s.object()
		}
	default:
		ok = s.literal()
	}
	if ok {
		s.space()
	}
	return ok
}

func (s *scanner) array() bool {
	s.pos++
	s.depth++
	n := 0
	if c, ok := s.peek(); ok && c == ']' {
		s.pos++
	} else {
		for more := true; more; n++ {
			n += s.skipIntegers()
			if !s.value() {
				return false
			}
			if s.bad != nil && s.open == s.depth {
				s.step(n, "["+strconv.Itoa(n)+"]")
			}
			if more, ok = s.more(']'); !ok {
				return false
			}
		}
	}
	if s.depth--; s.depth == 0 {
		s.arity = n
	}
	return true
}

// skipIntegers moves past the next elements of an array while they are positive integers right before a comma, and returns their number.
func (s *scanner) skipIntegers() (n int) {
	text, from := s.buf, s.pos
	for from < len(text) && text[from]-'1' <= 8 {
		to := from + 1
		for to < len(text) && text[to]-'0' <= 9 {
			to++
		}
		if to == len(text) || text[to] != ',' {
			break
		}
		from, n = to+1, n+1
	}
	s.pos = from
	return n
}

func (s *scanner) object() bool {
	s.pos++
	s.depth++
	if c, ok := s.peek(); ok && c == '}' {
		s.pos++
	} else {
		for more := true; more; {
			key, ok := s.key()
			if !ok || !s.value() {
				return false
			}
			if s.bad != nil && s.open == s.depth {
				s.step(-1, pathKey(key))
			}
			if more, ok = s.more('}'); !ok {
				return false
			}
		}
	}
	s.depth--
	return true
}

// members scans an object and calls value for each of its values.
func (s *scanner) members(value func(name []byte) bool) bool {
	s.pos++
	if c, ok := s.peek(); ok && c == '}' {
		s.pos++
		return true
	}
	for more := true; more; {
		name, ok := s.key()
		if !ok || !value(name) {
			return false
		}
		if more, ok = s.more('}'); !ok {
			return false
		}
	}
	return true
}

// elements scans an array and calls element for each element.
func (s *scanner) elements(element func() bool) bool {
	s.pos++
	if c, ok := s.peek(); ok && c == ']' {
		s.pos++
		return true
	}
	for more := true; more; {
		if !element() {
			return false
		}
		var ok bool
		if more, ok = s.more(']'); !ok {
			return false
		}
	}
	return true
}

// key scans a key with its colon, and returns the key without quotes.
func (s *scanner) key() ([]byte, bool) {
	if c, ok := s.peek(); !ok || c != '"' {
		return nil, s.stop("a key is expected")
	}
	start := s.pos + 1
	if !s.str() {
		return nil, false
	}
	key := s.buf[start : s.pos-1]
	if c, ok := s.peek(); !ok || c != ':' {
		return nil, s.stop("a colon is expected")
	}
	s.pos++
	return key, true
}

// more scans the text after an element: a comma before another element, or the closing bracket.
func (s *scanner) more(closing byte) (more, ok bool) {
	c, ok := s.peek()
	if !ok || c != ',' && c != closing {
		return false, s.stop("a comma or a closing bracket is expected")
	}
	s.pos++
	return c == ',', true
}

func (s *scanner) str() bool {
	buf := s.buf
	for i := s.pos + 1; i < len(buf); {
		if i += jsontext.Plain(buf[i:]); i == len(buf) {
			break
		}
		switch c := buf[i]; {
		case c == '"':
			s.pos = i + 1
			return true
		case c == '\\':
			i = s.escape(i)
		default:
			s.dirty = true
			i++
		}
	}
	return s.stop("the text ends inside a string")
}

// escape scans the escape at i and returns the position after it.
func (s *scanner) escape(i int) int {
	if i+1 >= len(s.buf) {
		return len(s.buf)
	}
	switch s.buf[i+1] {
	case '"', '\\', '/', 'b', 'f', 'n', 'r', 't':
		return i + 2
	case 'u':
		r := hex4(s.buf[i+2:])
		if r < 0 {
			break
		}
		if !utf16.IsSurrogate(r) {
			return i + 6
		}
		if surrogatePair(s.buf[i:]) >= 0 {
			return i + 12
		}
		s.dirty = true
		return i + 6
	}
	s.reject(i, i+2, "JSON has no such escape")
	return i + 2
}

func (s *scanner) literal() bool {
	start := s.pos
	for s.pos < len(s.buf) && isWord(s.buf[s.pos]) {
		s.pos++
	}
	word := s.buf[start:s.pos]
	if len(word) == 0 {
		return s.stop("a value is expected")
	}
	switch string(word) {
	case "true", "false", "null":
		return true
	}
	if !isNumber(word) {
		s.reject(start, s.pos, cmp.Or(noValue[string(word)], notJSON))
	}
	return true
}

// skipDeep skips an array or object that is nested too deep, without checking its content.
func (s *scanner) skipDeep() bool {
	s.reject(s.pos, s.pos, "nested deeper than "+strconv.Itoa(maxDepth))
	for open := 0; s.pos < len(s.buf); {
		switch s.buf[s.pos] {
		case '"':
			if !s.str() {
				return false
			}
			continue
		case '[', '{':
			open++
		case ']', '}':
			open--
		}
		if s.pos++; open == 0 {
			return true
		}
	}
	return s.stop("the text ends inside an array or object")
}

// peek skips white space and returns the next byte.
func (s *scanner) peek() (byte, bool) {
	s.space()
	if s.pos < len(s.buf) {
		return s.buf[s.pos], true
	}
	return 0, false
}

func (s *scanner) space() {
	for ; s.pos < len(s.buf); s.pos++ {
		switch s.buf[s.pos] {
		case ' ', '\t':
		case '\n', '\r':
			s.dirty = true
		default:
			return
		}
	}
}

func (s *scanner) stop(why string) bool {
	s.fault, s.faultAt = why, s.pos
	return false
}

// reject records a value that JSON can't express. The containers around it add their parts of its path when their
// scans end.
func (s *scanner) reject(start, end int, why string) {
	if s.bad == nil {
		s.bad = &ValueError{Field: -1, Text: clip(s.buf[start:min(end, len(s.buf))], maxValueText), Reason: why}
		s.open = s.depth
	}
}

// step adds the step from a container to the beginning of the path. n is the index in an array, otherwise -1.
func (s *scanner) step(n int, step string) {
	s.bad.Path = step + s.bad.Path
	if s.open--; s.open == 0 {
		s.bad.Field = n
	}
}

func pathKey(key []byte) string {
	for _, c := range key {
		if !isWord(c) {
			return "[" + strconv.Quote(clip(key, maxValueText)) + "]"
		}
	}
	return "." + clip(key, maxValueText)
}

// isWord reports whether c can be part of a number or of a literal such as true or -Infinity.
func isWord(c byte) bool {
	return '0' <= c && c <= '9' || 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || c == '-' || c == '+' || c == '.' || c == '_'
}

// isNumber reports whether s is a valid number in JSON.
func isNumber[T string | []byte](s T) bool {
	i := 0
	digits := func() bool {
		from := i
		for i < len(s) && '0' <= s[i] && s[i] <= '9' {
			i++
		}
		return i > from
	}
	if i < len(s) && s[i] == '-' {
		i++
	}
	if i < len(s) && s[i] == '0' {
		i++
	} else if !digits() {
		return false
	}
	if i < len(s) && s[i] == '.' {
		if i++; !digits() {
			return false
		}
	}
	if i < len(s) && (s[i] == 'e' || s[i] == 'E') {
		if i++; i < len(s) && (s[i] == '-' || s[i] == '+') {
			i++
		}
		if !digits() {
			return false
		}
	}
	return i == len(s)
}

// surrogatePair returns the character of the two escapes at the start of b, or -1 if they are not a surrogate pair.
func surrogatePair(b []byte) rune {
	if len(b) < 12 || b[6] != '\\' || b[7] != 'u' {
		return -1
	}
	if r := utf16.DecodeRune(hex4(b[2:]), hex4(b[8:])); r != '\uFFFD' {
		return r
	}
	return -1
}

// hex4 returns the value of the four hexadecimal digits at the start of b, or -1 if they are invalid.
func hex4(b []byte) rune {
	if len(b) < 4 {
		return -1
	}
	var r rune
	for _, c := range b[:4] {
		switch {
		case '0' <= c && c <= '9':
			c -= '0'
		case 'a' <= c && c <= 'f':
			c -= 'a' - 10
		case 'A' <= c && c <= 'F':
			c -= 'A' - 10
		default:
			return -1
		}
		r = r<<4 | rune(c)
	}
	return r
}
