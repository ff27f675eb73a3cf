package textfile

import (
	"io"
	"strings"
	"testing"
)

func TestALineBreakInACellDoesNotDecideTheLineEnds(t *testing.T) {
	for text, want := range map[string]string{
		"id,note\r1,\"a\nb\"\r2,c\r": "id,note\n1,\"a\nb\"\n2,c\n",
		"1,\"a\rb\"\n2,c\n":          "1,\"a\rb\"\n2,c\n",
	} {
		if got, err := io.ReadAll(UntilEnd(strings.NewReader(text))); string(got) != want || err != nil {
			t.Errorf("%q is read as %q, %v", text, got, err)
		}
	}
}
