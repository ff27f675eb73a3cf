package kafka

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Values of the option key_format. The option header_format has the first two.
const (
	asText       = "text"
	asBytes      = "bytes"
	asInt32      = "int32"
	asInt64      = "int64"
	asJSON       = "json"
	asAvro       = "avro"
	asProtobuf   = "protobuf"
	asJSONSchema = "json_schema"
)

// keyOptions are the options of the spout and the bolt about keys.
func keyOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "key_format", Type: catalog.Text, Default: asText, Choices: []string{asText, asBytes, asInt32, asInt64, asJSON, asAvro, asProtobuf, asJSONSchema},
			Doc: "format of the key: `text`; `bytes`, as for `format`; `int32` and `int64`, as Kafka's IntegerSerializer and LongSerializer write them; `json`, one value; `avro`, `protobuf` and `json_schema`, one value, by `key_schema` or else `registry`"},
		{Name: "key_schema", Type: catalog.Text, File: catalog.Support, Doc: "the schema of all keys, or the name of a file that has it, as for `schema`"},
		{Name: "key_message_type", Type: catalog.Text, Doc: "with `key_format: protobuf`: the type of the keys, if the schema has several"},
	}
}

// hasSchema reports whether keys of a format have a schema.
func hasSchema(format string) bool {
	return format == asAvro || format == asProtobuf || format == asJSONSchema
}

// keyValues returns the options of package codec for keys. Its errors would name the options for values, so these are checked here.
func keyValues(v catalog.Values) (catalog.Values, error) {
	format := v.Text("key_format")
	values := catalog.Values{"format": format, "bad_bytes": "lose", "message_type": v["key_message_type"], "import_paths": v["import_paths"]}
	switch {
	case format != asProtobuf && v.Has("key_message_type"):
		return nil, errors.New("option key_message_type needs key_format: protobuf")
	case !hasSchema(format) && (v.Has("key_schema") || v.Has("key_schema_subject")):
		return nil, errors.New("a schema for keys needs key_format: avro, protobuf or json_schema")
	case !hasSchema(format):
	case v.Has("key_schema"):
		values["schema"] = v["key_schema"]
	case v.Has("registry"):
		values["schema_subject"] = v["key_schema_subject"]
		for name, value := range v {
			if strings.HasPrefix(name, "registry") {
				values[name] = value
			}
		}
	default:
		return nil, fmt.Errorf("key_format: %s needs the option key_schema or the option registry", format)
	}
	return values, nil
}

// keyDecoder decodes keys. All tasks of a spout share it.
type keyDecoder struct {
	format string
	codec  *codec.Decoder // for JSON and the formats with schemas
}

func newKeyDecoder(v catalog.Values) (d keyDecoder, err error) {
	d.format = v.Text("key_format")
	values, err := keyValues(v)
	if err != nil || d.format != asJSON && !hasSchema(d.format) {
		return d, err
	}
	if d.codec, err = codec.NewDecoder(values); err != nil {
		return d, fmt.Errorf("key_format: %s: %w", d.format, err)
	}
	return d, nil
}

// decode returns the value of a key; nil for a record without one.
func (d keyDecoder) decode(ctx context.Context, key []byte) (any, error) {
	switch {
	case key == nil:
		return nil, nil
	case d.format == asBytes:
		return bytes.Clone(key), nil
	case d.format == asText && utf8.Valid(key):
		return string(key), nil
	case d.format == asText:
		return nil, errors.New("it is not UTF-8")
	case d.format == asInt32 && len(key) == 4:
		return int64(int32(binary.BigEndian.Uint32(key))), nil
	case d.format == asInt64 && len(key) == 8:
		return int64(binary.BigEndian.Uint64(key)), nil
	case d.codec == nil:
		return nil, fmt.Errorf("it has %d bytes", len(key))
	}
	rows, err := d.codec.Decode(ctx, nil, key)
	if err != nil {
		return nil, err
	}
	if len(rows) != 1 {
		return nil, fmt.Errorf("it has %d values", len(rows))
	}
	return rows[0][0], nil
}

// keyEncoder encodes the values of fields as keys or headers. All tasks of a bolt share it.
type keyEncoder struct {
	format string
	codec  *codec.Encoder // nil for integers
}

func newKeyEncoder(v catalog.Values) (e keyEncoder, err error) {
	e.format = v.Text("key_format")
	values, err := keyValues(v)
	if err != nil || e.format == asInt32 || e.format == asInt64 {
		return e, err
	}
	if values.Has("registry") && !values.Has("schema_subject") {
		values["schema_subject"] = v.Text("topic") + "-key" // Confluent's default
	}
	if e.codec, err = codec.NewEncoder(values, nil); err != nil {
		return e, fmt.Errorf("key_format: %s: %w", e.format, err)
	}
	return e, nil
}

// encode returns the bytes for a field; nil only for null.
func (e keyEncoder) encode(ctx context.Context, t *gstorm.Tuple, field string) ([]byte, error) {
	value, err := t.Value(field)
	value = packed.Portable(value)
	if err != nil || value == nil {
		return nil, err
	}
	if e.codec != nil {
		return e.codec.AppendValue(ctx, []byte{}, value)
	}
	n, err := t.Int(field)
	switch {
	case err != nil:
		return nil, err
	case e.format == asInt64:
		return binary.BigEndian.AppendUint64(nil, uint64(n)), nil
	case n < math.MinInt32 || n > math.MaxInt32:
		return nil, fmt.Errorf("%d needs more than 32 bits", n)
	}
	return binary.BigEndian.AppendUint32(nil, uint32(n)), nil
}
