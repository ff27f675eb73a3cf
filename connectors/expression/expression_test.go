package expression

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
)

func TestErrorsSayWhereAndWhatThereIs(t *testing.T) {
	known := []gstorm.Fields{{"word", "count"}, {"word", "line"}}
	for text, want := range map[string]string{
		"":                          "the expression is empty",
		"word ==":                   `the expression "word ==", line 1, column 7: unexpected token EOF`,
		"wrod == 1":                 `the expression "wrod == 1", line 1, column 1: unknown name wrod, did you mean word?`,
		"word == 1 && x":            `the expression "word == 1 && x", line 1, column 14: unknown name x (the fields: word, count, line)`,
		"1 + 2":                     `the expression "1 + 2": expected bool, but got int`,
		`word == "a" && count > 10`: "",
	} {
		_, err := Condition(text, known)
		if got := ""; err != nil {
			got = err.Error()
			if got != want {
				t.Errorf("%s:\n got %s\nwant %s", text, got, want)
			}
		} else if want != "" {
			t.Errorf("%s: no error", text)
		}
	}
}

func TestACondition(t *testing.T) {
	source := &gstorm.Source{Component: "c", Fields: gstorm.Fields{"word", "count"}}
	e, err := Condition(`word == "storm" && count > 10`, []gstorm.Fields{source.Fields})
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{`["storm",11]`: true, `["storm",10.5]`: true, `["storm",10]`: false, `["rain",11]`: false} {
		if got, err := e.True(&gstorm.Tuple{Source: source, JSON: []byte(text)}); got != want || err != nil {
			t.Errorf("%s: %v, %v", text, got, err)
		}
	}
	if _, err := e.True(&gstorm.Tuple{Source: source, JSON: []byte(`["storm","many"]`)}); err == nil {
		t.Error("a text is more than 10")
	}
}

func TestIntegersAboveInt64(t *testing.T) {
	source := &gstorm.Source{Component: "c", Fields: gstorm.Fields{"a", "b", "order"}}
	for text, want := range map[string]any{
		"a == b": false, "a == order.id": true, "order.id": json.Number("18446744073709551615"), "string(b)": "18446744073709551614",
		"a > 5": true, "a / 1e19 > 1.8": true,
	} {
		e, err := Compile(text, nil)
		if err != nil {
			t.Fatal(err)
		}
		row := Row{Tuple: &gstorm.Tuple{Source: source, JSON: []byte(`[18446744073709551615, 18446744073709551614, {"id": 18446744073709551615}]`)}}
		if got, err := row.Value(e); got != want || err != nil {
			t.Errorf("%s is %v, %v", text, got, err)
		}
	}
}

// TestFieldsLikeFunctions: a field can have the name of a function, whether the fields are known or not.
func TestFieldsLikeFunctions(t *testing.T) {
	source := &gstorm.Source{Component: "c", Fields: gstorm.Fields{"words", "count", "max"}}
	tuple := &gstorm.Tuple{Source: source, JSON: []byte(`[["a", "b"], 5, 4]`)}
	for _, inputs := range [][]gstorm.Fields{nil, {source.Fields}} {
		for _, text := range []string{"count > 3", `$env["count"] > 3`, "any(words, # == 'b' and count > 3)", "count > max and max == 4", `len(words) == 2 and count == 5`, "let n = count; n == 5"} {
			e, err := Condition(text, inputs)
			if err != nil {
				t.Error(err)
				continue
			}
			if got, err := e.True(tuple); !got || err != nil {
				t.Errorf("%s with the fields %v: %v, %v", text, inputs, got, err)
			}
		}
	}
}

// TestValuesThatTuplesCanHave: whatever type an expression computes, also within lists, can go to another process.
func TestValuesThatTuplesCanHave(t *testing.T) {
	source := &gstorm.Source{Component: "c", Fields: gstorm.Fields{"text"}}
	for text, want := range map[string]any{
		`text`: json.Number("1.50"), `duration("90s")`: "1m30s", `date("2026-01-31T12:00:00Z")`: "2026-01-31T12:00:00Z",
		`[date("2026-01-31T12:00:00Z"), {"took": duration("90s")}]`: []any{"2026-01-31T12:00:00Z", map[string]any{"took": "1m30s"}},
		`split("a b", " ")`: []any{"a", "b"},
	} {
		e, err := Compile(text, nil)
		if err != nil {
			t.Fatal(err)
		}
		row := Row{Tuple: &gstorm.Tuple{Source: source, JSON: []byte(`[1.50]`)}}
		got, err := row.Value(e)
		if diff := cmp.Diff(want, got); diff != "" || err != nil {
			t.Errorf("%s: %v %s", text, err, diff)
		}
	}
}
