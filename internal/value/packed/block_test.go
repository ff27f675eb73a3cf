package packed

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// The rows of a block have what was added, as values or as JSON: decoded, viewed, and looked at one by one.
func TestABlockHasItsRows(t *testing.T) {
	texts := rapid.Map(rapid.SampledFrom([]int{0, 15, 16, 17, 127, 128, 16_370, 16_384}), func(n int) any { return strings.Repeat("x", n) })
	inJSON := rapid.OneOf(texts, rapid.String().AsAny(), rapid.SampledFrom([]any{nil, true, json.Number("-1.50"), []any{"a", nil}, map[string]any{"k": json.Number("1")}}))
	rapid.Check(t, func(t *rapid.T) {
		var b Block
		var want [][]any
		picker, wanted := &jsontext.Picker{Keys: []string{"c", "a", "b"}}, rapid.SliceOfN(rapid.Bool(), 3, 3).Draw(t, "wanted")
		for range rapid.IntRange(1, 6).Draw(t, "rows") {
			if b.Add([]any{"a", func() {}}) == nil || b.AddObject(picker, `{"c":"a","a":}`, 10) {
				t.Fatal("an invalid row is added")
			}
			row := rapid.SliceOfN(inJSON, 3, 3).Draw(t, "row")
			if text, _ := json.Marshal(map[string]any{"c": row[0], "a": row[1], "b": row[2], "d": 1}); rapid.Bool().Draw(t, "as JSON") {
				b.AddObject(picker, string(text), 10)
			} else if row[1] = goValue().Draw(t, "value"); b.Add(row) != nil {
				t.Fatal("a valid row is refused")
			}
			want = append(want, row)
		}
		rows, viewer := b.Rows(), NewViewer(wanted)
		for _, values := range want {
			row := rows.Next()
			got, _ := Values(row)
			viewed, ok := viewer.Values(row)
			if diff := cmp.Diff(values, got, cmpopts.EquateNaNs(), cmpopts.EquateEmpty()); diff != "" || !ok {
				t.Fatal(diff, ok)
			}
			for i, v := range got {
				if text, ok := String(row, i); ok != isString(v) || ok && string(text) != v {
					t.Fatalf("the string %d is %q, %t, want %#v", i, text, ok, v)
				}
				if !wanted[i] {
					v = nil
				}
				if !cmp.Equal(viewed[i], v, cmpopts.EquateNaNs()) {
					t.Fatalf("value %d is viewed as %#v, want %#v", i, viewed[i], v)
				}
			}
			if _, ok := viewer.Values(row[:rapid.IntRange(0, len(row)-1).Draw(t, "cut")]); ok {
				t.Fatal("a part of a row is viewed")
			}
		}
		if rows.More() || b.Len() != len(want) {
			t.Fatalf("%d rows, want %d", b.Len(), len(want))
		}
	})
}

func isString(v any) bool { _, is := v.(string); return is }
