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
	"github.com/gstorm/gstorm/internal/value/packed"
)

// FuzzRecords: a text is divided into the same records however its bytes come, each behind the one before, and a line that is whole JSON is
// a record where all lines are.
func FuzzRecords(f *testing.F) {
	for _, seed := range []string{"", `{"a":1}`, "{\n  \"a\": [1]\n}\n{", `[{"a":1},{"b":2}]`, `{"a":1}{"b":2} x`, "[\n[\n[", "a\n{\"b\n}", "\uFEFF{}\n\uFEFF{}", "{}\xEF\n[1]",
		"{}\n{\"a\":1} \r\n{}\n{\"a\":\n2}\n{}\n[{}]\n{}\n{\"a\":\"\xff\"}\n"} {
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
				if all[i] = append(all[i], l); i == 0 {
					all[i] = appendPacked(all[i], records)
				}
			}
		}
		for i, l := range all[0][:min(len(all[0]), len(all[1]))] {
			if l.Offset < 0 {
				all[0][i].Offset, all[0][i].Text = all[1][i].Offset, all[1][i].Text
			}
		}
		if diff := cmp.Diff(all[0], all[1]); diff != "" {
			t.Errorf("%q: at once and packed, and byte by byte: %s", text, diff)
		}
	})
}

// appendPacked appends the next record if it can be packed. It has no text, and the offset -1.
func appendPacked(lines []Line, from Cutter) []Line {
	var block packed.Block
	end, number := from.(*records).Pack(&block, 1)
	if number == 0 {
		return lines
	}
	rows := block.Rows()
	values, err := packed.Values(rows.Next())
	return append(lines, Line{Position: Position{Offset: -1}, End: end, Number: number, Values: values, Err: err})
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
