package typed_test

import (
	"encoding/json"
	"fmt"
	"math/big"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/multilang"
)

type fataler interface{ Fatalf(string, ...any) }

// convert returns what a bolt gets for the JSON text of a value, or the error. It checks that a tuple of Go values gives the same, that the
// neighbours keep their bytes, and that converting again changes nothing.
func convert(t fataler, typeText, text string, form typed.Form) (string, error) {
	const before, after = `[{"z":1.50, "a":"],\""},`, `,[1,2]]`
	source := &gstorm.Source{Fields: gstorm.Fields{"before", "v", "after"}}
	var keys gstorm.Fields
	if form.Key {
		keys = gstorm.Fields{"v"}
	}
	c := typed.NewConverter(source.Fields, gstorm.Types{"v": typeText}, keys, form.Builtin)
	asText := gstorm.Tuple{Source: source, JSON: []byte(before + text + after)}
	values, err := (&gstorm.Tuple{Source: source, JSON: asText.JSON}).Decode()
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	asValues := gstorm.Tuple{Source: source, Values: values}
	err = c.Tuple(&asText)
	if other := c.Tuple(&asValues); fmt.Sprint(err) != fmt.Sprint(other) {
		t.Fatalf("%s as %s: the text gives %v, and the values %v", text, typeText, err, other)
	}
	checkRows(t, c, values, asValues.Values, err)
	if err != nil {
		return "", err
	}
	result, begins := strings.CutPrefix(string(asText.JSON), before)
	result, ends := strings.CutSuffix(result, after)
	if encoded, _ := multilang.AppendValues(nil, asValues.Values[1:2]); !begins || !ends || !sameValue("["+result+"]", string(encoded)) {
		t.Fatalf("%s as %s: the text gives %s, and the values %s", text, typeText, asText.JSON, encoded)
	}
	again := asText
	if err := c.Tuple(&again); err != nil || string(again.JSON) != string(asText.JSON) {
		t.Fatalf("%s as %s: %s becomes %s, %v", text, typeText, asText.JSON, again.JSON, err)
	}
	return result, nil
}

// checkRows checks that packed rows of some values are converted as a tuple is, or refused. A canonical row is before and behind them.
func checkRows(t fataler, c *typed.Converter, given, want []any, refusal error) {
	blockOf := func(values []any) packed.Rows {
		var block packed.Block
		for _, row := range [][]any{{"a", nil, 1}, values, {"b", nil, 2}, values} {
			if err := block.Add(row); err != nil {
				t.Fatalf("%v: %v", row, err)
			}
		}
		return block.Rows()
	}
	_, isList := given[1].([]any)
	_, isObject := given[1].(map[string]any)
	_, isBytes := given[1].([]byte)
	rows, ok := c.Rows(blockOf(given))
	if wantOK := refusal == nil && !isList && !isObject && !isBytes; ok != wantOK {
		t.Fatalf("%v: Rows returns %v, and Tuple %v", given[1], ok, refusal)
	}
	if ok && string(rows.Bytes) != string(blockOf(want).Bytes) {
		t.Fatalf("%v: the rows become %q, and the tuple %v", given[1], rows.Bytes, want[1])
	}
}

func sameValue(a, b string) bool {
	var x, y any
	return json.Unmarshal([]byte(a), &x) == nil && json.Unmarshal([]byte(b), &y) == nil && cmp.Equal(x, y)
}

