package codec

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/multilang"
)

func TestBytesAreUnchanged(t *testing.T) {
	d := decoder(t, map[string]any{"format": "bytes"})
	e, err := encoder(t, map[string]any{"format": "bytes"})
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"", "\xff\x00a", "\xef\xbb\xbfa", "a\x00b\x00", "abcd", "\r\n"} {
		message := []byte(want)
		rows, err := d.Decode(t.Context(), nil, message)
		clear(message) // the caller may reuse it
		if diff := cmp.Diff([][]any{{[]byte(want)}}, rows); diff != "" || err != nil {
			t.Fatalf("%q: %v %s", want, err, diff)
		}
		direct := connectortest.Tuple(gstorm.Fields{"value"}, rows[0]...)
		fromChild := &gstorm.Tuple{Source: direct.Source}
		if fromChild.JSON, err = multilang.AppendValues(nil, rows[0]); err != nil {
			t.Fatal(err)
		}
		for _, tuple := range []*gstorm.Tuple{direct, fromChild} {
			if got, err := e.Append(t.Context(), nil, tuple); string(got) != want || err != nil {
				t.Errorf("%q is written as %q, %v", want, got, err)
			}
		}
	}
}

func TestValuesAreExactOrRefused(t *testing.T) {
	for _, c := range []struct {
		format    string
		value     any
		want, err string
	}{
		{"text", []byte("\xff\x00a"), "\xff\x00a", ""},
		{"text", "gr\xfcn", "gr\xfcn", ""},
		{"text", 7, "7", ""},
		{"text", []any{"gr\xfcn"}, "", "not UTF-8"},
		{"bytes", "two words", "", "only in base64"},
		{"bytes", nil, "", "needs a binary value"},
		{"json", []byte("\xff\x00a"), `{"v":"/wBh"}`, ""},
		{"json", "\\ufffd \ufffd", "{\"v\":\"\\\\ufffd \ufffd\"}", ""},
		{"json", "gr\xfcn", "", "not UTF-8"},
		{"list", map[string]any{"gr\xfcn": 1}, "", "not UTF-8"},
	} {
		e, err := encoder(t, map[string]any{"format": c.format})
		if err != nil {
			t.Fatal(err)
		}
		got, err := e.Append(t.Context(), nil, connectortest.Tuple(gstorm.Fields{"v"}, c.value))
		if string(got) != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s of %q: %q, %v", c.format, c.value, got, err)
		}
	}
}
