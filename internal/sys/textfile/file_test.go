package textfile_test

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// saved returns a text in the forms in which programs save it, by name of the form.
func saved(t *testing.T, text string) map[string]string {
	t.Helper()
	all := map[string]string{
		"UTF-8":           text,
		"UTF-8 with mark": "\uFEFF" + text,
		"joined":          "\uFEFF" + strings.ReplaceAll(text, "\n", "\n\uFEFF"),
	}
	for name, order := range map[string]unicode.Endianness{"LE": unicode.LittleEndian, "BE": unicode.BigEndian} {
		for mark, policy := range map[string]unicode.BOMPolicy{"": unicode.IgnoreBOM, " with mark": unicode.UseBOM} {
			wide, err := unicode.UTF16(order, policy).NewEncoder().String(text)
			if err != nil {
				t.Fatal(err)
			}
			all["UTF-16"+name+mark] = wide
			if wide, err = utf32.UTF32(utf32.Endianness(order), utf32.BOMPolicy(policy)).NewEncoder().String(text); err != nil {
				t.Fatal(err)
			}
			all["UTF-32"+name+mark] = wide
		}
	}
	return all
}

func TestTextsAreReadHoweverTheyAreSaved(t *testing.T) {
	for _, text := range []string{"", "a", "a\n", "a.csv\n\ngrüße 😀 日本\n上", "a\tb\n上海\n"} {
		for end, lines := range map[string]string{"LF": "\n", "CR LF": "\r\n", "CR": "\r"} {
			for name, content := range saved(t, strings.ReplaceAll(text, "\n", lines)) {
				if got, err := textfile.Decode("x", []byte(content)); got != text || err != nil {
					t.Errorf("%s, %s: %q, %v; want %q", name, end, got, err, text)
				}
			}
		}
	}
}

func TestWhatIsNoTextIsNamed(t *testing.T) {
	for content, want := range map[string]string{
		"a\ngr\xFC\xDFe\n":              "x, line 2: byte 5 (0xFC) is not UTF-8; it looks like Windows-1252: save the file as UTF-8",
		"\x93a\x94":                     "x, line 1: byte 1 (0x93) is not UTF-8; it looks like Windows-1252: save the file as UTF-8",
		"a\r\n\xCF\xF0\xE8\xE2\xE5\xF2": "x, line 2: byte 4 (0xCF) is not UTF-8; the text is in another encoding: save the file as UTF-8",
		"a\xE6\x97":                     "x, line 1: byte 2 (0xE6) is not UTF-8: the text ends in the middle of a character: save the file as UTF-8",
		"\xFF\xFEa\x00\n\x00b":          "x, line 2: byte 7 (0x62) is not UTF-16LE: save the file as UTF-8",
		"\xFE\xFF\x00a\xD8\x00\x00a":    "x, line 1: byte 5 (0xD8) is not UTF-16BE: save the file as UTF-8",
		"a\nb\x00\n\x00":                "x, line 2: there is a zero byte; part of the text may be UTF-16, which >> in PowerShell writes: save the file as UTF-8",
		"\xFF\xFEa\x00\n\x00abc\n":      "x, line 2: the text is UTF-16LE, but what was appended there is not: save the file as UTF-8",
		"\xFF\xFEa\x00\n\x00ab\n":       "x, line 2: the text is UTF-16LE, but what was appended there is not: save the file as UTF-8",
	} {
		if got, err := textfile.Decode("x", []byte(content)); err == nil || err.Error() != want || got != "" {
			t.Errorf("%q: %q, %v\nwant %s", content, got, err, want)
		}
	}
}
