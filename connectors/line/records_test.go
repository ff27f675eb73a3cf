package line

import (
	"encoding/json"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"
	"unicode/utf8"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm/connectors/catalog"
)

// FuzzRecords: a text is divided into the same records however its bytes come, each behind the one before, and a line that is whole JSON is
// a record where all lines are.
func FuzzRecords(f *testing.F) {
	for _, seed := range []string{"", `{"a":1}`, "{\n  \"a\": [1]\n}\n{", `[{"a":1},{"b":2}]`, `{"a":1}{"b":2} x`, "[\n[\n[", "a\n{\"b\n}", "\uFEFF{}\n\uFEFF{}", "{}\xEF\n[1]"} {
		f.Add(seed, true, 9)
	}
	f.Fuzz(func(t *testing.T, text string, fields bool, longest int) {
		v := catalog.Values{"max_line_bytes": max(1, longest%64), "long_lines": skipLong, "bad_bytes": loseBad, "encoding": "utf-8"}
		if fields {
			v["fields"] = []string{"a"}
		}
		limits, err := NewLimits(v)
		if err != nil {
			t.Fatal(err)
		}
		all := [2][]Line{}
		for i, from := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
			records := Cut("text", from, limits.OfJSON(v))
			for last := int64(-1); ; {
				l, err := records.Next()
				if errors.Is(err, io.EOF) {
					var ok bool
					if l, ok, err = records.Rest(); err == nil && !ok {
						break
					}
				}
				if err != nil {
					t.Fatalf("%q: %v", text, err)
				}
				if l.Offset < last || l.Offset == last && l.Text != "" || l.Number < 1 || l.Number > int64(strings.Count(text, "\n"))+1 {
					t.Fatalf("%q: %+v comes after %d", text, l, last)
				}
				l.Values, _ = parse(l, v.Texts("fields"))
				last, l.Err = l.Offset, nil
				all[i] = append(all[i], l)
			}
		}
		if diff := cmp.Diff(all[0], all[1]); diff != "" {
			t.Errorf("%q: at once and lent, and byte by byte: %s", text, diff)
		}
	})
}

// TestBrokenTextTakesNoTimeOfItsSquare opens brackets that are never closed.
func TestBrokenTextTakesNoTimeOfItsSquare(t *testing.T) {
	limits, err := NewLimits(catalog.Values{"max_line_bytes": 10 << 20, "long_lines": failLong, "bad_bytes": loseBad})
	if err != nil {
		t.Fatal(err)
	}
	records := Cut("text", strings.NewReader(strings.Repeat("[\n", 300_000)), limits.OfJSON(nil))
	for {
		if _, err := records.Next(); errors.Is(err, io.EOF) {
			if _, ok, err := records.Rest(); err != nil {
				t.Fatal(err)
			} else if !ok {
				break
			}
		}
	}
}

// FuzzPick: the values that are picked from an object are those that encoding/json decodes.
func FuzzPick(f *testing.F) {
	for _, seed := range []string{`{"a":1,"b":"x\"\u00fc"}`, "{ \"a\" : [1, {\"b\": \"}\"}] ,\n\"\\u0061\": null, \"c\": true }", `{}`, `{"a":{"a":2},"b":-1e5 ,"a":false}`} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		var object map[string]any
		d := json.NewDecoder(strings.NewReader(text))
		d.UseNumber()
		if !utf8.ValidString(text) || !json.Valid([]byte(text)) || d.Decode(&object) != nil || object == nil {
			t.Skip("only the values of valid objects are picked")
		}
		got, err := parse(Line{Text: text}, []string{"a", "b"})
		if diff := cmp.Diff([]any{object["a"], object["b"]}, got); diff != "" || err != nil {
			t.Errorf("%s: %v %s", text, err, diff)
		}
	})
}
