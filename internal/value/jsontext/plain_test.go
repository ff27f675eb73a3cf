package jsontext

import (
	"strings"
	"testing"
)

// TestPlainEndsAtTheFirstSpecialByte tries each byte at each position, with all neighbours that matter.
func TestPlainEndsAtTheFirstSpecialByte(t *testing.T) {
	special := func(c byte) bool { return c < ' ' || c == '"' || c == '\\' || c >= 0x80 }
	for _, around := range []byte{' ', '!', '#', '[', ']', 0x7f, 'a'} {
		for at := range 43 {
			text := []byte(strings.Repeat(string(around), 43))
			for c := range 256 {
				text[at] = byte(c)
				want := 43
				if special(byte(c)) {
					want = at
				}
				if got := Plain(text); got != want {
					t.Fatalf("%q: %d, not %d", text, got, want)
				}
				if got := Plain(string(text)); got != want {
					t.Fatalf("%q as a string: %d, not %d", text, got, want)
				}
			}
		}
	}
}

func BenchmarkPlain(b *testing.B) {
	text := []byte(strings.Repeat("a", 10_000))
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		Plain(text)
	}
}
