package base64text_test

import (
	"encoding/json"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/value/base64text"
)

// Callers cut exact pieces from a block, so nothing behind the string may be written.
func TestStringsAreThoseOfEncodingJSON(t *testing.T) {
	content := make([]byte, 300)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for n := range content {
		block := make([]byte, 1+base64text.Len(n)+64)
		got := base64text.Append(block[:1], content[:n])
		want, _ := json.Marshal(content[:n])
		if string(got[1:]) != string(want) || string(block[len(got):]) != string(make([]byte, 64)) {
			t.Fatalf("%d bytes give %q, not %q", n, block, want)
		}
		for _, text := range []string{string(want), strings.ReplaceAll(string(want), "/", `\/`)} {
			if read, ok := base64text.Decode([]byte(text)); !ok || string(read) != string(content[:n]) {
				t.Fatalf("%s is read as %q", text, read)
			}
		}
	}
}
