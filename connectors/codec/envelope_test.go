package codec

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/sr"
)

// changesOf returns the rows of a message in JSON, or the error.
func changesOf(t *testing.T, d *Decoder, message string) string {
	rows, err := d.Decode(t.Context(), nil, []byte(message))
	if err != nil {
		return err.Error()
	}
	text, err := json.Marshal(rows)
	must(t, err)
	return string(text)
}

func TestDebeziumEvents(t *testing.T) {
	const toast = `{"op":"u","before":%s,"after":{"id":1,"name":"__debezium_unavailable_value"}}`
	for _, c := range []struct{ fields, message, want string }{
		{"", `{"op":"r","before":null,"after":{"id":1,"name":"a"}}`, `[[1,"a","insert"]]`},
		{"", `{"op":"c","after":{"id":1,"payload":2}}`, `[[1,null,"insert"]]`},
		{"", `{"op":"u","before":{"id":1,"name":"a"},"after":{"id":1,"name":"b"}}`, `[[1,"b","update"]]`},
		{"", `{"op":"u","before":{"id":1,"name":"a"},"after":{"id":2,"name":"a"}}`, `[[1,"a","delete"],[2,"a","update"]]`},
		{"operation old", `{"op":"u","before":{"id":1},"after":{"id":2,"name":"a"}}`, `[[2,"a","update",{"id":1}]]`},
		{"table timestamp", `{"op":"d","before":{"id":1},"after":null,"source":{"table":"t","ts_ms":5},"ts_ms":6}`, `[[1,null,"t",5]]`},
		{"", `{"op":"t"}`, `[[null,null,"truncate"]]`},
		{"", `{"schema":null,"payload":{"op":"d","before":{"id":1}}}`, `[[1,null,"delete"]]`},
		{"", ``, `null`},
		{"", `null`, `null`},
		{"", `{"schema":null,"payload":null}`, `null`},
		{"", `{"op":"m","message":{}}`, `null`},
		{"", fmt.Sprintf(toast, `{"id":1,"name":"long"}`), `[[1,"long","update"]]`},
		{"unchanged", fmt.Sprintf(toast, "null"), `[[1,null,["name"]]]`},
		{"", fmt.Sprintf(toast, "null"), `lacks the unchanged value of name: give the table REPLICA IDENTITY FULL`},
		{"unchanged", `{"op":"u","after":{"id":1,"name":["b68a35a7-17ad-35b3-af2a-ae46edb4545a"]}}`, `[[1,null,["name"]]]`},
		{"unchanged", `{"op":"u","after":{"id":1,"name":{"__debezium_unavailable_value":"__debezium_unavailable_value"}}}`, `[[1,null,["name"]]]`},
		{"", `{"id":1}`, `it is no change event`},
		{"", `{"op":"d"}`, `the delete has no row`},
		{"", `{"op":"c","after":"{}"}`, `after is no object`},
		{"", `{"op":"c","after":{`, `it is not JSON`},
	} {
		options := map[string]any{"format": "json", "envelope": "debezium", "fields": []string{"id", "name"}, "primary_key": "id"}
		if c.fields != "" {
			options["change_fields"] = strings.Fields(c.fields)
		}
		d, err := decoderFor(options)
		must(t, err)
		if got := changesOf(t, d, c.message); !strings.Contains(got, c.want) || c.want == "null" && got != c.want {
			t.Errorf("%s: %s, want %s", c.message, got, c.want)
		}
	}
}

