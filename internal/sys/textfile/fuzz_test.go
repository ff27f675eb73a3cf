package textfile_test

import (
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// FuzzText checks that a file is read as text with only one kind of line end, or that an error names the file, and that a stream
// is read the same, in whatever pieces its bytes arrive.
func FuzzText(f *testing.F) {
	for _, seed := range []string{"", "a\r\nb\rc", "\uFEFFgrün\n\uFEFF", "\xFF\xFEa\x00\n\x00", "\x00a\x00\n", "\xFF\xFE\x00\x00a\x00\x00\x00", "gr\xFCn", "a\x00", "\xEF\xBB"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, content []byte) {
		text, err := textfile.Decode("f", content)
		if bad := new(textfile.Error); err != nil && (!errors.As(err, &bad) || bad.File != "f" || bad.Line < 1) {
			t.Errorf("%q: %v", content, err)
		}
		if !utf8.ValidString(text) || strings.ContainsAny(text, "\r\x00") {
			t.Errorf("%q is read as %q", content, text)
		}
		shown, _ := textfile.Detect(content, textfile.UTF8)
		var read []string
		for _, from := range []io.Reader{bytes.NewReader(content), iotest.OneByteReader(bytes.NewReader(content))} {
			r := textfile.NewReader(from, textfile.UTF8, false)
			all, err := io.ReadAll(r)
			if r.Finish() {
				rest, _ := io.ReadAll(r)
				all = append(all, rest...)
			}
			if err != nil || r.Consumed() != int64(len(content)) || len(all) > 0 && r.Encoding() != shown {
				t.Errorf("%q: %v, %d bytes, %s", content, err, r.Consumed(), r.Encoding())
			}
			read = append(read, string(all))
		}
		if read[0] != read[1] {
			t.Errorf("%q is read as %q at once, and %q byte by byte", content, read[0], read[1])
		}
	})
}
