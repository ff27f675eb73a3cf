package codec

import (
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/sr"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/connectortest"
	_ "github.com/gstorm/gstorm/connectors/internal/schema/languages"
)

func must(t testing.TB, err error) {
	if t.Helper(); err != nil {
		t.Fatal(err)
	}
}

func decoderFor(options map[string]any) (made *Decoder, err error) {
	definition := catalog.Definition{Name: "test", Options: Options(), Make: func(v catalog.Values, _ []gstorm.Fields) (_ catalog.Made, err error) {
		made, err = NewDecoder(v)
		return catalog.Made{}, err
	}}
	_, err = definition.Build(options, nil)
	return made, err
}

// registryOf starts a registry with schemas, whose IDs count from 1. More can be registered, one for each subject. Like Confluent's, it gives
// the source of a schema in Protobuf that was registered as a descriptor.
func registryOf(t *testing.T, all ...sr.SubjectSchema) (url string) {
	var mu sync.Mutex
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		mu.Lock()
		defer mu.Unlock()
		subject, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/subjects/"), "/versions")
		i := slices.IndexFunc(all, func(s sr.SubjectSchema) bool { return s.Subject == subject })
		if id, err := strconv.Atoi(strings.TrimPrefix(r.URL.Path, "/schemas/ids/")); err == nil && id <= len(all) {
			i = id - 1
		} else if i < 0 && r.Method == http.MethodPost && strings.HasPrefix(r.URL.Path, "/subjects/") {
			i, all = len(all), append(all, sr.SubjectSchema{Subject: subject})
			_ = json.NewDecoder(r.Body).Decode(&all[i].Schema) // the test fails without it
		}
		if i < 0 {
			http.Error(w, `{"error_code": 40403, "message": "no such schema"}`, http.StatusNotFound)
			return
		}
		answer := all[i]
		answer.ID, answer.Version = i+1, 1
		var file descriptorpb.FileDescriptorProto
		if b, err := base64.StdEncoding.DecodeString(answer.Schema.Schema); err == nil && proto.Unmarshal(b, &file) == nil && r.Method == http.MethodGet && r.FormValue("format") != "serialized" {
			source, _ := os.ReadFile("testdata/" + file.GetName())
			answer.Schema.Schema = string(source)
		}
		_ = json.NewEncoder(w).Encode(answer)
	}))
	t.Cleanup(server.Close)
	return server.URL
}

// asJSON returns a value as a component in another language gets it. Integers of up to 64 bits keep their digits.
func asJSON(t *testing.T, value any) (decoded any) {
	text, err := json.Marshal(value)
	must(t, err)
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	must(t, d.Decode(&decoded))
	return decoded
}

var sameNumbers = cmp.Comparer(func(a, b json.Number) bool {
	x, _ := a.Float64()
	y, _ := b.Float64()
	return a == b || x == y && strings.ContainsAny(string(a+b), ".e")
})

func tupleOf(object map[string]any) *gstorm.Tuple {
	names, values := slices.Sorted(maps.Keys(object)), []any{}
	for _, name := range names {
		values = append(values, object[name])
	}
	return connectortest.Tuple(names, values...)
}

// What Google's and Confluent's libraries write is read as the same values, and they read the same from what is written.
func TestAgainstPython(t *testing.T) {
	libraries, err := exec.Command("../../scripts/setup-libraries", "protobuf").Output()
	must(t, err)
	python := exec.CommandContext(t.Context(), filepath.Join(strings.TrimSpace(string(libraries)), "protobuf/bin/python"), "testdata/oracle.py", registryOf(t), t.TempDir())
	python.Stderr, python.Env = t.Output(), append(os.Environ(), "NO_PROXY=*", "no_proxy=*")
	in, err := python.StdinPipe()
	must(t, err)
	out, err := python.StdoutPipe()
	must(t, err)
	must(t, python.Start())
	wait := sync.OnceValue(python.Wait)
	t.Cleanup(func() { _ = wait() })
	var cases []struct {
		Options map[string]any
		Message []byte
		Value   map[string]any
	}
	from := json.NewDecoder(out)
	from.UseNumber()
	must(t, from.Decode(&cases))
	decoders, encoders := map[string]*Decoder{}, map[string]*Encoder{}
	var written [][]byte
	for i, c := range cases {
		key := fmt.Sprint(c.Options)
		if encoders[key] == nil {
			encoders[key], err = encoder(t, c.Options)
			must(t, err)
			if delete(c.Options, "schema_subject"); c.Options["registry"] != nil {
				delete(c.Options, "message_type") // the indexes say it
			}
			decoders[key], err = decoderFor(c.Options)
			must(t, err)
		}
		rows, err := decoders[key].Decode(t.Context(), nil, c.Message)
		must(t, err)
		if diff := cmp.Diff(any(c.Value), asJSON(t, rows[0][0]), sameNumbers); diff != "" {
			t.Fatalf("%s: %s", key, diff)
		}
		value := rows[0][0]
		if i%2 == 0 {
			value = asJSON(t, value)
		}
		message, err := encoders[key].Append(t.Context(), []byte{}, tupleOf(value.(map[string]any)))
		must(t, err)
		written = append(written, message)
	}
	must(t, json.NewEncoder(in).Encode(written))
	must(t, in.Close())
	must(t, wait())
}

const (
	payment = `syntax = "proto3"; package shop; message Payment { string user = 1; int32 amount = 2; Payment next = 3; oneof by { string card = 4; bool cash = 5; } }`
	visit   = `{"type": "object", "properties": {"n": {"type": "integer"}}, "required": ["n"]}`
)

func TestSchemaMistakesAreNamed(t *testing.T) {
	url := registryOf(t,
		sr.SubjectSchema{Subject: "payments", Schema: sr.Schema{Type: sr.TypeProtobuf, Schema: payment + " message Refund {}"}},
		sr.SubjectSchema{Subject: "visits", Schema: sr.Schema{Type: sr.TypeJSON, Schema: visit}},
		sr.SubjectSchema{Schema: sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; import "testdata/shop/customer.proto";`}},
		sr.SubjectSchema{Schema: sr.Schema{Type: sr.TypeJSON, Schema: `{"$ref": "who.json"}`}})
	var deep []byte
	for range 600 {
		deep = protowire.AppendBytes([]byte{0x1a}, deep)
	}
	type o = map[string]any
	given, registered := o{"format": "protobuf", "schema": payment}, o{"format": "protobuf", "registry": url}
	for _, c := range []struct {
		options       o
		message, want string
	}{
		{o{"format": "protobuf"}, "", "needs either the option schema or the option registry"},
		{o{"format": "protobuf", "schema": "testdata/order.proto"}, "", "set the option message_type to one of shop.Key, shop.Order"},
		{o{"format": "protobuf", "schema": payment, "message_type": "Paymnet"}, "", "no message type Paymnet"},
		{o{"format": "protobuf", "schema": payment, "fields": "usr"}, "", "shop.Payment has no field usr, but user, amount"},
		{o{"format": "protobuf", "schema": `import "shop/customer.proto"; message A {}`}, "", "add its root directory to the option import_paths"},
		{o{"format": "protobuf", "schema": "message A {\n optional strin a = 1; }"}, "", ":2:11"},
		{o{"format": "protobuf", "schema": "testdata/oracle.py"}, "", "is no descriptor set"},
		{o{"format": "json", "message_type": "A"}, "", "needs format: protobuf"},
		{o{"format": "protobuf", "schema": "message A { required int32 a = 1; }"}, "", "the required field a is missing"},
		{given, string(deep), "recursion depth"},
		{given, "\x0a\x05an", "check that it is whole"},
		{given, "\x12\x01x", "the field amount (number 2) was not written as int32"},
		{given, "\x1a\x02\x08\x01", "the field user (number 1) was not written as string"},
		{given, "\x0a\x01\xff", "UTF-8"},
		{given, "\x00\x00\x00\x00\x01\x00", "use the option registry"},
		{registered, "\x0a\x03ann", "does not begin with the number of a schema"},
		{registered, "\x00\x00\x00\x00\x01", "no message indexes"},
		{registered, "\x00\x00\x00\x00\x01\x02\x0a", "no message type with the indexes [5]"},
		{registered, "\x00\x00\x00\x00\x02{}", "set the option format to json_schema"},
		{registered, "\x00\x00\x00\x00\x03\x00", "register the schema with a reference"},
		{registered, "\x00\x00\x00\x00\x09\x00", "does not have the schema"},
		{o{"format": "protobuf", "registry": url, "message_type": "Payment"}, "\x00\x00\x00\x00\x01\x02\x02", "it is a shop.Refund, not a shop.Payment"},
		{o{"format": "json_schema", "registry": url}, "\x00\x00\x00\x00\x02{\"n\": \"x\"}", "at '/n': got string, want integer"},
		{o{"format": "json_schema", "registry": url}, "\x00\x00\x00\x00\x04{}", "not among the references"},
		{o{"format": "json_schema", "schema": visit}, "{}", "missing property 'n'"},
	} {
		d, err := decoderFor(c.options)
		if err == nil {
			_, err = d.Decode(t.Context(), nil, []byte(c.message))
		}
		if err == nil || !strings.Contains(err.Error(), c.want) || errors.Is(err, ErrRegistry) {
			t.Errorf("%v, %q: %v, want %q", c.options, c.message, err, c.want)
		}
	}
	cycle := o{}
	cycle["next"] = cycle
	for _, c := range []struct {
		options, tuple o
		want           string
	}{
		{given, o{"amount": int64(1) << 31}, "field amount: 2147483648 is not a valid int32"},
		{given, o{"amount": 1.5}, "1.5 is not a valid int32"},
		{given, o{"user": 7}, "7 is not a valid string"},
		{given, o{"next": o{"usr": "ann"}}, "field next: shop.Payment has no field usr"},
		{given, o{"card": "x", "cash": true}, "the oneof by has only one"},
		{given, cycle, "too deep"},
		{o{"format": "protobuf", "registry": url, "schema_subject": "payments"}, o{}, ErrRegistry.Error() + ": the schema has 2 message types"},
		{o{"format": "json_schema", "registry": url, "schema_subject": "visits"}, o{"n": nil}, "got null, want integer"},
	} {
		e, err := encoder(t, c.options)
		must(t, err)
		if _, err := e.Append(t.Context(), nil, tupleOf(c.tuple)); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %q", err, c.want)
		}
	}
	if _, err := encoder(t, given, gstorm.Fields{"user", "total"}); err == nil || !strings.Contains(err.Error(), "no field total") {
		t.Errorf("an input with a field that the messages lack: %v", err)
	}
}

// A reader skips the fields that a newer schema has added, and has defaults for those that it has removed.
func TestCompatibleProtobuf(t *testing.T) {
	d, err := decoderFor(map[string]any{"format": "protobuf", "import_paths": "testdata", "fields": []any{"user", "amount", "limit", "who"},
		"schema": `import "shop/customer.proto"; message P { optional string user = 1; optional int32 amount = 2; optional int32 limit = 3 [default = 5]; optional shop.Customer who = 4; }`})
	must(t, err)
	rows, err := d.Decode(t.Context(), nil, []byte("\x0a\x03ann\x48\x01"))
	if diff := cmp.Diff([][]any{{"ann", nil, int64(5), nil}}, rows); diff != "" || err != nil {
		t.Error(err, diff)
	}
}
