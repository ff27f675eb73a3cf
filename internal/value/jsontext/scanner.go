package jsontext

import (
	"fmt"
	"io"
	"unicode/utf16"
	"unicode/utf8"
)

// Scanner has the steps that readers of JSON text share. All methods begin at At, and set it to the end of what they have read.
type Scanner struct {
	Text []byte
	At   int
}

// Space skips white space.
func (s *Scanner) Space() {
	for s.At < len(s.Text) && (s.Text[s.At] == ' ' || s.Text[s.At] == '\t' || s.Text[s.At] == '\n' || s.Text[s.At] == '\r') {
		s.At++
	}
}

// Peek returns the next byte, or 0 at the end.
func (s *Scanner) Peek() byte {
	if s.At >= len(s.Text) {
		return 0
	}
	return s.Text[s.At]
}

// Literal reads exactly the bytes of want.
func (s *Scanner) Literal(want string) error {
	for i := range len(want) {
		if s.Peek() != want[i] {
			return s.Unexpected()
		}
		s.At++
	}
	return nil
}

// Unexpected returns the error for the next byte, or for the end of the text.
func (s *Scanner) Unexpected() error {
	if s.At >= len(s.Text) {
		return fmt.Errorf("JSON text: %w", io.ErrUnexpectedEOF)
	}
	return fmt.Errorf("JSON text: unexpected %q at byte %d", s.Text[s.At], s.At)
}

// Escape reads an escape sequence, or two if they are the surrogates of one code point. It returns U+FFFD if they are no code
// point.
func (s *Scanner) Escape() (rune, error) {
	s.At++
	c := s.Peek()
	if c == 'u' {
		s.At++
		r, err := s.hex()
		if err != nil || !utf16.IsSurrogate(r) {
			return r, err
		}
		low := Scanner{s.Text, s.At}
		if low.Literal(`\u`) != nil {
			return utf8.RuneError, nil
		}
		l, err := low.hex()
		if pair := utf16.DecodeRune(r, l); err == nil && pair != utf8.RuneError {
			s.At = low.At
			return pair, nil
		}
		return utf8.RuneError, nil
	}
	const from, to = `"\/bfnrt`, "\"\\/\b\f\n\r\t"
	for i := range len(from) {
		if from[i] == c {
			s.At++
			return rune(to[i]), nil
		}
	}
	return 0, s.Unexpected()
}

// hex reads four hexadecimal digits.
func (s *Scanner) hex() (rune, error) {
	var r rune
	for range 4 {
		c := s.Peek()
		switch {
		case '0' <= c && c <= '9':
			c -= '0'
		case 'a' <= c && c <= 'f':
			c -= 'a' - 10
		case 'A' <= c && c <= 'F':
			c -= 'A' - 10
		default:
			return 0, s.Unexpected()
		}
		r = r<<4 | rune(c)
		s.At++
	}
	return r, nil
}