func TestConversions(t *testing.T) {
	const long = "1234567890123456789012345678.0123456789"
	for _, c := range [][3]string{ // a result that begins with ! is a part of the error
		{"DECIMAL", `"9.50"`, `"9.50"`}, {"DECIMAL", `9.50`, `"9.50"`}, {"DECIMAL", `120`, `"120"`}, {"DECIMAL", long, `"` + long + `"`},
		{"DECIMAL", `"1.2345678901234567890123E-7"`, `"0.00000012345678901234567890123"`}, {"DECIMAL", `"1E+3"`, `"1000"`}, {"DECIMAL", `1e21`, `"1000000000000000000000"`},
		{"DECIMAL", `"-0.00"`, `"0.00"`}, {"DECIMAL", `" 007.5 "`, `"7.5"`}, {"DECIMAL", `""`, `null`}, {"DECIMAL", `null`, `null`},
		{"DECIMAL", `"abc"`, `!field v has the type DECIMAL: 'abc' is not a number`}, {"DECIMAL", `true`, `!true is not a valid DECIMAL`}, {"DECIMAL", `"NaN"`, `!not a number`},
		{"DECIMAL", `"1,50"`, `!not a number`}, {"DECIMAL", `"1e999999999"`, `!not a number`}, {"DECIMAL", `"1e-999999999"`, `!`},
		{"DECIMAL(5, 2)", `"2.675"`, `"2.68"`}, {"DECIMAL(5, 2)", `-2.675`, `"-2.68"`}, {"DECIMAL(5, 2)", `2`, `"2.00"`}, {"DECIMAL(5, 2)", `"999.995"`, `!too large for DECIMAL(5, 2)`},
		{"DECIMAL", `{"__decimal":"1.50"}`, `"1.50"`}, {"DECIMAL(2, 2)", `"0.50"`, `"0.50"`},
		{"BIGINT", `9223372036854775807`, `9223372036854775807`}, {"BIGINT", `9223372036854775808`, `!too large`}, {"BIGINT", `"12"`, `12`}, {"BIGINT", `12.0`, `12`},
		{"BIGINT", `1.5`, `!1.5 is not a whole number`}, {"BIGINT", `false`, `!not a valid BIGINT`}, {"INT", `3000000000`, `!too large for INT`},
		{"DOUBLE", `1`, `1.0`}, {"DOUBLE", `-0.0`, `-0.0`}, {"DOUBLE", `"0.1"`, `0.1`}, {"DOUBLE", `"inf"`, `!not a number`},
		{"BOOLEAN", `true`, `true`}, {"BOOLEAN", `"no"`, `false`}, {"BOOLEAN", `1`, `true`}, {"BOOLEAN", `2`, `!not a valid BOOLEAN`},
		{"STRING", `""`, `""`}, {"STRING", `1.50`, `"1.50"`}, {"STRING", `"a\"b"`, `"a\"b"`}, {"STRING", `[1]`, `!not a valid STRING`},
		{"TIMESTAMP", `"2026-10-25T02:30:00.000000000+02:00"`, `"2026-10-25T02:30:00+02:00"`}, {"TIMESTAMP", `"2026-10-25 02:30:00.123456789+01"`, `"2026-10-25T02:30:00.123456+01:00"`},
		{"TIMESTAMP", `"2026-03-02T10:00:00"`, `"2026-03-02T10:00:00Z"`}, {"TIMESTAMP", `"2026-03-02T10:00:00+00:00"`, `"2026-03-02T10:00:00Z"`},
		{"TIMESTAMP", `1772445600123456`, `"2026-03-02T10:00:00.123456Z"`}, {"TIMESTAMP", `1772445600.000001`, `"2026-03-02T10:00:00.000001Z"`},
		{"TIMESTAMP", `"0001-01-01T00:00:00Z"`, `"0001-01-01T00:00:00Z"`}, {"TIMESTAMP", `"9999-12-31T23:59:59.999999Z"`, `"9999-12-31T23:59:59.999999Z"`},
		{"TIMESTAMP", `"0001-01-01T00:00:00+01:00"`, `!outside of the years`}, {"TIMESTAMP", `"2026-02-30T00:00:00Z"`, `!not a valid TIMESTAMP`},
		{"TIMESTAMP", `"20260302"`, `"2026-03-02T00:00:00Z"`}, {"TIMESTAMP(3)", `"2026-03-02T10:00:00.123456Z"`, `"2026-03-02T10:00:00.123Z"`},
		{"DATE", `"2026-03-02"`, `"2026-03-02"`}, {"DATE", `20260302`, `"2026-03-02"`}, {"DATE", `"20261302"`, `!not a valid DATE`}, {"DATE", `20514`, `!not a valid DATE`},
		{"DATE", `"2026-03-02T00:00:00+01:00"`, `"2026-03-02"`}, {"DATE", `"2026-03-02T10:00:00Z"`, `!has a time of day`}, {"DATE", `""`, `null`},
		{"TIME", `"10:00"`, `"10:00:00"`}, {"TIME", `"10:00:00.500000"`, `"10:00:00.5"`}, {"TIME", `"10:00:00+02:00"`, `!not a valid TIME`},
		{"INTERVAL", `"P1DT0H0M2.5S"`, `"PT86402.5S"`}, {"INTERVAL", `"90 minutes"`, `"PT5400S"`}, {"INTERVAL", `"P-1DT23H59M59.5S"`, `"PT-0.5S"`},
		{"INTERVAL", `"-P1Y2M"`, `"P-14M"`}, {"INTERVAL", `"1 mon -1 days +02:00:00.5"`, `"P1MT-79199.5S"`}, {"INTERVAL", `"-838:59:59"`, `"PT-3020399S"`}, {"INTERVAL", `"1h30m0s"`, `"PT5400S"`},
		{"TIMESTAMP", `20260302103000`, `"2026-03-02T10:30:00Z"`}, {"BYTES", `"\\x00ff"`, `{"__b64":"AP8="}`},
		{"INTERVAL", `"P"`, `!not a valid INTERVAL`}, {"INTERVAL", `5400`, `!not a valid INTERVAL`},
		{"BYTES", `{"__b64":"AP8="}`, `{"__b64":"AP8="}`}, {"BYTES", `"AP8="`, `{"__b64":"AP8="}`}, {"BYTES", `""`, `{"__b64":""}`}, {"BYTES", `"a b"`, `!neither bytes`},
		{"ARRAY<DECIMAL>", `[1.50,null,"2"]`, `["1.50",null,"2"]`}, {"ARRAY<DECIMAL>", `"[1.50]"`, `["1.50"]`}, {"ARRAY<DECIMAL>", `{}`, `!not a valid ARRAY`},
		{"MAP<STRING, DATE>", `{"a":20260302}`, `{"a":"2026-03-02"}`},
		{"ROW<n DECIMAL, s STRING>", `{"n":1.50,"other":2.50}`, `{"n":"1.50","other":2.50}`}, {"ROW<n DECIMAL, s STRING>", `[1.50,2]`, `["1.50","2"]`},
		{"ROW<n DECIMAL, s STRING>", `[1]`, `!not a valid ROW`},
	} {
		got, err := convert(t, c[0], c[1], typed.Form{})
		part, fails := strings.CutPrefix(c[2], "!")
		if fails != (err != nil) || fails && !strings.Contains(err.Error(), part) || !fails && got != c[2] {
			t.Errorf("%s as %s is %s, %v; want %s", c[1], c[0], got, err, c[2])
		}
	}
}

