package route

import (
	"bytes"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// scanner reads JSON text and hashes its values without creating them.
type scanner struct{ jsontext.Scanner }

// hash reads one value, which is depth levels deep.
func (s *scanner) hash(depth int) (uint64, error) {
	s.Space()
	switch c := s.Peek(); {
	case c == '"':
		return s.string()
	case c == '-' || isDigit(c):
		return s.number()
	case c == '[':
		return s.list(depth + 1)
	case c == '{':
		return s.object(depth + 1)
	case c == 't':
		return hashTrue, s.Literal("true")
	case c == 'f':
		return hashFalse, s.Literal("false")
	case c == 'n':
		return hashNull, s.Literal("null")
	}
	return 0, s.Unexpected()
}

func (s *scanner) list(depth int) (uint64, error) {
	if depth > maxDepth {
		return 0, errTooDeep
	}
	h := uint64(seedList)
	for first := true; ; first = false {
		if end, err := s.next('[', ']', first); end || err != nil {
			return mix(h), err
		}
		element, err := s.hash(depth)
		if err != nil {
			return 0, err
		}
		h = addElement(h, element)
	}
}

func (s *scanner) object(depth int) (uint64, error) {
	if depth > maxDepth {
		return 0, errTooDeep
	}
	h := uint64(seedMap)
	for first := true; ; first = false {
		if end, err := s.next('{', '}', first); end || err != nil {
			return mix(h), err
		}
		s.Space()
		key, err := s.string()
		if err != nil {
			return 0, err
		}
		s.Space()
		if err := s.Literal(":"); err != nil {
			return 0, err
		}
		value, err := s.hash(depth)
		if err != nil {
			return 0, err
		}
		h += entry(key, value)
	}
}

// next moves to the next element of a list or object. It skips the opening bracket before the first element, and a comma before
// the others. It returns true if it has found the closing bracket instead.
func (s *scanner) next(open, end byte, first bool) (bool, error) {
	s.Space()
	if first {
		if s.Peek() != open {
			return false, s.Unexpected()
		}
		s.At++
		s.Space()
	}
	switch c := s.Peek(); {
	case c == end:
		s.At++
		return true, nil
	case first:
		return false, nil
	case c == ',':
		s.At++
		return false, nil
	}
	return false, s.Unexpected()
}

func (s *scanner) number() (uint64, error) {
	n := number{hash: seedNumber}
	if s.Peek() == '-' {
		n.negative = true
		s.At++
	}
	if s.Peek() == '0' {
		s.At++
	} else if !s.digits(n.digit) {
		return 0, s.Unexpected()
	}
	if s.Peek() == '.' {
		s.At++
		begin := s.At
		if !s.digits(n.digit) {
			return 0, s.Unexpected()
		}
		n.fraction = int64(s.At - begin)
	}
	if c := s.Peek(); c == 'e' || c == 'E' {
		s.At++
		sign := s.Peek()
		if sign == '-' || sign == '+' {
			s.At++
		}
		if !s.digits(n.exponentDigit) {
			return 0, s.Unexpected()
		}
		if sign == '-' {
			n.exponent = -n.exponent
		}
	}
	return n.sum(), nil
}

// digits calls add for each of the following digits. It reports whether there was one.
func (s *scanner) digits(add func(byte)) bool {
	begin := s.At
	for s.At < len(s.Text) && isDigit(s.Text[s.At]) {
		add(s.Text[s.At])
		s.At++
	}
	return s.At > begin
}

// string hashes a string as hashString hashes its decoded form.
func (s *scanner) string() (uint64, error) {
	if s.Peek() != '"' {
		return 0, s.Unexpected()
	}
	h := uint64(seedString)
	for s.At++; s.At < len(s.Text); {
		switch c := s.Text[s.At]; {
		case c == '"':
			s.At++
			return mix(h), nil
		case c == '\\':
			r, err := s.Escape()
			if err != nil {
				return 0, err
			}
			h = addRune(h, r)
		case c < ' ':
			return 0, s.Unexpected()
		case c < utf8.RuneSelf:
			h = addByte(h, c)
			s.At++
		default:
			r, size := utf8.DecodeRune(s.Text[s.At:])
			h = addRune(h, r)
			s.At += size
		}
	}
	return 0, s.Unexpected()
}

// skip skips one value. It only searches for its end, because the receiver of the value will find errors in it.
func (s *scanner) skip() error {
	s.Space()
	depth := 0
	for begin := s.At; s.At < len(s.Text); {
		switch c := s.Text[s.At]; c {
		case '"':
			if err := s.skipString(); err != nil {
				return err
			}
			if depth == 0 {
				return nil
			}
		case '[', '{':
			depth++
			s.At++
		case ']', '}':
			if depth == 0 {
				return s.emptyAt(begin)
			}
			s.At++
			if depth--; depth == 0 {
				return nil
			}
		case ',', ' ', '\t', '\n', '\r':
			if depth == 0 {
				return s.emptyAt(begin)
			}
			s.At++
		default:
			s.At++
		}
	}
	return s.Unexpected()
}

// emptyAt returns an error if the value that began at begin has no text.
func (s *scanner) emptyAt(begin int) error {
	if s.At == begin {
		return s.Unexpected()
	}
	return nil
}

func (s *scanner) skipString() error {
	s.At++
	for {
		n := bytes.IndexByte(s.Text[s.At:], '"')
		if n < 0 {
			s.At = len(s.Text)
			return s.Unexpected()
		}
		inside := s.Text[s.At : s.At+n]
		s.At += n + 1
		if backslashes := len(inside) - len(bytes.TrimRight(inside, `\`)); backslashes%2 == 0 {
			return nil
		}
	}
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }
