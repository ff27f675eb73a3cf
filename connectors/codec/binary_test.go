package codec

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// encoder returns an encoder with options as in a topology.
func encoder(t testing.TB, options map[string]any, inputs ...gstorm.Fields) (*Encoder, error) {
	t.Helper()
	var made *Encoder
	definition := catalog.Definition{Name: "test", Options: EncoderOptions(), Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
		var err error
		made, err = NewEncoder(v, inputs)
		return catalog.Made{}, err
	}}
	_, err := definition.Build(options, inputs)
	return made, err
}

const order = `{"type":"record","name":"order","fields":[{"name":"user","type":"string"},{"name":"amount","type":{"type":"bytes","logicalType":"decimal","precision":9,"scale":2}},` +
	`{"name":"day","type":{"type":"int","logicalType":"date"}},{"name":"at","type":["null",{"type":"long","logicalType":"timestamp-millis"}],"default":null},{"name":"n","type":"long"}]}`

// registry is a schema registry with the schema 7 of the subject orders.
func registry(t *testing.T) (url string, broken *bool) {
	t.Helper()
	broken = new(bool)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		answer := map[string]any{"schema": order, "id": 7, "subject": "orders", "version": 1}
		switch {
		case *broken:
			w.WriteHeader(http.StatusInternalServerError)
			answer = map[string]any{"message": "out of order"}
		case user != "ann" || password != "secret":
			w.WriteHeader(http.StatusUnauthorized)
			answer = map[string]any{"message": "who are you?"}
		case r.URL.Path != "/schemas/ids/7" && r.URL.Path != "/subjects/orders/versions/latest":
			w.WriteHeader(http.StatusNotFound)
			answer = map[string]any{"error_code": 40403, "message": "no such schema"}
		}
		if err := json.NewEncoder(w).Encode(answer); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)
	return strings.Replace(server.URL, "http://", "http://ann:secret@", 1), broken
}

// TestWhatIsEncodedIsDecoded writes tuples and reads them again.
func TestWhatIsEncodedIsDecoded(t *testing.T) {
	url, _ := registry(t)
	fields := gstorm.Fields{"user", "amount", "day", "at", "n"}
	values := []any{"x\t\"y\"\n", json.Number("12.50"), "2026-12-31", "2026-12-31T23:59:00Z", json.Number("12345678901")}
	for name, c := range map[string]struct {
		in, out map[string]any
		want    []any
	}{
		"json":                  {in: map[string]any{"format": "json"}, want: values},
		"csv":                   {in: map[string]any{"format": "csv"}, out: map[string]any{"numbers": []any{"amount", "n"}}, want: values},
		"msgpack":               {in: map[string]any{"format": "msgpack"}, want: []any{values[0], 12.5, values[2], values[3], int64(12345678901)}},
		"avro":                  {in: map[string]any{"format": "avro", "schema": order}, out: map[string]any{"schema": order}, want: []any{values[0], json.Number("12.5"), values[2], values[3], int64(12345678901)}},
		"avro, with a registry": {in: map[string]any{"format": "avro", "registry": url, "schema_subject": "orders"}, out: map[string]any{"registry": url}, want: []any{values[0], json.Number("12.5"), values[2], values[3], int64(12345678901)}},
	} {
		t.Run(name, func(t *testing.T) {
			e, err := encoder(t, c.in, fields)
			if err != nil {
				t.Fatal(err)
			}
			message, err := e.Append(t.Context(), []byte("before"), connectortest.Tuple(fields, values...))
			if err != nil {
				t.Fatal(err)
			}
			out := map[string]any{"format": c.in["format"], "fields": []any{"user", "amount", "day", "at", "n"}}
			for name, value := range c.out {
				out[name] = value
			}
			got, err := decoder(t, out).Decode(t.Context(), nil, message[len("before"):])
			if diff := cmp.Diff([][]any{c.want}, got); diff != "" || err != nil {
				t.Errorf("%q: %v %s", message, err, diff)
			}
		})
	}
}

func TestInvalidMessages(t *testing.T) {
	url, broken := registry(t)
	for _, c := range []struct {
		options       map[string]any
		message, want string
	}{
		{map[string]any{}, "gr\xFCn", "byte 3 (0xFC) is not UTF-8; it looks like Windows-1252: set the option encoding, for example encoding: windows-1252"},
		{map[string]any{"format": "json"}, "{\"a\":1}\n{\"a\":", "line 2: it is not JSON: unexpected EOF"},
		{map[string]any{"format": "json", "fields": "a"}, "7", "line 1: it is not a JSON object"},
		{map[string]any{"format": "msgpack"}, "\x92\x01", "the value at byte 1 is not MessagePack: EOF"},
		{map[string]any{"format": "msgpack"}, strings.Repeat("\x91", 100_000), "the value at byte 1 is not MessagePack: its values are nested too deep for a tuple"},
		{map[string]any{"format": "msgpack"}, strings.Repeat("\xDD\x7F\xFF\xFF\xFF", 900), "the value at byte 1 is not MessagePack: EOF"},
		{map[string]any{"format": "msgpack", "fields": "a"}, "\x01", "it is neither an object nor a list of objects, so it has no fields"},
		{map[string]any{"format": "avro", "schema": `"string"`}, "\x06ab", "it does not fit its schema: "},
		{map[string]any{"format": "avro", "schema": `"string"`}, "\x04abc", "it does not fit its schema: 1 bytes are left"},
		{map[string]any{"format": "avro", "registry": url}, "abc", "it does not begin with the number of a schema in the registry"},
		{map[string]any{"format": "avro", "registry": url}, "\x00\x00\x00\x00\x08abc", "the schema registry does not have the schema: no such schema"},
	} {
		d := decoder(t, c.options)
		rows, err := d.Decode(t.Context(), nil, []byte(c.message))
		if rows != nil || err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%v %.50q: %v %v", c.options, c.message, rows, err)
			continue
		}
		if e, fatal := d.Invalid([]byte(c.message), err, 5); fatal != nil || e.Stream != "errors" || len(e.Values) != 3 || e.Unread == nil {
			t.Errorf("%+v %v", e, fatal)
		}
	}

	// A message is not invalid because the registry is out of order, or does not know the password.
	*broken = true
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	d := decoder(t, map[string]any{"format": "avro", "registry": url, "on_error": "skip"})
	_, err := d.Decode(ctx, nil, []byte("\x00\x00\x00\x00\x07abc"))
	if _, fatal := d.Invalid(nil, err); fatal == nil || !errors.Is(err, ErrRegistry) {
		t.Errorf("%v %v", err, fatal)
	}
	*broken = false
	d = decoder(t, map[string]any{"format": "avro", "registry": strings.Replace(url, "secret", "s3cret", 1)})
	_, err = d.Decode(t.Context(), nil, []byte("\x00\x00\x00\x00\x07abc"))
	if !errors.Is(err, ErrRegistry) || strings.Contains(err.Error(), "s3cret") || !strings.Contains(err.Error(), "who are you?") {
		t.Error(err)
	}
}

func TestOptionsThatDoNotFit(t *testing.T) {
	for _, c := range []struct {
		options map[string]any
		inputs  []gstorm.Fields
		want    string
	}{
		{map[string]any{"format": "text"}, []gstorm.Fields{{"a", "b"}}, "format text has a single field: choose it with the option fields"},
		{map[string]any{"format": "csv"}, []gstorm.Fields{{"a"}, {"b"}}, "the inputs have different fields: choose the columns with the option fields"},
		{map[string]any{"separator": ";"}, nil, "the options separator and formulas need format csv"},
		{map[string]any{"format": "csv", "separator": "\""}, nil, `option separator is "\"": expected tab or a character, but neither a quote nor a line break`},
		{map[string]any{"format": "avro"}, nil, "format avro needs either the option schema or the option registry"},
		{map[string]any{"format": "avro", "schema": "none.avsc"}, nil, "option schema: open none.avsc: no such file or directory"},
		{map[string]any{"format": "avro", "schema": "{}"}, nil, "option schema: "},
		{map[string]any{"format": "avro", "registry": "http://localhost"}, nil, "the options registry and schema_subject need each other"},
		{map[string]any{"format": "avro", "registry": "user:secret@localhost"}, nil, "option registry: a URL such as http://localhost:8081 is expected"},
	} {
		if _, err := encoder(t, c.options, c.inputs...); err == nil || !strings.HasPrefix(err.Error(), c.want) {
			t.Errorf("%v: %v", c.options, err)
		}
	}
}