// TestDecimals checks against math/big that a decimal keeps its value in any spelling, and that equal keys have equal texts.
func TestDecimals(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		digits := rapid.StringMatching(`-?(0|[1-9][0-9]{0,30})(\.[0-9]{1,12}0{0,3})?`).Draw(t, "digits")
		form := typed.Form{Builtin: rapid.Bool().Draw(t, "builtin"), Key: rapid.Bool().Draw(t, "key")}
		text := rapid.SampledFrom([]string{digits, `"` + digits + `"`, `"` + digits + `E+0"`}).Draw(t, "text")
		want, _ := new(big.Rat).SetString(digits)
		got, err := convert(t, "DECIMAL", text, form)
		if n, ok := new(big.Rat).SetString(strings.Trim(got, `"`)); err != nil || !ok || n.Cmp(want) != 0 || form.Builtin == strings.HasPrefix(got, `"`) {
			t.Fatalf("%s is %s, %v", text, got, err)
		}
		if other, _ := convert(t, "DECIMAL", want.FloatString(20), form); form.Key && other != got {
			t.Fatalf("the keys %s and %s differ", got, other)
		}
		rounded := want.FloatString(2) // half away from zero
		rounded = strings.Replace(rounded, "-0.00", "0.00", 1)
		if form.Key && !form.Builtin {
			rounded = strings.TrimSuffix(strings.TrimRight(rounded, "0"), ".")
		}
		if got, err := convert(t, "DECIMAL(40, 2)", text, form); err != nil || strings.Trim(got, `"`) != rounded {
			t.Fatalf("%s is rounded to %s, %v; want %s", text, got, err, rounded)
		}
	})
}

// TestTimestamps checks against package time that a time keeps its microseconds and its offset, and is in UTC as a key.
func TestTimestamps(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		zone := time.FixedZone("", 900*rapid.IntRange(-48, 56).Draw(t, "quarters"))
		at := time.Unix(rapid.Int64Range(-62135510400, 253402214400).Draw(t, "seconds"), rapid.Int64Range(0, 999_999_999).Draw(t, "nanos")).In(zone)
		layout := rapid.SampledFrom([]string{time.RFC3339Nano, "2006-01-02T15:04:05.000000000-07:00", "2006-01-02 15:04:05.999999-07:00"}).Draw(t, "layout")
		form, want := typed.Form{Key: rapid.Bool().Draw(t, "key")}, at.Truncate(time.Microsecond)
		if form.Key {
			want = want.UTC()
		}
		if got, err := convert(t, "TIMESTAMP", `"`+at.Format(layout)+`"`, form); err != nil || got != `"`+want.Format(time.RFC3339Nano)+`"` {
			t.Fatalf("%s is %s, %v", at.Format(layout), got, err)
		}
	})
}

func TestUntag(t *testing.T) {
	var stored any
	text := `{"sum":{"__decimal":"9.50"},"list":[{"__timestamp":"2026-01-01T09:00:00+01:00[Europe/Berlin]"},{"__bigint":"5"}],"own":{"__date":"x","n":null}}`
	if err := json.Unmarshal([]byte(text), &stored); err != nil {
		t.Fatal(err)
	}
	want := map[string]any{"sum": "9.50", "list": []any{"2026-01-01T09:00:00+01:00", json.Number("5")}, "own": map[string]any{"__date": "x", "n": nil}}
	if diff := cmp.Diff(want, typed.Untag(stored)); diff != "" {
		t.Error(diff)
	}
	if got := string(typed.UntagJSON([]byte(text))); got != `{"sum":"9.50","list":["2026-01-01T09:00:00+01:00",5],"own":{"__date":"x","n":null}}` {
		t.Error(got)
	}
}
