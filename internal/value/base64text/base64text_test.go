package base64text_test

import (
	"encoding/base64"
	"encoding/json"
	"math/rand/v2"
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
	}
}

func TestDecodeReadsWhatAppendWrites(t *testing.T) {
	content := make([]byte, 100)
	_, _ = rand.NewChaCha8([32]byte{}).Read(content)
	for n := range content {
		quoted := base64text.Append(nil, content[:n])
		text := quoted[1 : len(quoted)-1]
		memory := make([]byte, base64text.Room(len(text)))
		if got, ok := base64text.Decode(memory, string(text)); !ok || string(got) != string(content[:n]) {
			t.Fatalf("%s gives %x, %t", text, got, ok)
		}
		for i, c := range text {
			for _, text[i] = range []byte("*,.:@[`{\x00\x7f\x80\xc1\xff") {
				if _, ok := base64text.Decode(memory, string(text)); ok {
					t.Fatalf("%q is accepted", text)
				}
			}
			text[i] = c
		}
	}
}

func TestDecodeAgreesWithEncodingBase64(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 20000 {
		text := make([]byte, random.IntN(13))
		for i := range text {
			const characters = "AZaz09+/AZaz09+/==*"
			text[i] = characters[random.IntN(len(characters))]
		}
		want, err := base64.StdEncoding.DecodeString(string(text))
		got, ok := base64text.Decode(make([]byte, base64text.Room(len(text))), string(text))
		if ok != (err == nil) || ok && string(got) != string(want) {
			t.Fatalf("%s gives %x, %t, and not %x, %v", text, got, ok, want, err)
		}
	}
}
