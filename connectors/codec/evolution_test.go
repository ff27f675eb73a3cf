package codec

import (
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
)

// readAs returns the rows of a message as JSON, or the error.
func readAs(t *testing.T, format sr.SchemaType, writer, reader, body string) string {
	url := registryOf(t, sr.SubjectSchema{Subject: "orders", Schema: sr.Schema{Type: format, Schema: writer}})
	d := decoder(t, map[string]any{"format": formats[format], "registry": url, "schema": reader, "fields": "a"})
	rows, err := d.Decode(t.Context(), nil, []byte("\x00\x00\x00\x00\x01"+body))
	if err != nil {
		return err.Error()
	}
	text, err := json.Marshal(rows)
	must(t, err)
	return string(text)
}

func TestAvroIsReadByTheReadersSchema(t *testing.T) {
	const (
		record = `{"type":"record","name":"shop.Order","fields":[{%s}]}`
		a, b   = `"name":"a","type":`, `"name":"b","type":`
		date   = `{"type":"int","logicalType":"date"}`
		millis = `{"type":"long","logicalType":"timestamp-millis"}`
		micros = `{"type":"long","logicalType":"timestamp-micros"}`
		nested = a + `["null",{"type":"record","name":"Row","fields":[{"name":"at","type":["null",%s]}]}]`
	)
	for _, c := range []struct{ writer, reader, body, want string }{
		{b + `"int"`, a + `"string","default":"EUR"`, "\x02", `[["EUR"]]`},
		{b + `"int"`, a + date + `,"default":2`, "\x02", `[["1970-01-03"]]`},
		{b + `"int"`, a + `["null","long"],"aliases":["b"]`, "\x02", `[[1]]`},
		{b + date, a + date + `,"aliases":["b"]`, "\x02", `[["1970-01-02"]]`},
		{a + `"int"`, a + `"double"`, "\x02", `[[1]]`},
		{a + `["null","Order"]`, a + `["null","Order"]},{` + b + `"int","default":7`, "\x02\x00", `[[{"a":null,"b":7}]]`},
		{a + `{"type":"enum","name":"E","symbols":["X","Y"]}`, a + `{"type":"enum","name":"E","symbols":["X","Z"],"default":"Z"}`, "\x02", `[["Z"]]`},
		{b + `"int"`, a + `"int"`, "\x02", "schema 1 of the registry does not fit the option schema"},
		{a + `"long"`, a + `"int"`, "\x02", "does not fit the option schema"},
		{b + millis, a + micros + `,"aliases":["b"]`, "\x02", "the field a was written as timestamp-millis"},
		{a + date, a + `["null",` + micros + `]`, "\x02", "the field a was written as date"},
		{fmt.Sprintf(nested, millis), fmt.Sprintf(nested, micros), "\x02\x02\x02", "the field at was written as timestamp-millis"},
	} {
		if got := readAs(t, sr.TypeAvro, fmt.Sprintf(record, c.writer), fmt.Sprintf(record, c.reader), c.body); !strings.Contains(got, c.want) {
			t.Errorf("%s as %s: got %s, want %s", c.writer, c.reader, got, c.want)
		}
	}
}

func TestProtobufIsReadByTheReadersSchema(t *testing.T) {
	const file = `syntax = "proto3"; package shop; message Order { %s; }`
	for _, c := range []struct{ writer, reader, body, want string }{
		{"int32 b = 1", "int64 a = 1", "\x00\x08\x05", "[[5]]"},
		{"int32 b = 1", "string a = 2", "\x00\x08\x05", `[[""]]`},
		{"Order b = 1", "Order a = 1", "\x00\x0a\x00", `[[{"a":null}]]`},
		{"int32 a = 1", "sint32 a = 1", "\x00\x08\x05", "the field a (number 1) was written as int32"},
		{"map<string, int64> a = 1", "map<string, int32> a = 1", "\x00", "was written as int64"},
		{"repeated string a = 1", "string a = 1", "\x00", "was written as repeated"},
		{"} message Refund { int32 a = 1", "int32 a = 1", "\x02\x02\x08\x05", "it is a shop.Refund, not a shop.Order"},
	} {
		if got := readAs(t, sr.TypeProtobuf, fmt.Sprintf(file, c.writer), fmt.Sprintf(file, c.reader), c.body); !strings.Contains(got, c.want) {
			t.Errorf("%s as %s: got %s, want %s", c.writer, c.reader, got, c.want)
		}
	}
}

func TestMistakesInOptionsOfTheRegistry(t *testing.T) {
	for want, mistake := range map[string]map[string]any{
		"has no field b, but a":         {"schema": `{"type":"record","name":"R","fields":[{"name":"a","type":"int"}]}`, "fields": "b"},
		"has no reader's schema":        {"format": "json_schema", "schema": "{}"},
		"belong together":               {"registry_tls_cert": "client.pem"},
		"need a registry with https://": {"registry_tls_ca": "ca.pem"},
		"can't be used with a user":     {"registry_token": "t"},
	} {
		options := map[string]any{"format": "avro", "registry": "http://ann@localhost"}
		maps.Copy(options, mistake)
		if _, err := decoderFor(options); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestRegistryWithCertificatesAndToken(t *testing.T) {
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if token := r.Header.Get("Authorization"); token != "Bearer right-word" || len(r.TLS.PeerCertificates) == 0 {
			http.Error(w, `{"message":"denied"}`, http.StatusUnauthorized)
			return
		}
		_, _ = io.WriteString(w, `{"schema":"\"string\""}`) // the client would report it
	}))
	server.TLS = &tls.Config{ClientAuth: tls.RequestClientCert}
	server.StartTLS()
	t.Cleanup(server.Close)
	write := func(kind string, content []byte) string {
		file := filepath.Join(t.TempDir(), "file.pem")
		must(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content}), 0o600))
		return file
	}
	private, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	must(t, err)
	certificate, key := write("CERTIFICATE", server.Certificate().Raw), write("PRIVATE KEY", private)
	read := func(change func(options map[string]any)) error {
		options := map[string]any{
			"format": "avro", "registry": server.URL, "registry_token": "right-word",
			"registry_tls_ca": certificate, "registry_tls_cert": certificate, "registry_tls_key": key,
		}
		change(options)
		_, err := decoder(t, options).Decode(t.Context(), nil, []byte(ofSchema7))
		return err
	}
	must(t, read(func(map[string]any) {}))
	for want, change := range map[string]func(map[string]any){
		"registry_tls_ca":  func(o map[string]any) { delete(o, "registry_tls_ca") },
		"registry_tls_key": func(o map[string]any) { o["registry_tls_key"] = key + ".missing" },
		"registry_token":   func(o map[string]any) { o["registry_token"] = "wrong-word" },
	} {
		if err := read(change); !errors.Is(err, ErrRegistry) || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "-word") {
			t.Errorf("got %v, want an error of the registry with %s and without the token", err, want)
		}
	}
}
