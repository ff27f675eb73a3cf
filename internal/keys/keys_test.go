package basic

import (
	"encoding/json"
	"math"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/expression"
	"github.com/gstorm/gstorm/connectors/line"
)

// TestKeysAreTheSameForAllForms compares keys with what encoding/json writes, because keys are stored.
func TestKeysAreTheSameForAllForms(t *testing.T) {
	values := []any{
		"word", "", `"`, `a\b`, "a\tb", "\x7f", "Fluß", "\u2028", "<a&b>", `","`, json.Number("1"), json.Number("1.0"), json.Number("-0"),
		json.Number("1e3"), json.Number("12345678901234567890"), json.Number("0.5"), true, nil, []any{"a", json.Number("2.0")}, map[string]any{"b": "x", "a": nil},
	}
	check := func(keys *keyReader, tuple *gstorm.Tuple, want string) {
		t.Helper()
		if got, err := keys.read(tuple); err != nil || string(got) != want {
			t.Errorf("%s, %v: %s, %v, not %s", tuple.JSON, tuple.Values, got, err, want)
		}
	}
	one, both := &keyReader{fields: []string{"a"}}, &keyReader{fields: []string{"b", "a"}}
	for i, value := range values {
		other := values[(i+7)%len(values)]
		want, err := line.AppendJSON(nil, expression.Plain([]any{value}))
		if err != nil {
			t.Fatal(err)
		}
		wantBoth, err := line.AppendJSON(nil, expression.Plain([]any{other, value}))
		if err != nil {
			t.Fatal(err)
		}
		single, pair := &gstorm.Source{Fields: gstorm.Fields{"a"}}, &gstorm.Source{Fields: gstorm.Fields{"a", "b"}}
		text, err := json.Marshal([]any{value}) // with escapes that keys don't have
		if err != nil {
			t.Fatal(err)
		}
		textBoth, err := json.Marshal([]any{value, other})
		if err != nil {
			t.Fatal(err)
		}
		check(one, &gstorm.Tuple{Source: single, JSON: text}, string(want))
		check(one, &gstorm.Tuple{Source: single, Values: gstorm.Values{value}}, string(want))
		check(one, &gstorm.Tuple{Source: pair, JSON: textBoth}, string(want))
		check(both, &gstorm.Tuple{Source: pair, JSON: textBoth}, string(wantBoth))
		check(both, &gstorm.Tuple{Source: pair, Values: gstorm.Values{value, other}}, string(wantBoth))
	}
	if _, err := one.read(&gstorm.Tuple{Source: &gstorm.Source{Fields: gstorm.Fields{"a"}}, Values: gstorm.Values{math.NaN()}}); err == nil {
		t.Error("NaN has a key")
	}
}
