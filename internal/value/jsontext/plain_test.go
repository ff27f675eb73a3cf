package jsontext

import (
	"math"
	"strconv"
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
				if got := plainWords(string(text)); got != want {
					t.Fatalf("%q without vector instructions: %d, not %d", text, got, want)
				}
				if from := c % 43; from <= at && Plain(string(text[from:at+1])) != min(want, at+1)-from {
					t.Fatalf("%q as a string: %d", text[from:at+1], Plain(string(text[from:at+1])))
				}
			}
		}
	}
}

func TestIntegersOfAllLengths(t *testing.T) {
	for n := int64(0); n >= 0; n += 1 + n/997 {
		for _, n := range []int64{n, -n, n / 10_000 * 10_000, n/10_000*10_000 - 1, n % 10_000 * 10_001, math.MaxInt64 - n} {
			if got, want := string(AppendInt([]byte("x"), n)), "x"+strconv.FormatInt(n, 10); got != want {
				t.Fatalf("%s, not %s", got, want)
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
