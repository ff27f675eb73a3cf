package jsontext_test

import (
	"bytes"
	"encoding/json"
	"math"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

var texts = []string{
	`{"a":1,"b":"x\"\u00fc\ud83d\ude00\ud83d\n"}`, "{ \"a\" : [1, {\"b\": \"}\"}] ,\n\"\\u0061\": null, \"c\": true }\r\n", `{}`, `[]`, ` [ ] `, `-0.5E+7`, `"é"`, `0`,
	`{"a":{"a":2},"b":-1e5 ,"a":false}`, `{"b":"x","c":[[],{},{"d":[null,"\\"]}],"a":"y","b":7}`, `{"a":"` + strings.Repeat("long ", 80) + `","b":12,"c":"é"}`,
}

// agree checks that Decode and Pick accept what encoding/json does, if it is UTF-8, and give the same values.
func agree(t interface{ Fatalf(string, ...any) }, text string) {
	var want any
	d := json.NewDecoder(strings.NewReader(text))
	d.UseNumber()
	valid := utf8.ValidString(text) && json.Valid([]byte(text)) && d.Decode(&want) == nil
	if got, ok := jsontext.Decode(text, 10_000); ok != valid || ok && !reflect.DeepEqual(got, want) {
		t.Fatalf("%q is decoded as %#v, %v, not %#v, %v", text, got, ok, want, valid)
	}
	object, isObject := want.(map[string]any)
	p := jsontext.Picker{Keys: []string{"a", "b"}}
	for range 2 { // from its second text on, a picker expects its keys
		if got, ok := p.Pick(text, 10_000); ok != isObject || ok && !reflect.DeepEqual(got, []any{object["a"], object["b"]}) {
			t.Fatalf("%#v, %v is picked from %q", got, ok, text)
		}
	}
}

func TestDamagedTextsAreReadAsByEncodingJSON(t *testing.T) {
	for _, text := range texts {
		for at := range len(text) + 1 {
			agree(t, text[:at])
			for _, c := range []byte("\x00\t \"\\,:[]{}-+.0eEu/t\x7f\xc3\xff") {
				agree(t, text[:at]+string([]byte{c})+text[at:])
				agree(t, text[:at]+string([]byte{c})+text[min(at+1, len(text)):])
			}
			agree(t, text[:at]+text[min(at+1, len(text)):])
		}
	}
}

func FuzzDecode(f *testing.F) {
	for _, text := range texts {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) { agree(t, text) })
}

func TestNestingIsLimitedForWantedValuesOnly(t *testing.T) {
	for text, want := range map[string]bool{`{"a":[[1]]}`: true, `{"a":[[[]]]}`: true, `{"a":[{"b":[1]}]}`: false, `{"c":[[[[1]]]]}`: true, `{"c":` + strings.Repeat("[", 1e6): false} {
		if _, ok := jsontext.Pick(text, []string{"a"}, 2); ok != want {
			t.Errorf("%.20s: %v", text, ok)
		}
	}
}

func TestScalarsAreWrittenAsByEncodingJSON(t *testing.T) {
	pieces := rapid.SampledFrom([]string{"a", "plain text", "<&>", "\"", "\\", "\b", "\f", "\n", "\r", "\t", "\x00", "\x1f", "\x7f", "é", "😀", "\u2028", "\u2029", "\ufffd", "\xff", "\xc3"})
	values := rapid.OneOf(
		rapid.Map(rapid.SliceOf(pieces), func(s []string) any { return strings.Join(s, "") }), rapid.Int64().AsAny(), rapid.Float64().AsAny(),
		rapid.Map(rapid.StringMatching(`[-+.eE01 ]{0,5}`), func(s string) any { return json.Number(s) }),
		rapid.SampledFrom([]any{nil, true, false, -7, math.NaN(), math.Inf(1), math.Copysign(0, -1), 1e21, 1e-6, 9e-7}))
	rapid.Check(t, func(t *rapid.T) {
		for _, value := range rapid.SliceOfN(values, 50, 50).Draw(t, "values") {
			var want bytes.Buffer
			e := json.NewEncoder(&want)
			e.SetEscapeHTML(false)
			err := e.Encode(value)
			got, ok := jsontext.AppendScalar(nil, value)
			got = bytes.ReplaceAll(got, []byte(`\ufffd`), []byte("\ufffd")) // encoding/json does not escape what replaces an invalid byte
			if _, isText := value.(string); ok && (err != nil || string(got)+"\n" != want.String()) || !ok && (got != nil || isText) {
				t.Fatalf("%#v is written as %s, %v, not %s, %v", value, got, ok, &want, err)
			}
		}
	})
}

// Values outlive the slice that a picker reuses, and a key is never compared with its spelling in JSON.
func TestPickerReusesOnlyItsSlice(t *testing.T) {
	p := jsontext.Picker{Keys: []string{`a\n`, "b"}, Reuse: true}
	var all []any
	for _, text := range []string{`{"a\\n":"x","b":1}`, `{"a\n":"y","b":2}`, `{"b":"` + strings.Repeat("z", 400) + `","a\\n":3}`, `{}`} {
		values, _ := p.Pick(text, 1)
		all = append(all, values...)
	}
	if want := []any{"x", json.Number("1"), nil, json.Number("2"), json.Number("3"), strings.Repeat("z", 400), nil, nil}; !reflect.DeepEqual(all, want) {
		t.Errorf("%#v", all)
	}
}