// One decoder reads all of them twice, so each message also follows one with its own schema and one with another.
func TestConnectTypes(t *testing.T) {
	d, err := decoderFor(map[string]any{"format": "json", "envelope": "debezium", "fields": "v"})
	must(t, err)
	const decimal = `"type":"bytes","name":"org.apache.kafka.connect.data.Decimal","parameters":{"scale":"2"}`
	named := func(name string) string { return `"type":"int64","name":"` + name + `"` }
	for _, c := range [][3]string{
		{decimal, `"BNI="`, `12.34`},
		{decimal, `"/w=="`, `-0.01`},
		{decimal, `12.34`, `12.34`},
		{decimal, `null`, `null`},
		{`"type":"array","items":{` + decimal + `}`, `["AJY=",null]`, `[1.50,null]`},
		{`"type":"struct","name":"io.debezium.data.VariableScaleDecimal"`, `{"scale":3,"value":"BNI="}`, `1.234`},
		{`"type":"string"`, `"BNI="`, `"BNI="`},
		{named("io.debezium.time.Date"), `20514`, `"2026-03-02"`},
		{named("org.apache.kafka.connect.data.Date"), `-1`, `"1969-12-31"`},
		{named("io.debezium.time.MicroTime"), `36000000001`, `"10:00:00.000001"`},
		{named("io.debezium.time.MicroTime"), `-90000500000`, `"-25:00:00.5"`},
		{named("io.debezium.time.Timestamp"), `-1`, `"1969-12-31T23:59:59.999"`},
		{named("io.debezium.time.MicroTimestamp"), `1529507596945104`, `"2018-06-20T15:13:16.945104"`},
		{named("io.debezium.time.MicroTimestamp"), `9223372036825200000`, `"infinity"`},
		{named("io.debezium.time.NanoTime"), `36000000000001`, `"10:00:00.000000001"`},
		{named("io.debezium.time.MicroDuration"), `5400000000`, `"PT5400S"`},
		{named("io.debezium.time.MicroDuration"), `-5.0E5`, `"PT-0.5S"`},
		{named("io.debezium.time.MicroDuration"), `0`, `"PT0S"`},
		{named("io.debezium.time.NanoDuration"), `1`, `"PT0.000000001S"`},
		{`"type":"bytes","name":"io.debezium.data.Bits","parameters":{"length":"10"}`, `"AgE="`, `"0100000010"`},
		{`"type":"bytes","name":"io.debezium.data.Bits","parameters":{"length":"2147483647"}`, `"BQ=="`, `"101"`},
		{named("org.apache.kafka.connect.data.Timestamp"), `1000`, `"1970-01-01T00:00:01Z"`},
	} {
		message := `{"schema":{"type":"struct","fields":[{"type":"struct","field":"after","fields":[{` + c[0] + `,"field":"v"}]}]},"payload":{"op":"c","after":{"v":` + c[1] + `}}}`
		for range 2 {
			if got := changesOf(t, d, message); got != `[[`+c[2]+`,"insert"]]` {
				t.Errorf("%s, %s: %s, want %s", c[0], c[1], got, c[2])
			}
		}
	}
}

func TestBitsOfMySQLAreNumbers(t *testing.T) {
	d, err := decoderFor(map[string]any{"format": "json", "envelope": "debezium", "fields": "v"})
	must(t, err)
	const message = `{"schema":{"fields":[{"field":"after","fields":[{"type":"bytes","name":"io.debezium.data.Bits","field":"v"}]}]},` +
		`"payload":{"op":"c","source":{"connector":"mysql"},"after":{"v":"AgE="}}}`
	if got := changesOf(t, d, message); got != `[[258,"insert"]]` {
		t.Error(got)
	}
}

func TestDebeziumThroughTheRegistry(t *testing.T) {
	url := registryOf(t, sr.SubjectSchema{Schema: sr.Schema{Schema: `{"type":"record","name":"Envelope","namespace":"db.t","fields":[` +
		`{"name":"before","type":["null",{"type":"record","name":"Value","fields":[{"name":"v","type":{"type":"long","connect.name":"io.debezium.time.MicroTimestamp"}}]}]},` +
		`{"name":"after","type":["null","Value"]},{"name":"op","type":"string"}]}`}},
		sr.SubjectSchema{Schema: sr.Schema{Type: sr.TypeJSON, Schema: `{"properties":{"after":{"oneOf":[{"type":"null"},{"type":"object","properties":{"v":{"type":"integer","title":"io.debezium.time.Date"}}}]}}}`}},
		sr.SubjectSchema{Schema: sr.Schema{Type: sr.TypeProtobuf, Schema: `syntax = "proto3"; import "confluent/meta.proto";
			message Envelope { Value before = 1; Value after = 2; string op = 3; message Value { int32 v = 1 [(confluent.field_meta) = {params: [{key: "connect.type", value: "int16"}]}]; } }`}})
	for _, c := range [][3]string{
		{"avro", "\x01\x00\x02\x02\x02c", `[["1970-01-01T00:00:00.000001","insert"]]`},
		{"json_schema", "\x02" + `{"op":"u","after":{"v":1}}`, `[["1970-01-02","update"]]`},
		{"protobuf", "\x03\x00\x0a\x02\x08\x07\x1a\x01d", `[[7,"delete"]]`},
	} {
		d, err := decoderFor(map[string]any{"format": c[0], "registry": url, "envelope": "debezium", "fields": "v"})
		must(t, err)
		if got := changesOf(t, d, "\x00\x00\x00\x00"+c[1]); got != c[2] {
			t.Errorf("%s: %s, want %s", c[0], got, c[2])
		}
	}
}
